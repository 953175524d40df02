/* SPDX-License-Identifier: MIT
 *
 * Which faults belong to a node: the rule of `heal NODE`, for real clusters, stories and the
 * dashboard.
 *
 * The isolation of n2 cuts a link of every other node. It reaches n1, but it is aimed at n2, and
 * healing n1 must leave it. A fault is aimed at some slots if each of its links begins or ends at
 * one of them. A disk or a clock counts as a link from its node to itself (disks.h).
 */
#ifndef RAFT_FAULTS_AIM_H
#define RAFT_FAULTS_AIM_H

#include "faults/faults.h"

/* Sets of faults, with a bit for each position in raft_faults.list. */
struct raft_aim {
    uint64_t aimed;
    uint64_t reaching; /* they affect one of the slots, but are not aimed at the slots */
};

struct raft_aim raft_faults_aim(const struct raft_faults *faults, uint64_t slots);

/* Writes the faults at these positions, the oldest first: "f1 (isolate n1), f2 (cut n2-n3)". */
void raft_faults_list(const struct raft_faults *faults, uint64_t positions, char *text,
                      size_t bytes);

/* Writes only their ids, as the arguments of `heal`: "f1 f2". */
void raft_faults_list_ids(const struct raft_faults *faults, uint64_t positions, char *text,
                          size_t bytes);

#endif
