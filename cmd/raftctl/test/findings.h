/* SPDX-License-Identifier: MIT
 *
 * The end of `raftctl test`. Like `cluster_down` of the bats library, it gets its findings from
 * `raftctl review`, and its verdict from common/test_verdict.h.
 */
#ifndef RAFTCTL_TEST_FINDINGS_H
#define RAFTCTL_TEST_FINDINGS_H

#include "test/home.h"

/* Checks and stops the clusters of the home, and prints the findings. Saves the logs if a check
 * fails, or if the test `has_failed` already. Returns the exit code of the checks. */
int findings_review(const struct call *call, bool has_failed);

/* Only saves the logs, and says where. */
void findings_keep(const struct call *call);

#endif
