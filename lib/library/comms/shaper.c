/* SPDX-License-Identifier: MIT */
#include "comms/shaper.h"

static bool find_link(const struct raft_shaper *shaper, raft_id to, struct raft_shaper_link *link)
{
    return shaper != nullptr && to != 0 && shaper->find_link(shaper->context, to, link);
}

static bool find_link_of_packet(const struct raft_shaper *shaper, raft_id to,
                                struct raft_shaper_link *link)
{
    return shaper != nullptr && shaper->has_packet && find_link(shaper, to, link);
}

static bool find_link_of_parts(const struct raft_shaper *shaper, raft_id to,
                               struct raft_shaper_link *link)
{
    return find_link(shaper, to, link) && raft_link_longest_time(&link->quality) > 0;
}

raft_time raft_shaper_draw_delay(const struct raft_shaper *shaper, const struct raft_link *link)
{
    /* In a simulation, each draw is a recorded choice. */
    uint64_t jitter = link->quality[RAFT_LINK_JITTER];
    return raft_link_delay(link, jitter != 0 ? shaper->draw(shaper->context, 2 * jitter + 1) : 0);
}

bool raft_shaper_times_parts(const struct raft_shaper *shaper, raft_id to)
{
    struct raft_shaper_link link;
    return find_link_of_parts(shaper, to, &link);
}

static raft_time make_due(const struct raft_shaper *shaper, raft_time wait)
{
    return wait != 0 ? *shaper->now + wait : 0;
}

static raft_time send_datagram(struct raft_shaper *shaper, const struct raft_shaper_link *link,
                               size_t bytes, raft_time delay)
{
    raft_time wait;
    if (!raft_link_queue_datagram(&shaper->queues[link->slot], &link->quality, *shaper->now, bytes,
                                  &wait)) {
        shaper->dropped++;
        return RAFT_SHAPER_DROPPED;
    }
    return make_due(shaper, wait + delay);
}

raft_time raft_shaper_send_packet(struct raft_shaper *shaper, raft_id to, size_t bytes)
{
    struct raft_shaper_link link;
    if (!find_link_of_packet(shaper, to, &link)) {
        return 0;
    }

    raft_time due = send_datagram(shaper, &link, bytes, shaper->packet_delay);
    shaper->packet_due = due != RAFT_SHAPER_DROPPED ? due : 0;
    return due;
}

raft_time raft_shaper_send_part(struct raft_shaper *shaper, raft_id to, size_t bytes)
{
    struct raft_shaper_link link;
    if (!find_link_of_parts(shaper, to, &link)) {
        return 0;
    }

    if (link.is_cut) {
        return RAFT_SHAPER_DROPPED;
    }
    return send_datagram(shaper, &link, bytes, raft_shaper_draw_delay(shaper, &link.quality));
}

raft_time raft_shaper_time_frame(struct raft_shaper *shaper, raft_id to, size_t bytes)
{
    struct raft_shaper_link link;
    if (!find_link_of_packet(shaper, to, &link)) {
        return 0;
    }

    raft_time now = *shaper->now;
    raft_time wait = raft_link_queue_end(&shaper->queues[link.slot], &link.quality, now) - now +
                     raft_link_transfer_time(&link.quality, bytes);
    shaper->packet_due = make_due(shaper, wait + shaper->packet_delay);
    return shaper->packet_due;
}

struct raft_link_queue *raft_shaper_find_queue(struct raft_shaper *shaper, raft_id to,
                                               struct raft_link *quality)
{
    struct raft_shaper_link link;
    if (!find_link(shaper, to, &link) || link.quality.quality[RAFT_LINK_BANDWIDTH] == 0) {
        return nullptr;
    }

    *quality = link.quality;
    return &shaper->queues[link.slot];
}
