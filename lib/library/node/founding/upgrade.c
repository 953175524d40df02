/* SPDX-License-Identifier: MIT
 *
 * Founds a cluster that runs without folder ids, because its data is from before 0.3 or its nodes
 * began without them: the leader appends a configuration with the ids of the cluster and of the
 * voters' data folders (the "founding" of folders.h). Until then a lost disk can lose writes.
 * Afterwards nodes without a folder id are ignored.
 *
 * So the leader waits until each member sends its folder id (stamps.c) and has caught up. It does
 * not wait for a silent learner, which may never have run. It reports a silent voter.
 */
#include "node/internal.h"

#include <sys/param.h>

/* A peer counts as silent after so many election timeouts. The limit for a voter is high, so that a
 * restart is not reported. */
enum { LEARNER_TIMEOUTS = 4, VOTER_TIMEOUTS = 20 };

static bool is_silent(const struct raft_native *node, const struct raft_peer_status *peer,
                      raft_time timeouts)
{
    raft_time since = node->founding.leads_since;
    since = MAX(since, peer->heard);
    return node->now - since >= timeouts * node->options.core.election_timeout;
}

/* Whether the peer runs this version and has caught up with its present folder. With
 * options.founds_late it must also answer: if it misses the founding, it votes with empty nodes. */
static bool is_ready(struct raft_native *node, const struct raft_peer_status *peer)
{
    const struct raft_peer_info *peer_info = raft_node_peer_info(node, peer->id);
    bool has_stopped = node->options.founds_late && is_silent(node, peer, 1);

    /* `match` must be about the folder that the peer has now, and must reach what was committed
     * when that folder was first heard. */
    return !has_stopped && raft_peer_sends_stamps(peer_info) && peer->heard != 0 &&
           peer_info->counted_folder == peer_info->folder &&
           peer->match >= peer_info->catch_up_index;
}

void raft_node_upgrade_run(struct raft_native *node)
{
    struct raft_node_founding *founding = &node->founding;
    struct raft_status status;
    raft_id reported = founding->silent_voter;
    bool are_ready = true;

    founding->silent_voter = 0;
    bool is_upgraded = node->folders.voter_folders.founding != 0;
    if (!node->leading || node->folders.label.folder == 0 || is_upgraded) {
        return;
    }

    if (founding->led_term != node->term) {
        founding->led_term = node->term;
        founding->leads_since = node->now;
    }

    raft_status(node->core, &status);
    for (uint32_t i = 0; i < status.peers_count; i++) {
        const struct raft_peer_status *peer = &status.peers[i];
        bool is_voter = (peer->flags & (RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER)) != 0;
        bool is_member = peer->flags != 0;
        if (is_member && !is_ready(node, peer)) {
            are_ready &= !is_voter && is_silent(node, peer, LEARNER_TIMEOUTS);
            if (is_voter && !node->options.founds_late && is_silent(node, peer, VOTER_TIMEOUTS)) {
                founding->silent_voter = peer->id;
            }
        }
    }

    if (founding->silent_voter != 0 && founding->silent_voter != reported) {
        const struct raft_node_wait wait = {RAFT_WAIT_UPGRADE, founding->silent_voter};
        NOTIFY(node, waits, &wait);
    }

    if (are_ready) {
        const struct raft_member_places none = {nullptr, 0};
        const struct raft_change_request request = {.target = &status.config, .places = &none};
        /* The flag makes this configuration a founding. After a refusal the next run retries. */
        founding->is_requested = true;
        (void)raft_node_request_change(&node->base, &request, nullptr);
        founding->is_requested = false;
    }
}
