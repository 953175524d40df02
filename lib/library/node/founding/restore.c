/* SPDX-License-Identifier: MIT
 *
 * In a "restore", one node has a backup and founds the cluster again. All other members are empty
 * and name it as their only founder (options.founder). They report this in `awaits` of their state
 * packets.
 */
#include "node/founding/founding.h"

#include "base/hash.h"

/* Returns whether this node may restore the cluster, as far as it can tell by itself. */
static bool may_restore(const struct raft_native *node)
{
    const struct raft_voter_folders *voter_folders = &node->folders.voter_folders;
    const struct raft_node_options *options = &node->options;

    /* It must be one of several voters. */
    if (voter_folders->count < 2 ||
        raft_metadata_find_voter(voter_folders, options->core.id) == nullptr) {
        return false;
    }

    /* Another node has entries, or such a node may still answer. */
    if (node->founding.claimant != 0 || raft_node_founding_listens(node)) {
        return false;
    }

    /* Its own file names it as the only founder, which may be a mistake. */
    if (options->config.count == 1 && options->founding != RAFT_FOUNDING_MAJORITY) {
        return false;
    }

    return true;
}

/* Returns whether each other member waits for this node, with another folder than the configuration
 * gives it. */
static bool is_awaited_by_all(struct raft_native *node)
{
    raft_id self = node->options.core.id;
    struct raft_config_at newest;
    if (!raft_config_at(node->core, UINT64_MAX, &newest)) {
        return false;
    }

    for (uint32_t i = 0; i < newest.config.count; i++) {
        raft_id id = newest.config.members[i].id;
        if (id == self) {
            continue;
        }

        const struct raft_peer_info *peer_info = raft_node_peer_info(node, id);
        if (peer_info->awaits != self) {
            return false;
        }

        /* A member that still runs on its registered folder has not lost its data. */
        const struct raft_voter_folder *voter =
            raft_metadata_find_voter(&node->folders.voter_folders, id);
        if (voter != nullptr && peer_info->folder == voter->folder) {
            return false;
        }
    }

    return true;
}

/* Founds the cluster again from this node's backup. The new id locks out nodes with newer
 * entries. */
void raft_founding_consider_restore(struct raft_native *node)
{
    if (node->founding.is_requested || !may_restore(node) || !is_awaited_by_all(node)) {
        return;
    }

    uint64_t random = raft_hash_u64(node->options.folder, node->folders.voter_folders.founding);
    if (node->leading || !raft_node_store_founding(node, raft_founding_make(random, 1))) {
        return;
    }

    node->founding.is_requested = true;
    raft_node_folders_update(node);
    NOTIFY(node, waits, &(struct raft_node_wait){.kind = RAFT_WAIT_RESTORES});
}
