/* SPDX-License-Identifier: MIT
 *
 * Turns the files of a test (command/test_warnings.h) into its verdict. Every recorded problem
 * fails the test, unless `raftctl allow` covers it.
 *
 * If several tests share a home, their library gives each a "scope": a number in
 * RAFTCTL_TEST_SCOPE. An allowance covers what is recorded between the beginning and the end of its
 * scope. Outside a scope it covers everything.
 */
#ifndef RAFTCTL_VERDICT_H
#define RAFTCTL_VERDICT_H

#include "command/test_warnings.h"

/* Returns whether `raftctl allow` accepts this word. */
bool verdict_is_kind(const char *word);

/* Allows a kind of problem in the present scope. False: it could not be recorded. */
bool verdict_allow(const char *word);

/* Mark the bounds of the present scope. Record the clusters' problems first (review.h). */
void verdict_begin_scope(void);
void verdict_end_scope(void);

/* Returns the exit code for the gravest problem that is not allowed. Unless `out` is nullptr,
 * prints all problems and notes, and then why the test fails. */
int verdict_judge(FILE *out);

#endif
