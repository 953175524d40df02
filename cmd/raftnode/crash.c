/* SPDX-License-Identifier: MIT
 *
 * Turns a crash in a transaction of LMDB into the exit code for damaged data. Otherwise a service
 * manager would restart the node for ever, and nothing would name the cause.
 */
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "log/table.h"
#include "parts.h"

static const int signals[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE};
enum { SIGNALS_COUNT = sizeof signals / sizeof signals[0] };

static struct sigaction former_actions[SIGNALS_COUNT];
static const volatile int *ready_fd; /* of the options; -1 after the start was reported */

static void report(int fd, const char *prefix)
{
    static const char text[] =
        "the process crashed while it used data.mdb, which is probably damaged\n";
    (void)!write(fd, prefix, strlen(prefix));
    (void)!write(fd, text, sizeof text - 1);
}

static void handle_crash(int number, siginfo_t *info, void *)
{
    bool is_fault = info->si_code > 0; /* raised by the kernel, and not by kill() or abort() */

    /* A signal that another process has sent says nothing about the data. */
    if (raft_table_is_in_use() && (is_fault || info->si_pid == getpid())) {
        report(STDERR_FILENO, "raftnode: ");
        report(*ready_fd, "error ");
        _exit(RAFT_SHM_EXIT_CORRUPT);
    }

    for (int i = 0; i < SIGNALS_COUNT; i++) { /* Any other crash gets the former handlers. */
        (void)sigaction(signals[i], &former_actions[i], nullptr);
    }

    if (!is_fault) { /* A fault happens again after the return. */
        (void)raise(number);
    }
}

void catch_crashes(const struct node_options *options)
{
    const struct sigaction action = {.sa_sigaction = handle_crash, .sa_flags = SA_SIGINFO};
    ready_fd = &options->ready_fd;
    for (int i = 0; i < SIGNALS_COUNT; i++) {
        (void)sigaction(signals[i], &action, &former_actions[i]); /* It cannot fail for these. */
    }
}
