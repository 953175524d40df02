/* SPDX-License-Identifier: MIT
 *
 * The list of the failovers of a run, for the dashboard, the report and `timeline`.
 * view/succession.h says how they are timed. Connected clusters have no list.
 */
#ifndef RAFT_TIMELINE_FAILOVERS_H
#define RAFT_TIMELINE_FAILOVERS_H

#include "view/succession.h"
#include "json/json.h"

struct raft_failovers {
    size_t count;
    size_t room;
    struct raft_failover *list; /* the oldest first; owned. A full list loses its older half */
    struct raft_succession succession;
    uint64_t restored_ns; /* the time of the last restore; 0 = none */
};

const char *raft_failover_cause_name(enum raft_failover_cause cause); /* "cut_off" */

/* Returns what happened to the old leader: "cut off", "deposed". */
const char *raft_failover_words(const struct raft_failover *failover);

/* Appends the separator and "2 split votes", "1 failed election" or both, if there were any. */
void raft_failover_append_delays(const struct raft_failover *failover, const char *separator,
                                 char *text, size_t bytes);

/* Returns "~" for an approximate time, else "". */
const char *raft_failover_mark(const struct raft_failover *failover);

/* Adds the last failover of the succession to the list. */
void raft_failovers_add(struct raft_failovers *failovers);

/* Returns the failover that made the present leader; nullptr = none, or the next one has begun. */
const struct raft_failover *raft_failovers_present(const struct raft_failovers *failovers);

/* The durations of failovers. Transfers, those that a suspend of the machine has caused, and those
 * without a time are left out. */
struct raft_failover_summary {
    size_t count;
    size_t approximate_count; /* of these */
    size_t no_majority_count; /* of these */
    size_t frozen_count;      /* of these; they are in no median, and not in no_majority_count */
    size_t overlap_count;     /* the same for those without a gap that could be measured */
    size_t median_count;      /* the rest of these, which majority_median_us is about */
    size_t transfer_count;
    size_t suspend_count;
    size_t untimed_count;
    uint64_t median_us;
    uint64_t majority_median_us; /* without those that waited for a majority, if any is left */
    uint64_t worst_us;
};
/* Sums up the failovers that have ended at `from` or later. */
struct raft_failover_summary raft_failovers_summarize(const struct raft_failovers *failovers,
                                                      uint64_t from);

/* Adds "failovers" and "failover_summary" to an object. Times count from `from`, in ns. */
void raft_failovers_add_json(const struct raft_failovers *failovers, uint64_t from,
                             struct raft_json *json);

#endif
