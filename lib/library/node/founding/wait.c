/* SPDX-License-Identifier: MIT
 *
 * Tells users what a node waits for (node/wait.h): in a founding, and in the cases of copies.c.
 */
#include "node/founding/founding.h"

#include "log/origin.h"

enum { FOREIGN_TIMEOUTS = 8 }; /* election timeouts for which another founding is reported */

/* Returns what a cluster with a copy (copies.c) waits for. A silent node is named only after it has
 * had time to answer. */
static struct raft_node_wait find_copy_wait(const struct raft_native *node, raft_id copy,
                                            const struct raft_config *members)
{
    raft_id ahead = raft_node_later_find_ahead(node);
    raft_id silent = raft_node_later_find_silent(node);
    bool has_waited = node->now - node->copies.leader_heard_at >= raft_founding_listen_time(node);

    if (ahead != 0) {
        return (struct raft_node_wait){RAFT_WAIT_AHEAD, ahead};
    }

    if (silent != 0 && has_waited) {
        return (struct raft_node_wait){RAFT_WAIT_SILENT, silent};
    }

    for (uint32_t i = 0; has_waited && i < members->count; i++) {
        const struct raft_peer_info *peer_info =
            raft_node_find_peer_info(node, members->members[i].id);
        if (peer_info != nullptr && peer_info->folder == 0) {
            return (struct raft_node_wait){RAFT_WAIT_ABSENT, peer_info->peer};
        }
    }

    raft_id dropped = has_waited ? raft_node_dropped_find(node) : 0;
    if (dropped != 0) {
        return (struct raft_node_wait){RAFT_WAIT_ABSENT, dropped};
    }

    bool is_alone = members->count == 1 && node->options.copies == RAFT_COPIES_ASSUME;
    return (struct raft_node_wait){is_alone ? RAFT_WAIT_ALONE : RAFT_WAIT_COPY, copy};
}

/* Returns whether this empty node knows of a cluster that exists. */
static bool has_seen_entries(const struct raft_native *node)
{
    const struct raft_node_founding *founding = &node->founding;
    if (founding->has_seen_commit) {
        return true;
    }

    return founding->claimant != 0 && node->now < founding->listens_until;
}

/* Returns why this node, if it is an empty founder, may not found the cluster yet. */
static struct raft_node_wait find_founder_wait(struct raft_native *node)
{
    const struct raft_node_options *options = &node->options;
    if (raft_founding_awaits_backup(node)) {
        return (struct raft_node_wait){RAFT_WAIT_BACKUP, 0};
    }

    bool is_empty = !node->folders.has_entries && node->folders.label.founding == 0;
    if (!is_empty || options->config.count == 0 || raft_node_founding_is_allowed(node)) {
        return (struct raft_node_wait){RAFT_WAIT_NOTHING, 0};
    }

    if (options->founding == RAFT_FOUNDING_NEVER || has_seen_entries(node)) {
        return (struct raft_node_wait){RAFT_WAIT_LEADER, 0};
    }

    if (raft_node_founding_listens(node) || raft_founding_awaits_missing(node)) {
        return (struct raft_node_wait){RAFT_WAIT_LISTENS, 0};
    }

    bool needs_all = options->founding == RAFT_FOUNDING_ALL;
    return (struct raft_node_wait){needs_all ? RAFT_WAIT_ALL : RAFT_WAIT_MAJORITY,
                                   raft_founding_count_answers(node).missing};
}

static bool has_no_vote(const struct raft_native *node)
{
    return node->folders.abstains || (node->data_loss.node != 0 && node->data_loss.heals);
}

static struct raft_node_wait find_wait_with_leader(const struct raft_native *node,
                                                   const struct raft_status *status)
{
    const struct raft_node_founding *founding = &node->founding;
    if (has_no_vote(node)) {
        return (struct raft_node_wait){RAFT_WAIT_VOTE, status->leader};
    }

    uint32_t flags = raft_config_flags(&status->config, status->id);
    if (flags == 0 || (flags & RAFT_MEMBER_JOINING) != 0) {
        return (struct raft_node_wait){RAFT_WAIT_JOINS, status->leader};
    }

    raft_time foreign_age = node->now - founding->foreign_heard_at;
    if (founding->foreign_node != 0 &&
        foreign_age < FOREIGN_TIMEOUTS * node->options.core.election_timeout) {
        return (struct raft_node_wait){RAFT_WAIT_FOREIGN, founding->foreign_node};
    }

    /* A leader may still wait for a voter that blocks the upgrade. */
    if (node->leading && founding->silent_voter != 0) {
        return (struct raft_node_wait){RAFT_WAIT_UPGRADE, founding->silent_voter};
    }

    return (struct raft_node_wait){RAFT_WAIT_NOTHING, 0};
}

/* Returns the node, this one or a voter, whose folder is a copy that delays the election; or 0. */
static raft_id find_copied_node(const struct raft_native *node, raft_id self)
{
    if (node->copies.are_most_lost) {
        return 0;
    }

    if (node->folders.is_copy) {
        return self;
    }
    return has_no_vote(node) ? 0 : node->copies.copied_voter;
}

/* Returns another voter that has lost its data, or 0. */
static raft_id find_emptied_voter(struct raft_native *node, raft_id self)
{
    const struct raft_voter_folders *voter_folders = &node->folders.voter_folders;
    for (uint32_t i = 0; i < voter_folders->count; i++) {
        const struct raft_voter_folder *voter = &voter_folders->voters[i];
        if (voter->id == self) {
            continue;
        }

        uint64_t folder = raft_node_peer_info(node, voter->id)->folder;
        if (folder != 0 && !raft_folder_is_related(folder, voter->folder)) {
            return voter->id;
        }
    }

    return 0;
}

static struct raft_node_wait find_wait_without_leader(struct raft_native *node,
                                                      const struct raft_status *status)
{
    if (node->founding.foreign_node != 0) {
        return (struct raft_node_wait){RAFT_WAIT_FOREIGN, node->founding.foreign_node};
    }

    raft_id copied = find_copied_node(node, status->id);
    if (copied != 0) {
        return find_copy_wait(node, copied, &status->config);
    }

    if (has_no_vote(node)) {
        return (struct raft_node_wait){RAFT_WAIT_LEADER, 0};
    }

    raft_id emptied = find_emptied_voter(node, status->id);
    if (emptied != 0) {
        return (struct raft_node_wait){RAFT_WAIT_VOTERS, emptied};
    }

    return find_founder_wait(node);
}

/* Returns what the node waits for, and the peer that this is about. If several reasons apply, the
 * first one that is tested counts. A "foreign" node belongs to another founding. */
struct raft_node_wait raft_native_wait(struct raft_node *base)
{
    struct raft_native *node = raft_native_of(base);
    if (!raft_node_uses_folders(node) && node->founding.foreign_node == 0) {
        return (struct raft_node_wait){RAFT_WAIT_NOTHING, 0};
    }

    const struct raft_node_wait recovered = raft_node_recovered_wait(node);
    if (recovered.kind != RAFT_WAIT_NOTHING) {
        return recovered;
    }

    struct raft_status status;
    raft_status(node->core, &status);
    if (status.leader != 0) {
        return find_wait_with_leader(node, &status);
    }
    return find_wait_without_leader(node, &status);
}
