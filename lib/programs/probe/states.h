/* SPDX-License-Identifier: MIT
 *
 * Compares the replicas of a server through the rule `digest` of its probes. Nodes that have
 * applied the same entries must have the same state.
 *
 * A probe may read the index and the digest at different moments. Such a mismatched pair is gone in
 * the next response, so only a pair that a node has reported twice in a row is compared. The owner
 * keeps the first such pair of each index, because nodes reach an index at different times.
 */
#ifndef RAFT_PROBE_STATES_H
#define RAFT_PROBE_STATES_H

#include "probe/status.h"

#define RAFT_PROBE_STATE_CAUSES                                                                    \
    "the nodes have different entries at one index: a deposed leader has appended a command in "   \
    "its successor's term (check the role before proposing), a follower has kept a conflicting "   \
    "entry, or a leader has committed "                                                            \
    "too early; the snapshot omits a part of the state, or apply is not deterministic; the probe " \
    "does not read applied and digest at once, under the state machine's lock"

#define RAFT_PROBE_UNCOMPARED "no two nodes have reported a digest at the same applied index"

struct raft_probe_state {
    raft_id node;  /* 0 = there is no state */
    uint64_t life; /* tells the node's processes apart */
    raft_index applied;
    uint64_t hash;   /* of the whole digest */
    char digest[48]; /* its beginning, printable */
};

/* Returns whether the last two responses have shown the same pair, and writes it. The state before
 * the first entry does not count. */
[[nodiscard]] bool raft_probe_read_state(const struct raft_probe_reading *reading, uint64_t life,
                                         struct raft_probe_state *state);

enum raft_probe_match {
    RAFT_PROBE_UNRELATED, /* another index, or the same process */
    RAFT_PROBE_SAME_NODE, /* equal, but both come from one node */
    RAFT_PROBE_EQUAL,
    RAFT_PROBE_DIFFERENT
};

enum raft_probe_match raft_probe_match_states(const struct raft_probe_state *first,
                                              const struct raft_probe_state *second);

/* The words of a verdict about two different states. */
struct raft_probe_difference {
    char text[160];
    char lines[2][160];
};

void raft_probe_describe_difference(const struct raft_probe_state *first,
                                    const struct raft_probe_state *second,
                                    struct raft_probe_difference *difference);

#endif
