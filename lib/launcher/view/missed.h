/* SPDX-License-Identifier: MIT
 *
 * Decides whether a fault or a breakpoint misses the traffic or the timers of a user's program. As
 * soon as a node sees what it cannot affect, it reports that in a note: that of notes/missed.h for
 * traffic, and that of its clock (notes/program.h) for a timer.
 */
#ifndef RAFT_VIEW_MISSED_H
#define RAFT_VIEW_MISSED_H

#include "shm/shm.h"

/* These return whether it misses anything, and if so write a warning. `ids` are the nodes by slot.
 */
bool raft_missed_by_fault(const struct raft_shm *shm, const raft_id ids[RAFT_NODES_MAX],
                          const struct raft_fault *fault, char text[RAFT_SHM_DETAIL]);
bool raft_missed_by_break(const struct raft_shm *shm, const raft_id ids[RAFT_NODES_MAX],
                          const struct raft_break *breakpoint, char text[RAFT_SHM_DETAIL]);

/* Returns whether the node in this slot has turned out to be unable to decode its messages. */
bool raft_missed_messages(const struct raft_shm *shm, uint32_t slot);

#endif
