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
                                          .has_notes = request->places != nullptr,
                                          .heard_within_ms = request->heard_within_ms}};

    ASSERT(!node->is_in_step);

    raft_node_folders_delay_voters(node, &target);

    node->new_endpoints = request->places;
    raft_node_step(node, &event);
    node->new_endpoints = nullptr;

    if (index != nullptr) {
        *index = node->change.index;
    }
    return node->change.refusal;
}
