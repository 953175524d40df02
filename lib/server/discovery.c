/* SPDX-License-Identifier: MIT
 * Finds the addresses of the nodes; read discovery.h first. In each turn, search() moves a silent
 * node to its next endpoint or address. A host name goes to the resolver, and its answer comes to
 * handle_resolved() in a later turn. set_address() gives the result to the transport (comms). */
#include "server/discovery.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/random.h"
#include "comms/endpoint.h"
#include "comms/family.h"
#include "comms/network.h"
#include "server/http.h"
#include "server/internal.h"
#include "server/mailbox.h"
#include "server/tried.h"

/* A peer that is silent for so many election timeouts, or up to twice as long, is tried at its next
 * address. The time is random, so that two searching nodes do not keep missing each other. */
enum { SILENT_TIMEOUTS = 4, NS_PER_US = 1000 };
enum { ALONE_TIMEOUTS = 4 * SILENT_TIMEOUTS }; /* a node without peers lets others retry twice */
#define ALONE_NS_MAX     UINT64_C(10000000000) /* the longest wait of a node without peers */
#define FIRST_TRY_NS_MAX UINT64_C(3000000000)  /* the longest retry_ns with delays_bootstrap */

struct known_node {
    raft_id id;                      /* 0 = free; this node has an entry too */
    struct raft_member_place logged; /* from the log; port 0 = none */
    struct raft_endpoint given;      /* from the file or the program; port 0 = none */
    struct raft_endpoint current;    /* the numeric endpoint that comms uses; port 0 = none */
    char unresolved[64];             /* its name that had no address at the last look-up */
    bool uses_given;                 /* tries `given`, not `logged` */
    bool was_heard;                  /* by this process */
    bool is_move_checked;            /* its name was looked up because it seemed to have moved */
    uint32_t attempt;                /* attempt % count selects one of its name's addresses */
    uint32_t heard_attempt;          /* at which it last replied; an append is no reply */
    uint64_t silent_since;           /* when it was last heard, or another endpoint was tried */
    uint64_t retry_ns;               /* of silence, before the next endpoint is tried */
    bool delays_bootstrap;           /* never heard, and it may run at an untried address */
    struct raft_tried tried;         /* the addresses at which it was silent */
};

struct raft_discovery {
    struct raft_server *server;
    struct raft_node_observer observer;
    struct raft_resolver *resolver; /* NULL: there was no name yet */
    struct raft_random random;
    int family;                       /* of all addresses; AF_UNSPEC (0) = any */
    uint64_t search_start;            /* raft_clock_ns(); 0 = this node does not search */
    uint64_t alone_until;             /* end of the wait of a node without peers; 0 = none */
    struct raft_peers *peers;         /* of comms; NULL = the program supplies comms */
    struct raft_peers *keyless_peers; /* `peers` if comms has no key and binds all addresses */
    uint32_t nodes_end;               /* nodes[nodes_end] and later were never used */
    struct known_node nodes[RAFT_NODES_MAX];
    char cause[128];
};

static struct known_node *find_node(struct raft_discovery *discovery, raft_id id)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        if (discovery->nodes[i].id == id) {
            return &discovery->nodes[i];
        }
    }
    return NULL;
}

static struct known_node *find_or_add(struct raft_discovery *discovery, raft_id id)
{
    struct known_node *node = find_node(discovery, id);
    if (node == NULL) {
        node = find_node(discovery, 0);
        if (node != NULL) {
            node->id = id;
            discovery->nodes_end += node == &discovery->nodes[discovery->nodes_end];
        }
    }
    return node;
}

static bool is_self(const struct raft_discovery *discovery, const struct known_node *node)
{
    return node->id == discovery->server->options.node.core.id;
}

static bool has_two_endpoints(const struct known_node *node)
{
    return node->logged.endpoint.port != 0 && node->given.port != 0 &&
           !raft_endpoint_is_same(&node->logged.endpoint, &node->given);
}

static const struct raft_endpoint *choose_endpoint(const struct known_node *node)
{
    bool is_given = has_two_endpoints(node) ? node->uses_given : node->given.port != 0;
    return is_given ? &node->given : &node->logged.endpoint;
}

static void choose_retry_time(struct raft_discovery *discovery, struct known_node *node)
{
    uint64_t min_ns =
        SILENT_TIMEOUTS * discovery->server->options.node.core.election_timeout * NS_PER_US;
    node->retry_ns = min_ns + raft_random_below(&discovery->random, min_ns);
}

static uint64_t retry_time_of(const struct known_node *node)
{
    bool is_capped = node->delays_bootstrap && node->retry_ns > FIRST_TRY_NS_MAX;
    return is_capped ? FIRST_TRY_NS_MAX : node->retry_ns;
}

/* Sets delays_bootstrap, and tells the Raft node all nodes that have this flag. */
static void delay_bootstrap(struct raft_discovery *discovery, struct known_node *node, bool delays)
{
    struct raft_config nodes = {.count = 0};
    if (node->delays_bootstrap == delays) {
        return;
    }
    node->delays_bootstrap = delays;
    for (uint32_t i = 0; i < discovery->nodes_end; i++) {
        if (discovery->nodes[i].delays_bootstrap) {
            nodes.members[nodes.count++].id = discovery->nodes[i].id;
        }
    }
    raft_node_await_search(discovery->server->node, &nodes);
}

static void set_address(struct raft_discovery *discovery, struct known_node *node,
                        const struct raft_endpoint *endpoint)
{
    const struct raft_server *server = discovery->server;
    if (raft_endpoint_is_same(&node->current, endpoint)) {
        return;
    }
    node->current = *endpoint;
    node->silent_since = node->delays_bootstrap ? raft_clock_ns() : node->silent_since;
    enum raft_error error = raft_comms_introduce(server->comms, endpoint);
    if (error != RAFT_OK) {
        raft_errors_say(server->errors, RAFT_LINE_ERROR, "cannot reach n%u at %s:%u: %s",
                        endpoint->id, endpoint->host, endpoint->port, raft_error_text(error));
    }
}

static void wake_loop(void *loop)
{
    raft_server_loop_wake_soon(loop);
}

/* Gives the chosen endpoint to comms if it is numeric, else starts the look-up of its name. */
static void use_endpoint(struct raft_discovery *discovery, struct known_node *node)
{
    const struct raft_endpoint *endpoint = choose_endpoint(node);
    union raft_socket_address address;
    bool is_numeric = raft_endpoint_parse(endpoint, &address) == RAFT_OK;
    bool needs_own_address = !is_numeric && discovery->keyless_peers != NULL; /* to send from it */
    if (endpoint->port == 0 || (is_self(discovery, node) && !needs_own_address)) {
        return;
    }
    if (is_numeric) {
        set_address(discovery, node, endpoint);
        return;
    }
    if (discovery->resolver == NULL) {
        discovery->resolver = raft_resolver_create(discovery->family);
        raft_server_loop_watch(discovery->server->loop, raft_resolver_fd(discovery->resolver),
                               RAFT_SERVER_LATER, wake_loop, discovery->server->loop);
    }
    raft_resolver_ask(discovery->resolver, endpoint->host,
                      node->attempt > 0 || is_self(discovery, node));
}

/* Uses the result of a look-up for each node whose chosen endpoint has this name. */
static void handle_resolved(struct raft_discovery *discovery, const struct raft_resolved *answer)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        struct known_node *node = &discovery->nodes[i];
        struct raft_endpoint endpoint = *choose_endpoint(node);
        if (node->id == 0 || strcmp(endpoint.host, answer->name) != 0 ||
            (is_self(discovery, node) && discovery->keyless_peers == NULL)) {
            continue;
        }
        bool is_awaited = node->delays_bootstrap && !is_self(discovery, node) &&
                          strcmp(node->given.host, answer->name) == 0;
        if (is_awaited && !raft_tried_skip(&node->tried, answer, &node->attempt)) {
            delay_bootstrap(discovery, node, !answer->is_complete); /* Only IPv6 may be untried. */
        }
        bool was_unresolved = strcmp(node->unresolved, answer->name) == 0;
        if (answer->count > 0 && is_self(discovery, node)) {
            raft_peers_set_source(discovery->keyless_peers, AF_INET,
                                  raft_resolver_own(answer, AF_INET));
            raft_peers_set_source(discovery->keyless_peers, AF_INET6,
                                  raft_resolver_own(answer, AF_INET6));
        } else if (answer->count > 0) {
            raft_endpoint_write(&answer->addresses[node->attempt % answer->count], &endpoint);
            endpoint.port = choose_endpoint(node)->port;
            set_address(discovery, node, &endpoint);
        } else if (!was_unresolved) {
            raft_errors_say(discovery->server->errors, RAFT_LINE_NOTICE,
                            "n%u: %s has no address: %s; trying again", node->id, answer->name,
                            answer->why);
        }
        if (answer->count == 0) {
            memcpy(node->unresolved, answer->name, sizeof node->unresolved);
        } else if (was_unresolved) {
            node->unresolved[0] = '\0';
        }
    }
}

/* While this node joins, it knows no members, and any node may be one. */
static bool may_be_member(const struct raft_discovery *discovery, const struct known_node *node)
{
    const struct raft_config *config = &discovery->server->publisher.record.config;
    return config->count == 0 || raft_config_flags(config, node->id) != 0;
}

/* Returns whether a node may have another address: it has two endpoints, or a host name. */
static bool can_move(const struct known_node *node)
{
    union raft_socket_address address;
    const struct raft_endpoint *endpoint = choose_endpoint(node);
    return endpoint->port != 0 &&
           (has_two_endpoints(node) || raft_endpoint_parse(endpoint, &address) != RAFT_OK);
}

/* A follower searches no peer. But it must know its own address, or its answers are dropped. */
static bool needs_search(const struct raft_discovery *discovery, const struct known_node *node)
{
    const struct raft_shm_node *record = &discovery->server->publisher.record;
    if (is_self(discovery, node)) {
        return discovery->keyless_peers != NULL &&
               (record->leader == 0 || node->unresolved[0] != '\0');
    }
    return discovery->search_start != 0 && can_move(node) &&
           (record->leader == 0 || may_be_member(discovery, node));
}

/* Returns whether a silent peer has sent a message from an unexpected host. */
static bool has_moved(const struct raft_discovery *discovery, const struct known_node *node,
                      uint64_t now)
{
    struct raft_comms_counters counters;
    uint64_t timeout = discovery->server->options.node.core.election_timeout * NS_PER_US;
    if (node->is_move_checked || (node->was_heard && now - node->silent_since < timeout)) {
        return false;
    }
    raft_comms_counters(discovery->server->comms, &counters);
    return counters.moved == node->id;
}

/* Tries the next endpoint or address of a silent node; returns when to try again. At the start of a
 * search, and when the node has moved, its name is only looked up again. */
static uint64_t search(struct raft_discovery *discovery, struct known_node *node, uint64_t now,
                       bool is_search_start)
{
    uint64_t silent_since =
        node->silent_since > discovery->search_start ? node->silent_since : discovery->search_start;
    if (now - silent_since >= retry_time_of(node)) {
        if (discovery->peers != NULL) {
            raft_peers_seek(discovery->peers, node->id);
        }
        raft_tried_add(&node->tried, &node->current);
        node->uses_given = !node->uses_given;
        if (!has_two_endpoints(node) || node->uses_given) {
            node->attempt++; /* With two endpoints, both are tried with each attempt. */
        }
        node->silent_since = silent_since = now;
        choose_retry_time(discovery, node);
        use_endpoint(discovery, node);
    } else if (is_search_start) {
        node->attempt = node->heard_attempt;
        use_endpoint(discovery, node);
    } else if (has_moved(discovery, node, now)) {
        node->is_move_checked = true;
        node->attempt = 0;
        use_endpoint(discovery, node);
    }
    return silent_since + retry_time_of(node);
}

uint64_t raft_discovery_turn(struct raft_discovery *discovery, uint64_t sleep)
{
    const struct raft_shm_node *record = &discovery->server->publisher.record;
    struct raft_resolved answer;
    while (discovery->resolver != NULL && raft_resolver_take(discovery->resolver, &answer)) {
        handle_resolved(discovery, &answer);
    }
    if (discovery->alone_until != 0 && raft_clock_ns() >= discovery->alone_until) {
        discovery->alone_until = 0; /* No timer is set: the node's own queries cause turns. */
        delay_bootstrap(discovery, &discovery->nodes[0], false);
    }
    if (discovery->peers != NULL) {
        discovery->peers->is_searching = record->leader == 0;
    }
    bool is_following = record->role != RAFT_ROLE_LEADER && record->leader != 0;
    if (is_following) {
        discovery->search_start = 0;
        if (discovery->keyless_peers == NULL) {
            return sleep;
        }
    }
    uint64_t now = raft_clock_ns();
    bool is_search_start = discovery->search_start == 0 && !is_following;
    discovery->search_start = is_search_start ? now : discovery->search_start;
    for (uint32_t i = 0; i < discovery->nodes_end; i++) {
        if (needs_search(discovery, &discovery->nodes[i])) {
            uint64_t left = search(discovery, &discovery->nodes[i], now, is_search_start) - now;
            sleep = sleep < left ? sleep : left;
        }
    }
    return sleep;
}

void raft_discovery_begin(struct raft_server *server, const struct raft_known_endpoints *known)
{
    struct raft_discovery *discovery = server->discovery;
    union raft_socket_address address;
    if (raft_endpoint_parse(&known->numeric[0], &address) == RAFT_OK) {
        struct raft_peers *peers = raft_network_peers(server->options.udp);
        bool is_keyless = peers != NULL && peers->seal == NULL;
        discovery->peers = peers;
        discovery->family = raft_family_is_both(&address) ? AF_UNSPEC : address.any.sa_family;
        discovery->keyless_peers = is_keyless && raft_family_is_any(&address) ? peers : NULL;
    }
    for (uint32_t i = 0; i < known->count; i++) {
        struct known_node *node = find_or_add(discovery, known->list[i].id);
        ASSERT(node != NULL); /* There are at most RAFT_NODES_MAX nodes. */
        choose_retry_time(discovery, node);
        node->given = known->list[i];
        if (raft_endpoint_parse(&node->given, &address) == RAFT_OK) {
            node->current = node->given;
        } else if (node->given.port != 0) {
            bool is_alone = known->count == 1 && strcmp(node->given.host, "localhost") != 0;
            delay_bootstrap(discovery, node, is_alone || !is_self(discovery, node));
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
    if (node == NULL) {
        return;
    }
    delay_bootstrap(discovery, node, false);
    node->given = *endpoint;
    node->uses_given = true;
    node->current = (struct raft_endpoint){.port = 0}; /* sets even the same address again */
    if (endpoint->port == 0) {
        raft_comms_forget(discovery->server->comms, endpoint->id);
    }
    use_endpoint(discovery, node);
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
            endpoints = places[j].id == node->id ? &places[j] : endpoints;
        }
        bool is_new = endpoints->endpoint.port != 0 &&
                      !raft_endpoint_is_same(&endpoints->endpoint, &node->logged.endpoint);
        node->logged = *endpoints;
        if (is_new) {
            node->uses_given = false;
            node->silent_since = raft_clock_ns();
            raft_mailbox_introduce(server->mailbox, &endpoints->endpoint);
        }
        if (is_new || (node->id != 0 && node->current.port == 0)) {
            choose_retry_time(discovery, node);
            use_endpoint(discovery, node);
        }
        forget_if_removed(discovery, node);
    }
}

const char *raft_discovery_cause(struct raft_discovery *discovery)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        const struct known_node *node = &discovery->nodes[i];
        if (node->unresolved[0] != '\0' && can_move(node) && may_be_member(discovery, node)) {
            (void)snprintf(discovery->cause, sizeof discovery->cause,
                           "the name of n%u has no address: %s", node->id, node->unresolved);
            return discovery->cause;
        }
    }
    return NULL;
}

/* Returns the port from the cluster file; if there is none or the node has moved, this node's. */
static uint16_t find_http_port(const struct raft_server *server, const struct known_node *node)
{
    const struct raft_http *http = server->http;
    for (uint32_t i = 0; http != NULL && i < http->options.peers_count; i++) {
        if (http->peers[i].id == node->id && http->peers[i].port != 0 && !has_two_endpoints(node)) {
            return http->peers[i].port;
        }
    }
    return server->options.http.endpoint.port;
}

struct raft_member_place raft_discovery_endpoints(const struct raft_discovery *discovery,
                                                  raft_id id)
{
    struct raft_member_place endpoints = {.id = id};
    for (uint32_t i = 0; id != 0 && i < RAFT_NODES_MAX; i++) {
        const struct known_node *node = &discovery->nodes[i];
        if (node->id != id) {
            continue;
        }
        endpoints = node->logged;
        if (endpoints.endpoint.port == 0) {
            endpoints.endpoint = node->given;
        } else if (endpoints.http.port == 0) {
            endpoints.http = endpoints.endpoint;
            endpoints.http.port = find_http_port(discovery->server, node);
        }
    }
    return endpoints;
}

/* A message from a peer shows that this node reaches it. A vote request does not show that: a peer
 * that has moved hears no leader, and then sends vote requests. */
static void note_message(void *context, bool outgoing, const struct raft_message *message)
{
    struct raft_discovery *discovery = context;
    bool is_heard = !outgoing && message->type != RAFT_MESSAGE_VOTE;
    struct known_node *node = is_heard ? find_node(discovery, message->from) : NULL;
    if (node != NULL) {
        node->silent_since = raft_clock_ns();
        node->was_heard = true;
        node->is_move_checked = false;
        delay_bootstrap(discovery, node, false);
        node->heard_attempt =
            message->type != RAFT_MESSAGE_APPEND ? node->attempt : node->heard_attempt;
    }
}

/* Tries all addresses again when this node, which has no data, begins to listen for an existing
 * cluster. The addresses of a name may have changed. */
static void note_wait(void *context, const struct raft_node_wait *wait)
{
    struct raft_discovery *discovery = context;
    for (uint32_t i = 0; wait->kind == RAFT_WAIT_LISTENS && i < discovery->nodes_end; i++) {
        struct known_node *node = &discovery->nodes[i];
        if (!node->was_heard && !is_self(discovery, node) && can_move(node)) {
            node->tried.count = 0;
            node->silent_since = raft_clock_ns();
            delay_bootstrap(discovery, node, true);
            use_endpoint(discovery, node);
        }
    }
}

struct raft_discovery *raft_discovery_create(struct raft_server *server)
{
    struct raft_discovery *discovery = raft_calloc(1, sizeof *discovery);
    discovery->server = server;
    discovery->observer = (struct raft_node_observer){
        .context = discovery, .message = note_message, .waits = note_wait};
    raft_random_seed(&discovery->random, raft_random_system());
    raft_node_observe(server->node, &discovery->observer);
    return discovery;
}

void raft_discovery_free(struct raft_discovery **discovery)
{
    if (*discovery != NULL) {
        raft_resolver_free(&(*discovery)->resolver);
        free(*discovery);
        *discovery = NULL;
    }
}
