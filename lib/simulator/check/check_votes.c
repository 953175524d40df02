/* SPDX-License-Identifier: MIT
 *
 * One vote (Raft paper figure 2): each node votes for at most one candidate in a given term, even
 * if it restarts in between. With a new disk it is another node.
 */
#include "check/check.h"

struct votes_state {
    struct raft_check_map votes; /* (term, number of wipes << 32 | id) -> candidate */
};

static void on_vote(struct raft_audit *audit, const struct raft_check_event *event)
{
    struct votes_state *s = audit->state;
    uint64_t other = 0;
    uint64_t voter = (uint64_t)raft_audit_node(audit, event->id)->wipes << 32 | event->id;
    if (event->peer == 0 || raft_audit_repeats(audit, event) ||
        raft_check_map_note(&s->votes, event->term, voter, event->peer)) {
        return;
    }

    (void)raft_check_map_find(&s->votes, event->term, voter, &other);
    raft_audit_fail(audit, "n%u votes for n%u and n%u in term %llu", event->id, (raft_id)other,
                    event->peer, (ull)event->term);
}

const struct raft_check raft_check_votes = {
    .name = "one vote",
    .local = true,
    .bytes = sizeof(struct votes_state),
    .maps = 1,
    .on = {[RAFT_ON_VOTE] = on_vote, [RAFT_ON_PROMISE] = on_vote},
};
