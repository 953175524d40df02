/* SPDX-License-Identifier: MIT
 *
 * The exit code and the last lines of a run of `chaos`.
 */
#ifndef RAFTCTL_CHAOS_VERDICT_H
#define RAFTCTL_CHAOS_VERDICT_H

#include "chaos/run.h"

/* Whether a node that follows the leader would be seen to do so. */
bool chaos_shows_followers(const struct chaos *chaos);

/* Returns true for servers of which no rule of Raft, no read and no write was checked. */
bool chaos_is_safety_unknown(const struct chaos *chaos);

/* Returns the exit code of the run. A run without a failure is no pass if a check is unknown, a
 * write may be lost, a row is inconclusive, a signal has ended it, or a server has given too little
 * to judge. */
int chaos_judge_run(struct chaos *chaos, int code, int signal);

/* Prints the verdict, unless it was printed when it was found. `report` is the JSON of the run. */
void chaos_print_verdict(const struct chaos *chaos, int code, const struct raft_json *report);

/* The same for a run with --situations. */
void chaos_print_verdict_of_situations(const struct chaos *chaos, int code);

#endif
