/* SPDX-License-Identifier: MIT
 *
 * Progress (Raft paper figure 2, leader): an entry of the leader's term is committed as soon as the
 * leader knows that a quorum has it. So a slow disk, even the leader's own, delays nothing that the
 * others have stored, and no entry waits for a later one. This is checked at each reply to an
 * append, using only the earlier replies: the leader has processed those.
 */
#include <string.h>

#include "check/check.h"

struct progress_state {
    raft_term term[RAFT_AUDIT_NODES_MAX]; /* by leader (id - 1): the term of its `acked` */
    raft_index acked[RAFT_AUDIT_NODES_MAX][RAFT_AUDIT_NODES_MAX]; /* by leader and peer */
};

/* Returns the nodes that have the leader's log up to index, as far as the leader knows. A peer
 * whose disk has lost entries since (outdated) is left out. The leader counts by its disk. */
static uint64_t find_holders(const struct progress_state *state, const struct raft_audit *audit,
                             const struct raft_audit_node *leader, raft_index index)
{
    uint64_t set = 0;
    for (uint32_t i = 0; i < audit->nodes_count; i++) {
        bool has = state->acked[leader->id - 1][i] >= index && audit->nodes[i] != nullptr &&
                   !raft_audit_is_outdated(leader, audit->nodes[i]);
        set |= (uint64_t)has << i;
    }

    if (raft_chain_agree(&leader->chain, &leader->disk.chain, index)) {
        set |= UINT64_C(1) << (leader->id - 1);
    }
    return set;
}

/* Fails if a quorum has acknowledged an entry of the leader's term that it has not committed. */
static void judge(const struct progress_state *state, struct raft_audit *audit,
                  const struct raft_audit_node *leader)
{
    const struct raft_chain *chain = &leader->chain; /* its log */
    const struct raft_check_config *newest = raft_audit_config(audit, chain, UINT64_MAX);
    for (uint32_t i = 0; i < audit->nodes_count; i++) {
        raft_index index = state->acked[leader->id - 1][i];
        bool is_uncommitted = index > leader->commit && index <= chain->count;
        if (!is_uncommitted || chain->entries[index - 1].term != leader->term) {
            continue;
        }

        uint64_t holders = find_holders(state, audit, leader, index);
        if (raft_check_config_is_quorum(newest, holders)) {
            raft_audit_fail(
                audit, "leader n%u knows that %s have entry %llu, but commits only up to %llu",
                leader->id, raft_check_names(holders).text, (ull)index, (ull)leader->commit);
        }
    }
}

static void on_answered(struct raft_audit *audit, const struct raft_check_event *event)
{
    struct progress_state *state = audit->state;
    const struct raft_audit_node *leader = raft_audit_node(audit, event->id);
    raft_index *acked = &state->acked[event->id - 1][event->peer - 1];
    if (leader->role != RAFT_ROLE_LEADER || state->term[event->id - 1] != leader->term ||
        event->term != leader->term) {
        return;
    }

    /* The judgement comes first: the leader has not processed this reply yet. */
    judge(state, audit, leader);
    if (event->ok && event->index > *acked) {
        *acked = event->index;
    }
}

static void on_role(struct raft_audit *audit, const struct raft_check_event *event)
{
    struct progress_state *state = audit->state;
    state->term[event->id - 1] = event->term;
    memset(state->acked[event->id - 1], 0, sizeof state->acked[0]);
}

/* A new member begins with nothing acknowledged. */
static void on_append(struct raft_audit *audit, const struct raft_check_event *event)
{
    struct progress_state *state = audit->state;
    for (uint64_t added = raft_audit_newcomers(audit, event); added != 0; added &= added - 1) {
        state->acked[event->id - 1][__builtin_ctzll(added)] = 0;
    }
}

const struct raft_check raft_check_progress = {
    .name = "progress",
    .bytes = sizeof(struct progress_state),
    .on =
        {
            [RAFT_ON_ROLE] = on_role,
            [RAFT_ON_APPEND] = on_append,
            [RAFT_ON_ANSWERED] = on_answered,
        },
};
