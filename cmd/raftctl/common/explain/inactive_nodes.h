/* SPDX-License-Identifier: MIT
 *
 * Hints about paused and stopped nodes. Users expect `heal`, `faults` and `start` to cover them,
 * so these commands name the nodes and the command that brings them back. The explanation of a
 * missing quorum does the same for paused nodes.
 */
#ifndef RAFTCTL_INACTIVE_NODES_H
#define RAFTCTL_INACTIVE_NODES_H

#include "command/command.h"

/* Each prints a notice if call->view shows such nodes among `nodes`; nullptr means all nodes. */
void say_paused_nodes(const struct call *call, const struct raft_target *nodes);
void say_stopped_nodes(const struct call *call, const struct raft_target *nodes);

/* Adds a line to the explanation of a missing quorum, if a node is down. */
void say_how_to_start(const struct call *call);

/* Writes the beginning of a command line for the same cluster: "raftctl -c NAME". */
enum { SAME_CLUSTER_BYTES = 96 };
void write_same_cluster(const struct call *call, char command[SAME_CLUSTER_BYTES]);

#endif
