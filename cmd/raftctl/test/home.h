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

#include "common/command.h"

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

/* Notes that this command is a client of the cluster, if it runs in such a home. */
void test_home_note_use(void);

bool test_home_was_used(const struct test_home *home);

/* Stops all clusters of the home. Returns an exit code. */
int test_home_stop(const struct call *call);

/* Deletes the home, whose clusters must have been stopped. Returns an exit code. */
int test_home_remove(const struct call *call, struct test_home *home);

#endif
