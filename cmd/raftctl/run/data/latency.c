/* SPDX-License-Identifier: MIT */
/* Counts latencies in a histogram and computes percentiles. */
#include "data/latency.h"

#include <sys/param.h>

/* A value below 2^(LATENCY_BITS + 1) has its own bucket. A larger value is shifted right until it
 * is below that limit; each shift moves it 2^LATENCY_BITS buckets further. */
static uint32_t find_bucket(uint64_t us)
{
    uint32_t shift = 0;
    while (us >> shift >= UINT64_C(2) << LATENCY_BITS) {
        shift++;
    }

    uint64_t bucket = ((uint64_t)shift << LATENCY_BITS) + (us >> shift);
    return bucket < LATENCY_BUCKETS ? (uint32_t)bucket : LATENCY_BUCKETS - 1;
}

/* Returns the largest value of a bucket. */
static uint64_t find_value(uint32_t bucket)
{
    uint32_t power = bucket >> LATENCY_BITS;
    uint32_t shift = power > 1 ? power - 1 : 0;
    uint64_t first = bucket - ((uint64_t)shift << LATENCY_BITS);
    return ((first + 1) << shift) - 1;
}

void latency_add(struct latency *latency, uint64_t us)
{
    latency->count++;
    latency->max_us = MAX(latency->max_us, us);
    latency->buckets[find_bucket(us)]++;
}

void latency_merge(struct latency *latency, const struct latency *other)
{
    latency->count += other->count;
    latency->max_us = MAX(latency->max_us, other->max_us);
    for (uint32_t i = 0; i < LATENCY_BUCKETS; i++) {
        latency->buckets[i] += other->buckets[i];
    }
}

uint64_t latency_at(const struct latency *latency, uint32_t thousandths)
{
    /* The nearest rank: the number of values is rounded up. */
    uint64_t wanted = (latency->count * thousandths + 999) / 1000;
    uint64_t seen = 0;
    for (uint32_t i = 0; i < LATENCY_BUCKETS && wanted > 0; i++) {
        seen += latency->buckets[i];
        if (seen >= wanted) {
            uint64_t us = find_value(i);

            /* The end of a bucket may lie above the largest value, and the last bucket has no
             * end. */
            return i < LATENCY_BUCKETS - 1 && us < latency->max_us ? us : latency->max_us;
        }
    }
    return 0;
}
