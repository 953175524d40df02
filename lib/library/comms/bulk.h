/* SPDX-License-Identifier: MIT
 *
 * Sends and receives packets that need more than one datagram (fragment.h), for all nodes and
 * clients. A "report" is the receiver's selective acknowledgement.
 *
 * Each receiver has a queue. Its packets are sent one at a time. Small packets bypass the queue, so
 * votes and heartbeats overtake large packets. Appends must stay in order, because a follower would
 * reject an append that arrives too early. So while an append with entries is queued, later appends
 * with entries are queued too, and heartbeats refer to the log position before the queued entries.
 *
 * A path may silently drop datagrams above some size. If fragments are not acknowledged, the path
 * counts as "narrow", and packets are split again into parts that every IPv6 path carries. The full
 * size is tried again after RAFT_BULK_NARROW_US.
 *
 * A path may also be thin. So the window of fragments in flight follows the measured rate, and
 * keeps the queue of the path short enough for the heartbeats.
 *
 * Memory for packets is allocated on demand: at most RAFT_BULK_QUEUE_BYTES_MAX for each
 * receiver and one packet from each sender; a new packet of a sender replaces an unfinished one. At
 * most RAFT_BULK_CLIENTS_MAX clients are served at a time; others must repeat their packets.
 *
 * Nothing here does I/O. The time is that of the last raft_bulk_run(), in microseconds.
 */
#ifndef RAFT_COMMS_BULK_H
#define RAFT_COMMS_BULK_H

#include "comms/address_list.h"
#include "comms/datagram.h"

enum {
    RAFT_BULK_CLIENTS_MAX = 16,
    RAFT_BULK_NETWORK_BYTES = 1280, /* of a part on a real network */
    RAFT_BULK_NARROW_BYTES = 1120,  /* of a part: with all headers below 1280 bytes (RFC 8200) */
    RAFT_BULK_NARROW_US = 10 * 1000 * 1000,
    RAFT_BULK_QUEUE_BYTES_MAX = 4 << 20,
    RAFT_BULK_QUEUE_MAX = 128 /* packets */
};

/* The entries of an append: (prev_index, last]. */
struct raft_bulk_append {
    raft_term term; /* 0 = the packet is no append */
    raft_index prev_index;
    raft_term prev_term;
    raft_index last;
};

static inline bool raft_bulk_is_append(const struct raft_packet *packet)
{
    return packet->kind == RAFT_PACKET_MESSAGE && packet->message.type == RAFT_MESSAGE_APPEND;
}

/* Returns the entries of a packet. */
struct raft_bulk_append raft_bulk_entries(const struct raft_packet *packet);

/* Whether all entries of `part` are among `all`. */
bool raft_bulk_contains(const struct raft_bulk_append *all, const struct raft_bulk_append *part);

/* Turns an append into a heartbeat. If its prev_index is an entry that is still queued, the
 * heartbeat refers to the position before the queued entries: the receiver would reject it
 * otherwise. */
void raft_bulk_make_heartbeat(const struct raft_bulk_append *waiting, struct raft_packet *append);

/* How a packet is sent when its turn has come. */
enum raft_bulk_form : uint8_t {
    RAFT_BULK_IN_PARTS,
    RAFT_BULK_WHOLE_IF_WIDE, /* as one datagram if raft_bulk_fits_window() holds by then */
    RAFT_BULK_ALWAYS_WHOLE
};

/* A packet to send: the header of its datagrams, and its encoded body. */
struct raft_bulk_packet {
    struct raft_datagram_header header;
    struct raft_bulk_append append;
    struct raft_span body;
    uint32_t part_bytes; /* the most that a datagram to this receiver should carry */
    bool may_drop_large; /* the path may drop datagrams of this size */
    enum raft_bulk_form form;
};

struct raft_bulk_options {
    void *context;
    uint32_t seed; /* first packet number; must differ between processes with one address */
    /* Sends a datagram. Its body consists of head and part. */
    void (*send)(void *context, const struct raft_node_address *to,
                 const struct raft_datagram_header *header, struct raft_span head,
                 struct raft_span part);
};

struct raft_bulk;

struct raft_bulk *raft_bulk_create(const struct raft_bulk_options *options);
void raft_bulk_destroy(struct raft_bulk **bulk); /* *bulk becomes nullptr; nullptr is allowed */

/* Queues a packet, whose body is copied, and sends what may be sent now. A peer without an id is a
 * client, known by its address. Returns false if there is no room. A packet that already waits is
 * not queued twice. */
bool raft_bulk_put(struct raft_bulk *bulk, const struct raft_node_address *to,
                   const struct raft_bulk_packet *packet);

/* Whether a packet is being sent to this node, and the node still acknowledges fragments. */
bool raft_bulk_is_sending(const struct raft_bulk *bulk, raft_id to);

/* Whether the path to this node is known to pass a datagram of this size without a long queue. */
bool raft_bulk_fits_window(const struct raft_bulk *bulk, raft_id to, size_t bytes);

/* Whether the path to this node has lately dropped fragments of the full size. */
bool raft_bulk_is_narrow(const struct raft_bulk *bulk, raft_id to);

/* Returns the entries of the first queued append to this node. Term 0 = no append is queued. */
struct raft_bulk_append raft_bulk_waiting(const struct raft_bulk *bulk, raft_id to);

enum raft_bulk_taken {
    RAFT_BULK_PART,      /* no packet was completed */
    RAFT_BULK_WHOLE,     /* the packet is complete */
    RAFT_BULK_MALFORMED, /* not a fragment */
    RAFT_BULK_FULL       /* dropped: there is no room */
};

/* Stores a fragment; *body is the body of its datagram. If the fragment completes a packet, *body
 * becomes the packet's body. It is valid until the next call for this sender, or until
 * raft_bulk_answer(). */
enum raft_bulk_taken raft_bulk_take(struct raft_bulk *bulk, const struct raft_node_address *from,
                                    const struct raft_datagram_header *header,
                                    struct raft_span *body);

/* Processes a received report, and sends more fragments if the window has room. */
void raft_bulk_report(struct raft_bulk *bulk, const struct raft_node_address *from,
                      struct raft_span report);

/* Sends a report to each sender of fragments. The bodies stay valid. */
void raft_bulk_send_reports(struct raft_bulk *bulk);

/* Sends the reports that are due, and frees the bodies of complete packets. */
void raft_bulk_answer(struct raft_bulk *bulk);

/* Sends again what was lost. */
void raft_bulk_run(struct raft_bulk *bulk, raft_time now);

/* When to run next; UINT64_MAX = never. */
raft_time raft_bulk_due(const struct raft_bulk *bulk);

/* Drops all packets that are not sent yet. Bodies that were received stay valid. */
void raft_bulk_drop_queues(struct raft_bulk *bulk);

/* Drops all packets to and from a node. */
void raft_bulk_forget(struct raft_bulk *bulk, raft_id id);

#endif
