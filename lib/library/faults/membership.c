/* SPDX-License-Identifier: MIT
 *
 * Updates network faults (faults.h) when nodes are added or removed. Bit d of fault->row[s] is the
 * link from slot s to slot d. The extra slot RAFT_FAULT_LATER stands for nodes added later.
 * fault->target is the text that tells users which nodes or links the fault affects.
 */
#include <string.h>

#include "faults/faults.h"
#include "faults/kinds.h"
#include "faults/split.h"

#define BIT(n) (UINT64_C(1) << (n))

uint64_t raft_fault_slots(const struct raft_fault *fault)
{
    uint64_t slots = 0;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        uint64_t row = fault->row[slot] & ~RAFT_FAULT_LATER_BIT;
        slots |= row | (row != 0 ? BIT(slot) : 0);
    }
    return slots;
}

/* Whether it is a ring or a chain, where a node's links depend on its position. Sets *kind. */
static bool depends_on_order(const struct raft_fault *fault, enum raft_partition *kind)
{
    return raft_partition_parse(fault->kind, kind) &&
           (*kind == RAFT_PARTITION_RING || *kind == RAFT_PARTITION_MAJORITY_RING ||
            *kind == RAFT_PARTITION_CHAIN);
}

bool raft_fault_is_over(const struct raft_fault *fault)
{
    enum raft_partition kind;
    uint64_t any = 0;
    for (uint32_t slot = 0; slot <= RAFT_FAULT_LATER; slot++) {
        any |= fault->row[slot];
    }
    return any == 0 && !depends_on_order(fault, &kind); /* A ring may cut again with more nodes. */
}

/* Makes the matrix of a ring or a chain for these nodes. It is empty while there are too few. */
static void rebuild_ordered(struct raft_fault *fault, enum raft_partition kind,
                            const raft_id ids[RAFT_NODES_MAX])
{
    struct raft_partition_spec spec = {.kind = kind};
    spec.slots_count = raft_sides_order(ids, spec.slots);
    memset(fault->row, 0, sizeof fault->row);

    if (raft_partition_make(&spec, fault, nullptr, 0) != RAFT_OK) {
        memset(fault->row, 0, sizeof fault->row);
    }
}

/* Has the hub of a star left? It is the only one without a cut link. */
static bool has_hub_left(const struct raft_fault *fault, const raft_id *seen, const raft_id *ids)
{
    enum raft_partition kind;
    bool has_left = false;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        has_left |= seen[slot] != 0 && seen[slot] != ids[slot] && fault->row[slot] == 0;
    }
    return has_left && raft_partition_parse(fault->kind, &kind) && kind == RAFT_PARTITION_STAR;
}

/* Gives a new node the links of RAFT_FAULT_LATER, which stands for nodes added later. Clears the
 * links of a slot that has become free. */
static void reset_slot(struct raft_fault *fault, uint32_t slot, bool is_taken)
{
    switch (raft_fault_scope_stored(fault->kind)) {
    case RAFT_FAULT_OF_DISKS:
    case RAFT_FAULT_OF_CLOCKS:
    case RAFT_FAULT_OF_PROCESSES:
        fault->row[slot] = is_taken && fault->row[RAFT_FAULT_LATER] != 0 ? BIT(slot) : 0;
        return;
    case RAFT_FAULT_OF_LINKS:
        break;
    }

    for (uint32_t other = 0; other <= RAFT_FAULT_LATER; other++) {
        bool inherits = is_taken && (fault->row[other] & RAFT_FAULT_LATER_BIT) != 0;
        fault->row[other] = (fault->row[other] & ~BIT(slot)) | (inherits ? BIT(slot) : 0);
    }

    fault->row[slot] = is_taken ? fault->row[RAFT_FAULT_LATER] & ~BIT(slot) : 0;
}

/* Rewrites the target text, which named the former nodes. */
static void renew_target(struct raft_fault *fault, bool target_lists_sides, const raft_id *ids)
{
    switch (raft_fault_scope_stored(fault->kind)) {
    case RAFT_FAULT_OF_DISKS:
    case RAFT_FAULT_OF_CLOCKS:
    case RAFT_FAULT_OF_PROCESSES:
        return; /* The text is the target that was given, such as "all". */
    case RAFT_FAULT_OF_LINKS:
        break;
    }

    if (target_lists_sides) {
        raft_fault_sides(fault, ids, fault->target, sizeof fault->target);
    } else if (!raft_link_is_shaped(&fault->link)) {
        /* Without arguments the text stays. */
        (void)raft_fault_arguments(fault, fault->target, sizeof fault->target);
    }
}

/* `seen` has the former node of each slot, and `ids` the present one; 0 = the slot is free. */
void raft_fault_follow(struct raft_fault *fault, const raft_id seen[RAFT_NODES_MAX],
                       const raft_id ids[RAFT_NODES_MAX])
{
    enum raft_partition kind;
    char sides[RAFT_FAULT_TEXT];
    bool has_new = false;

    /* A caller may have set the target with raft_fault_sides(), whatever the fault's kind. */
    raft_fault_sides(fault, seen, sides, sizeof sides);
    bool target_lists_sides = strcmp(fault->target, sides) == 0;

    /* A star without its hub would cut all links for ever, so it ends. */
    if (has_hub_left(fault, seen, ids)) {
        memset(fault->row, 0, sizeof fault->row);
    }

    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (seen[slot] != ids[slot]) {
            reset_slot(fault, slot, ids[slot] != 0);
            has_new |= ids[slot] != 0;
        }
    }

    if (depends_on_order(fault, &kind)) {
        rebuild_ordered(fault, kind, ids);
    }

    /* A fault that is over keeps its text for its last event. */
    if ((has_new || target_lists_sides) && !raft_fault_is_over(fault)) {
        renew_target(fault, target_lists_sides, ids);
    }
}

void raft_faults_follow(struct raft_faults *faults, const raft_id ids[RAFT_NODES_MAX])
{
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        if (faults->list[i].id != 0) {
            raft_fault_follow(&faults->list[i], faults->ids, ids);
        }
    }

    memcpy(faults->ids, ids, sizeof faults->ids);
}
