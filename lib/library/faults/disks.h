/* SPDX-License-Identifier: MIT
 *
 * Faults of disks. They are in the same list as those of links (faults.h), so they are listed,
 * healed and ended in the same way. The disk of a node is its place on the diagonal of the matrix,
 * which no link uses. A delay is in the fault's `link`.
 */
#ifndef RAFT_FAULTS_DISKS_H
#define RAFT_FAULTS_DISKS_H

#include "faults/faults.h"

/* What happens to the disk of one node. */
struct raft_disk_fault {
    bool holds;
    bool fails;
    uint64_t delay_us;
    bool is_full;
    raft_time full_since; /* when the oldest such fault was made */
    uint64_t places;      /* a bit for each fault in raft_faults.list that is part of this sum */
};

/* Adds the disks, or the clocks, of these slots, which may contain RAFT_FAULT_LATER_BIT. */
void raft_fault_add_disks(struct raft_fault *fault, uint64_t slots);

/* Combines the active faults of a disk. False: it has none, and *sum is all 0. */
bool raft_faults_disk(const struct raft_faults *faults, raft_time now, uint32_t slot,
                      struct raft_disk_fault *sum);

/* Do the syncs of this disk wait until a fault ends? */
bool raft_faults_hold_disk(const struct raft_faults *faults, raft_time now, uint32_t slot);

#endif
