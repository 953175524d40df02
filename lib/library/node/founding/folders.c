/* SPDX-License-Identifier: MIT
 *
 * Tracks which data folder has the vote of each voter. folders.h gives the reasons.
 *
 * A "folder" is the random id of a data directory, and the "founding" is the random id of the
 * cluster's bootstrap. A node stores both in the "label" of its log. A configuration names the
 * folder of each voter, which is then "registered". A node "abstains" if another folder is
 * registered under its id. With label.folder 0, all of this is off.
 *
 * Three functions run around each step of the Raft core:
 *   - raft_node_folders_begin_step() before it: decides whether and how this node may campaign.
 *   - raft_node_folders_assign() during it, on a leader: chooses the folders that a new
 *     configuration names.
 *   - raft_node_folders_update() after it: reads the folders from the configurations.
 */
#include <stdio.h>

#include "base/hash.h"
#include "log/origin.h"
#include "node/internal.h"
#include "raft/members.h"

enum { TERM_MASK = 0xffff }; /* the bits of a founding's id that stand for its term */

static void update_from_configs(struct raft_native *node, const struct raft_config_at *committed,
                                const struct raft_config_at *newest);
static void record_folders(struct raft_native *node, const struct raft_config *config,
                           const struct raft_voter_folders *former);
static void end_loss_if_healed(struct raft_native *node, const struct raft_config_at *newest);

/* Tests whether the serializer keeps the stamp of a packet (stamps.c). A user's own may drop it. */
static bool carries_stamps(const struct raft_serializer *serializer)
{
    const struct raft_packet sent = {.message = {.type = RAFT_MESSAGE_TIMEOUT_NOW, .term = 1},
                                     .stamp = {.folder = 1}};
    struct raft_packet got = {.message.type = RAFT_MESSAGE_TIMEOUT_NOW};
    struct raft_entry none;
    uint8_t body[1024];

    size_t bytes = serializer->ops->encode(serializer, &sent, body, sizeof body);
    return bytes > 0 &&
           serializer->ops->decode(serializer, (struct raft_span){body, bytes}, &got, &none, 1) ==
               RAFT_OK &&
           got.stamp.folder == sent.stamp.folder;
}

/* Reads the folders that a configuration names. One from before the founding names none: if the
 * label has a founding, they are derived from it. The label's founding overrides that of the
 * configuration. */
static void find_voter_folders(const struct raft_native *node, const struct raft_config_at *at,
                               struct raft_voter_folders *voter_folders)
{
    uint64_t stored_founding = node->folders.label.founding;
    raft_metadata_read_folders(raft_metadata_list_at(&node->metadata, at->index), voter_folders);
    bool names_folders = voter_folders->founding != 0;

    if (stored_founding != 0) {
        voter_folders->founding = stored_founding;
    }

    if (names_folders || stored_founding == 0) {
        return;
    }

    voter_folders->count = 0;
    for (uint32_t i = 0; i < at->config.count; i++) {
        const struct raft_member *member = &at->config.members[i];
        if ((member->flags & ANY_VOTER) != 0) {
            voter_folders->voters[voter_folders->count++] = (struct raft_voter_folder){
                member->id, raft_folder_derive(stored_founding, member->id)};
        }
    }
}

uint64_t raft_founding_make(uint64_t random, raft_term term)
{
    /* The lowest bit above the mask is set, so that the id is never 0. */
    uint64_t high_bits = (random | (TERM_MASK + 1)) & ~(uint64_t)TERM_MASK;
    return high_bits + (term == 0 ? 0 : 1 + term % TERM_MASK); /* Only term 0 gives low bits 0. */
}

raft_term raft_founding_term(uint64_t founding)
{
    return founding & TERM_MASK;
}

uint64_t raft_folder_derive(uint64_t founding, raft_id id)
{
    return raft_hash_u64(founding, id) | 1; /* never 0 */
}

bool raft_node_uses_folders(const struct raft_native *node)
{
    return node->folders.label.folder != 0 &&
           (!node->options.founds_late || node->folders.voter_folders.founding != 0);
}

/* Reads the label of the log. A log without one first gets the label that is prepared here: with
 * the random id options.folder, or with a derived id if a launcher has made the founding
 * (options.founded). Folder ids stay off if the node cannot exchange them with its peers. */
enum raft_error raft_node_folders_open(struct raft_native *node)
{
    const struct raft_node_options *options = &node->options;
    struct raft_log_label *label = &node->folders.label;
    if (options->folder == 0 || !options->compares || !carries_stamps(node->ports.serializer)) {
        return RAFT_OK;
    }

    label->founding = options->founded;
    if (options->founded != 0) {
        label->folder = raft_folder_derive(options->founded, options->core.id);
    } else if (options->defers_folder) {
        label->folder = 0;
    } else {
        label->folder = options->folder;
    }

    return raft_log_label(node->ports.log, label);
}

void raft_node_folders_load(struct raft_native *node, const struct raft_event *start)
{
    const struct raft_config_at first = {start->start.config_index, *start->start.config};
    const struct raft_config_at *committed = &first;
    const struct raft_config_at *newest = &first;

    /* A log that has lost its entries is not empty: it must not help to found a cluster. */
    node->folders.has_entries = start->start.last > 0 || start->start.lost.index > 0;
    for (uint32_t i = 0; i < start->start.configs_count; i++) {
        newest = &start->start.configs[i];
        if (newest->index <= start->start.commit) {
            committed = newest;
        }
    }

    find_voter_folders(node, newest, &node->folders.voter_folders);
    raft_node_copies_load(node);
    update_from_configs(node, committed, newest);
    raft_node_founding_begin(node);
}

/* Returns what the core may do in an election (raft/event.h). Also sets needs_all and is_founding
 * for raft_node_folders_assign(). UNANIMOUS: copies of folders may vote, but a winner needs all
 * votes (copies.c). An empty node without a founding asks founding.c. */
enum raft_standing raft_node_folders_begin_step(struct raft_native *node)
{
    struct raft_node_folders *folders = &node->folders;
    enum raft_standing standing = RAFT_STANDING_NORMAL;

    folders->needs_all = !node->founding.is_requested && raft_node_copies_need_all(node);
    if (raft_node_recovered_wait(node).kind != RAFT_WAIT_NOTHING) {
        folders->needs_all = false; /* Only UNANIMOUS makes a leader step down. */
        standing = node->leading ? RAFT_STANDING_UNANIMOUS : RAFT_STANDING_ABSTAINS;
    } else if (folders->needs_all) {
        standing = RAFT_STANDING_UNANIMOUS;
    } else if (folders->abstains || folders->has_failed || raft_node_later_may_be_outgrown(node)) {
        standing = RAFT_STANDING_ABSTAINS;
    } else if (node->founding.is_requested) {
        standing = RAFT_STANDING_FOUNDS;
    } else if (raft_node_uses_folders(node) && !folders->has_entries &&
               folders->voter_folders.founding == 0) {
        standing = raft_node_founding_standing(node);
    }

    folders->is_founding = standing == RAFT_STANDING_FOUNDS;
    return standing;
}

/* Also runs without a new configuration: a commit can complete a founding or end a data loss. */
void raft_node_folders_update(struct raft_native *node)
{
    struct raft_node_folders *folders = &node->folders;
    struct raft_config_at committed;
    struct raft_config_at newest;

    bool is_up_to_date = !folders->is_stale &&
                         folders->voter_folders.founding == folders->label.founding &&
                         node->data_loss.node == 0;
    if ((folders->label.folder == 0 && node->data_loss.node == 0) || is_up_to_date) {
        return;
    }

    folders->is_stale = false;
    if (raft_config_at(node->core, node->commit, &committed) &&
        raft_config_at(node->core, UINT64_MAX, &newest)) {
        update_from_configs(node, &committed, &newest);
        end_loss_if_healed(node, &newest);
    }
}

void raft_node_folders_assign(struct raft_native *node, const struct raft_config *config,
                              raft_index index)
{
    struct raft_node_folders *folders = &node->folders;
    if (folders->needs_all) {
        raft_node_copies_register(node);
    }

    const struct raft_voter_folders former = folders->voter_folders;
    if (folders->is_founding && former.founding == 0) {
        uint64_t random = raft_hash_u64(node->options.folder, node->term);
        /* The id holds the term only if the founding is the first entry of the log. */
        folders->voter_folders.founding = raft_founding_make(random, index == 1 ? node->term : 0);
    }

    record_folders(node, config, folders->is_founding ? nullptr : &former);
    node->founding.is_requested = false;
}

/* Makes a new voter join as a learner first if its folder is unknown: its replies would not count,
 * which could block the commit of this change. Before the founding, each new voter joins so. */
void raft_node_folders_delay_voters(struct raft_native *node, struct raft_config *target)
{
    const struct raft_voter_folders *voter_folders = &node->folders.voter_folders;
    struct raft_config_at present;
    if (!raft_node_uses_folders(node) || !raft_config_at(node->core, UINT64_MAX, &present)) {
        return;
    }

    for (uint32_t i = 0; i < target->count && i < RAFT_NODES_MAX; i++) {
        struct raft_member *member = &target->members[i];
        if (member->id == node->options.core.id ||
            raft_metadata_find_voter(voter_folders, member->id) != nullptr) {
            continue;
        }

        struct raft_peer_info *peer_info = raft_node_peer_info(node, member->id);
        bool is_new = raft_config_flags(&present.config, member->id) == 0;
        if (is_new) {
            peer_info->counted_folder = 0; /* of an earlier membership */
        }

        bool must_join = voter_folders->founding != 0 ? peer_info->folder == 0 : is_new;
        must_join |= is_new && voter_folders->count == 2; /* See is_survivor_of_two(), copies.c. */
        if (member->flags == RAFT_MEMBER_VOTER && must_join) {
            member->flags = RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING;
        }
    }
}

bool raft_node_store_founding(struct raft_native *node, uint64_t founding)
{
    struct raft_log_label label = {.founding = founding};

    /* After a full disk, the next attempt waits for an election timeout. */
    if (node->folders.has_failed || node->now < node->folders.retry) {
        return false;
    }

    enum raft_error error = raft_log_label(node->ports.log, &label);
    if (error == RAFT_OK) {
        node->folders.label.founding = label.founding;
        node->folders.is_stale = true;
    } else if (error == RAFT_FULL) {
        node->folders.retry = node->now + node->options.core.election_timeout;
    } else {
        node->folders.has_failed = true;
        NOTIFY(node, failed, RAFT_IO, "the log cannot store the id of the founding");
    }

    return error == RAFT_OK;
}

void raft_node_folders_contradicted(struct raft_native *node, raft_id leader, raft_index index)
{
    char why[RAFT_NODE_WAIT_TEXT];
    (void)snprintf(why, sizeof why,
                   "the leader n%u lacks entry %llu, which is committed here: writes are lost. "
                   "Keep the data; see raftctl-hosts(7)",
                   leader, (unsigned long long)index);

    if (raft_node_uses_folders(node)) {
        NOTIFY(node, failed, RAFT_CORRUPT, why);
    }
}

/* Updates voter_folders, and whether this node has a vote. Stores a founding in the label once it
 * is committed. A voter's new folder abstains until the removal of its old one is committed: the
 * others know a candidate only by its node id, and would take it for the old voter. */
static void update_from_configs(struct raft_native *node, const struct raft_config_at *committed,
                                const struct raft_config_at *newest)
{
    struct raft_node_folders *folders = &node->folders;
    struct raft_voter_folders committed_folders;
    if (folders->label.folder == 0) {
        return;
    }

    find_voter_folders(node, committed, &committed_folders);
    if (folders->label.founding == 0 && committed_folders.founding != 0) {
        /* After an error the next step retries. */
        (void)raft_node_store_founding(node, committed_folders.founding);
    }

    find_voter_folders(node, newest, &folders->voter_folders);
    if (node->founding.is_requested) {
        record_folders(node, &newest->config, nullptr);
    }

    raft_id id = node->options.core.id;
    const struct raft_voter_folder *voter = raft_metadata_find_voter(&folders->voter_folders, id);
    /* The folder that has this node's vote: in the newest configuration, else the committed one. */
    const struct raft_voter_folder *registered =
        voter != nullptr ? voter : raft_metadata_find_voter(&committed_folders, id);
    folders->abstains = registered != nullptr && registered->folder != folders->label.folder;
    folders->is_unregistered = voter == nullptr || folders->abstains;
    folders->is_copy =
        folders->abstains && raft_folder_is_related(registered->folder, folders->label.folder);

    raft_node_copies_update(node, &newest->config);
    raft_node_recovered_update(node, newest);
}

/* Sets voter_folders for the voters of `config`. A voter of `former` keeps its folder. A new voter
 * gets the folder whose replies the core has counted, because that one has the entries; else the
 * one that it has reported. For a founding `former` is nullptr, and each voter gets its reported
 * folder. */
static void record_folders(struct raft_native *node, const struct raft_config *config,
                           const struct raft_voter_folders *former)
{
    struct raft_voter_folders *voter_folders = &node->folders.voter_folders;
    voter_folders->count = 0;
    for (uint32_t i = 0; voter_folders->founding != 0 && i < config->count; i++) {
        raft_id id = config->members[i].id;
        if ((config->members[i].flags & ANY_VOTER) == 0) {
            continue;
        }

        const struct raft_voter_folder *existing =
            former != nullptr ? raft_metadata_find_voter(former, id) : nullptr;
        uint64_t folder = existing != nullptr ? existing->folder : node->folders.label.folder;
        if (existing == nullptr && id != node->options.core.id) {
            const struct raft_peer_info *peer_info = raft_node_peer_info(node, id);
            bool is_counted = former != nullptr && peer_info->counted_folder != 0;
            folder = is_counted ? peer_info->counted_folder : peer_info->folder;
        }

        voter_folders->voters[voter_folders->count++] = (struct raft_voter_folder){id, folder};
    }
}

/* Ends the report that this node has lost data (node->data_loss; .node 0 = none). That needs a
 * founding, and the lost entries must be committed here again. Also the folder must be registered,
 * unless the node is a learner that is not meant to become a voter. For a cluster without a
 * founding see raft_node_state_has_regained(). */
static void end_loss_if_healed(struct raft_native *node, const struct raft_config_at *newest)
{
    struct raft_node_difference *loss = &node->data_loss;
    uint32_t flags = raft_config_flags(&newest->config, node->options.core.id);

    loss->heals = node->folders.label.founding != 0;
    bool has_vote = !node->folders.is_unregistered || flags == RAFT_MEMBER_LEARNER;
    bool is_healed = loss->heals ? node->commit >= loss->lost && has_vote
                                 : raft_node_state_has_regained(node, loss->lost);

    if (loss->node != 0 && is_healed) {
        loss->heals = true;
        loss->is_over = true;
        NOTIFY(node, differs, loss); /* tells the observers that it is over */
        *loss = (struct raft_node_difference){.node = 0};
        node->resends_left = RAFT_NODE_STATE_REPEATS;
    }
}
