/* SPDX-License-Identifier: MIT
 *
 * The datagrams between a client and its members. Over UDP a large packet needs several
 * (comms/bulk.h). Internal to lib/launcher/client.
 *
 * With a key, each datagram has a seal that authenticates it, and client and node first pair by a
 * handshake (comms/seal.h). A slot is the position of a node in `members`.
 */
#ifndef RAFT_CLIENT_WIRE_H
#define RAFT_CLIENT_WIRE_H

#include "client/client.h"
#include "client/members.h"
#include "comms/bulk.h"
#include "comms/sealed.h"

struct raft_client_wire {
    uint64_t cluster;
    uint64_t incarnation; /* of this client */
    const struct raft_serializer *serializer;
    struct raft_client_members members;
    struct raft_bulk *bulk;
    bool is_refused;        /* the kernel refused the last datagram */
    struct raft_seal *seal; /* nullptr = no key */
    bool is_paired; /* a pairing has just begun: the caller must resend, and clear this flag */
    struct raft_entry entries[RAFT_PACKET_ENTRIES_MAX];
    uint8_t outgoing[RAFT_PACKET_BYTES_MAX + RAFT_SEAL_BYTES];
    uint8_t incoming[RAFT_PACKET_BYTES_MAX + RAFT_SEAL_BYTES];
};

/* The wire must be zeroed before, and closed also after an error. */
enum raft_error raft_client_wire_open(struct raft_client_wire *wire,
                                      const struct raft_client_options *options, char *message,
                                      size_t message_bytes);
void raft_client_wire_close(struct raft_client_wire *wire);

/* Sends a packet to the member at this slot. False: the member certainly did not get it. */
[[nodiscard]] bool raft_client_wire_send(struct raft_client_wire *wire, uint32_t slot,
                                         const struct raft_packet *packet);

/* Whether a large packet is still on its way to this member. */
bool raft_client_wire_is_sending(const struct raft_client_wire *wire, uint32_t slot);

/* Reads the next reply of the member at this slot; it is valid until the next call. */
enum raft_client_received raft_client_wire_read(struct raft_client_wire *wire, uint32_t slot,
                                                struct raft_packet *packet);

/* Resends lost datagrams. Returns the milliseconds until the next call, at most left_ms. */
int raft_client_wire_run(struct raft_client_wire *wire, int left_ms);

#endif
