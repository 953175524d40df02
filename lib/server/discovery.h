/* SPDX-License-Identifier: MIT
 *
 * Finds the other nodes. A node has up to two endpoints: the one in the log, which counts first,
 * and the one that this node's file or program has given. Their hosts may be names.
 *
 * While a node is not heard, its name is looked up again, at once if it sends from another host,
 * and its endpoints are tried in turn. So a node with a new address is found, and so is a cluster
 * that was restored on other hosts, whose log has the old ones. A follower hears only its leader,
 * so it searches only without a leader. The addresses of one name are tried in turn too.
 *
 * Silence of a node with a name shows nothing until all addresses of that name were tried. Until
 * then this node does not found a cluster: see raft_node_await_search(). A node with a name that
 * knows no other one gives them the time to look that name up again.
 *
 * A node without a key also looks up its own name, because it must send from that address.
 *
 * Without names and without endpoints in the log there is nothing to do, and no thread.
 */
#ifndef RAFT_SERVER_DISCOVERY_H
#define RAFT_SERVER_DISCOVERY_H

#include "server/server.h"

struct raft_discovery;

struct raft_discovery *raft_discovery_create(struct raft_server *server);
void raft_discovery_free(struct raft_discovery **discovery);

/* The endpoints of all nodes at the start of this one. */
struct raft_known_endpoints {
    struct raft_endpoint list[RAFT_NODES_MAX];
    uint32_t count;
    /* For comms: that of this node, ready to bind, then those with numeric hosts. */
    struct raft_endpoint numeric[RAFT_NODES_MAX];
    uint32_t numeric_count;
};

/* Before the start of the server. Comms has the numeric ones already. */
void raft_discovery_begin(struct raft_server *server, const struct raft_known_endpoints *known);

/* A new endpoint that the program has given; port 0 = forget the node. */
void raft_discovery_offer(struct raft_discovery *discovery, const struct raft_endpoint *endpoint);

/* Reads the endpoints in the log, when the members have changed. */
void raft_discovery_update(struct raft_discovery *discovery);

/* At the end of each turn: searches. Returns the nanoseconds to sleep. */
uint64_t raft_discovery_turn(struct raft_discovery *discovery, uint64_t sleep);

/* Returns a sentence about a member whose name has no address, valid until the next call; NULL =
 * there is none. */
const char *raft_discovery_cause(struct raft_discovery *discovery);

/* Returns the endpoints that count for a node; port 0 = not known. HTTP: only with one in the log;
 * without an own one it has that host, and the port of the file, or else that of this node. */
struct raft_member_place raft_discovery_endpoints(const struct raft_discovery *discovery,
                                                  raft_id id);

#endif
