/* SPDX-License-Identifier: MIT */
/* Counts the voters that a node reaches. A voter is "able" if it can answer. A "half" is the flag
 * of the new or of the old voters of a joint configuration. */
#include "shm/reach.h"

#include "raft/config.h"

static bool is_able(const struct raft_reach *reach, uint32_t place)
{
    return (reach->able >> place & 1) != 0;
}

void raft_reach_enable(struct raft_reach *reach, raft_id id)
{
    for (uint32_t i = 0; i < reach->members.count; i++) {
        if (reach->members.members[i].id == id) {
            reach->able |= UINT64_C(1) << i;
        }
    }
}

uint32_t raft_reach_count(const struct raft_reach *reach, raft_id id, uint32_t half)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < reach->members.count; i++) {
        const struct raft_member *member = &reach->members.members[i];
        if ((member->flags & half) != 0 && is_able(reach, i) &&
            !raft_cuts_separate(&reach->cuts, id, member->id)) {
            count++;
        }
    }

    return count;
}

static bool has_majority_of(const struct raft_reach *reach, raft_id id, uint32_t half)
{
    uint32_t voters = raft_config_count(&reach->members, half);
    return voters == 0 || raft_reach_count(reach, id, half) > voters / 2;
}

bool raft_reach_has_majority(const struct raft_reach *reach, raft_id id)
{
    return has_majority_of(reach, id, RAFT_MEMBER_VOTER) &&
           has_majority_of(reach, id, RAFT_MEMBER_OLD_VOTER);
}

bool raft_reach_can_elect(const struct raft_reach *reach)
{
    for (uint32_t i = 0; i < reach->members.count; i++) {
        const struct raft_member *member = &reach->members.members[i];
        bool votes = (member->flags & (RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER)) != 0;
        if (votes && is_able(reach, i) && raft_reach_has_majority(reach, member->id)) {
            return true;
        }
    }

    return false;
}
