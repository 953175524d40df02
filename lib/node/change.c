/* SPDX-License-Identifier: MIT */
#include "node/change.h"

#include "base/assert.h"
#include "node/internal.h"

enum raft_refusal raft_node_request_change(struct raft_node *node,
                                           const struct raft_change_request *request,
                                           raft_index *index)
{
    struct raft_config target = *request->target;
    struct raft_event event = {.type = RAFT_EVENT_CHANGE,
                               .change = {.target = &target,
                                          .base = request->base,
                                          .has_notes = request->places != NULL,
                                          .heard_within_ms = request->heard_within_ms}};
    ASSERT(!node->busy);
    if (request->places != NULL && node->leading &&
        raft_node_find_old(node, request->target) != 0) {
        return RAFT_REFUSAL_OLD_MEMBER;
    }
    raft_node_folders_fit(node, &target);
    node->moved = request->places;
    raft_node_step(node, &event);
    node->moved = NULL;
    if (index != NULL) {
        *index = node->change.index;
    }
    return node->change.refusal;
}

enum raft_refusal raft_node_change(struct raft_node *node, const struct raft_config *target,
                                   raft_index base, raft_index *index)
{
    const struct raft_change_request request = {.target = target, .base = base};
    return raft_node_request_change(node, &request, index);
}

enum raft_refusal raft_node_change_places(struct raft_node *node, const struct raft_config *target,
                                          const struct raft_member_places *places,
                                          raft_index *index)
{
    const struct raft_change_request request = {.target = target, .places = places};
    return raft_node_request_change(node, &request, index);
}
