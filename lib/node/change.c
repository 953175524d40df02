/* SPDX-License-Identifier: MIT */
#include "node/change.h"

#include "base/assert.h"
#include "node/internal.h"

enum raft_refusal raft_native_request_change(struct raft_node *base,
                                             const struct raft_change_request *request,
                                             raft_index *index)
{
    struct raft_native *node = raft_native_of(base);
    struct raft_config target = *request->target;
    struct raft_event event = {.type = RAFT_EVENT_CHANGE,
                               .change = {.target = &target,
                                          .base = request->base,
                                          .has_notes = request->places != NULL,
                                          .heard_within_ms = request->heard_within_ms}};
    ASSERT(!node->busy);
    if (request->places != NULL && node->leading &&
        raft_node_find_old(&node->base, request->target) != 0) {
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
