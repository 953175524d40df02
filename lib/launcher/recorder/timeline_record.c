/* SPDX-License-Identifier: MIT
 *
 * Adds the record of a run to a timeline: its events, its gaps, and the state after each gap.
 */
#include "recorder/timeline.h"

void raft_timeline_begin(struct raft_timeline *timeline, const struct raft_view *view)
{
    timeline->is_complete = true;
    timeline->is_inferred = !raft_view_can(view, RAFT_CAN_REPORT);
    timeline->is_watched = !raft_view_can(view, RAFT_CAN_CONTROL);
}

void raft_timeline_gap(struct raft_timeline *timeline, uint64_t time)
{
    /* A span that the last event has begun stays only if it has a length. */
    timeline->end = raft_timeline_order(timeline, time) + (timeline->nodes_count > 0);
    timeline->is_complete = false;
    timeline->gaps++;
    timeline->term = 0;
    timeline->contested = 0;
    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        struct raft_timeline_node *node = &timeline->nodes[i];
        node->is_silent = node->is_undecided = node->lacks_majority = node->is_unsure = false;
        node->leader = 0;
        raft_timeline_set(timeline, node->id, (struct raft_timeline_span){.begin = timeline->end});
        node->spans[node->count - 1].is_silent = false;
    }
}

/* Returns the state that the node has, or had before its pause. */
static enum raft_timeline_state find_unpaused(struct raft_view_node node)
{
    bool runs = !raft_view_is_down(&node);
    if (runs) {
        node.process = RAFT_SHM_PROCESS_UP;
    }
    node.has_record = raft_view_is_current(&node);
    /* Only a probed server reports when it is followed again. For the others the terms decide. */
    node.stale_leader &= raft_view_is_polled(&node);
    return raft_timeline_state(&node);
}

static void resume_node(struct raft_timeline *timeline, const struct raft_view_node *seen)
{
    const struct raft_timeline_node *known = raft_timeline_find(timeline, seen->id);
    enum raft_timeline_state role = find_unpaused(*seen);
    struct raft_timeline_span span = {
        .state = seen->process == RAFT_SHM_PROCESS_PAUSED ? RAFT_TIMELINE_PAUSED : role,
        .term = raft_view_knows(seen, RAFT_KNOWN_TERM) ? seen->node.term : 0};
    if (known == NULL || known->count == 0) {
        raft_timeline_set(timeline, seen->id,
                          (struct raft_timeline_span){.begin = timeline->begin});
    } else if (known->spans[known->count - 1].state != RAFT_TIMELINE_UNKNOWN) {
        span = known->spans[known->count - 1]; /* An event since the gap has shown it. */
    }
    span.begin = timeline->end;
    struct raft_timeline_node *node = raft_timeline_set(timeline, seen->id, span);
    node->role = role;
    node->leader = seen->node.leader;
}

void raft_timeline_resume(struct raft_timeline *timeline, const struct raft_view *view,
                          uint64_t time)
{
    timeline->end = raft_timeline_order(timeline, time);
    if (timeline->begin == 0) {
        timeline->begin = timeline->end;
    }
    timeline->is_complete = true;
    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        if (raft_view_find(view, timeline->nodes[i].id) == NULL) { /* It was removed. */
            const struct raft_timeline_span down = {.begin = timeline->end,
                                                    .state = RAFT_TIMELINE_DOWN};
            raft_timeline_set(timeline, timeline->nodes[i].id, down);
        }
    }
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        resume_node(timeline, &view->nodes[i]);
    }
    raft_failovers_resume(timeline, view);
}

void raft_timeline_item(struct raft_timeline *timeline, const struct raft_archive_item *item)
{
    if (item->kind == RAFT_ARCHIVE_EVENT && !item->is_in_gap) {
        raft_timeline_event(timeline, &item->event, item->real);
    } else if (item->kind == RAFT_ARCHIVE_GAP) {
        raft_timeline_gap(timeline, item->gap.begin);
    } else if (item->is_after_gap) {
        raft_timeline_resume(timeline, &item->state->view, item->real);
    }
}
