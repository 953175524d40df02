/* SPDX-License-Identifier: MIT
 *
 * The part of `chaos` for a cluster with disk faults.
 */
#ifndef RAFTCTL_CHAOS_RANDOM_DISKS_H
#define RAFTCTL_CHAOS_RANDOM_DISKS_H

#include "chaos/run.h"
#include "sim/fault_list.h"

/* Sets chaos->plan.disks. Ends the program if the list names a fault that cannot be made, or if
 * a disk has a fault with which the run cannot be judged. */
void chaos_disks_choose(struct chaos *chaos, const struct raft_fault_list *list);

/* Names the files that each node has lost in its last power cut with a loss. */
void chaos_disks_report(const struct chaos *chaos, struct raft_json *json);

#endif
