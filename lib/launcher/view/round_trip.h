/* SPDX-License-Identifier: MIT
 *
 * Compares the round trips that link faults cause with the election timeout.
 *
 * Raft needs a round trip to a majority that is much shorter than the election timeout (Raft paper
 * 5.6). Otherwise a candidate may give up before its votes arrive, and a leader may step down
 * before its heartbeats are answered. Only the delays of faults count here. Jitter does not,
 * because it shortens a delay as often as it lengthens it.
 */
#ifndef RAFT_VIEW_ROUND_TRIP_H
#define RAFT_VIEW_ROUND_TRIP_H

#include "view/view.h"

/* Returns the time that faults add to a request and its response between two nodes. */
raft_time raft_round_trip_between(const struct raft_view *view, raft_id one, raft_id other);

/* Returns the round trip from the leader to a majority of the voters. Without a leader it is that
 * of the voter with the shortest one. 0 = no delay, or no majority can be reached at all. */
raft_time raft_round_trip_to_majority(const struct raft_view *view);

/* False also if the nodes choose an election timeout that raftctl does not know. */
bool raft_round_trip_is_too_long(const struct raft_view *view, raft_time round_trip);

/* Writes a sentence with both times. */
void raft_round_trip_text(const struct raft_view *view, raft_time round_trip, char *text,
                          size_t bytes);

#endif
