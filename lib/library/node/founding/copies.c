/* SPDX-License-Identifier: MIT
 *
 * Lets a cluster elect a leader although its data folders are copies, such as restored backups.
 *
 * Each folder has an id. A folder is "registered" if the configuration names its id for its node. A
 * copy gets a new id, which is "related" to that of its original (log/origin.h). An emptied folder
 * gets an unrelated id. A voter that runs on either of them "abstains": it has no vote in a normal
 * election, because it may have forgotten a vote or an entry.
 *
 * If too many abstain, for example after all folders were moved, no normal election can succeed.
 * Then a node starts a "unanimous" election: all members vote, also those that abstain otherwise,
 * and the winner needs every vote. Its first entry registers the copies. Why that is safe:
 * 1. A committed entry, and the votes that have elected a leader, are on a majority.
 * 2. So if a majority has kept its data, some voter still has them. That voter refuses a candidate
 *    that lacks the entry, and a second candidate in that term. One refusal is enough.
 * 3. The candidate's configuration may be out of date, so that voter may be only a learner in it.
 *    Therefore learners must vote too.
 * 4. That voter may also be missing from it. Therefore all other nodes that a member knows must
 *    have reported their commit indexes, to show that they have nothing newer (later.c).
 * 5. The candidate's log may remove that voter by an entry that was never committed (dropped.c).
 *
 * With options.founds_late, such an election also restores a cluster that has lost half of its
 * folders or more. The newest log that is left wins, and all folders are registered. Without that
 * option it restores only a cluster of two voters, which loses nothing by it.
 *
 * options.copies says when a folder counts as a copy. DETECT: if the log detects it. ASSUME: at
 * each restart. TRUST: never; a copy takes the id of its original, and so its vote.
 */
#include "log/origin.h"
#include "node/internal.h"
#include "raft/members.h"

/* After so many election timeouts without a leader, a node that abstains starts a unanimous
 * election even if a normal one seems possible. The others may use another configuration that needs
 * its vote, and its log may be the newest. */
enum { LEADERLESS_TIMEOUTS = 8 };

/* Returns the id of the folder that a node runs on; 0 = unknown. Peers send it in their packets. */
static uint64_t find_folder_id(const struct raft_native *node, raft_id id)
{
    if (id == node->options.core.id) {
        return node->folders.label.folder;
    }
    const struct raft_peer_info *peer_info = raft_node_find_peer_info(node, id);
    return peer_info != nullptr ? peer_info->folder : 0;
}

void raft_node_copies_load(struct raft_native *node)
{
    struct raft_node_folders *folders = &node->folders;
    const struct raft_voter_folder *self =
        raft_metadata_find_voter(&folders->voter_folders, node->options.core.id);
    node->copies.leader_heard_at = node->now;

    /* The first start has made the folder, so only a later one can find a copy. */
    if (node->options.copies == RAFT_COPIES_ASSUME && node->boots > 1 &&
        folders->label.folder != 0) {
        folders->label.folder = raft_folder_of_copy(folders->label.folder, node->options.folder);
    }

    raft_node_copies_trust(node, self != nullptr ? self->folder : 0);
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
        /* An error other than RAFT_IO is ignored. The folder then counts as a copy again at the
         * next start, which is safe. */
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

/* later.c needs to know which peers are, or have been, members. */
static void remember_members(struct raft_native *node, const struct raft_config *config)
{
    for (uint32_t i = 0; i < config->count; i++) {
        if (config->members[i].id != node->options.core.id) {
            raft_node_peer_info(node, config->members[i].id)->was_member = true;
        }
    }
}

/* Sums up in node->copies which folders the members run on. */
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
        copies->are_all_heard &= find_folder_id(node, newest->members[i].id) != 0;
    }

    remember_members(node, newest);
    for (uint32_t i = 0; i < voter_folders->count; i++) {
        const struct raft_voter_folder *voter = &voter_folders->voters[i];
        uint64_t folder = find_folder_id(node, voter->id);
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

    copies->has_majority = is_majority(&registered, newest); /* of registered folders */
    copies->are_most_lost = !is_majority(&not_lost, newest);
}

/* Whether this node is one of two voters, and has its data. Each majority includes it, so it has
 * all committed entries and all votes. A third voter first joins as a learner, which this node must
 * store. But a voter whose removal is not committed may have formed a majority without it. A leader
 * needs no election: it replaces the lost voter. */
static bool is_survivor_of_two(const struct raft_native *node)
{
    const struct raft_voter_folders *named = &node->folders.voter_folders;
    struct raft_config_at committed;
    bool is_survivor = named->count == 2 && !node->folders.is_unregistered && !node->leading &&
                       raft_config_at(node->core, node->commit, &committed);

    for (uint32_t i = 0; is_survivor && i < committed.config.count; i++) {
        const struct raft_member *member = &committed.config.members[i];
        is_survivor = (member->flags & ANY_VOTER) == 0 ||
                      raft_metadata_find_voter(named, member->id) != nullptr;
    }
    return is_survivor;
}

/* Whether a unanimous election may restore the cluster. A voter without this node's founding may
 * have another history (stamps.c), which must not mix with this one. */
static bool may_restore(const struct raft_native *node)
{
    const struct raft_voter_folders *voter_folders = &node->folders.voter_folders;
    bool may =
        node->copies.are_most_lost && (node->options.founds_late || is_survivor_of_two(node));

    for (uint32_t i = 0; may && i < voter_folders->count; i++) {
        raft_id id = voter_folders->voters[i].id;
        const struct raft_peer_info *peer_info = raft_node_find_peer_info(node, id);
        may = id == node->options.core.id ||
              (peer_info != nullptr && peer_info->founding == voter_folders->founding);
    }
    return may;
}

/* Whether this node uses a unanimous election instead of a normal one. Except for a restore, there
 * must be a copy, and the election must be safe. It then starts at once if the registered folders
 * are no majority, unless this node was emptied. Otherwise only a node that abstains starts it,
 * after LEADERLESS_TIMEOUTS. */
bool raft_node_copies_need_all(const struct raft_native *node)
{
    const struct raft_node_folders *folders = &node->folders;
    const struct raft_node_copies *copies = &node->copies;
    bool has_copy = copies->copied_voter != 0 || folders->is_copy;
    bool is_possible = (has_copy && !copies->are_most_lost) || may_restore(node);

    /* The election needs the vote of each member, and each request must name that member's folder
     * (stamps.c). */
    if (!is_possible || !copies->are_all_heard || folders->has_failed) {
        return false;
    }

    bool may_lack_members = !node->leading && !raft_node_later_may_be_newest(node);
    if (may_lack_members) { /* See 4 at the top. */
        return false;
    }

    raft_time wait = LEADERLESS_TIMEOUTS * node->options.core.election_timeout;
    bool has_waited = !node->leading && node->now - copies->leader_heard_at >= wait;
    bool is_emptied = folders->abstains && !folders->is_copy;
    bool campaigns_at_once = !copies->has_majority && !is_emptied;
    return campaigns_at_once || (has_waited && folders->abstains);
}

/* After a unanimous election: registers the copies, and the folder of this node, the winner. A
 * restore registers all folders. */
void raft_node_copies_register(struct raft_native *node)
{
    struct raft_voter_folders *voter_folders = &node->folders.voter_folders;
    for (uint32_t i = 0; i < voter_folders->count; i++) {
        struct raft_voter_folder *voter = &voter_folders->voters[i];
        uint64_t folder = find_folder_id(node, voter->id);
        if (raft_folder_is_related(folder, voter->folder) || voter->id == node->options.core.id ||
            node->copies.are_most_lost) {
            voter->folder = folder;
        }
    }

    /* Warns that copies have elected this node. The callback `waits` carries such warnings too. */
    NOTIFY(node, waits, &(struct raft_node_wait){.kind = RAFT_WAIT_ELECTED});
}
