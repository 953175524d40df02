/* SPDX-License-Identifier: MIT
 *
 * Runs the steps `snapshot` and `transfer` of a socket server's recipe, for the commands of those
 * names. All errors are fatal.
 */
#ifndef RAFTCTL_CLUSTER_SERVER_STEPS_H
#define RAFTCTL_CLUSTER_SERVER_STEPS_H

#include "client/client.h"
#include "command/command.h"

/* Says that the cluster's recipe lacks this step, and how to get it. */
[[noreturn]] void server_steps_refuse_missing(const struct call *call, const char *name);

/* Sends an order to a node. If its step needs {to.self}, waits up to patience_ms for a probe to
 * read that name. */
void server_steps_send(struct raft_client *client, struct raft_span order,
                       const struct raft_client_target *target, uint32_t patience_ms,
                       struct raft_client_answer *answer);

/* Asks this node for a snapshot, and prints the result. */
void server_steps_snapshot(struct call *call, raft_id id, uint32_t timeout_ms);

/* Returns a running voter that does not lead; 0 = there is none. */
raft_id server_steps_choose_successor(const struct raft_view *view);

/* Asks the leader to hand over to `to`, or to any follower if that is 0. Sets call->answer. */
void server_steps_transfer(struct call *call, raft_id to, uint32_t timeout_ms);

#endif
