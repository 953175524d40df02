/* SPDX-License-Identifier: MIT
 *
 * Runs another command of this program, with its output sent to a file.
 */
#ifndef RAFTCTL_SELF_COMMAND_H
#define RAFTCTL_SELF_COMMAND_H

#include "command/command.h"

struct self_command {
    const char *const *argv; /* begins with "raftctl", and ends with nullptr */
    const int *input;        /* a descriptor for its stdin; nullptr = /dev/null */
    const char *output;      /* the path for its stdout; nullptr = /dev/null */
    bool joins_errors;       /* its stderr goes there too; else it is ours */
    const int *signals;      /* a signalfd whose signals end it; nullptr = it runs to its end */
    const int *inherited;    /* a descriptor that stays open in it; nullptr = none */
};

/* Returns the exit code, or 128 + n after signal n. The command has a process group of its own, so
 * Ctrl-C does not reach it. It is interrupted if this process dies. */
int self_command_run(const struct call *call, const struct self_command *command);

#endif
