/* SPDX-License-Identifier: MIT
 *
 * A refusal alone is no failure. A correct leader may repair a log only when it has a new entry to
 * send, and may go back by only one entry with each heartbeat.
 */
#include "chaos/final/catch_up.h"

#include <inttypes.h>
#include <sys/param.h>

#include "chaos/run.h"

struct lag_wait {
    raft_index goal; /* the commit index of the leader at the beginning */
    uint64_t behind; /* the nodes that have been behind at each look */
    bool is_demanded;
};

static bool refuses(const struct raft_view_node *node)
{
    return raft_view_has_role(node, RAFT_ROLE_FOLLOWER) &&
           raft_view_knows(node, RAFT_KNOWN_SUBSTATE) &&
           node->node.substate == RAFT_SUBSTATE_OUT_OF_SYNC;
}

uint64_t chaos_catch_up_find_refusing(const struct chaos_stage *stage)
{
    uint64_t nodes = 0;
    for (uint32_t i = 0; i < stage->chaos->before.nodes.count; i++) {
        if (refuses(chaos_stage_node(stage, i))) {
            nodes |= UINT64_C(1) << i;
        }
    }
    return nodes;
}

/* A probe shows no refusal, but its commit index is certain. A follower may learn of a commit only
 * with the next entry, so it may lack one. */
static uint64_t find_behind(const struct chaos_stage *stage, raft_index goal)
{
    uint64_t nodes = chaos_catch_up_find_refusing(stage);
    for (uint32_t i = 0; i < stage->chaos->before.nodes.count; i++) {
        const struct raft_view_node *node = chaos_stage_node(stage, i);
        if (raft_view_has_role(node, RAFT_ROLE_FOLLOWER) && raft_view_is_polled(node) &&
            raft_view_knows(node, RAFT_KNOWN_COMMIT) && node->node.commit + 1 < goal) {
            nodes |= UINT64_C(1) << i;
        }
    }
    return nodes;
}

/* Returns how many entries the leader may have to go back for one of these nodes. */
static raft_index count_steps(const struct chaos_stage *stage, const struct lag_wait *wait)
{
    raft_index lowest = wait->goal;
    for (uint32_t i = 0; i < stage->chaos->before.nodes.count; i++) {
        const struct raft_view_node *node = chaos_stage_node(stage, i);
        if ((wait->behind >> i & 1) == 0) {
            continue;
        }
        if (!raft_view_knows(node, RAFT_KNOWN_COMMIT)) {
            return wait->goal;
        }
        lowest = MIN(lowest, node->node.commit);
    }
    return wait->goal - lowest;
}

static bool has_leader_got_write(const struct chaos_stage *stage)
{
    raft_id leader = stage->chaos->call->view->leader;
    return leader != 0 && leader == stage->written.leader &&
           chaos_stage_term(stage, leader) == stage->written.term;
}

static bool have_caught_up(struct chaos_stage *stage, void *context)
{
    struct lag_wait *wait = context;
    wait->behind &=
        wait->is_demanded ? find_behind(stage, wait->goal) : chaos_catch_up_find_refusing(stage);
    return wait->behind == 0;
}

static void report_node(struct chaos_stage *stage, const struct lag_wait *wait, uint64_t ms)
{
    const struct raft_view_node *node =
        chaos_stage_node(stage, (uint32_t)__builtin_ctzll(wait->behind));
    char text[160] = "";
    if (refuses(node)) {
        append(text, sizeof text, "n%u still refuses the appends of its leader", node->id);
    } else {
        append(text, sizeof text, "n%u has committed only %" PRIu64 " of %" PRIu64 " entries",
               node->id, node->node.commit, wait->goal);
    }
    append(text, sizeof text, " after %.3g s", (double)ms / 1000);
    if (!wait->is_demanded || !has_leader_got_write(stage)) {
        (void)chaos_stage_skip(stage, "%s (raftctl status shows whether it catches up)", text);
    } else if (chaos_stage_is_undisturbed(stage)) {
        (void)chaos_stage_fail(stage, "%s", text);
    }
}

void chaos_catch_up_await(struct chaos_stage *stage)
{
    const struct raft_view *view = stage->chaos->call->view;
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    struct lag_wait wait = {.goal = leader->node.commit};
    uint64_t ms = chaos_patience_ms(stage->chaos);
    wait.behind = find_behind(stage, wait.goal);
    /* The time must suffice for one entry in each election timeout. A node that has refused before
     * the fault may refuse all heartbeats. */
    wait.is_demanded = has_leader_got_write(stage) && raft_view_knows(leader, RAFT_KNOWN_COMMIT) &&
                       count_steps(stage, &wait) * chaos_stage_timeout_ms(stage) <= ms &&
                       (wait.behind & stage->refusing) == 0;
    if (!wait.is_demanded) {
        if (stage->row->result != CHAOS_OPEN) {
            return; /* No wait can change the result. */
        }
        ms = chaos_stage_patience_ms(stage);
    }
    stage->awaited = "all nodes to get the entries of the leader";
    if (chaos_stage_await(stage, ms, have_caught_up, &wait) == CHAOS_MISSED) {
        report_node(stage, &wait, ms);
    }
}
