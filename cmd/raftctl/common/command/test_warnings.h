/* SPDX-License-Identifier: MIT
 *
 * Warnings that a test may pass without testing anything, such as for a fault without effect.
 *
 * Test runners hide the output of a passing test, so these warnings are also appended to the file
 * named by RAFTCTL_TEST_WARNINGS, one per line and even with --quiet. The libraries in
 * clusters/testing set that variable. Any line fails the test (verdict/verdict.h), so use
 * test_note() for anything that a correct test can cause.
 *
 * The test's other files have the same path with a suffix.
 */
#ifndef RAFTCTL_TEST_WARNINGS_H
#define RAFTCTL_TEST_WARNINGS_H

#include "command/command.h"

/* The name that `raftctl test` has put into RAFTCTL_CLUSTER, so that it is not the user's choice.
 */
#define TEST_CLUSTER_VARIABLE "RAFTCTL_TEST_CLUSTER"

enum test_file {
    TEST_VIOLATIONS,
    TEST_CRASHES,
    TEST_WARNINGS,
    TEST_UNKNOWN_NAMES, /* see mistakes.h */
    TEST_UNUSED,        /* under `raftctl test`, nothing has used the cluster */
    TEST_NOTES,         /* likely mistakes that a correct test may make on purpose */
    TEST_FAILED_CHECKS, /* see test_record_check() */
    TEST_SCOPES         /* see verdict/verdict.h */
};

enum { TEST_LINE_BYTES = 2048 };

struct test_lines {
    FILE *stream;    /* nullptr = no line is left */
    char *text;      /* the present line, without its newline */
    size_t room;     /* of `text` */
    uint64_t offset; /* of that line in its file */
};

/* Opens one of the test's files for reading. One that does not exist has no lines. */
struct test_lines test_open(enum test_file file);

/* Reads the next line. After the last one it closes the file, and returns false. */
bool test_read(struct test_lines *lines);

/* Returns the size of one of the test's files. */
uint64_t test_measure(enum test_file file);

/* Returns whether this command is part of a test. */
bool test_is_running(void);

/* Appends a line to one of the test's files. Outside a test it does nothing. Returns false after an
 * error, which it has printed. */
bool test_record(enum test_file file, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Records that this process, a check, has failed, in case that nobody collects its exit code. The
 * line is "/PID/PARENT/../ message". */
void test_record_check(const char *line, int code);

/* Says that this process will print the test's files to its stderr. Commands that have the same
 * stderr then only record their warnings and notes, so that each appears once. */
void test_announce_summary(void);

/* Prints a warning like call_warn(), and records it. */
void test_warn(const struct call *call, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Records a warning, but prints it only if stderr is a terminal. Use it for commands whose output
 * existing tests compare, because `run` in bats captures stderr too. */
void test_warn_on_terminal(const struct call *call, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Prints and records a note, which fails no test. */
void test_note(const struct call *call, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Notes that the test has taken this step, in a file beside its warnings, and returns whether it
 * had done so before. Outside a test it returns false. */
bool test_repeats(const char *step);

/* Returns whether test_repeats() has noted this step. */
bool test_has_taken(const char *step);

/* The same, but also forgets the step. */
bool test_forget(const char *step);

#endif
