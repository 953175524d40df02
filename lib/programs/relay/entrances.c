/* SPDX-License-Identifier: MIT
 *
 * Accepts a client's connections on ports of its relay. Each such "entrance" leads to one port of a
 * node. dial.c and streams.c then treat the connection like one that was intercepted.
 *
 * The node sees the relay's user instead of the client's, so its own access check would let anyone
 * in. The entrance therefore makes that check, before it reads a byte. A client that has sent its
 * data and closed its socket has no user any more. It gets in only if the node has no such check.
 */
#include <errno.h>
#include <fnmatch.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "http/account.h"
#include "relay/streams.h"

enum { ACCEPTS_MAX = 64 }; /* in a row; then the open connections get their turn */

struct raft_relay_entrance {
    struct raft_relay_watch listener;
    struct raft_relay_entrance *next;
    struct raft_relay_target target;
    bool has_shared_user; /* our user id may stand for other users too */
    bool accepts_any_user;
    bool is_ready; /* a connection may be waiting */
};

static void note_ready(struct raft_relay *, struct raft_relay_watch *watch, uint32_t)
{
    ((struct raft_relay_entrance *)watch)->is_ready = true;
}

/* Finds the address at which the node can be dialled. */
static bool resolve(const struct raft_relay_destination *to, struct raft_shm_port *port)
{
    struct addrinfo *found;
    if (getaddrinfo(to->host, nullptr, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found) !=
        0) {
        return false;
    }

    struct raft_relay_name name = {.bytes = found->ai_addrlen};
    memcpy(&name.ipv6, found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);
    if (!raft_relay_read_name(&name, port)) {
        return false;
    }

    if (raft_relay_is_any(port)) {
        port->ip = raft_relay_loopback(raft_relay_is_ipv4(port), RAFT_SHM_TCP).ip;
    }
    port->port = to->port;
    return true;
}

uint16_t raft_relay_open_entrance(struct raft_relay *relay, const struct raft_relay_destination *to)
{
    ASSERT(relay->options.is_client && !relay->options.drops_packets);
    struct raft_relay_target target = {{.protocol = RAFT_SHM_TCP}, to->node, to->slot};
    if (!resolve(to, &target.port)) {
        errno = EADDRNOTAVAIL;
        return 0;
    }

    const struct raft_shm_port loopback = raft_relay_loopback(true, RAFT_SHM_TCP);
    int fd = raft_relay_open_socket(&loopback);
    if (fd < 0 || listen(fd, SOMAXCONN) != 0) {
        raft_file_close(&fd);
        return 0;
    }

    if (relay->entrances == nullptr) {
        relay->accounts = raft_account_open(fd);
    }

    struct raft_relay_entrance *entrance = raft_malloc(sizeof *entrance);
    *entrance = (struct raft_relay_entrance){.listener = {note_ready, fd},
                                             .next = relay->entrances,
                                             .target = target,
                                             .accepts_any_user = to->accepts_any_user,
                                             .has_shared_user = raft_account_is_shared(geteuid())};
    raft_relay_watch(relay, &entrance->listener, EPOLLIN | EPOLLET);
    relay->entrances = entrance;
    return raft_relay_own_port(fd, RAFT_SHM_TCP).port;
}

static bool is_permitted(struct raft_relay *relay, const struct raft_relay_entrance *entrance,
                         int fd)
{
    uid_t user;
    bool is_known = raft_account_find(relay->accounts, fd, &user);
    if (!is_known && entrance->accepts_any_user) {
        return true;
    }

    /* A check of readiness sends nothing, so it loses nothing. */
    if (!is_known && recv(fd, &(char){0}, 1, MSG_PEEK) <= 0) {
        return false;
    }

    if (!is_known) {
        raft_relay_report(relay, RAFT_RELAY_UNKNOWN_USER,
                          "refused data for n%u whose user is unknown; let the client wait for the "
                          "response before it closes the connection",
                          entrance->target.node);
        return false;
    }

    if (user == 0 || (user == geteuid() && !entrance->has_shared_user)) {
        return true;
    }

    raft_relay_report(
        relay, RAFT_RELAY_OTHER_USER,
        "refused a connection from user %u: only the cluster's owner and root may connect", user);
    return false;
}

/* After `member remove`, the slot and the port may belong to a different node. */
static bool is_member(const struct raft_relay *relay, const struct raft_relay_target *target)
{
    struct raft_shm_service service;
    return raft_shm_service_read(relay->options.shm, target->slot, &service) &&
           service.id == target->node;
}

static void accept_clients(struct raft_relay *relay, struct raft_relay_entrance *entrance)
{
    for (int i = 0; i < ACCEPTS_MAX; i++) {
        int near = accept4(entrance->listener.fd, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (near < 0 && errno == EAGAIN) {
            entrance->is_ready = false;
            return;
        }

        /* The connection stays in the backlog, and causes no new event. */
        if (near < 0) {
            if (errno == EMFILE) {
                raft_relay_report_too_many(relay, entrance->target.node);
            }
            raft_relay_wake_in(relay, RAFT_RELAY_HEAL_NS);
            return;
        }

        if (is_permitted(relay, entrance, near) && is_member(relay, &entrance->target)) {
            raft_relay_add_entered(relay, &entrance->target, near);
        } else {
            raft_relay_send_reset(near);
            raft_file_close(&near);
        }
    }

    raft_relay_wake_in(relay, 0);
}

/* A node writes the head of a response at once, so the status line begins a piece of the stream. */
void raft_relay_look_for_redirect(const struct raft_relay_connection *connection,
                                  struct raft_span response)
{
    char line[sizeof "HTTP/1.1 307"] = "";
    memcpy(line, response.data, MIN(response.bytes, sizeof line - 1));

    if (fnmatch("HTTP/1.[01] 30[78]", line, 0) == 0) {
        raft_relay_report(connection->relay, RAFT_RELAY_REDIRECT,
                          "n%u has redirected the client. If the client follows, it bypasses the "
                          "proxy and its faults; run it under raftctl exec instead",
                          connection->peer.node);
    }
}

void raft_relay_run_entrances(struct raft_relay *relay)
{
    for (struct raft_relay_entrance *at = relay->entrances; at != nullptr; at = at->next) {
        if (at->is_ready) {
            accept_clients(relay, at);
        }
    }
}

void raft_relay_close_entrances(struct raft_relay *relay)
{
    while (relay->entrances != nullptr) {
        struct raft_relay_entrance *entrance = relay->entrances;
        relay->entrances = entrance->next;
        raft_relay_unwatch(relay, &entrance->listener);
        free(entrance);
    }
    raft_file_close(&relay->accounts);
}
