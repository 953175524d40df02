/* SPDX-License-Identifier: MIT
 *
 * The raftctl processes that a test has left, found by RAFTCTL_HOME in their environment.
 *
 * A check (wait, assert, run or chaos) in the background has tested nothing unless the test
 * collects its exit code. Only the test's shell or interpreter knows whether it has, so the library
 * passes the "jobs" that were not collected, each as "PID=EXIT_CODE", or as "PID=" if it still
 * runs. A job may be the check itself, or an ancestor such as a subshell.
 */
#ifndef RAFTCTL_VERDICT_LEFTOVERS_H
#define RAFTCTL_VERDICT_LEFTOVERS_H

#include "command/command.h"

struct test_jobs {
    int count;
    const char *const *list;
};

/* Records a warning for each check that belongs to one of the jobs, and has failed or still runs.
 * With `is_last`, every check that still runs counts. */
void leftovers_record_checks(struct test_jobs jobs, bool is_last);

/* Asks each `chaos` that still runs for its verdict, and waits for it. With `jobs`, it asks only
 * those that belong to one of them. It prints nothing. */
void leftovers_await_chaos(const struct test_jobs *jobs);
bool leftovers_has_chaos(void);

/* Ends the commands that still run, such as `load`, and waits until their guards have cleaned up.
 */
void leftovers_end_commands(void);

/* Stops the clusters whose supervisors descend from this process. Killing those would leave the
 * ends of their nodes unknown. */
void leftovers_stop_own_clusters(void);

/* Call it after `down`. Kills the processes that remain, and fails the test for them and for any
 * sockets and locks. */
void leftovers_check(void);

/* Prints the pid of each supervisor. */
void leftovers_print_supervisors(void);

#endif
