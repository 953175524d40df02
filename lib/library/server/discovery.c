/* SPDX-License-Identifier: MIT
 *
 * Keeps the table of known nodes (search.h). An endpoint is a host and a port; the host may be a
 * name. Each node has up to three:
 * - `given` comes from the cluster file (raft_discovery_begin) or from the program that embeds this
 *   node (raft_discovery_offer).
 * - `logged` comes from the configuration in the log (raft_discovery_update).
 * - `current` is the numeric one to which the transport, "comms", sends. search.c makes it from one
 *   of the other two, and tries another address while the node is silent.
 *
 * Port 0 means that there is no such endpoint. A peer with a host name may run at an address that
 * was not tried yet, so it "delays the bootstrap": this node does not found a second cluster
 * meanwhile.
 */
#include "server/discovery.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/units.h"
#include "comms/family.h"
#include "server/http/http.h"
#include "server/mailbox.h"
#include "server/search.h"

/* A node that knows no peers delays its bootstrap by so many election timeouts, at most by
 * ALONE_NS_MAX. In this time the nodes of an existing cluster can try twice to reach it. */
enum { ALONE_TIMEOUTS = 4 * SILENT_TIMEOUTS };
#define ALONE_NS_MAX UINT64_C(10000000000)

static struct known_node *find_or_add(struct raft_discovery *discovery, raft_id id)
{
    struct known_node *node = find_node(discovery, id);
    if (node == nullptr) {
        node = find_node(discovery, 0); /* a free slot */
        if (node != nullptr) {
            node->id = id;
            bool was_never_used = node == &discovery->nodes[discovery->nodes_end];
            if (was_never_used) {
                discovery->nodes_end++;
            }
        }
    }
    return node;
}

/* Learns the address family, and whether packets have a key, from the socket of this node. */
static void inspect_own_socket(struct raft_server *server, const struct raft_endpoint *bound)
{
    struct raft_discovery *discovery = server->discovery;
    union raft_socket_address address;
    if (raft_endpoint_parse(bound, &address) == RAFT_OK) {
        struct raft_peers *peers = raft_network_peers(server->options.udp);
        bool is_keyless = peers != nullptr && peers->seal == nullptr;
        discovery->peers = peers;
        discovery->family = raft_family_is_both(&address) ? AF_UNSPEC : address.any.sa_family;
        /* Without a key, a node that is bound to all addresses must look up its own name. */
        discovery->keyless_peers = is_keyless && raft_family_is_any(&address) ? peers : nullptr;
    }
}

void raft_discovery_begin(struct raft_server *server, const struct raft_known_endpoints *known)
{
    struct raft_discovery *discovery = server->discovery;
    union raft_socket_address address;
    inspect_own_socket(server, &known->numeric[0]);

    for (uint32_t i = 0; i < known->count; i++) {
        struct known_node *node = find_or_add(discovery, known->list[i].id);
        ASSERT(node != nullptr); /* There are at most RAFT_NODES_MAX nodes. */
        raft_search_choose_retry(discovery, node);
        node->given = known->list[i];
        if (raft_endpoint_parse(&node->given, &address) == RAFT_OK) {
            node->current = node->given;
        } else if (node->given.port != 0) { /* It has a host name. */
            /* This node delays its own bootstrap only if it is alone: see ALONE_TIMEOUTS. */
            bool is_alone = known->count == 1 && strcmp(node->given.host, "localhost") != 0;
            raft_search_delay_bootstrap(discovery, node, is_alone || !is_self(discovery, node));
        }
    }

    if (known->count == 1 && discovery->nodes[0].delays_bootstrap) {
        uint64_t ns = ALONE_TIMEOUTS * server->options.node.core.election_timeout * NS_PER_US;
        discovery->alone_until = raft_clock_ns() + (ns < ALONE_NS_MAX ? ns : ALONE_NS_MAX);
    }
}

void raft_discovery_offer(struct raft_discovery *discovery, const struct raft_endpoint *endpoint)
{
    struct known_node *node = find_or_add(discovery, endpoint->id);
    if (node == nullptr) {
        return;
    }

    raft_search_delay_bootstrap(discovery, node, false);
    node->given = *endpoint;
    node->uses_given = true;
    node->current = (struct raft_endpoint){.port = 0}; /* Comms gets even an unchanged one. */
    if (endpoint->port == 0) {
        raft_comms_forget(discovery->server->comms, endpoint->id);
    }

    raft_search_use_endpoint(discovery, node);
}

/* Forgets a removed member, unless its endpoint was given by the file or the program. */
static void forget_if_removed(struct raft_discovery *discovery, struct known_node *node)
{
    const struct raft_shm_node *record = &discovery->server->publisher.record;
    if (node->id != 0 && node->given.port == 0 && node->logged.endpoint.port == 0 &&
        raft_peers_is_removed(&record->config, record->config_committed != 0, node->id)) {
        raft_comms_forget(discovery->server->comms, node->id);
        *node = (struct known_node){.id = 0};
    }
}

/* Warns if this embedded node listens at another endpoint than the one in the log. All members list
 * the endpoint in the log, also if they have found the node at its given one. Only the node itself
 * knows for sure where it listens. */
static void warn_if_moved(const struct raft_discovery *discovery, const struct known_node *node)
{
    union raft_socket_address address;
    char logged[80], given[80];
    bool is_any =
        raft_endpoint_parse(&node->given, &address) == RAFT_OK && raft_family_is_any(&address);

    /* A node that listens at all addresses has not moved as long as its port is the logged one. */
    if (!discovery->server->options.embedded || !is_self(discovery, node) ||
        !has_two_endpoints(node) || (is_any && node->given.port == node->logged.endpoint.port)) {
        return;
    }

    raft_endpoint_text(&node->logged.endpoint, logged, sizeof logged);
    raft_endpoint_text(&node->given, given, sizeof given);
    raft_errors_say(discovery->server->errors, RAFT_LINE_NOTICE,
                    "this node listens at %s, but its address in the member list is %s. If it has "
                    "moved, add it again with its new address (see MEMBERS in raftctl-node(3))",
                    given, logged);
}

void raft_discovery_update(struct raft_discovery *discovery, bool has_supervisor)
{
    static const struct raft_member_place none;
    struct raft_member_place places[RAFT_NODES_MAX];
    const struct raft_server *server = discovery->server;
    uint32_t count = has_supervisor ? 0 : raft_node_places(server->node, places);

    for (uint32_t i = 0; i < count; i++) {
        (void)find_or_add(discovery, places[i].id); /* A full table leaves the node out. */
    }

    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        struct known_node *node = &discovery->nodes[i];
        const struct raft_member_place *endpoints = &none;
        for (uint32_t j = 0; j < count; j++) {
            if (places[j].id == node->id) {
                endpoints = &places[j];
            }
        }

        bool is_new = endpoints->endpoint.port != 0 &&
                      !raft_endpoint_is_same(&endpoints->endpoint, &node->logged.endpoint);
        node->logged = *endpoints;
        if (is_new) { /* It is tried first, and clients are redirected to it. */
            node->uses_given = false;
            node->silent_since = raft_clock_ns();
            raft_mailbox_introduce(server->mailbox, &endpoints->endpoint);
            warn_if_moved(discovery, node);
        }

        if (is_new || (node->id != 0 && node->current.port == 0)) {
            raft_search_choose_retry(discovery, node);
            raft_search_use_endpoint(discovery, node);
        }

        forget_if_removed(discovery, node);
    }
}

/* Returns a peer's HTTP port from the cluster file. If there is none or the peer has moved, assumes
 * that it has the same port as this node. */
static uint16_t find_http_port(const struct raft_server *server, const struct known_node *node)
{
    const struct raft_http *http = server->http;
    for (uint32_t i = 0; http != nullptr && i < http->options.peers_count; i++) {
        if (http->peers[i].id == node->id && http->peers[i].port != 0 && !has_two_endpoints(node)) {
            return http->peers[i].port;
        }
    }
    return server->options.http.endpoint.port;
}

struct raft_member_place raft_discovery_endpoints(struct raft_discovery *discovery, raft_id id)
{
    const struct known_node *node = id != 0 ? find_node(discovery, id) : nullptr;
    if (node == nullptr) {
        return (struct raft_member_place){.id = id};
    }

    struct raft_member_place endpoints = node->logged;
    if (endpoints.endpoint.port == 0) {
        endpoints.endpoint = node->given;
    } else if (endpoints.http.port == 0) {
        endpoints.http = endpoints.endpoint;
        endpoints.http.port = find_http_port(discovery->server, node);
    }

    return endpoints;
}

struct raft_discovery *raft_discovery_create(struct raft_server *server)
{
    struct raft_discovery *discovery = raft_calloc(1, sizeof *discovery);
    discovery->server = server;
    raft_search_init(discovery);
    return discovery;
}

void raft_discovery_free(struct raft_discovery **discovery)
{
    raft_resolver_free(&(*discovery)->resolver);
    free(*discovery);
    *discovery = nullptr;
}
