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
        if (peer_info != NULL && peer_info->folder == 0) {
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

/* Returns why this node, if it is an empty founder, may not found the cluster yet. */
static struct raft_node_wait find_founder_wait(struct raft_native *node)
{
    const struct raft_node_options *options = &node->options;
    struct raft_node_wait wait = {RAFT_WAIT_NOTHING, 0};

    if (raft_founding_awaits_backup(node)) {
        return (struct raft_node_wait){RAFT_WAIT_BACKUP, 0};
    }

    if (node->folders.has_entries || node->folders.label.founding != 0 ||
        options->config.count == 0 || raft_node_founding_is_allowed(node)) {
        return wait;
    }

    const struct raft_node_founding *founding = &node->founding;
    bool has_seen_entries = founding->has_seen_commit ||
                            (founding->witness != 0 && node->now < founding->listens_until);
    if (options->founding == RAFT_FOUNDING_NEVER || has_seen_entries) {
        wait.kind = RAFT_WAIT_LEADER;
    } else if (raft_node_founding_listens(node) || raft_founding_awaits_missing(node)) {
        wait.kind = RAFT_WAIT_LISTENS;
    } else {
        wait.kind = options->founding == RAFT_FOUNDING_ALL ? RAFT_WAIT_ALL : RAFT_WAIT_MAJORITY;
        wait.peer = raft_founding_count_answers(node).missing;
    }
    return wait;
}

/* Returns what the node waits for, and the peer that this is about. If several reasons apply, the
 * first one below counts. A "foreign" node belongs to another founding. */
struct raft_node_wait raft_native_wait(struct raft_node *base)
{
    struct raft_native *node = raft_native_of(base);
    const struct raft_node_folders *folders = &node->folders;
    struct raft_status status;
    raft_status(node->core, &status);
    bool has_no_vote = folders->abstains || (node->data_loss.node != 0 && node->data_loss.heals);
    uint32_t flags = raft_config_flags(&status.config, status.id);

    if (!raft_node_uses_folders(node) && node->founding.foreign_node == 0) {
        return (struct raft_node_wait){RAFT_WAIT_NOTHING, 0};
    }

    const struct raft_node_wait recovered = raft_node_recovered_wait(node);
    if (recovered.kind != RAFT_WAIT_NOTHING) {
        return recovered;
    }

    bool has_leader = status.leader != 0;
    bool is_joining = flags == 0 || (flags & RAFT_MEMBER_JOINING) != 0;
    if (has_leader && (has_no_vote || is_joining)) {
        enum raft_wait_kind kind = has_no_vote ? RAFT_WAIT_VOTE : RAFT_WAIT_JOINS;
        return (struct raft_node_wait){kind, status.leader};
    }

    raft_time foreign_age = node->now - node->founding.foreign_heard_at;
    bool is_foreign_recent = foreign_age < FOREIGN_TIMEOUTS * node->options.core.election_timeout;
    if (node->founding.foreign_node != 0 && (!has_leader || is_foreign_recent)) {
        return (struct raft_node_wait){RAFT_WAIT_FOREIGN, node->founding.foreign_node};
    }

    if (has_leader) { /* A leader may still wait for a voter that blocks the upgrade. */
        raft_id voter = node->leading ? node->founding.silent_voter : 0;
        return (struct raft_node_wait){voter != 0 ? RAFT_WAIT_UPGRADE : RAFT_WAIT_NOTHING, voter};
    }

    raft_id copied_peer = has_no_vote ? 0 : node->copies.copied_voter;
    raft_id copied_node = folders->is_copy ? status.id : copied_peer;
    if (copied_node != 0 && !node->copies.are_most_lost) {
        return find_copy_wait(node, copied_node, &status.config);
    }

    if (has_no_vote) {
        return (struct raft_node_wait){RAFT_WAIT_LEADER, 0};
    }

    for (uint32_t i = 0; i < folders->voter_folders.count; i++) {
        const struct raft_voter_folder *voter = &folders->voter_folders.voters[i];
        uint64_t folder = voter->id != status.id ? raft_node_peer_info(node, voter->id)->folder : 0;
        if (folder != 0 && !raft_folder_is_related(folder, voter->folder)) {
            return (struct raft_node_wait){RAFT_WAIT_VOTERS, voter->id}; /* It has lost its data. */
        }
    }

    return find_founder_wait(node);
}
