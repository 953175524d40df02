/* SPDX-License-Identifier: MIT
 *
 * The inside of a history: the operations of one object, for given_order.c, search.c and shrink.c.
 */
#ifndef RAFT_HISTORY_INTERNAL_H
#define RAFT_HISTORY_INTERNAL_H

#include "history/history.h"

struct raft_history {
    const struct raft_history_model *model;
    struct raft_history_operation *operations;
    uint32_t count;
    size_t capacity;
};

/* The operations of one object. */
struct raft_history_part {
    const struct raft_history_model *model;
    struct raft_history_operation *operations; /* copies, owned */
    uint32_t *numbers;                         /* of each in the history; owned */
    uint32_t count;
};

/* history.c: a part has room for count_max operations. */
struct raft_history_part raft_history_part_create(const struct raft_history_model *model,
                                                  uint32_t count_max);
void raft_history_part_add(struct raft_history_part *part,
                           const struct raft_history_operation *operation, uint32_t number);
void raft_history_part_finish(struct raft_history_part *part);

/* Does the order that the operations give explain them? */
bool raft_history_check_given_order(const struct raft_history_part *part);

/* Searches for any order; adds the number of visited states to states. */
enum raft_history_verdict raft_history_wing_gong(const struct raft_history_part *part,
                                                 uint64_t states_max, uint64_t *states);

/* Finds the conflict in an illegal part. */
void raft_history_shrink(const struct raft_history_part *part, struct raft_history_report *report);

#endif
