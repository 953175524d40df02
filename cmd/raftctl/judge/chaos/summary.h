/* SPDX-License-Identifier: MIT
 *
 * The last lines of a run of `chaos`, which explain chaos->verdict and its limits.
 */
#ifndef RAFTCTL_CHAOS_SUMMARY_H
#define RAFTCTL_CHAOS_SUMMARY_H

#include "chaos/run.h"

/* Whether a node that follows the leader would be seen to do so. */
bool chaos_shows_followers(const struct chaos *chaos);

/* Returns true for servers of which no rule of Raft, no read and no write was checked. */
bool chaos_is_safety_unknown(const struct chaos *chaos);

/* Whether the run has passed, or lacks nothing for a pass but enough responses. */
bool chaos_has_found_nothing(const struct chaos *chaos);
/* Whether such a run had clients, and they received too few responses. */
bool chaos_has_few_answers(const struct chaos *chaos);

/* Prints the verdict, unless it was printed when it was found. `report` is the JSON of the run. */
void chaos_print_verdict(const struct chaos *chaos, const struct raft_json *report);

/* The same for a run with --situations. */
void chaos_print_verdict_of_situations(const struct chaos *chaos);

#endif
