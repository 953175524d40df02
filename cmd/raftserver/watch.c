/* SPDX-License-Identifier: MIT
 *
 * Looks for two leaders of one term in a cluster that runs elsewhere. Each node has its own process
 * with this code, which sees only the answers to its probes.
 *
 * Between two probes, such a cluster may be restored from a backup or created anew. It then uses
 * old terms again, and that is no mistake. So:
 *
 * 1. watch_terms() restarts the checks of the cluster if it sees a sign of a restore.
 * 2. Each process keeps the latest "period" in which its node certainly led one term, and publishes
 *    it as a note in the status table.
 * 3. watch_leaders() reports two leaders of one term only if their periods overlap, and no restore
 *    may lie between them.
 */
#include <sys/param.h>

#include "base/clock.h"
#include "live/live.h"
#include "probes.h"
#include "raft/known.h"
#include "shm/cause.h"

/* The latest period in which all answers showed this node as the leader of one term. */
static struct {
    raft_term term;    /* 0 = it has not led */
    uint64_t from_ms;  /* when the first of these answers arrived */
    uint64_t until_ms; /* when the request for the last one began */
    uint64_t gap_ms;   /* when the node last came back after a possible restore; 0 = never */
    bool is_ongoing;   /* the last answer belongs to the period */
} led;

/* What the earlier answers have shown. */
static struct {
    raft_term term;    /* the last term that was read; 0 = none */
    raft_index commit; /* of the last answer; 0 = unknown */
    bool was_away;     /* the last probe got no answer */
} earlier;

/* `unknown` is the mask of a node's unknown fields. Has its server answered with some field? */
static bool has_answer(uint32_t unknown)
{
    return (unknown & RAFT_SHM_SILENT) == 0 && (unknown & RAFT_KNOWN_ALL) != RAFT_KNOWN_ALL;
}

/* Returns the node in this slot of the status table; 0 = none, or its process is not up. */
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
            if (raft_shm_node_read(adapter.shm, slot, &other) && has_answer(other.unknown)) {
                answers++;
            }
        }
    }

    return answers > nodes / 2;
}

/* Updates `led` with a new answer. read_ms is when its request began. A possible restore begins a
 * new period. A term that may be too old (RAFT_SHM_LOOSE_TERM) makes no period. */
static void update_period(const struct raft_node_status *now, uint64_t read_ms,
                          bool may_be_restored)
{
    bool leads = now->core.role == RAFT_ROLE_LEADER &&
                 (now->unknown & (RAFT_KNOWN_TERM | RAFT_SHM_LOOSE_TERM)) == 0;

    if (may_be_restored) {
        led.gap_ms = raft_clock_ms();
    }

    if (leads && (may_be_restored || !led.is_ongoing || led.term != now->core.term)) {
        led.term = now->core.term;
        led.from_ms = raft_clock_ms();
    }
    if (leads) {
        led.until_ms = read_ms;
    }

    led.is_ongoing = leads;
}

/* What an answer shows of the progress of the cluster. */
struct probed_progress {
    bool has_answer;
    bool has_term;
    raft_term term;
    bool has_commit;
    raft_index commit;
};

static struct probed_progress read_progress(const struct raft_node_status *now)
{
    if (!has_answer(now->unknown)) {
        return (struct probed_progress){.has_answer = false};
    }

    return (struct probed_progress){.has_answer = true,
                                    .has_term = (now->unknown & RAFT_KNOWN_TERM) == 0,
                                    .term = now->core.term,
                                    .has_commit = (now->unknown & RAFT_KNOWN_COMMIT) == 0,
                                    .commit = now->core.commit};
}

/* Returns what has gone back since the earlier answers, or nullptr. */
static const char *find_regression(const struct probed_progress *now)
{
    if (now->has_term && now->term < earlier.term) {
        return "its term went back";
    }

    if (now->has_commit && now->commit < earlier.commit) {
        return "its commit index went back";
    }

    return nullptr;
}

static void restart_checks(const char *reason)
{
    char text[RAFT_SHM_TEXT];
    (void)snprintf(text, sizeof text,
                   "%s: the cluster may be restored or new, so the checks begin anew", reason);
    server_tell_change((struct raft_shm_event){.data.change = RAFT_SHM_CHANGE_ANEW}, text);
}

/* Restarts the checks if the term or the commit index went back, or if this node answers again and
 * no majority of others does. Neither the cluster's id nor its term can rule out a restore: a new
 * etcd with the same members has the old id, and a restored cluster may reach its old term
 * again. */
void watch_terms(const struct raft_node_status *now, uint64_t read_ms)
{
    const struct probed_progress progress = read_progress(now);
    const char *regression = find_regression(&progress);
    bool has_returned = progress.has_answer && earlier.was_away && earlier.term != 0;
    update_period(now, read_ms, regression != nullptr || has_returned);

    if (regression != nullptr) {
        restart_checks(regression);
    } else if (has_returned && !has_other_majority()) {
        restart_checks("no majority answered");
    }

    earlier.was_away = !progress.has_answer;
    earlier.commit = progress.has_commit ? progress.commit : 0;
    if (progress.has_term) {
        earlier.term = progress.term;
    }
}

/* Adds this node's period to `note`, and compares it with the notes of the other nodes. Reports two
 * leaders at most once. */
void watch_leaders(struct raft_note_probed *note)
{
    static bool is_reported;
    const struct raft_spec *spec = &server.parts->spec;

    note->led = led.term;
    note->from_ms = led.from_ms;
    note->until_ms = led.until_ms;
    note->gap_ms = led.gap_ms;

    for (uint32_t i = 0; i < spec->nodes_count && led.term != 0 && !is_reported; i++) {
        struct raft_note_probed other;
        (void)raft_note_probed_read(adapter.shm, spec->nodes[i].slot, &other);

        bool is_same_term = other.led == led.term;
        bool do_overlap = MAX(other.from_ms, led.from_ms) < MIN(other.until_ms, led.until_ms);
        /* Has one of the nodes come back after the earlier period began? */
        bool may_be_restored = MAX(other.gap_ms, led.gap_ms) > MIN(other.from_ms, led.from_ms);
        is_reported =
            spec->nodes[i].slot != adapter.slot && is_same_term && do_overlap && !may_be_restored;

        if (is_reported) {
            struct raft_shm_event event = {
                .type = RAFT_SHM_EVENT_PROGRAM,
                .node = adapter.common.id,
                .program = {.check_number = RAFT_LIVE_ELECTION + 1, .term = led.term},
                .data.change = RAFT_SHM_CHANGE_VERDICT};
            (void)snprintf(event.text, sizeof event.text, "n%u and n%u both lead term %llu",
                           spec->nodes[i].id, event.node, (unsigned long long)led.term);
            (void)raft_shm_event_write(adapter.shm, adapter.slot, &event);
        }
    }
}
