/* SPDX-License-Identifier: MIT
 *
 * Searches for peers that are silent, by trying their other addresses (discovery.h). A peer has up
 * to two endpoints: one "given" by the options, and one "logged" in a configuration. An endpoint
 * with a host name may have several addresses, and `attempt` selects one.
 *
 * 1. When a peer has been silent for its retry time, search() selects the next endpoint or address.
 * 2. A name goes to the resolver. Its answer comes to use_answer() in a later turn.
 * 3. set_address() gives the address to the transport.
 *
 * A peer that was never heard "delays the bootstrap" until all its addresses were tried: it may run
 * there and have data, so this node must not found a new cluster yet.
 *
 * discovery->nodes includes this node. Without a key, peers recognize it by the address that it
 * sends from. So if it is bound to all addresses, it looks up its own name to choose that one.
 */
#include "server/search.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/units.h"
#include "server/discovery.h"

#define FIRST_TRY_NS_MAX UINT64_C(3000000000) /* the longest retry_ns with delays_bootstrap */

static bool needs_own_name(const struct raft_discovery *discovery)
{
    return discovery->keyless_peers != nullptr;
}

static const struct raft_endpoint *choose_endpoint(const struct known_node *node)
{
    bool is_given = has_two_endpoints(node) ? node->uses_given : node->given.port != 0;
    return is_given ? &node->given : &node->logged.endpoint;
}

/* Draws how long a node may be silent before its next address is tried. */
void raft_search_choose_retry(struct raft_discovery *discovery, struct known_node *node)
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

void raft_search_delay_bootstrap(struct raft_discovery *discovery, struct known_node *node,
                                 bool delays)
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
    if (raft_endpoint_is_same(&node->current, endpoint)) {
        return;
    }

    node->current = *endpoint;
    if (node->delays_bootstrap) {
        node->silent_since = raft_clock_ns();
    }

    (void)raft_server_introduce_peer(discovery->server, endpoint); /* It logs a failure. */
}

static void wake_loop(void *loop)
{
    raft_server_loop_wake_soon(loop);
}

void raft_search_use_endpoint(struct raft_discovery *discovery, struct known_node *node)
{
    const struct raft_endpoint *endpoint = choose_endpoint(node);
    union raft_socket_address address;
    bool is_numeric = raft_endpoint_parse(endpoint, &address) == RAFT_OK;
    bool needs_own_address = !is_numeric && needs_own_name(discovery);

    /* This node sends nothing to itself. Its own endpoint matters only if it must look its name
     * up. */
    if (endpoint->port == 0 || (is_self(discovery, node) && !needs_own_address)) {
        return;
    }

    if (is_numeric) {
        set_address(discovery, node, endpoint);
        return;
    }

    if (discovery->resolver == nullptr) {
        discovery->resolver = raft_resolver_create(discovery->family);
        raft_server_loop_watch(discovery->server->loop, raft_resolver_fd(discovery->resolver),
                               RAFT_SERVER_LATER, wake_loop, discovery->server->loop);
    }

    /* The first attempt can do with an IPv4 address. Some name servers never answer for IPv6. */
    bool wants_all = node->attempt > 0 || is_self(discovery, node);
    raft_resolver_ask(discovery->resolver, endpoint->host, wants_all);
}

/* Uses the result of a look-up for a node whose chosen endpoint has this name. For a peer that
 * delays the bootstrap, it first moves `attempt` on to an untried address. */
static void use_answer(struct raft_discovery *discovery, struct known_node *node,
                       const struct raft_resolved *answer)
{
    bool seeks_untried = node->delays_bootstrap && !is_self(discovery, node) &&
                         strcmp(node->given.host, answer->name) == 0;
    if (seeks_untried && !raft_resolver_skip_tried(&node->tried, answer, &node->attempt)) {
        /* All were tried, so the delay ends, unless the answer still lacks the IPv6 addresses. */
        raft_search_delay_bootstrap(discovery, node, !answer->is_complete);
    }

    bool was_unresolved = strcmp(node->unresolved, answer->name) == 0;
    if (answer->count == 0) {
        if (!was_unresolved) {
            raft_errors_say(discovery->server->errors, RAFT_LINE_NOTICE,
                            "n%u: %s has no address: %s; trying again", node->id, answer->name,
                            answer->why);
        }
        memcpy(node->unresolved, answer->name, sizeof node->unresolved);
        return;
    }

    if (was_unresolved) {
        node->unresolved[0] = '\0';
    }

    if (is_self(discovery, node)) {
        struct raft_peers *peers = discovery->keyless_peers;
        raft_peers_set_source(peers, AF_INET, raft_resolver_own(answer, AF_INET));
        raft_peers_set_source(peers, AF_INET6, raft_resolver_own(answer, AF_INET6));
    } else {
        struct raft_endpoint endpoint = *choose_endpoint(node);
        raft_endpoint_write(&answer->addresses[node->attempt % answer->count], &endpoint);
        endpoint.port = choose_endpoint(node)->port;
        set_address(discovery, node, &endpoint);
    }
}

static void use_all_answers(struct raft_discovery *discovery)
{
    struct raft_resolved answer;
    while (discovery->resolver != nullptr && raft_resolver_take(discovery->resolver, &answer)) {
        for (uint32_t i = 0; i < discovery->nodes_end; i++) {
            struct known_node *node = &discovery->nodes[i];
            bool needs_address = !is_self(discovery, node) || needs_own_name(discovery);
            if (node->id != 0 && needs_address &&
                strcmp(choose_endpoint(node)->host, answer.name) == 0) {
                use_answer(discovery, node, &answer);
            }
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

/* A node searches peers only while it leads or has no leader; else search_start is 0. It looks up
 * its own name again while it has no leader, or while that name has no address. */
static bool needs_search(const struct raft_discovery *discovery, const struct known_node *node)
{
    const struct raft_shm_node *record = &discovery->server->publisher.record;
    if (is_self(discovery, node)) {
        return needs_own_name(discovery) && (record->leader == 0 || node->unresolved[0] != '\0');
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

/* Step 1; returns when to call it again. Before the retry time is over, it looks the name up again
 * in two cases: a search starts (with the address of the last reply), or the peer has moved (with
 * the first address). */
static uint64_t search(struct raft_discovery *discovery, struct known_node *node, uint64_t now,
                       bool is_search_start)
{
    uint64_t silent_since =
        node->silent_since > discovery->search_start ? node->silent_since : discovery->search_start;

    if (now - silent_since >= retry_time_of(node)) {
        if (discovery->peers != nullptr) {
            raft_peers_seek(discovery->peers, node->id); /* accepts it from any address */
        }
        raft_resolver_add_tried(&node->tried, &node->current);
        node->uses_given = !node->uses_given;
        if (!has_two_endpoints(node) || node->uses_given) {
            node->attempt++; /* With two endpoints, both are tried with each attempt. */
        }
        node->silent_since = silent_since = now;
        raft_search_choose_retry(discovery, node);
        raft_search_use_endpoint(discovery, node);
    } else if (is_search_start) {
        node->attempt = node->heard_attempt;
        raft_search_use_endpoint(discovery, node);
    } else if (has_moved(discovery, node, now)) {
        node->is_move_checked = true;
        node->attempt = 0;
        raft_search_use_endpoint(discovery, node);
    }

    return silent_since + retry_time_of(node);
}

uint64_t raft_discovery_turn(struct raft_discovery *discovery, uint64_t sleep)
{
    const struct raft_shm_node *record = &discovery->server->publisher.record;
    use_all_answers(discovery);

    if (discovery->alone_until != 0 && raft_clock_ns() >= discovery->alone_until) {
        /* A node without peers (nodes[0]) has waited long enough to be found by a cluster. This
         * needs no timer, because the node's own queries cause turns. */
        discovery->alone_until = 0;
        raft_search_delay_bootstrap(discovery, &discovery->nodes[0], false);
    }

    if (discovery->peers != nullptr) {
        discovery->peers->is_searching = record->leader == 0;
    }

    /* A follower hears only its leader, so the silence of the other peers means nothing. */
    bool is_following = record->role != RAFT_ROLE_LEADER && record->leader != 0;
    if (is_following) {
        discovery->search_start = 0;
        if (!needs_own_name(discovery)) {
            return sleep;
        }
    }

    uint64_t now = raft_clock_ns();
    bool is_search_start = discovery->search_start == 0 && !is_following;
    if (is_search_start) {
        discovery->search_start = now;
    }

    for (uint32_t i = 0; i < discovery->nodes_end; i++) {
        if (needs_search(discovery, &discovery->nodes[i])) {
            uint64_t left = search(discovery, &discovery->nodes[i], now, is_search_start) - now;
            sleep = MIN(sleep, left);
        }
    }

    return sleep;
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

    return nullptr;
}

/* Ends the silence of a peer that has sent a message. A vote request does not count: a peer that
 * has moved sends those just because this node does not reach it. */
static void on_message(void *context, bool outgoing, const struct raft_message *message)
{
    struct raft_discovery *discovery = context;
    bool is_heard = !outgoing && message->type != RAFT_MESSAGE_VOTE;
    struct known_node *node = is_heard ? find_node(discovery, message->from) : nullptr;
    if (node != nullptr) {
        node->silent_since = raft_clock_ns();
        node->was_heard = true;
        node->is_move_checked = false;
        raft_search_delay_bootstrap(discovery, node, false);
        if (message->type != RAFT_MESSAGE_APPEND) { /* An append is no reply to this address. */
            node->heard_attempt = node->attempt;
        }
    }
}

/* Tries all addresses again when this node, which has no data, begins to listen for an existing
 * cluster. The addresses of a name may have changed. */
static void on_wait(void *context, const struct raft_node_wait *wait)
{
    struct raft_discovery *discovery = context;
    for (uint32_t i = 0; wait->kind == RAFT_WAIT_LISTENS && i < discovery->nodes_end; i++) {
        struct known_node *node = &discovery->nodes[i];
        if (!node->was_heard && !is_self(discovery, node) && can_move(node)) {
            node->tried.count = 0;
            node->silent_since = raft_clock_ns();
            raft_search_delay_bootstrap(discovery, node, true);
            raft_search_use_endpoint(discovery, node);
        }
    }
}

void raft_search_init(struct raft_discovery *discovery)
{
    discovery->observer =
        (struct raft_node_observer){.context = discovery, .message = on_message, .waits = on_wait};
    raft_random_seed(&discovery->random, raft_random_system());
    raft_node_observe(discovery->server->node, &discovery->observer);
}
