/* SPDX-License-Identifier: MIT
 *
 * Computes the commit rate for the dashboard. A column is an interval of half a second, and its age
 * is the number of newer columns.
 */
#include "top/rates.h"

#include <sys/param.h>

enum { COLUMNS_PER_SECOND = 1000 / TOP_RATES_MS };
enum { GAP_COLUMNS = 4 }; /* more columns without a call of top_rates_add() are a long gap */

void top_rates_add(struct top_rates *rates, uint64_t now_ms, uint64_t commit)
{
    uint64_t column = now_ms / TOP_RATES_MS;
    if (rates->column == 0) { /* the first call */
        rates->column = column;
        rates->commit = commit;
        return;
    }

    /* The ring reuses its oldest columns, so the new ones start from 0. */
    uint64_t new_columns = column > rates->column ? column - rates->column : 0;
    for (uint64_t i = 0; i < new_columns && i < TOP_RATES_COLUMNS; i++) {
        uint64_t *count = &rates->counts[(column - i) % TOP_RATES_COLUMNS];
        rates->peak = MAX(rates->peak, *count * COLUMNS_PER_SECOND);
        *count = 0;
    }
    rates->column += new_columns;

    /* A commit index of 0 is unknown, and a rise from it would count the whole log. The index falls
     * when the node that knew it stops. */
    uint64_t rise = rates->commit != 0 && commit > rates->commit ? commit - rates->commit : 0;

    /* After a long gap, the rise is spread evenly over the columns of the gap. Each gets the
     * difference of two rounded sums, so that rounding loses no entry. */
    uint64_t parts = new_columns > GAP_COLUMNS ? new_columns : 1;
    for (uint64_t i = 0; i < parts && i < TOP_RATES_COLUMNS; i++) {
        rates->counts[(rates->column - i) % TOP_RATES_COLUMNS] +=
            rise * (parts - i) / parts - rise * (parts - i - 1) / parts;
    }

    rates->commit = commit;
}

void top_rates_recall(struct top_rates *rates, uint64_t ms, uint64_t commit)
{
    if (rates->point_ms != 0 && ms > rates->point_ms && commit > rates->point_commit) {
        uint64_t columns = MAX(1, (ms - rates->point_ms + TOP_RATES_MS / 2) / TOP_RATES_MS);
        uint64_t rate = (commit - rates->point_commit) * COLUMNS_PER_SECOND / columns;
        rates->recorded_peak = MAX(rates->recorded_peak, rate);
    }

    rates->point_ms = ms;
    rates->point_commit = MAX(rates->point_commit, commit);
}

static uint64_t count_at(const struct top_rates *rates, uint32_t age)
{
    if (age >= TOP_RATES_COLUMNS || age >= rates->column) {
        return 0;
    }
    return rates->counts[(rates->column - age) % TOP_RATES_COLUMNS];
}

uint64_t top_rates_at(const struct top_rates *rates, uint32_t age)
{
    return count_at(rates, age) * COLUMNS_PER_SECOND;
}

/* Returns the entries of the second that ends with the column of this age. */
static uint64_t sum_second(const struct top_rates *rates, uint32_t age)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < COLUMNS_PER_SECOND; i++) {
        sum += count_at(rates, age + i);
    }
    return sum;
}

uint64_t top_rates_now(const struct top_rates *rates)
{
    /* The newest column is not complete yet, so it counts only if it raises the rate. */
    uint64_t without_newest = sum_second(rates, 1);
    uint64_t with_newest = sum_second(rates, 0);
    return with_newest > without_newest ? with_newest : without_newest;
}

uint64_t top_rates_peak(const struct top_rates *rates)
{
    /* The nodes time the record, while the columns depend on when the dashboard gets to run: a late
     * read can put two half seconds into one. The record lacks only the present half second. */
    if (rates->point_ms != 0) {
        return MAX(rates->recorded_peak, top_rates_now(rates));
    }

    uint64_t peak = rates->peak;
    for (uint32_t age = 0; age < TOP_RATES_COLUMNS; age++) {
        uint64_t rate = top_rates_at(rates, age);
        peak = MAX(peak, rate);
    }
    return peak;
}
