/* SPDX-License-Identifier: MIT
 *
 * The ports of a cluster's nodes. Given ports are reserved; for the others free ones are chosen.
 * This file also adds a node to a spec, with its ports, and removes one.
 *
 * A node has one port for the other nodes and one for HTTP. With UDP both have the same number. TCP
 * needs two: from base port P on, N nodes use P to P+N-1 for HTTP, and the N ports after those for
 * each other.
 *
 * With a recipe (recipe.h) the base port is that of the third-party servers: {port} of n1 is P, its
 * {port2} is P+100, and so on. The node itself (raftserver, which controls the server) always gets
 * free ports.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/random.h"
#include "base/text.h"
#include "spec/recipe.h"
#include "spec/reserve.h"
#include "spec/spec.h"

/* Ports are chosen below the range that the kernel uses for port 0. So other programs rarely get a
 * port of a stopped cluster by accident. */
enum { PORT_FIRST = 17000, PORT_COUNT = 15000, PORT_TRIES = 1000, SERVER_PORT_STEP = 100 };

void raft_spec_sockets_close(struct raft_spec_sockets *sockets)
{
    for (uint32_t i = 0; i < sockets->count; i++) {
        close(sockets->fds[i]);
    }
    sockets->count = 0;
}

/* Binds the endpoint's port, unless it is 0, and adds the socket to `sockets`. */
static enum raft_error reserve(enum raft_reserve what, const struct raft_endpoint *endpoint,
                               struct raft_spec_sockets *sockets, char *message,
                               size_t message_bytes)
{
    if (endpoint->port == 0) {
        return RAFT_OK;
    }

    ASSERT(sockets->count < RAFT_SPEC_SOCKETS_MAX);
    int *fd = &sockets->fds[sockets->count];
    enum raft_error error = raft_reserve_port(what, endpoint, fd, message, message_bytes);
    if (error == RAFT_OK) {
        sockets->count++;
    }
    return error;
}

static enum raft_reserve transport_socket_kind(const struct raft_spec *spec)
{
    return spec->transport == RAFT_TRANSPORT_TCP ? RAFT_RESERVE_TCP : RAFT_RESERVE_UDP;
}

/* Is this a port of another node on this host? Binding alone is no proof: the port of a node that
 * has just died can be free for a moment. host nullptr = on any host. */
static bool is_port_in_spec(const struct raft_spec *spec, const char *host, uint16_t port)
{
    if (port != 0 && port == spec->helper_port) {
        return true;
    }

    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        const struct raft_spec_node *node = &spec->nodes[i];
        bool is_taken = node->endpoint.port == port || node->http.port == port;
        bool shares_host = host == nullptr || strcmp(host, node->server.host) == 0;
        for (int k = 0; k < RAFT_SPEC_SERVER_PORTS && shares_host; k++) {
            is_taken |= node->server.ports[k] == port;
        }
        if (is_taken) {
            return true;
        }
    }
    return false;
}

/* Returns a port to try; the caller may also use the next one. It is random unless
 * RAFTCTL_PORT_COUNTER names a file. Processes that share this file get ports in turn, so none gets
 * the port of a cluster that another one has stopped for a moment. The counter is the file's size:
 * an append is atomic and needs no lock. The file's inode selects the first port. */
static uint16_t draw_port(struct raft_random *random)
{
    const char *path = getenv("RAFTCTL_PORT_COUNTER");
    uint64_t number = raft_random_below(random, PORT_COUNT);
    struct stat file;

    int fd = path != nullptr ? open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666) : -1;
    if (fd >= 0 && fstat(fd, &file) == 0 && S_ISREG(file.st_mode) && write(fd, "..", 2) == 2) {
        struct raft_random start;
        raft_random_seed(&start, file.st_ino);
        number = raft_random_below(&start, PORT_COUNT) + (uint64_t)lseek(fd, 0, SEEK_CUR);
    }

    raft_file_close(&fd);
    return (uint16_t)(PORT_FIRST + number % PORT_COUNT);
}

/* Chooses the ports that a node lacks, and reserves them. On an error the node is unchanged and no
 * new port is reserved. */
static enum raft_error choose_ports(const struct raft_spec *spec, struct raft_spec_node *node,
                                    bool wants_http, struct raft_spec_sockets *sockets,
                                    char *message, size_t message_bytes)
{
    const struct raft_spec_node given = *node;
    const uint32_t count_before = sockets->count;
    bool needs_http = wants_http && given.http.port == 0;
    bool is_tcp = spec->transport == RAFT_TRANSPORT_TCP;
    struct raft_random random;
    enum raft_error error = RAFT_BUSY;

    raft_random_seed(&random, raft_random_system());
    for (int i = 0; error == RAFT_BUSY && i < PORT_TRIES; i++) {
        uint16_t port = draw_port(&random);
        uint16_t http_port = (uint16_t)(port + (is_tcp ? 1 : 0));
        if (is_port_in_spec(spec, nullptr, port) || is_port_in_spec(spec, nullptr, http_port)) {
            continue;
        }

        node->endpoint.port = given.endpoint.port != 0 ? given.endpoint.port : port;
        if (needs_http) { /* With UDP the first try uses the number of the node's UDP port. */
            node->http.port = i == 0 && !is_tcp ? node->endpoint.port : http_port;
        }

        error = given.endpoint.port != 0 ? RAFT_OK
                                         : reserve(transport_socket_kind(spec), &node->endpoint,
                                                   sockets, message, message_bytes);
        if (error == RAFT_OK && needs_http) {
            error = reserve(RAFT_RESERVE_HTTP, &node->http, sockets, message, message_bytes);
        }

        /* A failed try gives back what it has reserved. */
        while (error != RAFT_OK && sockets->count > count_before) {
            close(sockets->fds[--sockets->count]);
        }
    }

    if (error != RAFT_OK) {
        *node = given;
    }
    return error;
}

/* Gives node i the ports that follow from a base port, unless it has others. */
static void set_ports_from_base(struct raft_spec *spec, const struct raft_spec_ports *ports,
                                uint32_t i)
{
    struct raft_spec_node *node = &spec->nodes[i];
    bool has_http = (ports->without_http >> i & 1) == 0;
    bool follows_http_ports = has_http && spec->transport == RAFT_TRANSPORT_TCP;

    if (node->endpoint.port == 0) {
        node->endpoint.port =
            (uint16_t)(ports->base_port + i + (follows_http_ports ? spec->nodes_count : 0));
    }

    if (node->http.port == 0 && has_http) {
        node->http.port = (uint16_t)(ports->base_port + i);
    }
}

uint16_t raft_spec_base_port(const struct raft_spec *spec)
{
    const struct raft_spec_node *node = &spec->nodes[0];
    bool is_http = spec->transport == RAFT_TRANSPORT_TCP && node->http.port != 0;
    uint16_t own_port = is_http ? node->http.port : node->endpoint.port;
    return raft_spec_has_recipe(spec) ? node->server.ports[0] : own_port;
}

/* Returns a free port for a server: `given`, or any if that is 0. Returns 0 if there is none. */
static uint16_t find_server_port(const struct raft_spec *spec, const char *host, uint16_t given)
{
    struct raft_random random;
    raft_random_seed(&random, raft_random_system());

    /* A given port gets one try. */
    for (int i = 0; i < (given != 0 ? 1 : PORT_TRIES); i++) {
        uint16_t port = given != 0 ? given : draw_port(&random);
        if (!is_port_in_spec(spec, host, port) && raft_reserve_is_free(host, port)) {
            return port;
        }
    }
    return 0;
}

uint32_t raft_recipe_base_port(const struct raft_recipe *recipe, uint32_t kind)
{
    uint32_t base = 0;
    for (uint32_t k = 0; k <= kind; k++) {
        if (recipe->base_ports[k] != 0) {
            base = recipe->base_ports[k];
        } else if (base != 0) {
            base += SERVER_PORT_STEP;
        }
    }
    return base;
}

/* Must a server have port k? k is 0 for {port}, which each one has, and 1 for {port2}. */
static bool is_port_needed(const struct raft_spec *spec, uint32_t k)
{
    char word[24];
    (void)snprintf(word, sizeof word, "{port%u}", k + 1);
    return k == 0 || strstr(spec->recipe, word) != nullptr;
}

/* Sets port k of a server: the one from the file, else `from_base` (0 = none), else a free one. */
static enum raft_error give_server_port(struct raft_spec *spec, struct raft_spec_node *node,
                                        uint32_t k, uint32_t from_base, char *message,
                                        size_t message_bytes)
{
    const char *host = node->server.host;
    uint16_t *port = &node->server.ports[k];
    uint32_t given = *port != 0 ? *port : from_base;
    uint32_t suffix = k > 0 ? k + 1 : 0; /* the 2 of {port2}; "%.0u" prints nothing for 0 */
    bool runs_here = raft_spec_runs_program(spec);
    enum raft_error error = RAFT_OK;

    *port = 0; /* Otherwise is_port_in_spec() would find this very port. */

    /* A server that runs elsewhere must be given each port that the recipe needs. For one that runs
     * here, a given port is checked, and a missing one is chosen. */
    if (given > UINT16_MAX || (given == 0 && !runs_here && is_port_needed(spec, k))) {
        error = raft_text_fail(
            message, message_bytes, RAFT_INVALID, "n%u: {port%.0u} is %s", node->id, suffix,
            given != 0 ? "above 65535" : "not set; specify it in nodes, or set base_port");
    } else if (runs_here && given != 0 && is_port_in_spec(spec, host, (uint16_t)given)) {
        error = raft_text_fail(message, message_bytes, RAFT_INVALID, "n%u: port %u is given twice",
                               node->id, given);
    } else if (runs_here && (*port = find_server_port(spec, host, (uint16_t)given)) == 0) {
        error = given == 0
                    ? raft_text_fail(message, message_bytes, RAFT_BUSY,
                                     "n%u: no free port was found for {port%.0u}", node->id, suffix)
                    : raft_text_fail(message, message_bytes, RAFT_BUSY,
                                     "n%u: port %u is in use: stop the program that uses it, or "
                                     "create a cluster with different ports",
                                     node->id, given);
    }

    if (*port == 0) {
        *port = (uint16_t)given; /* Also after an error: `up` tries again. */
    }
    return error;
}

/* The helper gets another port if a program has taken its own while the cluster was down. */
static enum raft_error give_helper_port(struct raft_spec *spec, char *message, size_t message_bytes)
{
    if (spec->helper_port != 0 && raft_reserve_is_free("127.0.0.1", spec->helper_port)) {
        return RAFT_OK;
    }

    spec->helper_port = find_server_port(spec, "127.0.0.1", 0);
    if (spec->helper_port == 0) {
        return raft_text_fail(message, message_bytes, RAFT_BUSY,
                              "no free port was found for {helper_port}");
    }
    return RAFT_OK;
}

/* Gives each server all ports that the recipe uses. base_port overrides the recipe's base ports. */
static enum raft_error give_server_ports(struct raft_spec *spec, uint16_t base_port, char *message,
                                         size_t message_bytes)
{
    struct raft_recipe *recipe = raft_malloc(sizeof *recipe);
    enum raft_error error = raft_recipe_read(spec, "the recipe", recipe, message, message_bytes);
    uint32_t in_command = raft_recipe_count_ports(spec->program);
    uint32_t in_recipe = raft_recipe_count_ports(spec->recipe);
    for (uint32_t k = 0; error == RAFT_OK && (k == 0 || k < in_command || k < in_recipe); k++) {
        uint32_t base =
            base_port != 0 ? base_port + k * SERVER_PORT_STEP : raft_recipe_base_port(recipe, k);
        for (uint32_t i = 0; error == RAFT_OK && i < spec->nodes_count; i++) {
            uint32_t from_base = base != 0 ? base + i : 0;
            error = give_server_port(spec, &spec->nodes[i], k, from_base, message, message_bytes);
        }
    }

    if (error == RAFT_OK && recipe->helper[0] != 0) {
        error = give_helper_port(spec, message, message_bytes);
    }

    free(recipe);
    return error;
}

/* Reserves all given ports before free ones are chosen, so that no node gets one of them. */
static enum raft_error reserve_given_ports(struct raft_spec *spec,
                                           const struct raft_spec_ports *ports,
                                           struct raft_spec_sockets *sockets, char *message,
                                           size_t message_bytes)
{
    enum raft_error error = RAFT_OK;
    char reason[128] = "";
    for (uint32_t i = 0; error == RAFT_OK && i < spec->nodes_count; i++) {
        struct raft_spec_node *node = &spec->nodes[i];
        if (ports->base_port != 0 && !raft_spec_has_recipe(spec)) {
            set_ports_from_base(spec, ports, i);
        }

        error =
            reserve(transport_socket_kind(spec), &node->endpoint, sockets, reason, sizeof reason);
        if (error == RAFT_OK) {
            error = reserve(RAFT_RESERVE_HTTP, &node->http, sockets, reason, sizeof reason);
        }

        if (error != RAFT_OK) {
            snprintf(message, message_bytes,
                     "n%u: %s; choose a different %s, or omit it to use free ports", node->id,
                     reason, ports->base_port != 0 ? "--base-port" : "port");
        }
    }
    return error;
}

enum raft_error raft_spec_complete(struct raft_spec *spec, const struct raft_spec_ports *ports,
                                   char *message, size_t message_bytes)
{
    struct raft_spec_sockets sockets = {.count = 0};
    char reason[128] = "";
    enum raft_error error = RAFT_OK;
    uint32_t ports_count = spec->nodes_count * (spec->transport == RAFT_TRANSPORT_TCP ? 2 : 1);
    if (ports->base_port != 0 && ports->base_port + ports_count - 1 > UINT16_MAX) {
        snprintf(message, message_bytes, "base port %u leaves no room for %u nodes below 65536",
                 ports->base_port, spec->nodes_count);
        return RAFT_INVALID;
    }

    spec->has_own_ports = ports->base_port != 0;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        const struct raft_spec_node *node = &spec->nodes[i];
        spec->has_own_ports |= node->endpoint.port != 0 || node->http.port != 0;
    }

    if (raft_spec_has_recipe(spec)) {
        error = give_server_ports(spec, ports->base_port, message, message_bytes);
    }

    if (error == RAFT_OK) {
        error = reserve_given_ports(spec, ports, &sockets, message, message_bytes);
    }

    for (uint32_t i = 0; error == RAFT_OK && i < spec->nodes_count; i++) {
        struct raft_spec_node *node = &spec->nodes[i];
        bool wants_http = (ports->without_http >> i & 1) == 0;
        if (!wants_http) {
            memset(&node->http, 0, sizeof node->http);
        }

        if (node->endpoint.port != 0 && (!wants_http || node->http.port != 0)) {
            continue;
        }

        error = choose_ports(spec, node, wants_http, &sockets, reason, sizeof reason);
        if (error != RAFT_OK) {
            snprintf(message, message_bytes, "n%u: no free port was found: %s", node->id, reason);
        }
    }

    if (error == RAFT_OK) {
        error = raft_spec_check(spec, message, message_bytes);
    }

    if (error != RAFT_OK || ports->sockets == nullptr) {
        raft_spec_sockets_close(&sockets);
    } else {
        *ports->sockets = sockets;
    }
    return error;
}

uint32_t raft_spec_free_slot(const struct raft_spec *spec)
{
    for (uint32_t slot = 0;; slot++) {
        bool is_taken = false;
        for (uint32_t i = 0; i < spec->nodes_count; i++) {
            is_taken = is_taken || spec->nodes[i].slot == slot;
        }
        if (!is_taken) {
            return slot;
        }
    }
}

/* Gives the program of the newest node as many free ports as that of the first one has. */
static enum raft_error give_ports_like_first(struct raft_spec *spec, char *message,
                                             size_t message_bytes)
{
    const struct raft_spec_server *first = &spec->nodes[0].server;
    struct raft_spec_node *node = &spec->nodes[spec->nodes_count - 1];
    memcpy(node->server.host, first->host, sizeof first->host);

    enum raft_error error = RAFT_OK;
    for (uint32_t k = 0; error == RAFT_OK && k < RAFT_SPEC_SERVER_PORTS && first->ports[k] != 0;
         k++) {
        error = give_server_port(spec, node, k, 0, message, message_bytes);
    }
    return error;
}

enum raft_error raft_spec_add(struct raft_spec *spec, raft_id *id,
                              struct raft_spec_sockets *sockets, char *message,
                              size_t message_bytes)
{
    struct raft_spec_node node;
    if (spec->nodes_count == RAFT_NODES_MAX || spec->next_id == UINT32_MAX) {
        snprintf(message, message_bytes, "cluster %s already has %u nodes, which is the maximum",
                 spec->name, spec->nodes_count);
        return RAFT_LIMIT;
    }

    raft_spec_node_init(&node, spec->next_id, raft_spec_free_slot(spec));
    node.member = RAFT_SPEC_NEW;
    if (choose_ports(spec, &node, true, sockets, message, message_bytes) != RAFT_OK) {
        snprintf(message, message_bytes, "no free port on 127.0.0.1 was found");
        return RAFT_LIMIT;
    }

    spec->nodes[spec->nodes_count++] = node;
    spec->next_id++;
    *id = node.id;
    bool has_own_ports = raft_spec_has_recipe(spec) && raft_spec_runs_program(spec);
    return has_own_ports ? give_ports_like_first(spec, message, message_bytes) : RAFT_OK;
}

void raft_spec_remove(struct raft_spec *spec, raft_id id)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (spec->nodes[i].id != id) {
            spec->nodes[kept++] = spec->nodes[i];
        }
    }
    spec->nodes_count = kept;
}
