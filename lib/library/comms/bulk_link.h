/* SPDX-License-Identifier: MIT
 *
 * The state of large transfers (bulk.h), one link for each node or client. Internal to bulk.c
 * and bulk_send.c.
 */
#ifndef RAFT_COMMS_BULK_LINK_H
#define RAFT_COMMS_BULK_LINK_H

#include "base/rto.h"
#include "comms/bulk.h"
#include "comms/fragment.h"
#include "comms/peers.h"

enum { RAFT_BULK_LINKS_MAX = RAFT_NODES_MAX + RAFT_PEERS_SENDERS_MAX + RAFT_BULK_CLIENTS_MAX };

/* A packet that waits in a queue. */
struct raft_bulk_queued {
    struct raft_bulk_queued *next;
    struct raft_datagram_header header;
    struct raft_bulk_append append;
    struct raft_fragment_out out;
    bool may_go_whole; /* it has the form RAFT_BULK_WHOLE_IF_WIDE, and no part was sent yet */
};

/* What is on its way to and from one node or client. */
struct raft_bulk_link {
    struct raft_node_address peer;
    raft_time used; /* time of the last activity in either direction */

    /* Sending. */
    struct raft_bulk_queued *queue;
    uint32_t packets;
    size_t bytes;  /* of all bodies */
    raft_time due; /* fragments are sent again if no report has come by then */
    struct raft_rto rto;
    uint32_t timeouts;   /* in a row for the first packet; a new packet can lower the count */
    uint32_t silences;   /* timeouts since the last report */
    uint32_t window;     /* of parts that have the size for a network; 0 = not measured yet */
    raft_time measured;  /* when it was last adapted */
    raft_time base_trip; /* the shortest round trip of the first packet; 0 = none yet */
    struct raft_bulk_append delivered; /* the entries of the last packet that was acknowledged */
    raft_time delivered_at;
    bool may_drop_large;
    raft_time narrow_until; /* parts have RAFT_BULK_NARROW_BYTES until then */

    /* Receiving. */
    struct raft_fragment_in in;
    uint64_t incarnation; /* of the sender */
    bool must_report;
};

struct raft_bulk {
    struct raft_bulk_options options;
    raft_time now;
    uint32_t transfer;   /* number of the last packet that was queued */
    uint32_t generation; /* of the last packet whose reassembly began (fragment.h) */
    uint32_t packets;    /* in all queues */
    bool must_answer;    /* a report is due, or a body can be freed */
    uint32_t count;
    struct raft_bulk_link *links[RAFT_BULK_LINKS_MAX];
};

/* Returns the link to a peer; nullptr = there is none. */
struct raft_bulk_link *raft_bulk_find(const struct raft_bulk *bulk,
                                      const struct raft_node_address *peer);

/* Returns the link to a peer, and creates it if necessary. Returns nullptr if there is no room. */
struct raft_bulk_link *raft_bulk_find_or_add(struct raft_bulk *bulk,
                                             const struct raft_node_address *peer);

/* Drops all packets that are not sent yet. */
void raft_bulk_queue_drop(struct raft_bulk *bulk, struct raft_bulk_link *link);

/* Handles a timeout: sends the unacknowledged fragments again. Drops the queue after too many
 * timeouts. */
void raft_bulk_queue_repeat(struct raft_bulk *bulk, struct raft_bulk_link *link);

#endif
