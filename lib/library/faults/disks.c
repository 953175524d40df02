/* SPDX-License-Identifier: MIT
 *
 * Makes and looks up the faults of disks.
 */
#include "faults/disks.h"

#include "faults/kinds.h"

bool raft_fault_is_disk(const char *kind)
{
    return raft_fault_row(raft_fault_kind_stored(kind))->scope == RAFT_FAULT_OF_DISKS;
}

void raft_fault_add_disks(struct raft_fault *fault, uint64_t slots)
{
    for (uint32_t slot = 0; slot <= RAFT_FAULT_LATER; slot++) {
        fault->row[slot] |= slots & UINT64_C(1) << slot;
    }
}

bool raft_faults_disk(const struct raft_faults *faults, raft_time now, uint32_t slot,
                      struct raft_disk_fault *sum)
{
    *sum = (struct raft_disk_fault){.delay_us = 0};
    for (uint64_t left = faults->used; left != 0; left &= left - 1) {
        const struct raft_fault *fault = &faults->list[__builtin_ctzll(left)];
        if ((fault->row[slot] >> slot & 1) != 0 && raft_fault_is_disk(fault->kind) &&
            (fault->until == 0 || now < fault->until)) {
            sum->holds |= raft_fault_kind_stored(fault->kind) == RAFT_FAULT_HOLD;
            sum->fails |= raft_fault_kind_stored(fault->kind) == RAFT_FAULT_FAIL;
            sum->delay_us += fault->link.quality[RAFT_LINK_DELAY];
        }
    }
    return sum->holds || sum->fails || sum->delay_us > 0;
}

bool raft_faults_hold_disk(const struct raft_faults *faults, raft_time now, uint32_t slot)
{
    struct raft_disk_fault sum;
    return raft_faults_disk(faults, now, slot, &sum) && sum.holds;
}
