/* SPDX-License-Identifier: MIT
 *
 * The uncertainty of failover times, at a level of 95 %. The methods use only ranks, so they assume
 * no distribution, and a round that was "over" counts as longer than all that ended.
 */
#ifndef RAFTCTL_FAILOVER_STATISTICS_H
#define RAFTCTL_FAILOVER_STATISTICS_H

#include <stdint.h>

/* With fewer rounds, even the shortest and the longest miss the median in more than 5 %. */
enum { FAILOVER_SAMPLE_MIN = 6 };

struct failover_sample {
    const double *ms; /* ascending; INFINITY = over */
    uint32_t count;
    double limit_ms; /* a round that was over took longer than this */
};

/* NAN = too few rounds. An end is infinite if rounds that were over leave it open. */
struct failover_interval {
    double low;
    double high;
};

/* Returns the two order statistics that the binomial distribution gives for the median. */
struct failover_interval failover_median_interval(const struct failover_sample *sample);

enum failover_finding { FAILOVER_TOO_FEW, FAILOVER_NOT_SEEN, FAILOVER_SOONER, FAILOVER_LATER };

struct failover_difference {
    enum failover_finding finding; /* of the two-sided Mann-Whitney test */
    /* The Hodges-Lehmann estimate: the median of the differences of all pairs of rounds. Positive
     * is later. NAN if it depends on the length of rounds that were over. */
    double ms;
    struct failover_interval interval;
};

/* Returns the least number of rounds on each side with which one of so many comparisons can show a
 * difference. */
uint32_t failover_rounds_needed(uint32_t tests);

/* `tests` is the number of comparisons that share the 5 % (Bonferroni's correction). */
struct failover_difference failover_difference(const struct failover_sample *sample,
                                               const struct failover_sample *base, uint32_t tests);

#endif
