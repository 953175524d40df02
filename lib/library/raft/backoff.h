/* SPDX-License-Identifier: MIT
 *
 * Narrow election timeouts that widen after a split vote.
 *
 * The Raft paper draws timeouts from [T, 2 T). With [T, 1.5 T) a dead leader is replaced sooner,
 * but on slow links the candidates collide again and again. So a node returns to the paper's range
 * after an election or a pre-vote without a winner, until it knows a leader. tests/bench/README.md
 * compares the ranges.
 */
#ifndef RAFT_RAFT_BACKOFF_H
#define RAFT_RAFT_BACKOFF_H

#include "raft/raft.h"

/* Without this call, the host's entropy alone determines the range. */
void raft_backoff_enable(struct raft *r);

/* The rest is for the core. */

/* The node campaigns, or votes for another node. */
void raft_backoff_note_election(struct raft *r);
void raft_backoff_note_leader(struct raft *r);

/* Returns the random time that is added to `timeout`, the beginning of the range. */
raft_time raft_backoff_draw(const struct raft *r, raft_time timeout);

#endif
