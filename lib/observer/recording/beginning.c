/* SPDX-License-Identifier: MIT
 *
 * Finds the members at the beginning of a real run. Its first event has those of our own nodes.
 * Servers choose their members themselves, and runs of version 0.4 lack that event. For these two,
 * the changes are undone from the last members.
 */
#include "raft/config.h"
#include "raft/effect.h"
#include "recording/internal.h"
#include "recording/table.h"
#include "shm/event_fields.h"

bool raft_recording_has_pending_config(const struct raft_recording_table *table)
{
    for (size_t i = 0; i < table->events_count; i++) {
        const struct raft_shm_event *event = &table->events[i];
        if (event->type == RAFT_SHM_EVENT_TRACE && event->trace.code == RAFT_TRACE_CONFIG_ADOPTED &&
            event->trace.index > 0) {
            return true;
        }
    }
    return false;
}

bool raft_recording_awaits_members(const struct raft_view *view)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool has_loaded = node->has_record && raft_config_is_valid(&node->node.config);
        bool starts = node->process == RAFT_SHM_PROCESS_STARTING || node->service.incarnation == 0;
        if (has_loaded || !starts) {
            return false;
        }
    }
    return raft_view_can(view, RAFT_CAN_MANAGE);
}

static const struct raft_shm_event *find_pending(const struct raft_recording_table *table,
                                                 enum raft_shm_change change)
{
    for (size_t i = 0; i < table->events_count; i++) {
        if (table->events[i].data.change == change) {
            return &table->events[i];
        }
    }
    return nullptr;
}

/* The events MEMBER go as far as these members. The view may have newer ones. */
static struct raft_config find_committed_members(const struct raft_view *view)
{
    const struct raft_shm_node *best = nullptr;
    for (uint32_t i = 0; i < view->nodes_count && !view->config_committed; i++) {
        const struct raft_shm_node *record = &view->nodes[i].node;
        if (view->nodes[i].has_record && record->config_committed != 0 &&
            raft_config_is_valid(&record->config) &&
            (best == nullptr || record->config_index > best->config_index)) {
            best = record;
        }
    }
    return best != nullptr ? best->config : view->config;
}

static struct raft_config undo_changes(const struct raft_recording_table *table,
                                       struct raft_config config)
{
    for (size_t i = table->events_count; i-- > 0;) {
        const struct raft_shm_event *event = &table->events[i];
        if (event->data.change == RAFT_SHM_CHANGE_MEMBER) {
            bool was_new = (event->data.member_was & RAFT_MEMBER_JOINING) != 0;
            (void)raft_config_set(&config, event->node, was_new ? 0 : event->data.member_was);
        }
    }
    return config;
}

void raft_recording_first_members(struct raft_recording_table *table, const struct raft_view *view)
{
    struct raft_recording *recording = table->recording;
    const struct raft_shm_event *begun = find_pending(table, RAFT_SHM_CHANGE_BEGUN);
    bool has_changed = raft_recording_has_pending_config(table);
    recording->config_index = has_changed ? 0 : view->config_index;

    if (has_changed && begun != nullptr && raft_view_can(view, RAFT_CAN_MANAGE)) {
        recording->members = raft_shm_members_of(begun);
    } else if (view->config_index == 0 && find_pending(table, RAFT_SHM_CHANGE_VOTERS) != nullptr) {
        recording->members.count = 0; /* All nodes vote until a server shows other voters. */
    } else {
        recording->members = undo_changes(table, find_committed_members(view));
    }
}
