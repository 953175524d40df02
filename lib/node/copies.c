/* SPDX-License-Identifier: MIT
 *
 * Handles data folders that may be older copies, such as one that was put back from a backup.
 *
 * A copy has another id than its original (log/origin.h). So it is unregistered, and gets its vote
 * again like a lost disk (folders.h). That needs a majority of registered folders. If there is
 * none, for example after all folders were moved, the election must be unanimous: copies vote, and
 * the winner needs the vote of every voter. Its first entry registers the folders that have voted.
 *
 * Why that is safe: a committed entry, and a vote that has elected a leader, are on a majority. If
 * a majority keeps its data, one voter still has them. It refuses a candidate that lacks the entry,
 * and a second candidate in that term.
 */
#include "log/origin.h"
#include "node/internal.h"

/* After so many election timeouts without a leader a copy campaigns, although the registered
 * folders are a majority. They may use another configuration, in which they need its vote. */
enum { PATIENCE_TIMEOUTS = 8 };

static uint64_t find_folder(const struct raft_native *node, raft_id id);
static bool may_lead_alone(const struct raft_native *node, const struct raft_config *config);

void raft_node_copies_load(struct raft_native *node)
{
    struct raft_node_folders *folders = &node->folders;
    const struct raft_voter_folder *self =
        raft_metadata_find_voter(&folders->voter_folders, node->options.core.id);
    node->copies.led_at = node->now;
    if (node->options.copies == RAFT_COPIES_ASSUME && node->boots > 1 &&
        folders->label.folder != 0) {
        folders->label.folder = raft_folder_of_copy(folders->label.folder, node->options.folder);
    }
    raft_node_copies_trust(node, self != NULL ? self->folder : 0);
}

void raft_node_copies_trust(struct raft_native *node, uint64_t registered)
{
    struct raft_node_folders *folders = &node->folders;
    if (node->options.copies == RAFT_COPIES_TRUST && registered != folders->label.folder &&
        raft_folder_is_related(registered, folders->label.folder)) {
        folders->label.folder = registered;
        folders->is_stale = true;
    }
}

/* A founder whose folder was never registered has promised nothing, so any folder may vote for it.
 * A lost disk must not vote. */
void raft_node_copies_update(struct raft_native *node, const struct raft_config *newest)
{
    const struct raft_voter_folders *voter_folders = &node->folders.voter_folders;
    struct raft_node_copies *copies = &node->copies;
    struct raft_config registered = *newest;
    copies->one = 0;
    copies->can_all_vote = true;
    for (uint32_t i = 0; i < voter_folders->count; i++) {
        const struct raft_voter_folder *voter = &voter_folders->voters[i];
        uint64_t folder = find_folder(node, voter->id);
        bool is_related = raft_folder_is_related(folder, voter->folder);
        copies->can_all_vote &= is_related || (folder != 0 && voter->folder == 0);
        if (folder != voter->folder) {
            (void)raft_config_set(&registered, voter->id, 0); /* A removal cannot fail. */
            copies->one = is_related ? voter->id : copies->one;
        }
    }
    copies->has_majority = true;
    for (uint32_t half = RAFT_MEMBER_VOTER; half <= RAFT_MEMBER_OLD_VOTER; half++) {
        uint32_t voters = raft_config_count(newest, half);
        copies->has_majority &= voters == 0 || 2 * raft_config_count(&registered, half) > voters;
    }
}

bool raft_node_copies_need_all(const struct raft_native *node)
{
    const struct raft_node_copies *copies = &node->copies;
    struct raft_config_at newest;
    if (!copies->can_all_vote || node->folders.has_failed ||
        (node->folders.abstains && !node->folders.is_copy)) {
        return false;
    }
    if (copies->has_majority) {
        return node->folders.is_copy && node->now - copies->led_at >=
                                            PATIENCE_TIMEOUTS * node->options.core.election_timeout;
    }
    return node->folders.voter_folders.count > 1 || copies->one != node->options.core.id ||
           (node->started && raft_config_at(node->core, UINT64_MAX, &newest) &&
            may_lead_alone(node, &newest.config));
}

/* Returns the folder that a node was last heard with; 0 = it was not heard. */
static uint64_t find_folder(const struct raft_native *node, raft_id id)
{
    if (id == node->options.core.id) {
        return node->folders.label.folder;
    }
    const struct raft_peer_info *peer_info = raft_node_find_peer_info(node, id);
    return peer_info != NULL ? peer_info->folder : 0;
}

static bool have_all_answered(const struct raft_native *node, const struct raft_config *nodes)
{
    for (uint32_t i = 0; i < nodes->count; i++) {
        const struct raft_peer_info *peer_info =
            raft_node_find_peer_info(node, nodes->members[i].id);
        if (nodes->members[i].id != node->options.core.id &&
            (peer_info == NULL || !peer_info->has_reported)) {
            return false;
        }
    }
    return true;
}

/* The copy of an only voter may be from before the cluster grew. So it listens first, all nodes
 * that it knows must have answered, and none may have committed more than it has. */
static bool may_lead_alone(const struct raft_native *node, const struct raft_config *config)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        if (node->peer_infos[i].commit >= raft_tail_next(&node->tail)) {
            return false;
        }
    }
    return node->now >= node->founding.listens_until && have_all_answered(node, config) &&
           have_all_answered(node, &node->options.others);
}
