/* SPDX-License-Identifier: MIT */
/* Notes the fault, the first timeout and the first new leader. */
#include "failover/election.h"

void failover_election_begin(struct failover_election *election, const struct raft_view *view)
{
    struct raft_cuts cuts;
    raft_cuts_of_faults(&view->faults, view->now, &cuts);
    raft_reading_begin(&election->reading, view);
    raft_reading_resume(&election->reading, view, &cuts);
    (void)raft_succession_resume(&election->succession, &election->reading,
                                 (struct raft_instant){.cluster_us = view->now});
}

/* The command comes a moment before its act. After `disk hold` the act is the handover, or the last
 * commit before it. */
static void take_failover(struct failover_election *election, const struct raft_failover *failover)
{
    if (failover->timing == RAFT_FAILOVER_EXACT && failover->begin.ns > election->hit_at) {
        election->hit_at = failover->begin.ns;
    }

    election->leader_at = failover->end.ns;
    election->leader = failover->new_leader.id;
    election->term = failover->new_leader.term;
}

void failover_election_event(struct failover_election *election, const struct raft_shm_event *event)
{
    struct raft_succession *succession = &election->succession;
    raft_reading_event(&election->reading, event);
    bool is_election = raft_succession_event(succession, &election->reading, event, event->real);
    bool changes_role = event->type == RAFT_SHM_EVENT_ROLE && event->role.from != event->role.to;
    bool is_timeout = election->reports_timeouts
                          ? event->type == RAFT_SHM_EVENT_TRACE &&
                                (event->trace.code == RAFT_TRACE_TIMEOUT ||
                                 event->trace.code == RAFT_TRACE_EARLY_ELECTION)
                          : changes_role && event->role.to == RAFT_ROLE_CANDIDATE;
    if (event->seq < election->hit_seq) {
        election->is_spoiled |= changes_role || is_timeout;
    } else if (event->seq == election->hit_seq) {
        election->hit_at = event->real;
    } else if (event->node == election->hit || election->leader != 0) {
        return;
    } else if (is_election) {
        take_failover(election, &succession->last);
    } else if (is_timeout && election->timeout_at == 0) {
        election->timeout_at = event->real;
    }
}

int64_t failover_election_split_votes(const struct failover_election *election, raft_term term,
                                      bool has_leader)
{
    if (election->leader != 0) {
        term = election->term;
        has_leader = true;
    }
    if (election->hit_term == 0 || term < election->hit_term) {
        return -1;
    }
    int64_t terms = (int64_t)(term - election->hit_term);
    return has_leader && terms > 0 ? terms - 1 : terms;
}
