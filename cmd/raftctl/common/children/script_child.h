/* SPDX-License-Identifier: MIT
 *
 * Runs one command of a script, or of `chaos`, as a child raftctl process, and waits for its end.
 *
 * INT, TERM and HUP are passed to the command as INT, a second one as KILL, and noted in `signal`.
 * The output is kept, up to a limit, and also printed at once if `shown` is set.
 */
#ifndef RAFTCTL_SCRIPT_CHILD_H
#define RAFTCTL_SCRIPT_CHILD_H

#include "command/command.h"
#include "supervisor/spawn.h"

enum { SCRIPT_OUTPUT_BYTES_MAX = 64 << 20 }; /* Only the used part takes memory. */

struct script_child {
    int signals;            /* a signalfd */
    int signal;             /* the last signal that this process has caught; 0 = none */
    uint32_t signals_count; /* that it has caught so far */
    bool is_withdrawable;   /* a signal closes this process's entry at once (command/judging.h) */
    FILE *shown;            /* where output goes as it comes; nullptr = nowhere */
    char *output; /* of the last command, terminated; what is beyond the bound is left out */
    size_t bytes;
    pid_t pid;  /* of the last command */
    int result; /* for raft_spawn_result_take() */
    /* The process that undoes the faults of `chaos`; nullptr = none. If it is set, the command does
     * not get the first signal. The command also inherits the pipe whose closing the guard waits
     * for, so nothing is undone before the command has ended. */
    const struct raft_process *guard;
    const int *pid_file; /* tells the guard the pid of a command that makes a fault */
};

/* Begins to catch signals. An error ends the program. */
void script_child_open(const struct call *call, struct script_child *child);

/* argv ends with nullptr. Returns the exit code, 128 + n of a command that signal n ended, or -1
 * and a message if it could not be started. */
int script_child_run(struct script_child *child, char *const *argv, char *message,
                     size_t message_bytes);

void script_child_close(struct script_child *child);

/* Reads the new output of a child of raft_spawn_self(), without waiting. Appends what fits to the
 * string `output`. True: the child has ended
 * with *code (128 + n after signal n), and its descriptors are closed and -1. */
bool child_collect(struct raft_process *process, char *output, size_t room, size_t *bytes,
                   int *code);

#endif
