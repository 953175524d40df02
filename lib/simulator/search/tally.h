/* SPDX-License-Identifier: MIT
 *
 * The sums of the runs of a search, and the worst of them. They do not depend on the order in which
 * the runs are counted.
 */
#ifndef RAFT_SEARCH_TALLY_H
#define RAFT_SEARCH_TALLY_H

#include "search/run.h"

enum { RAFT_SEARCH_WORKERS_MAX = 64, RAFT_SEARCH_GROUPS_MAX = 20, RAFT_SEARCH_SEEDS_NAMED = 8 };

/* The runs that show the same finding. */
struct raft_search_group {
    struct raft_search_run first;
    uint64_t runs;
    double found_after; /* seconds */
};

/* Seeds whose run has not reached its end. */
struct raft_search_unfinished {
    uint32_t count;
    uint64_t list[RAFT_SEARCH_WORKERS_MAX];
};

/* The runs that could not make a check which the run without faults made. */
struct raft_search_unread {
    uint64_t runs;
    uint64_t seeds[RAFT_SEARCH_SEEDS_NAMED]; /* of the first of them */
    char why[RAFT_LIVE_WHY_BYTES];
};

/* The runs that have seen a violation of one check, but have not proved it. */
struct raft_search_doubt {
    uint64_t runs;
    uint64_t seed;                  /* the lowest of them */
    char text[RAFT_LIVE_WHY_BYTES]; /* of that run, or else of the run without faults */
};

struct raft_search_tally {
    /* The caller sets these two. */
    double begin;     /* raft_search_clock() */
    bool keeps_going; /* a finding does not end the search, and findings are grouped */

    struct raft_search_run
        worst; /* of the runs with the worst verdict, that with the lowest seed */
    struct raft_search_counts counts;
    uint64_t verdicts[RAFT_SEARCH_FAILED + 1];
    uint64_t planned[RAFT_HUNT_SITUATION_COUNT]; /* runs that have attempted the situation */
    uint64_t reached[RAFT_HUNT_SITUATION_COUNT]; /* .. and in which it took place */
    bool has_cas;                                /* a cas has got a result */

    struct raft_search_group
        groups[RAFT_SEARCH_GROUPS_MAX]; /* with keeps_going, in the order of their seeds */
    uint32_t groups_count;
    uint64_t ungrouped; /* runs with further findings, for which there was no room */

    /* Why a check cannot be made; "" = it can. */
    char unchecked[RAFT_LIVE_COUNT][RAFT_LIVE_WHY_BYTES];
    struct raft_search_unread unread[RAFT_LIVE_COUNT];
    struct raft_search_doubt doubts[RAFT_LIVE_COUNT];
    char unchecked_files[RAFT_GUEST_FILES_TEXT]; /* of all runs, the last in the alphabet */
    char skipped[RAFT_SEARCH_SKIPPED_BYTES];     /* the lines of all runs, each once */

    struct raft_search_unfinished cut_off; /* the seeds that were still playing at the time limit */
    struct raft_search_unfinished cut_short; /* the first seeds with the verdict CUT */
    bool lacks_first_seed;                   /* it was cut off, so there is no verdict */
};

/* Orders verdicts; the highest is reported. */
int raft_search_rank(enum raft_search_verdict verdict);
/* Adds a run to the sums, and keeps it if it is the worst one. */
void raft_search_count(struct raft_search_tally *tally, const struct raft_search_run *run);
/* Keeps the doubt of a run that is not counted. */
void raft_search_note_doubt(struct raft_search_tally *tally, const struct raft_search_run *run);

#endif
