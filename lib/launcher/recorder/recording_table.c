/* SPDX-License-Identifier: MIT
 *
 * Records a running cluster from its status table. Begin with raft_recording_table_read().
 *
 * The table has two sources. "Events" report roles, processes and faults; shm/event.h explains
 * their fields a to d. "Records" report each node's messages and changes of its log. A read
 * 1. fetches the new ones of both. They are "pending" until they are in the recording.
 * 2. finds the members at the beginning, if it is the first read.
 * 3. sets each node's "mask", which has a bit for each of its unknown fields (raft/known.h).
 * 4. moves the pending items to the recording by time, except the newest: a node may yet write an
 *    earlier one.
 * 5. adds what only the view (the present state) shows: ended processes, members and timers.
 */
#include "recorder/recording_table.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/text.h"
#include "recorder/recording_internal.h"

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
    *table = (struct raft_recording_table){.shm = NULL};
}

/* A node that acts is not paused. The supervisor may notice that later. */
static void resume_if_paused(struct raft_recording_table *table, raft_id id, uint64_t time)
{
    const struct raft_scene_node *node = raft_scene_find(&table->recording->present, id);
    if (node != NULL && node->role == RAFT_SCENE_PAUSED) {
        const struct raft_shm_event up = {
            .type = RAFT_SHM_EVENT_PROCESS, .node = id, .process.state = RAFT_SHM_PROCESS_UP};
        raft_recording_event(table->recording, &up, time);
    }
}

/* Records entries that a node had before it started, unless the scene has them already. */
static void record_kept_entries(struct raft_recording *recording,
                                const struct raft_scene_node *node,
                                const struct raft_shm_log_change *run)
{
    const struct raft_recording_change change = {.kind = RAFT_RECORDING_LOG,
                                                 .node = node->id,
                                                 .a = run->first,
                                                 .b = run->term,
                                                 .c = run->last + 1 - run->first};
    if (run->last == 0 ||
        (run->last <= node->log.last && raft_terms_at(&node->log, run->last) == run->term &&
         raft_terms_at(&node->log, run->first) == run->term)) {
        return;
    }
    for (raft_index i = run->first; i <= run->last && i <= node->log.last; i++) {
        raft_term term = raft_terms_at(&node->log, i);
        if (term != 0 && term != run->term) {
            raft_recording_loss(recording, node, i);
        }
    }
    if (run->last < node->log.last && raft_scene_reports_log(node)) {
        return; /* The scene has these entries without their terms, and later ones. */
    }
    raft_recording_change(recording, &change);
    raft_recording_set(recording, RAFT_RECORDING_OLD, node->id, 0);
}

/* Records what a node has loaded from its disk. After a loss of data, that is less than before. */
static void record_loaded(struct raft_recording *recording, const struct raft_scene_node *node,
                          const struct raft_shm_log_change *loaded)
{
    const struct raft_recording_change state = {.kind = RAFT_RECORDING_NODE,
                                                .node = node->id,
                                                .a = node->role,
                                                .b = loaded->own_term,
                                                .c = loaded->vote};
    raft_recording_loss(recording, node, loaded->last + 1);
    raft_recording_set(recording, RAFT_RECORDING_COMMIT, node->id, loaded->commit);
    if (loaded->has_vote && (node->term != loaded->own_term || node->vote != loaded->vote)) {
        raft_recording_change(recording, &state);
    }
}

/* Gives the node the flag is_late of the change. It means that the log may be longer than the scene
 * shows, so it is cleared only when the scene has all entries that the node has reported or
 * acknowledged. A user's program with an empty log stays late. */
static void update_late(struct raft_recording *recording, const struct raft_scene_node *node,
                        const struct raft_shm_log_change *change)
{
    bool is_shown = node->log.last >= change->last &&
                    node->log.last >= raft_recording_info(recording, node->id)->acked &&
                    (change->last > 0 || !recording->infers_logs);
    bool is_polled = (node->unknown & RAFT_SHM_POLLED) != 0; /* Probes show no entries. */
    if (!is_polled && node->is_late != change->is_late && (change->is_late || is_shown)) {
        raft_recording_set(recording, RAFT_RECORDING_LATE, node->id, change->is_late);
    }
}

/* Records a sent or received message. A sent one becomes a "flight", a message under way. */
static void record_message(struct raft_recording *recording, const struct raft_shm_message *record)
{
    size_t count = recording->flights_count;
    raft_recording_message(recording, record->kind == RAFT_SHM_SENT, &record->message,
                           record->real);
    if (recording->flights_count > count) {
        const struct raft_scene_node *to = raft_scene_find(&recording->present, record->message.to);
        recording->flights[count].wait.sent_time = record->time;
        recording->flights[count].wait.was_split =
            to != NULL && to->side != raft_scene_find(&recording->present, record->node)->side;
    }
}

/* Sets is_late if the numbers of the records have a gap, or if the node acknowledges an entry that
 * the scene lacks, or one whose index could not be read from the message. */
static void detect_late_log(struct raft_recording *recording, const struct raft_scene_node *node,
                            const struct raft_shm_message *record)
{
    struct raft_recording_info *info = raft_recording_info(recording, node->id);
    const struct raft_message *sent = record->kind == RAFT_SHM_SENT ? &record->message : NULL;
    bool is_ack = sent != NULL && sent->type == RAFT_MESSAGE_APPEND_REPLY && sent->append_reply.ok;
    bool acks_more = is_ack && sent->append_reply.index > node->log.last;
    bool is_unread = is_ack && sent->append_reply.hint_term == RAFT_UNREAD;
    raft_index earlier_ack = node->is_late ? info->acked : 0;
    info->acked = acks_more ? sent->append_reply.index : earlier_ack;
    if (acks_more || is_unread || record->number > info->record + 1) {
        update_late(recording, node, &(struct raft_shm_log_change){.is_late = true});
    }
    info->record = record->number;
}

/* Adds a record from the ring of a node: a message, a change of its log, or what it has loaded. */
static void add_record(struct raft_recording *recording, const struct raft_shm_message *record)
{
    const struct raft_shm_log_change *change = &record->change;
    raft_recording_advance(recording, record->real);
    if (raft_recording_info(recording, record->node) == NULL) {
        return;
    }
    const struct raft_scene_node *node = raft_scene_find(&recording->present, record->node);
    detect_late_log(recording, node, record);
    if (record->kind == RAFT_SHM_KEPT || record->kind == RAFT_SHM_LOADED) {
        record_kept_entries(recording, node, change);
        if (record->kind == RAFT_SHM_LOADED) {
            record_loaded(recording, node, change);
            update_late(recording, node, change);
        }
        return;
    }
    if (record->kind != RAFT_SHM_LOG) {
        record_message(recording, record);
        return;
    }
    const struct raft_entry entry = {
        .index = change->first, .term = change->term, .type = RAFT_ENTRY_COMMAND};
    if (change->is_snapshot) {
        const struct raft_snapshot snapshot = {.index = change->last, .term = change->term};
        raft_recording_install(recording, record->node, &snapshot, false, record->real);
    } else if (change->last >= change->first) {
        raft_recording_append(recording, record->node, &entry, change->last + 1 - change->first,
                              record->real);
    } else {
        raft_recording_truncate(recording, record->node, change->first, record->real);
    }
    raft_recording_commit(recording, record->node, change->commit, record->real);
    update_late(recording, node, change);
}

/* Records each failed check once, when the merge has reached its moment. The merge is at `event`
 * (or NULL), at `time` in cluster microseconds, and at `real` by raft_shm_wall(). The moment is:
 * - for wrong answers to clients: after the last of these answers.
 * - if messages prove a node guilty: the event VERDICT, or EVENT_WITHIN_MS later if it is lost.
 * - else: when the failure was found.
 * A failure within a gap follows the step of that gap. */
static void record_failures(struct raft_recording_table *table, const struct raft_shm_event *event,
                            uint64_t time, uint64_t real)
{
    enum { EVENT_WITHIN_MS = 5000 };
    for (enum raft_live_check i = 0; table->checks != NULL && i < RAFT_LIVE_COUNT; i++) {
        const struct raft_json *verdict = table->checks->verdicts[i];
        if (verdict == NULL || (table->failed >> i & 1) != 0) {
            continue;
        }
        uint64_t found_ms = (uint64_t)raft_json_integer(verdict, "cluster_time_ms", 0);
        uint64_t answered = (uint64_t)raft_json_integer(verdict, "end_us", 0) * 1000;
        bool has_culprit = raft_json_string(verdict, "node", NULL) != NULL;
        bool is_its_event = has_culprit && event != NULL && event->program.check_number == i + 1 &&
                            event->data.change == RAFT_SHM_CHANGE_VERDICT;
        bool is_old = found_ms < table->resumed / 1000;
        char text[sizeof table->recording->verdict.text];
        raft_text_format(text, sizeof text, "%s%s",
                         is_old ? "In the steps that are left out: " : "",
                         raft_json_string(verdict, "text", ""));
        const struct raft_recording_failure failure = {
            .node = is_its_event ? event->node : 0,
            .term = is_its_event ? event->program.term : 0,
            .text = text,
            .rule = raft_json_string(verdict, "rule", raft_live_meaning(i)),
            .time = answered,
            .found = answered};
        bool is_overdue = time / 1000 > found_ms + (has_culprit ? EVENT_WITHIN_MS : 0);
        if (answered != 0 ? real > answered : is_its_event || is_overdue || is_old) {
            table->failed |= UINT32_C(1) << i;
            raft_recording_fail(table->recording, &failure);
        }
    }
}

/* Ends the overdue flights. In a frozen cluster none is overdue: those that may wait and met no
 * loss are held, and the first and the last read (is_edge) end the others. Between them a receiver
 * may not have counted a new message yet. The time 0 means that of the last record. */
static void update_flights(struct raft_recording *recording, const struct raft_view *view,
                           uint64_t now, bool is_edge)
{
    uint32_t taken[2 * RAFT_NODES_MAX] = {0};
    for (size_t i = recording->flights_count; i-- > 0;) {
        struct raft_recording_flight *flight = &recording->flights[i];
        bool is_overdue = raft_flows_is_overdue(&flight->wait, &flight->message, view, now);
        const struct raft_scene_node *to = raft_scene_find(&recording->present, flight->message.to);
        bool is_down = to != NULL && to->role == RAFT_SCENE_DOWN;
        if (view->frozen && raft_flows_may_wait(&flight->wait, &flight->message, view, taken) &&
            !raft_flows_may_be_lost(&flight->wait, &flight->message, view)) {
            raft_recording_set_fate(recording, i, RAFT_RECORDING_HELD, 0);
        } else if (is_overdue || (view->frozen && (is_edge || is_down))) {
            bool is_lost = raft_flows_is_dropped(&flight->wait, &flight->message, view);
            raft_recording_set_fate(recording, i,
                                    is_lost ? RAFT_RECORDING_LOST : RAFT_RECORDING_UNSEEN, 0);
        }
    }
    if (view->frozen && is_edge && recording->facts.count > 0) {
        raft_facts_mark_end(recording); /* The last step keeps the messages that it has sent. */
    }
}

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

/* Tells the recording which fields of each node are unknown, before it gets the pending events. */
static void update_masks(struct raft_recording_table *table, const struct raft_view *view)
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

/* Moves the pending events and records up to the time `settled` into the recording. */
static void move_in_time_order(struct raft_recording_table *table, uint64_t settled)
{
    size_t events_done = 0;
    size_t records_done = 0;
    for (;;) {
        const struct raft_shm_event *event =
            events_done < table->events_count ? &table->events[events_done] : NULL;
        const struct raft_shm_message *record =
            records_done < table->messages.count ? &table->messages.list[records_done] : NULL;
        bool is_event = event != NULL && (record == NULL || event->real <= record->real);
        if ((event == NULL && record == NULL) ||
            (is_event ? event->real : record->real) > settled) {
            break;
        }
        if (is_event) {
            /* The types ROLE, SUBSTATE, LEADER and TRACE come from the node itself. */
            bool is_own_act = event->type <= RAFT_SHM_EVENT_TRACE;
            resume_if_paused(table, is_own_act ? event->node : 0, event->real);
            record_failures(table, event, event->time, event->real);
            raft_recording_event(table->recording, event, event->real);
            events_done++;
        } else {
            resume_if_paused(table, record->node, record->real);
            record_failures(table, NULL, record->time, record->real);
            add_record(table->recording, record);
            records_done++;
        }
    }
    table->events_count -= events_done;
    if (events_done > 0) {
        memmove(table->events, table->events + events_done,
                table->events_count * sizeof *table->events);
    }
    raft_flows_drop(&table->messages, records_done);
}

static void fetch_records(struct raft_recording_table *table)
{
    if (table->shm != NULL) {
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
    if (table->recording->present.count == 0) {
        table->stored.count = 0; /* cluster.json has the members of a later time. */
        (void)raft_recording_infer_beginning(table, stored->nodes_count > 0 ? stored : view, true);
    }
    fetch_records(table);
    update_masks(table, view);
    move_in_time_order(table, last);
}

static void resume_after_gap(struct raft_recording_table *table,
                             const struct raft_archive_item *item)
{
    size_t earlier = 0;
    fetch_records(table);
    while (earlier < table->messages.count && table->messages.list[earlier].real < item->real) {
        earlier++;
    }
    raft_flows_drop(&table->messages, earlier);
    raft_recording_resume(table->recording, item->state, item->real);
    table->resumed = item->state->view.now;
    table->is_in_gap = false;
}

static void fetch_new(struct raft_recording_table *table, const struct raft_view *view)
{
    struct raft_archive_item item;
    while (raft_archive_next(table->archive, &item)) {
        if (item.kind == RAFT_ARCHIVE_GAP && !table->is_in_gap) {
            move_early(table, view, &item.state->view);
            raft_archive_gap_text(&item.gap, table->recording->gap);
            table->is_in_gap = true;
        } else if (item.is_after_gap) {
            resume_after_gap(table, &item);
        } else if (item.kind == RAFT_ARCHIVE_STATE && table->events_count > PENDING_EVENTS) {
            move_early(table, view, &item.state->view);
        } else if (item.kind == RAFT_ARCHIVE_EVENT && !table->is_in_gap &&
                   item.event.type != RAFT_SHM_EVENT_SUBSTATE) {
            table->events = raft_array_reserve(table->events, &table->events_room,
                                               table->events_count + 1, sizeof item.event);
            table->events[table->events_count++] = item.event;
        }
    }
    fetch_records(table);
}

void raft_recording_table_read(struct raft_recording_table *table, const struct raft_view *view,
                               bool is_last)
{
    uint64_t now = table->shm != NULL ? raft_shm_wall(table->shm) : 0;
    uint64_t settled = is_last ? UINT64_MAX : now - RAFT_FLOWS_WRITTEN_NS;
    fetch_new(table, view);
    ASSERT(table->events_count == 0 || table->events != NULL);
    bool is_first = raft_recording_present(table->recording)->count == 0;
    if (is_first && !raft_recording_infer_beginning(table, view, is_last)) {
        return;
    }
    update_masks(table, view);
    move_in_time_order(table, settled);
    if (table->events_count == 0 && table->messages.count == 0) { /* A quiet cluster. */
        record_failures(table, NULL, view->frozen ? UINT64_MAX : view->now, now);
    }
    bool view_has_all_events = view->seq + 1 >= raft_archive_cursor(table->archive).next;
    if (table->events_count == 0 && (is_last || view_has_all_events)) {
        raft_recording_vanished(table->recording, view, now);
    }
    update_flights(table->recording, view, now, is_first || is_last);
    /* The view was read before the events, so its members may be older than the recorded ones. */
    bool is_current = view->config_index > table->recording->config_index || view_has_all_events;
    if (view->leader != 0 && is_current && !raft_recording_has_pending_config(table)) {
        bool lacks_config_event = view->config_index != table->recording->config_index;
        for (uint32_t i = 0; lacks_config_event && i < RAFT_NODES_MAX; i++) {
            table->recording->infos[i].config.count = 0; /* It may be out of date. */
        }
        raft_recording_hide_majorities(table->recording, view->joint);
        raft_recording_config(table->recording, view->leader, view->config_index, &view->config,
                              now);
    }
    raft_recording_timers(table->recording, view, now);
    raft_recording_end_idle_step(table->recording, now);
    if (is_last) {
        record_failures(table, NULL, UINT64_MAX, UINT64_MAX);
        raft_recording_end(table->recording, now);
    }
}
