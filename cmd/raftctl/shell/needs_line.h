/* SPDX-License-Identifier: MIT
 *
 * Runs a command whose cluster may be an application, or be needed by one (spec/needs.h).
 *
 * A command that acts on nodes runs once in each cluster that its targets name: `kill n1,etcd/n2`
 * is `kill n2` in the needed cluster, and then `kill n1`. A fault is made in the application, so
 * there a word such as etcd/leader is only replaced by the names of its nodes.
 */
#ifndef RAFTCTL_NEEDS_LINE_H
#define RAFTCTL_NEEDS_LINE_H

#include "command/command.h"

/* Returns the exit code. For any other cluster it only runs the command. */
int needs_line_run(struct call *call);

#endif
