/* SPDX-License-Identifier: MIT
 *
 * Handles data folders that may be older copies, such as one that was put back from a backup.
 *
 * A folder is "registered" if the configuration names its id. A copy has another id, which is
 * "related" to that of its original (log/origin.h). A new empty folder has an unrelated id. Neither
 * votes before a leader registers it: a normal election needs a majority of registered folders.
 *
 * Without that majority, for example after all folders were moved, the election is "unanimous": the
 * winner needs the vote of every member, and its first entry registers the copies. Empty nodes vote
 * too, to show that they have nothing newer. The nodes that have data must be a majority.
 *
 * Why that is safe: a committed entry, and the votes that have elected a leader, are on a majority.
 * If a majority keeps its data, one voter still has them. It refuses a candidate that lacks the
 * entry, and a second candidate in that term. An old configuration of the candidate may list that
 * voter as a learner, or not at all. So learners vote too, and all other nodes that a member knows
 * must have reported their commit indexes, to show that they have nothing newer (later.c).
 *
 * options.copies says when a folder counts as a copy. DETECT: if the log detects it. ASSUME: at
 * each restart. TRUST: never; a copy takes the id of its original, and so its vote.
 *
 * A node "abstains" if the configuration names another folder for it: it runs on a copy, or was
 * emptied. folders.h explains the public functions.
 */
#include "log/origin.h"
#include "node/internal.h"
#include "raft/members.h"

/* After so many election timeouts without a leader, a node that abstains campaigns too. Reason: the
 * others may use another configuration that needs its vote, and its log may be the newest. */
enum { LEADERLESS_TIMEOUTS = 8 };

/* Returns the folder id in the last packet of a node, or this node's own id; 0 = unknown. */
static uint64_t find_folder(const struct raft_native *node, raft_id id)
{
    if (id == node->options.core.id) {
        return node->folders.label.folder;
    }
    const struct raft_peer_info *peer_info = raft_node_find_peer_info(node, id);
    return peer_info != NULL ? peer_info->folder : 0;
}

void raft_node_copies_load(struct raft_native *node)
{
    struct raft_node_folders *folders = &node->folders;
    const struct raft_voter_folder *self =
        raft_metadata_find_voter(&folders->voter_folders, node->options.core.id);
    node->copies.leader_heard_at = node->now;
    /* With RAFT_COPIES_ASSUME, the folder counts as a copy at each restart. */
    if (node->options.copies == RAFT_COPIES_ASSUME && node->boots > 1 &&
        folders->label.folder != 0) {
        folders->label.folder = raft_folder_of_copy(folders->label.folder, node->options.folder);
    }
    raft_node_copies_trust(node, self != NULL ? self->folder : 0);
}

/* With RAFT_COPIES_TRUST, a copy takes the folder id that is registered for this node. */
void raft_node_copies_trust(struct raft_native *node, uint64_t registered)
{
    struct raft_node_folders *folders = &node->folders;
    if (node->options.copies == RAFT_COPIES_TRUST && registered != folders->label.folder &&
        raft_folder_is_related(registered, folders->label.folder)) {
        struct raft_log_label label = {.folder = registered};
        folders->label.folder = registered;
        folders->is_stale = true; /* raft_node_folders_update() must compute `abstains` again. */
        /* After another error the next start still counts as a copy, which is safe. */
        if (raft_log_label(node->ports.log, &label) == RAFT_IO) {
            folders->has_failed = true;
            NOTIFY(node, failed, RAFT_IO, "the log cannot store the id of its folder");
        }
    }
}

static bool is_majority(const struct raft_config *part, const struct raft_config *whole)
{
    struct raft_ids ids = {.count = 0};
    for (uint32_t i = 0; i < part->count; i++) {
        raft_ids_add(&ids, part->members[i].id);
    }
    return raft_quorum_has(whole, &ids);
}

void raft_node_copies_update(struct raft_native *node, const struct raft_config *newest)
{
    const struct raft_voter_folders *voter_folders = &node->folders.voter_folders;
    struct raft_node_copies *copies = &node->copies;
    /* Both sets begin with all members; the second loop removes voters from them. */
    struct raft_config registered = *newest; /* heard with the folder that is registered */
    struct raft_config not_lost = *newest;   /* may have data: registered, a copy, or not heard */
    copies->copied_voter = 0;
    copies->are_all_heard = true;
    for (uint32_t i = 0; i < newest->count; i++) {
        raft_id id = newest->members[i].id;
        copies->are_all_heard &= find_folder(node, id) != 0;
        if (id != node->options.core.id) {
            raft_node_peer_info(node, id)->was_member = true;
        }
    }
    for (uint32_t i = 0; i < voter_folders->count; i++) {
        const struct raft_voter_folder *voter = &voter_folders->voters[i];
        uint64_t folder = find_folder(node, voter->id);
        if (folder == voter->folder) {
            continue;
        }
        (void)raft_config_set(&registered, voter->id, 0); /* A removal cannot fail. */
        if (raft_folder_is_related(folder, voter->folder)) {
            copies->copied_voter = voter->id;
        } else if (folder != 0) {
            (void)raft_config_set(&not_lost, voter->id, 0);
        }
    }
    copies->has_majority = is_majority(&registered, newest);
    copies->are_most_lost = !is_majority(&not_lost, newest);
}

/* Whether this node uses a unanimous election instead of a normal one. That must be safe, and
 * needed: the registered folders are no majority, or this node abstains and has long been without a
 * leader. An emptied node always waits that long. */
bool raft_node_copies_need_all(const struct raft_native *node)
{
    const struct raft_node_folders *folders = &node->folders;
    const struct raft_node_copies *copies = &node->copies;
    bool has_copy = copies->copied_voter != 0 || folders->is_copy;
    if (!has_copy || folders->has_failed) {
        return false;
    }
    if (!copies->are_all_heard || copies->are_most_lost) { /* The election would not be safe. */
        return false;
    }
    if (!node->leading && !raft_node_later_may_be_newest(node)) { /* The cluster may have grown. */
        return false;
    }
    raft_time wait = LEADERLESS_TIMEOUTS * node->options.core.election_timeout;
    bool has_waited = !node->leading && node->now - copies->leader_heard_at >= wait;
    bool is_emptied = folders->abstains && !folders->is_copy;
    bool campaigns_at_once = !copies->has_majority && !is_emptied;
    return campaigns_at_once || (has_waited && folders->abstains);
}

/* After a unanimous election: registers the copies, and the folder of this node, the winner. */
void raft_node_copies_register(struct raft_native *node)
{
    struct raft_voter_folders *voter_folders = &node->folders.voter_folders;
    for (uint32_t i = 0; i < voter_folders->count; i++) {
        struct raft_voter_folder *voter = &voter_folders->voters[i];
        uint64_t folder = find_folder(node, voter->id);
        if (raft_folder_is_related(folder, voter->folder) || voter->id == node->options.core.id) {
            voter->folder = folder;
        }
    }
    /* Warns that copies have elected this node. The callback `waits` carries such warnings too. */
    NOTIFY(node, waits, &(struct raft_node_wait){.kind = RAFT_WAIT_ELECTED});
}
