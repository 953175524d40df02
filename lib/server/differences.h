/* SPDX-License-Identifier: MIT
 *
 * Reports problems of a node that an operator must fix, such as lost data or a state that differs
 * from that of the other nodes.
 */
#ifndef RAFT_SERVER_DIFFERENCES_H
#define RAFT_SERVER_DIFFERENCES_H

#include "server/server.h"

/* While the data folder has this file, the node does not start. */
#define RAFT_SERVER_COMMIT_LOST_FILE "commit_lost"

/* Begins to observe the node. */
void raft_server_differences_init(struct raft_server *server);
/* Call it after the node has loaded its log. Returns an error if the stored members contradict the
 * given ones, or if the node has ended earlier because a leader contradicted its log. */
enum raft_error raft_server_differences_start(struct raft_server *server, char *message,
                                              size_t message_bytes) RAFT_MUST_USE;
/* As raft_node_differences(), but returns 0 if a user has edited a node with `raftctl poke`. */
uint32_t raft_server_differences(const struct raft_server *server,
                                 struct raft_node_difference list[RAFT_NODES_MAX]);

#endif
