/* SPDX-License-Identifier: MIT
 *
 * An adapter exits with RAFT_SHM_EXIT_PROGRAM when its program ends by itself. If the program has
 * exited with 0, it may have obeyed a signal of `kill`, which only the supervisor knows about. The
 * adapter then uses another code, which the supervisor replaces before anyone else sees it. A third
 * code says that a signal has killed the program, which no disk fault explains.
 */
#ifndef RAFT_SUPERVISOR_CLEAN_END_H
#define RAFT_SUPERVISOR_CLEAN_END_H

#include <signal.h>

#include "shm/shm.h"

enum { RAFT_EXIT_KILLED = 98, RAFT_EXIT_CLEAN_END = 99 };

/* Returns the exit code of an adapter whose program has ended with this code or signal. */
static inline int raft_exit_after_program(int code, int signal)
{
    /* A shell around the program reports its death by a signal as an exit with 128 + that signal.
     */
    if (code > 128 && code <= 128 + SIGSYS) {
        signal = code - 128;
    }

    /* A program without a handler obeys these by dying. The others of `kill` ask for the exit. */
    if (signal == SIGHUP || signal == SIGUSR1 || signal == SIGUSR2) {
        return RAFT_EXIT_CLEAN_END;
    }

    /* A program sends SIGABRT to itself, often after a failed system call. */
    if (signal != 0 && signal != SIGABRT) {
        return RAFT_EXIT_KILLED;
    }
    return code == 0 && signal == 0 ? RAFT_EXIT_CLEAN_END : RAFT_SHM_EXIT_PROGRAM;
}

#endif
