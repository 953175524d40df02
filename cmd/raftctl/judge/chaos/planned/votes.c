/* SPDX-License-Identifier: MIT
 *
 * 1. The leader of term T is killed. The other nodes elect a new one in T+1, and are killed too.
 * 2. The old leader starts alone, and is paused until its election timer has run out.
 * 3. The other nodes start, and the old leader is resumed. It asks them for a vote in T+1.
 */
#include "chaos/planned/votes.h"

#include "chaos/planned/faults.h"
#include "chaos/planned/repair.h"

enum { COMMIT_MS = 300 }; /* for the empty entry of a new leader */

static bool is_possible(const struct chaos_stage *stage)
{
    /* Without terms, the checks cannot see a second vote. */
    if (stage->term == 0) {
        return false;
    }

    /* It would probably only find the same failure again. */
    if ((stage->failed_failovers & RAFT_FAULT_BIT(CRASH)) != 0) {
        return false;
    }
    if (stage->rejoin->result == CHAOS_FAILED) {
        return false;
    }

    return (stage->chaos->faults & RAFT_FAULT_BIT(PAUSE)) != 0;
}

/* Returns false if there is no leader, or if its commit index is not known. */
static bool find_commit(const struct chaos_stage *stage, raft_index *commit)
{
    const struct raft_view *view = stage->chaos->call->view;
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    if (leader == nullptr || !raft_view_knows(leader, RAFT_KNOWN_COMMIT)) {
        return false;
    }

    *commit = leader->node.commit;
    return true;
}

static bool play(struct chaos_stage *stage)
{
    raft_id old = stage->leader;
    raft_index old_commit = 0;
    bool knows_commit = find_commit(stage, &old_commit);
    if (!chaos_stage_hit(stage, RAFT_FAULT_CRASH, old) || !chaos_stage_await_successor(stage) ||
        !chaos_stage_let_time_pass(stage, COMMIT_MS)) {
        return false;
    }

    /* After a split vote, the voters refuse the old leader for its term alone. */
    if (chaos_term_of(stage->chaos, stage->chaos->call->view->leader) != stage->term + 1) {
        return true;
    }

    /* After a new entry, they refuse it for its log alone. */
    raft_index commit;
    if (knows_commit && find_commit(stage, &commit) && commit > old_commit) {
        return true;
    }

    uint64_t others = chaos_stage_all(stage) & ~chaos_stage_node(stage, old);
    if (!chaos_stage_kill(stage, others) || !chaos_stage_start(stage, old)) {
        return false;
    }

    if (!chaos_stage_hit(stage, RAFT_FAULT_PAUSE, old) ||
        !chaos_stage_let_time_pass(stage, chaos_stage_timer_ms(stage))) {
        return false;
    }

    /* The repair starts the killed nodes before it resumes the paused one. */
    return chaos_stage_repair(stage);
}

void chaos_play_second_vote(struct chaos_stage *stage)
{
    if (!is_possible(stage) || !chaos_stage_settle(stage, UINT64_MAX)) {
        return;
    }

    /* The row keeps the time of its first part. A finding is in the row, too. */
    uint64_t ms = stage->row->ms;
    (void)play(stage);
    stage->row->ms = ms;
}
