/* SPDX-License-Identifier: MIT
 *
 * The receiving end of delayed links: keeps the packets that have come before their due time
 * (datagram.h), and delays the hints about their senders.
 *
 * The kernel reports a closed port at once. On a real link that news would follow the last packets
 * of the node, and these would otherwise refute it.
 */
#ifndef RAFT_COMMS_ARRIVALS_H
#define RAFT_COMMS_ARRIVALS_H

#include "comms/delayed.h"
#include "faults/link.h"

struct raft_arrivals {
    struct raft_delayed packets;
    struct raft_delayed hints;           /* one byte each: an enum raft_hint */
    raft_time refusable[RAFT_NODES_MAX]; /* by slot: when a new connection can first be refused */
    uint64_t order;                      /* counts what was kept */
    const struct raft_serializer *serializer;
    struct raft_delayed_room room; /* The node sends while it borrows from this. */
    uint8_t scratch[RAFT_PACKET_BYTES_MAX];
};

/* The two directions between this node and another. */
struct raft_arrivals_path {
    uint32_t slot; /* of the other node */
    struct raft_link there;
    struct raft_link back;
};

/* Returns nullptr if there is no memory. */
struct raft_arrivals *raft_arrivals_create(const struct raft_serializer *serializer);
void raft_arrivals_destroy(struct raft_arrivals **arrivals);

/* Drops all that waits. */
void raft_arrivals_clear(struct raft_arrivals *arrivals);

/* Returns false if there is no room. */
bool raft_arrivals_keep(struct raft_arrivals *arrivals, const struct raft_packet *packet,
                        raft_time now, raft_time due);
bool raft_arrivals_keep_part(struct raft_arrivals *arrivals, struct raft_delayed_item item,
                             struct raft_span head, struct raft_span body);
void raft_arrivals_keep_hint(struct raft_arrivals *arrivals, const struct raft_packet *hint,
                             raft_time now, const struct raft_arrivals_path *path);

/* Returns when the next one is due; UINT64_MAX = never. */
raft_time raft_arrivals_due(const struct raft_arrivals *arrivals);

/* Removes a fragment or a report if it is due and comes first. It is valid until the next call. */
bool raft_arrivals_take_part(struct raft_arrivals *arrivals, raft_time now, raft_id *from,
                             struct raft_span *part);

/* Removes a due packet, or else a due hint, whose `to` is not set. The packet is valid until the
 * next call. Call raft_arrivals_take_part() first. */
bool raft_arrivals_take(struct raft_arrivals *arrivals, raft_time now, struct raft_packet *packet);

/* As raft_delayed_shorten(), for all that comes from this node. */
void raft_arrivals_shorten(struct raft_arrivals *arrivals, raft_time now, raft_id from,
                           raft_time longest);

#endif
