/* SPDX-License-Identifier: MIT
 *
 * Makes and looks up the faults of disks.
 */
#include "faults/disks.h"

#include "faults/kinds.h"

void raft_fault_add_disks(struct raft_fault *fault, uint64_t slots)
{
    /* The matrix has no link from a node to itself, so that place stands for the node's disk. */
    for (uint32_t slot = 0; slot <= RAFT_FAULT_LATER; slot++) {
        fault->row[slot] |= slots & UINT64_C(1) << slot;
    }
}

static void add_effect(struct raft_disk_fault *sum, const struct raft_fault *fault)
{
    switch (raft_fault_kind_stored(fault->kind)) {
    case RAFT_FAULT_HOLD:
        sum->holds = true;
        break;
    case RAFT_FAULT_FAIL:
        sum->fails = true;
        break;
    case RAFT_FAULT_DELAY:
        sum->delay_us += fault->link.quality[RAFT_LINK_DELAY];
        break;
    case RAFT_FAULT_FULL:
        if (!sum->is_full || fault->made < sum->full_since) {
            sum->full_since = fault->made;
        }
        sum->is_full = true;
        break;
    case RAFT_FAULT_SYNC:
    case RAFT_FAULT_CRASH:
    case RAFT_FAULT_PAUSE:
    case RAFT_FAULT_PARTITION:
    case RAFT_FAULT_LINK:
    case RAFT_FAULT_POWER:
    case RAFT_FAULT_TORN:
    case RAFT_FAULT_LOSS:
    case RAFT_FAULT_DUPLICATE:
    case RAFT_FAULT_REORDER:
    case RAFT_FAULT_CORRUPT:
    case RAFT_FAULT_CLOCK:
    case RAFT_FAULT_KINDS:
        break;
    }
}

bool raft_faults_disk(const struct raft_faults *faults, raft_time now, uint32_t slot,
                      struct raft_disk_fault *sum)
{
    *sum = (struct raft_disk_fault){.delay_us = 0};

    for (uint64_t left = faults->used; left != 0; left &= left - 1) {
        const struct raft_fault *fault = &faults->list[__builtin_ctzll(left)];

        /* The fault must name this disk, and must not have ended. */
        if ((fault->row[slot] >> slot & 1) != 0 && (fault->until == 0 || now < fault->until)) {
            add_effect(sum, fault);
            sum->places |= left & -left;
        }
    }

    return sum->holds || sum->fails || sum->is_full || sum->delay_us > 0;
}

bool raft_faults_hold_disk(const struct raft_faults *faults, raft_time now, uint32_t slot)
{
    struct raft_disk_fault sum;
    return raft_faults_disk(faults, now, slot, &sum) && sum.holds;
}
