/* SPDX-License-Identifier: MIT
 *
 * Turns what a run of `chaos` has observed into one result for each check of verdict.h. These are
 * entered in the run's period (review/period.h), whose verdict chooses the exit code.
 */
#ifndef RAFTCTL_CHAOS_JUDGE_H
#define RAFTCTL_CHAOS_JUDGE_H

#include "chaos/run.h"

/* code: of the step that ended the run early; 0 = none did. signal: 0 = none interrupted it. */
struct chaos_verdict chaos_judge_run(struct chaos *chaos, int code, int signal);

/* Was a violation seen that an edit of files may explain? */
bool chaos_has_violation_after_edit(const struct chaos *chaos);

/* Closes the run's entry in the ledger of its test, if no exit code conveys chaos->verdict. */
void chaos_judge_tell_test(const struct chaos *chaos);

#define CHAOS_LATE_WRITES "no write was acknowledged before the last fault or restart"
#define CHAOS_EARLY_FAULT "a fault before the first acknowledged write was not counted as tried"
#define CHAOS_LATE_ADVICE "after starting chaos, run raftctl wait commit+10"

#endif
