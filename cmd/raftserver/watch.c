/* SPDX-License-Identifier: MIT
 *
 * Checks the terms and leaders of a cluster that runs elsewhere. Such a cluster may be restored
 * from a backup or created anew between two probes. So a term that goes back is no mistake: it
 * restarts the checks. Two leaders of one term are a mistake only if they led at the same time.
 * Each node has its own process with this code. They share their periods as notes in the table.
 */
#include <sys/param.h>

#include "base/clock.h"
#include "check/live.h"
#include "probes.h"
#include "raft/known.h"
#include "shm/cause.h"
#include "shm/notes.h"

/* The latest period in which all answers showed this node as the leader of one term. */
static struct {
    raft_term term;    /* 0 = it has not led */
    uint64_t from_ms;  /* when the first answer had arrived */
    uint64_t until_ms; /* when the last request began */
    uint64_t gap_ms;   /* when the node last came back after a possible restore; 0 = never */
    bool is_present;   /* the period has not ended */
} led;

/* `unknown` is the mask of a node's unknown fields. Has its server answered with some field? */
static bool has_answer(uint32_t unknown)
{
    return (unknown & RAFT_SHM_SILENT) == 0 && (unknown & RAFT_KNOWN_ALL) != RAFT_KNOWN_ALL;
}

raft_id watch_find_node(uint32_t slot)
{
    struct raft_shm_service service;
    bool is_read = raft_shm_service_read(adapter.shm, slot, &service);
    return is_read && service.process == RAFT_SHM_PROCESS_UP ? service.id : 0;
}

/* Does a majority answer, without this node? */
static bool has_other_majority(void)
{
    struct raft_shm_node other;
    uint32_t nodes = 1;
    uint32_t answers = 0;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (slot != adapter.slot && watch_find_node(slot) != 0) {
            nodes++;
            answers += raft_shm_node_read(adapter.shm, slot, &other) && has_answer(other.unknown);
        }
    }
    return answers > nodes / 2;
}

/* Updates `led` with a new answer. read_ms is when its request began. */
static void update_period(const struct raft_node_status *now, uint64_t read_ms,
                          bool may_be_restored)
{
    bool leads = now->core.role == RAFT_ROLE_LEADER &&
                 (now->unknown & (RAFT_KNOWN_TERM | RAFT_SHM_LOOSE_TERM)) == 0;
    led.gap_ms = may_be_restored ? raft_clock_ms() : led.gap_ms;
    if (leads && (may_be_restored || !led.is_present || led.term != now->core.term)) {
        led.term = now->core.term;
        led.from_ms = raft_clock_ms();
    }
    led.until_ms = leads ? read_ms : led.until_ms;
    led.is_present = leads;
}

/* Restarts the checks if the cluster may be restored or new: its term or commit index went back, or
 * this node returned while no majority answered. An id cannot decide that: a new etcd with the same
 * members has the old id. And a restored cluster may have reached its old term again. */
void watch_terms(const struct raft_node_status *now, uint64_t read_ms)
{
    static raft_term term;    /* the last term that was read */
    static raft_index commit; /* of the last answer; 0 = unknown */
    static bool was_away;     /* the last probe got no answer */
    char text[RAFT_SHM_TEXT];
    bool has_term = has_answer(now->unknown) && (now->unknown & RAFT_KNOWN_TERM) == 0;
    bool is_term_lower = has_term && now->core.term < term;
    bool has_commit = has_answer(now->unknown) && (now->unknown & RAFT_KNOWN_COMMIT) == 0;
    bool has_gone_back = is_term_lower || (has_commit && now->core.commit < commit);
    bool has_returned = has_answer(now->unknown) && was_away && term != 0;
    update_period(now, read_ms, has_gone_back || has_returned);
    if (has_gone_back || (has_returned && !has_other_majority())) {
        const char *other_reason = was_away ? "no majority answered" : "its commit index went back";
        (void)snprintf(text, sizeof text,
                       "%s: the cluster may be restored or new, so the checks begin anew",
                       is_term_lower ? "its term went back" : other_reason);
        server_tell_change(RAFT_SHM_CHANGE_ANEW, 0, text);
    }
    was_away = !has_answer(now->unknown);
    commit = has_commit ? now->core.commit : 0;
    term = has_term ? now->core.term : term;
}

/* Reports two leaders of a term if their periods overlap, and neither node came back from a
 * possible restore after the earlier period began. */
void watch_leaders(struct raft_json *note)
{
    static bool is_reported;
    const struct raft_spec *spec = &server.parts->spec;
    raft_json_add_count(note, "led", led.term);
    raft_json_add_count(note, "from_ms", led.from_ms);
    raft_json_add_count(note, "until_ms", led.until_ms);
    raft_json_add_count(note, "gap_ms", led.gap_ms);
    for (uint32_t i = 0; i < spec->nodes_count && led.term != 0 && !is_reported; i++) {
        struct raft_json *other = adapter_read_note(RAFT_SHM_NOTE_PROBED, spec->nodes[i].slot);
        uint64_t from_ms = (uint64_t)raft_json_integer(other, "from_ms", 0);
        uint64_t until_ms = (uint64_t)raft_json_integer(other, "until_ms", 0);
        uint64_t gap_ms = (uint64_t)raft_json_integer(other, "gap_ms", 0);
        is_reported = spec->nodes[i].slot != adapter.slot &&
                      (raft_term)raft_json_integer(other, "led", 0) == led.term &&
                      MAX(gap_ms, led.gap_ms) <= MIN(from_ms, led.from_ms) &&
                      MAX(from_ms, led.from_ms) < MIN(until_ms, led.until_ms);
        raft_json_free(&other);
        if (is_reported) {
            struct raft_shm_event event = {.type = RAFT_SHM_EVENT_PROGRAM,
                                           .node = adapter.common.id,
                                           .a = RAFT_LIVE_ELECTION + 1,
                                           .c = led.term,
                                           .data.change = RAFT_SHM_CHANGE_VERDICT};
            (void)snprintf(event.text, sizeof event.text, "n%u and n%u both lead term %llu",
                           spec->nodes[i].id, event.node, (unsigned long long)led.term);
            (void)raft_shm_event_write(adapter.shm, adapter.slot, &event);
        }
    }
}
