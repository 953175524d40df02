/* SPDX-License-Identifier: MIT
 *
 * Explains a cluster without progress. diagnose() decides which kind of standstill it is. The kind
 * chooses the likely causes, and the node whose stacks are shown.
 *
 * sim->clues.suspect is the node that the failed check has named: one that does not catch up, or
 * the target of a flood. A check that only got no answer names none.
 */
#include <inttypes.h>

#include "base/text.h"
#include "guest/internal.h"
#include "raft/known.h"
#include "rules/causes.h"

enum { SILENT_TIMEOUTS = 10 }; /* A node that sends nothing for so long seems to hang. */

enum standstill_kind {
    STANDSTILL_UNANSWERED, /* the leader has a majority, but a request has got no result */
    STANDSTILL_FLOOD,
    STANDSTILL_CIRCLE,    /* a flood in which the leader begins its search again and again */
    STANDSTILL_SHUT_DOWN, /* a node still answers its probe, but has no role any more */
    STANDSTILL_HANG,      /* a node has fallen silent */
    STANDSTILL_BLOCKED,   /* the same for a socket server */
    STANDSTILL_HALF_MADE, /* the same, after a crash in its first start */
    STANDSTILL_NO_LEADER,
    STANDSTILL_NO_VOTERS,      /* the same, after a crash in the first start of a socket server */
    STANDSTILL_NOT_APPLIED,    /* a follower has the entries, and does not apply them */
    STANDSTILL_NOT_REPLICATED, /* a follower does not get them */
    STANDSTILL_NOT_REPAIRED,   /* the same, after a change of the leader */
    STANDSTILL_KINDS
};

#define NOT_REPLICATED                                                                             \
    "after a refusal the leader does not lower nextIndex far enough\nthe leader sends no "         \
    "snapshot when it lacks the entries, or does not continue after it"
#define NO_TIMER "the thread or timer for elections and heartbeats has exited, or was never started"
#define BLOCKED                                                                                    \
    "the node waits for one peer without a time limit, in connect, send or receive: a send "       \
    "blocks when the peer stops reading\n"                                                         \
    "a deadlock: a thread waits for a channel, a call or a lock while it holds a lock\n" NO_TIMER
#define NO_LEADER                                                                                  \
    "the election timeout is not randomised again, or a refused vote request resets it\n"          \
    "votes are refused wrongly: votedFor is not cleared in a new term, or the last index or "      \
    "term is wrong"
#define UNFINISHED_BOOTSTRAP                                                                       \
    "a crash has interrupted a node's first start, and it takes the files of that start for a "    \
    "finished bootstrap, so it knows no members"
#define REPLACED_ENTRY                                                                             \
    "has committed an entry that was later replaced: a leader commits an entry of an older term, " \
    "or takes a follower's last index for its match index"

/* One in each line, the likeliest first. */
static const char *const causes[STANDSTILL_KINDS] = {
    [STANDSTILL_UNANSWERED] = "",
    [STANDSTILL_CIRCLE] =
        "the leader raises nextIndex again, although the follower has refused the entries",
    [STANDSTILL_SHUT_DOWN] = "a node has shut down its Raft, because it " REPLACED_ENTRY,
    [STANDSTILL_FLOOD] =
        "after a refusal the leader sends again immediately, but nextIndex has not moved\n"
        "the follower's hint is wrong, such as an array offset after a snapshot\n"
        "the leader sends a snapshot or entries again, although they were accepted",
    [STANDSTILL_HANG] = "a deadlock: a thread waits for a channel, a call or a lock while it holds "
                        "a lock\n" NO_TIMER,
    [STANDSTILL_BLOCKED] = BLOCKED,
    [STANDSTILL_HALF_MADE] = UNFINISHED_BOOTSTRAP "\n" BLOCKED,
    [STANDSTILL_NO_LEADER] = NO_LEADER,
    [STANDSTILL_NO_VOTERS] = UNFINISHED_BOOTSTRAP "\n" NO_LEADER,
    [STANDSTILL_NOT_APPLIED] =
        "a follower does not take its commit index from leaderCommit\na follower does not apply or "
        "report committed entries, or the thread that applies them is never woken",
    [STANDSTILL_NOT_REPLICATED] = NOT_REPLICATED,
    [STANDSTILL_NOT_REPAIRED] = NOT_REPLICATED "\nthe follower " REPLACED_ENTRY,
};

struct standstill {
    enum standstill_kind kind;
    raft_id stuck; /* the node whose threads may explain it; 0 = the messages do */
};

/* Returns for how long a running node has sent nothing; 0 if that is not suspicious. */
static raft_time measure_silence(const struct raft_guest_node *node)
{
    /* A single node has no peer to send to. */
    const struct raft_sim *sim = node->guest->sim;
    if (node->process->node == NULL || raft_sim_process_is_stopped(node->process) ||
        raft_sim_nodes(sim) <= 1) {
        return 0;
    }

    raft_time now = raft_sim_process_time(node->process);
    if (now <= node->adapter.sent + SILENT_TIMEOUTS * sim->options.election_timeout) {
        return 0;
    }
    return now - node->adapter.sent;
}

/* Returns the node that was the first to fall silent; 0 = none has. */
static raft_id find_silent(const struct raft_guest *guest)
{
    raft_id found = 0;
    raft_time longest = 0;
    for (raft_id id = 1; id <= raft_sim_nodes(guest->sim); id++) {
        raft_time silence = measure_silence(&guest->list[id - 1]);
        if (silence > longest) {
            longest = silence;
            found = id;
        }
    }
    return found;
}

/* Returns the silent node that was last seen to lead the highest term; 0 = there is none. */
static raft_id find_silent_leader(const struct raft_guest *guest)
{
    raft_id found = 0;
    raft_term highest = 0;
    for (raft_id id = 1; id <= raft_sim_nodes(guest->sim); id++) {
        const struct raft_guest_node *node = &guest->list[id - 1];
        if (measure_silence(node) == 0) {
            continue;
        }

        struct raft_node_status status;
        raft_node_status(&node->adapter.base, &status);
        if (status.core.role == RAFT_ROLE_LEADER && status.core.term > highest) {
            highest = status.core.term;
            found = id;
        }
    }
    return found;
}

/* Was its newest reply to an append a refusal? Without any acceptance, replies may be misread. */
static bool is_refusing(const struct raft_guest *guest, raft_id id)
{
    return guest->flood.has_acceptance && guest->flood.refusals[id - 1].count > 0;
}

/* Returns the running follower that has acknowledged least, if the leader has more. Otherwise
 * returns one that refuses appends, or 0. */
static raft_id find_behind(const struct raft_guest *guest, raft_id leader)
{
    raft_id behind = leader;
    raft_id refusing = 0;
    for (raft_id id = 1; id <= raft_sim_nodes(guest->sim); id++) {
        if (id == leader || guest->list[id - 1].process->node == NULL) {
            continue;
        }

        if (raft_guest_stored(guest, leader, id) < raft_guest_stored(guest, leader, behind)) {
            behind = id;
        }
        if (is_refusing(guest, id)) {
            refusing = id;
        }
    }

    /* Until a leader gets its first acknowledgement, all nodes count as having nothing. */
    return behind != leader ? behind : refusing;
}

/* Does the leader lack a majority for its newest entry, because a running follower stays behind? */
static bool needs_follower(const struct raft_guest *guest, raft_id leader)
{
    uint32_t copies = 1;
    for (raft_id id = 1; id <= raft_sim_nodes(guest->sim); id++) {
        if (id == leader || guest->list[id - 1].process->node == NULL || is_refusing(guest, id)) {
            continue;
        }

        if (raft_guest_stored(guest, leader, id) >= raft_guest_stored(guest, leader, leader)) {
            copies++;
        }
    }

    return 2 * copies <= raft_sim_nodes(guest->sim) && find_behind(guest, leader) != 0;
}

/* Has the suspect all entries that the leader has applied? */
static bool has_entries_to_apply(const struct raft_guest *guest, raft_id leader)
{
    if (!guest->has_reports) {
        return false;
    }

    const struct raft_guest_node *node = &guest->list[leader - 1];
    return raft_facts_stored(node->adapter.facts, guest->sim->clues.suspect) >= node->told.applied;
}

/* Does the probe of a running node show its term, but none of the roles of Raft? */
static bool has_node_without_role(const struct raft_guest *guest)
{
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim) && guest->nodes.is_probed; i++) {
        struct raft_node_status status;
        if (guest->list[i].process->node == NULL) {
            continue;
        }

        raft_node_status(&guest->list[i].adapter.base, &status);
        if ((status.unknown & (RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM)) == RAFT_KNOWN_ROLE) {
            return true;
        }
    }
    return false;
}

static enum standstill_kind explain_silence(const struct raft_guest_node *node)
{
    if (node->guest->server == NULL) {
        return STANDSTILL_HANG;
    }

    return node->crashes.has_cut_first_start ? STANDSTILL_HALF_MADE : STANDSTILL_BLOCKED;
}

static enum standstill_kind explain_missing_leader(const struct raft_guest *guest)
{
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim) && guest->server != NULL; i++) {
        if (guest->list[i].crashes.has_cut_first_start) {
            return STANDSTILL_NO_VOTERS;
        }
    }
    return STANDSTILL_NO_LEADER;
}

static struct standstill diagnose(const struct raft_guest *guest)
{
    bool has_new_leader = guest->sim->counts.elections > 1;
    enum standstill_kind behind =
        has_new_leader ? STANDSTILL_NOT_REPAIRED : STANDSTILL_NOT_REPLICATED;

    if (guest->flood.is_found) {
        bool has_circled = guest->flood.refusals[guest->sim->clues.suspect - 1].has_circled;
        return (struct standstill){.kind = has_circled ? STANDSTILL_CIRCLE : STANDSTILL_FLOOD};
    }
    if (has_node_without_role(guest)) {
        return (struct standstill){.kind = STANDSTILL_SHUT_DOWN};
    }

    /* A node that hangs can also be why there is no leader, or why it stays behind. */
    raft_id silent = find_silent(guest);
    if (silent != 0) {
        return (struct standstill){.kind = explain_silence(&guest->list[silent - 1]),
                                   .stuck = silent};
    }

    raft_id leader = raft_sim_leader(guest->sim);
    if (leader == 0) {
        return (struct standstill){.kind = explain_missing_leader(guest)};
    }

    /* The leader has not answered. One of its threads may hang while another one still sends. */
    raft_id suspect = guest->sim->clues.suspect;
    if (suspect == 0 && needs_follower(guest, leader)) {
        return (struct standstill){.kind = behind, .stuck = leader};
    }
    if (suspect == 0) {
        return (struct standstill){.kind = STANDSTILL_UNANSWERED, .stuck = leader};
    }

    if (has_entries_to_apply(guest, leader)) {
        return (struct standstill){.kind = STANDSTILL_NOT_APPLIED, .stuck = suspect};
    }
    return (struct standstill){.kind = behind};
}

static void explain_unanswered(const struct raft_guest *guest, raft_id leader, char *text,
                               size_t bytes)
{
    bool may_lack_own_entry =
        guest->sim->counts.elections > 1 && !guest->list[leader - 1].process->has_committed;
    if (guest->sim->clues.has_unanswered_read && may_lack_own_entry) {
        raft_text_append(text, bytes,
                         "a new leader commits no entry in its term, so a read that waits for "
                         "its commit index is never answered\n");
    }

    if (guest->report.transfers > 0) {
        raft_text_append(text, bytes,
                         "a leadership transfer that has timed out never ends, so the node refuses "
                         "requests whenever it leads\n");
    }
}

/* etcd sends its snapshots over connections that are not decoded. */
static bool may_have_snapshot(const struct raft_guest *guest, raft_id id)
{
    if (guest->server != NULL &&
        raft_guest_server_abilities(guest->server)->source == RAFT_GUEST_ETCD) {
        return true;
    }
    return guest->list[id - 1].adapter.has_snapshot ||
           guest->report.situations[RAFT_SITUATION_SNAPSHOT_TAKEN] > 0;
}

/* May a running node have led, and not campaigned since? A probe can miss both. */
static bool may_have_idle_former_leader(const struct raft_guest *guest)
{
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        const struct raft_guest_node *node = &guest->list[i];
        if (node->process->node != NULL && (node->told.has_led || guest->nodes.is_probed)) {
            return true;
        }
    }
    return false;
}

/* Returns the follower that does not get its entries; 0 = that is not the standstill. */
static raft_id find_unserved(const struct raft_guest *guest, enum standstill_kind kind)
{
    if (kind != STANDSTILL_NOT_REPLICATED && kind != STANDSTILL_NOT_REPAIRED) {
        return 0;
    }

    raft_id suspect = guest->sim->clues.suspect;
    return suspect != 0 ? suspect : find_behind(guest, raft_sim_leader(guest->sim));
}

/* Appends the less likely causes of this kind, unless the run has ruled them out. */
static void add_remaining_causes(const struct raft_guest *guest, enum standstill_kind kind,
                                 char *text, size_t bytes)
{
    /* Each refusal answers an append, so the leader does retry. */
    raft_id unserved = find_unserved(guest, kind);
    if (unserved != 0 && !is_refusing(guest, unserved)) {
        raft_text_append(text, bytes, "\nthe leader does not retry after a message is lost");
    }

    bool lacks_leader = kind == STANDSTILL_NO_LEADER || kind == STANDSTILL_NO_VOTERS;
    if (lacks_leader && may_have_idle_former_leader(guest)) {
        raft_text_append(
            text, bytes,
            "\na deposed leader does not restart its election timer, so it never campaigns");
    }

    bool is_blocked = kind == STANDSTILL_BLOCKED || kind == STANDSTILL_HALF_MADE;
    if (is_blocked && guest->report.has_dialled) {
        raft_text_append(text, bytes, "\na connection that has ended is not opened again");
    }

    if (kind == STANDSTILL_SHUT_DOWN && guest->report.disk_errors > 0) {
        raft_text_append(text, bytes,
                         "\na node has shut down its Raft after an error of its storage");
    }
}

void raft_guest_standstill_causes(const struct raft_guest *guest, char *text, size_t bytes)
{
    const struct standstill standstill = diagnose(guest);
    raft_id unserved = find_unserved(guest, standstill.kind);
    if (unserved != 0 && guest->list[unserved - 1].crashes.may_have_ignored_error) {
        raft_text_append(text, bytes, RAFT_RULES_IGNORED_ERROR "\n");
    }

    if (standstill.kind == STANDSTILL_UNANSWERED) {
        explain_unanswered(guest, standstill.stuck, text, bytes);
    }

    if (standstill.kind == STANDSTILL_CIRCLE &&
        may_have_snapshot(guest, guest->sim->clues.suspect)) {
        raft_text_append(text, bytes,
                         "after it installs a snapshot, the follower still compares the previous "
                         "entry with its stale log, so the leader sends the snapshot again\n");
    }
    raft_text_append(text, bytes, "%s", causes[standstill.kind]);
    add_remaining_causes(guest, standstill.kind, text, bytes);
}

struct raft_json *raft_guest_exchange(const struct raft_guest *guest)
{
    struct raft_json *messages = raft_json_array();
    if (guest->servers != NULL) {
        raft_guest_servers_add_evidence(guest, messages);
    }

    raft_id leader = raft_sim_leader(guest->sim);
    if (leader == 0) {
        return messages;
    }

    raft_id behind = guest->sim->clues.suspect;
    if (behind == 0) {
        behind = find_behind(guest, leader);
    }
    if (behind != 0 && behind != leader) {
        raft_adapter_add_exchange(&guest->list[leader - 1].adapter, behind, messages);
    }
    return messages;
}

/* Appends "n3 runs, last seen as leader in term 3, log up to 10, applied 8, silent for 12 s". */
static void describe_node(const struct raft_guest_node *node, char *text, size_t bytes)
{
    if (node->process->node == NULL) {
        raft_text_append(text, bytes, "n%u is down\n", node->adapter.id);
        return;
    }

    struct raft_node_status status;
    raft_node_status(&node->adapter.base, &status);
    raft_text_append(text, bytes, "n%u %s", node->adapter.id,
                     node->process->is_frozen ? "is frozen" : "runs");
    if (status.core.term != 0 && node->guest->nodes.is_probed &&
        (status.unknown & RAFT_KNOWN_ROLE) != 0) {
        raft_text_append(text, bytes, ", without a known role in term %" PRIu64, status.core.term);
    } else if (status.core.term != 0) {
        raft_text_append(text, bytes, ", last seen as %s in term %" PRIu64,
                         raft_role_name(status.core.role), status.core.term);
    }
    if ((status.unknown & RAFT_KNOWN_LOG) == 0) {
        raft_text_append(text, bytes, ", log up to %" PRIu64, status.core.last);
    }
    if (node->guest->has_reports) {
        raft_text_append(text, bytes, ", applied %" PRIu64, node->told.applied);
    }

    raft_time silence = measure_silence(node);
    if (silence > 0) {
        raft_text_append(text, bytes, ", silent for %.0f s", (double)silence / 1e6);
    }
    raft_text_append(text, bytes, "\n");
}

void raft_guest_examine(struct raft_guest *guest, char *text, size_t bytes)
{
    const struct standstill standstill = diagnose(guest);
    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        describe_node(&guest->list[i], text, bytes);
    }

    if (standstill.stuck == 0) {
        return;
    }

    /* The first node to fall silent may only be waiting for a leader that hangs. */
    raft_id leader = find_silent_leader(guest);
    if (leader != 0 && leader != standstill.stuck) {
        raft_virtual_quit(guest->cluster, leader - 1);
        (void)raft_guest_read_stacks(&guest->list[leader - 1]); /* Any number of them helps. */
    }

    /* The runtime prints the stacks of its threads when it is told to quit. */
    raft_virtual_quit(guest->cluster, standstill.stuck - 1);
    uint32_t stacks = raft_guest_read_stacks(&guest->list[standstill.stuck - 1]);

    /* If its only thread still sends, it does not hang. */
    bool is_silent = standstill.kind == STANDSTILL_HANG || standstill.kind == STANDSTILL_BLOCKED ||
                     standstill.kind == STANDSTILL_HALF_MADE;
    if (stacks == 1 && !is_silent) {
        guest->report.stacks[0] = '\0';
    }
}
