/* SPDX-License-Identifier: MIT
 *
 * Shows what running nodes have noted as a danger to their data (shm/node_notes.h). Such nodes work
 * normally, so neither the cluster's health nor a check would reveal it.
 */
#ifndef RAFTCTL_NODE_WARNINGS_H
#define RAFTCTL_NODE_WARNINGS_H

#include "command/command.h"

/* Prints the warnings of the nodes in `only`; nullptr = all nodes. */
void node_warnings_print(const struct call *call, const struct raft_target *only);

/* Adds them to an object as the list "warnings". */
void node_warnings_add(const struct call *call, const struct raft_target *only,
                       struct raft_json *json);

#endif
