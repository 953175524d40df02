/* SPDX-License-Identifier: MIT
 *
 * Reads a command line, chooses the cluster, and runs the command.
 */
#ifndef RAFTCTL_COMMAND_LINE_H
#define RAFTCTL_COMMAND_LINE_H

#include "command/command.h"

/* argv has the words after the program's name. Returns the exit code, or ends the program. */
int command_line_run(struct call *call, int argc, char **argv);

/* Does the same up to the command's `check`, for a call with is_rehearsal. Returns EXIT_DONE only
 * if the whole line has been checked. */
int command_line_rehearse(struct call *call, int argc, char **argv);

#endif
