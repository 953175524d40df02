/* SPDX-License-Identifier: MIT
 *
 * Selects the recorded messages of one election, for `trace --election`:
 * all messages from the first candidate to the win, the answers that reach the winner later, and
 * the winner's first append to each node.
 */
#ifndef RAFT_TIMELINE_ELECTION_FLOWS_H
#define RAFT_TIMELINE_ELECTION_FLOWS_H

#include "timeline/elections.h"
#include "timeline/flows.h"

/* A node records a message and the events of the same step within this time, in either order. */
#define RAFT_ELECTION_SAME_STEP_NS UINT64_C(2000000)

/* Passes the messages to the source's handler, in the order of sending. */
void raft_election_flows_read(const struct raft_contest *election,
                              const struct raft_flows_source *source);

/* Whether newer records may have overwritten some of the messages. A result of false holds for an
 * earlier read, but not for a later one. */
bool raft_election_flows_are_overwritten(const struct raft_contest *election,
                                         const struct raft_shm *shm);

#endif
