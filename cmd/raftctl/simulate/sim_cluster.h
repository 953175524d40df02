/* SPDX-License-Identifier: MIT
 *
 * Lets `sim` test the program of the cluster that -c or ./raftctl.yaml names. RAFTCTL_CLUSTER and
 * `use` select no program, because the command line and the directory do not show them.
 */
#ifndef RAFTCTL_SIM_CLUSTER_H
#define RAFTCTL_SIM_CLUSTER_H

#include "common/command.h"

/* Sets the option --file to the description of that cluster, unless it runs built-in nodes or the
 * command line says what to test. An error is fatal. */
void sim_choose_cluster(struct call *call);

#endif
