/* SPDX-License-Identifier: MIT
 *
 * Reads the configurations from the log at the start, and passes changes of the members to the
 * core.
 *
 * "Metadata" is what a configuration entry holds besides the members: their addresses and the ids
 * of their data folders (metadata.c).
 */
#include <stdlib.h>

#include "base/assert.h"
#include "node/change.h"
#include "node/internal.h"

static enum raft_error read_config(struct raft_native *node, raft_index index,
                                   struct raft_config_at *config);

enum raft_error raft_node_configs_load(struct raft_native *node, const struct raft_log_state *state,
                                       struct raft_config_at **configs, uint32_t *count)
{
    uint32_t max = node->options.limits.configs_max;
    raft_index *indexes = raft_calloc(max, sizeof *indexes);
    *configs = raft_calloc(max, sizeof **configs);

    raft_metadata_list_truncate(&node->metadata, 0); /* An earlier start may have failed. */
    enum raft_error error =
        raft_log_configs(node->ports.log, state->snapshot.index, indexes, max, count);
    for (uint32_t i = 0; error == RAFT_OK && i < *count; i++) {
        error = read_config(node, indexes[i], &(*configs)[i]);
    }

    free(indexes);
    return error;
}

static enum raft_error read_config(struct raft_native *node, raft_index index,
                                   struct raft_config_at *config)
{
    uint8_t bytes[RAFT_CONFIG_PAYLOAD_MAX];
    struct raft_entry entry;
    uint32_t count = 1;
    enum raft_error error =
        raft_log_read(node->ports.log, index, index, sizeof bytes, &entry, &count, bytes);
    if (error != RAFT_OK && error != RAFT_TOO_LARGE) {
        return error;
    }

    config->index = index;
    /* No valid configuration is larger than `bytes`. */
    if (error == RAFT_TOO_LARGE || !raft_config_decode(entry.data, entry.bytes, &config->config)) {
        return RAFT_CORRUPT;
    }

    raft_metadata_list_add(&node->metadata, index,
                           raft_config_notes((struct raft_span){entry.data, entry.bytes}));
    return RAFT_OK;
}

/* Returns a member whose version is too old to decode a configuration with addresses; 0 = none. A
 * member that `target` removes is ignored if the capable voters are a majority without it. */
raft_id raft_native_find_old(const struct raft_node *base, const struct raft_config *target)
{
    const struct raft_native *node = raft_native_of(base);
    struct raft_status status;
    uint32_t capable_voters = 0; /* voters that can decode addresses */
    raft_id old = 0;             /* an old member that `target` removes */

    /* Without options.compares the features of the members are unknown. A cluster with a founding
     * id (folders.h), or with addresses in its configuration, has no old member. */
    if (!node->options.compares || node->folders.label.founding != 0 ||
        raft_metadata_list_at(&node->metadata, UINT64_MAX).bytes > 0) {
        return 0;
    }

    raft_status(node->core, &status);
    for (uint32_t i = 0; i < status.config.count; i++) {
        const struct raft_member *member = &status.config.members[i];
        if (member->id == node->options.core.id ||
            (raft_node_features(&node->base, member->id) & RAFT_FEATURE_ADDRESSES) != 0) {
            if ((member->flags & RAFT_MEMBER_VOTER) != 0) {
                capable_voters++;
            }
        } else if (raft_config_flags(target, member->id) != 0) {
            return member->id;
        } else {
            old = member->id;
        }
    }

    /* The capable voters must be able to commit the change without the old member. */
    return 2 * capable_voters > raft_config_count(&status.config, RAFT_MEMBER_VOTER) ? 0 : old;
}

/* -- changes of the members ---------------------------------------------------------------------*/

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

    ASSERT(!node->is_in_step);

    /* places: the endpoints of the members. An old member could not decode them. */
    if (request->places != NULL && node->leading && !node->founding.is_requested &&
        raft_node_find_old(&node->base, request->target) != 0) {
        return RAFT_REFUSAL_OLD_MEMBER;
    }

    raft_node_folders_delay_voters(node, &target);

    node->new_endpoints = request->places;
    raft_node_step(node, &event);
    node->new_endpoints = NULL;

    if (index != NULL) {
        *index = node->change.index;
    }
    return node->change.refusal;
}
