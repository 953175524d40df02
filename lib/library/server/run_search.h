/* SPDX-License-Identifier: MIT
 *
 * Finds the runs of equal terms in a node's log, from the newest one back, for the request `terms`.
 *
 * Terms never decrease within a log, so bisection finds the beginning of a run, and the cost does
 * not grow with the number of entries. A node has the terms of its newer entries in memory. After a
 * restart the older ones are only on disk: the search then names one entry at a time for the caller
 * to read. Those entries are committed, so they cannot change between two reads.
 */
#ifndef RAFT_SERVER_RUN_SEARCH_H
#define RAFT_SERVER_RUN_SEARCH_H

#include "node/node.h"
#include "json/json.h"

enum { RAFT_RUN_SEARCH_MAX = 64 }; /* older runs are left out */

struct raft_run_search {
    raft_index last;      /* of the log */
    raft_index stored;    /* the first entry that can be read from the disk; 0 = none can */
    bool reads_disk;      /* the terms in memory are exhausted */
    struct raft_run run;  /* the oldest entry so far of the run in question; term 0 = finished */
    raft_index below;     /* the newest entry that is not known to belong to that run */
    raft_term below_term; /* 0 = unknown */
    uint32_t count;
    struct raft_run found[RAFT_RUN_SEARCH_MAX]; /* the newest first */
};

void raft_run_search_begin(struct raft_run_search *search, const struct raft_node *node);

/* Searches as far as possible without the disk. Returns the index of the entry to read next, or 0
 * if the search is finished. */
raft_index raft_run_search_continue(struct raft_run_search *search, const struct raft_node *node);

/* Takes the term of the entry that was to be read; 0 = it could not be read. */
void raft_run_search_take(struct raft_run_search *search, raft_term term);

/* Adds the fields `last` and `runs` of control/control.h. */
void raft_run_search_render(const struct raft_run_search *search, struct raft_json *answer);

#endif
