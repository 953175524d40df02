/* SPDX-License-Identifier: MIT
 *
 * The guard of foreground.h: a process between the caller and the command. It starts the command,
 * gives it the caller's signals, and at the end kills all that is left.
 *
 * The guard has its own process group, so that kill -9 of the caller's group does not reach it.
 * The command stays in the caller's group.
 */
#ifndef RAFT_PROGRAM_GUARD_H
#define RAFT_PROGRAM_GUARD_H

#include "process/foreground.h"

struct raft_guard_options {
    char *const *argv;
    void (*before_kill)(void); /* see raft_foreground_start() */
    sigset_t mask;             /* that the command starts with */
    int socket;                /* to the caller, for the two messages below */
    int hold[2];               /* a pipe; the command starts when the caller has closed hold[1] */
};

/* From the caller: a signal that it has got. */
struct raft_guard_signal {
    int number;
    bool is_for_group; /* so all members of the caller's process group have got it */
};

/* To the caller: the command has stopped or ended. */
struct raft_guard_report {
    pid_t stopped; /* the pid of the command if it has only stopped, else 0 */
    struct raft_foreground_end end;
};

/* Call it in the child of a fork. */
[[noreturn]] void raft_guard_run(const struct raft_guard_options *options);

#endif
