/* SPDX-License-Identifier: MIT
 *
 * Comms over TCP, for networks that drop or limit UDP.
 *
 * A node sends on the connections that it has opened, its "links" (tcp_links.h), and receives on
 * the "inbound" connections that it has accepted (tcp_listener.h). Replies to a client go back on
 * its inbound connection. So do messages to a node that has no connected link, for example because
 * its address is unknown or has changed. With a key, peers first exchange greetings: the handshake
 * of seal.h.
 *
 * All descriptors are in one epoll descriptor, which the host's loop watches. The timer in it wakes
 * the loop in three cases: a read has left datagrams in memory, a send has left a hint, or it is
 * time to accept connections again after the system refused to.
 *
 * A read serves the connections in rounds, so that a connection with thousands of datagrams does
 * not delay the others.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/file.h"
#include "base/units.h"
#include "comms/endpoint.h"
#include "comms/family.h"
#include "comms/network.h"
#include "comms/tcp_links.h"
#include "comms/tcp_listener.h"

enum {
    EVENTS_MAX = 64,
    ROUNDS_MAX = 16,         /* of events in one read */
    DATAGRAMS_PER_ROUND = 16 /* datagrams of one connection in each round */
};

/* What an event of epoll belongs to. Lower tags are those of the links. */
enum {
    TAG_LISTENER = RAFT_TCP_LINK_TAGS,
    TAG_INBOUND = TAG_LISTENER + 1,
    TAG_TIMER = TAG_INBOUND + RAFT_TCP_INBOUND_MAX
};

struct tcp_comms {
    struct raft_network net;
    struct raft_stream_counts counts;
    struct raft_tcp_links links;
    struct raft_tcp_listener listener;
    int epoll;
    int timer;
    bool is_timer_set;
    uint32_t next_slot; /* slot in the listener's list that is served first */
    bool has_greeted;   /* greet_nodes() has run */
    uint8_t outgoing[RAFT_PACKET_BYTES_MAX + RAFT_SEAL_BYTES];
    uint8_t incoming[RAFT_STREAM_FRAME_MAX]; /* from a link */
};

static void set_timer(struct tcp_comms *self);

static struct tcp_comms *cast_comms(struct raft_comms *comms)
{
    return (struct tcp_comms *)comms;
}

/* -- sending ------------------------------------------------------------------------------------*/

/* Sends self->outgoing on the link to the receiver. If no link is connected, also sends it on an
 * inbound connection: `address`, or if that is nullptr, the one that the receiver has used last.
 * bytes = 0 means that the encoding has failed, and counts as a lost packet. */
static void send_outgoing(struct tcp_comms *self, const struct raft_packet *packet,
                          const struct raft_address *address, size_t bytes)
{
    const struct raft_node_address *node = raft_peers_find(&self->net.peers, packet->to);
    const struct raft_span datagram = {.data = self->outgoing, .bytes = bytes};

    bool has_link = bytes > 0 && node != nullptr && node->id != self->net.peers.self;
    if (has_link) {
        raft_tcp_links_send(&self->links, node, packet, datagram);
        if (self->net.gives_hints && self->links.has_hints) {
            set_timer(self);
        }
        if (raft_tcp_links_is_connected(&self->links, node->id)) {
            return;
        }
    }

    const struct raft_node_address *sender = raft_peers_find_sender(&self->net.peers, packet->to);
    struct raft_address last;
    if (address == nullptr && sender != nullptr) {
        last = raft_tcp_listener_find(&self->listener, &sender->address);
        address = &last;
    }

    bool is_sent = bytes > 0 && raft_tcp_listener_send(&self->listener, address, datagram);
    if (!is_sent && !has_link) {
        self->counts.lost++;
    }
}

/* A link has two connections ("lanes"), one for bulk data and one for urgent packets. The type of a
 * packet chooses the lane, so this sends self->outgoing as if it were a vote request. */
static void send_urgent(struct tcp_comms *self, raft_id to, const struct raft_address *address,
                        size_t bytes)
{
    const struct raft_packet vote = {
        .kind = RAFT_PACKET_MESSAGE, .to = to, .message.type = RAFT_MESSAGE_VOTE};
    send_outgoing(self, &vote, address, bytes);
}

/* Writes a packet to self->outgoing. Returns its size, or 0 if that is impossible. */
static size_t encode_outgoing(struct tcp_comms *self, const struct raft_packet *packet,
                              const struct raft_address *address)
{
    struct raft_node_address to = {.id = packet->to};
    size_t bytes = 0;
    if (packet->to == 0 && address != nullptr) { /* Id 0 is a client. */
        raft_peers_find_pairing(address, &to);
    }

    if (self->net.receiver != nullptr) {
        bytes = raft_peers_encode(&self->net.peers, packet, self->outgoing,
                                  RAFT_PACKET_BYTES_MAX - RAFT_DUE_BYTES);
    }

    if (bytes > 0) {
        size_t ahead = raft_tcp_links_backlog(&self->links, packet);
        raft_time due = raft_shaper_time_frame(self->net.peers.shaper, packet->to, ahead + bytes);
        bytes = raft_datagram_add_due(self->outgoing, bytes, RAFT_DATAGRAM_TIMED, due);

        bool is_queued = raft_tcp_links_is_bulk(packet);
        bytes = raft_peers_finish(&self->net.peers, &to, is_queued, self->outgoing, bytes);
    }
    return bytes;
}

static void send_packet(struct raft_comms *comms, const struct raft_packet *packet,
                        const struct raft_address *address)
{
    struct tcp_comms *self = cast_comms(comms);
    if (raft_bulk_is_append(packet) && packet->to != 0 &&
        raft_tcp_links_is_busy(&self->links, packet->to)) {
        /* The entries must wait in the queue, so a heartbeat goes ahead on the urgent lane. */
        struct raft_packet heartbeat = *packet;
        struct raft_bulk_append waiting = raft_tcp_links_waiting(&self->links, packet->to);
        const struct raft_bulk_append entries = raft_bulk_entries(packet);
        raft_bulk_make_heartbeat(&waiting, &heartbeat);
        send_outgoing(self, &heartbeat, nullptr, encode_outgoing(self, &heartbeat, nullptr));

        /* Sending the heartbeat may have changed the queue. */
        waiting = raft_tcp_links_waiting(&self->links, packet->to);

        /* A heartbeat has just been sent, and entries that are queued already are not queued
         * again. */
        if (packet->message.append.count == 0 || raft_bulk_contains(&waiting, &entries)) {
            return;
        }
    }

    send_outgoing(self, packet, packet->to == 0 ? address : nullptr,
                  encode_outgoing(self, packet, address));
}

/* Sends the packet with some flipped bits, for a link that corrupts. */
static void spoil_packet(struct raft_comms *comms, const struct raft_packet *packet,
                         uint64_t random_bits)
{
    struct tcp_comms *self = cast_comms(comms);
    size_t bytes = encode_outgoing(self, packet, nullptr);
    if (bytes > 0) {
        uint64_t first_bit = (random_bits >> 8) % (8 * bytes);
        uint64_t flips = 1 + (random_bits & UINT8_MAX) % RAFT_DATAGRAM_FLIPS_MAX;
        raft_datagram_damage(self->outgoing, bytes, first_bit, flips);
    }

    send_outgoing(self, packet, nullptr, bytes);
}

/* -- nodes and counters -------------------------------------------------------------------------*/

static void forget_node(struct raft_comms *comms, raft_id id)
{
    struct tcp_comms *self = cast_comms(comms);
    raft_peers_forget(&self->net.peers, id);
    raft_tcp_links_forget(&self->links, id);
}

static void copy_counters(const struct raft_comms *comms, struct raft_comms_counters *counters)
{
    const struct tcp_comms *self = (const struct tcp_comms *)comms;
    *counters = self->net.peers.counters;
    counters->sent = self->counts.sent;
    counters->bytes_sent = self->counts.bytes_sent;
    counters->dropped[RAFT_DROP_SEND] = self->counts.lost;

    raft_peers_note_refusal(counters, self->counts.refusal);
    bool does_errno_count = counters->refused != 0; /* Only some errors count as refusals. */
    counters->refused = does_errno_count ? self->counts.refused : 0;
}

/* -- receiving ----------------------------------------------------------------------------------*/

static struct raft_address make_reply_address(const struct tcp_comms *self,
                                              const struct raft_tcp_inbound *inbound)
{
    struct raft_address address = raft_tcp_listener_address(&self->listener, inbound);
    raft_peers_note_pairing(&self->net.peers, &address);
    return address;
}

/* Verifies a datagram, and answers a greeting (seal.h). Returns whether it holds a packet. */
static bool verify_datagram(struct tcp_comms *self, const struct raft_tcp_inbound *inbound,
                            struct raft_span datagram, const struct raft_datagram_header *header)
{
    enum raft_drop drop = raft_peers_verify(&self->net.peers, datagram, header);
    if (inbound != nullptr && drop == RAFT_DROP_NONE) {
        /* Remembers the sender's address. An evicted sender needs no cleanup here. */
        (void)raft_peers_follow(&self->net.peers, header, &inbound->source);
    }

    size_t bytes = raft_sealed_answer(self->net.peers.seal, header, self->net.peers.incarnation,
                                      &self->net.peers.verdict, self->outgoing);
    if (bytes > 0) {
        const struct raft_node_address *node = raft_peers_find(&self->net.peers, header->from);
        struct raft_address reply_address = {.bytes = 0};
        if (inbound != nullptr &&
            (node == nullptr || !raft_endpoint_has_host(&node->address, &inbound->source))) {
            /* The node is unknown or has moved: its old address may belong to another node. */
            reply_address = make_reply_address(self, inbound);
        } else if (header->from != 0) {
            raft_tcp_links_reset_backoff(&self->links, header->from);
        }
        send_urgent(self, header->from, &reply_address, bytes);
    }

    return drop == RAFT_DROP_NONE && header->type != RAFT_DATAGRAM_GREETING;
}

/* With a key, connects to all nodes and sends one greeting for each key. A later vote request then
 * does not have to wait for a connection and a handshake. */
static void greet_nodes(struct tcp_comms *self)
{
    self->has_greeted = true;
    for (uint32_t i = 0; i < self->net.peers.count; i++) {
        const struct raft_node_address node = self->net.peers.nodes[i];
        for (uint32_t key = 0; key < RAFT_KEYS_MAX; key++) {
            size_t bytes = raft_peers_greet(&self->net.peers, &node, key, self->outgoing);
            if (bytes > 0) {
                send_urgent(self, node.id, nullptr, bytes);
            }
        }
    }
}

static enum raft_error change_keys(struct raft_comms *comms, const struct raft_keys *keys)
{
    struct tcp_comms *self = cast_comms(comms);
    if (self->net.peers.seal == nullptr) {
        return RAFT_INVALID;
    }

    raft_seal_change_keys(self->net.peers.seal, keys);
    greet_nodes(self);
    return RAFT_OK;
}

/* Checks a datagram and passes its packet to the receiver. inbound is nullptr if it came on a link,
 * which no client uses. Returns false only for an intact datagram that is addressed to another node
 * or cluster, for example to a former owner of this address. */
static bool receive_datagram(struct tcp_comms *self, struct raft_tcp_inbound *inbound,
                             const union raft_socket_address *source, struct raft_span datagram)
{
    struct raft_datagram_header header;
    struct raft_packet packet;
    struct raft_address from = {.bytes = 0};
    size_t bytes = datagram.bytes;

    enum raft_drop drop = raft_peers_check(&self->net.peers, &datagram, source, &header);
    if (drop != RAFT_DROP_NONE || (inbound == nullptr && header.from == 0) ||
        !verify_datagram(self, inbound, datagram, &header) ||
        raft_peers_read(&self->net.peers, raft_datagram_body(datagram), &header, &packet) !=
            RAFT_DROP_NONE) {
        bool is_misaddressed = drop == RAFT_DROP_RECEIVER || drop == RAFT_DROP_CLUSTER;
        return !(is_misaddressed && raft_datagram_verify(datagram) == RAFT_DROP_NONE);
    }

    bool is_newly_proven = inbound != nullptr && raft_tcp_listener_prove(&self->listener, inbound);
    if (packet.from == 0) {
        from = make_reply_address(self, inbound);
    } else if (is_newly_proven) {
        raft_tcp_links_reset_backoff(&self->links, packet.from);
    }

    if (packet.from != 0 && !self->has_greeted) {
        greet_nodes(self);
    }

    self->net.peers.counters.received++;
    self->net.peers.counters.bytes_received += bytes;
    self->net.receiver(self->net.receiver_context, &packet, &from);
    return true;
}

/* Delivers the buffered datagrams of a connection, up to the budget and DATAGRAMS_PER_ROUND.
 * Returns false if the connection must be closed. */
static bool deliver_buffered(struct tcp_comms *self, struct raft_tcp_inbound *inbound,
                             uint32_t *budget)
{
    struct raft_span datagram;
    enum raft_stream_next next = RAFT_STREAM_DATAGRAM;
    uint32_t budget_after_share = *budget > DATAGRAMS_PER_ROUND ? *budget - DATAGRAMS_PER_ROUND : 0;
    while (*budget > budget_after_share && self->net.receiver != nullptr &&
           next == RAFT_STREAM_DATAGRAM) {
        next = raft_stream_next(&inbound->stream, &datagram);
        if (next == RAFT_STREAM_DATAGRAM) {
            (*budget)--;
            if (!receive_datagram(self, inbound, &inbound->source, datagram) &&
                !inbound->is_proven) {
                /* Closing makes the sender use the connection that the intended node opened. */
                return false;
            }
        }
    }

    raft_tcp_listener_set_buffered(&self->listener, inbound, next == RAFT_STREAM_DATAGRAM);
    if (next == RAFT_STREAM_TOO_LONG) {
        self->net.peers.counters.dropped[RAFT_DROP_LONG]++;
    }
    return next != RAFT_STREAM_TOO_LONG;
}

/* Decides from the beginning of a datagram whether to wait for the rest. Until a connection has
 * brought a valid packet (is_proven), the header must be valid. */
static bool is_header_acceptable(struct tcp_comms *self, const struct raft_tcp_inbound *inbound)
{
    struct raft_span datagram;
    struct raft_datagram_header header;
    return inbound->is_proven ||
           !raft_stream_peek(&inbound->stream, RAFT_HEADER_BYTES, &datagram) ||
           raft_peers_check(&self->net.peers, &datagram, &inbound->source, &header) ==
               RAFT_DROP_NONE;
}

/* Returns whether more may have arrived. */
static bool read_inbound(struct tcp_comms *self, struct raft_tcp_inbound *inbound, uint32_t *budget)
{
    /* New bytes are read only after read_buffered() has delivered the earlier datagrams. */
    if (inbound->has_buffered) {
        return false;
    }

    enum raft_stream_state state = raft_stream_fill(&inbound->stream);
    bool may_stay_open = deliver_buffered(self, inbound, budget) &&
                         (inbound->has_buffered || is_header_acceptable(self, inbound));

    /* An ended connection stays until its buffer is empty; epoll reports the end again. */
    if (!may_stay_open || (state == RAFT_STREAM_ENDED && !inbound->has_buffered)) {
        raft_tcp_listener_drop(&self->listener, inbound);
    }

    return state == RAFT_STREAM_MORE;
}

/* Processes all datagrams of one read, because epoll does not report those left in memory. */
static void read_link(struct tcp_comms *self, uint32_t tag, uint32_t *budget)
{
    union raft_socket_address source;
    size_t bytes;
    while ((bytes = raft_tcp_links_take(&self->links, tag, self->incoming, &source)) > 0) {
        if (self->net.receiver != nullptr) {
            (void)receive_datagram(self, nullptr, &source,
                                   (struct raft_span){self->incoming, bytes});
        }
        if (*budget > 0) {
            (*budget)--;
        }
    }
}

/* Returns whether there may be more events at once. */
static bool handle_event(struct tcp_comms *self, const struct epoll_event *event, uint32_t *budget)
{
    uint32_t tag = event->data.u32;
    if (tag < TAG_LISTENER) {
        raft_tcp_links_run(&self->links, tag, event->events);
        read_link(self, tag, budget);
        return false;
    }

    if (tag == TAG_TIMER) {
        uint64_t times;
        (void)!read(self->timer, &times, sizeof times); /* read_comms() does what is due. */
        return false;
    }

    struct raft_tcp_inbound *inbound = tag == TAG_LISTENER
                                           ? raft_tcp_listener_accept(&self->listener)
                                           : &self->listener.list[tag - TAG_INBOUND];

    /* The descriptor is checked each time, because an earlier event or the flush may have closed
     * the connection. */
    if (inbound != nullptr && inbound->stream.fd >= 0 && (event->events & EPOLLOUT) != 0) {
        raft_tcp_listener_flush(&self->listener, inbound);
    }

    bool has_more = tag == TAG_LISTENER && inbound != nullptr;
    if (inbound != nullptr && inbound->stream.fd >= 0 &&
        (event->events & ~(uint32_t)EPOLLOUT) != 0) {
        has_more |= read_inbound(self, inbound, budget);
    }
    return has_more;
}

/* The timer expires at once if datagrams or hints are left, else when the listener resumes. */
static void set_timer(struct tcp_comms *self)
{
    struct itimerspec due = {.it_value = {0}};
    bool is_paused = self->listener.resumes_ms != 0;
    bool has_input = self->listener.buffered_count > 0 || self->links.has_hints;

    if (has_input) {
        due.it_value.tv_nsec = 1;
    } else if (is_paused) {
        due.it_value.tv_nsec = RAFT_TCP_ACCEPT_PAUSE_MS * 1000000L;
    }

    if (self->is_timer_set || has_input || is_paused) {
        (void)timerfd_settime(self->timer, 0, &due, nullptr); /* These values are valid. */
    }
    self->is_timer_set = has_input || is_paused;
}

static void read_buffered(struct tcp_comms *self, uint32_t *budget)
{
    for (uint32_t i = 0;
         self->listener.buffered_count > 0 && *budget > 0 && i < RAFT_TCP_INBOUND_MAX; i++) {
        struct raft_tcp_inbound *inbound = &self->listener.list[self->next_slot];
        self->next_slot = (self->next_slot + 1) % RAFT_TCP_INBOUND_MAX;
        if (inbound->has_buffered && !deliver_buffered(self, inbound, budget)) {
            raft_tcp_listener_drop(&self->listener, inbound);
        }
    }
}

static void give_hints(struct tcp_comms *self)
{
    enum raft_hint hint = RAFT_HINT_DISCONNECTED;
    raft_id node;
    while ((node = raft_tcp_links_take_hint(&self->links, &hint)) != 0) {
        raft_network_hint(&self->net, node, hint);
    }
}

static bool read_comms(struct raft_comms *comms, uint32_t budget)
{
    struct tcp_comms *self = cast_comms(comms);
    struct epoll_event events[EVENTS_MAX];
    bool has_more = true;
    if (self->net.receiver == nullptr) {
        return false;
    }

    raft_tcp_listener_resume(&self->listener);
    for (int round = 0;
         (has_more || self->listener.buffered_count > 0) && round < ROUNDS_MAX && budget > 0;
         round++) {
        int count = epoll_wait(self->epoll, events, EVENTS_MAX, 0);
        has_more = count == EVENTS_MAX;
        for (int i = 0; i < count && budget > 0 && self->net.receiver != nullptr; i++) {
            has_more |= handle_event(self, &events[i], &budget);
        }
        read_buffered(self, &budget);
    }

    give_hints(self);
    set_timer(self);
    return budget == 0 && self->net.receiver != nullptr;
}

static int get_fd(const struct raft_comms *comms)
{
    return ((const struct tcp_comms *)comms)->epoll;
}

/* -- opening and closing ------------------------------------------------------------------------*/

static void destroy_comms(struct raft_comms *comms)
{
    struct tcp_comms *self = cast_comms(comms);
    raft_tcp_links_finish(&self->links);
    raft_tcp_listener_finish(&self->listener);
    raft_file_close(&self->timer);
    raft_file_close(&self->epoll);
    raft_network_finish(&self->net);
}

/* The shaper reads the same clock, so the time is not passed on. */
static void run_comms(struct raft_comms *comms, raft_time)
{
    struct tcp_comms *self = cast_comms(comms);
    raft_tcp_links_pace(&self->links);

    if (self->net.gives_hints && self->links.has_hints) {
        set_timer(self);
    }
}

static raft_time find_due(const struct raft_comms *comms)
{
    return raft_tcp_links_due(&((const struct tcp_comms *)comms)->links);
}

static const struct raft_comms_ops tcp_ops = {
    .version = RAFT_COMMS_VERSION,
    .start = raft_network_start,
    .send = send_packet,
    .spoil = spoil_packet,
    .introduce = raft_network_introduce,
    .forget = forget_node,
    .counters = copy_counters,
    .fd = get_fd,
    .read = read_comms,
    .stop = raft_network_stop,
    .destroy = destroy_comms,
    .run = run_comms,
    .due = find_due,
    .change_keys = change_keys,
};

/* Opens the descriptor that watches all others. */
static bool open_epoll(struct tcp_comms *self)
{
    struct epoll_event event = {.events = EPOLLIN, .data.u32 = TAG_TIMER};
    self->epoll = epoll_create1(EPOLL_CLOEXEC);
    self->timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
    self->links.epoll = self->epoll;
    return self->epoll >= 0 && self->timer >= 0 &&
           epoll_ctl(self->epoll, EPOLL_CTL_ADD, self->timer, &event) == 0 &&
           raft_tcp_listener_watch(&self->listener, self->epoll, TAG_LISTENER);
}

static enum raft_error open_sockets(struct raft_network *network,
                                    const struct raft_comms_udp_options *options, char *message,
                                    size_t message_bytes)
{
    struct tcp_comms *self = cast_comms(&network->base);
    self->epoll = self->timer = -1;
    raft_tcp_links_init(&self->links, &network->peers, &self->counts);
    raft_tcp_listener_init(&self->listener, &self->counts);
    network->peers.any_port = true;

    const struct raft_node_address *node = raft_peers_find(&network->peers, options->self);
    if (node == nullptr) {
        snprintf(message, message_bytes, "comms: the TCP adapter can be used only by nodes");
        return RAFT_INVALID;
    }

    if (!raft_family_is_any(&node->address)) {
        raft_peers_set_source(&network->peers, node->address.any.sa_family, &node->address);
    }

    enum raft_error error =
        raft_stream_listen(&node->address, &self->listener.fd, message, message_bytes);
    if (error == RAFT_OK && !open_epoll(self)) {
        error = raft_error_of_errno(errno);
        snprintf(message, message_bytes, "comms: cannot watch the sockets: %s", strerror(errno));
    }
    return error;
}

enum raft_error raft_comms_tcp_open(const struct raft_comms_udp_options *options,
                                    struct raft_comms **comms, char *message, size_t message_bytes)
{
    static const struct raft_network_adapter adapter = {&tcp_ops, sizeof(struct tcp_comms),
                                                        open_sockets};
    return raft_network_open(&adapter, options, comms, message, message_bytes);
}

void raft_comms_tcp_set_timing(struct raft_comms *comms, raft_time election_timeout)
{
    if (comms->ops == &tcp_ops) {
        cast_comms(comms)->counts.trip_ms_max = (uint32_t)(election_timeout / US_PER_MS);
    }
}

bool raft_comms_tcp_must_connect(struct raft_comms *comms, raft_id to)
{
    struct tcp_comms *self = cast_comms(comms);
    if (comms->ops != &tcp_ops || raft_tcp_links_is_connected(&self->links, to)) {
        return false;
    }

    /* send_outgoing() also uses a connection that the other node has opened. */
    const struct raft_node_address *sender = raft_peers_find_sender(&self->net.peers, to);
    return sender == nullptr ||
           raft_tcp_listener_find(&self->listener, &sender->address).bytes == 0;
}
