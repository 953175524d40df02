/* SPDX-License-Identifier: MIT
 *
 * Keeps the state of large transfers, one "link" for each node or client; a client has id 0.
 * Reassembles large packets from their fragments, and acknowledges these by "reports".
 * bulk_send.c is the sending half.
 */
#include "comms/bulk.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "comms/bulk_link.h"

enum {
    IDLE_US = 10 * 1000 * 1000,  /* unfinished packets are dropped after so much silence */
    REPLACEABLE_US = 1000 * 1000 /* a client that was silent for so long may be replaced */
};

struct raft_bulk *raft_bulk_create(const struct raft_bulk_options *options)
{
    struct raft_bulk *bulk = raft_calloc(1, sizeof *bulk);
    bulk->options = *options;
    bulk->transfer = options->seed;
    bulk->generation = options->seed;
    bulk->now = 1; /* A send time of 0 would mean that a fragment was not sent. */
    return bulk;
}

static bool is_same_peer(const struct raft_node_address *one, const struct raft_node_address *other)
{
    return one->id == other->id &&
           (one->id != 0 || raft_endpoint_equals(&one->address, &other->address));
}

struct raft_bulk_link *raft_bulk_find(const struct raft_bulk *bulk,
                                      const struct raft_node_address *peer)
{
    for (uint32_t i = 0; i < bulk->count; i++) {
        if (is_same_peer(&bulk->links[i]->peer, peer)) {
            return bulk->links[i];
        }
    }
    return nullptr;
}

void raft_bulk_drop_queues(struct raft_bulk *bulk)
{
    for (uint32_t i = 0; i < bulk->count; i++) {
        raft_bulk_queue_drop(bulk, bulk->links[i]);
    }
}

static void drop_link(struct raft_bulk *bulk, uint32_t at)
{
    struct raft_bulk_link *link = bulk->links[at];
    raft_bulk_queue_drop(bulk, link);
    raft_fragment_in_finish(&link->in);
    free(link);
    bulk->links[at] = bulk->links[--bulk->count];
}

/* Whether the link belongs to a client that has no packet in progress, or has been silent for long.
 * The body of a complete packet counts as in progress: the caller may still use it. */
static bool is_replaceable(const struct raft_bulk *bulk, const struct raft_bulk_link *link)
{
    bool is_busy = link->queue != nullptr || link->in.body != nullptr;
    return link->peer.id == 0 && (!is_busy || bulk->now - link->used >= REPLACEABLE_US);
}

/* Returns whether one more client fits. At the limit it drops the oldest replaceable client. */
static bool make_room_for_client(struct raft_bulk *bulk)
{
    uint32_t clients = 0;
    uint32_t oldest = RAFT_BULK_LINKS_MAX; /* none yet */
    for (uint32_t i = 0; i < bulk->count; i++) {
        if (bulk->links[i]->peer.id == 0) {
            clients++;
        }

        if (is_replaceable(bulk, bulk->links[i]) &&
            (oldest == RAFT_BULK_LINKS_MAX || bulk->links[i]->used < bulk->links[oldest]->used)) {
            oldest = i;
        }
    }

    if (clients >= RAFT_BULK_CLIENTS_MAX && oldest < RAFT_BULK_LINKS_MAX) {
        drop_link(bulk, oldest);
        clients--;
    }

    return clients < RAFT_BULK_CLIENTS_MAX;
}

struct raft_bulk_link *raft_bulk_find_or_add(struct raft_bulk *bulk,
                                             const struct raft_node_address *peer)
{
    struct raft_bulk_link *link = raft_bulk_find(bulk, peer);
    if (link != nullptr) {
        link->peer = *peer;
        return link;
    }

    if ((peer->id == 0 && !make_room_for_client(bulk)) || bulk->count == RAFT_BULK_LINKS_MAX) {
        return nullptr;
    }

    link = calloc(1, sizeof *link);
    if (link != nullptr) {
        link->peer = *peer;
        raft_rto_init(&link->rto);
        link->used = bulk->now;
        bulk->links[bulk->count++] = link;
    }
    return link;
}

void raft_bulk_forget(struct raft_bulk *bulk, raft_id id)
{
    for (uint32_t i = 0; i < bulk->count; i++) {
        if (bulk->links[i]->peer.id == id) {
            drop_link(bulk, i);
            return;
        }
    }
}

void raft_bulk_destroy(struct raft_bulk **bulk)
{
    while (*bulk != nullptr && (*bulk)->count > 0) {
        drop_link(*bulk, 0);
    }
    free(*bulk);
    *bulk = nullptr;
}

void raft_bulk_run(struct raft_bulk *bulk, raft_time now)
{
    bulk->now = MAX(bulk->now, now);
    for (uint32_t i = 0; i < bulk->count; i++) {
        struct raft_bulk_link *link = bulk->links[i];
        if (link->queue != nullptr && bulk->now >= link->due) {
            raft_bulk_queue_repeat(bulk, link);
        }

        /* Frees an unfinished packet whose sender has fallen silent. */
        if (link->in.missing > 0 && bulk->now - link->used >= IDLE_US) {
            raft_fragment_in_finish(&link->in);
            link->in.count = 0;
            link->in.missing = 0;
        }
    }
}

raft_time raft_bulk_due(const struct raft_bulk *bulk)
{
    raft_time due = UINT64_MAX;
    for (uint32_t i = 0; i < bulk->count; i++) {
        const struct raft_bulk_link *link = bulk->links[i];
        if (link->queue != nullptr && link->due < due) {
            due = link->due;
        }

        if (link->in.missing > 0 && link->used + IDLE_US < due) {
            due = link->used + IDLE_US;
        }
    }

    return due;
}

/* -- receiving ----------------------------------------------------------------------------------*/

/* Whether this fragment belongs to a packet that came before the current one. The numbers of
 * transfers wrap around. in.count is 0 if there is no current packet. */
static bool is_old(const struct raft_bulk_link *link, const struct raft_datagram_header *header,
                   const struct raft_fragment *fragment)
{
    return link->in.count != 0 && link->incarnation == header->incarnation &&
           (int32_t)(fragment->transfer - link->in.transfer) < 0;
}

static bool is_current(const struct raft_bulk_link *link, const struct raft_datagram_header *header,
                       const struct raft_fragment *fragment)
{
    return link->in.count != 0 && link->incarnation == header->incarnation &&
           fragment->transfer == link->in.transfer;
}

enum raft_bulk_taken raft_bulk_take(struct raft_bulk *bulk, const struct raft_node_address *from,
                                    const struct raft_datagram_header *header,
                                    struct raft_span *body)
{
    struct raft_fragment fragment;
    if (!raft_fragment_read(header->fragment, header->fragments, *body,
                            RAFT_PACKET_BYTES_MAX - RAFT_HEADER_BYTES, &fragment)) {
        return RAFT_BULK_MALFORMED;
    }

    struct raft_bulk_link *link = raft_bulk_find_or_add(bulk, from);
    if (link == nullptr) {
        return RAFT_BULK_FULL;
    }

    /* A late fragment must not replace the packet that is being reassembled. */
    if (is_old(link, header, &fragment)) {
        return RAFT_BULK_PART;
    }

    if (!is_current(link, header, &fragment)) {
        link->incarnation = header->incarnation;
        /* Each reassembly gets a new number, never 0. The sender then forgets older reports. */
        bulk->generation = bulk->generation == UINT32_MAX ? 1 : bulk->generation + 1;
        if (!raft_fragment_in_begin(&link->in, &fragment, bulk->generation)) {
            return RAFT_BULK_FULL;
        }
    }

    /* A repeated fragment gets a report too, because the earlier report may have been lost. */
    bulk->must_answer = true;
    link->must_report = true;
    link->used = bulk->now;

    if (!raft_fragment_in_take(&link->in, &fragment)) {
        return RAFT_BULK_PART;
    }

    *body = (struct raft_span){link->in.body, link->in.whole_bytes};
    return RAFT_BULK_WHOLE;
}

static void send_report(struct raft_bulk *bulk, struct raft_bulk_link *link)
{
    const struct raft_bulk_options *options = &bulk->options;
    const struct raft_datagram_header header = {.type = RAFT_DATAGRAM_REPORT, .fragments = 1};
    uint8_t report[RAFT_REPORT_BYTES_MAX];
    size_t bytes = raft_fragment_in_report(&link->in, report);
    options->send(options->context, &link->peer, &header, (struct raft_span){0},
                  (struct raft_span){report, bytes});

    link->must_report = false;
}

void raft_bulk_send_reports(struct raft_bulk *bulk)
{
    for (uint32_t i = 0; bulk->must_answer && i < bulk->count; i++) {
        if (bulk->links[i]->must_report) {
            send_report(bulk, bulk->links[i]);
        }
    }
}

void raft_bulk_answer(struct raft_bulk *bulk)
{
    raft_bulk_send_reports(bulk);
    for (uint32_t i = 0; bulk->must_answer && i < bulk->count; i++) {
        if (bulk->links[i]->in.missing == 0) {
            raft_fragment_in_finish(&bulk->links[i]->in);
        }
    }

    bulk->must_answer = false;
}
