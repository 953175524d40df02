/* SPDX-License-Identifier: MIT
 *
 * Finds which fields of each node are unknown (raft/known.h) before the pending events. The view
 * has these masks only for the present.
 */
#include "recorder/recording_internal.h"
#include "recorder/recording_table.h"

/* Returns a node's mask before the pending events. Only a switch to probes changes it. */
static uint32_t find_earlier_mask(const struct raft_recording_table *table, raft_id id,
                                  uint32_t present)
{
    for (size_t i = 0; i < table->events_count; i++) {
        if (table->events[i].node == id && table->events[i].data.change == RAFT_SHM_CHANGE_PROBED) {
            return (uint32_t)table->events[i].probed.unknown_before;
        }
    }
    return present;
}

/* Has the recording got a record from the ring of this node, or will it get one? */
static bool has_records(struct raft_recording_table *table, raft_id id)
{
    bool is_found = raft_scene_find(&table->recording->present, id) != NULL &&
                    raft_recording_info(table->recording, id)->record > 0;
    for (size_t i = 0; i < table->messages.count && !is_found; i++) {
        is_found = table->messages.list[i].node == id;
    }
    return is_found;
}

/* Returns the mask of a process that has not reported yet: all fields are unknown. The exception is
 * a node that reports its whole state, if its ring has records: they show this state. */
static uint32_t find_unreported_mask(struct raft_recording_table *table,
                                     const struct raft_view *view, raft_id id)
{
    bool is_polled = false;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        is_polled |= raft_view_is_polled(&view->nodes[i]);
    }
    if (raft_view_can(view, RAFT_CAN_REPORT) && has_records(table, id)) {
        return 0;
    }
    return RAFT_KNOWN_ALL | (is_polled ? RAFT_SHM_POLLED : 0);
}

void raft_recording_update_masks(struct raft_recording_table *table, const struct raft_view *view)
{
    /* If records are missing, a log is unknown until a later one shows it. */
    bool lacks_records =
        table->messages.cursor.lost > 0 || table->shm == NULL || table->resumed != 0;
    uint32_t lost = lacks_records ? RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT : 0;
    uint32_t any_mask = 0; /* the masks of all nodes, joined */
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool is_unreported = node->has_record ? node->node.unknown == RAFT_KNOWN_ALL
                                              : node->service.incarnation != 0;
        uint32_t present =
            is_unreported ? find_unreported_mask(table, view, node->id) : node->node.unknown;
        uint32_t unknown = find_earlier_mask(table, node->id, present);
        raft_recording_unknown(table->recording, node->id, unknown | lost);
        if (raft_view_lacks_vote(node) &&
            raft_scene_find(&table->recording->present, node->id) != NULL) {
            raft_recording_info(table->recording, node->id)->may_lack_vote = true;
        }
        if (!is_unreported || !raft_view_can(view, RAFT_CAN_REPORT)) {
            any_mask |= unknown;
        }
    }
    /* A node that has left the cluster has no record. Assumes that it was like the others. */
    for (size_t i = 0; i < table->events_count && any_mask != 0; i++) {
        raft_id id = table->events[i].node;
        if (table->events[i].type == RAFT_SHM_EVENT_PROCESS && raft_view_find(view, id) == NULL) {
            raft_recording_unknown(table->recording, id,
                                   find_earlier_mask(table, id, any_mask) | lost);
        }
    }
}
