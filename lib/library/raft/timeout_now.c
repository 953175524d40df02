/* SPDX-License-Identifier: MIT
 *
 * Handles TimeoutNow: the target of a leadership transfer starts an election at once.
 */
#include "raft/state.h"

/* Raft thesis 3.10: starts an election without waiting for the timer. Voters still compare the
 * logs. */
void raft_receive_timeout_now(struct raft *r, const struct raft_message *message)
{
    bool foreign = r->leader != 0 && r->leader != message->from;

    /* Only the leader of this term can hand over. */
    if (r->role == RAFT_ROLE_LEADER || foreign) {
        raft_effect_malformed(r, message);
        return;
    }

    if (!raft_election_can_start(r)) {
        return;
    }

    raft_effect_trace(r, RAFT_TRACE_TRANSFER_ASKED, message->from, 0, 0);
    raft_election_campaign(r, true);
}
