/* SPDX-License-Identifier: MIT */
/* The comms adapter for UDP. A packet is sent as one datagram if possible, and otherwise as
 * fragments (bulk.h). peers.h encodes and checks the datagrams. With a key, peers first exchange
 * greetings: the handshake of seal.h. */
#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/file.h"
#include "comms/bulk.h"
#include "comms/endpoint.h"
#include "comms/family.h"
#include "comms/fragment.h"
#include "comms/mtu_loss.h"
#include "comms/network.h"
#include "comms/udp_socket.h"

enum {
    BATCH = 16,       /* datagrams in one recvmmsg */
    ERRORS_MAX = 256, /* taken from the socket in one read */
    SEND_TRIES = 3,   /* with hints: the error of an earlier datagram fails a send once */
    /* The size of a fragment's part on loopback, and on a real network. On a real network IP would
     * split a larger datagram, and one lost piece would lose all of it. */
    LOOPBACK_PART_BYTES =
        RAFT_DATAGRAM_BYTES_MAX - RAFT_HEADER_BYTES - RAFT_FRAGMENT_HEAD_BYTES - RAFT_DUE_BYTES,
    NETWORK_PART_BYTES = RAFT_BULK_NETWORK_BYTES
};

static_assert(RAFT_PACKET_BYTES_MAX <= RAFT_FRAGMENTS_MAX * RAFT_BULK_NARROW_BYTES,
              "the largest packet passes a narrow path");
static_assert(sizeof(union raft_socket_address) <= sizeof(((struct raft_address *)0)->data),
              "an address holds any socket address");

struct udp_comms {
    struct raft_network net;
    int fd;
    struct raft_bulk *bulk;
    struct raft_mtu_loss mtu_loss;
    uint8_t outgoing[RAFT_DATAGRAM_BYTES_MAX + RAFT_SEAL_BYTES];
    union raft_socket_address sources[BATCH];
    struct iovec vectors[BATCH];
    struct mmsghdr headers[BATCH];
    uint8_t incoming[BATCH][RAFT_DATAGRAM_BYTES_MAX + RAFT_SEAL_BYTES];
};

/* What is kept of a delayed part, before its body. */
struct kept_part {
    struct raft_datagram_header header;
    union raft_socket_address source;
};

static struct udp_comms *cast_comms(struct raft_comms *comms)
{
    return (struct udp_comms *)comms;
}

static void send_outgoing(struct udp_comms *self, size_t bytes,
                          const struct raft_node_address *target);

/* With a key, sends greetings to all nodes. This saves the first vote request a round trip. */
static void greet_nodes(struct udp_comms *self)
{
    struct raft_peers *peers = &self->net.peers;
    for (uint32_t i = 0; peers->self != 0 && i < peers->count; i++) {
        for (uint32_t key = 0; key < RAFT_KEYS_MAX; key++) {
            size_t bytes = raft_peers_greet(peers, &peers->nodes[i], key, self->outgoing);
            if (bytes > 0) {
                send_outgoing(self, bytes, &peers->nodes[i]);
            }
        }
    }
}

static enum raft_error start_comms(struct raft_comms *comms, raft_comms_receiver receiver,
                                   void *context)
{
    enum raft_error error = raft_network_start(comms, receiver, context);
    if (error == RAFT_OK) {
        raft_comms_socket_queue_errors(cast_comms(comms)->fd, cast_comms(comms)->net.gives_hints);
        greet_nodes(cast_comms(comms));
    }
    return error;
}

/* Finds the receiver of a packet. Returns false if there is none. */
static bool find_target(const struct udp_comms *self, const struct raft_packet *packet,
                        const struct raft_address *address, struct raft_node_address *target)
{
    *target = (struct raft_node_address){.id = packet->to};
    if (packet->to != 0) { /* a node; 0 is the client at `address` */
        const struct raft_node_address *peer = raft_peers_route(&self->net.peers, packet->to);
        if (peer != nullptr) {
            *target = *peer;
        }
        return peer != nullptr;
    }

    if (address == nullptr || address->bytes == 0 || address->bytes > sizeof target->address) {
        return false;
    }

    memcpy(&target->address, address->data, address->bytes);
    raft_peers_find_pairing(address, target);
    return true;
}

/* Sends the prepared datagram. Never waits: one that the kernel refuses is lost. */
static void send_outgoing(struct udp_comms *self, size_t bytes,
                          const struct raft_node_address *target)
{
    if (bytes == 0) { /* A thin link has dropped it. */
        return;
    }

    struct raft_comms_counters *counters = &self->net.peers.counters;
    const union raft_socket_address *source =
        target->id != 0 ? raft_peers_source(&self->net.peers, &target->address) : nullptr;

    ssize_t sent;
    int tries_left = self->net.gives_hints ? SEND_TRIES : 1;
    do {
        sent = raft_comms_socket_send(self->fd, (struct raft_span){self->outgoing, bytes},
                                      &target->address, source);
    } while (sent < 0 && (errno == EINTR || --tries_left > 0));

    if (sent != (ssize_t)bytes) {
        counters->dropped[RAFT_DROP_SEND]++;
        raft_peers_note_refusal(counters, errno);
        return;
    }

    counters->sent++;
    counters->bytes_sent += bytes;
}

/* Completes self->outgoing with its due time. Returns its size; 0 = its link has dropped it. */
static size_t finish_outgoing(struct udp_comms *self, size_t bytes,
                              const struct raft_node_address *to, enum raft_datagram_timing timing)
{
    struct raft_peers *peers = &self->net.peers;
    raft_time due = timing == RAFT_DATAGRAM_TIMED
                        ? raft_shaper_send_packet(peers->shaper, to->id, bytes)
                        : raft_shaper_send_part(peers->shaper, to->id, bytes);
    if (due == RAFT_SHAPER_DROPPED) {
        return 0;
    }

    bytes = raft_datagram_add_due(self->outgoing, bytes, timing, due);
    return raft_peers_finish(peers, to, false, self->outgoing, bytes);
}

/* Sends a datagram of a large packet. */
static void send_part(void *context, const struct raft_node_address *to,
                      const struct raft_datagram_header *header, struct raft_span head,
                      struct raft_span part)
{
    struct udp_comms *self = context;
    struct raft_datagram_header stamped = *header;
    stamped.cluster = self->net.peers.cluster;
    stamped.from = self->net.peers.self;
    stamped.to = to->id;
    stamped.incarnation = self->net.peers.incarnation;

    raft_datagram_head(&stamped, head.bytes + part.bytes, self->outgoing);
    uint8_t *end = raft_bytes_put_span(self->outgoing + RAFT_HEADER_BYTES, head);
    end = raft_bytes_put_span(end, part);

    size_t bytes = (size_t)(end - self->outgoing);
    send_outgoing(self, finish_outgoing(self, bytes, to, RAFT_DATAGRAM_TIMED_PART), to);
}

/* Returns whether the path has lately lost large datagrams. It also notes the packet in mtu_loss,
 * so a second call for the same packet counts as a repetition. */
static bool loses_large(struct udp_comms *self, const struct raft_packet *packet)
{
    return raft_bulk_is_narrow(self->bulk, packet->to) ||
           raft_mtu_loss_note(&self->mtu_loss, packet);
}

/* Decides how a packet of this size is sent. Call it once for each packet. */
static enum raft_bulk_form choose_form(struct udp_comms *self, const struct raft_packet *packet,
                                       const struct raft_node_address *target, size_t bytes)
{
    const struct raft_shaper *shaper = self->net.peers.shaper;
    size_t due_bytes = shaper != nullptr && shaper->has_packet ? RAFT_DUE_BYTES : 0;
    if (bytes == 0 || bytes + due_bytes > RAFT_DATAGRAM_BYTES_MAX) {
        return RAFT_BULK_IN_PARTS;
    }

    if (bytes <= RAFT_HEADER_BYTES + RAFT_BULK_NARROW_BYTES) {
        return RAFT_BULK_ALWAYS_WHOLE;
    }

    bool is_loopback = raft_endpoint_is_loopback(&target->address);
    if (!is_loopback && loses_large(self, packet)) {
        return RAFT_BULK_IN_PARTS;
    }

    /* A snapshot adapts the size of its chunks itself (flow.h). The lines of a user's program stay
     * in order, as far as they can. */
    if (target->id == 0 || packet->kind == RAFT_PACKET_CHUNK || packet->kind == RAFT_PACKET_LINE) {
        return RAFT_BULK_ALWAYS_WHOLE;
    }

    /* On a thin link, the heartbeats would wait behind one large datagram. */
    bool may_be_thin = !is_loopback || raft_shaper_times_parts(shaper, target->id);
    return may_be_thin ? RAFT_BULK_WHOLE_IF_WIDE : RAFT_BULK_ALWAYS_WHOLE;
}

/* Queues an encoded packet that needs fragments, or must wait behind a queued append. */
static bool queue_datagram(struct udp_comms *self, const struct raft_packet *packet,
                           const struct raft_node_address *target, uint8_t *buffer, size_t bytes,
                           enum raft_bulk_form form)
{
    struct raft_shaper *shaper = self->net.peers.shaper;
    struct raft_bulk_packet large = {.append = raft_bulk_entries(packet),
                                     .part_bytes = LOOPBACK_PART_BYTES,
                                     .may_drop_large = !raft_endpoint_is_loopback(&target->address),
                                     .form = form};

    bool times_parts = raft_shaper_times_parts(shaper, target->id);
    if (large.may_drop_large || times_parts) {
        large.part_bytes = NETWORK_PART_BYTES;
    }

    if (!times_parts) {
        raft_time due = raft_shaper_send_packet(shaper, target->id, bytes);
        bytes = raft_datagram_add_due(buffer, bytes, RAFT_DATAGRAM_TIMED, due);
    }

    struct raft_span datagram = {buffer, bytes};
    enum raft_drop drop = raft_datagram_open(datagram, &large.header);
    ASSERT(drop == RAFT_DROP_NONE);
    large.body = raft_datagram_body(datagram);
    return raft_bulk_put(self->bulk, target, &large);
}

static bool send_bulk(struct udp_comms *self, const struct raft_packet *packet,
                      const struct raft_node_address *target, enum raft_bulk_form form)
{
    uint8_t *buffer = malloc(RAFT_PACKET_BYTES_MAX);
    if (buffer == nullptr) {
        return false;
    }

    size_t bytes =
        raft_peers_encode(&self->net.peers, packet, buffer, RAFT_PACKET_BYTES_MAX - RAFT_DUE_BYTES);

    /* Both the packet and its datagram may get a due time. */
    if (bytes + 2 * RAFT_DUE_BYTES > RAFT_DATAGRAM_BYTES_MAX) {
        form = RAFT_BULK_IN_PARTS;
    }

    bool is_queued = bytes > 0 && queue_datagram(self, packet, target, buffer, bytes, form);
    free(buffer);
    return is_queued;
}

/* Writes a packet to self->outgoing, and chooses its form. Returns its size; 0 = it cannot go as
 * one datagram now. */
static size_t encode_outgoing(struct udp_comms *self, const struct raft_packet *packet,
                              const struct raft_node_address *target, enum raft_bulk_form *form)
{
    size_t bytes =
        raft_peers_encode(&self->net.peers, packet, self->outgoing, RAFT_DATAGRAM_BYTES_MAX);
    *form = choose_form(self, packet, target, bytes);

    if (*form == RAFT_BULK_WHOLE_IF_WIDE) {
        return raft_bulk_fits_window(self->bulk, target->id, bytes) ? bytes : 0;
    }
    return *form == RAFT_BULK_ALWAYS_WHOLE ? bytes : 0;
}

static void send_whole(struct udp_comms *self, const struct raft_node_address *target, size_t bytes)
{
    send_outgoing(self, finish_outgoing(self, bytes, target, RAFT_DATAGRAM_TIMED), target);
}

/* Sends an append without its entries, ahead of those that wait. */
static void send_heartbeat(struct udp_comms *self, const struct raft_packet *append,
                           const struct raft_node_address *target,
                           const struct raft_bulk_append *waiting)
{
    struct raft_packet heartbeat = *append;
    raft_bulk_make_heartbeat(waiting, &heartbeat);

    enum raft_bulk_form form;
    size_t bytes = encode_outgoing(self, &heartbeat, target, &form);
    if (bytes > 0) {
        send_whole(self, target, bytes);
    }
}

static void send_packet(struct raft_comms *comms, const struct raft_packet *packet,
                        const struct raft_address *address)
{
    struct udp_comms *self = cast_comms(comms);
    struct raft_node_address target;
    if (self->net.receiver == nullptr || !find_target(self, packet, address, &target)) {
        self->net.peers.counters.dropped[RAFT_DROP_SEND]++;
        return;
    }

    /* An append must not overtake a queued one, because the follower would reject it. */
    const struct raft_bulk_append waiting = raft_bulk_waiting(self->bulk, target.id);
    bool has_queued_append = waiting.term != 0;
    bool must_wait = has_queued_append && raft_bulk_is_append(packet);
    if (must_wait && packet->message.append.count == 0) {
        send_heartbeat(self, packet, &target, &waiting);
        return;
    }

    enum raft_bulk_form form;
    size_t bytes = encode_outgoing(self, packet, &target, &form);
    if (bytes > 0 && !must_wait) {
        send_whole(self, &target, bytes);
        return;
    }

    if (raft_bulk_is_append(packet)) {
        send_heartbeat(self, packet, &target, &waiting);
    }

    if (!send_bulk(self, packet, &target, form)) {
        self->net.peers.counters.dropped[RAFT_DROP_FULL]++;
    }
}

/* Sends a packet with flipped bits. A packet that needs fragments is dropped instead. */
static void send_damaged_packet(struct raft_comms *comms, const struct raft_packet *packet,
                                uint64_t random_bits)
{
    struct udp_comms *self = cast_comms(comms);
    struct raft_node_address target;
    bool is_known = self->net.receiver != nullptr && find_target(self, packet, nullptr, &target);
    enum raft_bulk_form form;
    size_t bytes = is_known ? encode_outgoing(self, packet, &target, &form) : 0;
    if (bytes == 0) {
        self->net.peers.counters.dropped[RAFT_DROP_SEND]++;
        return;
    }

    bytes = finish_outgoing(self, bytes, &target, RAFT_DATAGRAM_TIMED);
    if (bytes == 0) {
        return;
    }

    uint64_t first_bit = (random_bits >> 8) % (8 * bytes);
    uint64_t flips = 1 + (random_bits & UINT8_MAX) % RAFT_DATAGRAM_FLIPS_MAX;
    raft_datagram_damage(self->outgoing, bytes, first_bit, flips);
    send_outgoing(self, bytes, &target);
}

static enum raft_error change_keys(struct raft_comms *comms, const struct raft_keys *keys)
{
    struct udp_comms *self = cast_comms(comms);
    if (self->net.peers.seal == nullptr) {
        return RAFT_INVALID;
    }

    raft_seal_change_keys(self->net.peers.seal, keys);
    greet_nodes(self);
    return RAFT_OK;
}

static void forget_node(struct raft_comms *comms, raft_id id)
{
    struct udp_comms *self = cast_comms(comms);
    raft_peers_forget(&self->net.peers, id);
    raft_bulk_forget(self->bulk, id);
}

static void copy_counters(const struct raft_comms *comms, struct raft_comms_counters *counters)
{
    *counters = ((const struct udp_comms *)comms)->net.peers.counters;
}

static void destroy_comms(struct raft_comms *comms)
{
    struct udp_comms *self = cast_comms(comms);
    raft_file_close(&self->fd);
    raft_bulk_destroy(&self->bulk);
    raft_network_finish(&self->net);
}

static void run_comms(struct raft_comms *comms, raft_time now)
{
    raft_bulk_run(cast_comms(comms)->bulk, now);
}

static raft_time find_due(const struct raft_comms *comms)
{
    return raft_bulk_due(((const struct udp_comms *)comms)->bulk);
}

static const struct raft_comms_ops udp_ops = {
    .version = RAFT_COMMS_VERSION,
    .start = start_comms,
    .send = send_packet,
    .spoil = send_damaged_packet,
    .introduce = raft_network_introduce,
    .forget = forget_node,
    .counters = copy_counters,
    .fd = raft_comms_udp_fd,
    .read = raft_comms_udp_read,
    .stop = raft_network_stop,
    .destroy = destroy_comms,
    .run = run_comms,
    .due = find_due,
    .change_keys = change_keys,
};

/* A report tells which of our fragments have arrived. Returns true if a fragment completes a
 * packet; *body is then the body of the whole packet. */
static bool receive_fragment_or_report(struct udp_comms *self,
                                       const struct raft_datagram_header *header,
                                       const union raft_socket_address *source,
                                       struct raft_span *body)
{
    struct raft_node_address from = {.id = header->from, .address = *source};
    if (header->from == 0) {
        from.ours = self->net.peers.verdict.from.ours;
        from.theirs = self->net.peers.verdict.from.theirs;
    }

    if (header->type == RAFT_DATAGRAM_REPORT) {
        raft_bulk_report(self->bulk, &from, *body);
        return false;
    }

    enum raft_bulk_taken taken = raft_bulk_take(self->bulk, &from, header, body);
    if (taken == RAFT_BULK_MALFORMED) {
        self->net.peers.counters.dropped[RAFT_DROP_BODY]++;
    }
    if (taken == RAFT_BULK_FULL) {
        self->net.peers.counters.dropped[RAFT_DROP_FULL]++;
    }

    return taken == RAFT_BULK_WHOLE;
}

/* Processes a verified datagram, and gives the receiver the packet that it completes. */
static void receive_body(struct udp_comms *self, const struct raft_datagram_header *header,
                         const union raft_socket_address *source, struct raft_span body)
{
    struct raft_packet packet;
    bool is_whole = header->fragments == 1 && header->type != RAFT_DATAGRAM_REPORT;
    if ((!is_whole && !receive_fragment_or_report(self, header, source, &body)) ||
        raft_peers_read(&self->net.peers, body, header, &packet) != RAFT_DROP_NONE) {
        return;
    }

    /* Only a client needs an address for the reply. A node is addressed by its id. */
    struct raft_address from = {.bytes = 0};
    if (packet.from == 0) {
        from.bytes = (uint8_t)raft_endpoint_bytes(source);
        memcpy(from.data, source, from.bytes);
        raft_peers_note_pairing(&self->net.peers, &from);
    }

    self->net.peers.counters.received++;
    self->net.receiver(self->net.receiver_context, &packet, &from);
}

void raft_comms_udp_take_part(struct raft_comms *comms, struct raft_span kept)
{
    struct kept_part part;
    memcpy(&part, kept.data, sizeof part);

    const struct raft_span body = {(const uint8_t *)kept.data + sizeof part,
                                   kept.bytes - sizeof part};
    receive_body(cast_comms(comms), &part.header, &part.source, body);
}

void raft_comms_udp_answer(struct raft_comms *comms)
{
    raft_bulk_answer(cast_comms(comms)->bulk);
}

static void receive_datagram(struct udp_comms *self, uint32_t slot)
{
    const struct mmsghdr *message = &self->headers[slot];
    const union raft_socket_address *source = &self->sources[slot];
    struct raft_comms_counters *counters = &self->net.peers.counters;
    struct raft_span datagram = {.data = self->incoming[slot], .bytes = message->msg_len};
    struct raft_datagram_header header;

    if (message->msg_hdr.msg_flags & MSG_TRUNC) {
        counters->dropped[RAFT_DROP_LONG]++;
        return;
    }

    if (raft_peers_check(&self->net.peers, &datagram, source, &header) != RAFT_DROP_NONE) {
        return;
    }

    enum raft_drop drop = raft_peers_verify(&self->net.peers, datagram, &header);
    raft_id evicted =
        drop == RAFT_DROP_NONE ? raft_peers_follow(&self->net.peers, &header, source) : 0;
    if (evicted != 0) {
        forget_node(&self->net.base, evicted);
    }

    /* A refused datagram may need an answer too: the greeting that begins a pairing (seal.h). */
    size_t answer_bytes =
        raft_sealed_answer(self->net.peers.seal, &header, self->net.peers.incarnation,
                           &self->net.peers.verdict, self->outgoing);
    if (answer_bytes > 0) {
        send_outgoing(self, answer_bytes, &(struct raft_node_address){.address = *source});
    }

    if (drop != RAFT_DROP_NONE || header.type == RAFT_DATAGRAM_GREETING) {
        return;
    }

    struct raft_span body = raft_datagram_body(datagram);
    counters->bytes_received += message->msg_len;

    const struct raft_shaper *shaper = self->net.peers.shaper;
    raft_time due =
        shaper != nullptr ? raft_datagram_take_due(&header, RAFT_DATAGRAM_TIMED_PART, &body) : 0;
    if (due == 0) {
        receive_body(self, &header, source, body);
        return;
    }

    const struct kept_part part = {header, *source};
    shaper->keep_part(shaper->context, header.from, due, (struct raft_span){&part, sizeof part},
                      body);
}

static uint32_t receive_batch(struct udp_comms *self, uint32_t wanted)
{
    for (uint32_t i = 0; i < wanted; i++) {
        self->vectors[i] =
            (struct iovec){.iov_base = self->incoming[i], .iov_len = sizeof self->incoming[i]};
        self->headers[i].msg_hdr = (struct msghdr){
            .msg_name = &self->sources[i],
            .msg_namelen = sizeof self->sources[i],
            .msg_iov = &self->vectors[i],
            .msg_iovlen = 1,
        };
    }

    int received;
    do { /* ECONNREFUSED belongs to an earlier send */
        received = recvmmsg(self->fd, self->headers, wanted, MSG_DONTWAIT, nullptr);
    } while (received < 0 && (errno == EINTR || errno == ECONNREFUSED));
    return received < 0 ? 0 : (uint32_t)received;
}

/* Returns whether more may wait. */
static bool read_datagrams(struct udp_comms *self, uint32_t budget)
{
    while (budget > 0 && self->net.receiver != nullptr) {
        uint32_t wanted = budget < BATCH ? budget : BATCH;
        uint32_t received = receive_batch(self, wanted);
        for (uint32_t i = 0; i < received && self->net.receiver != nullptr; i++) {
            raft_family_unmap(&self->sources[i]);
            receive_datagram(self, i);
        }
        raft_bulk_answer(self->bulk);

        if (received < wanted) {
            return false;
        }
        budget -= received;
    }

    return self->net.receiver != nullptr;
}

/* Empties the socket's queue of errors, and gives a hint for each refusal by the port of a node. */
static void read_errors(struct udp_comms *self)
{
    const struct raft_peers *peers = &self->net.peers;
    struct raft_socket_error error;
    for (int i = 0; i < ERRORS_MAX && raft_comms_socket_take_error(self->fd, &error); i++) {
        for (uint32_t k = 0; error.number == ECONNREFUSED && k < peers->count; k++) {
            if (raft_endpoint_equals(&peers->nodes[k].address, &error.target)) {
                raft_network_hint(&self->net, peers->nodes[k].id, RAFT_HINT_REFUSED);
            }
        }
    }
}

bool raft_comms_udp_read(struct raft_comms *comms, uint32_t budget)
{
    struct udp_comms *self = cast_comms(comms);
    bool has_more = read_datagrams(self, budget);
    if (self->net.gives_hints) { /* A hint follows the last datagrams of its node. */
        read_errors(self);
    }
    return has_more;
}

int raft_comms_udp_fd(const struct raft_comms *comms)
{
    ASSERT(comms->ops == &udp_ops);
    return ((const struct udp_comms *)comms)->fd;
}

/* A node uses its own endpoint, a client any free port of the same loopback. */
static union raft_socket_address choose_address(const struct udp_comms *self)
{
    const struct raft_peers *peers = &self->net.peers;
    if (peers->self != 0) {
        return raft_peers_find(peers, peers->self)->address;
    }

    union raft_socket_address address = {.any.sa_family = peers->nodes[0].address.any.sa_family};
    if (address.any.sa_family == AF_INET) {
        address.v4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    } else {
        address.v6.sin6_addr = in6addr_loopback;
    }

    return address;
}

static enum raft_error open_socket(struct raft_network *network,
                                   const struct raft_comms_udp_options *options, char *message,
                                   size_t message_bytes)
{
    struct udp_comms *self = cast_comms(&network->base);
    union raft_socket_address address = choose_address(self);
    const struct raft_bulk_options bulk = {
        .context = self, .seed = (uint32_t)options->incarnation, .send = send_part};
    self->bulk = raft_bulk_create(&bulk);
    self->fd = -1;

    if (options->socket == 0) { /* No socket was inherited. */
        return raft_comms_socket_bind(&address, &self->fd, message, message_bytes);
    }

    enum raft_error error =
        raft_comms_socket_take(options->socket, &address, message, message_bytes);
    self->fd = error == RAFT_OK ? options->socket : -1;
    return error;
}

enum raft_error raft_comms_udp_open(const struct raft_comms_udp_options *options,
                                    struct raft_comms **comms, char *message, size_t message_bytes)
{
    static const struct raft_network_adapter adapter = {&udp_ops, sizeof(struct udp_comms),
                                                        open_socket};
    return raft_network_open(&adapter, options, comms, message, message_bytes);
}
