/* SPDX-License-Identifier: MIT
 *
 * Prints the verdict on the ledger of a test (ledger/judge.h), and enters its allowances.
 *
 * The libraries in clusters/testing give each test, file or fixture a scope: a word in
 * RAFTCTL_TEST_SCOPE. One that has not begun in this home covers all of it, because the home
 * belongs to that test alone.
 */
#ifndef RAFTCTL_VERDICT_H
#define RAFTCTL_VERDICT_H

#include "command/test_warnings.h"
#include "ledger/judge.h"

/* Returns the problem that this word of `raftctl allow` names; PASSED = none. */
enum raft_ledger_mark verdict_parse_kind(const char *word);

/* Returns whether a library has told this command which test it belongs to. */
bool verdict_has_scope(void);

/* Allows the next problem of a kind, or all in the present scope. False: it was not recorded. */
[[nodiscard]] bool verdict_allow(const char *word, bool is_once);

/* Mark the bounds of the present scope. Record the clusters' problems first (review.h). */
void verdict_begin_scope(void);

/* If a problem of that scope is not allowed, this prints it and returns the exit code for it. The
 * end of the home judges it again, and names it by this title. */
int verdict_end_scope(const char *title, FILE *out);

/* Returns whether the test fails. Until its clusters and commands have ended, ask for SO_FAR. */
bool verdict_fails(enum raft_ledger_moment moment);

/* Prints all problems and notes, and then why the test fails, unless `out` is nullptr. Returns the
 * exit code for the gravest problem that is not allowed. */
int verdict_judge(enum raft_ledger_moment moment, FILE *out);

#endif
