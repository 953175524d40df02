/* SPDX-License-Identifier: MIT
 *
 * Which of the user's clusters is the current one.
 */
#ifndef RAFTCTL_CLUSTERS_H
#define RAFTCTL_CLUSTERS_H

#include "project/cluster_list.h"

/* The prefix of the clusters of `raftctl lab`. Each exercise has its own cluster, so that its check
 * never judges the cluster of another exercise. */
#define LAB_CLUSTER "lab-exercise-"

/* Makes the call's cluster the current one. An error is fatal. */
void clusters_use(const struct call *call);

/* Clears the choice of the current cluster if it was the call's. */
void clusters_forget(const struct call *call);

/* If the call's cluster is an exercise and was not chosen with -c, changes the call to the cluster
 * `name`. Returns whether it has done so. */
bool clusters_leave_exercise(struct call *call, const char *name);

#endif
