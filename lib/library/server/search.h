/* SPDX-License-Identifier: MIT
 *
 * The state that discovery.c and search.c share; read discovery.h first. "comms" is the transport.
 */
#ifndef RAFT_SERVER_SEARCH_H
#define RAFT_SERVER_SEARCH_H

#include "base/random.h"
#include "comms/network.h"
#include "server/internal.h"
#include "server/resolver.h"

/* A peer that is silent for so many election timeouts, or up to twice as long, is tried at its next
 * address. The time is random, so that two searching nodes do not keep missing each other. */
enum { SILENT_TIMEOUTS = 4 };

struct known_node {
    raft_id id;                      /* 0 = free; this node has an entry too */
    struct raft_member_place logged; /* from the log; port 0 = none */
    struct raft_endpoint given;      /* from the file or the program; port 0 = none */
    struct raft_endpoint current;    /* the numeric endpoint that comms uses; port 0 = none */
    char unresolved[64];             /* its name that had no address at the last look-up */
    bool uses_given;                 /* tries `given`, not `logged` */
    bool was_heard;                  /* by this process */
    bool is_move_checked;            /* its name was looked up because it seemed to have moved */
    uint32_t attempt;                /* selects one of its name's addresses, modulo their count */
    uint32_t heard_attempt;          /* `attempt` at its last reply; an append is no reply */
    uint64_t silent_since;           /* when it was last heard, or another endpoint was tried */
    uint64_t retry_ns;               /* of silence, before the next endpoint is tried */
    bool delays_bootstrap;           /* never heard, and it may run at an untried address */
    struct raft_tried tried;         /* the addresses at which it was silent */
};

struct raft_discovery {
    struct raft_server *server;
    struct raft_node_observer observer;
    struct raft_resolver *resolver; /* nullptr: there was no name yet */
    struct raft_random random;
    int family;                       /* of all addresses; AF_UNSPEC (0) = any */
    uint64_t search_start;            /* raft_clock_ns(); 0 = this node does not search */
    uint64_t alone_until;             /* end of the wait of a node without peers; 0 = none */
    struct raft_peers *peers;         /* of comms; nullptr = the program supplies comms */
    struct raft_peers *keyless_peers; /* `peers` if this node must look up its own name */
    uint32_t nodes_end;               /* nodes[nodes_end] and later were never used */
    struct known_node nodes[RAFT_NODES_MAX];
    char cause[128];
};

static inline struct known_node *find_node(struct raft_discovery *discovery, raft_id id)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        if (discovery->nodes[i].id == id) {
            return &discovery->nodes[i];
        }
    }
    return nullptr;
}

static inline bool is_self(const struct raft_discovery *discovery, const struct known_node *node)
{
    return node->id == discovery->server->options.node.core.id;
}

static inline bool has_two_endpoints(const struct known_node *node)
{
    return node->logged.endpoint.port != 0 && node->given.port != 0 &&
           !raft_endpoint_is_same(&node->logged.endpoint, &node->given);
}

void raft_search_init(struct raft_discovery *discovery);
/* Sets node->retry_ns, see SILENT_TIMEOUTS. */
void raft_search_choose_retry(struct raft_discovery *discovery, struct known_node *node);
/* Sets node->delays_bootstrap, and tells the Raft node all nodes that have this flag. */
void raft_search_delay_bootstrap(struct raft_discovery *discovery, struct known_node *node,
                                 bool delays);
/* Gives the node's chosen endpoint to comms if it is numeric, else starts the look-up of its name.
 */
void raft_search_use_endpoint(struct raft_discovery *discovery, struct known_node *node);

#endif
