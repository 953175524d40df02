/* SPDX-License-Identifier: MIT
 *
 * Opens, uses and reopens the outgoing TCP connections. A link to a node has two connections
 * ("lanes"): one for entries and snapshots, and one for urgent messages. A lane is "late" while the
 * kernel retransmits on it.
 */
#include "comms/tcp_links.h"

#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/clock.h"

enum {
    CHECK_MS = 100,        /* between two checks for lateness, plus two round trips */
    CONNECT_MS = 100,      /* the shortest connect timeout */
    CONNECT_LONG_MS = 800, /* the longest one, unless the election timeout is longer */
    LASTING_MS = 1000,     /* a connection that ends earlier counts as a failed attempt */
    PAUSE_FIRST_MS = 5,    /* doubles with each failure */
    PAUSE_MAX_MS = 100     /* below the shortest election timeout */
};

static void reset_link(struct raft_tcp_link *link)
{
    *link = (struct raft_tcp_link){.id = 0};
    for (int i = 0; i < RAFT_TCP_LANES; i++) {
        link->lanes[i].stream.fd = -1;
    }
}

static void close_link(struct raft_tcp_link *link)
{
    for (int i = 0; i < RAFT_TCP_LANES; i++) {
        raft_stream_close(&link->lanes[i].stream);
    }
    reset_link(link);
}

void raft_tcp_links_init(struct raft_tcp_links *links, const struct raft_peers *peers,
                         struct raft_stream_counts *counts)
{
    links->epoll = -1;
    links->peers = peers;
    links->counts = counts;
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        reset_link(&links->list[i]);
    }
}

void raft_tcp_links_finish(struct raft_tcp_links *links)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        close_link(&links->list[i]);
    }
}

static struct raft_tcp_link *find_link(struct raft_tcp_links *links, raft_id id)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        if (links->list[i].id == id) {
            return &links->list[i];
        }
    }
    return nullptr;
}

void raft_tcp_links_forget(struct raft_tcp_links *links, raft_id id)
{
    struct raft_tcp_link *link = find_link(links, id);
    if (link != nullptr) {
        close_link(link);
    }
}

/* Returns the link to a node, without connections if it is new or the node has moved. */
static struct raft_tcp_link *prepare_link(struct raft_tcp_links *links,
                                          const struct raft_node_address *node)
{
    struct raft_tcp_link *link = find_link(links, node->id);
    if (link != nullptr && !raft_endpoint_equals(&link->address, &node->address)) {
        close_link(link);
        link = nullptr;
    }

    if (link == nullptr) {
        link = find_link(links, 0); /* a free one */
        ASSERT(link != nullptr);    /* There are as many links as nodes. */
        link->id = node->id;
        link->address = node->address;
    }

    return link;
}

/* Closes a connection that has failed, and sets the time of the next attempt. */
static void close_lane(struct raft_tcp_lane_state *lane)
{
    uint64_t now = raft_clock_ms();
    bool has_lasted = lane->is_connected && now - lane->began_ms >= LASTING_MS;
    uint32_t pause = lane->pause_ms == 0 ? PAUSE_FIRST_MS : 2 * lane->pause_ms;

    raft_stream_close(&lane->stream);
    lane->attempts = lane->is_connected ? 0 : lane->attempts + 1;
    lane->is_connected = false;
    lane->is_late = false;

    pause = MIN(pause, PAUSE_MAX_MS);
    lane->pause_ms = has_lasted ? 0 : pause;
    lane->retry_ms = now + lane->pause_ms;
}

void raft_tcp_links_reset_backoff(struct raft_tcp_links *links, raft_id id)
{
    struct raft_tcp_link *link = find_link(links, id);
    uint32_t rtt_ms;
    for (int i = 0; link != nullptr && i < RAFT_TCP_LANES; i++) {
        struct raft_tcp_lane_state *lane = &link->lanes[i];
        if (lane->is_connected && raft_stream_is_late(&lane->stream, &rtt_ms)) {
            close_lane(lane);
        }
        lane->retry_ms = 0;
    }
}

/* Whether the kernel retransmits on the connection at two checks in a row. */
static bool is_stalled(struct raft_tcp_link *link, struct raft_tcp_lane_state *lane, uint64_t now)
{
    bool was_late = lane->is_late;
    uint32_t rtt_ms;
    if (now < lane->check_ms) {
        return false;
    }

    lane->is_late = raft_stream_is_late(&lane->stream, &rtt_ms);
    lane->check_ms = now + CHECK_MS + 2 * rtt_ms;
    link->has_trip = true;
    link->trip_ms = rtt_ms;
    return was_late && lane->is_late;
}

/* Returns the timeout of the present attempt. The timeouts double up to the longest one, because
 * the path may have become longer, and then begin again. */
static uint64_t find_connect_ms(const struct raft_tcp_links *links,
                                const struct raft_tcp_link *link, uint32_t attempts)
{
    uint64_t trip_ms_max = links->counts->trip_ms_max;
    uint64_t first = MAX(CONNECT_MS, link->has_trip ? 2 * (uint64_t)link->trip_ms : trip_ms_max);

    uint32_t doublings = 0;
    while (first << doublings < MAX(CONNECT_LONG_MS, trip_ms_max)) {
        doublings++;
    }
    return first << attempts % (doublings + 1);
}

/* Sets is_connected, but never clears it: close_lane() needs it after a failure. */
static void update_connected(struct raft_tcp_lane_state *lane)
{
    lane->is_connected = lane->is_connected || raft_stream_is_connected(&lane->stream);
}

/* Closes a stalled or timed-out connection, and connects unless the lane pauses. Returns whether
 * the lane is connected or connecting. */
static bool open_lane(const struct raft_tcp_links *links, struct raft_tcp_link *link,
                      struct raft_tcp_lane_state *lane)
{
    uint64_t now = raft_clock_ms();

    update_connected(lane);
    bool has_failed = lane->is_connected
                          ? is_stalled(link, lane, now)
                          : now - lane->began_ms >= find_connect_ms(links, link, lane->attempts);
    if (lane->stream.fd >= 0 && has_failed) {
        close_lane(lane);
    }

    if (lane->stream.fd >= 0 || now < lane->retry_ms) {
        return lane->stream.fd >= 0;
    }

    lane->began_ms = now;
    const union raft_socket_address *source = raft_peers_source(links->peers, &link->address);
    if (!raft_stream_connect(&lane->stream, source, &link->address, links->counts)) {
        close_lane(lane);
        return false;
    }

    return true;
}

/* After an attempt to send: closes a connection that has failed, and watches a good one. */
static void update_lane(struct raft_tcp_links *links, struct raft_tcp_link *link,
                        struct raft_tcp_lane_state *lane, bool is_intact)
{
    ptrdiff_t tag = (link - links->list) * RAFT_TCP_LANES + (lane - link->lanes);
    update_connected(lane);

    /* A hint needs evidence: a connection that has ended, or a port that has refused one. */
    if (!is_intact && (lane->is_connected || lane->stream.is_refused)) {
        link->hint = lane->stream.is_refused ? RAFT_HINT_REFUSED : RAFT_HINT_DISCONNECTED;
        link->has_hint = true;
        links->has_hints = true;
    }

    if (!is_intact || !raft_stream_watch(&lane->stream, links->epoll, (uint32_t)tag)) {
        close_lane(lane);
    }
}

/* Gives the kernel the queued frames; on a thin link, only the bursts whose turn has come. Returns
 * false if the connection has failed. */
static bool flush_lane(struct raft_tcp_links *links, const struct raft_tcp_link *link,
                       struct raft_tcp_lane_state *lane)
{
    struct raft_stream *stream = &lane->stream;
    struct raft_link quality;
    struct raft_link_queue *queue =
        raft_shaper_find_queue(links->peers->shaper, link->id, &quality);
    stream->is_paced = queue != nullptr;
    if (queue == nullptr) {
        return raft_stream_flush(stream);
    }

    raft_time now = *links->peers->shaper->now;
    size_t burst = raft_link_burst(&quality);
    raft_time turn = raft_pace_update_turn(&lane->pace, queue, &quality, now);
    links->has_paced = true;

    while (raft_stream_has_queue(stream) && turn <= now) {
        stream->allowance = burst;
        if (!raft_stream_flush(stream)) {
            return false;
        }

        /* The kernel takes nothing at present. The allowance that is left makes epoll wake us. */
        if (stream->allowance == burst) {
            raft_pace_skip_turn(&lane->pace);
            return true;
        }

        const struct raft_pace_burst sent = {.bytes = burst - stream->allowance,
                                             .has_more = raft_stream_has_queue(stream)};
        turn = raft_pace_send(&lane->pace, queue, &quality, now, sent);
    }

    stream->allowance = 0;
    return true;
}

static bool awaits_link(const struct raft_tcp_lane_state *lane)
{
    const struct raft_stream *stream = &lane->stream;
    return stream->is_paced && stream->allowance == 0 && raft_stream_has_queue(stream);
}

void raft_tcp_links_pace(struct raft_tcp_links *links)
{
    bool had_paced = links->has_paced;
    links->has_paced = false;

    for (uint32_t tag = 0; had_paced && tag < RAFT_TCP_LINK_TAGS; tag++) {
        struct raft_tcp_link *link = &links->list[tag / RAFT_TCP_LANES];
        struct raft_tcp_lane_state *lane = &link->lanes[tag % RAFT_TCP_LANES];
        if (awaits_link(lane)) {
            update_lane(links, link, lane, flush_lane(links, link, lane));
        }
    }
}

raft_time raft_tcp_links_due(const struct raft_tcp_links *links)
{
    raft_time due = UINT64_MAX;
    for (uint32_t tag = 0; links->has_paced && tag < RAFT_TCP_LINK_TAGS; tag++) {
        const struct raft_tcp_lane_state *lane =
            &links->list[tag / RAFT_TCP_LANES].lanes[tag % RAFT_TCP_LANES];
        if (awaits_link(lane)) {
            due = MIN(due, lane->pace.leaves);
        }
    }
    return due;
}

raft_id raft_tcp_links_take_hint(struct raft_tcp_links *links, enum raft_hint *hint)
{
    for (uint32_t i = 0; links->has_hints && i < RAFT_NODES_MAX; i++) {
        struct raft_tcp_link *link = &links->list[i];
        if (link->has_hint) {
            link->has_hint = false;
            *hint = link->hint;
            return link->id;
        }
    }

    links->has_hints = false;
    return 0;
}

bool raft_tcp_links_is_bulk(const struct raft_packet *packet)
{
    return packet->kind == RAFT_PACKET_CHUNK ||
           (raft_bulk_is_append(packet) && packet->message.append.count > 0);
}

/* Entries and snapshots use the bulk lane. So does a heartbeat, if that lane is open and idle. */
static enum raft_tcp_lane choose_lane(const struct raft_tcp_link *link,
                                      const struct raft_packet *packet)
{
    const struct raft_stream *bulk = &link->lanes[RAFT_TCP_BULK].stream;
    bool is_free = bulk->fd >= 0 && !raft_stream_has_queue(bulk);
    return raft_tcp_links_is_bulk(packet) || (raft_bulk_is_append(packet) && is_free)
               ? RAFT_TCP_BULK
               : RAFT_TCP_URGENT;
}

bool raft_tcp_links_is_busy(struct raft_tcp_links *links, raft_id to)
{
    struct raft_tcp_link *link = find_link(links, to);
    struct raft_tcp_lane_state *bulk = link != nullptr ? &link->lanes[RAFT_TCP_BULK] : nullptr;
    return bulk != nullptr && raft_stream_has_queue(&bulk->stream) &&
           open_lane(links, link, bulk) &&
           raft_stream_has_queue(&bulk->stream); /* open_lane() may have replaced the connection. */
}

size_t raft_tcp_links_backlog(struct raft_tcp_links *links, const struct raft_packet *packet)
{
    const struct raft_tcp_link *link = links->has_paced ? find_link(links, packet->to) : nullptr;
    return link != nullptr ? raft_stream_backlog(&link->lanes[choose_lane(link, packet)].stream)
                           : 0;
}

struct raft_bulk_append raft_tcp_links_waiting(struct raft_tcp_links *links, raft_id to)
{
    const struct raft_tcp_link *link = find_link(links, to);
    bool has_queue = link != nullptr && raft_stream_has_queue(&link->lanes[RAFT_TCP_BULK].stream);
    return has_queue ? link->waiting : (struct raft_bulk_append){.term = 0};
}

/* Extends the range of queued entries by those of an append. An append that leaves a gap after the
 * range is not recorded; at worst it is sent twice. */
static void extend_waiting(struct raft_bulk_append *waiting, struct raft_bulk_append added)
{
    if (waiting->term != added.term || added.last < waiting->prev_index) {
        *waiting = added;
    } else if (added.prev_index <= waiting->last) {
        if (added.prev_index < waiting->prev_index) {
            waiting->prev_index = added.prev_index;
            waiting->prev_term = added.prev_term;
        }
        waiting->last = MAX(waiting->last, added.last);
    }
}

void raft_tcp_links_send(struct raft_tcp_links *links, const struct raft_node_address *node,
                         const struct raft_packet *packet, struct raft_span datagram)
{
    struct raft_tcp_link *link = prepare_link(links, node);
    enum raft_tcp_lane which = choose_lane(link, packet);
    struct raft_tcp_lane_state *lane = &link->lanes[which];
    if (!open_lane(links, link, lane)) {
        links->counts->lost++;
        return;
    }

    if (which == RAFT_TCP_BULK && !raft_stream_has_queue(&lane->stream)) {
        link->waiting = (struct raft_bulk_append){.term = 0};
    }

    bool was_paced = lane->stream.is_paced;
    struct raft_link quality;
    lane->stream.is_paced =
        raft_shaper_find_queue(links->peers->shaper, link->id, &quality) != nullptr;

    uint64_t lost_before = links->counts->lost;
    /* A full urgent lane drops the messages that it has queued. A full bulk lane drops the new
     * one. */
    bool is_intact =
        raft_stream_send(&lane->stream, datagram,
                         which == RAFT_TCP_URGENT ? RAFT_STREAM_DROP_OLD : RAFT_STREAM_DROP_NEW);

    /* Only entries that were not dropped count as queued. */
    if (which == RAFT_TCP_BULK && packet->kind == RAFT_PACKET_MESSAGE &&
        links->counts->lost == lost_before) {
        extend_waiting(&link->waiting, raft_bulk_entries(packet));
    }

    if (is_intact && (was_paced || lane->stream.is_paced)) {
        is_intact = flush_lane(links, link, lane);
    }
    update_lane(links, link, lane, is_intact);
}

bool raft_tcp_links_is_connected(struct raft_tcp_links *links, raft_id id)
{
    const struct raft_tcp_link *link = find_link(links, id);
    return link != nullptr &&
           (link->lanes[RAFT_TCP_BULK].is_connected || link->lanes[RAFT_TCP_URGENT].is_connected);
}

void raft_tcp_links_run(struct raft_tcp_links *links, uint32_t tag, uint32_t events)
{
    ASSERT(tag < RAFT_TCP_LINK_TAGS);
    struct raft_tcp_link *link = &links->list[tag / RAFT_TCP_LANES];
    struct raft_tcp_lane_state *lane = &link->lanes[tag % RAFT_TCP_LANES];
    if (lane->stream.fd >= 0) { /* An earlier event may have closed it. */
        bool has_ended = (events & ~(uint32_t)EPOLLOUT) != 0 &&
                         raft_stream_fill(&lane->stream) == RAFT_STREAM_ENDED;
        update_lane(links, link, lane, !has_ended && flush_lane(links, link, lane));
    }
}

size_t raft_tcp_links_take(struct raft_tcp_links *links, uint32_t tag,
                           uint8_t buffer[RAFT_STREAM_FRAME_MAX], union raft_socket_address *source)
{
    struct raft_tcp_link *link = &links->list[tag / RAFT_TCP_LANES];
    struct raft_tcp_lane_state *lane = &link->lanes[tag % RAFT_TCP_LANES];
    struct raft_span datagram = {.bytes = 0};

    if (raft_stream_next(&lane->stream, &datagram) == RAFT_STREAM_PARTIAL) {
        return 0;
    }

    if (datagram.bytes < RAFT_HEADER_BYTES) { /* also 0 for a frame that is too long */
        close_lane(lane);
        return 0;
    }

    memcpy(buffer, datagram.data, datagram.bytes);
    *source = link->address;
    return datagram.bytes;
}
