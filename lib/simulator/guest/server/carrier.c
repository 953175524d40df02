/* SPDX-License-Identifier: MIT
 *
 * A connection has two ends, and each end keeps the segments that its peer has not got yet. Each
 * end has one timer. While the peer lives, the timer repeats segments: resend(). After the peer's
 * process has ended, it tells this end so: outlive().
 */
#include "guest/server/carrier.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"

enum { RETRY_US_MAX = 16 * RAFT_CARRIER_RETRY_US };
enum { GROWTH_BYTES = 2 << 20 }; /* of a sender's buffer, to about its size on Linux's loopback */
#define NEVER UINT64_MAX

struct carrier_segment {
    struct carrier_segment *next;
    uint64_t number;
    uint32_t unsent; /* bytes that still wait for the bandwidth */
    bool has_arrived;
    bool is_held_up;   /* its link was blocked, or it was sent again */
    bool is_of_kernel; /* it was sent after the process had ended, and so without a packet */
    struct raft_message meaning;
    struct raft_frame frame;
    char data[];
};

struct carrier_end {
    raft_id node;
    bool is_dead;    /* its process has ended */
    bool is_leaving; /* it is dead, and its kernel may still send its last frame */
    bool has_ended;  /* the peer has got its END */
    bool is_blocked; /* its timer also fires when the link opens */
    bool has_waited; /* for the missing segments of a dead peer */
    bool has_asked;  /* its timer awaits the answer of a dead peer's kernel to a segment */
    struct carrier_segment *first;
    struct carrier_segment *last;
    struct carrier_segment
        *waiting;     /* the first one that waits for the bandwidth; nullptr = none */
    raft_time leaves; /* when its last burst has left */
    bool is_paced;    /* that burst has taken time */
    bool has_grown;   /* its buffer, by GROWTH_BYTES */
    uint64_t sent;    /* counts its segments */
    raft_time due;    /* on the clock of its node */
    raft_time pause;
};

struct carrier_connection {
    struct carrier_connection *next;
    struct raft_frame open;
    bool is_closed;
    raft_time completes; /* when the handshake's last packet reaches the acceptor; 0 = not known */
    void *tap;           /* nullptr = both ends are in one node */
    struct carrier_end ends[2]; /* by is_of_opener */
};

/* The answer to a datagram for a closed port, while it is under way. */
struct carrier_refusal {
    struct carrier_refusal *next;
    raft_id node;
    raft_id peer;
    raft_time sent; /* the datagram, on the clock of the node */
    struct raft_frame answer;
};

struct raft_carrier {
    struct raft_carrier_host host;
    struct carrier_connection *connections; /* the newest first */
    struct carrier_refusal *refusals;
    bool has_closed;
};

struct raft_carrier *raft_carrier_create(const struct raft_carrier_host *host)
{
    struct raft_carrier *carrier = raft_calloc(1, sizeof *carrier);
    carrier->host = *host;
    return carrier;
}

static void drop_first(struct carrier_end *end)
{
    struct carrier_segment *segment = end->first;
    end->first = segment->next;
    if (end->waiting == segment) {
        end->waiting = segment->next;
    }
    free(segment);
}

static void free_connection(const struct raft_carrier *carrier,
                            struct carrier_connection *connection)
{
    if (connection->tap != nullptr) {
        carrier->host.close_tap(connection->tap);
    }

    for (int side = 0; side < 2; side++) {
        while (connection->ends[side].first != nullptr) {
            drop_first(&connection->ends[side]);
        }
    }
    free(connection);
}

static void drop_refusal(struct carrier_refusal **link)
{
    struct carrier_refusal *refusal = *link;
    *link = refusal->next;
    free(refusal);
}

void raft_carrier_destroy(struct raft_carrier **carrier)
{
    while (*carrier != nullptr && (*carrier)->refusals != nullptr) {
        drop_refusal(&(*carrier)->refusals);
    }

    while (*carrier != nullptr && (*carrier)->connections != nullptr) {
        struct carrier_connection *connection = (*carrier)->connections;
        (*carrier)->connections = connection->next;
        free_connection(*carrier, connection);
    }

    free(*carrier);
    *carrier = nullptr;
}

/* The connection stays valid until the public function returns. */
static void close_connection(struct raft_carrier *carrier, struct carrier_connection *connection)
{
    connection->is_closed = true;
    carrier->has_closed = true;
}

static void free_closed(struct raft_carrier *carrier)
{
    struct carrier_connection **link = &carrier->connections;
    while (carrier->has_closed && *link != nullptr) {
        struct carrier_connection *connection = *link;
        if (connection->is_closed) {
            *link = connection->next;
            free_connection(carrier, connection);
        } else {
            link = &connection->next;
        }
    }
    carrier->has_closed = false;
}

static struct carrier_connection *find_connection(const struct raft_carrier *carrier, uint64_t id)
{
    struct carrier_connection *connection = carrier->connections;
    while (connection != nullptr && connection->open.connection != id) {
        connection = connection->next;
    }
    return connection;
}

static void set_timer(const struct raft_carrier *carrier, struct carrier_end *end, raft_time pause)
{
    const struct raft_carrier_host *host = &carrier->host;
    end->pause = pause;
    end->due = host->now(host->context, end->node) + pause;
    host->reschedule(host->context, end->node);
}

static void back_off(const struct raft_carrier *carrier, struct carrier_end *end)
{
    set_timer(carrier, end, MIN(MAX(2 * end->pause, RAFT_CARRIER_RETRY_US), RETRY_US_MAX));
}

/* Returns whether the timer of an end can do its work. That of a dead peer needs the way back. */
static bool has_open_link(const struct raft_carrier *carrier,
                          const struct carrier_connection *connection, bool side)
{
    const struct raft_carrier_host *host = &carrier->host;
    const struct carrier_end *end = &connection->ends[side];
    const struct carrier_end *peer = &connection->ends[!side];
    if (peer->is_dead) {
        return host->is_open(host->context, peer->node, end->node);
    }
    return host->is_open(host->context, end->node, peer->node);
}

/* Returns how long the links delay the news of a closed port, which either answers a packet of the
 * node or comes unasked. Timers add it when they are read, so that a healed link delays nothing. */
static raft_time find_news_delay(const struct raft_carrier *carrier, raft_id id, raft_id peer,
                                 bool is_answer)
{
    const struct raft_carrier_host *host = &carrier->host;
    if (id == peer) {
        return 0;
    }

    raft_time back = host->delay(host->context, peer, id);
    return is_answer ? host->delay(host->context, id, peer) + back : back;
}

/* -- refused datagrams ------------------------------------------------------------------------- */

void raft_carrier_refuse(struct raft_carrier *carrier, raft_id id, raft_id peer,
                         const struct raft_frame *answer)
{
    const struct raft_carrier_host *host = &carrier->host;
    if (find_news_delay(carrier, id, peer, true) == 0) {
        host->give(host->context, id, answer, nullptr);
        return;
    }

    struct carrier_refusal *refusal = raft_malloc(sizeof *refusal);
    *refusal = (struct carrier_refusal){.next = carrier->refusals,
                                        .node = id,
                                        .peer = peer,
                                        .sent = host->now(host->context, id),
                                        .answer = *answer};
    carrier->refusals = refusal;
    host->reschedule(host->context, id);
}

static raft_time find_refusal_due(const struct raft_carrier *carrier,
                                  const struct carrier_refusal *refusal, raft_id id)
{
    if (refusal->node != id) {
        return NEVER;
    }
    return refusal->sent + find_news_delay(carrier, id, refusal->peer, true);
}

static void give_refusals(struct raft_carrier *carrier, raft_id id, raft_time now)
{
    struct carrier_refusal **link = &carrier->refusals;
    while (*link != nullptr) {
        if (find_refusal_due(carrier, *link, id) <= now) {
            carrier->host.give(carrier->host.context, id, &(*link)->answer, nullptr);
            drop_refusal(link);
        } else {
            link = &(*link)->next;
        }
    }
}

static void forget_refusals(struct raft_carrier *carrier, raft_id id)
{
    struct carrier_refusal **link = &carrier->refusals;
    while (*link != nullptr) {
        if ((*link)->node == id) {
            drop_refusal(link);
        } else {
            link = &(*link)->next;
        }
    }
}

/* -- segments ---------------------------------------------------------------------------------- */

/* Linux grows the buffers of a connection until they fill its link. Small ones would set the rate
 * in place of the bandwidth, so a sender on a thin link gets one larger window update. */
static void grow_window(struct carrier_end *receiver, struct raft_frame *frame)
{
    if (frame->kind == RAFT_FRAME_WINDOW && receiver->is_paced && !receiver->has_grown) {
        receiver->has_grown = true;
        frame->window += GROWTH_BYTES;
    }
}

/* Passes on the segments of an end that have arrived without a gap. */
static void deliver(struct raft_carrier *carrier, struct carrier_connection *connection, bool side)
{
    const struct raft_carrier_host *host = &carrier->host;
    struct carrier_end *end = &connection->ends[side];
    struct carrier_end *peer = &connection->ends[!side];

    while (!connection->is_closed && end->first != nullptr && end->first->has_arrived) {
        struct carrier_segment *segment = end->first;
        struct raft_frame *frame = &segment->frame;
        grow_window(peer, frame);
        if (frame->kind == RAFT_FRAME_DATA && connection->tap != nullptr) {
            host->received(connection->tap, side, (struct raft_span){segment->data, frame->bytes});
        }
        host->give(host->context, peer->node, frame, segment->data);

        if (frame->kind == RAFT_FRAME_ACCEPT && connection->open.is_connected) {
            connection->completes = host->now(host->context, end->node) +
                                    host->delay(host->context, peer->node, end->node);
            host->reschedule(host->context, end->node);
        }

        end->has_ended |= frame->kind == RAFT_FRAME_END;
        if (frame->kind == RAFT_FRAME_RESET || (end->has_ended && peer->has_ended)) {
            close_connection(carrier, connection);
        }
        drop_first(end);
    }
}

static struct carrier_segment *add_segment(struct carrier_end *end, const struct raft_frame *frame,
                                           const void *data)
{
    struct carrier_segment *segment = raft_malloc(sizeof *segment + frame->bytes);
    *segment = (struct carrier_segment){.number = end->sent++, .frame = *frame};
    if (frame->bytes > 0) {
        ASSERT(data != nullptr);
        memcpy(segment->data, data, frame->bytes);
    }

    if (end->first == nullptr) {
        end->first = segment;
    } else {
        end->last->next = segment;
    }
    end->last = segment;
    return segment;
}

static void post(const struct raft_carrier *carrier, const struct carrier_connection *connection,
                 const struct carrier_segment *first, uint64_t last,
                 const struct raft_message *meaning)
{
    bool side = first->frame.is_of_opener != 0;
    const struct raft_carrier_packet packet = {.connection = connection->open.connection,
                                               .first = first->number,
                                               .last = last,
                                               .kind = first->frame.kind,
                                               .is_of_opener = side,
                                               .is_held_up = first->is_held_up};
    carrier->host.post(carrier->host.context, connection->ends[side].node,
                       connection->ends[!side].node, &packet, meaning);
}

static void launch(const struct raft_carrier *carrier, struct carrier_connection *connection,
                   struct carrier_segment *segment)
{
    bool side = segment->frame.is_of_opener != 0;
    struct carrier_end *end = &connection->ends[side];
    const struct carrier_end *peer = &connection->ends[!side];

    segment->is_held_up = !has_open_link(carrier, connection, side);
    end->is_blocked |= segment->is_held_up;
    if (end->due == NEVER) {
        end->has_asked = peer->is_dead;
        set_timer(carrier, end, peer->is_dead ? carrier->host.round_trip : RAFT_CARRIER_RETRY_US);
    }

    if (end->node != peer->node) {
        post(carrier, connection, segment, segment->number, &segment->meaning);
    }
}

/* Returns when the next waiting segment may go on. Those that left a thin link while it is blocked
 * would all arrive when it opens. */
static raft_time find_turn(const struct carrier_end *end)
{
    if (end->waiting == nullptr || (end->is_paced && end->is_blocked)) {
        return NEVER;
    }
    return end->leaves;
}

/* Sends the waiting segments that the bandwidth allows. */
static void send_waiting(const struct raft_carrier *carrier, struct carrier_connection *connection,
                         bool side)
{
    const struct raft_carrier_host *host = &carrier->host;
    struct carrier_end *end = &connection->ends[side];
    raft_time now = host->now(host->context, end->node);

    while (end->waiting != nullptr && find_turn(end) <= now) {
        struct carrier_segment *segment = end->waiting;
        if (segment->unsent == 0) {
            end->waiting = segment->next;
            launch(carrier, connection, segment);
            continue;
        }

        raft_time wait = host->send_burst(host->context, end->node, connection->ends[!side].node,
                                          &segment->unsent);
        end->is_paced = wait > 0;
        if (end->is_paced) {
            end->leaves = now + wait;
            host->reschedule(host->context, end->node);
        }
    }
}

static void send_segment(struct raft_carrier *carrier, struct carrier_connection *connection,
                         const struct raft_frame *frame, const void *data)
{
    bool side = frame->is_of_opener != 0;
    struct carrier_end *end = &connection->ends[side];
    const struct carrier_end *peer = &connection->ends[!side];
    struct carrier_segment *segment = add_segment(end, frame, data);

    if (end->node == peer->node && !peer->is_dead) {
        segment->has_arrived = true;
        deliver(carrier, connection, side);
        return;
    }

    if (frame->kind == RAFT_FRAME_DATA && connection->tap != nullptr) {
        segment->meaning =
            carrier->host.sent(connection->tap, side, (struct raft_span){data, frame->bytes});
    }

    segment->unsent = frame->bytes;
    if (end->waiting == nullptr) {
        end->waiting = segment;
    }
    send_waiting(carrier, connection, side);
}

void raft_carrier_open(struct raft_carrier *carrier, raft_id from, raft_id to,
                       const struct raft_frame *frame)
{
    const struct raft_carrier_host *host = &carrier->host;
    struct carrier_connection *connection = raft_malloc(sizeof *connection);
    bool is_refused = to == 0 || !host->is_up(host->context, to);

    *connection = (struct carrier_connection){
        .next = carrier->connections,
        .open = *frame,
        .ends = {[true] = {.node = from, .due = NEVER},
                 [false] = {.node = to != 0 ? to : from, .is_dead = is_refused, .due = NEVER}}};
    carrier->connections = connection;

    if (!is_refused && to != from) {
        connection->tap = host->open_tap(host->context, from, to, frame);
    }

    connection->open.is_connected = !is_refused && find_news_delay(carrier, from, to, true) > 0;
    send_segment(carrier, connection, &connection->open, nullptr);
}

/* An empty window update stands for the last packet of the handshake. */
static void complete_handshake(const struct raft_carrier *carrier,
                               struct carrier_connection *connection)
{
    struct raft_frame frame = connection->open;
    frame.kind = RAFT_FRAME_WINDOW;
    frame.window = 0;
    frame.is_connected = 0;

    connection->completes = 0;
    carrier->host.give(carrier->host.context, connection->ends[false].node, &frame, nullptr);
}

/* Returns whether the peer of an end will never learn of this connection, or has no process. */
static bool lacks_peer(const struct carrier_connection *connection, bool side)
{
    const struct carrier_segment *first = connection->ends[side].first;
    return connection->ends[!side].is_dead ||
           (first != nullptr && first->frame.kind == RAFT_FRAME_OPEN);
}

void raft_carrier_send(struct raft_carrier *carrier, raft_id from, const struct raft_frame *frame,
                       const void *data)
{
    struct carrier_connection *connection = find_connection(carrier, frame->connection);
    bool side = frame->is_of_opener != 0;
    if (connection == nullptr || connection->ends[side].node != from) {
        return;
    }

    struct carrier_end *end = &connection->ends[side];
    if (frame->kind == RAFT_FRAME_RESET && lacks_peer(connection, side)) {
        close_connection(carrier, connection);
    } else if (!end->is_dead) {
        send_segment(carrier, connection, frame, data);
    } else if (end->is_leaving && frame->kind != RAFT_FRAME_DATA) {
        end->is_leaving = false;
        add_segment(end, frame, data)->is_of_kernel = true;
    }

    free_closed(carrier);
}

void raft_carrier_receive(struct raft_carrier *carrier, const struct raft_carrier_packet *packet)
{
    struct carrier_connection *connection = find_connection(carrier, packet->connection);
    bool side = packet->is_of_opener != 0;
    if (connection == nullptr || connection->ends[!side].is_dead) {
        return;
    }

    struct carrier_end *end = &connection->ends[side];
    for (struct carrier_segment *segment = end->first;
         segment != nullptr && segment->number <= packet->last; segment = segment->next) {
        segment->has_arrived |= segment->number >= packet->first;
    }

    bool makes_progress = end->first != nullptr && end->first->has_arrived;
    deliver(carrier, connection, side);

    if (end->first == end->waiting) { /* Nothing is under way. */
        end->due = NEVER;
        end->is_blocked = false;
        carrier->host.reschedule(carrier->host.context, end->node);
    } else if (makes_progress) {
        set_timer(carrier, end, RAFT_CARRIER_RETRY_US);
    }

    free_closed(carrier);
}

/* -- timers ------------------------------------------------------------------------------------ */

/* One packet takes all missing segments up to a Raft message of another type, so that a fault for
 * one type of message hits no other. */
static void resend(const struct raft_carrier *carrier, const struct carrier_connection *connection,
                   bool side)
{
    const struct carrier_segment *waiting = connection->ends[side].waiting;
    struct carrier_segment *segment = connection->ends[side].first;
    while (segment != waiting) {
        const struct carrier_segment *first = segment;
        const struct raft_message *meaning = &first->meaning;
        uint64_t last = first->number;
        bool is_missing = false;

        for (; segment != waiting; segment = segment->next) {
            if (meaning->type == 0) {
                meaning = &segment->meaning;
            } else if (segment->meaning.type != 0 && segment->meaning.type != meaning->type) {
                break;
            }

            last = segment->number;
            is_missing |= !segment->has_arrived;
            segment->is_held_up = true;
        }

        if (is_missing) {
            post(carrier, connection, first, last, meaning);
        }
    }
}

static void reset(struct raft_carrier *carrier, struct carrier_connection *connection, bool side)
{
    const struct raft_frame *open = &connection->open;
    const struct raft_frame frame = {.connection = open->connection,
                                     .from = side ? open->to : open->from,
                                     .to = side ? open->from : open->to,
                                     .kind = RAFT_FRAME_RESET,
                                     .is_of_opener = !side};
    carrier->host.give(carrier->host.context, connection->ends[side].node, &frame, nullptr);
    close_connection(carrier, connection);
}

/* Does for the end `side` what the kernel of its dead peer would do. */
static void outlive(struct raft_carrier *carrier, struct carrier_connection *connection, bool side)
{
    struct carrier_end *end = &connection->ends[side];
    struct carrier_end *peer = &connection->ends[!side];
    end->due = NEVER;

    if (peer->first != nullptr && peer->last->is_of_kernel) {
        peer->last->has_arrived = true;
        deliver(carrier, connection, !side);
    }
    if (connection->is_closed) {
        return;
    }

    /* Some of its packets may be late. */
    if (peer->first != nullptr && !end->has_waited) {
        end->has_waited = true;
        set_timer(carrier, end, RAFT_CARRIER_RETRY_US);
        return;
    }

    while (end->first != nullptr && end->first->frame.kind == RAFT_FRAME_WINDOW) {
        drop_first(end);
    }

    /* After an orderly end, a kernel resets the connection only if more data comes. */
    if (peer->has_ended && end->first != nullptr && end->first->frame.kind == RAFT_FRAME_END) {
        close_connection(carrier, connection);
    } else if (!peer->has_ended || end->first != nullptr) {
        reset(carrier, connection, side);
    }
}

void raft_carrier_end_process(struct raft_carrier *carrier, raft_id id)
{
    forget_refusals(carrier, id);

    for (struct carrier_connection *connection = carrier->connections; connection != nullptr;
         connection = connection->next) {
        for (int side = 0; side < 2; side++) {
            struct carrier_end *end = &connection->ends[side];
            struct carrier_end *peer = &connection->ends[!side];
            if (end->node != id) {
                continue;
            }

            end->is_leaving = !end->is_dead;
            end->is_dead = true;
            if (peer->is_dead) {
                close_connection(carrier, connection);
            } else if (end->is_leaving) {
                peer->is_blocked = false;
                set_timer(carrier, peer, carrier->host.round_trip);
            }
        }
    }

    free_closed(carrier);
}

static bool is_alive(const struct carrier_connection *connection, bool side, raft_id id)
{
    const struct carrier_end *end = &connection->ends[side];
    return end->node == id && !end->is_dead && !connection->is_closed;
}

static raft_time find_completion(const struct carrier_connection *connection, raft_id id)
{
    return is_alive(connection, false, id) && connection->completes != 0 ? connection->completes
                                                                         : NEVER;
}

static raft_time find_due(const struct raft_carrier *carrier,
                          const struct carrier_connection *connection, bool side, raft_id id)
{
    const struct carrier_end *end = &connection->ends[side];
    if (!is_alive(connection, side, id)) {
        return NEVER;
    }

    if (end->is_blocked && has_open_link(carrier, connection, side)) {
        return 0;
    }

    const struct carrier_end *peer = &connection->ends[!side];
    if (!peer->is_dead || end->due == NEVER) {
        return end->due;
    }
    return end->due + find_news_delay(carrier, id, peer->node, end->has_asked);
}

raft_time raft_carrier_due(const struct raft_carrier *carrier, raft_id id)
{
    raft_time due = NEVER;
    for (const struct carrier_connection *connection = carrier->connections; connection != nullptr;
         connection = connection->next) {
        for (int side = 0; side < 2; side++) {
            if (is_alive(connection, side, id)) {
                raft_time timer = find_due(carrier, connection, side, id);
                due = MIN(due, MIN(timer, find_turn(&connection->ends[side])));
            }
        }
        due = MIN(due, find_completion(connection, id));
    }

    for (const struct carrier_refusal *refusal = carrier->refusals; refusal != nullptr;
         refusal = refusal->next) {
        raft_time of_refusal = find_refusal_due(carrier, refusal, id);
        due = MIN(due, of_refusal);
    }
    return due;
}

static void run_timer(struct raft_carrier *carrier, struct carrier_connection *connection,
                      bool side)
{
    struct carrier_end *end = &connection->ends[side];
    const struct carrier_end *peer = &connection->ends[!side];
    bool was_blocked = end->is_blocked;
    end->is_blocked = !has_open_link(carrier, connection, side);
    back_off(carrier, end);
    if (end->is_blocked) {
        return;
    }

    if (!peer->is_dead) {
        resend(carrier, connection, side);
        return;
    }

    /* The link has only just opened, so the news has yet to cross it. */
    if (was_blocked && find_news_delay(carrier, end->node, peer->node, end->has_asked) > 0) {
        set_timer(carrier, end, 0);
        return;
    }

    outlive(carrier, connection, side);
}

void raft_carrier_run(struct raft_carrier *carrier, raft_id id)
{
    raft_time now = carrier->host.now(carrier->host.context, id);
    give_refusals(carrier, id, now);

    for (struct carrier_connection *connection = carrier->connections; connection != nullptr;
         connection = connection->next) {
        for (int side = 0; side < 2; side++) {
            if (find_due(carrier, connection, side, id) <= now) {
                run_timer(carrier, connection, side);
            }
            if (is_alive(connection, side, id)) {
                send_waiting(carrier, connection, side);
            }
        }

        if (find_completion(connection, id) <= now) {
            complete_handshake(carrier, connection);
        }
    }

    free_closed(carrier);
}
