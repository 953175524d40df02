/* SPDX-License-Identifier: MIT
 *
 * Records the control of time: clocks, frozen nodes, breakpoints, and the messages that are dropped
 * while they wait.
 */
#include <stdlib.h>

#include "base/text.h"
#include "recording/internal.h"
#include "shm/event_fields.h"

void raft_recording_clock(struct raft_recording *recording, raft_id id, int64_t jump,
                          uint32_t rate_permille, uint64_t time)
{
    struct raft_fact fact = {.kind = RAFT_FACT_CLOCK, .node = id};
    if (jump != 0) {
        raft_text_append(fact.text, sizeof fact.text, "jumps %s by %.10g ms%s",
                         jump > 0 ? "forwards" : "back", (double)llabs(jump) / 1000,
                         rate_permille != 1000 ? ", and " : "");
    }
    if (jump == 0 || rate_permille != 1000) {
        raft_text_append(fact.text, sizeof fact.text, "runs at %g%% of normal speed",
                         (double)rate_permille / 10);
    }
    raft_recording_advance(recording, time);
    raft_steps_record(recording, &fact, nullptr);
}

/* Freezes or thaws one node. A thaw also clears recording->hit, the breakpoint that froze it. */
void raft_recording_freeze(struct raft_recording *recording, raft_id id, bool is_frozen,
                           uint64_t time)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, id);
    const struct raft_fact fact = {.kind = RAFT_FACT_TIME,
                                   .node = id,
                                   .is_frozen = is_frozen,
                                   .breakpoint = is_frozen ? recording->hit : 0};
    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_FROZEN, .node = id, .is_frozen = is_frozen};

    if (node == nullptr || node->is_frozen == is_frozen) {
        return;
    }

    raft_recording_advance(recording, time);
    if (!is_frozen) {
        recording->hit = 0;
    }

    /* The simulator has no event for a freeze. */
    if (is_frozen && recording->is_simulated) {
        raft_reading_note_freeze(&recording->reading, id);
    }

    if (is_frozen && !recording->is_simulated && recording->hit == 0 &&
        raft_steps_are_starts(recording)) {
        /* A real node is frozen while the step of a start collects facts. A new fact could end that
         * step before the loaded logs are in it, so only the scene changes. */
        raft_recording_change(recording, &change);
        raft_steps_mark_end(recording);
    } else {
        raft_steps_record(recording, &fact, &change);
    }
}

static void record_freeze(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_sides *named = &event->data.nodes;
    bool is_all = event->freeze.slots == 0;
    bool is_frozen = event->freeze.state == RAFT_SHM_FROZEN;
    uint32_t count = is_all ? recording->present.count : named->nodes_count;
    for (uint32_t i = 0; i < count; i++) {
        raft_id id = is_all ? recording->present.nodes[i].id : named->ids[i];
        raft_recording_freeze(recording, id, is_frozen, recording->now);
    }
}

/* A user has dropped a held message. fact.node is its receiver, and fact.peer its sender. */
static void record_drop(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_fact fact = {.kind = RAFT_FACT_DROP,
                                   .node = (raft_id)event->dropped.to,
                                   .peer = (raft_id)event->dropped.from};

    raft_steps_add(recording, &fact);
    for (size_t i = 0; i < recording->flights_count; i++) {
        const struct raft_message *one = &recording->flights[i].message;
        if (one->from == fact.peer && one->to == fact.node && one->id == event->dropped.id &&
            one->type == event->data.message_type) {
            /* The message is shown as held first, because a user can drop only a held one. */
            raft_recording_set_fate(recording, i, RAFT_RECORDING_HELD, recording->now);
            raft_recording_set_fate(recording, i, RAFT_RECORDING_LOST, recording->now);
            break;
        }
    }
    raft_steps_mark_end(recording);
}

/* A breakpoint may drop each heartbeat or retry, so only the first drop of a series gets a step. */
static void record_drop_hit(struct raft_recording *recording, const struct raft_shm_event *event)
{
    enum { PAUSE_NS = 1000000000 }; /* between two series */
    struct raft_recording_info *info = raft_recording_info(recording, event->node);
    bool is_sender = event->breakpoint.point == RAFT_POINT_BEFORE_SEND;
    raft_id peer = (raft_id)event->breakpoint.peer;
    const struct raft_fact fact = {.kind = RAFT_FACT_DROP,
                                   .node = is_sender ? peer : event->node,
                                   .peer = is_sender ? event->node : peer,
                                   .dropped_by = (uint32_t)event->breakpoint.id};

    if (info == nullptr) {
        return;
    }

    for (size_t i = 0; i < recording->flights_count; i++) { /* The event names no message. */
        struct raft_recording_flight *flight = &recording->flights[i];
        flight->wait.may_be_lost |= flight->message.from == fact.peer &&
                                    flight->message.to == fact.node && !flight->is_held;
    }

    /* Each drop extends the series, so that a steady stream of drops gets one step. */
    uint64_t *until = &raft_recording_peer(info, peer)->drops_until[is_sender];
    bool is_first = recording->now >= *until;
    *until = recording->now + PAUSE_NS;
    if (is_first) {
        raft_steps_record(recording, &fact, nullptr);
    }
}

/* The simulator reports itself which nodes are frozen. */
static void record_freeze_hit(struct raft_recording *recording, const struct raft_shm_event *event)
{
    recording->hit = event->breakpoint.id;
    for (uint32_t i = 0; i < recording->present.count && !recording->is_simulated; i++) {
        raft_recording_freeze(recording, recording->present.nodes[i].id, true, recording->now);
    }
}

void raft_recording_time_event(struct raft_recording *recording, const struct raft_shm_event *event)
{
    bool is_hit = event->data.change == RAFT_SHM_CHANGE_HIT;
    if (event->type == RAFT_SHM_EVENT_FREEZE && event->freeze.state != RAFT_SHM_OVERFLOW) {
        record_freeze(recording, event);
    } else if (raft_shm_is_freezing_hit(event)) {
        record_freeze_hit(recording, event);
    } else if (is_hit && event->data.action == RAFT_BREAK_DROP) {
        record_drop_hit(recording, event);
    } else if (event->data.change == RAFT_SHM_CHANGE_DROPPED) {
        record_drop(recording, event);
    }
}
