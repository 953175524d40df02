/* SPDX-License-Identifier: MIT
 *
 * The first event: loads the state that the disk kept.
 */
#include "raft/state.h"

static void begin(struct raft *r, const struct raft_event *event);

void raft_start(struct raft *r, const struct raft_event *event)
{
    ASSERT(!r->started);
    ASSERT(event->start.commit <= event->start.last && event->start.last <= RAFT_INDEX_MAX);

    raft_members_load(r, event);
    r->first = event->start.first == 0 ? 1 : event->start.first;
    r->snapshot = event->start.snapshot;
    ASSERT(r->snapshot.index <= event->start.commit && r->first <= r->snapshot.index + 1);
    raft_terms_load(&r->log_terms, event);
    ASSERT(event->start.term >= raft_terms_last(&r->log_terms));

    r->term = event->start.term;
    r->vote = event->start.vote;

    /* The nonce is random for each start, so a reply to a request from before the restart matches
     * no new request. */
    r->next_id = event->start.nonce == 0 ? 1 : event->start.nonce;

    /* The whole log was read from the disk. */
    r->persists.durable = r->log_terms.last;

    raft_effect_add(r, RAFT_EFFECT_SUBSTATE)->substate.substate = RAFT_SUBSTATE_STARTING;

    /* The snapshot holds only committed entries. Those after it are committed in the usual way, so
     * that the host gets the effects for them. */
    r->commit = r->snapshot.index;
    raft_commit_to(r, event->start.commit, 0);

    r->lost = event->start.lost;
    if (raft_repair_is_needed(r)) {
        raft_effect_trace(r, RAFT_TRACE_REPAIRING, 0, r->log_terms.last, r->lost.index);
        raft_role_report_substate(r);
    }

    begin(r, event);
    r->started = true;
}

/* Raft paper 5.2: a node starts as a follower. Another role comes from a start state (force.c). */
static void begin(struct raft *r, const struct raft_event *event)
{
    raft_members_reset_timer(r);

    /* A new cluster has no leader that an early election could disturb. */
    if (event->start.fresh && r->election_deadline != RAFT_NEVER) {
        r->election_deadline = r->now + r->entropy % (r->options.election_timeout / 2);
    }

    if (!event->start.fresh) {
        raft_lease_grant(r); /* We may have granted a lease before the restart. */
    }

    switch (event->start.role) {
    case RAFT_ROLE_FOLLOWER:
        /* An only voter has no leader to wait for, so it campaigns at once, unless a lease from
         * before the restart may still run. */
        if (raft_election_is_alone(r) && !raft_lease_is_granted(r) && raft_election_can_start(r)) {
            raft_election_campaign(r, false);
        }
        break;
    case RAFT_ROLE_CANDIDATE:
        raft_force_candidate(r);
        break;
    case RAFT_ROLE_LEADER:
        raft_force_leader(r, event);
        break;
    }
}
