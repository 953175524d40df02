/* SPDX-License-Identifier: MIT
 *
 * The option --faults of `sim` and `chaos`: a list such as "all,-crash" (workload.c). A name in it
 * is a kind of fault (faults/kinds.h), a fault that the simulator draws (workload.h), or both.
 */
#ifndef RAFT_SIM_FAULT_LIST_H
#define RAFT_SIM_FAULT_LIST_H

#include "faults/kinds.h"
#include "sim/workload.h"

struct raft_fault_set {
    uint64_t kinds;     /* bits of enum raft_fault_kind */
    uint64_t simulated; /* bits of enum raft_sim_fault */
};

struct raft_fault_list {
    struct raft_fault_set chosen;
    struct raft_fault_set named;    /* chosen by their names, and not only by "all" */
    struct raft_fault_set excluded; /* with a minus */
    bool has_all;
};

/* A minus also leaves out the variants of a kind: -crash leaves out power. */
[[nodiscard]] bool raft_fault_list_read(const char *text, struct raft_fault_list *list,
                                        char *message, size_t message_bytes);

/* Returns a fault that the list names, and that is in neither mask of `possible`; nullptr = none.
 */
const char *raft_fault_list_excess(const struct raft_fault_list *list,
                                   struct raft_fault_set possible);

#endif
