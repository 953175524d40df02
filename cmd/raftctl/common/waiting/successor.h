/* SPDX-License-Identifier: MIT
 *
 * The option --wait of kill, stop, pause and partition: waits for the next leader, and prints it
 * with the time of the failover. It reads the run as `timeline` does, so both show the same time.
 */
#ifndef RAFTCTL_SUCCESSOR_H
#define RAFTCTL_SUCCESSOR_H

#include "command/command.h"

#define WAIT_OPTION                                                                                \
    {.kind = OPTION_FLAG,                                                                          \
     .name = "wait",                                                                               \
     .help = "wait for the next leader, and print the failover time"}

/* Call it before the fault. Ends the program if the wait is not possible. */
void successor_check(const struct call *call);

/* Waits for the outcome of the fault that call->answer reports. Prints it, or with --json adds
 * "successor" to that answer. `target` has the nodes that were hit; nullptr = the fault is of
 * links. Returns the exit code, and explains a failure. */
int successor_wait(struct call *call, const struct raft_target *target);

#endif
