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

/* Returns the bits of faults->shaping, such as a loss, that some traffic of servers escapes. They
 * cut no link, because it is not known whether that traffic carries Raft. */
uint64_t raft_missed_faults(const struct raft_shm *shm, const struct raft_faults *faults);

/* As raft_shm_event_of_fault(), but the `missed` faults add no cuts to the event. */
struct raft_shm_event raft_missed_event_of_fault(const struct raft_faults *faults, uint64_t missed,
                                                 raft_time now, const struct raft_fault *fault,
                                                 enum raft_shm_change change);

/* As raft_cuts_of_faults(), without the `missed` faults. */
void raft_missed_cuts(const struct raft_faults *faults, uint64_t missed, raft_time now,
                      struct raft_cuts *cuts);

/* Returns whether the node in this slot has turned out to be unable to decode its messages. */
bool raft_missed_messages(const struct raft_shm *shm, uint32_t slot);

#endif
