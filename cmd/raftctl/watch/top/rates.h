/* SPDX-License-Identifier: MIT
 *
 * The commit rate: counts the committed entries in intervals of half a second, called columns.
 */
#ifndef RAFTCTL_TOP_RATES_H
#define RAFTCTL_TOP_RATES_H

#include <stdint.h>

enum { TOP_RATES_COLUMNS = 256, TOP_RATES_MS = 500 };

struct top_rates {
    uint64_t column;        /* the newest one: its time divided by TOP_RATES_MS; 0 = none */
    uint64_t commit;        /* newest commit index */
    uint64_t peak;          /* of the columns that have left the ring */
    uint64_t recorded_peak; /* of the points of the record */
    uint64_t point_ms;      /* of the newest point of the record; 0 = none */
    uint64_t point_commit;  /* the highest one so far */
    uint64_t counts[TOP_RATES_COLUMNS]; /* a ring, indexed by column */
};

/* Adds the highest known commit index. It may be lower than before: in a new cluster, or when the
 * node that knew it has stopped. 0 = unknown: the rise from it is not counted. */
void top_rates_add(struct top_rates *rates, uint64_t now_ms, uint64_t commit);

/* Adds a point of the run's record (archive.h), which replaces the columns for the peak. */
void top_rates_recall(struct top_rates *rates, uint64_t ms, uint64_t commit);

/* Returns the rate per second in a column; age 0 is the newest column. */
uint64_t top_rates_at(const struct top_rates *rates, uint32_t age);

/* The rate of the last second, and the run's highest rate in one column, as in a report. */
uint64_t top_rates_now(const struct top_rates *rates);
uint64_t top_rates_peak(const struct top_rates *rates);

#endif
