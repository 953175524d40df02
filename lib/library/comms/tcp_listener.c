/* SPDX-License-Identifier: MIT
 *
 * Accepts TCP connections and limits their number. A connection is "proven" once it has brought a
 * valid datagram.
 */
#include "comms/tcp_listener.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "base/file.h"
#include "comms/endpoint.h"
#include "comms/family.h"

/* The contents of a struct raft_address. The serial shows whether the slot was reused. */
struct client_address {
    uint64_t serial;
    uint64_t slot; /* in the list */
};
static_assert(sizeof(struct client_address) <= sizeof(((struct raft_address *)0)->data),
              "an address holds a connection");

void raft_tcp_listener_init(struct raft_tcp_listener *listener, struct raft_stream_counts *counts)
{
    *listener = (struct raft_tcp_listener){.fd = -1, .epoll = -1, .counts = counts};
    for (uint32_t i = 0; i < RAFT_TCP_INBOUND_MAX; i++) {
        listener->list[i].stream.fd = -1;
    }
}

void raft_tcp_listener_finish(struct raft_tcp_listener *listener)
{
    for (uint32_t i = 0; i < RAFT_TCP_INBOUND_MAX; i++) {
        raft_tcp_listener_drop(listener, &listener->list[i]);
    }
    raft_file_close(&listener->fd);
}

static bool watch_listener(const struct raft_tcp_listener *listener, int change, uint32_t events)
{
    struct epoll_event event = {.events = events, .data.u32 = listener->tag};
    return epoll_ctl(listener->epoll, change, listener->fd, &event) == 0;
}

bool raft_tcp_listener_watch(struct raft_tcp_listener *listener, int epoll, uint32_t tag)
{
    listener->epoll = epoll;
    listener->tag = tag;
    return watch_listener(listener, EPOLL_CTL_ADD, EPOLLIN);
}

/* The epoll tags of the connections follow that of the listener, in the order of the list. */
static bool watch_inbound(const struct raft_tcp_listener *listener,
                          struct raft_tcp_inbound *inbound)
{
    return raft_stream_watch(&inbound->stream, listener->epoll,
                             listener->tag + 1 + (uint32_t)(inbound - listener->list));
}

/* -- accepting ----------------------------------------------------------------------------------*/

/* Returns a free slot. At a limit it closes the least recently used connection, an unproven one if
 * there is any. */
static struct raft_tcp_inbound *find_slot(struct raft_tcp_listener *listener)
{
    struct raft_tcp_inbound *unused = nullptr;
    struct raft_tcp_inbound *oldest[2] = {nullptr, nullptr}; /* of the unproven and of the proven */
    uint32_t unproven = 0;

    for (uint32_t i = 0; i < RAFT_TCP_INBOUND_MAX; i++) {
        struct raft_tcp_inbound *inbound = &listener->list[i];
        if (inbound->stream.fd < 0) {
            unused = inbound;
            continue;
        }

        if (!inbound->is_proven) {
            unproven++;
        }

        if (oldest[inbound->is_proven] == nullptr ||
            inbound->used < oldest[inbound->is_proven]->used) {
            oldest[inbound->is_proven] = inbound;
        }
    }

    if (unused == nullptr || unproven >= RAFT_TCP_UNPROVEN_MAX) {
        unused = oldest[0] != nullptr ? oldest[0] : oldest[1];
        raft_tcp_listener_drop(listener, unused);
    }

    return unused;
}

struct raft_tcp_inbound *raft_tcp_listener_accept(struct raft_tcp_listener *listener)
{
    union raft_socket_address source = {.any.sa_family = AF_UNSPEC};
    socklen_t bytes = sizeof source;
    int fd = accept4(listener->fd, &source.any, &bytes, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0) {
        /* Pauses if resources are lacking: the waiting connection would keep waking the loop. */
        bool lacks_resources =
            errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM;
        if (lacks_resources && watch_listener(listener, EPOLL_CTL_MOD, 0)) {
            listener->resumes_ms = raft_clock_ms() + RAFT_TCP_ACCEPT_PAUSE_MS;
        }
        return nullptr;
    }

    struct raft_tcp_inbound *inbound = find_slot(listener);
    raft_stream_take(&inbound->stream, fd, listener->counts);
    inbound->serial = ++listener->order;
    inbound->used = inbound->serial; /* `order` also serves as the clock of the last use. */
    inbound->source = source;
    raft_family_unmap(&inbound->source);

    if (!watch_inbound(listener, inbound)) {
        raft_tcp_listener_drop(listener, inbound);
        return nullptr;
    }

    return inbound;
}

void raft_tcp_listener_resume(struct raft_tcp_listener *listener)
{
    if (listener->resumes_ms != 0 && raft_clock_ms() >= listener->resumes_ms &&
        watch_listener(listener, EPOLL_CTL_MOD, EPOLLIN)) {
        listener->resumes_ms = 0;
    }
}

/* -- one connection -----------------------------------------------------------------------------*/

void raft_tcp_listener_drop(struct raft_tcp_listener *listener, struct raft_tcp_inbound *inbound)
{
    raft_tcp_listener_set_buffered(listener, inbound, false);
    raft_stream_close(&inbound->stream);
    *inbound = (struct raft_tcp_inbound){.stream.fd = -1};
}

void raft_tcp_listener_set_buffered(struct raft_tcp_listener *listener,
                                    struct raft_tcp_inbound *inbound, bool has_buffered)
{
    if (inbound->has_buffered) {
        listener->buffered_count--;
    }
    if (has_buffered) {
        listener->buffered_count++;
    }

    inbound->has_buffered = has_buffered;
}

bool raft_tcp_listener_prove(struct raft_tcp_listener *listener, struct raft_tcp_inbound *inbound)
{
    bool is_first = !inbound->is_proven;
    inbound->is_proven = true;
    inbound->used = ++listener->order;
    return is_first;
}

void raft_tcp_listener_flush(struct raft_tcp_listener *listener, struct raft_tcp_inbound *inbound)
{
    if (!raft_stream_flush(&inbound->stream) || !watch_inbound(listener, inbound)) {
        raft_tcp_listener_drop(listener, inbound);
    }
}

struct raft_address raft_tcp_listener_address(const struct raft_tcp_listener *listener,
                                              const struct raft_tcp_inbound *inbound)
{
    const struct client_address client = {.serial = inbound->serial,
                                          .slot = (uint64_t)(inbound - listener->list)};
    struct raft_address address = {.bytes = sizeof client};
    memcpy(address.data, &client, sizeof client);
    return address;
}

struct raft_address raft_tcp_listener_find(const struct raft_tcp_listener *listener,
                                           const union raft_socket_address *source)
{
    for (uint32_t i = 0; i < RAFT_TCP_INBOUND_MAX; i++) {
        if (raft_endpoint_equals(&listener->list[i].source, source)) {
            return raft_tcp_listener_address(listener, &listener->list[i]);
        }
    }
    return (struct raft_address){.bytes = 0};
}

bool raft_tcp_listener_send(struct raft_tcp_listener *listener, const struct raft_address *address,
                            struct raft_span datagram)
{
    struct client_address client;
    if (address == nullptr || address->bytes != sizeof client) {
        return false;
    }

    memcpy(&client, address->data, sizeof client);

    /* The connection may have ended since the request, and its slot may have another one. */
    if (client.serial == 0 || client.slot >= RAFT_TCP_INBOUND_MAX ||
        listener->list[client.slot].serial != client.serial) {
        return false;
    }

    struct raft_tcp_inbound *inbound = &listener->list[client.slot];
    /* A read may be using the connection, so after an error it is only shut down. It is closed when
     * epoll reports its end. */
    if (!raft_stream_send(&inbound->stream, datagram, RAFT_STREAM_DROP_NEW) ||
        !watch_inbound(listener, inbound)) {
        (void)shutdown(inbound->stream.fd, SHUT_RDWR); /* fails if it has ended already */
    }

    return true;
}
