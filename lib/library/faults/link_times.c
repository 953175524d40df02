/* SPDX-License-Identifier: MIT */
/* Computes when data leaves and arrives over a link (link.h). */
#include <sys/param.h>

#include "base/units.h"
#include "faults/link.h"

enum {
    BURST_US = 5000,
    BURST_BYTES_MIN = 64,
    BURST_BYTES_MAX = 65536,
    CATCH_UP_US = 250000 /* A stream that is later than this was paused, and the link was idle. */
};

/* The time of one byte at the lowest rate. */
#define STEP_NS_PER_BYTE (UINT64_C(8) * NS_PER_S / RAFT_LINK_RATE_STEP)

raft_time raft_link_delay(const struct raft_link *link, uint64_t draw)
{
    raft_time jitter = link->quality[RAFT_LINK_JITTER];
    raft_time shifted = link->quality[RAFT_LINK_DELAY] + draw % (2 * jitter + 1);
    return shifted > jitter ? shifted - jitter : 0;
}

raft_time raft_link_longest_delay(const struct raft_link *link)
{
    return (raft_time)link->quality[RAFT_LINK_DELAY] + link->quality[RAFT_LINK_JITTER];
}

raft_time raft_link_longest_time(const struct raft_link *link)
{
    bool has_queue = link->quality[RAFT_LINK_BANDWIDTH] != 0;
    return raft_link_longest_delay(link) + (has_queue ? RAFT_LINK_QUEUE_US : 0);
}

raft_time raft_link_round_trip(const struct raft_link *there, const struct raft_link *back)
{
    return raft_link_longest_delay(there) + raft_link_longest_delay(back);
}

static uint64_t measure_ns(const struct raft_link *link, size_t bytes)
{
    uint32_t bandwidth = link->quality[RAFT_LINK_BANDWIDTH];
    return bandwidth != 0 ? bytes * STEP_NS_PER_BYTE / bandwidth : 0;
}

static raft_time round_up(uint64_t ns)
{
    return (ns + NS_PER_US - 1) / NS_PER_US;
}

raft_time raft_link_transfer_time(const struct raft_link *link, size_t bytes)
{
    return round_up(measure_ns(link, bytes));
}

static void follow_bandwidth(struct raft_link_queue *queue, const struct raft_link *link,
                             raft_time now)
{
    uint32_t bandwidth = link->quality[RAFT_LINK_BANDWIDTH];
    uint64_t now_ns = now * NS_PER_US;

    if (bandwidth != queue->bandwidth && queue->empty_ns > now_ns) {
        size_t bytes = (queue->empty_ns - now_ns) * queue->bandwidth / STEP_NS_PER_BYTE;
        queue->empty_ns = now_ns + measure_ns(link, bytes);
    }
    queue->bandwidth = bandwidth;
}

raft_time raft_link_queue_end(struct raft_link_queue *queue, const struct raft_link *link,
                              raft_time now)
{
    follow_bandwidth(queue, link, now);
    return MAX(now, round_up(queue->empty_ns));
}

static raft_time append(struct raft_link_queue *queue, const struct raft_link *link,
                        raft_time ready, size_t bytes)
{
    queue->empty_ns = MAX(queue->empty_ns, ready * NS_PER_US) + measure_ns(link, bytes);
    return round_up(queue->empty_ns);
}

bool raft_link_queue_datagram(struct raft_link_queue *queue, const struct raft_link *link,
                              raft_time now, size_t bytes, raft_time *wait)
{
    if (raft_link_queue_end(queue, link, now) - now > RAFT_LINK_QUEUE_US) {
        return false;
    }

    *wait = append(queue, link, now, bytes) - now;
    return true;
}

size_t raft_link_burst(const struct raft_link *link)
{
    uint64_t bandwidth = link->quality[RAFT_LINK_BANDWIDTH];
    if (bandwidth == 0) {
        return SIZE_MAX;
    }

    uint64_t bytes = bandwidth * BURST_US * NS_PER_US / STEP_NS_PER_BYTE;
    return MIN(MAX(bytes, BURST_BYTES_MIN), BURST_BYTES_MAX);
}

raft_time raft_link_queue_burst(struct raft_link_queue *queue, const struct raft_link *link,
                                raft_time now, raft_time previous, size_t bytes)
{
    bool follows_previous = previous != 0 && previous <= now && now - previous <= CATCH_UP_US;
    follow_bandwidth(queue, link, now);
    return append(queue, link, follows_previous ? previous : now, bytes);
}
