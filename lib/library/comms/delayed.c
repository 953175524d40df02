/* SPDX-License-Identifier: MIT */
/* A binary heap of delayed datagrams, ordered by time. `waiting` counts those that wait to be
 * overtaken by a later datagram to the same node (waits_for_next). */
#include "comms/delayed.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "comms/datagram.h"

void raft_delayed_finish(struct raft_delayed *delayed)
{
    while (delayed->count > 0) {
        free(delayed->heap[--delayed->count].data);
    }

    delayed->waiting = 0;
    delayed->bytes = 0;
}

static bool is_before(const struct raft_delayed_item *a, const struct raft_delayed_item *b)
{
    return a->due != b->due ? a->due < b->due : a->order < b->order;
}

static void sift_up(struct raft_delayed *delayed, uint32_t at)
{
    struct raft_delayed_item item = delayed->heap[at];
    while (at > 0 && is_before(&item, &delayed->heap[(at - 1) / 2])) {
        delayed->heap[at] = delayed->heap[(at - 1) / 2];
        at = (at - 1) / 2;
    }
    delayed->heap[at] = item;
}

/* Puts an item at the top and moves it down to its place. */
static void sift_down(struct raft_delayed *delayed, struct raft_delayed_item item)
{
    uint32_t at = 0;
    for (uint32_t child = 1; child < delayed->count; child = 2 * at + 1) {
        if (child + 1 < delayed->count &&
            is_before(&delayed->heap[child + 1], &delayed->heap[child])) {
            child++;
        }

        if (!is_before(&delayed->heap[child], &item)) {
            break;
        }

        delayed->heap[at] = delayed->heap[child];
        at = child;
    }

    delayed->heap[at] = item;
}

bool raft_delayed_push(struct raft_delayed *delayed, const struct raft_delayed_item *item,
                       struct raft_span datagram)
{
    ASSERT(datagram.bytes > 0 && datagram.bytes <= RAFT_PACKET_BYTES_MAX);
    if (delayed->count == RAFT_DELAYED_MAX ||
        datagram.bytes > RAFT_DELAYED_BYTES_MAX - delayed->bytes) {
        return false;
    }

    struct raft_delayed_item copy = *item;
    copy.bytes = (uint32_t)datagram.bytes;
    copy.data = malloc(datagram.bytes);
    if (copy.data == nullptr) {
        return false;
    }

    memcpy(copy.data, datagram.data, datagram.bytes);
    delayed->bytes += datagram.bytes;
    delayed->waiting += copy.waits_for_next;
    delayed->heap[delayed->count++] = copy;
    sift_up(delayed, delayed->count - 1);
    return true;
}

raft_time raft_delayed_due(const struct raft_delayed *delayed)
{
    return delayed->count > 0 ? delayed->heap[0].due : UINT64_MAX;
}

bool raft_delayed_pop(struct raft_delayed *delayed, raft_time now, struct raft_delayed_item *item,
                      uint8_t *buffer)
{
    if (delayed->count == 0 || delayed->heap[0].due > now) {
        return false;
    }

    *item = delayed->heap[0];
    delayed->count--;
    delayed->waiting -= item->waits_for_next;
    if (delayed->count > 0) {
        sift_down(delayed, delayed->heap[delayed->count]);
    }

    memcpy(buffer, item->data, item->bytes);
    free(item->data);
    delayed->bytes -= item->bytes;
    return true;
}

bool raft_delayed_push_packet(struct raft_delayed *delayed, const struct raft_delayed_item *item,
                              const struct raft_serializer *serializer,
                              const struct raft_packet *packet, uint8_t *scratch)
{
    size_t bytes = raft_datagram_encode(serializer, 0, packet, scratch, RAFT_PACKET_BYTES_MAX);
    return bytes > 0 && raft_delayed_push(delayed, item, (struct raft_span){scratch, bytes});
}

bool raft_delayed_pop_packet(struct raft_delayed *delayed, raft_time now,
                             const struct raft_serializer *serializer,
                             struct raft_delayed_room *room, struct raft_delayed_item *item,
                             struct raft_packet *packet)
{
    if (!raft_delayed_pop(delayed, now, item, room->bytes)) {
        return false;
    }

    /* A received packet may hold values that do not survive a second encoding. It is dropped. */
    const struct raft_span datagram = {room->bytes, item->bytes};
    struct raft_datagram_header header;
    return raft_datagram_open(datagram, &header) == RAFT_DROP_NONE &&
           raft_datagram_decode(serializer, datagram, &header, packet, room->entries) ==
               RAFT_DROP_NONE;
}

/* Changes no place after `at`, so the caller can continue its scan of the heap. */
static void make_due(struct raft_delayed *delayed, uint32_t at, raft_time due)
{
    if (delayed->heap[at].due > due) {
        delayed->heap[at].due = due;
        sift_up(delayed, at);
    }
}

void raft_delayed_overtake(struct raft_delayed *delayed, raft_time now, raft_id to, uint64_t order)
{
    for (uint32_t i = 0; delayed->waiting > 0 && i < delayed->count; i++) {
        const struct raft_delayed_item *item = &delayed->heap[i];
        if (item->waits_for_next && item->to == to && item->order < order) {
            make_due(delayed, i, now);
        }
    }
}

bool raft_delayed_is_waiting(const struct raft_delayed *delayed, raft_id to)
{
    for (uint32_t i = 0; delayed->waiting > 0 && i < delayed->count; i++) {
        if (delayed->heap[i].waits_for_next && delayed->heap[i].to == to) {
            return true;
        }
    }
    return false;
}

void raft_delayed_shorten(struct raft_delayed *delayed, raft_time now, raft_id to,
                          raft_time longest)
{
    for (uint32_t i = 0; i < delayed->count; i++) {
        struct raft_delayed_item *item = &delayed->heap[i];
        if (item->to == to) {
            item->delay = MIN(item->delay, longest);
            make_due(delayed, i, MAX(now, item->since + longest));
        }
    }
}
