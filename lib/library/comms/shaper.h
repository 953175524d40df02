/* SPDX-License-Identifier: MIT
 *
 * Lets the UDP and TCP adapters put their bytes on the delayed and thin links of a local cluster.
 *
 * A datagram crosses the loopback at once, and carries the "due time" until which its receiver
 * keeps it (arrivals.h). Only an adapter knows the datagrams of a packet and their sizes, so it
 * asks the shaper for each due time. A "part" is a fragment or a report (bulk.h).
 *
 * The comms of raft_comms_fault_create() own the shaper. Each function accepts nullptr, which
 * stands for perfect links. A due time of 0 means that the datagram needs none.
 */
#ifndef RAFT_COMMS_SHAPER_H
#define RAFT_COMMS_SHAPER_H

#include "base/span.h"
#include "faults/link.h"

/* In place of a due time: the link has dropped the datagram. */
#define RAFT_SHAPER_DROPPED UINT64_MAX

struct raft_shaper_link {
    struct raft_link quality;
    uint32_t slot; /* of the receiver */
    bool is_cut;
};

struct raft_shaper {
    void *context;
    const raft_time *now;
    /* Returns false if the link to this node is perfect, or the node keeps nothing. */
    bool (*find_link)(void *context, raft_id to, struct raft_shaper_link *link);
    uint64_t (*draw)(void *context, uint64_t below);
    /* Keeps the head and the body of a received part for raft_comms_udp_take_part(). */
    void (*keep_part)(void *context, raft_id from, raft_time due, struct raft_span head,
                      struct raft_span body);

    /* The packet that the adapter is sending. Its owner has drawn the faults of that packet. */
    bool has_packet;
    raft_time packet_delay;
    raft_time packet_due; /* the result; 0 = it has got no due time */

    uint64_t dropped;                              /* datagrams that found their queue full */
    struct raft_link_queue queues[RAFT_NODES_MAX]; /* by slot */
};

/* Draws the delay of one message. */
raft_time raft_shaper_draw_delay(const struct raft_shaper *shaper, const struct raft_link *link);

/* Whether each part to this node gets a due time. Otherwise their packet as a whole may get one. */
bool raft_shaper_times_parts(const struct raft_shaper *shaper, raft_id to);

/* For UDP. Each queues a datagram, and returns its due time. */
raft_time raft_shaper_send_packet(struct raft_shaper *shaper, raft_id to, size_t bytes);
raft_time raft_shaper_send_part(struct raft_shaper *shaper, raft_id to, size_t bytes);

/* For TCP. Returns the due time of a packet that is complete when so many more bytes of its stream
 * have left. The stream queues them itself, as they leave. */
raft_time raft_shaper_time_frame(struct raft_shaper *shaper, raft_id to, size_t bytes);

/* Returns the queue of the link to a node; nullptr = the link has no bandwidth. */
struct raft_link_queue *raft_shaper_find_queue(struct raft_shaper *shaper, raft_id to,
                                               struct raft_link *quality);

#endif
