/* SPDX-License-Identifier: MIT
 *
 * The Unix sockets between the relays of a cluster. Each carries "notes" in one direction: a note
 * hands over the sockets of a TCP connection, opens a shortcut, offers a datagram, answers such an
 * offer, or has the bytes of a datagram (copies.c, arrivals.c). The sockets have abstract names, so
 * no file is left. Both ends check that they have the same user.
 */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/descriptors.h"
#include "base/file.h"
#include "relay/internal.h"

enum { FD_FLAGS = SOCK_NONBLOCK | SOCK_CLOEXEC };

static struct raft_relay_name make_relay_address(const struct raft_relay *relay, raft_id node)
{
    struct raft_relay_name name = {.path.sun_family = AF_UNIX};
    int length = snprintf(name.path.sun_path + 1, sizeof name.path.sun_path - 1,
                          "raftctl-%016" PRIx64 "-n%u", relay->options.cluster, node);
    name.bytes = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)length);
    return name;
}

static bool has_our_user(int fd)
{
    struct ucred peer;
    return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}) == 0 &&
           peer.uid == geteuid();
}

void raft_relay_report_too_many(struct raft_relay *relay, raft_id peer)
{
    raft_relay_report(relay, RAFT_RELAY_TOO_MANY,
                      "connections with n%u are lost: raftctl has too many open files (ulimit -Hn)",
                      peer);
}

/* Handles one note. Returns false if none waits; closes the socket at its end or after an error. */
static bool read_note(struct raft_relay *relay, struct raft_relay_watch *from)
{
    struct raft_relay_note note;
    int fds[RAFT_RELAY_HANDED_MAX] = {-1, -1, -1, -1};
    struct iovec parts[] = {{&note, sizeof note}, {relay->copy, sizeof relay->copy}};
    struct raft_descriptors_message message = {
        .parts = parts, .parts_count = 2, .fds = fds, .fds_max = RAFT_RELAY_HANDED_MAX};

    ssize_t got = raft_descriptors_receive(from->fd, &message, 0);
    if (got < (ssize_t)sizeof note || note.from.slot >= RAFT_NODES_MAX) {
        if (got >= 0 || errno != EAGAIN) {
            raft_relay_unwatch(relay, from);
        }
        return false;
    }

    /* Descriptors are missing if this process has too many open files. */
    bool is_connection = note.kind == RAFT_RELAY_CONNECTION || note.kind == RAFT_RELAY_HANDSHAKE;
    if (is_connection && fds[RAFT_RELAY_REMOTE] >= 0) {
        raft_relay_take_stream(relay, &note, fds);
    } else if (is_connection) {
        (void)shutdown(fds[RAFT_RELAY_LOCAL], SHUT_RDWR); /* The other relay has this socket too. */
        raft_file_close(&fds[RAFT_RELAY_LOCAL]);
        raft_relay_report_too_many(relay, note.from.node);
    } else if (note.kind == RAFT_RELAY_COPY) {
        raft_relay_take_copy(relay, &note,
                             (struct raft_span){relay->copy, (size_t)got - sizeof note});
    } else if (note.kind == RAFT_RELAY_DELAYED) {
        raft_relay_take_arrival(relay, &note,
                                (struct raft_span){relay->copy, (size_t)got - sizeof note});
    } else if (note.kind == RAFT_RELAY_CONFIRMATION) {
        raft_relay_take_confirmation(relay, &note);
    } else if (note.kind == RAFT_RELAY_OFFER) {
        raft_relay_take_offer(relay, &note);
    } else {
        raft_relay_take_answer(relay, &note);
    }
    return true;
}

static void read_all_notes(struct raft_relay *relay, struct raft_relay_watch *from, uint32_t)
{
    while (from->fd >= 0 && read_note(relay, from)) {
    }
}

static void accept_peers(struct raft_relay *relay, struct raft_relay_watch *acceptor, uint32_t)
{
    for (int fd; (fd = accept4(acceptor->fd, nullptr, nullptr, FD_FLAGS)) >= 0;) {
        uint32_t i = 0;
        while (i < RAFT_RELAY_FROM_MAX && relay->from[i].fd >= 0) {
            i++;
        }

        if (i < RAFT_RELAY_FROM_MAX && has_our_user(fd)) {
            relay->from[i] = (struct raft_relay_watch){read_all_notes, fd};
            raft_relay_watch(relay, &relay->from[i], EPOLLIN);
        } else {
            close(fd);
        }
    }
}

bool raft_relay_listen(struct raft_relay *relay)
{
    const struct raft_relay_name name = make_relay_address(relay, relay->options.self);
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | FD_FLAGS, 0);
    relay->acceptor = (struct raft_relay_watch){accept_peers, fd};
    if (fd < 0 || bind(fd, &name.any, name.bytes) != 0 || listen(fd, SOMAXCONN) != 0) {
        return false;
    }

    raft_relay_watch(relay, &relay->acceptor, EPOLLIN | EPOLLET);
    return true;
}

void raft_relay_read_notes(struct raft_relay *relay)
{
    accept_peers(relay, &relay->acceptor, 0);
    for (uint32_t i = 0; i < RAFT_RELAY_FROM_MAX; i++) {
        read_all_notes(relay, &relay->from[i], 0);
    }
}

/* The other relay has ended, and will not answer our offers. */
static void close_peer(struct raft_relay *relay, struct raft_relay_watch *to, uint32_t)
{
    raft_relay_unwatch(relay, to);
    raft_relay_drop_datagrams(relay, (uint32_t)(to - relay->to));
    raft_relay_abandon_handshakes(relay, (uint32_t)(to - relay->to));
}

bool raft_relay_can_send(const struct raft_relay *relay, const struct raft_relay_target *to)
{
    struct pollfd peer = {.fd = relay->to[to->slot].fd, .events = POLLOUT};

    /* Without a socket no note waits. A broken socket counts as ready: the send then fails. */
    return peer.fd < 0 || poll(&peer, 1, 0) != 0;
}

int raft_relay_connect_peer(const struct raft_relay *relay, raft_id node)
{
    const struct raft_relay_name name = make_relay_address(relay, node);
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | FD_FLAGS, 0);
    if (fd >= 0 && (connect(fd, &name.any, name.bytes) != 0 || !has_our_user(fd))) {
        raft_file_close(&fd);
    }
    return fd;
}

bool raft_relay_send_note(struct raft_relay *relay, const struct raft_relay_target *to,
                          struct raft_relay_note note, const int *fds, size_t fds_count)
{
    struct raft_relay_watch *peer = &relay->to[to->slot];
    if (peer->fd < 0) {
        *peer = (struct raft_relay_watch){close_peer, raft_relay_connect_peer(relay, to->node)};
        if (peer->fd < 0) {
            return false;
        }
        raft_relay_watch(relay, peer, EPOLLRDHUP);
    }

    note.from = (struct raft_relay_target){to->port, relay->options.self, relay->options.slot};
    const struct raft_span data = {&note, sizeof note};
    return raft_descriptors_send(peer->fd, data, fds, fds_count) > 0;
}
