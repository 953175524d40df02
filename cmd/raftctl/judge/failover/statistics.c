/* SPDX-License-Identifier: MIT */
/* Computes the interval of a median, and compares two samples by their ranks.
 *
 * A round that was "over" has passed its time limit. Its time is INFINITY: only a lower bound is
 * known.
 */
#include "failover/statistics.h"

#include <math.h>

#define TAIL     0.025 /* the probability beyond each end of an interval */
#define NEVER_US (INT64_C(1) << 50)

struct failover_interval failover_median_interval(const struct failover_sample *sample)
{
    uint32_t count = sample->count;
    if (count < FAILOVER_SAMPLE_MIN) {
        return (struct failover_interval){NAN, NAN};
    }

    /* The probability that exactly, and that at most, `rank` rounds are below the median. The
     * first is a logarithm, because 2 ^ -5000 is too small for a double. */
    double log_exactly = count * log(0.5);
    double at_most = exp(log_exactly);
    uint32_t rank = 0;
    while (at_most <= TAIL) {
        log_exactly += log((double)(count - rank) / (rank + 1));
        at_most += exp(log_exactly);
        rank++;
    }

    return (struct failover_interval){sample->ms[rank - 1], sample->ms[count - rank]};
}

/* Returns the time up to which the order of the rounds is known. */
static double known_until(const struct failover_sample *sample)
{
    return isinf(sample->ms[sample->count - 1]) ? sample->limit_ms : INFINITY;
}

/* Returns a time, or INFINITY if it is above the limit or past the end of the sample. */
static double time_within(const struct failover_sample *sample, uint32_t i, double limit_ms)
{
    return i < sample->count && sample->ms[i] <= limit_ms ? sample->ms[i] : INFINITY;
}

static uint32_t count_equal(const struct failover_sample *sample, uint32_t first, double ms,
                            double limit_ms)
{
    uint32_t end = first;
    while (end < sample->count && time_within(sample, end, limit_ms) <= ms) {
        end++;
    }
    return end - first;
}

/* Returns where a tail of the normal distribution with this probability begins. */
static double find_z(double tail)
{
    double low = 0;
    double high = 10;
    while (high - low > 1e-7) {
        double middle = (low + high) / 2;
        if (erfc(middle / sqrt(2)) / 2 > tail) {
            low = middle;
        } else {
            high = middle;
        }
    }
    return high;
}

struct rank_test {
    double later;    /* Mann-Whitney's U: the pairs in which the sample is later; a tie is half */
    double critical; /* so few pairs on one side, or fewer, show a difference */
};

static double find_critical(double pairs, double variance, double tail)
{
    return pairs / 2 - 0.5 - find_z(tail) * sqrt(variance);
}

uint32_t failover_rounds_needed(uint32_t tests)
{
    for (uint32_t rounds = FAILOVER_SAMPLE_MIN;; rounds++) {
        double pairs = (double)rounds * rounds;
        if (find_critical(pairs, pairs / 12 * (2 * rounds + 1), TAIL / tests) >= 0) {
            return rounds;
        }
    }
}

/* Uses the normal approximation, corrected for ties and continuity. Rounds above the shorter time
 * limit are ties. */
static struct rank_test test_ranks(const struct failover_sample *sample,
                                   const struct failover_sample *base, double tail)
{
    double limit_ms = fmin(known_until(sample), known_until(base));
    double pairs = (double)sample->count * base->count;
    double total = sample->count + base->count;
    double later = 0;
    double ties = 0;

    /* Go through both samples in ascending order, one group of equal times in each turn. */
    for (uint32_t i = 0, k = 0; i < sample->count || k < base->count;) {
        double ms = fmin(time_within(sample, i, limit_ms), time_within(base, k, limit_ms));
        uint32_t in_sample = count_equal(sample, i, ms, limit_ms);
        uint32_t in_base = count_equal(base, k, ms, limit_ms);
        double equal = in_sample + in_base;
        later += in_sample * (k + in_base / 2.0);
        ties += equal * equal * equal - equal;
        i += in_sample;
        k += in_base;
    }

    double variance = pairs / 12 * fmax(total + 1 - ties / (total * (total - 1)), 0);
    return (struct rank_test){later, find_critical(pairs, variance, tail)};
}

static int64_t time_us(const struct failover_sample *sample, uint32_t i, int64_t if_over)
{
    return isinf(sample->ms[i]) ? if_over : llround(sample->ms[i] * 1000);
}

/* Returns the least value that the difference a - b with this rank (from 0) among all pairs can
 * have, whatever the length of the rounds that were over. It bisects, because there may be 25
 * million pairs. */
static double least_difference(const struct failover_sample *a, const struct failover_sample *b,
                               uint64_t rank)
{
    /* The difference is least if a round of `a` that was over ended at its limit, and one of `b`
     * never ended. */
    int64_t limit_us = llround(a->limit_ms * 1000);
    int64_t low = -NEVER_US;
    int64_t high = NEVER_US;

    while (low < high) {
        int64_t middle = low + (high - low) / 2;
        uint64_t at_most_middle = 0;

        /* Counts the pairs whose difference is at most `middle`: for each i, those from k on. Both
         * samples ascend, so k never has to go back. */
        for (uint32_t i = 0, k = 0; i < a->count; i++) {
            while (k < b->count && time_us(a, i, limit_us) - time_us(b, k, NEVER_US) > middle) {
                k++;
            }
            at_most_middle += b->count - k;
        }
        if (at_most_middle > rank) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }

    /* A value this low comes from a round that never ended, so there is no lower bound. */
    return low < -NEVER_US / 2 ? -INFINITY : (double)low / 1000;
}

static double least_median(const struct failover_sample *a, const struct failover_sample *b)
{
    uint64_t pairs = (uint64_t)a->count * b->count;
    return (least_difference(a, b, (pairs - 1) / 2) + least_difference(a, b, pairs / 2)) / 2;
}

struct failover_difference failover_difference(const struct failover_sample *sample,
                                               const struct failover_sample *base, uint32_t tests)
{
    struct failover_difference difference = {FAILOVER_TOO_FEW, NAN, {NAN, NAN}};
    uint32_t needed = failover_rounds_needed(tests);
    if (sample->count < needed || base->count < needed) {
        return difference;
    }

    struct rank_test test = test_ranks(sample, base, TAIL / tests);
    if (test.later <= test.critical) {
        difference.finding = FAILOVER_SOONER;
    } else if ((double)sample->count * base->count - test.later <= test.critical) {
        difference.finding = FAILOVER_LATER;
    } else {
        difference.finding = FAILOVER_NOT_SEEN;
    }

    /* The interval leaves out the `critical` lowest and highest differences. The greatest value of
     * sample - base is minus the least one of base - sample. "0 -" gives no negative zero. */
    difference.interval.low = least_difference(sample, base, (uint64_t)test.critical);
    difference.interval.high = 0 - least_difference(base, sample, (uint64_t)test.critical);

    /* Rounds that were over give bounds for the median. It is known only if the bounds meet. */
    double least = least_median(sample, base);
    double most = -least_median(base, sample);
    if (most <= least) {
        difference.ms = least;
    }
    return difference;
}
