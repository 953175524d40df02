/* SPDX-License-Identifier: MIT
 *
 * Whether a node reaches a majority. Every reader of a cluster or of a run asks here.
 *
 * A node reaches a voter if that voter can answer, and the links between them work in both
 * directions. Learners do not count. A joint configuration needs a majority of both halves.
 */
#ifndef RAFT_SHM_REACH_H
#define RAFT_SHM_REACH_H

#include "shm/cuts.h"

struct raft_reach {
    struct raft_config members;
    uint64_t able; /* bit i: members.members[i] can answer and vote */
    struct raft_cuts cuts;
};

/* Adds a node to the able ones, if it is a member. */
void raft_reach_enable(struct raft_reach *reach, raft_id id);

/* Counts the voters that a node reaches, itself included if it is able. half: RAFT_MEMBER_VOTER, or
 * RAFT_MEMBER_OLD_VOTER for the old half of a joint configuration. */
uint32_t raft_reach_count(const struct raft_reach *reach, raft_id id, uint32_t half);

bool raft_reach_has_majority(const struct raft_reach *reach, raft_id id);

/* Does any able voter reach a majority, so that it could be elected? */
bool raft_reach_can_elect(const struct raft_reach *reach);

#endif
