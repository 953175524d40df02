/* SPDX-License-Identifier: MIT
 *
 * Sends and receives the datagrams of a client. A `slot` is a node's index in wire->members.
 *
 * Each datagram has a checksum or, if the cluster has a key, a "seal" that authenticates it
 * (comms/seal.h). Seals need a handshake: the client sends a "greeting", and the node answers it.
 *
 * Over UDP, a large packet travels in fragments. wire->bulk sends and repeats them, and reassembles
 * those of a reply. Their receiver acknowledges them with "reports" (comms/fragment.h).
 */
#include "client/wire.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/random.h"
#include "base/text.h"

/* The size of a fragment. It is small, so that several clients do not fill a node's socket. */
enum { PART_BYTES = 16 * 1024 };

/* Verifies a datagram by its seal or checksum, and answers the node if the handshake needs that.
 * Returns false for a bad datagram, and for a greeting, which is of no use to the caller. */
static bool authenticate(struct raft_client_wire *wire, uint32_t slot, struct raft_span datagram,
                         const struct raft_datagram_header *header)
{
    struct raft_seal_verdict verdict;
    enum raft_drop drop = raft_sealed_verify(wire->seal, datagram, header, &verdict);
    wire->is_paired = wire->is_paired || verdict.is_paired;

    size_t bytes = verdict.is_paired ? 0
                                     : raft_sealed_answer(wire->seal, header, wire->incarnation,
                                                          &verdict, wire->outgoing);
    if (bytes > 0) { /* If it is lost, the node sends another greeting. */
        struct raft_span answer = {wire->outgoing, bytes};
        wire->members.list[slot].has_sent_more = true;
        (void)raft_client_members_send(&wire->members, slot, answer);
    }

    return drop == RAFT_DROP_NONE && header->type != RAFT_DATAGRAM_GREETING;
}

/* Checks that a datagram is from this member, for a client (to 0), of a type for clients, and
 * intact. */
static bool check_datagram(struct raft_client_wire *wire, uint32_t slot, struct raft_span *datagram,
                           struct raft_datagram_header *header)
{
    return raft_sealed_open(wire->seal, datagram, header) == RAFT_DROP_NONE &&
           header->cluster == wire->cluster && header->from == wire->members.list[slot].id &&
           header->to == 0 &&
           (header->type == RAFT_PACKET_REPLY || header->type == RAFT_DATAGRAM_REPORT ||
            header->type == RAFT_DATAGRAM_GREETING) &&
           authenticate(wire, slot, *datagram, header);
}

/* Adds the checksum or the seal, and sends the datagram. */
static bool send_outgoing(struct raft_client_wire *wire, uint32_t slot, size_t bytes)
{
    const struct raft_seal_party party = {.node = wire->members.list[slot].id};
    struct raft_span datagram = {wire->outgoing,
                                 raft_sealed_finish(wire->seal, &party, wire->outgoing, bytes)};
    return raft_client_members_send(&wire->members, slot, datagram);
}

/* Sends one fragment of a large packet. */
static void send_part(void *context, const struct raft_node_address *to,
                      const struct raft_datagram_header *header, struct raft_span head,
                      struct raft_span part)
{
    struct raft_client_wire *wire = context;
    struct raft_datagram_header stamped = *header;
    uint32_t slot = raft_client_members_find(&wire->members, to->id);
    if (slot == wire->members.count) {
        return; /* The slot belongs to another node now. */
    }

    stamped.cluster = wire->cluster;
    stamped.to = to->id;
    stamped.incarnation = wire->incarnation;
    raft_datagram_head(&stamped, head.bytes + part.bytes, wire->outgoing);
    uint8_t *end = raft_bytes_put_span(wire->outgoing + RAFT_HEADER_BYTES, head);
    end = raft_bytes_put_span(end, part);

    wire->members.list[slot].has_sent_more = true;
    /* A full socket is no refusal: the part counts as lost, and is sent again. */
    wire->is_refused = !send_outgoing(wire, slot, (size_t)(end - wire->outgoing)) &&
                       errno != EAGAIN && errno != ENOBUFS;
}

enum raft_error raft_client_wire_open(struct raft_client_wire *wire,
                                      const struct raft_client_options *options, char *message,
                                      size_t message_bytes)
{
    wire->cluster = options->cluster;
    wire->incarnation = raft_random_system();
    wire->serializer = options->serializer;
    wire->members.transport = options->transport;

    const struct raft_bulk_options bulk = {
        .context = wire, .seed = (uint32_t)wire->incarnation, .send = send_part};
    wire->bulk = raft_bulk_create(&bulk);

    wire->seal =
        options->keys != nullptr ? raft_sealed_create(options->cluster, options->keys) : nullptr;
    if (options->keys != nullptr && wire->seal == nullptr) {
        return raft_text_fail(message, message_bytes, RAFT_MEMORY, "client: out of memory");
    }

    return raft_client_members_open(&wire->members, options->endpoints, options->endpoints_count,
                                    message, message_bytes);
}

/* Begins to send a large packet in fragments, through send_part(). */
static bool send_bulk(struct raft_client_wire *wire, uint32_t slot,
                      const struct raft_packet *packet)
{
    const struct raft_node_address to = {.id = wire->members.list[slot].id};
    uint8_t *buffer = malloc(RAFT_PACKET_BYTES_MAX);
    struct raft_bulk_packet large = {.part_bytes = PART_BYTES};
    bool is_sent = false;

    raft_bulk_run(wire->bulk, raft_clock_ns() / 1000);
    if (buffer != nullptr) {
        struct raft_span datagram = {buffer,
                                     raft_datagram_write(wire->serializer, wire->cluster, packet,
                                                         buffer, RAFT_PACKET_BYTES_MAX)};
        enum raft_drop drop = raft_datagram_open(datagram, &large.header);
        ASSERT(drop == RAFT_DROP_NONE); /* The client has checked the size of the command. */
        large.body = raft_datagram_body(datagram);
        wire->is_refused = false;
        raft_bulk_forget(wire->bulk, to.id); /* Drops what is left of an earlier request. */
        is_sent = raft_bulk_put(wire->bulk, &to, &large) && !wire->is_refused;
    }

    free(buffer);
    return is_sent;
}

static bool send_whole(struct raft_client_wire *wire, uint32_t slot,
                       const struct raft_packet *packet)
{
    size_t bytes = raft_datagram_write(wire->serializer, wire->cluster, packet, wire->outgoing,
                                       RAFT_PACKET_BYTES_MAX);
    return bytes > 0 && send_outgoing(wire, slot, bytes);
}

bool raft_client_wire_send(struct raft_client_wire *wire, uint32_t slot,
                           const struct raft_packet *packet)
{
    /* Clears the socket's error by reading it: it belongs to an earlier datagram. */
    int old_error;
    socklen_t old_error_bytes = sizeof old_error;
    (void)getsockopt(wire->members.list[slot].fd, SOL_SOCKET, SO_ERROR, &old_error,
                     &old_error_bytes);

    bool is_large =
        wire->members.transport == RAFT_TRANSPORT_UDP && packet->request.command.bytes > PART_BYTES;
    bool is_sent = is_large ? send_bulk(wire, slot, packet) : send_whole(wire, slot, packet);
    wire->members.list[slot].has_sent_more = false; /* Nothing has followed this request yet. */
    return is_sent;
}

bool raft_client_wire_is_sending(const struct raft_client_wire *wire, uint32_t slot)
{
    return raft_bulk_is_sending(wire->bulk, wire->members.list[slot].id);
}

/* Returns true if a fragment completes a packet; *body is then the body of the whole packet. */
static bool receive_fragment_or_report(struct raft_client_wire *wire,
                                       const struct raft_datagram_header *header,
                                       struct raft_span *body)
{
    const struct raft_node_address from = {.id = header->from};
    raft_bulk_run(wire->bulk, raft_clock_ns() / 1000);

    if (header->type == RAFT_DATAGRAM_REPORT) {
        raft_bulk_report(wire->bulk, &from, *body);
        return false;
    }

    raft_bulk_answer(wire->bulk); /* Frees the former reply. */
    bool is_whole = raft_bulk_take(wire->bulk, &from, header, body) == RAFT_BULK_WHOLE;
    raft_bulk_send_reports(wire->bulk); /* At once: this may be the client's last read. */
    return is_whole;
}

/* Returns true if the datagram completes a reply. */
static bool read_datagram(struct raft_client_wire *wire, uint32_t slot, struct raft_span datagram,
                          struct raft_packet *packet)
{
    struct raft_datagram_header header;
    if (!check_datagram(wire, slot, &datagram, &header)) {
        return false;
    }

    struct raft_span body = raft_datagram_body(datagram);
    bool is_whole = header.fragments == 1 && header.type != RAFT_DATAGRAM_REPORT;
    return (is_whole || receive_fragment_or_report(wire, &header, &body)) &&
           raft_datagram_read(wire->serializer, body, &header, packet, wire->entries) ==
               RAFT_DROP_NONE;
}

enum raft_client_received raft_client_wire_read(struct raft_client_wire *wire, uint32_t slot,
                                                struct raft_packet *packet)
{
    for (;;) {
        struct raft_span datagram = {wire->incoming, sizeof wire->incoming};
        enum raft_client_received received =
            raft_client_members_receive(&wire->members, slot, wire->incoming, &datagram.bytes);

        /* CLOSED promises that the node did not get the request. If other datagrams have followed
         * the request, the error may be about one of those, so the outcome is unknown. */
        if (received == RAFT_CLIENT_CLOSED && wire->members.list[slot].has_sent_more) {
            return RAFT_CLIENT_BROKEN;
        }

        if (received != RAFT_CLIENT_DATAGRAM || read_datagram(wire, slot, datagram, packet)) {
            return received;
        }
    }
}

int raft_client_wire_run(struct raft_client_wire *wire, int left_ms)
{
    raft_time now = raft_clock_ns() / 1000;
    raft_bulk_run(wire->bulk, now);

    raft_time due = raft_bulk_due(wire->bulk);
    raft_time wait_ms = due <= now ? 0 : (due - now) / 1000 + 1;
    return wait_ms < (raft_time)left_ms ? (int)wait_ms : left_ms;
}

void raft_client_wire_close(struct raft_client_wire *wire)
{
    raft_bulk_destroy(&wire->bulk);
    raft_seal_destroy(&wire->seal);
    raft_client_members_close(&wire->members);
}
