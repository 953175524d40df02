/* SPDX-License-Identifier: MIT
 *
 * A histogram of latencies in microseconds, of fixed size.
 *
 * Each power of two has 64 buckets of equal width, so a percentile is at most 1.6 % too high. The
 * maximum is exact.
 */
#ifndef RAFTCTL_LATENCY_H
#define RAFTCTL_LATENCY_H

#include <stdint.h>

enum {
    LATENCY_BITS = 6,      /* 64 buckets for each power of two */
    LATENCY_BITS_MAX = 40, /* longer latencies, above 12 days, are in the last bucket */
    LATENCY_BUCKETS = (LATENCY_BITS_MAX - LATENCY_BITS + 1) << LATENCY_BITS
};

struct latency {
    uint64_t count;
    uint64_t max_us;
    uint64_t buckets[LATENCY_BUCKETS];
};

void latency_add(struct latency *latency, uint64_t us);

/* Adds the latencies of another histogram. */
void latency_merge(struct latency *latency, const struct latency *other);

/* Returns a percentile: 990 thousandths are p99. 0 if there is no latency yet. */
uint64_t latency_at(const struct latency *latency, uint32_t thousandths);

#endif
