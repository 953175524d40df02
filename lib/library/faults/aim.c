/* SPDX-License-Identifier: MIT */
#include "faults/aim.h"

#include <inttypes.h>

#include "base/text.h"
#include "faults/clients.h"
#include "faults/split.h"

struct raft_aim raft_faults_aim(const struct raft_faults *faults, uint64_t slots)
{
    struct raft_aim aim = {.aimed = 0};
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &faults->list[i];
        if (fault->id == 0 || (raft_fault_slots(fault) & slots) == 0) {
            continue;
        }

        if (raft_fault_has_link_without(fault, slots)) {
            aim.reaching |= UINT64_C(1) << i;
        } else {
            aim.aimed |= UINT64_C(1) << i;
        }
    }
    return aim;
}

/* Returns the fault with the lowest id, and removes it from the set, which must not be empty. */
static const struct raft_fault *take_oldest(const struct raft_faults *faults, uint64_t *positions)
{
    int oldest = __builtin_ctzll(*positions);
    for (uint64_t left = *positions; left != 0; left &= left - 1) {
        if (faults->list[__builtin_ctzll(left)].id < faults->list[oldest].id) {
            oldest = __builtin_ctzll(left);
        }
    }

    *positions &= ~(UINT64_C(1) << oldest);
    return &faults->list[oldest];
}

void raft_faults_list(const struct raft_faults *faults, uint64_t positions, char *text,
                      size_t bytes)
{
    text[0] = '\0';
    while (positions != 0) {
        const struct raft_fault *fault = take_oldest(faults, &positions);
        char target[RAFT_FAULT_LINE];
        if (!raft_fault_arguments(fault, target, sizeof target)) {
            raft_fault_describe(fault, faults->ids, target, sizeof target);
        }

        raft_text_join(text, bytes, ", ", "f%" PRIu64 " (%s %s)", fault->id, fault->kind, target);
    }
    raft_text_mark_cut(text, bytes);
}

void raft_faults_list_ids(const struct raft_faults *faults, uint64_t positions, char *text,
                          size_t bytes)
{
    text[0] = '\0';
    while (positions != 0) {
        raft_text_join(text, bytes, " ", "f%" PRIu64, take_oldest(faults, &positions)->id);
    }
}
