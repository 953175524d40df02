/* SPDX-License-Identifier: MIT
 *
 * Liveness: some time after a set of nodes with a quorum was healed, one of them leads and a new
 * entry is committed (the simulator proposes one). If all members are healed, their configuration
 * is not joint then, and no learner is still joining.
 */
#include "check/check.h"

#include <sys/param.h>

struct liveness_state {
    uint64_t set;     /* the healed nodes, bit id - 1; 0 = none */
    size_t committed; /* number of committed entries when they were healed */
};

static void on_healed(struct raft_audit *audit, const struct raft_check_event *event)
{
    struct liveness_state *s = audit->state;
    s->set = event->set;
    s->committed = audit->committed.count;
}

/* Does a node of the set lead in the newest term of all of them? */
static bool has_leader(const struct raft_audit *audit, uint64_t set)
{
    raft_term newest = 0;
    raft_term leader_term = 0;
    for (uint32_t i = 0; i < audit->nodes_count; i++) {
        const struct raft_audit_node *node = audit->nodes[i];
        if (node == nullptr || !node->up || (set >> i & 1) == 0) {
            continue;
        }

        newest = MAX(newest, node->term);
        if (node->role == RAFT_ROLE_LEADER && node->term > leader_term) {
            leader_term = node->term;
        }
    }

    return leader_term > 0 && leader_term == newest;
}

/* Checks the leader's newest configuration if all of its members are healed. */
static void judge_members(struct raft_audit *audit, uint64_t set)
{
    for (uint32_t i = 0; i < audit->nodes_count; i++) {
        const struct raft_audit_node *node = audit->nodes[i];
        if (node == nullptr || !node->up || node->role != RAFT_ROLE_LEADER || (set >> i & 1) == 0) {
            continue;
        }

        const struct raft_check_config *config = raft_audit_config(audit, &node->chain, UINT64_MAX);
        uint64_t members = config->voters | config->old | config->learners;
        bool are_all_healed = (members & ~set) == 0;
        if (are_all_healed && config->old != 0) {
            raft_audit_fail(audit,
                            "the configuration is still joint after these nodes were healed: %s",
                            raft_check_names(set).text);
        }
        if (are_all_healed && config->joining != 0) {
            raft_audit_fail(audit, "after %s were healed, these nodes are still not voters: %s",
                            raft_check_names(set).text, raft_check_names(config->joining).text);
        }
    }
}

/* The time for the recovery is over. */
static void on_due(struct raft_audit *audit, const struct raft_check_event *event)
{
    struct liveness_state *s = audit->state;
    if (s->set == 0) {
        return;
    }

    if (event->set != 0) {
        s->set = event->set; /* The members may have changed. */
    }

    if (!has_leader(audit, s->set)) {
        raft_audit_fail(audit, "there is no leader after these nodes were healed: %s",
                        raft_check_names(s->set).text);
    }

    if (audit->committed.count <= s->committed) {
        raft_audit_fail(audit,
                        "nothing was committed beyond entry %llu after these nodes were healed: %s",
                        (ull)s->committed, raft_check_names(s->set).text);
    }

    judge_members(audit, s->set);
}

const struct raft_check raft_check_liveness = {
    .name = "liveness",
    .subject = RAFT_CHECK_LIVENESS,
    .bytes = sizeof(struct liveness_state),
    .on = {[RAFT_ON_HEALED] = on_healed, [RAFT_ON_DUE] = on_due},
};
