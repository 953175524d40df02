/* SPDX-License-Identifier: MIT
 *
 * Reads the election of one round of `raftctl bench failover` from the events. Times are those of
 * raft_shm_wall(); 0 = not yet.
 */
#ifndef RAFTCTL_FAILOVER_ELECTION_H
#define RAFTCTL_FAILOVER_ELECTION_H

#include "view/succession.h"

/* The caller sets the fields before is_spoiled. */
struct failover_election {
    raft_id hit;
    raft_term hit_term;
    uint64_t hit_seq;      /* of the command that hit the leader */
    bool reports_timeouts; /* else a timeout shows only as a new candidate */
    bool may_work_on;      /* The fault only impairs links, so the leader may stop much later. */
    bool is_spoiled;       /* an election had begun before the fault, or the machine has slept */
    uint64_t hit_at;
    uint64_t timeout_at;
    uint64_t leader_at;
    raft_id leader;
    raft_term term; /* of that leader */
    struct raft_reading reading;
    struct raft_succession succession;
};

/* Starts from the settled cluster. */
void failover_election_begin(struct failover_election *election, const struct raft_view *view);

/* Adds an event, from the moment at which the cluster was last seen settled. */
void failover_election_event(struct failover_election *election,
                             const struct raft_shm_event *event);

/* Counts the terms that have got no leader in the round; -1 = not known. term and has_leader
 * describe the cluster at the end of the round. */
int64_t failover_election_split_votes(const struct failover_election *election, raft_term term,
                                      bool has_leader);

#endif
