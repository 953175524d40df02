/* SPDX-License-Identifier: MIT
 *
 * Records the violated invariants, the doubts and the crashes in a test's clusters
 * (command/test_warnings.h). Each is recorded once, however often a run is reviewed. Outside a
 * test, these functions do nothing.
 */
#ifndef RAFTCTL_VERDICT_REVIEW_H
#define RAFTCTL_VERDICT_REVIEW_H

#include "command/command.h"

/* Leaves out the run of the call's open cluster, because this command has created and judged it. */
void review_skip(const struct call *call);

/* Reviews the finished runs of the call's cluster. Call it before their record is deleted. */
void review_finished_runs(const struct call *call);

/* Records the doubts of the call's open cluster. Call it before the run ends, which loses them. */
void review_doubts(const struct call *call);

/* Opens the call's cluster, and reviews all its runs. Returns an exit code. */
int review_cluster(struct call *call);

/* Records the breakpoints and partitions of the open cluster that seem to have had no effect. */
void review_effects(const struct call *call);

#endif
