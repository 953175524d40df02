/* SPDX-License-Identifier: MIT
 *
 * Merges the two sources of a real run by time: its events, and the "records" from the ring of each
 * node. Both are "pending" from when they are fetched until they are in the recording. The newest
 * ones stay pending, because a node may yet write an earlier one.
 *
 * The events come from the archive, which also has stored states and "gaps", where events are
 * missing. The "view" is the newest state of the run, and adds what no event shows.
 */
#include "recording/table.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "recording/internal.h"
#include "recording/moments.h"
#include "shm/event_fields.h"

enum { PENDING_EVENTS = 4096 }; /* More are moved to the recording at the next stored state. */

void raft_recording_table_begin(struct raft_recording_table *table,
                                const struct raft_archive_source *source,
                                const struct raft_view *view)
{
    *table = (struct raft_recording_table){.recording = raft_recording_create(false),
                                           .shm = source->shm,
                                           .archive = raft_archive_open(source)};
    table->recording->members = view->config;
    table->recording->config_index = view->config_index;
    raft_recording_abilities(table->recording, view);
}

void raft_recording_table_free(struct raft_recording_table *table)
{
    raft_recording_free(&table->recording);
    raft_archive_close(&table->archive);
    free(table->events);
    free(table->messages.list);
    *table = (struct raft_recording_table){.shm = nullptr};
}

/* A node that acts is not paused. The supervisor may notice that later. */
static void resume_if_paused(struct raft_recording_table *table, raft_id id, uint64_t time)
{
    const struct raft_scene_node *node = raft_scene_find(&table->recording->present, id);
    if (node != nullptr && node->role == RAFT_SCENE_PAUSED) {
        const struct raft_shm_event up = {
            .type = RAFT_SHM_EVENT_PROCESS, .node = id, .process.state = RAFT_SHM_PROCESS_UP};
        raft_recording_event(table->recording, &up, time);
    }
}

static void add_event(struct raft_recording_table *table, const struct raft_shm_event *event)
{
    if (raft_shm_is_own_act(event)) {
        resume_if_paused(table, event->node, event->real);
    }

    /* A failure comes first, so that its step can include the act that has broken the rule. */
    raft_recording_failures(table, (struct raft_recording_moment){event->time, event->real, event});
    if (table->moments != nullptr) {
        raft_moments_event(table->moments, table->recording, event);
    } else {
        raft_recording_event(table->recording, event, event->real);
    }
}

static void add_record(struct raft_recording_table *table, const struct raft_shm_message *record)
{
    resume_if_paused(table, record->node, record->real);
    raft_recording_failures(table,
                            (struct raft_recording_moment){record->time, record->real, nullptr});
    if (table->moments != nullptr) {
        raft_moments_record(table->moments, table->recording, record);
    }
    raft_recording_ring_record(table->recording, record);
}

/* Moves the pending events and records up to the time `settled` into the recording. */
static void move_pending(struct raft_recording_table *table, const struct raft_view *view,
                         uint64_t settled)
{
    const struct raft_shm_message *records = table->messages.list;
    size_t event = 0;
    size_t record = 0;

    /* The sentence of a step depends on which fields of its nodes are known. */
    raft_recording_update_masks(table, view);

    /* Both lists are in order. At equal times the event comes first. */
    for (;;) {
        bool has_event = event < table->events_count && table->events[event].real <= settled;
        bool has_record = record < table->messages.count && records[record].real <= settled;
        if (has_event && (!has_record || table->events[event].real <= records[record].real)) {
            add_event(table, &table->events[event++]);
        } else if (has_record) {
            add_record(table, &records[record++]);
        } else {
            break;
        }
    }

    if (table->moments != nullptr) {
        raft_moments_update(table->moments, table->recording);
    }

    table->events_count -= event;
    if (event > 0) {
        memmove(table->events, table->events + event, table->events_count * sizeof *table->events);
    }
    raft_flows_drop(&table->messages, record);
}

static void fetch_records(struct raft_recording_table *table)
{
    if (table->shm != nullptr) {
        raft_flows_fetch(&table->messages, table->shm);
    }
}

/* Moves the pending events to the recording in the middle of a read. `stored` is the last state. */
static void move_early(struct raft_recording_table *table, const struct raft_view *view,
                       const struct raft_view *stored)
{
    uint64_t last = 0;
    for (size_t i = 0; i < table->events_count; i++) {
        last = MAX(last, table->events[i].real);
    }
    if (last == 0) {
        return;
    }

    /* The stored state follows these events directly, while the view may be much newer. */
    if (table->recording->present.count == 0) {
        raft_recording_first_members(table, stored->nodes_count > 0 ? stored : view);
    }

    fetch_records(table);
    move_pending(table, view, last);
}

static void resume_after_gap(struct raft_recording_table *table,
                             const struct raft_archive_item *item)
{
    fetch_records(table);

    /* The stored state replaces all that was before it, so older records must not be applied. */
    size_t earlier = 0;
    while (earlier < table->messages.count && table->messages.list[earlier].real < item->real) {
        earlier++;
    }
    raft_flows_drop(&table->messages, earlier);

    if (table->moments != nullptr) {
        raft_moments_gap(table->moments);
    }
    raft_recording_resume(table->recording, item->state, item->real);
    table->resumed = item->state->view.now;
    table->is_in_gap = false;
}

static void add_pending_event(struct raft_recording_table *table,
                              const struct raft_shm_event *event)
{
    /* The scene is not known within a gap, and a substate makes no step. */
    if (table->is_in_gap || event->type == RAFT_SHM_EVENT_SUBSTATE) {
        return;
    }

    table->events = raft_array_reserve(table->events, &table->events_room, table->events_count + 1,
                                       sizeof *event);
    table->events[table->events_count++] = *event;
}

static void fetch_new(struct raft_recording_table *table, const struct raft_view *view)
{
    struct raft_archive_item item;
    while (raft_archive_next(table->archive, &item)) {
        if (item.kind == RAFT_ARCHIVE_GAP && !table->is_in_gap) {
            /* The events before a gap must be recorded before its step replaces the scene. */
            move_early(table, view, &item.state->view);
            raft_archive_gap_text(&item.gap, table->recording->gap);
            table->is_in_gap = true;
        } else if (item.is_after_gap) {
            resume_after_gap(table, &item);
        } else if (item.kind == RAFT_ARCHIVE_STATE && table->events_count > PENDING_EVENTS) {
            /* The events of a long run may not fit into memory at once. */
            move_early(table, view, &item.state->view);
        } else if (item.kind == RAFT_ARCHIVE_EVENT) {
            add_pending_event(table, &item.event);
        }
    }

    fetch_records(table);
}

/* Has the view seen all events that were fetched? It was read before them, so it may be older. */
static bool is_view_current(const struct raft_recording_table *table, const struct raft_view *view)
{
    return view->seq + 1 >= raft_archive_cursor(table->archive).next;
}

/* May the members of the view replace those of the scene? */
static bool can_take_members(const struct raft_recording_table *table, const struct raft_view *view)
{
    /* The scene shows the members of the leader. */
    if (view->leader == 0) {
        return false;
    }

    /* A pending event will tell the change at its true place. */
    if (raft_recording_has_pending_config(table)) {
        return false;
    }

    /* An older view could undo a change that an event has shown. */
    return is_view_current(table, view) || view->config_index > table->recording->config_index;
}

/* Takes the members from the view, because not each kind of node has events for them. */
static void add_present_members(struct raft_recording *recording, const struct raft_view *view,
                                uint64_t now)
{
    if (view->config_index != recording->config_index) { /* A change was not seen. */
        for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
            recording->infos[i].config.count = 0;
        }
    }

    raft_recording_hide_majorities(recording, view->joint);
    if (view->config_index == 0 && raft_view_runs_servers(view)) {
        raft_recording_listed_members(recording, &view->config, now);
    } else {
        raft_recording_config(recording, view->leader, view->config_index, &view->config, now);
    }
}

/* In a quiet cluster no event or record follows that would make a failure due. */
static void add_failures_if_quiet(struct raft_recording_table *table, const struct raft_view *view,
                                  uint64_t now)
{
    if (table->events_count > 0 || table->messages.count > 0) {
        return;
    }

    /* A frozen clock would never pass the time of the failure. */
    raft_time time = view->frozen ? UINT64_MAX : view->now;
    raft_recording_failures(table, (struct raft_recording_moment){time, now, nullptr});
}

static void end_recording(struct raft_recording_table *table, uint64_t now)
{
    /* No later moment will come, so each failure without a step is due. */
    raft_recording_failures(table, (struct raft_recording_moment){UINT64_MAX, UINT64_MAX, nullptr});
    raft_recording_end(table->recording, now);
}

void raft_recording_table_read(struct raft_recording_table *table, const struct raft_view *view,
                               bool is_last)
{
    struct raft_recording *recording = table->recording;
    uint64_t now = table->shm != nullptr ? raft_shm_wall(table->shm) : 0;

    /* The time is read first, so that all that has settled by then is fetched. */
    fetch_new(table, view);
    ASSERT(table->events_count == 0 || table->events != nullptr);

    /* The first step counts a majority, so all stays pending until the members are known. */
    bool is_first = recording->present.count == 0;
    if (is_first && !is_last && raft_recording_awaits_members(view)) {
        return;
    }
    if (is_first) {
        raft_recording_first_members(table, view);
    }

    /* A node may still write a record of the last few ms. The last read cannot wait for that. */
    move_pending(table, view, is_last ? UINT64_MAX : now - RAFT_FLOWS_WRITTEN_NS);
    add_failures_if_quiet(table, view, now);

    /* Only the view shows a death without a supervisor. It must not overtake a pending event, and
     * an older view may show a node as dead that has started since. */
    if (table->events_count == 0 && (is_last || is_view_current(table, view))) {
        raft_recording_vanished(recording, view, now);
    }

    /* The fate of a message depends on whether its receiver is down, so the deaths come first. */
    raft_recording_update_flights(recording, view, now, is_first || is_last);

    if (can_take_members(table, view)) {
        add_present_members(recording, view, now);
    }

    /* A step takes the timers along when it ends, so they are updated before. */
    raft_recording_timers(recording, view, now);
    raft_recording_end_idle_step(recording, now);

    if (is_last) {
        end_recording(table, now);
    }
}
