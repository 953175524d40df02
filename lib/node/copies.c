/* SPDX-License-Identifier: MIT
 *
 * Handles data folders that may be older copies, such as one that was put back from a backup.
 *
 * A copy has another id than its original (log/origin.h). So it is unregistered, and gets its vote
 * again like a lost disk (folders.h). That needs a majority of registered folders. If there is
 * none, for example after all folders were moved, the election must be unanimous: the winner needs
 * the vote of every member, and its first entry registers the copies. Lost disks vote too, to show
 * that they have nothing newer; the others must be a majority without them.
 *
 * Why that is safe: a committed entry, and the votes that have elected a leader, are on a majority.
 * If a majority keeps its data, one voter still has them. It refuses a candidate that lacks the
 * entry, and a second candidate in that term. The candidate's configuration may be old, so that
 * voter may be a learner in it, or no member. So learners vote too, and all other nodes that a
 * member knows must have answered.
 */
#include <stdio.h>

#include "log/origin.h"
#include "node/internal.h"

/* After so many election timeouts without a leader an unregistered node campaigns too. The others
 * may use another configuration, in which they need its vote, and its log may be the newest. */
enum { PATIENCE_TIMEOUTS = 8 };

static uint64_t find_folder(const struct raft_native *node, raft_id id);
static bool may_be_newest(const struct raft_native *node);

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
        struct raft_log_label label = {.folder = registered};
        folders->label.folder = registered;
        folders->is_stale = true;
        /* After another error the next start still counts as a copy, which is safe. */
        if (raft_log_label(node->ports.log, &label) == RAFT_IO) {
            folders->has_failed = true;
            NOTIFY(node, failed, RAFT_IO, "the log cannot store the id of its folder");
        }
    }
}

static bool is_majority(const struct raft_config *part, const struct raft_config *whole)
{
    uint32_t old = raft_config_count(whole, RAFT_MEMBER_OLD_VOTER);
    return 2 * raft_config_count(part, RAFT_MEMBER_VOTER) >
               raft_config_count(whole, RAFT_MEMBER_VOTER) &&
           (old == 0 || 2 * raft_config_count(part, RAFT_MEMBER_OLD_VOTER) > old);
}

void raft_node_copies_update(struct raft_native *node, const struct raft_config *newest)
{
    const struct raft_voter_folders *voter_folders = &node->folders.voter_folders;
    struct raft_node_copies *copies = &node->copies;
    struct raft_config registered = *newest;
    struct raft_config not_lost = *newest;
    copies->one = 0;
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
            copies->one = voter->id;
        } else if (folder != 0) {
            (void)raft_config_set(&not_lost, voter->id, 0);
        }
    }
    copies->has_majority = is_majority(&registered, newest);
    copies->are_most_lost = !is_majority(&not_lost, newest);
}

bool raft_node_copies_need_all(const struct raft_native *node)
{
    const struct raft_node_folders *folders = &node->folders;
    const struct raft_node_copies *copies = &node->copies;
    if ((copies->one == 0 && !folders->is_copy) || !copies->are_all_heard ||
        copies->are_most_lost || folders->has_failed || (!node->leading && !may_be_newest(node))) {
        return false;
    }
    bool is_late = !node->leading && node->now - copies->led_at >=
                                         PATIENCE_TIMEOUTS * node->options.core.election_timeout;
    bool is_emptied = folders->abstains && !folders->is_copy;
    return (!copies->has_majority && !is_emptied) || (is_late && folders->abstains);
}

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
    NOTIFY(node, waits, &(struct raft_node_wait){.kind = RAFT_WAIT_ELECTED});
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

/* Whether a node of options.others may be a voter of a configuration that this log lacks. */
static bool may_be_later(const struct raft_native *node, raft_id id)
{
    const struct raft_peer_info *peer_info = raft_node_find_peer_info(node, id);
    return id != node->options.core.id && (peer_info == NULL || !peer_info->was_member) &&
           raft_config_flags(&node->options.others, id) != RAFT_MEMBER_VOTER;
}

raft_id raft_node_copies_find_silent(const struct raft_native *node)
{
    const struct raft_config *others = &node->options.others;
    for (uint32_t i = 0; i < others->count; i++) {
        raft_id id = others->members[i].id;
        const struct raft_peer_info *peer_info = raft_node_find_peer_info(node, id);
        if (may_be_later(node, id) &&
            (peer_info == NULL || !peer_info->has_reported ||
             node->now - peer_info->heard >= 2 * node->options.core.election_timeout)) {
            return id;
        }
    }
    return 0;
}

void raft_node_copies_describe(const struct raft_native *node, struct raft_state *state)
{
    const struct raft_config *others = &node->options.others;
    state->commit = node->commit;
    state->commit_of_others = raft_node_copies_find_silent(node) != 0 ? RAFT_INDEX_MAX : 0;
    for (uint32_t i = 0; i < others->count; i++) {
        const struct raft_peer_info *peer_info =
            raft_node_find_peer_info(node, others->members[i].id);
        if (peer_info != NULL && !peer_info->was_member &&
            peer_info->commit > state->commit_of_others) {
            state->commit_of_others = peer_info->commit;
        }
    }
}

raft_id raft_node_copies_find_ahead(const struct raft_native *node)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        const struct raft_peer_info *peer_info = &node->peer_infos[i];
        if (peer_info->commit >= raft_tail_next(&node->tail) &&
            raft_metadata_find_voter(&node->folders.voter_folders, peer_info->peer) == NULL) {
            return peer_info->peer;
        }
    }
    return 0;
}

/* Checks that the cluster has not grown beyond this log, as far as any member knows. An only member
 * also listens first. If it knows no other node, nothing can be checked: RAFT_COPIES_ASSUME then
 * waits. */
static bool may_be_newest(const struct raft_native *node)
{
    struct raft_config_at newest;
    if (node->events <= 1 /* The core has not started. */ ||
        raft_node_copies_find_silent(node) != 0 || raft_node_copies_find_ahead(node) != 0 ||
        !raft_config_at(node->core, UINT64_MAX, &newest)) {
        return false;
    }
    for (uint32_t i = 0; i < newest.config.count; i++) {
        raft_id id = newest.config.members[i].id;
        const struct raft_peer_info *peer_info = raft_node_find_peer_info(node, id);
        if (id != node->options.core.id &&
            (peer_info == NULL || !peer_info->has_reported ||
             peer_info->commit_of_others >= raft_tail_next(&node->tail))) {
            return false;
        }
    }
    return newest.config.count > 1 || (node->options.copies != RAFT_COPIES_ASSUME &&
                                       node->now >= node->founding.listens_until);
}

/* Even a disk that is not known to be a copy may be from before the cluster grew. */
bool raft_node_copies_may_be_outgrown(const struct raft_native *node)
{
    const struct raft_config *others = &node->options.others;
    if (node->leading || node->boots <= 1 || node->folders.voter_folders.count != 1) {
        return false;
    }
    for (uint32_t i = 0; i < others->count; i++) {
        const struct raft_peer_info *peer_info =
            raft_node_find_peer_info(node, others->members[i].id);
        if (may_be_later(node, others->members[i].id) &&
            (node->now < node->founding.listens_until ||
             (peer_info != NULL && peer_info->commit >= raft_tail_next(&node->tail)))) {
            return true;
        }
    }
    return false;
}

void raft_node_copies_check_leader(struct raft_native *node, const struct raft_peer_info *peer_info,
                                   const struct raft_packet *packet)
{
    char why[RAFT_NODE_WAIT_TEXT];
    if (!node->leading || packet->message.type != RAFT_MESSAGE_APPEND ||
        packet->message.term != node->term || !packet->stamp.is_settled || peer_info->was_member) {
        return;
    }
    (void)snprintf(why, sizeof why,
                   "another node leads the same term: n%u, in term %llu. Some node runs on old "
                   "data. Keep all data folders, and see raftctl-hosts(7)",
                   packet->from, (unsigned long long)node->term);
    NOTIFY(node, failed, RAFT_CORRUPT, why);
}
