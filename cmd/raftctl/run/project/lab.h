/* SPDX-License-Identifier: MIT
 *
 * `up --lab DIR`: the nodes run a solution of MIT's Raft lab. The script build.sh of
 * clusters/own/labrpc finds it and builds it into the cluster's data folder. The cluster's program
 * is that file with the solution's folder as its argument, so nothing else is stored.
 */
#ifndef RAFTCTL_LAB_H
#define RAFTCTL_LAB_H

#include "command/command.h"

/* Finds the solution in `folder` and makes the program's line. With is_new it also tries to build
 * it, so that a mistake in the solution makes no cluster and deletes no data. */
void lab_plan(const struct call *call, const char *folder, bool is_new,
              char line[RAFT_SPEC_PROGRAM_BYTES]);

/* Finds the solution's folder in the line of a program; false: it is no lab. */
bool lab_folder(const char *line, char folder[PATH_MAX]);

/* Builds the cluster's program if it is a lab whose sources have changed. */
void lab_build(const struct call *call);

/* Builds the solution in `folder` for `sim`, if it has changed, and returns the program. */
int lab_build_cached(const struct call *call, const char *folder, char program[PATH_MAX]);

/* Restarts the nodes that run an earlier build of the lab. */
void lab_restart_old(struct call *call);

#endif
