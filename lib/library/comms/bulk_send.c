/* SPDX-License-Identifier: MIT
 *
 * The sending half of bulk.h. Each receiver has a "link" with a queue of packets.
 *
 * 1. The first packet of a queue is split into "parts". Each is sent in one datagram, a "fragment".
 *    The "window" limits how many fragments are in flight.
 * 2. The receiver acknowledges them in a "report". When all are acknowledged, the next packet goes.
 * 3. After a timeout the fragments in flight are sent again, and the next timeout is longer.
 * 4. After several timeouts the path counts as "narrow": it may drop large datagrams. Then all
 *    queued packets are split again, into smaller parts.
 *
 * Parts cost a round trip for each packet. So whether a packet needs them is decided only when it
 * is first in its queue: the packet before it may have measured the path meanwhile.
 *
 * A packet's field `append` says which log entries it carries; its term is 0 if there are none.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "comms/bulk_link.h"

enum {
    WINDOW_BYTES = 180000, /* in flight to one receiver: fits into a default socket buffer */
    WINDOW_MIN = 2,        /* fragments */
    WINDOW_MAX = 128,
    GROWTH_MAX = 4,        /* of the window, in one round trip */
    WINDOW_FIRST = 8,      /* on a network whose rate is not known yet */
    QUEUE_US = 125 * 1000, /* that our fragments may cause: 1/4 of the default election timeout */
    MEASURED_US = 5 * 1000 * 1000, /* then a large packet must measure the path again */
    TIMEOUTS_SLOW = 2,             /* in a row; then one fragment at a time is tried */
    SILENCES_MIDWAY = 8, /* timeouts without a report; then a partly received packet is split too */
    TIMEOUTS_MAX = 12    /* in a row; then the receiver's queue is dropped */
};

static void fill_window(struct raft_bulk *bulk, struct raft_bulk_link *link);

static void drop_first(struct raft_bulk *bulk, struct raft_bulk_link *link)
{
    struct raft_bulk_queued *packet = link->queue;
    link->queue = packet->next;
    link->packets--;
    bulk->packets--;
    link->bytes -= packet->out.bytes;
    link->timeouts = 0;
    link->base_trip = 0;

    raft_fragment_out_finish(&packet->out);
    free(packet);
}

void raft_bulk_queue_drop(struct raft_bulk *bulk, struct raft_bulk_link *link)
{
    while (link->queue != nullptr) {
        drop_first(bulk, link);
    }
}

/* Whether a queued packet already has the entries, or the same body, as the other packet. */
static bool already_covers(const struct raft_bulk_queued *packet,
                           const struct raft_bulk_packet *other)
{
    /* Entries are compared by their range, because a new append may repeat only some of them. */
    if (other->append.term != 0) {
        return raft_bulk_contains(&packet->append, &other->append);
    }

    return packet->header.type == other->header.type && packet->out.bytes == other->body.bytes &&
           memcmp(packet->out.body, other->body.data, other->body.bytes) == 0;
}

/* On a path that may drop large datagrams, chooses small parts in two cases: the path is narrow, or
 * the packet would be one large part. A single part gets no report, so its loss would go
 * unnoticed. */
static uint32_t choose_part_bytes(const struct raft_bulk *bulk, const struct raft_bulk_link *link,
                                  const struct raft_bulk_packet *packet)
{
    if (packet->form == RAFT_BULK_ALWAYS_WHOLE) {
        return (uint32_t)packet->body.bytes;
    }

    bool wants_small = bulk->now < link->narrow_until || packet->body.bytes <= packet->part_bytes;
    return packet->may_drop_large && wants_small ? RAFT_BULK_NARROW_BYTES : packet->part_bytes;
}

static struct raft_bulk_queued *copy_packet(struct raft_bulk *bulk,
                                            const struct raft_bulk_link *link,
                                            const struct raft_bulk_packet *from)
{
    struct raft_bulk_queued *packet = malloc(sizeof *packet);
    uint8_t *body = malloc(from->body.bytes);
    if (packet == nullptr || body == nullptr) {
        free(packet);
        free(body);
        return nullptr;
    }

    memcpy(body, from->body.data, from->body.bytes);
    *packet = (struct raft_bulk_queued){.header = from->header,
                                        .append = from->append,
                                        .may_go_whole = from->form == RAFT_BULK_WHOLE_IF_WIDE};
    if (!raft_fragment_out_init(&packet->out, ++bulk->transfer, body, (uint32_t)from->body.bytes,
                                choose_part_bytes(bulk, link, from))) {
        free(packet);
        return nullptr;
    }

    return packet;
}

/* Shortens the backoff: a new packet suggests that the receiver is reachable again. */
static void shorten_backoff(const struct raft_bulk *bulk, struct raft_bulk_link *link)
{
    if (link->timeouts >= TIMEOUTS_SLOW) {
        link->timeouts = TIMEOUTS_SLOW;
        link->due = MIN(link->due, bulk->now + RAFT_RTO_FIRST_US);
    }
}

bool raft_bulk_put(struct raft_bulk *bulk, const struct raft_node_address *to,
                   const struct raft_bulk_packet *packet)
{
    struct raft_bulk_link *link = raft_bulk_find_or_add(bulk, to);
    if (link == nullptr) {
        return false;
    }

    shorten_backoff(bulk, link);

    /* The leader repeats entries until they are on the follower's disk, which takes a moment. */
    if (packet->append.term != 0 && bulk->now - link->delivered_at < QUEUE_US &&
        raft_bulk_contains(&link->delivered, &packet->append)) {
        return true;
    }

    /* The same packet may be offered again while it waits in the queue. */
    struct raft_bulk_queued **end = &link->queue;
    for (; *end != nullptr; end = &(*end)->next) {
        if (already_covers(*end, packet)) {
            return true;
        }
    }

    if (link->packets == RAFT_BULK_QUEUE_MAX ||
        packet->body.bytes > RAFT_BULK_QUEUE_BYTES_MAX - link->bytes) {
        return false;
    }

    *end = copy_packet(bulk, link, packet);
    if (*end == nullptr) {
        return false;
    }

    link->may_drop_large = packet->may_drop_large;
    link->packets++;
    bulk->packets++;
    link->bytes += packet->body.bytes;
    link->used = bulk->now;

    fill_window(bulk, link);
    return true;
}

bool raft_bulk_is_sending(const struct raft_bulk *bulk, raft_id to)
{
    const struct raft_node_address peer = {.id = to};
    const struct raft_bulk_link *link = raft_bulk_find(bulk, &peer);
    return link != nullptr && link->queue != nullptr && link->timeouts < TIMEOUTS_SLOW;
}

static uint32_t find_window(const struct raft_bulk_link *link)
{
    return link != nullptr && link->window != 0 ? link->window : WINDOW_FIRST;
}

static bool fits_window(const struct raft_bulk *bulk, const struct raft_bulk_link *link,
                        size_t bytes)
{
    /* A whole datagram gets no report, so it would not show that the path has become thin. */
    uint32_t window = find_window(link);
    if (link == nullptr || link->window == 0 || bulk->now - link->measured >= MEASURED_US) {
        window = MIN(window, WINDOW_FIRST / 2);
    }
    return bytes <= window * RAFT_BULK_NETWORK_BYTES;
}

bool raft_bulk_fits_window(const struct raft_bulk *bulk, raft_id to, size_t bytes)
{
    const struct raft_node_address peer = {.id = to};
    return fits_window(bulk, raft_bulk_find(bulk, &peer), bytes);
}

bool raft_bulk_is_narrow(const struct raft_bulk *bulk, raft_id to)
{
    const struct raft_node_address peer = {.id = to};
    const struct raft_bulk_link *link = raft_bulk_find(bulk, &peer);
    return link != nullptr && bulk->now < link->narrow_until;
}

struct raft_bulk_append raft_bulk_waiting(const struct raft_bulk *bulk, raft_id to)
{
    const struct raft_node_address peer = {.id = to};
    const struct raft_bulk_link *link = bulk->packets > 0 ? raft_bulk_find(bulk, &peer) : nullptr;
    const struct raft_bulk_queued *packet = link != nullptr ? link->queue : nullptr;
    while (packet != nullptr && packet->append.term == 0) {
        packet = packet->next;
    }
    return packet != nullptr ? packet->append : (struct raft_bulk_append){.term = 0};
}

struct raft_bulk_append raft_bulk_entries(const struct raft_packet *packet)
{
    const struct raft_append *append = &packet->message.append;
    return raft_bulk_is_append(packet)
               ? (struct raft_bulk_append){packet->message.term, append->prev_index,
                                           append->prev_term, append->prev_index + append->count}
               : (struct raft_bulk_append){.term = 0};
}

bool raft_bulk_contains(const struct raft_bulk_append *all, const struct raft_bulk_append *part)
{
    return all->term == part->term && all->prev_index <= part->prev_index &&
           all->last >= part->last;
}

void raft_bulk_make_heartbeat(const struct raft_bulk_append *waiting, struct raft_packet *append)
{
    struct raft_message *message = &append->message;
    if (waiting->term == message->term && waiting->prev_index < message->append.prev_index) {
        message->append.prev_index = waiting->prev_index;
        message->append.prev_term = waiting->prev_term;
    }

    message->append.count = 0;
}

static void send_fragments(struct raft_bulk *bulk, struct raft_bulk_link *link)
{
    const struct raft_bulk_options *options = &bulk->options;
    struct raft_bulk_queued *packet = link->queue;
    struct raft_fragment_out *out = &packet->out;

    /* The window is a number of fragments. */
    uint32_t window = WINDOW_BYTES / out->part_bytes;
    window = MAX(window, WINDOW_MIN);
    if (out->part_bytes <= RAFT_BULK_NETWORK_BYTES) {
        window = MIN(window, find_window(link));
    }

    /* After repeated timeouts, one fragment at a time tests the path. */
    if (link->timeouts >= TIMEOUTS_SLOW) {
        window = 1;
    }

    packet->may_go_whole = false;
    packet->header.fragments = (uint16_t)out->count;
    for (;;) {
        uint8_t head[RAFT_FRAGMENT_HEAD_BYTES];
        uint32_t index = raft_fragment_out_next(out, window, bulk->now);
        if (index == out->count) { /* No fragment may be sent at present. */
            return;
        }

        struct raft_span part = raft_fragment_out_part(out, index, head);
        packet->header.fragment = (uint16_t)index;
        link->due = bulk->now + link->rto.wait_us;
        options->send(options->context, &link->peer, &packet->header,
                      (struct raft_span){head, sizeof head}, part);
    }
}

static bool is_first_whole(const struct raft_bulk *bulk, const struct raft_bulk_link *link)
{
    const struct raft_bulk_queued *packet = link->queue;
    if (packet->out.count == 1) {
        return true;
    }

    return packet->may_go_whole && bulk->now >= link->narrow_until &&
           fits_window(bulk, link, RAFT_HEADER_BYTES + packet->out.bytes);
}

/* Sends as much as the window allows. Whole packets were queued only to keep the order, and need no
 * report. */
static void fill_window(struct raft_bulk *bulk, struct raft_bulk_link *link)
{
    const struct raft_bulk_options *options = &bulk->options;
    while (link->queue != nullptr && is_first_whole(bulk, link)) {
        struct raft_bulk_queued *packet = link->queue;
        packet->header.fragments = 1;
        options->send(options->context, &link->peer, &packet->header, (struct raft_span){0},
                      (struct raft_span){packet->out.body, packet->out.bytes});
        drop_first(bulk, link);
    }

    if (link->queue != nullptr) {
        send_fragments(bulk, link);
    }
}

/* Marks a fragment as lost if its report is overdue. */
static void expire_overdue(const struct raft_bulk *bulk, struct raft_bulk_link *link)
{
    if (bulk->now > link->rto.wait_us) {
        raft_fragment_out_expire(&link->queue->out, bulk->now - link->rto.wait_us);
    }
}

/* A fragment and those before it in flight have passed the path in one round trip. That gives its
 * rate at least, and so the window that would cause a queue of QUEUE_US. */
static void adapt_window(const struct raft_bulk *bulk, struct raft_bulk_link *link, raft_time trip)
{
    uint32_t window = find_window(link);
    uint64_t flight = link->queue->out.timed_flight;
    link->measured = bulk->now;

    /* So few fragments cause no queue, so the path itself may have become longer. */
    bool is_drained = window == WINDOW_MIN && flight <= WINDOW_MIN;
    if (link->base_trip == 0 || trip < link->base_trip || is_drained) {
        link->base_trip = trip;
    }

    /* It shrinks in small steps, because jitter makes single round trips long too. */
    raft_time queued = trip - link->base_trip;
    uint64_t fitting = flight * (link->base_trip + QUEUE_US) / trip;
    if (queued > QUEUE_US) {
        if (fitting < window) {
            link->window = MAX(window - 1, WINDOW_MIN);
        }
        return;
    }

    if (flight > WINDOW_MIN && queued < QUEUE_US / 8) { /* A long path would grow slowly. */
        fitting = MAX(fitting, 2 * flight);
    }

    /* On a long path, the smallest window would never reach the next whole fragment. */
    if (flight == WINDOW_MIN) {
        fitting = MAX(fitting, WINDOW_MIN + 1);
    }

    /* A token bucket passes the first fragments of a burst at any speed. */
    fitting = MIN(fitting, GROWTH_MAX * flight);

    /* The first measurement replaces WINDOW_FIRST, which is only a guess. */
    fitting = MAX(fitting, WINDOW_MIN);
    link->window = (uint32_t)MIN(MAX(link->window, fitting), WINDOW_MAX);
}

void raft_bulk_report(struct raft_bulk *bulk, const struct raft_node_address *from,
                      struct raft_span report)
{
    struct raft_bulk_link *link = raft_bulk_find(bulk, from);
    raft_time sent_at = 0; /* of an acknowledged fragment; 0 = no round trip was measured */
    if (link == nullptr || link->queue == nullptr ||
        !raft_fragment_out_report(&link->queue->out, report, &sent_at)) {
        return;
    }

    if (sent_at != 0) {
        raft_rto_add_sample(&link->rto, bulk->now - sent_at);
    }

    bool is_on_network = link->queue->out.part_bytes <= RAFT_BULK_NETWORK_BYTES;
    if (sent_at != 0 && is_on_network) {
        adapt_window(bulk, link, bulk->now - sent_at + 1);
    }

    if (link->queue->out.missing == 0 && is_on_network) {
        link->delivered = link->queue->append;
        link->delivered_at = bulk->now;
    }

    link->peer = *from;
    link->timeouts = 0;
    link->silences = 0;
    link->used = bulk->now;
    link->due = bulk->now + link->rto.wait_us;

    if (link->queue->out.missing == 0) {
        drop_first(bulk, link);
    } else {
        expire_overdue(bulk, link);
    }

    fill_window(bulk, link);
}

/* Whether the parts may be lost because of their size. One acknowledged part proves nothing: it may
 * be the last part, which is shorter. */
static bool exceeds_path_mtu(const struct raft_bulk_link *link)
{
    const struct raft_fragment_out *out = &link->queue->out;
    bool has_full_part_arrived = out->count - out->missing > 1;
    return link->may_drop_large && out->part_bytes > RAFT_BULK_NARROW_BYTES &&
           link->silences >= (has_full_part_arrived ? SILENCES_MIDWAY : TIMEOUTS_SLOW);
}

/* Splits all queued packets into smaller parts. Each packet gets a new number, because a receiver
 * ignores older numbers. Returns false if there is no memory. */
static bool split_queue_smaller(struct raft_bulk *bulk, struct raft_bulk_link *link)
{
    link->narrow_until = bulk->now + RAFT_BULK_NARROW_US;
    for (struct raft_bulk_queued *packet = link->queue; packet != nullptr; packet = packet->next) {
        struct raft_fragment_out *out = &packet->out;
        uint8_t *body = out->body;
        out->body = nullptr;
        raft_fragment_out_finish(out);
        if (!raft_fragment_out_init(out, ++bulk->transfer, body, out->bytes,
                                    RAFT_BULK_NARROW_BYTES)) {
            return false;
        }
    }

    return true;
}

/* Handles a timeout. `timeouts` decides when to slow down and to give up; a new packet can lower
 * it. `silences` decides when the path is narrow; only a report resets it. */
void raft_bulk_queue_repeat(struct raft_bulk *bulk, struct raft_bulk_link *link)
{
    link->silences++;
    if (++link->timeouts >= TIMEOUTS_MAX ||
        (exceeds_path_mtu(link) && !split_queue_smaller(bulk, link))) {
        raft_bulk_queue_drop(bulk, link);
        return;
    }

    /* The first window may have overflowed a thin path. Repeated fragments give no round trip, so
     * nothing else would shrink it. */
    link->window = MAX(link->window, WINDOW_MIN);

    /* Expires all fragments in flight: shorten_backoff() may have shortened the wait. */
    raft_fragment_out_expire(&link->queue->out, bulk->now);
    raft_rto_back_off(&link->rto);
    link->due = bulk->now + link->rto.wait_us;
    fill_window(bulk, link);
}
