/* SPDX-License-Identifier: MIT
 *
 * A datagram is a packet on its way through a world's network. It is encoded as on a real network,
 * so each packet is serialized and parsed again. The owner frees a datagram with free().
 */
#ifndef RAFT_SIM_DATAGRAM_H
#define RAFT_SIM_DATAGRAM_H

#include "comms/comms.h"

struct raft_sim_datagram {
    /* Has kind, from, to, incarnation, id and line.meaning. Of a message it has the fields that
     * identify it: type, from, to, id and term. */
    struct raft_packet header;
    struct raft_address address;
    uint64_t number; /* 1, 2, .. in the order of entering the event queue; 0 = none yet */
    size_t bytes;
    uint8_t body[];
};

struct raft_sim_datagram *raft_sim_datagram_pack(const struct raft_packet *packet,
                                                 const struct raft_address *address);
/* The copy has no number yet. */
struct raft_sim_datagram *raft_sim_datagram_copy(const struct raft_sim_datagram *datagram);

/* Returns false if the body does not decode. The packet borrows from the datagram and from entries,
 * which has room for RAFT_PACKET_ENTRIES_MAX; nullptr = a shared array, valid until the next call.
 */
bool raft_sim_datagram_unpack(const struct raft_sim_datagram *datagram, struct raft_packet *packet,
                              struct raft_entry *entries);

/* Returns the Raft message in a packet, or the one that the line of a user's program stands for.
 * nullptr = none. */
const struct raft_message *raft_sim_packet_message(const struct raft_packet *packet);

#endif
