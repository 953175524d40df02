/* SPDX-License-Identifier: MIT
 *
 * Copies the arguments and the environment of a process that is stopped in execve().
 *
 * /proc shows them only as they are in the program's memory, which the program may edit: strtok()
 * cuts an argument, and a new process title overwrites them all.
 */
#ifndef RAFT_VIRTUAL_ARGUMENTS_H
#define RAFT_VIRTUAL_ARGUMENTS_H

#include <limits.h>

#include "process/sockets.h"

/* A script with a #! line has the file and the arguments that the kernel gives its interpreter. */
struct raft_arguments {
    char path[PATH_MAX]; /* of the executable, without links; "" = there is no such file */
    char **argv;         /* nullptr = the process could not be read */
    char **environment;
};

void raft_arguments_read(struct raft_arguments *arguments, const struct raft_sockets_call *call);
void raft_arguments_finish(struct raft_arguments *arguments);

#endif
