/* SPDX-License-Identifier: MIT
 *
 * Explains why a test has failed, for its artifacts: the verdict of raftctl, what the test runner
 * says, and the commands that the test has run (command/test_log.h).
 *
 * The libraries in clusters/testing write a file for each test that fails by its own assertions. It
 * is named like the warnings, with the suffix ".failure.ID". It has the test's name on its first
 * line, then the reason, and after an empty line the test's output.
 */
#ifndef RAFTCTL_VERDICT_FAILURE_H
#define RAFTCTL_VERDICT_FAILURE_H

#include "ledger/judge.h"
#include "verdict/finish.h"

/* Returns {title, verdict, failures: [{title, reason, output, end_us}], evidence: [file name],
 * commands, omitted}, which the caller frees. */
struct raft_json *failure_describe(const struct test_end *end, enum raft_ledger_moment moment);

/* Writes that description as summary.txt into a directory, and copies the evidence there. `output`
 * becomes output.txt, unless it is nullptr. */
[[nodiscard]] bool failure_save(const struct raft_json *failure, const char *output,
                                const char *folder);

#endif
