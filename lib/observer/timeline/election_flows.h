/* SPDX-License-Identifier: MIT
 *
 * Selects the recorded messages of one election, for `trace --election` and the dashboard's replay:
 * all messages from the first candidate to the win, the answers that reach the winner later, and
 * the winner's first append to each node.
 */
#ifndef RAFT_TIMELINE_ELECTION_FLOWS_H
#define RAFT_TIMELINE_ELECTION_FLOWS_H

#include "timeline/flows.h"
#include "timeline/timeline.h"

/* A node records a message and the events of the same step within this time, in either order. */
#define RAFT_ELECTION_SAME_STEP_NS UINT64_C(2000000)

/* Passes the messages to the source's handler, in the order of sending. Returns false if some may
 * be missing, because newer records have overwritten them. */
[[nodiscard]] bool raft_election_flows_read(const struct raft_timeline_election *election,
                                            const struct raft_flows_source *source);

#endif
