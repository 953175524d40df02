/* SPDX-License-Identifier: MIT
 *
 * The links between nodes that deliver no message (struct raft_cuts in event.h).
 */
#ifndef RAFT_SHM_CUTS_H
#define RAFT_SHM_CUTS_H

#include "shm/event.h"

/* Finds the links that the faults cut at this time, or on which they lose every message. */
void raft_cuts_of_faults(const struct raft_faults *faults, raft_time now, struct raft_cuts *cuts);

/* Finds the links between different sides. */
void raft_cuts_of_sides(const struct raft_sides *sides, struct raft_cuts *cuts);

/* Finds the cuts after an event about a fault. */
void raft_cuts_of_event(const struct raft_shm_event *event, struct raft_cuts *cuts);

bool raft_cuts_has(const struct raft_cuts *cuts, raft_id from, raft_id to);

/* Is the link between two nodes cut in at least one direction? */
bool raft_cuts_separate(const struct raft_cuts *cuts, raft_id one, raft_id other);

#endif
