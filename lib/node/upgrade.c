/* SPDX-License-Identifier: MIT
 *
 * Writes the first founding of a cluster that an earlier version has made (folders.h). Until then a
 * lost disk can lose writes. Afterwards nodes of an earlier version are ignored.
 *
 * So the leader waits until each member sends stamps and has caught up. It does not wait for a
 * learner that is silent, which may never have run. A silent voter is reported.
 */
#include "node/internal.h"

/* Election timeouts of silence. The restart of a voter takes less, and is not reported. */
enum { LEARNER_TIMEOUTS = 4, VOTER_TIMEOUTS = 20 };

static bool is_ready(struct raft_native *node, const struct raft_peer_status *peer)
{
    const struct raft_peer_info *peer_info = raft_node_peer_info(node, peer->id);
    return raft_peer_sends_stamps(peer_info) && peer->heard != 0 &&
           peer_info->counted_folder == peer_info->folder && peer->match >= peer_info->must_reach;
}

static bool is_silent(const struct raft_native *node, const struct raft_peer_status *peer,
                      raft_time timeouts)
{
    raft_time since = node->founding.leads_since;
    since = peer->heard > since ? peer->heard : since;
    return node->now - since >= timeouts * node->options.core.election_timeout;
}

void raft_node_upgrade_run(struct raft_native *node)
{
    struct raft_node_founding *founding = &node->founding;
    struct raft_status status;
    raft_id reported = founding->silent_voter;
    bool are_ready = true;
    founding->silent_voter = 0;
    if (!node->leading || node->folders.label.folder == 0 ||
        node->folders.voter_folders.founding != 0) {
        return;
    }
    founding->leads_since = founding->led_term == node->term ? founding->leads_since : node->now;
    founding->led_term = node->term;
    raft_status(node->core, &status);
    for (uint32_t i = 0; i < status.peers_count; i++) {
        const struct raft_peer_status *peer = &status.peers[i];
        bool is_voter = (peer->flags & (RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER)) != 0;
        if (peer->flags != 0 && !is_ready(node, peer)) {
            are_ready &= !is_voter && is_silent(node, peer, LEARNER_TIMEOUTS);
            founding->silent_voter = is_voter && is_silent(node, peer, VOTER_TIMEOUTS)
                                         ? peer->id
                                         : founding->silent_voter;
        }
    }
    if (founding->silent_voter != 0 && founding->silent_voter != reported) {
        const struct raft_node_wait wait = {RAFT_WAIT_UPGRADE, founding->silent_voter};
        NOTIFY(node, waits, &wait);
    }
    if (are_ready) {
        const struct raft_member_places none = {NULL, 0};
        const struct raft_change_request request = {.target = &status.config, .places = &none};
        founding->is_requested = true;
        (void)raft_node_request_change(&node->base, &request, NULL); /* Else at the next step. */
        founding->is_requested = false;
    }
}
