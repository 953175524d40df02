/* SPDX-License-Identifier: MIT
 *
 * Detects that this node was removed from the cluster.
 *
 * Usually its own log shows this. A node that was down at that time asks for votes when it returns,
 * and the others reply that it was removed (state_packets.c). It ignores such a reply if it knows a
 * leader, or if it was never a member: then it waits to be added.
 */
#include "node/internal.h"

/* Records the index of the configuration that dropped this node; 0 = it is a member. */
static void note_config(struct raft_native *node, raft_index index,
                        const struct raft_config *config)
{
    if (raft_config_flags(config, node->options.core.id) != 0) {
        node->removed_at = 0;
    } else if (node->removed_at == 0) {
        node->removed_at = index;
    }
}

void raft_node_removal_load(struct raft_native *node, const struct raft_event *start)
{
    raft_id self = node->options.core.id;
    node->was_member = raft_config_flags(&node->options.config, self) != 0 ||
                       raft_config_flags(start->start.config, self) != 0;

    note_config(node, start->start.commit, start->start.config);
    for (uint32_t i = 0; i < start->start.configs_count; i++) {
        const struct raft_config_at *found = &start->start.configs[i];
        bool is_member = raft_config_flags(&found->config, self) != 0;
        node->was_member = node->was_member || (is_member && found->index <= start->start.commit);
        note_config(node, found->index, &found->config);
    }
}

void raft_node_removal_note(struct raft_native *node, raft_index index,
                            const struct raft_config *config)
{
    note_config(node, index, config);
    raft_node_removal_check(node, 0);
}

raft_index raft_node_removal_find(const struct raft_native *node, raft_id peer)
{
    struct raft_status status;
    raft_status(node->core, &status);

    /* Without a leader this configuration may be outdated, and an uncommitted one may be undone. */
    bool is_known = status.leader != 0 && status.config_committed;
    return is_known && raft_config_flags(&status.config, peer) == 0 ? status.config_index : 0;
}

void raft_node_removal_check(struct raft_native *node, raft_index reported)
{
    struct raft_status status;
    raft_status(node->core, &status);

    bool is_member = raft_config_flags(&status.config, node->options.core.id) != 0;
    bool was_removed = node->is_removed;
    node->was_member = node->was_member || (is_member && status.config_committed);

    bool is_in_log = !is_member && node->removed_at != 0 && node->removed_at <= node->commit;
    /* A peer's report counts if no leader is known and this log has no newer configuration. */
    bool is_reported = reported != 0 && status.leader == 0 && reported >= status.config_index;
    node->is_removed = node->was_member && (is_in_log || is_reported);

    if (node->is_removed && !was_removed) {
        NOTIFY(node, removed, reported != 0 ? reported : status.config_index);
    }
}
