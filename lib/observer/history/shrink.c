/* SPDX-License-Identifier: MIT
 *
 * Reduces the operations of one object (a "part") that are not linearizable ("illegal") to a few
 * that are in conflict. First it finds the shortest illegal beginning: later answers become
 * unknown, and later calls are left out. Then it makes as many outcomes as possible unknown. Both
 * only allow more orders, so a part that stays illegal is so because of the remaining answers.
 */
#include <stdlib.h>

#include "base/assert.h"
#include "history/internal.h"

enum { STATES_MAX = 50000 };

static uint64_t find_first_illegal_time(const struct raft_history_part *part);
static int compare_moments(const void *a, const void *b);
static void copy_until(struct raft_history_part *to, const struct raft_history_part *from,
                       uint64_t end);
static bool is_illegal(const struct raft_history_part *part);
static void forget_range(struct raft_history_part *part, uint32_t first, uint32_t end);

void raft_history_shrink(const struct raft_history_part *part, struct raft_history_report *report)
{
    struct raft_history_part reduced = raft_history_part_create(part->model, part->count);
    copy_until(&reduced, part, find_first_illegal_time(part));

    /* Tries to forget large ranges first, then ranges of half the size, down to single ones. */
    for (uint32_t step = reduced.count; step > 0; step /= 2) {
        for (uint32_t first = 0; first < reduced.count; first += step) {
            forget_range(&reduced, first,
                         first + step < reduced.count ? first + step : reduced.count);
        }
    }

    report->conflict_count = 0;
    for (uint32_t i = 0; i < reduced.count; i++) {
        if (reduced.operations[i].done == RAFT_HISTORY_NEVER) {
            continue;
        }
        if (report->conflict_count < RAFT_HISTORY_CONFLICT_MAX) {
            report->conflict[report->conflict_count] = reduced.numbers[i];
        }
        report->conflict_count++;
    }

    raft_history_part_finish(&reduced);
}

/* Returns the time of the first answer that makes the part illegal. A binary search works, because
 * an illegal beginning stays illegal when it gets longer. */
static uint64_t find_first_illegal_time(const struct raft_history_part *part)
{
    uint64_t *moments = raft_calloc(part->count + 1, sizeof *moments);
    struct raft_history_part cut = raft_history_part_create(part->model, part->count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < part->count; i++) {
        if (part->operations[i].done != RAFT_HISTORY_NEVER) {
            moments[count++] = part->operations[i].done;
        }
    }
    qsort(moments, count, sizeof *moments, compare_moments);

    uint32_t low = 0;
    uint32_t high = count > 0 ? count - 1 : 0;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        copy_until(&cut, part, moments[middle]);
        if (is_illegal(&cut)) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }

    uint64_t end = moments[low];
    free(moments);
    raft_history_part_finish(&cut);
    return end;
}

static int compare_moments(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return x < y ? -1 : x > y;
}

/* Copies the operations called by time `end`. Later answers become unknown (RAFT_HISTORY_NEVER). */
static void copy_until(struct raft_history_part *to, const struct raft_history_part *from,
                       uint64_t end)
{
    to->count = 0;
    for (uint32_t i = 0; i < from->count; i++) {
        struct raft_history_operation operation = from->operations[i];
        if (operation.done > end) {
            operation.done = RAFT_HISTORY_NEVER;
        }
        if (operation.call <= end) {
            raft_history_part_add(to, &operation, from->numbers[i]);
        }
    }
}

/* Undecided counts as legal: then the conflict is larger than needed, but never wrong. */
static bool is_illegal(const struct raft_history_part *part)
{
    uint64_t states = 0;
    return raft_history_wing_gong(part, STATES_MAX, &states) == RAFT_HISTORY_ILLEGAL;
}

/* Makes the outcomes of the operations in [first, end) unknown, if the part stays illegal then. */
static void forget_range(struct raft_history_part *part, uint32_t first, uint32_t end)
{
    uint64_t *former = raft_calloc(end - first + 1, sizeof *former);
    bool changed = false;
    for (uint32_t i = first; i < end; i++) {
        former[i - first] = part->operations[i].done;
        changed |= part->operations[i].done != RAFT_HISTORY_NEVER;
        part->operations[i].done = RAFT_HISTORY_NEVER;
    }

    if (changed && !is_illegal(part)) {
        for (uint32_t i = first; i < end; i++) {
            part->operations[i].done = former[i - first];
        }
    }

    free(former);
}
