/* SPDX-License-Identifier: MIT
 *
 * What a command enters in the ledger of its test (ledger/ledger.h). Outside a test, only warnings
 * and notes are entered, in the ledger of a script (script_ledger.h). A command is part of a test
 * if RAFTCTL_TEST_WARNINGS is set, as the libraries in clusters/testing and `raftctl test` do.
 *
 * A warning says that a test may pass without testing anything, as after a fault without effect. It
 * fails the test, even with --quiet, so use a note for anything that a correct test can cause. The
 * file that the variable names gets a copy of each warning, for people.
 */
#ifndef RAFTCTL_TEST_WARNINGS_H
#define RAFTCTL_TEST_WARNINGS_H

#include "command/command.h"
#include "ledger/ledger.h"

/* The name that `raftctl test` has put into RAFTCTL_CLUSTER, so that it is not the user's choice.
 */
#define TEST_CLUSTER_VARIABLE "RAFTCTL_TEST_CLUSTER"

/* With this and a file's name after the path of the warnings, a failed test keeps that file. */
#define TEST_EVIDENCE_SUFFIX ".evidence."

/* The step (see test_repeats()) of a passive `chaos` whose writers have ended before the test, for
 * whatever reason. */
#define TEST_STEP_WRITERS_ENDED "writers-ended"

/* Returns whether this command is part of a test. */
bool test_is_running(void);

/* Writes the path of the warnings with this suffix. Returns false outside a test. */
bool test_find_path(const char *suffix, char path[PATH_MAX]);

/* Creates the ledger, which tells a supervisor that its home is that of a test. */
void test_create_ledger(void);

/* Reads the test's ledger, which the caller finishes. It is incomplete if a write of this process
 * has failed. */
struct raft_ledger test_read_ledger(void);

/* Appends a line to the test's ledger. Returns false after an error, which it has printed, and
 * which fails the test. */
bool test_write(const struct raft_ledger_line *line);

/* Fails the test because something that belongs into its ledger is lost. */
void test_mark_incomplete(void);

/* Prepares such a line for a signal handler. Call it only in a test. */
void test_prepare(const struct raft_ledger_line *line, struct raft_ledger_prepared *prepared);

/* Opens an entry before some work. Unless test_close() follows with the same key, the test fails
 * with this text. */
[[gnu::format(printf, 2, 3)]]
void test_open(const char *key, const char *format, ...);

/* Closes an entry with its result. If it is closed already, its first result stays. The key nullptr
 * is for a finding that another entry covers, such as that of the command (judging.h). */
[[gnu::format(printf, 3, 4)]]
void test_close(const char *key, enum raft_ledger_mark result, const char *format, ...);

/* Closes an entry as FAILED, which no allowance excuses. The key may be nullptr. */
[[gnu::format(printf, 3, 4)]]
void test_fail(const char *key, int code, const char *format, ...);

/* Says that this process will print the test's verdict to its stderr. Commands that have the same
 * stderr then only record their warnings and notes, so that each appears once. */
void test_announce_summary(void);

/* Prints a warning like call_warn(), and records it. */
[[gnu::format(printf, 2, 3)]]
void test_warn(const struct call *call, const char *format, ...);

/* Records a warning, but prints it only if stderr is a terminal. Use it for commands whose output
 * existing tests compare, because `run` in bats captures stderr too. */
[[gnu::format(printf, 2, 3)]]
void test_warn_on_terminal(const struct call *call, const char *format, ...);

/* Prints and records a note, which fails no test. */
[[gnu::format(printf, 2, 3)]]
void test_note(const struct call *call, const char *format, ...);

/* Notes in a file beside the ledger that the test has taken this step, and returns whether it had
 * done so before. Outside a test it returns false. */
bool test_repeats(const char *step);

/* Forgets such a step, and returns whether the test had taken it. */
bool test_forget(const char *step);

#endif
