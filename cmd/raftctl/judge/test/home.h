/* SPDX-License-Identifier: MIT
 *
 * The private home of `raftctl test`: a temporary RAFTCTL_HOME for the test's clusters and its
 * warnings. No command of the test can therefore reach a cluster of the user.
 *
 * A second process, the guard, removes the home if this process ends without doing so, as it does
 * after a fatal error or kill -9.
 */
#ifndef RAFTCTL_TEST_HOME_H
#define RAFTCTL_TEST_HOME_H

#include <sys/types.h>

#include "command/command.h"

struct test_home {
    char path[PATH_MAX];
    pid_t guard;
    int lifeline; /* The guard acts when all copies of this descriptor are closed. */
};

struct test_path {
    char text[PATH_MAX];
};

/* Creates the home, and sets the environment for it. The call's cluster gets a new name, and does
 * not exist yet. An error is fatal. */
void test_home_open(struct call *call, struct test_home *home);

struct test_path test_home_file(const struct test_home *home, const char *name);

/* Sets a variable for all later commands. An error is fatal. */
void test_home_export(const struct call *call, const char *name, const char *value);

/* Saves raftctl's variables in the home, for test_home_rejoin(). An error is fatal. */
void test_home_save_environment(const struct call *call);

/* Restores those variables if a test runner has dropped them. The home is then found through PATH,
 * which runners pass on. Every command calls this first. */
void test_home_rejoin(void);

enum test_use {
    TEST_USE_ANY, /* any raftctl command has run */
    TEST_USE_DATA /* one of raftctl's own clients has, such as `put` */
};

/* Begins to watch for such a use. An error is fatal. */
void test_home_watch_use(const struct call *call, const struct test_home *home, enum test_use use);

/* Notes that this command is such a use, if it runs in the home of a test. */
void test_home_note_use(enum test_use use);

bool test_home_was_used(const struct test_home *home, enum test_use use);

/* Deletes the home, whose clusters must have been stopped. Returns an exit code. */
int test_home_remove(const struct call *call, struct test_home *home);

#endif
