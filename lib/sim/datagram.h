/* SPDX-License-Identifier: MIT
 *
 * Packets on their way through a world's network, encoded as on a wire: so every packet passes the
 * serializer both ways. Made by malloc(); the owner frees them.
 */
#ifndef RAFT_SIM_DATAGRAM_H
#define RAFT_SIM_DATAGRAM_H

#include "comms/comms.h"

struct raft_sim_datagram {
    struct raft_packet header; /* kind, from, to, incarnation, id, message.type, line.meaning */
    struct raft_address address;
    uint64_t number; /* names it: 1, 2, .. in the order in which the world carried them; 0 = none */
    size_t bytes;
    uint8_t body[];
};

struct raft_sim_datagram *raft_sim_datagram_pack(const struct raft_packet *packet,
                                                 const struct raft_address *address);
/* The copy has no number yet. */
struct raft_sim_datagram *raft_sim_datagram_copy(const struct raft_sim_datagram *datagram);

/* Returns false if the body does not decode. The packet borrows from the datagram and from entries,
 * which has room for RAFT_PACKET_ENTRIES_MAX. */
bool raft_sim_datagram_unpack(const struct raft_sim_datagram *datagram, struct raft_packet *packet,
                              struct raft_entry *entries);

/* Returns the message of Raft that a packet has or means; NULL = none. */
const struct raft_message *raft_sim_packet_message(const struct raft_packet *packet);

#endif
