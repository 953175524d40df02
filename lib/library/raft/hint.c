/* SPDX-License-Identifier: MIT
 *
 * The option fast_failover: an election that does not wait for the timeout.
 *
 * The host gives a "hint" when the port of the leader is closed. The follower then forgets its
 * leader, so it grants pre-votes, and campaigns early. This changes only when elections begin,
 * which safety never depends on (Raft paper 5.6). A granted lease still runs out first. After a
 * false hint the other voters refuse the pre-vote, because they hear the leader, and no term
 * changes.
 *
 * Followers get their hints at almost the same time. To avoid a split vote they campaign in the
 * order of their ids, and a node that grants a pre-vote lets that candidate go first.
 */
#include "raft/state.h"

/* These times are fractions of the heartbeat interval. */
enum {
    FIRST_DELAY_PARTS = 50, /* before the first voter campaigns: the others need their hints */
    NEXT_DELAY_PARTS = 10,  /* from one voter to the next */
    RESEND_PARTS = 25       /* the shortest time before a pre-vote is requested again */
};

static void plan_campaign(struct raft *r, raft_time from);

void raft_hint_take(struct raft *r, raft_id peer)
{
    struct raft_hints *hints = &r->hints;

    /* Only a follower acts on a hint, and only on one about its present leader. */
    if (!r->options.fast_failover || r->role != RAFT_ROLE_FOLLOWER || r->leader == 0 ||
        peer != r->leader) {
        return;
    }

    /* A new term, or an election timeout without a hint, begins a new series. */
    if (hints->term != r->term || r->now - hints->last_at >= r->options.election_timeout) {
        *hints = (struct raft_hints){.leader = peer, .term = r->term, .first_at = r->now};
    }
    hints->last_at = r->now;

    /* The last messages of a dead leader may arrive after a hint, but not much later. So this
     * series is false: a firewall may reject each reply to the leader. */
    if (r->heard > hints->first_at + r->options.heartbeat_interval) {
        return;
    }

    hints->usual_deadline = raft_members_may_campaign(r) ? r->election_deadline : 0;
    raft_effect_trace(r, RAFT_TRACE_PORT_CLOSED, peer, 0, 0);
    raft_role_follower(r, r->term);
    plan_campaign(r, raft_lease_is_granted(r) ? r->granted_until : r->now);
}

/* Whether this node has left its leader for a hint, and would still wait for it otherwise. */
bool raft_hint_is_early(const struct raft *r)
{
    return r->hints.term == r->term && r->now < r->hints.usual_deadline;
}

/* Returns the time until a candidate requests the missing votes again. Voters refuse an early
 * pre-vote until they have their own hint, so it is repeated soon, and then less and less often. */
raft_time raft_hint_resend_time(const struct raft *r)
{
    raft_time heartbeat = r->options.heartbeat_interval;
    if (!raft_hint_is_early(r)) {
        return heartbeat;
    }

    raft_time time = 1 + heartbeat / RESEND_PARTS + (r->now - r->hints.last_at) / 2;
    return time < heartbeat ? time : heartbeat;
}

/* This node has granted a pre-vote: gives that candidate a heartbeat interval to win. Of two
 * candidates, the one with the newer log goes on, or else the one with the lower id. */
void raft_hint_yield(struct raft *r, const struct raft_message *request)
{
    if (!raft_hint_is_early(r)) {
        return;
    }

    if (r->role == RAFT_ROLE_CANDIDATE) {
        const struct raft_last own = {r->log_terms.last, raft_terms_last(&r->log_terms)};
        const struct raft_last other = {request->vote.last_index, request->vote.last_term};
        if (request->from > r->options.id && !raft_last_is_older(own, other)) {
            /* That candidate will not yield if it has its majority already. */
            r->candidate.resend_at = r->now + r->options.heartbeat_interval;
            return;
        }

        raft_role_follower(r, r->term);
    }

    plan_campaign(r, r->now + r->options.heartbeat_interval);
}

/* Sets the election timer to this node's turn after `from`, but not later than without a hint. */
static void plan_campaign(struct raft *r, raft_time from)
{
    const struct raft_config *config = raft_members(r);
    if (!raft_members_may_campaign(r)) {
        return;
    }

    raft_time at = from + r->options.heartbeat_interval / FIRST_DELAY_PARTS;

    /* Each other voter with a lower id goes first. */
    for (uint32_t i = 0; i < config->count; i++) {
        const struct raft_member *member = &config->members[i];
        if (member->id < r->options.id && member->id != r->hints.leader &&
            (member->flags & ANY_VOTER) != 0) {
            at += r->options.heartbeat_interval / NEXT_DELAY_PARTS;
        }
    }

    r->election_deadline = at < r->hints.usual_deadline ? at : r->hints.usual_deadline;
}
