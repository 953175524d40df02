/* SPDX-License-Identifier: MIT
 *
 * Notices that a network loses large datagrams.
 *
 * IP splits a datagram above the MTU into pieces, and one lost piece loses the whole datagram. With
 * 20 % loss hardly any large datagram arrives; none passes a tunnel that drops full-size pieces.
 * But without loss, one large datagram is fastest. So a large append, request or reply is first
 * sent as one datagram. If the same packet is sent again, it was probably lost. Then a series of
 * packets is sent in our own fragments (fragment.h), which are retransmitted one by one. If another
 * packet is repeated soon after the series, the next series is twice as long.
 */
#ifndef RAFT_COMMS_MTU_LOSS_H
#define RAFT_COMMS_MTU_LOSS_H

#include "serializer/serializer.h"

enum {
    RAFT_MTU_LOSS_FRAGMENTED = 64, /* packets in the first series */
    RAFT_MTU_LOSS_FRAGMENTED_MAX = 4096,
    RAFT_MTU_LOSS_HISTORY = 8 /* recent packets of each node that are remembered */
};

/* How large packets are sent to one node. A repeated packet leads from each phase to FRAGMENTS. */
enum raft_mtu_loss_phase {
    RAFT_MTU_LOSS_WHOLE,     /* as one datagram; there was no recent loss */
    RAFT_MTU_LOSS_FRAGMENTS, /* in fragments, for one series; then RETRY */
    RAFT_MTU_LOSS_RETRY      /* as one datagram again, for a few packets; then WHOLE */
};

struct raft_mtu_loss_node {
    raft_id id;                             /* 0 = this slot is free */
    uint64_t used;                          /* the count of all packets at its last packet */
    uint64_t hashes[RAFT_MTU_LOSS_HISTORY]; /* of its last packets; a ring */
    uint32_t next;                          /* in the ring */
    enum raft_mtu_loss_phase phase;
    uint32_t packets_left;   /* until the next phase; not used in WHOLE */
    uint32_t series_packets; /* length of the last series */
};

struct raft_mtu_loss {
    uint64_t packets; /* counts all packets */
    struct raft_mtu_loss_node nodes[RAFT_NODES_MAX];
};

/* Notes a large packet to a node. Returns whether to send it in fragments. */
bool raft_mtu_loss_note(struct raft_mtu_loss *mtu_loss, const struct raft_packet *packet);

#endif
