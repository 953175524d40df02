/* SPDX-License-Identifier: MIT */
/* Compares the founders of a cluster with its present members. */
#include "spec/founders.h"

#include "base/text.h"

bool raft_founders_can_split(const struct raft_spec *spec)
{
    uint32_t voters = 0;
    uint32_t founders = 0;
    uint32_t learning_founders = 0;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        const struct raft_spec_node *node = &spec->nodes[i];
        if (node->member != RAFT_SPEC_GONE) {
            bool is_founder = raft_spec_is_founder(spec, node->id);
            if (node->member != RAFT_SPEC_LEARNER) {
                voters++;
            }
            if (is_founder) {
                founders++;
            }
            if (is_founder && node->member == RAFT_SPEC_LEARNER) {
                learning_founders++;
            }
        }
    }

    /* The worst case: a majority of the founders is empty, and as few of them as possible are
     * voters. */
    uint32_t needed = spec->founders_count / 2 + 1;
    uint32_t lost_voters = needed > learning_founders ? needed - learning_founders : 0;

    /* Enough founders must be left to form that majority, and the empty voters must be at most half
     * of all voters. */
    return founders >= needed && 2 * lost_voters <= voters;
}

void raft_founders_list_removed(const struct raft_spec *spec, struct raft_config *removed)
{
    *removed = (struct raft_config){.count = 0};
    for (uint32_t i = 0; i < spec->founders_count; i++) {
        const struct raft_spec_node *node = raft_spec_find(spec, spec->founders[i]);
        if (node == nullptr || node->member == RAFT_SPEC_GONE) {
            (void)raft_config_set(removed, spec->founders[i], RAFT_MEMBER_VOTER); /* They fit. */
        }
    }
}

void raft_founders_explain_all(const struct raft_spec *spec, char text[RAFT_FOUNDERS_TEXT])
{
    text[0] = '\0';
    if (spec->founders_count == 1) { /* See node/founding/restore.c. */
        raft_text_append(
            text, RAFT_FOUNDERS_TEXT,
            ". With \"founding: all\", restoring a backup requires raftnode --recover");
    }
}
