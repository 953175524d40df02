/* SPDX-License-Identifier: MIT
 *
 * Sets a role without an election. This is for a "start state" (a cluster file gives a node its
 * term, log and role, to set up a scenario), and for a leader whose log was edited (edit.c).
 */
#include <string.h>

#include "raft/state.h"

static void set_term_start(struct raft *r);

/* Makes this node a candidate of the present term, with its own vote already stored. */
void raft_force_candidate(struct raft *r)
{
    ASSERT(r->term > 0 && r->vote == r->options.id && raft_election_can_start(r));
    raft_effect_trace(r, RAFT_TRACE_FORCED, 0, (uint64_t)RAFT_ROLE_CANDIDATE, r->term);

    raft_role_candidate(r);
    r->candidate = (struct raft_candidate){.forced = true, .first_id = r->next_id};
    raft_role_set_substate(r, RAFT_SUBSTATE_VOTING);
    raft_members_reset_timer(r);

    raft_election_request_votes(r);
    raft_election_count(r, r->options.id);
}

/* Makes this node the leader of the present term. It appends no first entry, so entries of older
 * terms stay uncommitted until it writes one (Raft paper 5.4.2). */
void raft_force_leader(struct raft *r, const struct raft_event *event)
{
    const struct raft_ids no_votes = {0};
    ASSERT(r->term > 0 && raft_election_can_start(r));
    raft_effect_trace(r, RAFT_TRACE_FORCED, 0, (uint64_t)RAFT_ROLE_LEADER, r->term);

    raft_role_leader(r);
    raft_election_init_leader(r, &no_votes);
    set_term_start(r);

    for (uint32_t i = 0; i < event->start.peers_count; i++) {
        raft_peer_load(r, &event->start.peers[i]);
    }

    raft_commit_count(r);
    raft_replicate_all(r);
}

/* The leader's log was edited: it leads as if it were just elected. It knows nothing of its peers,
 * and ignores their replies to earlier requests. */
void raft_force_restart_leader(struct raft *r)
{
    const struct raft_leader former = r->as_leader;
    raft_read_drop(r);

    memset(&r->as_leader, 0, sizeof r->as_leader);
    raft_election_init_leader(r, &former.granted);
    r->as_leader.timeout_now_ever = former.timeout_now_ever; /* Leases stay off in this term. */
    set_term_start(r);
}

/* Sets term_start: the entry after the last one of an older term. The log may have no entry of this
 * term yet. own_first is where this leader's proposals will begin. */
static void set_term_start(struct raft *r)
{
    raft_index last = r->log_terms.last;
    r->as_leader.forced = true;
    r->as_leader.own_first = last + 1;
    r->as_leader.term_start = last + 1;

    if (last > 0 && raft_terms_at(&r->log_terms, last) == r->term) {
        r->as_leader.term_start = raft_terms_find(&r->log_terms, last, r->term - 1) + 1;
    }
}
