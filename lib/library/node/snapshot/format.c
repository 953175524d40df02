/* SPDX-License-Identifier: MIT */
/* Finds the members that read only the short format of the sessions. */
#include "node/snapshot/format.h"

#include "node/change.h"
#include "node/internal.h"

/* Returns the last features that were heard, which still apply while the peer is down. 0 = none. */
static uint64_t find_features(const struct raft_native *node, raft_id peer)
{
    const struct raft_peer_info *peer_info = raft_node_find_peer_info(node, peer);
    return peer_info != nullptr ? peer_info->features : 0;
}

static bool needs_short_format(const struct raft_native *node, raft_id peer)
{
    uint64_t features = find_features(node, peer);
    return features != 0 && (features & RAFT_FEATURE_DETAILS) == 0;
}

/* Lists the members that need the short format, and returns their number. */
static uint32_t list_members(const struct raft_native *node, raft_id list[RAFT_NODES_MAX])
{
    /* This runs after each applied batch, so the usual case must be cheap. */
    if ((node->lacking_features & RAFT_FEATURE_DETAILS) == 0) {
        return 0;
    }

    struct raft_status status;
    raft_status(node->core, &status);

    uint32_t count = 0;
    for (uint32_t i = 0; i < status.config.count; i++) {
        if (needs_short_format(node, status.config.members[i].id)) {
            list[count++] = status.config.members[i].id;
        }
    }
    return count;
}

enum raft_sessions_format raft_node_format_choose(struct raft_native *node)
{
    raft_id list[RAFT_NODES_MAX];
    uint32_t count = list_members(node, list);

    /* A follower announces itself to the other followers only once, and that packet may be lost.
     * So these members may have been upgraded. Their answers apply to the next snapshot. */
    for (uint32_t i = 0; i < count; i++) {
        raft_node_state_query(node, list[i]);
    }

    return count > 0 ? RAFT_SESSIONS_SHORT : RAFT_SESSIONS_DETAILED;
}

void raft_node_format_query_silent(struct raft_native *node)
{
    if (!node->options.compares || !node->is_stored_detailed || node->now < node->format_query_at) {
        return;
    }

    node->format_query_at = node->now + node->options.core.election_timeout;

    struct raft_status status;
    raft_status(node->core, &status);
    for (uint32_t i = 0; i < status.config.count; i++) {
        raft_id peer = status.config.members[i].id;
        if (peer != node->options.core.id && find_features(node, peer) == 0) {
            raft_node_state_query(node, peer);
        }
    }
}

bool raft_node_format_is_too_new(const struct raft_native *node)
{
    raft_id list[RAFT_NODES_MAX];
    return node->is_stored_detailed && list_members(node, list) > 0;
}

bool raft_node_format_may_serve(struct raft_native *node, raft_id peer)
{
    if (!node->is_stored_detailed || !needs_short_format(node, peer)) {
        return true;
    }

    /* The next snapshot needs a higher index, and an idle cluster has no later entry. So the leader
     * repeats its configuration. After a refusal, the peer's next request tries again. */
    struct raft_status status;
    raft_status(node->core, &status);
    if (node->leading && status.last == node->stored.index) {
        const struct raft_member_places none = {nullptr, 0};
        const struct raft_change_request request = {.target = &status.config, .places = &none};
        (void)raft_node_request_change(&node->base, &request, nullptr);
    }

    return false;
}
