/* SPDX-License-Identifier: MIT */
#include "comms/arrivals.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/bytes.h"

struct raft_arrivals *raft_arrivals_create(const struct raft_serializer *serializer)
{
    struct raft_arrivals *arrivals = calloc(1, sizeof *arrivals);
    if (arrivals != nullptr) {
        arrivals->serializer = serializer;
    }
    return arrivals;
}

void raft_arrivals_destroy(struct raft_arrivals **arrivals)
{
    if (*arrivals != nullptr) {
        raft_arrivals_clear(*arrivals);
    }
    free(*arrivals);
    *arrivals = nullptr;
}

void raft_arrivals_clear(struct raft_arrivals *arrivals)
{
    raft_delayed_finish(&arrivals->packets);
    raft_delayed_finish(&arrivals->hints);
}

bool raft_arrivals_keep(struct raft_arrivals *arrivals, const struct raft_packet *packet,
                        raft_time now, raft_time due)
{
    const struct raft_delayed_item item = {
        .due = due, .since = now, .order = ++arrivals->order, .to = packet->from};
    return raft_delayed_push_packet(&arrivals->packets, &item, arrivals->serializer, packet,
                                    arrivals->scratch);
}

bool raft_arrivals_keep_part(struct raft_arrivals *arrivals, struct raft_delayed_item item,
                             struct raft_span head, struct raft_span body)
{
    item.order = ++arrivals->order;
    item.is_part = true;
    (void)raft_bytes_put_span(raft_bytes_put_span(arrivals->scratch, head), body);
    return raft_delayed_push(&arrivals->packets, &item,
                             (struct raft_span){arrivals->scratch, head.bytes + body.bytes});
}

void raft_arrivals_keep_hint(struct raft_arrivals *arrivals, const struct raft_packet *hint,
                             raft_time now, const struct raft_arrivals_path *path)
{
    struct raft_delayed_item item = {.due = now + raft_link_longest_delay(&path->back),
                                     .since = now,
                                     .order = ++arrivals->order,
                                     .to = hint->from};

    /* The connection that replaces an ended one is refused only after a further round trip. The
     * link may have become faster since that end. */
    raft_time *refusable = &arrivals->refusable[path->slot];
    raft_time after_round_trip = item.due + raft_link_round_trip(&path->there, &path->back);
    if (hint->hint == RAFT_HINT_DISCONNECTED) {
        *refusable = after_round_trip;
    } else {
        item.due = MAX(item.due, MIN(*refusable, after_round_trip));
    }

    /* If there is no room, a later hint repeats this one. */
    const uint8_t kind = (uint8_t)hint->hint;
    (void)raft_delayed_push(&arrivals->hints, &item, (struct raft_span){&kind, 1});
}

raft_time raft_arrivals_due(const struct raft_arrivals *arrivals)
{
    return MIN(raft_delayed_due(&arrivals->packets), raft_delayed_due(&arrivals->hints));
}

bool raft_arrivals_take_part(struct raft_arrivals *arrivals, raft_time now, raft_id *from,
                             struct raft_span *part)
{
    struct raft_delayed_item item;
    if (arrivals->packets.count == 0 || !arrivals->packets.heap[0].is_part ||
        !raft_delayed_pop(&arrivals->packets, now, &item, arrivals->room.bytes)) {
        return false;
    }

    *from = item.to;
    *part = (struct raft_span){arrivals->room.bytes, item.bytes};
    return true;
}

bool raft_arrivals_take(struct raft_arrivals *arrivals, raft_time now, struct raft_packet *packet)
{
    struct raft_delayed_item item;
    if (raft_delayed_pop_packet(&arrivals->packets, now, arrivals->serializer, &arrivals->room,
                                &item, packet)) {
        return true;
    }

    if (!raft_delayed_pop(&arrivals->hints, now, &item, arrivals->room.bytes)) {
        return false;
    }

    *packet = (struct raft_packet){
        .kind = RAFT_PACKET_HINT, .from = item.to, .hint = (enum raft_hint)arrivals->room.bytes[0]};
    return true;
}

void raft_arrivals_shorten(struct raft_arrivals *arrivals, raft_time now, raft_id from,
                           raft_time longest)
{
    raft_delayed_shorten(&arrivals->packets, now, from, longest);
    raft_delayed_shorten(&arrivals->hints, now, from, longest);
}
