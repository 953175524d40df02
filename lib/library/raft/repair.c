/* SPDX-License-Identifier: MIT
 *
 * Repairs a node whose disk has lost entries that it had acknowledged. The leader sends them again.
 * Until the log is as up-to-date as it was (Raft paper 5.4.1), the node does not campaign, and it
 * votes only for candidates whose logs are as up-to-date as its former one.
 *
 * Why that is safe: a vote depends on the last index and term of the voter's log, not on its
 * entries, and the node still knows both (`lost`). So it votes exactly as if nothing was lost, and
 * the proof of 5.4.3 holds. A log that is as up-to-date as the former one has all committed entries
 * of it: if both end in the same term, by Log Matching; if the other ends in a later term, because
 * the leader of that term had them. For the same reason the repair is complete when the node's own
 * log is as up-to-date again.
 */
#include "raft/state.h"

bool raft_repair_is_needed(const struct raft *r)
{
    return r->lost.index != 0;
}

void raft_repair_proceed(struct raft *r)
{
    if (!raft_repair_is_needed(r)) {
        return;
    }

    const struct raft_last last = {r->log_terms.last, raft_terms_last(&r->log_terms)};
    if (raft_last_is_older(last, r->lost)) {
        return;
    }

    r->lost = (struct raft_last){.index = 0};
    raft_effect_trace(r, RAFT_TRACE_REPAIRED, 0, r->log_terms.last, 0);
    raft_role_report_substate(r);
}
