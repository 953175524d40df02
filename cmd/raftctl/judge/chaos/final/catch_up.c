/* SPDX-License-Identifier: MIT
 *
 * Follows the progress of each node, and decides whether a standstill proves a mistake.
 *
 * The "position" of a node is its applied or its commit index; the "measure" says which, and where
 * it is read. The "goal" is the first known position of the leader, and a node has "arrived" when
 * it has reached that. counted_ms is the part of real_ms in which the nodes could run
 * (stopwatch.h).
 */
#include "chaos/final/catch_up.h"

#include <inttypes.h>
#include <string.h>

#include "chaos/user_faults.h"
#include "chaos/waiting.h"
#include "chaos/watch.h"
#include "notes/program.h"
#include "view/traffic.h"

enum {
    UNKNOWN_MS = 2500,         /* see unknown_ms */
    HEARTBEATS_PER_TIMEOUT = 2 /* at least, or the leader would not stay */
};

/* Returns false if the position is not known. */
static bool read_position(const struct chaos *chaos, const struct raft_view_node *node,
                          enum chaos_measure measure, raft_index *position)
{
    if (measure == CHAOS_BY_REPORT) {
        *position = (raft_index)raft_note_progress_read(chaos->call->shm, node->slot);
        return true;
    }

    /* A node whose role cannot be read may be an arbiter, or may answer in an unknown form. */
    uint32_t fields = RAFT_KNOWN_ROLE;
    if (!chaos_runs_servers(chaos)) {
        fields |= RAFT_KNOWN_SUBSTATE;
    }

    if (measure == CHAOS_BY_APPLIED) {
        *position = node->node.applied;
        return raft_view_knows(node, fields | RAFT_KNOWN_APPLIED);
    }
    *position = node->node.commit;
    return raft_view_knows(node, fields | RAFT_KNOWN_COMMIT);
}

/* Takes the first measure by which the leader has a position. */
static void find_goal(const struct chaos *chaos, struct chaos_catch_up *check)
{
    const struct raft_view_node *leader =
        raft_view_find(chaos->call->view, chaos->call->view->leader);
    if (leader == nullptr || check->leader != 0) {
        return;
    }

    for (enum chaos_measure measure = 0; measure < CHAOS_MEASURES; measure++) {
        if (read_position(chaos, leader, measure, &check->goal) && check->goal > 0) {
            check->measure = measure;
            check->leader = leader->id;
            return;
        }
    }
}

/* Returns the index of the next entry that the leader sends to this node; 0 = not shown. */
static raft_index find_next_index(const struct raft_view *view, raft_id id)
{
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    for (uint32_t i = 0; leader != nullptr && i < leader->node.peers_count; i++) {
        if (leader->node.peers[i].id == id) {
            return leader->node.peers[i].next;
        }
    }
    return 0;
}

/* A leader may need minutes to go back to the last common entry. That is progress too. */
static bool note_repair(const struct raft_view *view, const struct chaos_catch_up *check,
                        raft_id id, struct chaos_progress *progress)
{
    raft_index next = find_next_index(view, id);
    if (next == 0) {
        return false;
    }

    /* A new leader resets the next index to the end of its log, so the comparison starts again. */
    if (progress->next == 0 || view->leader != check->repairer) {
        progress->next = next;
        return false;
    }

    /* Only a next index below all earlier ones of this leader is progress. */
    if (next >= progress->next) {
        return false;
    }
    progress->next = next;
    return true;
}

static bool refuses_appends(const struct raft_view_node *node)
{
    return raft_view_has_role(node, RAFT_ROLE_FOLLOWER) &&
           raft_view_knows(node, RAFT_KNOWN_SUBSTATE) &&
           node->node.substate == RAFT_SUBSTATE_OUT_OF_SYNC;
}

static bool has_reached_goal(const struct chaos_catch_up *check,
                             const struct chaos_progress *progress)
{
    if (!progress->is_known) {
        return false;
    }

    /* A follower may learn of a commit only with the next entry. */
    if (!check->has_writes && !progress->refuses) {
        return progress->position + 1 >= check->goal;
    }
    return progress->position >= check->goal;
}

static bool is_seen_behind(const struct chaos_progress *progress)
{
    return progress->is_known || progress->refuses;
}

static void update_node(const struct chaos *chaos, struct chaos_catch_up *check,
                        const struct raft_view_node *node)
{
    struct chaos_progress *progress = &check->nodes[node->slot];
    raft_index former = progress->position;
    progress->is_known =
        check->leader != 0 && read_position(chaos, node, check->measure, &progress->position);
    progress->refuses = refuses_appends(node);
    progress->has_arrived = has_reached_goal(check, progress);

    /* The time of a standstill runs only while the node is seen to be behind and nothing moves. */
    bool is_repaired = note_repair(chaos->call->view, check, node->id, progress);
    if (is_repaired || progress->position != former || !is_seen_behind(progress)) {
        progress->moved_real_ms = check->watch.real_ms;
        progress->moved_counted_ms = check->watch.counted_ms;
    }
}

/* Returns whether the check must go on for this node, which has not arrived. */
static bool must_wait(const struct chaos *chaos, struct chaos_catch_up *check,
                      const struct raft_view_node *node)
{
    const struct chaos_progress *progress = &check->nodes[node->slot];
    const struct chaos_stopwatch *watch = &check->watch;
    uint64_t patience_ms = chaos_patience_ms(chaos);

    /* A node that shows nothing cannot be called stuck. It gets unknown_ms to show its position. */
    if (!is_seen_behind(progress)) {
        return watch->real_ms < check->unknown_ms;
    }

    if (watch->counted_ms - progress->moved_counted_ms > patience_ms) {
        check->stuck = node->id;
        return false;
    }
    if (watch->real_ms < 2 * patience_ms) {
        return true;
    }

    /* The check gives up. On a busy machine, only the real time of a standstill is long enough. */
    if (watch->real_ms - progress->moved_real_ms > patience_ms) {
        check->stuck = node->id;
    } else {
        check->slow = node->id;
    }
    return false;
}

/* Returns the node at this position of the run if it has yet to catch up, else nullptr. */
static const struct raft_view_node *find_open_node(const struct chaos *chaos,
                                                   const struct chaos_catch_up *check, uint32_t i)
{
    const struct raft_view_node *node = chaos_node(chaos, i);
    if (node == nullptr || node->member == 0 || check->nodes[node->slot].has_arrived) {
        return nullptr;
    }
    return node;
}

void chaos_catch_up_begin(const struct chaos *chaos, struct chaos_catch_up *check)
{
    memset(check, 0, sizeof *check);
    chaos_stopwatch_start(chaos, &check->watch);
}

bool chaos_catch_up_update(const struct chaos *chaos, struct chaos_catch_up *check)
{
    chaos_stopwatch_read(chaos, &check->watch);
    find_goal(chaos, check);

    bool is_over = true;
    for (uint32_t i = 0; i < chaos->before.nodes.count && check->stuck == 0; i++) {
        const struct raft_view_node *node = find_open_node(chaos, check, i);
        if (node == nullptr) {
            continue;
        }

        update_node(chaos, check, node);
        if (!check->nodes[node->slot].has_arrived && must_wait(chaos, check, node)) {
            is_over = false;
        }
    }

    if (chaos->call->view->leader != 0) {
        check->repairer = chaos->call->view->leader;
    }
    return is_over || check->stuck != 0;
}

/* -- a standstill ------------------------------------------------------------------------------ */

static void describe_standstill(const struct chaos *chaos, const struct chaos_catch_up *check,
                                const struct chaos_progress *progress, char *text, size_t bytes)
{
    double seconds = (double)chaos_patience_ms(chaos) / 1000;
    if (!progress->is_known) {
        append(text, bytes, "it has rejected the appends from its leader for %g s", seconds);
        return;
    }

    append(text, bytes,
           "%sits %s index has stayed at %" PRIu64 " for %g s, and the leader n%u had reached "
           "%" PRIu64,
           progress->refuses ? "it rejects appends, " : "",
           check->measure == CHAOS_BY_COMMIT ? "commit" : "applied", progress->position, seconds,
           check->leader, check->goal);
}

/* If a correct cluster could show this standstill, writes how to settle that. */
static bool find_doubt(const struct chaos *chaos, const struct chaos_catch_up *check,
                       const struct chaos_progress *progress, char *text, size_t bytes)
{
    if (!check->has_writes) {
        append(text, bytes,
               "some leaders repair a follower's log only after a new write: add a working put "
               "step to the recipe to test this (raftctl help recipes)");
        return true;
    }

    /* A node may refuse only heartbeats. And an index from the traffic is only inferred. */
    bool is_probed = check->measure == CHAOS_BY_APPLIED && chaos->recipe != nullptr &&
                     chaos->recipe->probes_count > 0;
    bool is_inferred = raft_view_reads_traffic(chaos->call->view) && !is_probed;
    if (!progress->is_known || (is_inferred && !progress->refuses)) {
        append(text, bytes,
               "its messages do not prove this: confirm it with raftctl get --at n%u, or add a "
               "probe that reads the applied index",
               check->stuck);
        return true;
    }

    /* A probe does not show a leader that goes back by one entry with each heartbeat. */
    uint64_t repair_ms =
        (check->goal - progress->position) * chaos_timeout_ms(chaos) / HEARTBEATS_PER_TIMEOUT;
    if (progress->next == 0 && repair_ms > chaos_patience_ms(chaos)) {
        append(text, bytes,
               "the leader may still be searching for the last common entry: try again with "
               "--timeout %" PRIu64,
               repair_ms / 1000 + 1);
        return true;
    }
    return false;
}

struct chaos_standstill chaos_catch_up_judge(const struct chaos *chaos,
                                             const struct chaos_catch_up *check)
{
    const struct raft_view_node *node = raft_view_find(chaos->call->view, check->stuck);
    const struct chaos_progress *progress = &check->nodes[node->slot];
    struct chaos_standstill result = {.is_proof = false};
    describe_standstill(chaos, check, progress, result.seen, sizeof result.seen);

    if (check->watch.counted_ms - progress->moved_counted_ms <= chaos_patience_ms(chaos)) {
        append(result.advice, sizeof result.advice,
               "the machine was too busy for a reliable result: try again with less load");
        return result;
    }
    if (find_doubt(chaos, check, progress, result.advice, sizeof result.advice)) {
        return result;
    }

    result.is_proof = true;
    if (raft_view_knows(node, RAFT_KNOWN_LOG) && node->node.last >= check->goal) {
        append(result.advice, sizeof result.advice,
               "n%u has these entries: check that a follower adopts the leader's commit index and "
               "applies the entries up to it",
               node->id);
    } else {
        append(result.advice, sizeof result.advice,
               "check that the leader sends n%u the missing entries or a snapshot, and that they "
               "are accepted",
               node->id);
    }
    return result;
}

/* -- at the end of a run ----------------------------------------------------------------------- */

static int report_standstill(struct chaos *chaos, const struct chaos_catch_up *check)
{
    int code = chaos_user_faults_judge(chaos);
    if (code != EXIT_NOT_LIVE) {
        return code;
    }

    const struct chaos_standstill standstill = chaos_catch_up_judge(chaos, check);
    chaos->behind = check->stuck;
    code = standstill.is_proof ? EXIT_NOT_LIVE : EXIT_INCONCLUSIVE;
    complain(chaos->call, code, "%s: n%u does not catch up in the healed cluster: %s",
             standstill.is_proof ? "NOT LIVE" : "INCONCLUSIVE", check->stuck, standstill.seen);
    fprintf(stderr, "  %s\n", standstill.advice);
    return code;
}

int chaos_await_progress(struct chaos *chaos)
{
    if (chaos->before.nodes.count == 1 || !chaos_has_votes(chaos)) {
        chaos->unproven = 0;
        return EXIT_DONE;
    }

    /* No node is proven yet. That stays so if a fault of the user can explain a standstill, or if
     * the roles are not shown. */
    chaos->unproven = UINT64_MAX;
    if (chaos->is_excused || !raft_view_can(chaos->call->view, RAFT_CAN_SHOW_ROLE)) {
        return EXIT_DONE;
    }

    struct chaos_catch_up check;
    chaos_catch_up_begin(chaos, &check);
    check.has_writes = true; /* of the clients */
    check.unknown_ms = UNKNOWN_MS;

    struct chaos_waiting waiting = chaos_waiting_begin(chaos, "all nodes to catch up");
    do {
        chaos_waiting_announce(chaos, &waiting, 0);
        int code = chaos_watch(chaos);
        if (!chaos_goes_on(chaos, code)) {
            return code;
        }
    } while (!chaos_catch_up_update(chaos, &check));

    chaos->unproven = 0;
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        if (find_open_node(chaos, &check, i) != nullptr) {
            chaos->unproven |= UINT64_C(1) << i;
        }
    }
    return check.stuck != 0 ? report_standstill(chaos, &check) : EXIT_DONE;
}
