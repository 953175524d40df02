/* SPDX-License-Identifier: MIT
 *
 * Leader completeness (Raft paper figure 3): if a log entry is committed in a given term, then that
 * entry will be present in the logs of the leaders for all higher-numbered terms.
 */
#include "check/check.h"

static void on_role(struct raft_audit *audit, const struct raft_check_event *event)
{
    const struct raft_chain *chain = &raft_audit_node(audit, event->id)->chain;
    size_t last = audit->committed.count;
    if (event->role != RAFT_ROLE_LEADER) {
        return;
    }

    /* Finds the last entry that was committed in a term before this leader's. */
    while (last > 0 && audit->committed_in[last - 1] >= event->term) {
        last--;
    }

    if (!raft_chain_agree(chain, &audit->committed, last)) {
        raft_audit_fail(audit, "n%u leads term %llu without committed entry %llu", event->id,
                        (ull)event->term, (ull)last);
    }
}

const struct raft_check raft_check_completeness = {
    .name = "leader completeness",
    .on = {[RAFT_ON_ROLE] = on_role},
};
