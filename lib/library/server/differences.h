/* SPDX-License-Identifier: MIT
 *
 * Reports problems of a node that an operator must fix, such as lost data or a state that differs
 * from that of the other nodes.
 */
#ifndef RAFT_SERVER_DIFFERENCES_H
#define RAFT_SERVER_DIFFERENCES_H

#include "server/server.h"

struct raft_server_publisher;

/* While the data folder has this file, the node does not start. */
#define RAFT_SERVER_COMMIT_LOST_FILE "commit_lost"

/* Begins to observe the node. */
void raft_server_differences_init(struct raft_server *server);
/* Call it after the node has loaded its log. Returns an error if the stored members contradict the
 * given ones, or if the node has ended earlier because a leader contradicted its log. */
enum raft_error raft_server_differences_start(struct raft_server *server, char *message,
                                              size_t message_bytes);
/* If the app has not restored the state of a snapshot (node/digest.h), tells `raftctl check`,
 * writes the reason, and returns true. */
bool raft_server_report_mismatch(struct raft_server *server, char *message, size_t message_bytes);

/* Call it after the node's start. False: the app has kept its state on disk although its log was
 * replaced, so the node must not run. */
bool raft_server_check_recovered_app(struct raft_server *server, char *message,
                                     size_t message_bytes);
/* As raft_node_differences(), but returns 0 if a user has edited a node with `raftctl poke`. */
uint32_t raft_server_differences(const struct raft_server *server,
                                 struct raft_node_difference list[RAFT_NODES_MAX]);

/* The substate to show. The core calls a follower synced after each heartbeat, also if it drops the
 * leader's entries because they contradict committed ones. */
enum raft_substate raft_server_substate(const struct raft_server_publisher *publisher,
                                        const struct raft_status *core);

/* Returns a RAFT_SHM_WAITS_ value if the node cannot take part because its data folder is new, a
 * copy, from another cluster, or has commits that the leader lacks. Otherwise returns 0. */
uint64_t raft_server_find_wait(const struct raft_server_publisher *publisher,
                               const struct raft_status *core);

#endif
