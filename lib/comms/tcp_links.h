/* SPDX-License-Identifier: MIT
 *
 * The TCP connections from this node to the others.
 *
 * A connection begins when the first datagram is sent, and again when one is sent after it failed.
 * After failed attempts there is a pause, which grows up to a limit. Datagrams of the pause are
 * lost; Raft repeats what matters. So there is no timer here.
 *
 * After an interruption of the network TCP sends again late, because its pauses double. A
 * connection on which that happens is replaced. So the nodes reach each other again soon.
 *
 * There are two connections ("lanes") to each node. Entries and pieces of snapshots use the first
 * one, votes and replies the second one, where they never wait behind a long message. A heartbeat
 * follows the entries that it refers to. While entries wait for a slow network, heartbeats overtake
 * them and refer to what comes before them. Entries that already wait are not queued twice.
 */
#ifndef RAFT_COMMS_TCP_LINKS_H
#define RAFT_COMMS_TCP_LINKS_H

#include "comms/bulk.h"
#include "comms/peers.h"
#include "comms/stream.h"

enum raft_tcp_lane { RAFT_TCP_BULK, RAFT_TCP_URGENT, RAFT_TCP_LANES };

struct raft_tcp_lane_state {
    struct raft_stream stream;
    bool is_connected; /* the other system has accepted the connection */
    bool is_late;      /* at the last check the other side had not answered */
    uint64_t check_ms; /* when to check that again */
    uint64_t began_ms; /* of the last attempt */
    uint64_t retry_ms; /* the earliest time of the next one */
    uint32_t pause_ms; /* before the next attempt */
    uint32_t attempts; /* since the last connection */
};

struct raft_tcp_link {
    raft_id id; /* 0 = unused */
    union raft_socket_address address;
    struct raft_tcp_lane_state lanes[RAFT_TCP_LANES];
    struct raft_bulk_append waiting; /* entries; valid while the first lane has a queue */
};

struct raft_tcp_links {
    int epoll; /* watches the connections; their marks are 0 to RAFT_TCP_MARKS - 1 */
    const struct raft_peers *peers;
    struct raft_stream_counts *counts;
    struct raft_tcp_link list[RAFT_NODES_MAX];
};
enum { RAFT_TCP_MARKS = RAFT_NODES_MAX * RAFT_TCP_LANES };

/* epoll is to be set before the first datagram is sent. */
void raft_tcp_links_init(struct raft_tcp_links *links, const struct raft_peers *peers,
                         struct raft_stream_counts *counts);

/* Sends a packet, which the datagram contains. Lost ones are counted. */
void raft_tcp_links_send(struct raft_tcp_links *links, const struct raft_node_address *node,
                         const struct raft_packet *packet, struct raft_span datagram);

/* Whether the packet has entries or a piece of a snapshot, and so may wait for a slow network. */
bool raft_tcp_links_is_long(const struct raft_packet *packet);

/* Whether entries or pieces of a snapshot wait for a slow network on their way to this node. */
bool raft_tcp_links_is_busy(struct raft_tcp_links *links, raft_id to);

/* Returns the entries that wait for a node; their term is 0 if there are none. */
struct raft_bulk_append raft_tcp_links_waiting(struct raft_tcp_links *links, raft_id to);

/* Whether there is a connection that the node has accepted. */
bool raft_tcp_links_is_connected(struct raft_tcp_links *links, raft_id id);

/* Handles an event of epoll. Afterwards take all datagrams of this mark. */
void raft_tcp_links_run(struct raft_tcp_links *links, uint32_t mark, uint32_t events);

/* Copies the next datagram that a node has sent back, because it has no address of this one. The
 * connection may end while the copy is in use. Returns its size, or 0 if no datagram waits. */
size_t raft_tcp_links_take(struct raft_tcp_links *links, uint32_t mark,
                           uint8_t buffer[RAFT_STREAM_FRAME_MAX],
                           union raft_socket_address *source);

/* The node has connected to this one, so it can be reached: the next datagram is sent without a
 * pause, and not on a connection that is late. */
void raft_tcp_links_reset_backoff(struct raft_tcp_links *links, raft_id id);

/* Closes the connections to a node. */
void raft_tcp_links_forget(struct raft_tcp_links *links, raft_id id);

void raft_tcp_links_finish(struct raft_tcp_links *links);

#endif
