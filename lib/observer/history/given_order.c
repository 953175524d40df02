/* SPDX-License-Identifier: MIT
 *
 * Checks the order that the operations themselves give, such as their log indexes. That order
 * proves linearizability if it respects real time (an operation that was answered before
 * another was called comes first), and if the model gives the same results in this order.
 * Operations of unknown outcome without an order are left out.
 */
#include <stdlib.h>

#include "base/assert.h"
#include "history/internal.h"

static int compare_orders(const void *a, const void *b);
static bool respects_time(const struct raft_history_operation *const *sorted, uint32_t count);
static bool has_same_results(const struct raft_history_part *part,
                             const struct raft_history_operation *const *sorted, uint32_t count);

bool raft_history_check_given_order(const struct raft_history_part *part)
{
    const struct raft_history_operation **sorted = raft_calloc(part->count + 1, sizeof(void *));
    uint32_t count = 0;
    bool answered_have_order = true;
    for (uint32_t i = 0; i < part->count; i++) {
        if (part->operations[i].order != 0) { /* 0 = unknown */
            sorted[count++] = &part->operations[i];
        } else {
            answered_have_order =
                answered_have_order && part->operations[i].done == RAFT_HISTORY_NEVER;
        }
    }

    qsort(sorted, count, sizeof *sorted, compare_orders);
    bool is_ok = answered_have_order && respects_time(sorted, count) &&
                 has_same_results(part, sorted, count);

    free(sorted);
    return is_ok;
}

/* At the same order, the write comes first, then the reads by the time of their calls. */
static int compare_orders(const void *a, const void *b)
{
    const struct raft_history_operation *x = *(const struct raft_history_operation *const *)a;
    const struct raft_history_operation *y = *(const struct raft_history_operation *const *)b;
    if (x->order != y->order) {
        return x->order < y->order ? -1 : 1;
    }
    if (x->reads != y->reads) {
        return x->reads ? 1 : -1;
    }
    return x->call < y->call ? -1 : x->call > y->call;
}

/* Fails if an operation was answered before one with a lower order was called, or if two writes
 * have the same order. */
static bool respects_time(const struct raft_history_operation *const *sorted, uint32_t count)
{
    uint64_t newest_call = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (i > 0 && sorted[i]->order == sorted[i - 1]->order && !sorted[i]->reads) {
            return false;
        }

        if (sorted[i]->done < newest_call) {
            return false;
        }

        if (sorted[i]->call > newest_call) {
            newest_call = sorted[i]->call;
        }
    }
    return true;
}

static bool has_same_results(const struct raft_history_part *part,
                             const struct raft_history_operation *const *sorted, uint32_t count)
{
    void *state = raft_calloc(1, part->model->bytes + part->model->bytes_each * count);
    bool is_ok = true;
    for (uint32_t i = 0; i < count && is_ok; i++) {
        is_ok = part->model->step(state, sorted[i]);
    }
    free(state);
    return is_ok;
}
