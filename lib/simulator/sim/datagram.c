/* SPDX-License-Identifier: MIT
 *
 * Encodes and decodes the packets of the simulated network.
 */
#include "sim/datagram.h"

#include <string.h>

#include "base/assert.h"

struct raft_sim_datagram *raft_sim_datagram_pack(const struct raft_packet *packet,
                                                 const struct raft_address *address)
{
    static uint8_t body[RAFT_PACKET_BYTES_MAX];
    const struct raft_serializer *serializer = raft_serializer_msgpack();
    size_t bytes = serializer->ops->encode(serializer, packet, body, sizeof body);
    struct raft_sim_datagram *datagram = raft_malloc(sizeof *datagram + bytes);
    ASSERT(bytes > 0);

    *datagram = (struct raft_sim_datagram){
        .header = {.kind = packet->kind,
                   .from = packet->from,
                   .to = packet->to,
                   .incarnation = packet->incarnation,
                   .id = packet->id},
        .address = *address,
        .bytes = bytes,
    };

    if (packet->kind == RAFT_PACKET_MESSAGE) {
        datagram->header.message = (struct raft_message){.type = packet->message.type,
                                                         .from = packet->from,
                                                         .to = packet->to,
                                                         .id = packet->id,
                                                         .term = packet->message.term};
    } else if (packet->kind == RAFT_PACKET_LINE) {
        datagram->header.line.meaning = packet->line.meaning; /* It is not in the body. */

        /* The entries are only borrowed, and the datagram outlives them. */
        if (packet->line.meaning.type == RAFT_MESSAGE_APPEND) {
            datagram->header.line.meaning.append.entries = nullptr;
        }
    }

    memcpy(datagram->body, body, bytes);
    return datagram;
}

struct raft_sim_datagram *raft_sim_datagram_copy(const struct raft_sim_datagram *datagram)
{
    struct raft_sim_datagram *copy = raft_malloc(sizeof *copy + datagram->bytes);
    memcpy(copy, datagram, sizeof *copy + datagram->bytes);
    copy->number = 0;
    return copy;
}

bool raft_sim_datagram_unpack(const struct raft_sim_datagram *datagram, struct raft_packet *packet,
                              struct raft_entry *entries)
{
    static struct raft_entry shared[RAFT_PACKET_ENTRIES_MAX];
    const struct raft_serializer *serializer = raft_serializer_msgpack();
    struct raft_span body = {datagram->body, datagram->bytes};

    *packet = datagram->header;
    enum raft_error error = serializer->ops->decode(
        serializer, body, packet, entries != nullptr ? entries : shared, RAFT_PACKET_ENTRIES_MAX);

    /* Decoding has overwritten the meaning, which is not in the body. */
    if (packet->kind == RAFT_PACKET_LINE) {
        packet->line.meaning = datagram->header.line.meaning;
    }
    return error == RAFT_OK;
}

const struct raft_message *raft_sim_packet_message(const struct raft_packet *packet)
{
    if (packet->kind == RAFT_PACKET_LINE) {
        return packet->line.meaning.type != 0 ? &packet->line.meaning : nullptr;
    }
    return packet->kind == RAFT_PACKET_MESSAGE ? &packet->message : nullptr;
}
