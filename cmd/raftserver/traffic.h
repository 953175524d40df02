/* SPDX-License-Identifier: MIT
 *
 * `wire: auto`: the state of a server comes from a copy of its traffic (lib/programs/traffic). The
 * traffic itself passes unchanged, whatever the readers make of it.
 *
 * If probes show the state of Raft, the traffic only adds the violations that it proves by itself.
 * It then changes no status, and causes no warning.
 */
#ifndef RAFTSERVER_TRAFFIC_H
#define RAFTSERVER_TRAFFIC_H

#include "server.h"

/* Returns the decoder for the relay. Call it only if the recipe taps the traffic. */
const struct raft_relay_decoder *traffic_open(void);
/* Has a message of Raft come before the node runs? It is shown late, so the node should start. */
bool traffic_is_awaited(void);

/* For the table of the kind. They have no effect without traffic_open(). */
void traffic_start(void);
void traffic_stop(void);
/* Call it when the nodes or the voters may have changed. */
void traffic_follow_members(void);
/* Whether messages have come since the last call that the status table should show at once. */
bool traffic_has_news(void);
void traffic_status(struct raft_node_status *status);
raft_time traffic_find_timeout(const struct raft_node *node);

#endif
