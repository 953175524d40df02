/* SPDX-License-Identifier: MIT
 *
 * A leader that leaves voluntarily first answers the commands that it has accepted. Otherwise its
 * successor would commit them after their clients were told "outcome unknown", and a message that
 * such a command takes from a queue would be lost.
 *
 * - During a transfer, the core refuses new commands. The node holds TimeoutNow back until no
 *   command is pending, for at most RAFT_DRAIN_MS. To Raft this is only a delayed message. A leader
 *   whose own disk blocks the cluster waits for only half an election timeout.
 * - A leader that is no longer a voter refuses new commands. It steps down when that configuration
 *   is committed, and all the commands that it has accepted precede the configuration.
 * - A leader whose process is stopping refuses new commands. Its host waits for the pending ones.
 */
#ifndef RAFT_NODE_DRAIN_H
#define RAFT_NODE_DRAIN_H

#include "node/native.h"

enum { RAFT_DRAIN_MS = 4000 }; /* the longest wait for pending commands and their responses */

struct raft_drain {
    bool is_stopping;        /* the process is about to exit */
    bool is_demoted;         /* this node has no vote in the newest configuration */
    bool is_holding;         /* a transfer waits for pending commands */
    raft_time deadline;      /* of that wait */
    bool has_held;           /* `held` is valid */
    struct raft_effect held; /* sends the newest TimeoutNow */
};

/* The next three functions are for the host. They ignore other kinds of nodes (kind.h). */

/* Makes the node refuse commands whenever it leads. Returns false for another kind of node. */
bool raft_node_drain_for_stop(struct raft_node *base);

/* Lets the current transfer proceed even if commands are pending. */
void raft_node_drain_expire(struct raft_node *base);

/* Returns whether a forwarded command is open that a leader is expected to answer. */
bool raft_node_drain_awaits_leader(const struct raft_node *base);

/* Must see each effect before it is executed. Returns true if it has held the effect back. */
bool raft_node_drain_intercept(struct raft_native *node, const struct raft_effect *effect);

/* Sends the held TimeoutNow if no command is pending or the deadline has passed. */
void raft_node_drain_run(struct raft_native *node);

/* Returns when raft_node_drain_run() must be called; UINT64_MAX = never. */
raft_time raft_node_drain_due(const struct raft_native *node);

/* Returns whether a leader must refuse commands that its core would accept. */
bool raft_node_drain_refuses(const struct raft_native *node);

#endif
