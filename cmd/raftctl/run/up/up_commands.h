/* SPDX-License-Identifier: MIT
 *
 * Changes the command lines of a stopped cluster for `up`: the arguments of a recipe's server, and
 * the programs and arguments that a cluster file gives to single nodes (spec/command.h).
 */
#ifndef RAFTCTL_UP_COMMANDS_H
#define RAFTCTL_UP_COMMANDS_H

#include "up/up.h"

/* Puts the wanted command lines into the spec of a stored cluster. Returns whether it must be
 * stored. A line that starts another program is left for the caller to refuse. */
bool up_commands_apply(const struct up *up, struct raft_spec *spec);

/* Ends the program unless the cluster can go from the former lines to the wanted ones now. */
void up_commands_require(const struct up *up, const struct raft_spec *former,
                         const struct raft_spec *wanted);

/* Prints a changed line of the cluster, and the nodes that will start with lines of their own. */
void up_commands_report(const struct up *up, const struct raft_spec *former,
                        const struct raft_spec *spec);

/* Checks that the program of each node exists. Its name may have a placeholder. */
enum raft_error up_commands_find(const struct up *up, const struct raft_spec *spec, char *message,
                                 size_t message_bytes);

/* Removes the flags for one start from the stored commands, and says so. False: there are none. */
bool up_commands_drop_once(const struct call *call, struct raft_spec *spec);

#endif
