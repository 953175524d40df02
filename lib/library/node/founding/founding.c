/* SPDX-License-Identifier: MIT
 *
 * Step 3 of a founding (founding.h): counts the empty founders, and decides whether they are
 * enough.
 */
#include "node/founding/founding.h"

/* During a restore, the empty members count as founders too. */
bool raft_founding_is_empty_founder(const struct raft_native *node)
{
    const struct raft_node_options *options = &node->options;
    bool may_found = options->config.count > 0 && node->folders.label.founding == 0;
    return !node->folders.has_entries && options->founding != RAFT_FOUNDING_NEVER &&
           (may_found || options->founder != 0);
}

bool raft_founding_awaits_backup(const struct raft_native *node)
{
    return node->founding.awaits_recovery && !node->folders.has_entries &&
           node->folders.label.founding == 0;
}

void raft_node_excuse_founders(struct raft_node *base, const struct raft_config *removed)
{
    raft_native_of(base)->founding.excused = *removed;
}

static bool is_empty(struct raft_native *node, raft_id id)
{
    return id == node->options.core.id || raft_node_peer_info(node, id)->is_empty;
}

uint32_t raft_node_list_missing(struct raft_node *base, raft_id missing[RAFT_NODES_MAX])
{
    if (base->kind != &raft_native_kind) {
        return 0;
    }

    struct raft_native *node = raft_native_of(base);
    const struct raft_config *founders = &node->options.config;
    uint32_t count = 0;
    for (uint32_t i = 0; i < founders->count; i++) {
        raft_id id = founders->members[i].id;
        if (!is_empty(node, id) && raft_config_flags(&node->founding.excused, id) == 0) {
            missing[count++] = id;
        }
    }

    /* If the cluster has grown, the nodes that were added may have the only data. */
    const struct raft_config *others = &node->options.others;
    for (uint32_t i = 0; i < others->count && count < RAFT_NODES_MAX; i++) {
        raft_id id = others->members[i].id;
        if (raft_config_flags(founders, id) == 0 && !is_empty(node, id)) {
            missing[count++] = id;
        }
    }

    return count;
}

struct raft_founder_answers raft_founding_count_answers(struct raft_native *node)
{
    const struct raft_config *founders = &node->options.config;
    struct raft_founder_answers answers = {.empty = 0};
    for (uint32_t i = 0; i < founders->count; i++) {
        raft_id id = founders->members[i].id;
        if (id != node->options.core.id) {
            answers.has_older |= raft_peer_is_older_version(raft_node_peer_info(node, id));
        }

        if (is_empty(node, id)) {
            if (answers.empty == 0) {
                answers.lowest_empty = id;
            }
            answers.empty++;
        }
    }

    raft_id missing[RAFT_NODES_MAX];
    answers.missing = raft_node_list_missing(&node->base, missing) > 0 ? missing[0] : 0;
    return answers;
}

/* Whether the extra wait of raft_founding_extend_listening() goes on, because a node has not
 * reported. */
bool raft_founding_awaits_missing(struct raft_native *node)
{
    return node->now < node->founding.awaits_until &&
           raft_founding_count_answers(node).missing != 0;
}

/* Called when a peer first reports to be empty. If that completes a majority, the node waits once
 * more for the silent nodes: the network or the name service may have only just begun to work, so
 * their silence proves nothing yet. The host then tries their addresses again. */
void raft_founding_extend_listening(struct raft_native *node)
{
    const struct raft_node_options *options = &node->options;
    if (options->fresh || options->founding != RAFT_FOUNDING_MAJORITY ||
        !raft_founding_is_empty_founder(node)) {
        return;
    }

    const struct raft_founder_answers answers = raft_founding_count_answers(node);
    if (answers.missing != 0 && answers.empty == options->config.count / 2 + 1) {
        node->founding.awaits_until = node->now + raft_founding_listen_time(node);
        node->founding.due = node->now;
        node->founding.reported.kind = RAFT_WAIT_NOTHING; /* The wait is reported again. */
    }
}

bool raft_node_founding_is_allowed(struct raft_native *node)
{
    const struct raft_node_options *options = &node->options;
    bool is_in_cluster = node->folders.label.founding != 0 || node->folders.has_entries;

    /* Only an empty node that may found at all takes part, and only after both waits: step 1, and
     * the extra one for silent nodes. */
    if (!raft_node_uses_folders(node) || is_in_cluster ||
        options->founding == RAFT_FOUNDING_NEVER || raft_node_founding_listens(node) ||
        raft_founding_awaits_missing(node)) {
        return false;
    }

    const struct raft_founder_answers answers = raft_founding_count_answers(node);
    return options->founding == RAFT_FOUNDING_ALL ? answers.empty > 0 && answers.missing == 0
                                                  : 2 * answers.empty > options->config.count;
}

/* If a founder has an older version, the cluster starts without a founding. */
enum raft_standing raft_node_founding_standing(struct raft_native *node)
{
    if (!raft_node_founding_is_allowed(node)) {
        return RAFT_STANDING_ABSTAINS;
    }

    return raft_founding_count_answers(node).has_older ? RAFT_STANDING_NORMAL
                                                       : RAFT_STANDING_FOUNDS;
}
