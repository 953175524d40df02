/* SPDX-License-Identifier: MIT */
/* Notes the fault, the first timeout and the first new leader. */
#include "failover/election.h"

void failover_election_event(struct failover_election *election, const struct raft_shm_event *event)
{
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
    } else if (is_timeout && election->timeout_at == 0) {
        election->timeout_at = event->real;
    } else if (event->type == RAFT_SHM_EVENT_ROLE && event->role.to == RAFT_ROLE_LEADER) {
        election->leader_at = event->real;
        election->leader = event->node;
        election->term = event->role.term;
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
