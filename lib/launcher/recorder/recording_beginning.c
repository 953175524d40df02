/* SPDX-License-Identifier: MIT
 *
 * Finds the members at the beginning of a recording, from a later state and the events up to it.
 */
#include "raft/config.h"
#include "raft/effect.h"
#include "recorder/recording_internal.h"
#include "recorder/recording_table.h"

bool raft_recording_has_pending_config(const struct raft_recording_table *table)
{
    bool has_change = false;
    for (size_t i = 0; i < table->events_count; i++) {
        const struct raft_shm_event *event = &table->events[i];
        has_change |= event->type == RAFT_SHM_EVENT_TRACE &&
                      event->trace.code == RAFT_TRACE_CONFIG_ADOPTED &&
                      event->trace.index > 0; /* c: its index */
    }
    return has_change;
}

/* Finds the members after the supervisor's last event. The nodes may use newer ones already. */
static void find_committed_members(const struct raft_recording_table *table,
                                   const struct raft_view *view, struct raft_config *config)
{
    const struct raft_shm_node *best = NULL;
    for (uint32_t i = 0; i < view->nodes_count && !view->config_committed; i++) {
        const struct raft_shm_node *record = &view->nodes[i].node;
        if (view->nodes[i].has_record && record->config_committed != 0 &&
            raft_config_is_valid(&record->config) &&
            (best == NULL || record->config_index > best->config_index)) {
            best = record;
        }
    }
    const struct raft_config *shown = best != NULL ? &best->config : &view->config;
    *config = table->stored.count > 0 && raft_recording_has_pending_config(table) ? table->stored
                                                                                  : *shown;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (node->has_record && node->node.waiting == RAFT_SHM_WAITS_FOR_VOTE &&
            (raft_config_flags(config, node->id) & RAFT_MEMBER_JOINING) != 0) {
            (void)raft_config_set(config, node->id, RAFT_MEMBER_VOTER); /* It lost its data. */
        }
    }
}

/* Do our own nodes still load their members? Until then the view assumes that all nodes vote. */
static bool awaits_members(const struct raft_view *view)
{
    bool awaits = raft_view_can(view, RAFT_CAN_MANAGE);
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        awaits &= !(node->has_record && raft_config_is_valid(&node->node.config)) &&
                  (node->process == RAFT_SHM_PROCESS_STARTING || node->service.incarnation == 0);
    }
    return awaits;
}

/* Finds the members at the beginning, by undoing the changes that the events report. */
static void find_first_members(struct raft_recording_table *table, const struct raft_view *view)
{
    struct raft_config config;
    bool all_vote = false; /* Before the first VOTERS event of a server, all nodes were voters. */
    find_committed_members(table, view, &config);
    for (size_t i = table->events_count; i > 0; i--) {
        const struct raft_shm_event *event = &table->events[i - 1];
        uint32_t was = event->data.member_was;
        if (event->data.change == RAFT_SHM_CHANGE_MEMBER) {
            (void)raft_config_set(&config, event->node, (was & RAFT_MEMBER_JOINING) != 0 ? 0 : was);
        }
        all_vote |= event->data.change == RAFT_SHM_CHANGE_VOTERS && view->config_index == 0;
    }
    table->recording->members = all_vote ? (struct raft_config){.count = 0} : config;
    table->recording->config_index =
        raft_recording_has_pending_config(table) ? 0 : view->config_index;
}

bool raft_recording_infer_beginning(struct raft_recording_table *table,
                                    const struct raft_view *view, bool is_last)
{
    if (!is_last && awaits_members(view)) {
        return false;
    }
    find_first_members(table, view);
    return true;
}
