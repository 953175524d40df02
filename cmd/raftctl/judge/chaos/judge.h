/* SPDX-License-Identifier: MIT
 *
 * Turns what a run of `chaos` has observed into one result for each check of verdict.h.
 */
#ifndef RAFTCTL_CHAOS_JUDGE_H
#define RAFTCTL_CHAOS_JUDGE_H

#include "chaos/run.h"

/* code: of the step that ended the run early; 0 = none did. signal: 0 = none interrupted it. */
struct chaos_verdict chaos_judge_run(const struct chaos *chaos, int code, int signal);

#endif
