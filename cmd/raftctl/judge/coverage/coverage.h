/* SPDX-License-Identifier: MIT
 *
 * Says which rare situations a search or a run of `chaos` has tried, and how to reach the others.
 */
#ifndef RAFTCTL_COVERAGE_H
#define RAFTCTL_COVERAGE_H

#include "live/coverage.h"
#include "json/json.h"

struct coverage {
    uint64_t counts[RAFT_SITUATION_COUNT];
    /* Shown for a count of 0. nullptr = the situation is not counted for these nodes. */
    const char *advice[RAFT_SITUATION_COUNT];
};

#define COVERAGE_NO_LOSS "no cut has found unsynced data"

/* Returns why no vote of a program was probed. */
const char *coverage_explain_votes(uint32_t nodes, bool has_crashed);

/* `tried` and `not_tried` begin the lines. */
void coverage_print(const struct coverage *coverage, const char *tried, const char *not_tried);
/* Adds the keys "coverage" and "not_tried". */
void coverage_add(const struct coverage *coverage, struct raft_json *json);

#endif
