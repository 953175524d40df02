/* SPDX-License-Identifier: MIT */
/* Groups the missing voters by the reason for their absence. */
#include "view/absence.h"

#include <string.h>

/* Returns RAFT_ABSENCE_REASONS if the node's process can respond, or nothing is known about it. */
static enum raft_absence_reason find_process_reason(const struct raft_reading *reading, raft_id id)
{
    const struct raft_reading_node *node = raft_reading_find(reading, id);
    if (node == nullptr) {
        return RAFT_ABSENCE_REASONS;
    }

    if (node->state.process == RAFT_SHM_PROCESS_DOWN) {
        return RAFT_ABSENCE_DOWN;
    }
    if (node->state.process == RAFT_SHM_PROCESS_PAUSED) {
        return RAFT_ABSENCE_PAUSED;
    }
    return node->state.is_frozen ? RAFT_ABSENCE_FROZEN : RAFT_ABSENCE_REASONS;
}

/* Returns the running member that reaches the most voters. The leader wins a tie. */
static raft_id find_best_connected(const struct raft_reach *reach, raft_id leader)
{
    raft_id best = leader;
    uint32_t most = 0;

    for (uint32_t i = 0; i < reach->members.count; i++) {
        if ((reach->able >> i & 1) == 0) {
            continue;
        }

        raft_id id = reach->members.members[i].id;
        uint32_t count = raft_reach_count(reach, id, RAFT_MEMBER_VOTER);
        if (count > most || (count == most && id == leader)) {
            best = id;
            most = count;
        }
    }
    return best;
}

static void add_voter(struct raft_absent_voters *voters, raft_id id)
{
    if (voters->count < RAFT_ABSENCE_NAMES) {
        voters->ids[voters->count] = id;
    }
    voters->count++;
}

void raft_absence_update(struct raft_absence *absence, const struct raft_reading *reading,
                         const struct raft_reading_node *leader)
{
    struct raft_reach reach;
    (void)raft_reading_reach(reading, leader, &reach); /* Only known voters can be named. */
    for (uint32_t i = 0; i < reach.members.count; i++) {
        raft_id id = reach.members.members[i].id;
        if (find_process_reason(reading, id) == RAFT_ABSENCE_REASONS) {
            raft_reach_enable(&reach, id);
        }
    }

    struct raft_absence current = {.duration_us = 0};
    raft_id best = find_best_connected(&reach, leader->id);
    for (uint32_t i = 0; i < reach.members.count; i++) {
        const struct raft_member *member = &reach.members.members[i];
        if ((member->flags & (RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER)) == 0) {
            continue;
        }

        enum raft_absence_reason reason = find_process_reason(reading, member->id);
        if (reason != RAFT_ABSENCE_REASONS) {
            add_voter(&current.voters[reason], member->id);
        } else if (raft_cuts_separate(&reach.cuts, best, member->id)) {
            add_voter(&current.voters[RAFT_ABSENCE_CUT_OFF], member->id);
        }
    }

    if (memcmp(current.voters, absence->voters, sizeof current.voters) != 0) {
        *absence = current;
    }
}

void raft_absence_keep_longest(struct raft_absence *longest, const struct raft_absence *other)
{
    if (other->duration_us > longest->duration_us) {
        *longest = *other;
    }
}
