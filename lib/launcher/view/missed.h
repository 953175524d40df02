/* SPDX-License-Identifier: MIT
 *
 * Decides whether a fault or a breakpoint misses the traffic or the timers of a user's program. As
 * soon as a node sees what it cannot affect, it reports that in its note RAFT_SHM_NOTE_MISSED, or
 * in RAFT_SHM_NOTE_CLOCK for a timer.
 */
#ifndef RAFT_VIEW_MISSED_H
#define RAFT_VIEW_MISSED_H

#include "shm/shm.h"

/* A key of the note begins with one of these words if faults miss the traffic that it describes. */
#define RAFT_MISSED_RELAY  "off"    /* the node runs without a relay: RAFT_SOCKETS_OFF */
#define RAFT_MISSED_BYPASS "bypass" /* some of its traffic does not pass the relay */
#define RAFT_MISSED_STREAM "stream" /* a fault of single messages has met a TCP stream */
#define RAFT_MISSED_WIRE   "wire"   /* its traffic does not parse as etcd's messages */

/* These return whether it misses anything, and if so write a warning. `ids` are the nodes by slot.
 */
bool raft_missed_by_fault(const struct raft_shm *shm, const raft_id ids[RAFT_NODES_MAX],
                          const struct raft_fault *fault, char text[RAFT_SHM_DETAIL]);
bool raft_missed_by_break(const struct raft_shm *shm, const raft_id ids[RAFT_NODES_MAX],
                          const struct raft_break *breakpoint, char text[RAFT_SHM_DETAIL]);

/* Returns whether the node in this slot has turned out to be unable to decode its messages. */
bool raft_missed_messages(const struct raft_shm *shm, uint32_t slot);

#endif
