/* SPDX-License-Identifier: MIT
 *
 * With fast_failover over UDP, a follower keeps one idle TCP connection to its leader. It ends as
 * soon as the leader's process does. The follower then connects again, and passes a refusal on as a
 * hint (node/leader_watch.h). ICMP tells the same, but only after the follower has sent a datagram,
 * and Linux sends only one such error a second to each host.
 *
 * The connection goes to the number of the leader's UDP port. Usually HTTP listens there. If not,
 * the leader does so while it leads. It reads and sends nothing. A refusal counts only after a
 * connection has succeeded, so a firewall causes no hint.
 */
#ifndef RAFT_SERVER_LEADER_LINK_H
#define RAFT_SERVER_LEADER_LINK_H

struct raft_server;
struct raft_leader_link;

/* Returns nullptr if the server needs none. */
struct raft_leader_link *raft_leader_link_create(struct raft_server *server);

/* Call it after the node is destroyed. *link becomes nullptr; nullptr is allowed. */
void raft_leader_link_free(struct raft_leader_link **link);

#endif
