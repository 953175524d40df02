/* SPDX-License-Identifier: MIT
 *
 * Copies the scene of a recording into the state of a moment, and turns that state into a view, so
 * that all readers of the present can read the past too.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "faults/kinds.h"
#include "raft/config.h"
#include "recording/moment_list.h"

enum { LOG_FIELDS = RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT };

/* No event and no record shows these. */
enum {
    UNRECORDED = RAFT_KNOWN_SUBSTATE | RAFT_KNOWN_FIRST | RAFT_KNOWN_MATCH | RAFT_KNOWN_APPLIED |
                 RAFT_KNOWN_STORE
};

struct raft_moments_node *raft_moments_track(struct raft_moments *moments, raft_id id)
{
    enum { COUNT = sizeof moments->nodes / sizeof moments->nodes[0] };
    struct raft_moments_node *node = &moments->nodes[id % COUNT];
    if (node->id != id) {
        *node = (struct raft_moments_node){.id = id};
    }
    return node;
}

const struct raft_moment_node *raft_moment_node(const struct raft_moment_state *state, raft_id id)
{
    for (uint32_t i = 0; i < state->count; i++) {
        if (state->nodes[i].id == id) {
            return &state->nodes[i];
        }
    }
    return nullptr;
}

/* -- from the recording ------------------------------------------------------------------------ */

static void capture_log(struct raft_recording *recording, const struct raft_scene_node *seen,
                        struct raft_moment_node *node)
{
    bool is_recorded = raft_recording_info(recording, seen->id)->record > 0 &&
                       raft_scene_knows(seen, RAFT_KNOWN_LOG);
    node->unknown |= LOG_FIELDS;
    if (!is_recorded) {
        return;
    }

    node->commit = seen->commit;
    node->log.last = seen->log.last;
    for (uint32_t i = 0; i < seen->log.count; i++) {
        node->log.list[node->log.count++] = seen->log.runs[i];
    }

    /* A log that was replaced by a snapshot has no run. */
    if (node->log.count == 0 && seen->log.base_term != 0) {
        node->log.list[node->log.count++] =
            (struct raft_run){.first = seen->log.last, .term = seen->log.base_term};
    }

    if (!seen->is_late && !recording->infers_logs) {
        node->unknown &= ~(uint32_t)LOG_FIELDS;
    }
}

/* The scene has no role for a paused node, and the reading no pre-votes without substates. */
static enum raft_reading_role find_role(const struct raft_scene_node *seen,
                                        const struct raft_reading_state *read)
{
    if (seen->role == RAFT_SCENE_PAUSED) {
        return read->role;
    }
    if (seen->role == RAFT_SCENE_CANDIDATE) {
        return seen->is_pre ? RAFT_READING_PRE_VOTE : RAFT_READING_CANDIDATE;
    }
    return seen->role == RAFT_SCENE_LEADER ? RAFT_READING_LEADER : RAFT_READING_FOLLOWER;
}

static void capture_node(struct raft_moments *moments, struct raft_recording *recording,
                         const struct raft_scene_node *seen, struct raft_moment_node *node)
{
    const struct raft_moments_node *tracked = raft_moments_track(moments, seen->id);
    const struct raft_reading_node *read = raft_reading_find(&recording->reading, seen->id);
    const struct raft_reading_state state =
        read != nullptr ? read->state : (struct raft_reading_state){.term = 0};

    *node = (struct raft_moment_node){.id = seen->id,
                                      .process = state.process,
                                      .role = find_role(seen, &state),
                                      .unknown = seen->unknown | UNRECORDED,
                                      .is_frozen = state.is_frozen,
                                      .term = seen->term,
                                      .vote = seen->vote,
                                      .leader = state.leader,
                                      .contact = tracked->contact,
                                      .majority = tracked->majority,
                                      .exit = tracked->exit};
    if (seen->role == RAFT_SCENE_DOWN) {
        node->process = RAFT_SHM_PROCESS_DOWN;
    } else if (state.process == RAFT_SHM_PROCESS_NONE) {
        node->process = RAFT_SHM_PROCESS_UP; /* It runs elsewhere. */
    }

    /* A node has its term and its vote from its disk, and only its ring tells them at its start. */
    bool has_loaded = tracked->has_start && tracked->last_record > tracked->exit.real;
    if (seen->term == 0 && !has_loaded) {
        node->unknown |= RAFT_KNOWN_TERM | RAFT_KNOWN_VOTE;
    }

    /* The scene keeps the state of a program's former process until the new one shows its own. */
    bool has_shown_state = read != nullptr && read->has_shown_role;
    if (!raft_scene_is_own(seen) && raft_scene_runs(seen) && !has_shown_state &&
        seen->role == RAFT_SCENE_FOLLOWER && state.leader == 0) {
        node->unknown |= RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM | RAFT_KNOWN_VOTE;
    }
    capture_log(recording, seen, node);
}

void raft_moments_capture(struct raft_moments *moments, struct raft_recording *recording,
                          struct raft_moment_state *state)
{
    const struct raft_scene *scene = &recording->present;
    const struct raft_reading *reading = &recording->reading;
    const struct raft_reading_node *leader = raft_reading_find(reading, moments->last_leader);
    struct raft_reach reach;
    (void)raft_reading_reach(reading, leader != nullptr ? leader : &reading->nodes[0], &reach);

    state->seq = moments->seq;
    state->restored = reading->restored;
    state->members = reach.members;
    state->cuts = reach.cuts;

    /* A server has no traces of its members, so only the scene follows their changes. */
    if (recording->is_of_servers) {
        state->members.count = 0;
        for (const struct raft_scene_node *seen = scene->nodes; seen < scene->nodes + scene->count;
             seen++) {
            if (seen->votes || seen->learns) {
                state->members.members[state->members.count++] = (struct raft_member){
                    seen->id, seen->votes ? RAFT_MEMBER_VOTER : RAFT_MEMBER_LEARNER};
            }
        }
    }

    state->faults = 0;
    for (size_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        if (recording->sideless[i].id != 0) {
            state->faults |= UINT64_C(1) << recording->sideless[i].kind;
        }
    }

    free(state->nodes);
    state->nodes = raft_calloc(scene->count + 1, sizeof *state->nodes);
    state->count = 0;
    for (const struct raft_scene_node *seen = scene->nodes; seen < scene->nodes + scene->count;
         seen++) {
        if (seen->role != RAFT_SCENE_DOWN || raft_config_flags(&state->members, seen->id) != 0) {
            capture_node(moments, recording, seen, &state->nodes[state->count++]);
        }
    }
}

/* -- to a view --------------------------------------------------------------------------------- */

/* A node keeps its slot, to which the normal links refer. A removed one takes a free slot. */
static void assign_slots(const struct raft_view *present, struct raft_view *view)
{
    for (struct raft_view_node *node = view->nodes; node < view->nodes + view->nodes_count;
         node++) {
        const struct raft_view_node *same = raft_view_find(present, node->id);
        if (same != nullptr) {
            node->slot = same->slot;
            view->faults.ids[node->slot] = node->id;
            memcpy(node->service.name, same->service.name, sizeof node->service.name);
        }
    }

    for (struct raft_view_node *node = view->nodes; node < view->nodes + view->nodes_count;
         node++) {
        if (raft_view_find(present, node->id) == nullptr) {
            while (view->faults.ids[node->slot] != 0) {
                node->slot++;
            }
            view->faults.ids[node->slot] = node->id;
        }
    }
}

static void show_role(enum raft_reading_role role, struct raft_shm_node *record)
{
    record->role = role == RAFT_READING_LEADER ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER;
    if (role == RAFT_READING_PRE_VOTE || role == RAFT_READING_CANDIDATE) {
        record->role = RAFT_ROLE_CANDIDATE;
    }

    /* Only the substate tells a view that a candidate asks for pre-votes. */
    if (role == RAFT_READING_PRE_VOTE) {
        record->substate = RAFT_SUBSTATE_PRE_VOTE;
        record->unknown &= ~(uint32_t)RAFT_KNOWN_SUBSTATE;
    }
}

static void show_node(const struct raft_moment_state *state, const struct raft_moment_node *past,
                      struct raft_view_node *node)
{
    node->id = past->id;
    node->process = past->process;
    node->has_record = true;
    node->frozen = past->is_frozen;
    node->service = (struct raft_shm_service){.id = past->id,
                                              .process = past->process,
                                              .incarnation = 1,
                                              .ended = past->exit.real,
                                              .exit_code = past->exit.code,
                                              .exit_signal = past->exit.signal,
                                              .exit_asked = past->exit.was_asked ? 1 : 0};

    struct raft_shm_node *record = &node->node;
    *record = (struct raft_shm_node){.incarnation = 1,
                                     .id = past->id,
                                     .unknown = past->unknown,
                                     .term = past->term,
                                     .vote = past->vote,
                                     .leader = past->leader,
                                     .heard = past->contact,
                                     .commit = past->commit,
                                     .last = past->log.last,
                                     .last_term = raft_runs_term(&past->log, past->log.last),
                                     .config = state->members};
    show_role(past->role, record);

    /* The view asks only when a majority was last heard, so that time stands for each peer. */
    for (uint32_t i = 0; i < state->count && record->role == RAFT_ROLE_LEADER; i++) {
        if (state->nodes[i].id != past->id) {
            record->peers[record->peers_count].id = state->nodes[i].id;
            record->peers[record->peers_count++].heard = past->majority;
        }
    }
}

/* Heartbeats are not recorded, so a leader may have heard its majority for the last time up to one
 * interval before it lost it. In frozen time no heartbeat passes unseen. */
static bool may_have_turned_stale(const struct raft_moment_state *state,
                                  const struct raft_moment_node *past,
                                  const struct raft_view *present)
{
    if (past->role != RAFT_READING_LEADER || past->is_frozen) {
        return false;
    }

    raft_time silence = state->time - past->majority;
    return silence <= present->patience &&
           silence + present->cluster.heartbeat_interval > present->patience;
}

/* One fault stands for all that have cut links. */
static void show_cuts(const struct raft_cuts *cuts, struct raft_view *view)
{
    struct raft_fault *fault = &view->faults.list[0];
    for (uint32_t from = 0; from < view->nodes_count; from++) {
        for (uint32_t to = 0; to < view->nodes_count; to++) {
            if (raft_cuts_has(cuts, view->nodes[from].id, view->nodes[to].id)) {
                fault->row[view->nodes[from].slot] |= UINT64_C(1) << view->nodes[to].slot;
                fault->id = 1;
                view->faults.used = 1;
            }
        }
    }
    snprintf(fault->kind, sizeof fault->kind, "cut");
}

/* Each other kind gets a fault that names no node. */
static void show_faults(uint64_t kinds, struct raft_faults *faults)
{
    for (uint64_t left = kinds & ~RAFT_FAULT_BIT(PARTITION); left != 0; left &= left - 1) {
        uint32_t kind = (uint32_t)__builtin_ctzll(left);
        struct raft_fault *fault = &faults->list[1 + kind];
        fault->id = 2 + kind;
        snprintf(fault->kind, sizeof fault->kind, "%s",
                 raft_fault_row((enum raft_fault_kind)kind)->stored);
        faults->used |= UINT64_C(2) << kind;
        faults->shaping |= UINT64_C(2) << kind;
    }
}

void raft_moment_view(const struct raft_moment_state *state, const struct raft_view *present,
                      struct raft_view *view)
{
    memset(view, 0, sizeof *view);
    memcpy(view->name, present->name, sizeof view->name);
    view->supervised = true;
    view->seq = state->seq;
    view->now = state->time;
    view->changes_at = UINT64_MAX;
    view->cluster = present->cluster;
    view->topology = present->topology;
    raft_faults_init(&view->faults);

    view->nodes_count = state->count;
    for (uint32_t i = 0; i < state->count; i++) {
        show_node(state, &state->nodes[i], &view->nodes[i]);
        if (may_have_turned_stale(state, &state->nodes[i], present)) {
            view->nodes[i].node.unknown |= RAFT_KNOWN_ROLE;
        }
    }
    assign_slots(present, view);
    show_cuts(&state->cuts, view);
    show_faults(state->faults, &view->faults);
    raft_view_judge(view);
}
