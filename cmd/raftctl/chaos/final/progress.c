/* SPDX-License-Identifier: MIT
 *
 * The "position" of a node is the last entry that it has applied, if the leader shows that, else
 * its commit index. Each node must reach the position that the leader had when the check began.
 */
#include "chaos/final/progress.h"

#include <inttypes.h>

#include "chaos/run.h"
#include "chaos/user_faults.h"
#include "view/traffic.h"

enum { UNKNOWN_MS = 2500 }; /* how long to wait for a position that is not known */

enum measure { BY_REPORT, BY_APPLIED, BY_COMMIT, MEASURES };

struct follower_progress {
    raft_index position;
    raft_index next;   /* the lowest that a leader has tried; 0 = none */
    uint64_t moved_ms; /* when one of these changed or was unknown; since the check began */
    bool has_arrived;
};

struct progress_check {
    uint64_t begin_ms;
    enum measure measure;
    raft_id leader; /* 0 = no goal is known yet */
    raft_index goal;
    struct follower_progress nodes[RAFT_NODES_MAX]; /* by slot */
};

/* Returns false if the position is not known. */
static bool read_position(const struct chaos *chaos, const struct raft_view_node *node,
                          enum measure measure, raft_index *position)
{
    if (measure == BY_REPORT) {
        struct raft_json *note =
            raft_view_note(chaos->call->shm, RAFT_SHM_NOTE_PROGRESS, node->slot);
        *position = (raft_index)raft_json_integer(note, "index", 0);
        raft_json_free(&note);
        return true;
    }
    /* A node whose role cannot be read may be a witness, or may answer in messages of unknown form.
     */
    uint32_t field = measure == BY_APPLIED ? RAFT_KNOWN_APPLIED : RAFT_KNOWN_COMMIT;
    *position = measure == BY_APPLIED ? node->node.applied : node->node.commit;
    return raft_view_knows(node, field | RAFT_KNOWN_ROLE |
                                     (chaos->recipe == NULL ? RAFT_KNOWN_SUBSTATE : 0U));
}

static void find_goal(const struct chaos *chaos, struct progress_check *check)
{
    const struct raft_view_node *leader =
        raft_view_find(chaos->call->view, chaos->call->view->leader);
    for (enum measure measure = 0; leader != NULL && check->leader == 0 && measure < MEASURES;
         measure++) {
        if (read_position(chaos, leader, measure, &check->goal) && check->goal > 0) {
            check->measure = measure;
            check->leader = leader->id;
        }
    }
}

/* A leader may need minutes to go back to the last common entry. That is progress too. */
static bool note_repair(const struct raft_view *view, raft_id id,
                        struct follower_progress *progress)
{
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    for (uint32_t i = 0; leader != NULL && i < leader->node.peers_count; i++) {
        raft_index next = leader->node.peers[i].next;
        if (leader->node.peers[i].id == id && next != 0 &&
            (progress->next == 0 || next < progress->next)) {
            progress->next = next;
            return true;
        }
    }
    return false;
}

static int explain_standstill(struct chaos *chaos, const struct progress_check *check,
                              const struct raft_view_node *node)
{
    int code = chaos_foreign_judge(chaos);
    if (code != EXIT_NOT_LIVE) {
        return code;
    }
    bool has_entries = raft_view_knows(node, RAFT_KNOWN_LOG) && node->node.last >= check->goal;
    chaos->behind = node->id;
    complain(chaos->call, code,
             "NOT LIVE: n%u does not catch up in the healed cluster: its %s index has stayed at "
             "%" PRIu64 " for %g s, and the leader n%u had reached %" PRIu64,
             node->id, check->measure == BY_COMMIT ? "commit" : "applied",
             check->nodes[node->slot].position, (double)chaos_patience_ms(chaos) / 1000,
             check->leader, check->goal);
    fprintf(stderr,
            has_entries ? "  n%u has these entries: does a follower take the leader's commit "
                          "index, and apply up to it?\n"
                        : "  does the leader send n%u the entries or the snapshot that it lacks, "
                          "and are they accepted?\n",
            node->id);
    return code;
}

/* Updates the progress of each node. Sets *must_wait if one may still arrive. */
static int look_at_nodes(struct chaos *chaos, struct progress_check *check, bool *must_wait)
{
    uint64_t ms = chaos_now_ms(chaos) - check->begin_ms;
    chaos->unproven = 0;
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        const struct raft_view_node *node =
            raft_view_find(chaos->call->view, chaos->before.nodes.ids[i]);
        if (node == NULL || node->member == 0 || check->nodes[node->slot].has_arrived) {
            continue;
        }
        struct follower_progress *progress = &check->nodes[node->slot];
        raft_index position = 0;
        bool is_known = check->leader != 0 && read_position(chaos, node, check->measure, &position);
        if (is_known && position >= check->goal) {
            progress->has_arrived = true;
            continue;
        }
        if (note_repair(chaos->call->view, node->id, progress) || !is_known ||
            position != progress->position) {
            progress->position = position;
            progress->moved_ms = ms;
        }
        if (ms - progress->moved_ms > chaos_patience_ms(chaos)) {
            if (raft_view_reads_traffic(chaos->call->view)) { /* The index is only inferred. */
                chaos->unproven |= UINT64_C(1) << i;
                continue;
            }
            return explain_standstill(chaos, check, node);
        }
        chaos->unproven |= UINT64_C(1) << i;
        *must_wait |= ms < (is_known ? 2 * chaos_patience_ms(chaos) : UNKNOWN_MS);
    }
    return EXIT_DONE;
}

int chaos_await_progress(struct chaos *chaos)
{
    struct progress_check check = {.begin_ms = chaos_now_ms(chaos)};
    const struct raft_view *view = chaos->call->view;
    bool is_alone = chaos->before.nodes.count == 1;
    bool must_wait = !is_alone && !chaos->is_excused && raft_view_can(view, RAFT_CAN_SHOW_ROLE);
    int code = EXIT_DONE;
    chaos->unproven = is_alone ? 0 : UINT64_MAX;
    while (must_wait && code == EXIT_DONE && chaos->child.signal == 0) {
        must_wait = false;
        code = chaos_watch(chaos);
        find_goal(chaos, &check);
        if (code == EXIT_DONE) {
            code = look_at_nodes(chaos, &check, &must_wait);
        }
    }
    return code;
}
