/* SPDX-License-Identifier: MIT
 *
 * Records the violated invariants and the crashes in a test's clusters (test_warnings.h). Outside a
 * test, these functions do nothing.
 */
#ifndef RAFTCTL_TEST_REVIEW_H
#define RAFTCTL_TEST_REVIEW_H

#include "common/command.h"

/* Leaves out the run of the call's open cluster, because this command has created and judged it. */
void test_review_skip(const struct call *call);

/* Reviews the finished runs of the call's cluster. Call it before their record is deleted. */
void test_review_finished_runs(const struct call *call);

/* Reviews the run of the call's open cluster, as `check` does. */
void test_review_present_run(const struct call *call);

/* Records the breakpoints and partitions of that run that seem to have had no effect. */
void test_review_effects(const struct call *call);

#endif
