/* SPDX-License-Identifier: MIT */
/* Opens and closes the HTTP listener of a node, and finds the HTTP address of the leader. */
#include "server/http/http.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <event2/event.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/text.h"
#include "comms/endpoint.h"
#include "comms/family.h"
#include "http/account.h"
#include "raft/known.h"
#include "server/discovery.h"
#include "server/resolver.h"

enum {
    CONNECTIONS_MAX = 4096,
    CONNECTIONS_MIN = 8,
    DESCRIPTORS_RESERVED = 64, /* for everything but HTTP */
    BACKLOG = 4096,            /* many clients may connect at once */
    ANSWER_MS = 800,           /* default time limits: for the outcome of a command, */
    REQUEST_MS = 10000,        /* for receiving a request, */
    IDLE_MS = 60000,           /* between two requests, */
    TAKE_MS = 60000            /* and for sending an answer */
};

/* Leaves out trailing white space, which a token from a file may have and no client can send.
 * Returns nullptr if there is no token, or an empty one. */
static char *copy_token(const char *token)
{
    size_t bytes = token != nullptr ? strlen(token) : 0;
    while (bytes > 0 && strchr(" \t\r\n", token[bytes - 1]) != nullptr) {
        bytes--;
    }
    return bytes > 0 ? memcpy(raft_calloc(bytes + 1, 1), token, bytes) : nullptr;
}

/* Returns the default time limit for the outcome of a command. It grows with the election timeout,
 * from that of the timing "lan" to that of "wan". An embedding program sets its own limit. */
static uint32_t choose_answer_ms(const struct raft_server_options *options)
{
    enum { LAN_US = 500000, WAN_US = 2000000 };
    raft_time timeout = MIN(options->node.core.election_timeout, WAN_US);
    if (options->embedded || timeout <= LAN_US) {
        return ANSWER_MS;
    }
    return (uint32_t)(ANSWER_MS * timeout / LAN_US);
}

/* Copies the texts of the options: an embedding program may free them once the server is open. */
struct raft_http *raft_http_create(struct raft_server *server)
{
    struct raft_http *http = raft_calloc(1, sizeof *http);
    ASSERT(server->options.http.peers_count <= RAFT_NODES_MAX);
    http->server = server;
    http->diag = -1; /* the socket that asks the kernel for the user of a client */
    TAILQ_INIT(&http->waiting);

    http->options = server->options.http;
    struct raft_http_options *options = &http->options;
    if (options->peers_count > 0) {
        memcpy(http->peers, options->peers, options->peers_count * sizeof http->peers[0]);
    }
    options->peers = http->peers;
    options->token = http->token = copy_token(options->token);
    options->app = http->app = options->app != nullptr ? raft_strdup(options->app) : nullptr;

    if (options->answer_ms == 0) {
        options->answer_ms = choose_answer_ms(&server->options);
    }
    if (options->request_ms == 0) {
        options->request_ms = REQUEST_MS;
    }
    if (options->idle_ms == 0) {
        options->idle_ms = IDLE_MS;
    }
    if (options->take_ms == 0) {
        options->take_ms = TAKE_MS;
    }

    server->admission.target_ms = options->answer_ms;
    return http;
}

/* Lowers the limit of connections to the number of descriptors that the process may open. */
static void limit_connections(struct raft_http *http)
{
    struct rlimit limit;
    uint32_t max = http->options.connections_max;
    if (max == 0) {
        max = CONNECTIONS_MAX;
    }

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 &&
        limit.rlim_cur < max + (rlim_t)DESCRIPTORS_RESERVED) {
        max = limit.rlim_cur > DESCRIPTORS_RESERVED
                  ? (uint32_t)limit.rlim_cur - DESCRIPTORS_RESERVED
                  : 0;
    }

    http->options.connections_max = max > CONNECTIONS_MIN ? max : CONNECTIONS_MIN;
}

static void begin_listening(struct raft_http *http, int fd)
{
    struct event_base *base = raft_server_loop_base(http->server->loop);
    limit_connections(http);
    http->diag = raft_account_open(fd);
    http->has_shared_user = raft_account_is_shared(geteuid());

    http->fd = fd;
    http->listener = event_new(base, fd, EV_READ | EV_PERSIST, raft_http_connections_accept, http);
    http->sweep = event_new(base, -1, EV_PERSIST, raft_http_connections_sweep, http);
    http->expire = event_new(base, -1, 0, raft_http_call_expire, http);
    ASSERT(http->listener != nullptr && http->sweep != nullptr && http->expire != nullptr);

    int failed = event_add(http->listener, nullptr);
    ASSERT(failed == 0);
}

enum raft_error raft_http_open(struct raft_http *http, char *message, size_t message_bytes)
{
    struct raft_endpoint *endpoint = &http->options.endpoint;
    union raft_socket_address address;
    if (endpoint->port == 0) {
        return RAFT_OK;
    }

    raft_resolver_prepare_bind(endpoint);
    if (raft_endpoint_parse(endpoint, &address) != RAFT_OK) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "http: \"%s\" is not a numeric address, such as 127.0.0.1",
                              endpoint->host);
    }

    /* Without a token, the guard relies on the client's user id, which is known only on this
     * machine. */
    bool is_loopback = raft_endpoint_is_loopback(&address);
    if (!is_loopback && http->options.token == nullptr) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "http: %s is not a loopback address, so a token is required: set "
                              "one, or listen on 127.0.0.1",
                              endpoint->host);
    }

    int fd = raft_family_listen(&address, BACKLOG);
    if (fd < 0) {
        int code = errno;
        /* A missing address is not a configuration error: at boot it may appear later. */
        enum raft_error error = code == EADDRINUSE ? RAFT_BUSY : raft_error_of_errno(code);
        return raft_text_fail(message, message_bytes, error,
                              "http: cannot listen on %s port %u: %s", endpoint->host,
                              endpoint->port, strerror(code));
    }

    if (!is_loopback) {
        raft_errors_say(http->server->errors, RAFT_LINE_NOTICE,
                        "serving HTTP on %s port %u, which is not loopback: every request must "
                        "contain the token, and nothing is encrypted",
                        endpoint->host, endpoint->port);
    }

    begin_listening(http, fd);
    return RAFT_OK;
}

void raft_http_free(struct raft_http **http)
{
    struct raft_http *ended = *http;
    if (ended->listener != nullptr) {
        raft_http_call_stop(ended);
        while (!LIST_EMPTY(&ended->connections)) {
            raft_http_connection_close(LIST_FIRST(&ended->connections));
        }

        event_free(ended->listener);
        event_free(ended->sweep);
        event_free(ended->expire);
        (void)close(ended->fd); /* nothing was written */
    }

    raft_file_close(&ended->diag);
    free(ended->token);
    free(ended->app);
    free(ended);
    *http = nullptr;
}

void raft_http_resume_listening(struct raft_http *http)
{
    if (http->is_paused && http->connections_count < http->options.connections_max) {
        http->is_paused = event_add(http->listener, nullptr) != 0;
    }
}

void raft_http_pause_listening(struct raft_http *http)
{
    int failed = event_del(http->listener);
    ASSERT(failed == 0);
    http->is_paused = true;
}

/* Writes the URL of a node. If it listens on all addresses (0.0.0.0 or ::), it is taken to be on
 * this machine, and the URL has the address to which this client has connected. */
static void print_url(const struct raft_http_call *call, const char *host, uint16_t port,
                      char *text, size_t bytes)
{
    struct raft_endpoint local;
    union raft_socket_address address = {.any.sa_family = AF_UNSPEC};
    socklen_t address_bytes = sizeof address;
    bool is_any = strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
    if (is_any && getsockname(call->connection->fd, &address.any, &address_bytes) == 0) {
        raft_family_unmap(&address);
        raft_endpoint_write(&address, &local);
        host = local.host;
    }

    bool is_v6 = strchr(host, ':') != nullptr;
    (void)snprintf(text, bytes, is_v6 ? "http://[%s]:%u" : "http://%s:%u", host, port);
}

/* Writes the leader's URL. Looks for its address in the log, then in the options, then in the
 * status table. The options lack the nodes that were added after this one started. */
bool raft_http_find_leader(const struct raft_http_call *call, char *text, size_t bytes)
{
    const struct raft_http *http = call->http;
    struct raft_node_status status;
    raft_node_status(http->server->node, &status);
    bool is_leader_known = (status.unknown & RAFT_KNOWN_LEADER) == 0;
    raft_id id = is_leader_known ? status.core.leader : 0;

    const struct raft_member_place endpoints =
        raft_discovery_endpoints(http->server->discovery, id);
    if (endpoints.http.port != 0) {
        print_url(call, endpoints.http.host, endpoints.http.port, text, bytes);
        return true;
    }

    for (uint32_t i = 0; id != 0 && i < http->options.peers_count; i++) {
        const struct raft_endpoint *peer = &http->peers[i];
        if (peer->id == id && peer->port != 0) {
            print_url(call, peer->host, peer->port, text, bytes);
            return true;
        }
    }

    struct raft_shm_service service;
    for (uint32_t slot = 0; id != 0 && slot < RAFT_NODES_MAX; slot++) {
        if (raft_shm_service_read(http->server->options.shm, slot, &service) && service.id == id &&
            service.http_port != 0) {
            print_url(call, service.http_host, service.http_port, text, bytes);
            return true;
        }
    }

    return false;
}
