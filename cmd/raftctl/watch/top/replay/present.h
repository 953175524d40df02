/* SPDX-License-Identifier: MIT
 *
 * The ring while nothing is replayed: each node's role and last index, and the links that are cut.
 *
 * In a frozen cluster, the messages that wait are arrows. An arrow stops in front of its receiver,
 * and disappears when the message is delivered or dropped. A new one travels there first.
 */
#ifndef RAFTCTL_TOP_PRESENT_H
#define RAFTCTL_TOP_PRESENT_H

#include "top/details.h"
#include "top/replay/ring.h"

/* All 0 while time goes on. The ids of the messages at a node rise. */
struct top_held_ring {
    uint64_t travel_ms;               /* that the new messages still need */
    uint64_t settled[RAFT_NODES_MAX]; /* by slot: the highest id that does not travel */
    uint64_t newest[RAFT_NODES_MAX];  /* by slot: the highest id that was seen */
};

/* Call it after the list of held messages may have changed. */
void top_held_ring_update(struct top_held_ring *held, const struct raft_view *view,
                          const struct top_details *details);

/* The view has at most TOP_RING_NODES_MAX nodes. `held` is nullptr while time goes on. */
void top_present_picture(const struct top_held_ring *held, const struct raft_view *view,
                         const struct top_details *details, struct top_ring *ring);

#endif
