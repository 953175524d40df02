/* SPDX-License-Identifier: MIT
 *
 * Records the violated invariants of a test's clusters (test_warnings.h).
 *
 * A violation fails a strict test, unless a command of the test has reported it with exit code 10.
 * Such a test expects the violation, so it is only noted. Each run of a cluster is judged on its
 * own. Outside a test, these functions do nothing.
 */
#ifndef RAFTCTL_TEST_REVIEW_H
#define RAFTCTL_TEST_REVIEW_H

#include "common/command.h"

/* Notes that the test has been told the verdict on the run of the call's open cluster. */
void test_review_expect(const struct call *call);

/* Reviews the finished runs of the call's cluster. Call it before their record is deleted. */
void test_review_finished_runs(const struct call *call);

/* Reviews the run of the call's open cluster, as `check` does. */
void test_review_present_run(const struct call *call);

/* Records the breakpoints and partitions of that run that seem to have had no effect. */
void test_review_effects(const struct call *call);

#endif
