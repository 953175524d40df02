/* SPDX-License-Identifier: MIT
 *
 * Carries the TCP connections of simulated servers over a network that loses, repeats and reorders
 * packets. It has no I/O, clock or randomness: its host has these.
 *
 * Each frame of a connection (virtual/frame.h) is a numbered "segment". The receiver gets the
 * segments in order and once, so a fault delays a stream but never damages it. Both ends are in
 * this process: a packet only names its segments, and no acknowledgement travels.
 *
 * A segment that has not arrived is sent again after 200 ms, 400 ms and so on. On a blocked link it
 * is sent again as soon as the link is open, which is the earliest time at which a kernel could do
 * that. So a planned situation does not wait for the backoff, and no server is blamed for it.
 *
 * On a thin link, a segment is sent when its bytes have left, in bursts (faults/link.h). On a
 * delayed one, the acceptor gets a connection only when the last packet of the handshake would
 * arrive.
 *
 * After a process has ended, its peers get the last frames of its kernel. They get a reset instead
 * if some of its segments are lost, or if its host has lost power. All of that waits until the host
 * can be reached, and then takes the link's delay.
 */
#ifndef RAFT_GUEST_SERVER_CARRIER_H
#define RAFT_GUEST_SERVER_CARRIER_H

#include "base/span.h"
#include "base/units.h"
#include "raft/types.h"
#include "virtual/frame.h"

enum { RAFT_CARRIER_RETRY_US = 200 * US_PER_MS };

/* The segments `first` to `last` that one end of a connection has sent. */
struct raft_carrier_packet {
    uint64_t connection;
    uint64_t first;
    uint64_t last;
    uint32_t kind; /* of the first frame */
    uint16_t is_of_opener;
    uint16_t is_held_up; /* it is sent again, or over a blocked link */
};

struct raft_carrier_host {
    void *context;
    raft_time round_trip; /* of a link without faults, at most */

    /* Sends a packet. `meaning` is the Raft message that it completes; its type may be 0. */
    void (*post)(void *context, raft_id from, raft_id to, const struct raft_carrier_packet *packet,
                 const struct raft_message *meaning);
    /* Gives a frame to the process of a node. */
    void (*give)(void *context, raft_id to, const struct raft_frame *frame, const void *data);
    /* Returns whether the link is neither cut nor held, and both hosts work. */
    bool (*is_open)(void *context, raft_id from, raft_id to);
    /* Returns the delay that the network and the faults add to a link at present. */
    raft_time (*delay)(void *context, raft_id from, raft_id to);
    /* Queues the next burst of *bytes for the link's bandwidth, and subtracts it. Returns the time
     * until it has left. */
    raft_time (*send_burst)(void *context, raft_id from, raft_id to, uint32_t *bytes);
    bool (*is_up)(void *context, raft_id id);
    raft_time (*now)(void *context, raft_id id); /* on the clock of this node */
    /* The result of raft_carrier_due() for this node may have changed. */
    void (*reschedule)(void *context, raft_id id);

    /* A "tap" reads one connection between two different nodes. */
    void *(*open_tap)(void *context, raft_id opener, raft_id acceptor,
                      const struct raft_frame *open);
    /* Returns the last Raft message that these bytes complete. */
    struct raft_message (*sent)(void *tap, bool is_of_opener, struct raft_span bytes);
    void (*received)(void *tap, bool is_of_opener, struct raft_span bytes);
    void (*close_tap)(void *tap);
};

struct raft_carrier;

struct raft_carrier *raft_carrier_create(const struct raft_carrier_host *host);
void raft_carrier_destroy(struct raft_carrier **carrier); /* nullptr is fine */

/* Takes an OPEN of a node. `to` is the owner of the port; 0 = there is none. */
void raft_carrier_open(struct raft_carrier *carrier, raft_id from, raft_id to,
                       const struct raft_frame *frame);
/* Takes any other frame of TCP. Drops it unless it fits an end that this node has. */
void raft_carrier_send(struct raft_carrier *carrier, raft_id from, const struct raft_frame *frame,
                       const void *data);

/* Gives a node the answer to its datagram for a closed port of `peer`, after the delays of both
 * directions. */
void raft_carrier_refuse(struct raft_carrier *carrier, raft_id id, raft_id peer,
                         const struct raft_frame *answer);

/* Takes a packet that has arrived. */
void raft_carrier_receive(struct raft_carrier *carrier, const struct raft_carrier_packet *packet);

/* The process of a node has ended. Pass the last frames of its kernel right after this call. */
void raft_carrier_end_process(struct raft_carrier *carrier, raft_id id);

/* Returns when the node needs raft_carrier_run(), on its clock; UINT64_MAX = never. Ask again after
 * each change of the faults. */
raft_time raft_carrier_due(const struct raft_carrier *carrier, raft_id id);
void raft_carrier_run(struct raft_carrier *carrier, raft_id id);

#endif
