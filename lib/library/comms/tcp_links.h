/* SPDX-License-Identifier: MIT
 *
 * The TCP connections from this node to the others.
 *
 * A connection is opened on demand, when a datagram is sent. After a failed attempt there is a
 * pause (backoff), which grows up to a limit. Datagrams that are sent during the pause are lost;
 * Raft repeats what matters. An attempt may take as long as the election timeout. Once the round
 * trip is known, the first attempts are shorter, so that a lost SYN costs little on a LAN.
 *
 * TCP doubles its retransmission timeout, so it recovers slowly after a network outage. A
 * connection that is retransmitting is "late". One that stays late is closed and opened again.
 *
 * A link is the two connections ("lanes") to one node. Entries and snapshot chunks use the bulk
 * lane. Votes and replies use the urgent lane, so they never wait behind a long message. Heartbeats
 * use the bulk lane if it has no queue. Otherwise they use the urgent lane, and refer to the log
 * position before the queued entries. Entries that are already queued are not queued again.
 */
#ifndef RAFT_COMMS_TCP_LINKS_H
#define RAFT_COMMS_TCP_LINKS_H

#include "comms/bulk.h"
#include "comms/peers.h"
#include "comms/stream.h"
#include "faults/pace.h"

enum raft_tcp_lane { RAFT_TCP_BULK, RAFT_TCP_URGENT, RAFT_TCP_LANES };

struct raft_tcp_lane_state {
    struct raft_stream stream;
    bool is_connected;     /* the other system has accepted the connection */
    bool is_late;          /* the kernel was retransmitting at the last check */
    uint64_t check_ms;     /* when to check that again */
    uint64_t began_ms;     /* of the last attempt */
    uint64_t retry_ms;     /* the earliest time of the next one */
    uint32_t pause_ms;     /* before the next attempt */
    uint32_t attempts;     /* since the last connection */
    struct raft_pace pace; /* on a thin link (shaper.h) */
};

struct raft_tcp_link {
    raft_id id; /* 0 = unused */
    union raft_socket_address address;
    struct raft_tcp_lane_state lanes[RAFT_TCP_LANES];
    bool has_trip;
    uint32_t trip_ms;                /* as the kernel has last measured it */
    struct raft_bulk_append waiting; /* entries; valid while the bulk lane has a queue */
    bool has_hint;                   /* a connection has failed since raft_tcp_links_take_hint() */
    enum raft_hint hint;             /* how */
};

struct raft_tcp_links {
    int epoll; /* watches the connections; their tags are below RAFT_TCP_LINK_TAGS */
    const struct raft_peers *peers;
    struct raft_stream_counts *counts;
    bool has_hints; /* a link may have one */
    bool has_paced; /* a lane may wait for a thin link */
    struct raft_tcp_link list[RAFT_NODES_MAX];
};
enum { RAFT_TCP_LINK_TAGS = RAFT_NODES_MAX * RAFT_TCP_LANES };

/* The caller must set links->epoll before the first datagram is sent. */
void raft_tcp_links_init(struct raft_tcp_links *links, const struct raft_peers *peers,
                         struct raft_stream_counts *counts);

/* Sends a packet, which the datagram contains. Lost ones are counted. */
void raft_tcp_links_send(struct raft_tcp_links *links, const struct raft_node_address *node,
                         const struct raft_packet *packet, struct raft_span datagram);

/* Whether the packet has entries or a piece of a snapshot, and so may wait for a slow network. */
bool raft_tcp_links_is_bulk(const struct raft_packet *packet);

/* Whether entries or pieces of a snapshot wait for a slow network on their way to this node. */
bool raft_tcp_links_is_busy(struct raft_tcp_links *links, raft_id to);

/* Returns the bytes that would leave before this packet. */
size_t raft_tcp_links_backlog(struct raft_tcp_links *links, const struct raft_packet *packet);

/* Sends what thin links allow now. raft_tcp_links_due() says when to call it; UINT64_MAX = never.
 */
void raft_tcp_links_pace(struct raft_tcp_links *links);
raft_time raft_tcp_links_due(const struct raft_tcp_links *links);

/* Returns the entries that wait for a node; their term is 0 if there are none. */
struct raft_bulk_append raft_tcp_links_waiting(struct raft_tcp_links *links, raft_id to);

/* Whether there is a connection that the node has accepted. */
bool raft_tcp_links_is_connected(struct raft_tcp_links *links, raft_id id);

/* Handles an epoll event (tag = data.u32). Then call raft_tcp_links_take() until it returns 0. */
void raft_tcp_links_run(struct raft_tcp_links *links, uint32_t tag, uint32_t events);

/* Copies the next received datagram of a lane. A peer answers on our connection if it has no
 * connection to this node. The copy outlives the connection. Returns its size; 0 = none. */
size_t raft_tcp_links_take(struct raft_tcp_links *links, uint32_t tag,
                           uint8_t buffer[RAFT_STREAM_FRAME_MAX],
                           union raft_socket_address *source);

/* Returns a node whose connection has ended or was refused, once for each; 0 = there is no more. */
raft_id raft_tcp_links_take_hint(struct raft_tcp_links *links, enum raft_hint *hint);

/* Ends the pauses of a link and closes its late connections. Call it when the node was heard. */
void raft_tcp_links_reset_backoff(struct raft_tcp_links *links, raft_id id);

/* Closes the connections to a node. */
void raft_tcp_links_forget(struct raft_tcp_links *links, raft_id id);

void raft_tcp_links_finish(struct raft_tcp_links *links);

#endif
