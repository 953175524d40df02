/* SPDX-License-Identifier: MIT
 *
 * In a "restore", one node has a backup and founds the cluster again. All other members are empty
 * and name it as their only founder (options.founder). They report this in `awaits` of their state
 * packets.
 */
#include "node/founding/founding.h"

#include "base/hash.h"

/* Founds the cluster again from this node's backup. The new id locks out nodes with newer entries.
 * All of this must hold:
 * - This node is one of several voters, and has listened without finding a witness.
 * - Each other member waits for this node, with another folder than the configuration gives it.
 * - This node's own file does not name it as the only founder, which may be a mistake. */
void raft_founding_consider_restore(struct raft_native *node)
{
    const struct raft_voter_folders *voter_folders = &node->folders.voter_folders;
    raft_id self = node->options.core.id;
    struct raft_config_at newest;
    bool is_one_of_voters =
        voter_folders->count >= 2 && raft_metadata_find_voter(voter_folders, self) != NULL;
    bool may_find_entries = node->founding.witness != 0 || raft_node_founding_listens(node);
    bool is_only_founder =
        node->options.config.count == 1 && node->options.founding != RAFT_FOUNDING_MAJORITY;
    if (node->founding.is_requested || !is_one_of_voters || may_find_entries || is_only_founder ||
        !raft_config_at(node->core, UINT64_MAX, &newest)) {
        return;
    }

    for (uint32_t i = 0; i < newest.config.count; i++) {
        raft_id id = newest.config.members[i].id;
        const struct raft_voter_folder *voter = raft_metadata_find_voter(voter_folders, id);
        const struct raft_peer_info *peer_info = id != self ? raft_node_peer_info(node, id) : NULL;
        if (peer_info != NULL &&
            (peer_info->awaits != self || (voter != NULL && peer_info->folder == voter->folder))) {
            return;
        }
    }

    uint64_t random = raft_hash_u64(node->options.folder, voter_folders->founding);
    if (!node->leading && raft_node_store_founding(node, raft_founding_make(random, 1))) {
        node->founding.is_requested = true;
        raft_node_folders_update(node);
        NOTIFY(node, waits, &(struct raft_node_wait){.kind = RAFT_WAIT_RESTORES});
    }
}
