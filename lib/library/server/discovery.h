/* SPDX-License-Identifier: MIT
 *
 * Finds the addresses of the other nodes. A node has up to two endpoints: the one in the log, which
 * is tried first, and the given one, from this node's cluster file or from the embedding program.
 * The host of an endpoint may be a name, and a name may have several addresses.
 *
 * While a peer is silent, this node searches for it: it looks the name up again, and tries the
 * endpoints and addresses in turn. So it finds a peer that has a new address, and a cluster that
 * was restored on other hosts. A follower hears only its leader, so it searches only while it has
 * no leader.
 *
 * A silent peer may be running at an address that was not tried yet. So this node does not
 * bootstrap a cluster until it has tried them all: see raft_node_await_search(). A node that has a
 * name and knows no peers also waits, so that the members of an existing cluster can find it.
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
    /* For the transport: [0] is this node's address to bind, then the peers with numeric hosts. */
    struct raft_endpoint numeric[RAFT_NODES_MAX];
    uint32_t numeric_count;
};

/* Call it before the server starts. The transport has the numeric endpoints already. */
void raft_discovery_begin(struct raft_server *server, const struct raft_known_endpoints *known);

/* A new endpoint that the program has given; port 0 = forget the node. */
void raft_discovery_offer(struct raft_discovery *discovery, const struct raft_endpoint *endpoint);

/* Reads the endpoints in the log, when the members have changed. Under a supervisor they are
 * ignored: it moves ports without a change of the log, and in a copy they are the original's. */
void raft_discovery_update(struct raft_discovery *discovery, bool has_supervisor);

/* At the end of each turn: searches. Returns the nanoseconds to sleep. */
uint64_t raft_discovery_turn(struct raft_discovery *discovery, uint64_t sleep);

/* Returns a sentence about a member whose name has no address, valid until the next call; nullptr =
 * there is none. */
const char *raft_discovery_cause(struct raft_discovery *discovery);

/* Returns a node's endpoints; port 0 = not known. The log has priority over the given endpoint. The
 * HTTP endpoint is known only for a node in the log. If the log has none for it, it is the node's
 * host with the HTTP port from the cluster file, or else with this node's HTTP port. */
struct raft_member_place raft_discovery_endpoints(struct raft_discovery *discovery, raft_id id);

#endif
