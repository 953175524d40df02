/* SPDX-License-Identifier: MIT
 *
 * Turns the files of a test (test_warnings.h) into its verdict. `raftctl test` and the libraries in
 * clusters/testing all get theirs from here.
 *
 * Every recorded problem fails the test, unless the test has allowed its kind with `raftctl allow`.
 */
#ifndef RAFTCTL_TEST_VERDICT_H
#define RAFTCTL_TEST_VERDICT_H

#include "common/test_warnings.h"

/* Returns whether `raftctl allow` accepts this word. */
bool test_verdict_is_kind(const char *word);

/* Allows a kind of problem until the test ends. False: see errno. */
bool test_verdict_allow(const char *word);

/* Returns the exit code for the gravest problem that is not allowed. */
int test_verdict_code(void);

/* Prints all problems and notes, and then why the test fails. */
void test_verdict_print(FILE *out);

#endif
