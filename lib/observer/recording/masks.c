/* SPDX-License-Identifier: MIT
 *
 * Finds which fields of each node are unknown before the pending events. A "mask" has the bit
 * RAFT_KNOWN_X (raft/known.h) set if X is NOT known. The view has the masks only for the present.
 */
#include "recording/internal.h"
#include "recording/table.h"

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
    bool is_found = raft_scene_find(&table->recording->present, id) != nullptr &&
                    raft_recording_info(table->recording, id)->record > 0;
    for (size_t i = 0; i < table->messages.count && !is_found; i++) {
        is_found = table->messages.list[i].node == id;
    }
    return is_found;
}

/* Has the node a process that has not written its state yet? */
static bool is_unreported(const struct raft_view_node *node)
{
    if (node->has_record) {
        return node->node.unknown == RAFT_KNOWN_ALL;
    }
    return node->service.incarnation != 0;
}

static bool has_polled_node(const struct raft_view *view)
{
    bool is_found = false;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        is_found |= raft_view_is_polled(&view->nodes[i]);
    }
    return is_found;
}

static uint32_t find_present_mask(struct raft_recording_table *table, const struct raft_view *view,
                                  const struct raft_view_node *node)
{
    if (!is_unreported(node)) {
        return node->node.unknown;
    }
    if (raft_view_can(view, RAFT_CAN_REPORT) && has_records(table, node->id)) {
        return 0; /* The records of its ring show its whole state. */
    }
    if (has_polled_node(view)) {
        return RAFT_KNOWN_ALL | RAFT_SHM_POLLED;
    }
    return RAFT_KNOWN_ALL;
}

/* If records of the rings are missing, a log is unknown until a later record shows it. */
static void set_mask(struct raft_recording_table *table, raft_id id, uint32_t mask)
{
    bool has_rings = table->shm != nullptr;
    bool is_after_gap = table->resumed != 0;
    if (!has_rings || is_after_gap || table->messages.cursor.lost > 0) {
        mask |= RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT;
        table->recording->lacks_records = true;
    }
    raft_recording_unknown(table->recording, id, mask);
}

/* A node that has left the cluster is not in the view. Assumes that it was like the others. */
static void set_masks_of_removed(struct raft_recording_table *table, const struct raft_view *view,
                                 uint32_t usual_mask)
{
    for (size_t i = 0; i < table->events_count; i++) {
        const struct raft_shm_event *event = &table->events[i];
        if (event->type == RAFT_SHM_EVENT_PROCESS && raft_view_find(view, event->node) == nullptr) {
            set_mask(table, event->node, find_earlier_mask(table, event->node, usual_mask));
        }
    }
}

void raft_recording_update_masks(struct raft_recording_table *table, const struct raft_view *view)
{
    struct raft_recording *recording = table->recording;
    uint32_t usual_mask = 0; /* the fields that this kind of node does not show */

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        uint32_t mask = find_earlier_mask(table, node->id, find_present_mask(table, view, node));
        set_mask(table, node->id, mask);

        if (raft_view_lacks_vote(node) &&
            raft_scene_find(&recording->present, node->id) != nullptr) {
            raft_recording_info(recording, node->id)->may_lack_vote = true;
        }

        /* One of our own nodes lacks all fields until its first report, which says nothing about
         * its kind. */
        bool will_report_all = is_unreported(node) && raft_view_can(view, RAFT_CAN_REPORT);
        if (!will_report_all) {
            usual_mask |= mask;
        }
    }

    if (usual_mask != 0) {
        set_masks_of_removed(table, view, usual_mask);
    }
}
