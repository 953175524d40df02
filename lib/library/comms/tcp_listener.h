/* SPDX-License-Identifier: MIT
 *
 * The TCP connections that nodes and clients have made to this node.
 *
 * A connection is unproven until a valid datagram has arrived on it. There are at most
 * RAFT_TCP_UNPROVEN_MAX unproven ones: a further one replaces the oldest of them. If all slots are
 * taken, the connection that was silent for the longest time is replaced. Its client connects again
 * when it sends the next request.
 *
 * A read may leave datagrams in a connection's buffer. epoll does not report them, so has_buffered
 * marks such a connection.
 */
#ifndef RAFT_COMMS_TCP_LISTENER_H
#define RAFT_COMMS_TCP_LISTENER_H

#include "comms/stream.h"

enum {
    RAFT_TCP_INBOUND_MAX = 384,
    RAFT_TCP_UNPROVEN_MAX = 64,
    RAFT_TCP_ACCEPT_PAUSE_MS = 100 /* after the system refused to accept a connection */
};

struct raft_tcp_inbound {
    struct raft_stream stream;
    uint64_t serial; /* of this connection; 0 = the slot is free */
    uint64_t used;   /* listener's `order` at the last valid datagram */
    bool is_proven;
    bool has_buffered;
    union raft_socket_address source;
};

struct raft_tcp_listener {
    int fd;
    int epoll; /* watches the listener with `tag` and list[i] with `tag` + 1 + i */
    uint32_t tag;
    uint32_t buffered_count; /* connections with has_buffered */
    uint64_t order;          /* counter from which `serial` and `used` are taken */
    uint64_t resumes_ms;     /* when to accept connections again; 0 = they are accepted */
    struct raft_stream_counts *counts;
    struct raft_tcp_inbound list[RAFT_TCP_INBOUND_MAX];
};

void raft_tcp_listener_init(struct raft_tcp_listener *listener, struct raft_stream_counts *counts);
void raft_tcp_listener_finish(struct raft_tcp_listener *listener);

/* Adds the listening socket to epoll, with `tag` as data.u32. Returns false on error. */
bool raft_tcp_listener_watch(struct raft_tcp_listener *listener, int epoll, uint32_t tag);

/* Accepts a connection. Returns nullptr if there is none. If the system lacks descriptors or
 * memory, accepting pauses for RAFT_TCP_ACCEPT_PAUSE_MS. */
struct raft_tcp_inbound *raft_tcp_listener_accept(struct raft_tcp_listener *listener);

/* Ends the pause when its time has come. */
void raft_tcp_listener_resume(struct raft_tcp_listener *listener);

void raft_tcp_listener_drop(struct raft_tcp_listener *listener, struct raft_tcp_inbound *inbound);
void raft_tcp_listener_set_buffered(struct raft_tcp_listener *listener,
                                    struct raft_tcp_inbound *inbound, bool has_buffered);

/* Records that a valid datagram has arrived. Returns whether it is the first one. */
bool raft_tcp_listener_prove(struct raft_tcp_listener *listener, struct raft_tcp_inbound *inbound);

/* Sends what is queued. */
void raft_tcp_listener_flush(struct raft_tcp_listener *listener, struct raft_tcp_inbound *inbound);

/* Returns an address for raft_tcp_listener_send() that identifies this connection. */
struct raft_address raft_tcp_listener_address(const struct raft_tcp_listener *listener,
                                              const struct raft_tcp_inbound *inbound);

/* Returns the address of the connection from this source. Without a connection, bytes is 0. */
struct raft_address raft_tcp_listener_find(const struct raft_tcp_listener *listener,
                                           const union raft_socket_address *source);

/* Returns false if the connection has ended. */
[[nodiscard]] bool raft_tcp_listener_send(struct raft_tcp_listener *listener,
                                          const struct raft_address *address,
                                          struct raft_span datagram);

#endif
