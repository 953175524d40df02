/* SPDX-License-Identifier: MIT
 *
 * Lists the commands that a test has run, with their times, exit codes and errors. The artifacts of
 * a failed test show this log. No verdict depends on it, so errors are ignored. Outside a test,
 * these functions have no effect.
 */
#ifndef RAFTCTL_TEST_LOG_H
#define RAFTCTL_TEST_LOG_H

#include "command/command.h"

/* Enter the start and the end of this process's command line. Only the first start counts. */
void test_log_begin(const char *line);
void test_log_end(int code);

/* Leaves out the commands that begin from now on, in this process or its descendants. */
void test_log_omit_rest(void);

/* Returns the stream for what the log says about this command, such as its errors. */
FILE *test_log_remarks(void);

/* Calls `print`, and copies what that writes to stdout into the remarks. */
void test_log_copy_output(void (*print)(void *context), void *context);

/* Adds the newest commands to an object as "commands", and the number of the others as "omitted".
 * Each has line, count, begin_us, and after its end also end_us, exit and remarks. Equal neighbours
 * are joined. Times are those of the wall clock. */
void test_log_add_json(struct raft_json *json);

#endif
