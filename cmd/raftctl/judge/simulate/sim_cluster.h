/* SPDX-License-Identifier: MIT
 *
 * Lets `sim` test the program of a project, or of the cluster that -c names (project/subject.h).
 */
#ifndef RAFTCTL_SIM_CLUSTER_H
#define RAFTCTL_SIM_CLUSTER_H

#include "command/command.h"

/* Sets the option --file to the description of that program, unless the command line says what to
 * test, or plays a story that is not meant for a program. An error is fatal. */
void sim_choose_cluster(struct call *call);

#endif
