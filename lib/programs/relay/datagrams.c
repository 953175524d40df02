/* SPDX-License-Identifier: MIT
 *
 * Carries UDP. The sender's relay applies the faults, and keeps a datagram with a copy of its
 * socket until it may leave. If the receiver is frozen, the sender sends it an "offer": a note that
 * describes the datagram. The offer waits at the receiver's gate, and is answered with TAKE or
 * DROP. The receiver never has the socket, so no port stays open after its node was killed. On a
 * delayed link the datagram waits at the receiver instead, if that is possible (arrivals.c).
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "relay/internal.h"

enum {
    WAITING_MAX = 1024,   /* datagrams for one node */
    OFFERS_MAX = 64,      /* open offers to one node, so that all answers fit the relays' socket */
    OVERTAKE_US = 100000, /* how long a reordered datagram waits for a later one */
    RETRY_NS = 1000000,   /* for a datagram that has just met a thin link */
    READS_MAX = 256       /* datagrams that one call of read_proxy() reads */
};

struct raft_relay_datagram {
    struct raft_relay_datagram *next;
    struct raft_relay_target to;
    int fd;
    uint64_t id;
    uint64_t shown_id; /* for decoders; a duplicate has the same one */
    raft_time sent;
    uint64_t jitter_draw; /* a random number that chooses its jitter */
    bool is_reordered;
    bool is_offered;
    bool has_left;   /* it has waited for the bandwidth here, until `sent` */
    uint64_t keeper; /* the process to which it was handed over (shm/keepers.h); 0 = none */
    size_t bytes;
    size_t control_bytes;
    char data[]; /* then the control messages of sendmsg() */
};

struct offer {
    struct raft_gate_input input;
    struct raft_relay *relay;
    struct raft_relay_note note;
};

/* -- the sender -------------------------------------------------------------------------------- */

static int send_to(int fd, const struct raft_shm_port *to, struct msghdr message)
{
    struct raft_relay_name name = raft_relay_make_name(fd, to);
    message.msg_name = &name.any;
    message.msg_namelen = name.bytes;
    return sendmsg(fd, &message, message.msg_flags | MSG_DONTWAIT | MSG_NOSIGNAL) < 0 ? -errno : 0;
}

static void transmit(struct raft_relay *relay, struct raft_relay_datagram *datagram)
{
    const struct msghdr message = {.msg_iov = &(struct iovec){datagram->data, datagram->bytes},
                                   .msg_iovlen = 1,
                                   .msg_control = datagram->data + datagram->bytes,
                                   .msg_controllen = datagram->control_bytes};

    raft_relay_send_copy(relay, &datagram->to, datagram->shown_id, *message.msg_iov);

    /* After any error it is lost. ENETUNREACH is permanent: ::1 cannot reach 127.0.0.1. */
    if (!raft_relay_has_moved(relay, &datagram->to) &&
        send_to(datagram->fd, &datagram->to.port, message) == -ENETUNREACH) {
        raft_relay_report(relay, RAFT_RELAY_FAMILY,
                          "datagrams to n%u are lost: bind both UDP sockets to ::1, or use IPv4",
                          datagram->to.node);
    }

    relay->newest_sent[datagram->to.slot] = datagram->id;
}

static void remove_datagram(struct raft_relay_datagram **at)
{
    struct raft_relay_datagram *datagram = *at;
    *at = datagram->next;
    close(datagram->fd);
    free(datagram);
}

static bool draw_fault(struct raft_relay *relay, const struct raft_link *link,
                       enum raft_link_quality fault)
{
    return raft_random_below(&relay->random, RAFT_LINK_SHARE_MAX) < link->quality[fault];
}

static void queue_copy(struct raft_relay *relay, int fd, const struct raft_relay_target *to,
                       const struct msghdr *message, uint64_t shown_id, bool is_reordered)
{
    struct raft_relay_datagram **end = &relay->datagrams;
    uint32_t count = 0;
    for (; *end != nullptr; end = &(*end)->next) {
        if ((*end)->to.slot == to->slot) {
            count++;
        }
    }

    int copy = count < WAITING_MAX ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;
    if (copy < 0) {
        raft_shm_relay_drop(relay->options.shm, relay->options.slot);
        raft_relay_report(relay, RAFT_RELAY_FULL, "datagrams to n%u are lost: %u wait already",
                          to->node, count);
        return;
    }

    size_t bytes = message->msg_iov->iov_len;
    *end = raft_malloc(sizeof **end + bytes + message->msg_controllen);
    **end = (struct raft_relay_datagram){.to = *to,
                                         .fd = copy,
                                         .id = ++relay->id,
                                         .shown_id = shown_id,
                                         .sent = relay->now,
                                         .jitter_draw = raft_random_next(&relay->random),
                                         .is_reordered = is_reordered,
                                         .bytes = bytes,
                                         .control_bytes = message->msg_controllen};
    memcpy((*end)->data, message->msg_iov->iov_base, bytes);
    if (message->msg_controllen > 0) {
        memcpy((*end)->data + bytes, message->msg_control, message->msg_controllen);
    }
}

/* Is the last queued datagram for this peer waiting for a later one? */
static bool awaits_overtaking(const struct raft_relay *relay, uint32_t slot)
{
    bool is_reordered = false;
    for (const struct raft_relay_datagram *at = relay->datagrams; at != nullptr; at = at->next) {
        if (at->to.slot == slot) {
            is_reordered = at->is_reordered && relay->newest_sent[slot] < at->id;
        }
    }
    return is_reordered;
}

/* Applies the faults and queues the datagram. A corrupt one is lost: its checksum would fail. */
static void send_to_peer(struct raft_relay *relay, int fd, const struct raft_relay_target *to,
                         const struct msghdr *message)
{
    uint64_t id = ++relay->id;
    raft_relay_show_datagram(
        relay, to, id, (struct raft_span){message->msg_iov->iov_base, message->msg_iov->iov_len});

    bool is_cut = raft_relay_is_cut(relay, relay->options.slot, to->slot);
    struct raft_link link = raft_relay_find_link(relay, relay->options.slot, to->slot);
    if (is_cut || draw_fault(relay, &link, RAFT_LINK_LOSS) ||
        draw_fault(relay, &link, RAFT_LINK_CORRUPT)) {
        return;
    }

    for (int copies = draw_fault(relay, &link, RAFT_LINK_DUP) ? 2 : 1; copies > 0; copies--) {
        /* If consecutive datagrams were all held back, they would keep their order. */
        bool is_reordered =
            draw_fault(relay, &link, RAFT_LINK_REORDER) && !awaits_overtaking(relay, to->slot);
        queue_copy(relay, fd, to, message, id, is_reordered);
    }

    raft_relay_run_datagrams(relay); /* at once: the program may close its socket next */
}

int raft_relay_send_datagram(struct raft_relay *relay, int fd, const struct raft_shm_port *port,
                             const struct msghdr *message)
{
    struct raft_relay_target to = raft_relay_find_owner(relay, port);
    if (raft_relay_is_peer(relay, &to)) {
        send_to_peer(relay, fd, &to, message);
        return 0;
    }

    raft_relay_note_unanswered(relay, &to);
    int result = send_to(fd, &to.port, *message);
    to = raft_relay_find_owner(relay, port); /* A peer may have opened the port meanwhile. */
    if (raft_relay_is_peer(relay, &to) && raft_relay_is_cut(relay, relay->options.slot, to.slot)) {
        raft_relay_report(relay, RAFT_RELAY_EARLY,
                          "one datagram may have passed the cut: n%u opened port %u at that moment",
                          to.node, port->port);
    }
    return result;
}

static bool can_hand_over(const struct raft_relay *relay,
                          const struct raft_relay_datagram *datagram)
{
    const struct raft_shm_port source = raft_relay_own_port(datagram->fd, RAFT_SHM_UDP);
    return raft_shm_keeper_find(relay->options.shm, datagram->to.slot) != 0 &&
           datagram->control_bytes == 0 && raft_relay_can_imitate(&source, &datagram->to.port);
}

/* Gives a datagram to the relay of its receiver. It stays here too, in case that relay ends. */
static void hand_over(struct raft_relay *relay, struct raft_relay_datagram *datagram)
{
    uint64_t keeper = raft_shm_keeper_find(relay->options.shm, datagram->to.slot);
    if (!can_hand_over(relay, datagram)) {
        return;
    }

    /* The delay of a reordered datagram begins after that of the one which overtakes it. */
    const struct raft_relay_note note = {
        .kind = RAFT_RELAY_DELAYED,
        .id = datagram->shown_id,
        .transit = {.source = raft_relay_own_port(datagram->fd, RAFT_SHM_UDP),
                    .sent = datagram->is_reordered ? relay->now : datagram->sent,
                    .jitter_draw = datagram->jitter_draw}};
    if (!raft_relay_send_bytes(relay, &datagram->to, note,
                               (struct iovec){datagram->data, datagram->bytes})) {
        return;
    }

    uint64_t *newest = &relay->newest_sent[datagram->to.slot];
    *newest = MAX(*newest, datagram->id);
    datagram->keeper = keeper;
    datagram->sent = note.transit.sent;
    datagram->is_reordered = false;
}

/* Returns whether a due datagram was handed over, and must not be sent again. */
static bool is_kept(const struct raft_relay *relay, const struct raft_relay_datagram *datagram)
{
    if (datagram->keeper == 0) {
        return false;
    }

    /* While this relay was paused, the keeper may have delivered it before its end. */
    return relay->was_paused ||
           datagram->keeper == raft_shm_keeper_find(relay->options.shm, datagram->to.slot);
}

/* On a thin link, a datagram that passed an earlier one would also pass the bandwidth. */
static void hand_over_in_order(struct raft_relay *relay, struct raft_relay_datagram *datagram,
                               bool *is_behind)
{
    if (!*is_behind) {
        hand_over(relay, datagram);
    }
    *is_behind = datagram->keeper == 0;
}

/* Applies the bandwidth of a link, if possible at the receiver. Returns whether the datagram stays
 * in the queue. */
static bool enter_thin_link(struct raft_relay *relay, struct raft_relay_datagram *datagram,
                            bool *is_behind)
{
    if (can_hand_over(relay, datagram)) {
        hand_over_in_order(relay, datagram, is_behind);
        return datagram->keeper == 0;
    }

    datagram->has_left = true;
    *is_behind = true;
    return raft_relay_queue_datagram(relay, relay->options.slot, datagram->to.slot, datagram->bytes,
                                     &datagram->sent);
}

/* Drops, sends or offers a datagram if it is due. Returns whether it stays in the queue. While
 * earlier offers to its node are open, it is offered too, so that it does not overtake them. */
static bool run_datagram(struct raft_relay *relay, struct raft_relay_datagram *datagram,
                         uint32_t open_offers, bool *is_behind)
{
    const struct raft_relay_target *to = &datagram->to;
    struct raft_relay_note offer = {
        .kind = RAFT_RELAY_OFFER, .id = datagram->id, .bytes = datagram->bytes};
    if (raft_relay_is_cut(relay, relay->options.slot, to->slot)) {
        return false;
    }

    struct raft_link link = raft_relay_find_link(relay, relay->options.slot, to->slot);

    /* A reordered datagram gets an extra delay, which ends when a later one has been sent. */
    bool awaits_next = datagram->is_reordered && relay->newest_sent[to->slot] < datagram->id;
    if (awaits_next) {
        link.quality[RAFT_LINK_DELAY] += OVERTAKE_US;
    }

    bool may_leave = !awaits_next || relay->now >= datagram->sent + OVERTAKE_US;
    if (link.quality[RAFT_LINK_BANDWIDTH] == 0) { /* It may have been healed. */
        datagram->sent = MIN(datagram->sent, relay->now);
    } else if (may_leave && datagram->keeper == 0 && !datagram->has_left) {
        raft_relay_poll_at(relay, raft_clock_ns() + RETRY_NS);
        return enter_thin_link(relay, datagram, is_behind);
    }

    if (!raft_relay_is_due(relay, &link, datagram->sent, datagram->jitter_draw)) {
        if (datagram->keeper == 0 && datagram->has_left) {
            hand_over_in_order(relay, datagram, is_behind);
        } else if (datagram->keeper == 0 && may_leave) {
            hand_over(relay, datagram);
        }
        return true;
    }

    if (is_kept(relay, datagram)) {
        return false;
    }

    if (open_offers == 0 && !raft_shm_is_gated(relay->options.shm, to->slot)) {
        transmit(relay, datagram);
        return false;
    }

    if (open_offers >= OFFERS_MAX) {
        return true;
    }
    memcpy(offer.preview, datagram->data,
           offer.bytes < sizeof offer.preview ? offer.bytes : sizeof offer.preview);
    datagram->is_offered = raft_relay_send_note(relay, to, offer, nullptr, 0);
    return datagram->is_offered;
}

void raft_relay_run_datagrams(struct raft_relay *relay)
{
    uint32_t offers[RAFT_NODES_MAX] = {0};    /* among the earlier datagrams, by slot */
    bool is_behind[RAFT_NODES_MAX] = {false}; /* an earlier one is not handed over yet */
    for (struct raft_relay_datagram **at = &relay->datagrams; *at != nullptr;) {
        uint32_t slot = (*at)->to.slot;
        if ((*at)->is_offered || run_datagram(relay, *at, offers[slot], &is_behind[slot])) {
            offers[slot] += (*at)->is_offered;
            at = &(*at)->next;
        } else {
            remove_datagram(at);
        }
    }
}

void raft_relay_take_answer(struct raft_relay *relay, const struct raft_relay_note *note)
{
    struct raft_relay_datagram **at = &relay->datagrams;
    while (*at != nullptr && (*at)->id != note->id) {
        at = &(*at)->next;
    }

    if (*at != nullptr && note->kind == RAFT_RELAY_TAKE) {
        transmit(relay, *at);
    }
    if (*at != nullptr) {
        remove_datagram(at);
    }
}

void raft_relay_drop_datagrams(struct raft_relay *relay, uint32_t slot)
{
    for (struct raft_relay_datagram **at = &relay->datagrams; *at != nullptr;) {
        if ((*at)->to.slot == slot) {
            remove_datagram(at);
        } else {
            at = &(*at)->next;
        }
    }
}

/* -- connected sockets ------------------------------------------------------------------------- */

/* Passes on what the program has sent to the proxy, and what the target has answered. */
static void read_proxy(struct raft_relay *relay, struct raft_relay_watch *proxy, uint32_t)
{
    const struct raft_relay_port *own = (struct raft_relay_port *)proxy;
    const struct raft_relay_target program = {.port = own->port, .node = relay->options.self};
    for (int i = 0; i < READS_MAX; i++) {
        struct raft_relay_name name = {.bytes = sizeof name.ipv6};
        struct raft_shm_port source;
        ssize_t got =
            recvfrom(proxy->fd, relay->buffer, sizeof relay->buffer, 0, &name.any, &name.bytes);
        if (got < 0 || !raft_relay_read_name(&name, &source)) {
            return;
        }

        const struct msghdr message = {.msg_iov = &(struct iovec){relay->buffer, (size_t)got},
                                       .msg_iovlen = 1};

        /* The program's datagrams go on to the target, and the target's go back. All others are
         * dropped, as a connected socket would drop them. */
        if (source.port == own->port.port && IN6_ARE_ADDR_EQUAL(&source.ip, &own->port.ip)) {
            raft_relay_send_datagram(relay, proxy->fd, &own->target, &message);
        } else if (source.port == own->target.port && !raft_relay_has_moved(relay, &program)) {
            send_to(proxy->fd, &own->port, message);
        }
    }
}

/* The program wants to connect its socket `fd` to `to`. Connects it to a new local socket instead,
 * the "proxy", through which the relay sees its datagrams. */
int raft_relay_open_proxy(struct raft_relay *relay, int fd, const struct raft_shm_port *to)
{
    struct raft_shm_port port = raft_relay_loopback(raft_relay_is_ipv4(to), RAFT_SHM_UDP);
    int proxy = raft_relay_open_socket(&port);
    if (proxy < 0) {
        return -errno;
    }

    port = raft_relay_own_port(proxy, RAFT_SHM_UDP);
    const struct raft_relay_name name = raft_relay_make_name(fd, &port);
    int result = raft_relay_connect(fd, &name);
    if (result != 0) {
        close(proxy);
        return result;
    }

    raft_relay_claim(relay, &port, false);
    port = raft_relay_own_port(fd, RAFT_SHM_UDP);
    struct raft_relay_port *own = raft_relay_claim(relay, &port, false);

    if (own->proxy.fd >= 0) { /* of an earlier connect */
        read_proxy(relay, &own->proxy, 0);
        raft_relay_unwatch(relay, &own->proxy);
    }

    own->proxy = (struct raft_relay_watch){read_proxy, proxy};
    own->target = *to;
    raft_relay_watch(relay, &own->proxy, EPOLLIN);
    return 0;
}

/* -- the receiver ------------------------------------------------------------------------------ */

/* Sends the answer. It is lost only if the sender has ended. */
static void answer_offer(struct raft_gate_input *input)
{
    struct offer *offer = (struct offer *)input;
    (void)raft_relay_send_note(offer->relay, &offer->note.from, offer->note, nullptr, 0);
    free(offer);
}

static void deliver_offer(struct raft_gate_input *input)
{
    struct offer *offer = (struct offer *)input;
    struct raft_relay *relay = offer->relay;
    offer->note.kind = RAFT_RELAY_TAKE;
    answer_offer(input);
    raft_relay_note_delivered(relay);
}

static void describe_offer(const struct raft_gate_input *input, struct raft_gate_message *message)
{
    const struct raft_relay_note *note = &((const struct offer *)input)->note;
    raft_relay_describe("UDP", note->from.node, note->bytes, note->preview, message);
}

void raft_relay_take_offer(struct raft_relay *relay, const struct raft_relay_note *note)
{
    static const struct raft_gate_input_ops ops = {deliver_offer, answer_offer, describe_offer};
    struct offer *offer = raft_malloc(sizeof *offer);
    *offer = (struct offer){.input = {.ops = &ops, .stream = offer, .can_be_lost = true},
                            .relay = relay,
                            .note = *note};
    offer->note.kind = RAFT_RELAY_DROP; /* the answer, unless it is delivered */
    raft_relay_give(relay, &offer->input, note->from.node);
}
