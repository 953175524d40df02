/* SPDX-License-Identifier: MIT
 *
 * Turns the events of the status table into a recording. This file handles roles and processes, and
 * passes the other events to the files for faults, time, members and traces.
 *
 * The "scene" is the present state of all nodes, and a node's "info" is what else is remembered
 * about it. A "fact" is one act of a node, and a "step" is a group of facts that readers see in one
 * sentence. An act is recorded with three calls: raft_steps_add(), a change of the scene, and
 * raft_steps_mark_end(). A change without a fact makes no step.
 *
 * The role that an event shows comes from view/reading.h. Its change takes one of two ways:
 *   - The node's votes are seen. Then its "traces", the events that say why it acts, make most
 *     steps, with the roles of view/reading_acts.h. record_role() adds those that no trace makes.
 *   - Only its state is seen, as for a server that is probed. Then record_bare_role() makes a step
 *     of each change.
 */
#include <signal.h>
#include <stdlib.h>

#include <string.h>

#include "base/assert.h"
#include "raft/effect.h"
#include "recording/internal.h"
#include "shm/event_fields.h"
#include "shm/event_text.h"
#include "timeline/timeline.h"
#include "view/reading_acts.h"

static void record_state(struct raft_recording *recording, const struct raft_shm_event *event);
static void record_process(struct raft_recording *recording, const struct raft_shm_event *event);

/* Stores a line that a simulated program has printed. */
static void record_print(struct raft_recording *recording, const struct raft_shm_event *event)
{
    struct raft_recording_change *print =
        &recording->prints[recording->prints_count++ % RAFT_RECORDING_PRINTS];
    char text[RAFT_SHM_SENTENCE];
    raft_shm_event_text(event, text, sizeof text);
    free(print->text);
    *print = (struct raft_recording_change){
        .time = recording->now, .node = event->node, .text = raft_strdup(text)};
}

/* Records a `poke`. Older versions do not tell the new state. */
static void record_edit(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, event->node);
    raft_steps_add(recording, &(struct raft_fact){.kind = RAFT_FACT_EDIT, .node = node->id});

    /* An edit may remove copies of any entry, so a count of copies proves nothing from here on. */
    raft_recording_doubt(recording, RAFT_INDEX_MAX);
    if (event->edit.has_state) {
        raft_recording_set_node(recording, node->id, node->role, event->edit.term,
                                (raft_id)event->edit.vote);
    }
    raft_steps_mark_end(recording);
}

/* From here on, the state of this node comes from probes and not from its messages. Probes show
 * neither votes nor a log, so its log is removed from the scene. */
static void record_probed(struct raft_recording *recording, raft_id id)
{
    const struct raft_fact fact = {.kind = RAFT_FACT_PROBED, .node = id};
    struct raft_recording_info *info = raft_recording_info(recording, id);
    raft_steps_add(recording, &fact);
    info->is_probed = true;
    info->has_traces = false;
    raft_recording_unknown(recording, id, raft_scene_find(&recording->present, id)->unknown);
    raft_recording_set(recording, RAFT_RECORDING_TRUNCATE, id, 1); /* removes all its entries */
    raft_recording_set(recording, RAFT_RECORDING_LATE, id, 0);     /* clears "may be longer" */
    raft_steps_mark_end(recording);
}

static void read_event(struct raft_recording *recording, const struct raft_shm_event *event)
{
    /* A simulated restart is one event; the end of the former process has none. */
    if (recording->is_simulated && event->type == RAFT_SHM_EVENT_PROCESS &&
        event->process.is_restart) {
        struct raft_shm_event end = *event;
        end.process.state = RAFT_SHM_PROCESS_DOWN;
        raft_reading_event(&recording->reading, &end);
        raft_elections_event(&recording->elections, &recording->reading, &end, recording->now);
    }

    raft_reading_event(&recording->reading, event);
    raft_elections_event(&recording->elections, &recording->reading, event, recording->now);
}

/* Tells what happens to the processes of a needed cluster, and what an instance then lacks. */
static void record_needed_cluster(struct raft_recording *recording,
                                  const struct raft_shm_event *event)
{
    uint32_t change = event->data.change;
    bool is_process = change == RAFT_SHM_CHANGE_NEEDED_NODE && event->needed_node.is_process;
    bool is_lack = change == RAFT_SHM_CHANGE_NEEDS && event->needs.lack != RAFT_SHM_LACKS_NOTHING;
    if (!is_process && !is_lack) {
        return;
    }

    struct raft_fact fact = {.kind = RAFT_FACT_NETWORK, .device = RAFT_FACT_NEEDED_CLUSTER};
    raft_shm_event_text(event, fact.text, sizeof fact.text);

    /* Each instance has its own event, also if all lack the same. */
    const struct raft_recording_facts *facts = &recording->facts;
    if (facts->count == 0 || strcmp(facts->list[facts->count - 1].text, fact.text) != 0) {
        raft_steps_record(recording, &fact, nullptr);
    }
}

void raft_recording_event(struct raft_recording *recording, const struct raft_shm_event *event,
                          uint64_t time)
{
    raft_recording_advance(recording, time);
    recording->is_whole |= event->seq == 1;
    read_event(recording, event);

    if (event->type != RAFT_SHM_EVENT_PROCESS &&
        recording->sides_nodes != recording->present.count) {
        raft_recording_update_sides(recording); /* New nodes have started. */
    }

    /* These events may name no node, so they come before the check of the node. */
    raft_recording_fault_event(recording, event);
    raft_recording_time_event(recording, event);
    raft_recording_member_event(recording, event);
    record_needed_cluster(recording, event);

    if (event->data.change == RAFT_SHM_CHANGE_RESTORED) {
        raft_recording_restore(recording);
    }

    if (event->type == RAFT_SHM_EVENT_PROGRAM && recording->is_simulated) {
        record_print(recording, event);
        return;
    }

    if (event->node == 0 || raft_recording_info(recording, event->node) == nullptr) {
        return;
    }

    if (event->data.change == RAFT_SHM_CHANGE_PROBED) {
        record_probed(recording, event->node);
    } else if (event->data.change == RAFT_SHM_CHANGE_HANDOVER &&
               event->handover.state == RAFT_SHM_HANDOVER_ASKED) {
        const struct raft_fact fact = {
            .kind = RAFT_FACT_HANDOVER, .node = event->node, .peer = (raft_id)event->handover.to};
        raft_steps_record(recording, &fact, nullptr);
    }

    switch (event->type) {
    case RAFT_SHM_EVENT_ROLE:
    case RAFT_SHM_EVENT_LEADER:
        record_state(recording, event);
        break;
    case RAFT_SHM_EVENT_PROCESS:
        record_process(recording, event);
        break;
    case RAFT_SHM_EVENT_TRACE:
        raft_recording_trace(recording, event);
        break;
    case RAFT_SHM_EVENT_EDIT:
        record_edit(recording, event);
        break;
    default:
        break;
    }
}

void raft_recording_set_node(struct raft_recording *recording, raft_id id,
                             enum raft_scene_role role, raft_term term, raft_id vote)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, id);
    struct raft_recording_info *info = raft_recording_info(recording, id);
    /* Its pre-vote ends with any other role, but outlasts a pause. */
    info->is_pre_voting &= role == RAFT_SCENE_CANDIDATE || role == RAFT_SCENE_PAUSED;
    bool is_pre = info->is_pre_voting && role == RAFT_SCENE_CANDIDATE;
    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_NODE, .node = id, .state = {role, term, vote, is_pre}};
    if (node->role != role || node->term != term || node->vote != vote || node->is_pre != is_pre) {
        raft_recording_change(recording, &change);
    }
}

/* Changes role and term without a step of its own. A new term begins without a vote. */
static void set_role(struct raft_recording *recording, raft_id id, enum raft_scene_role role,
                     raft_term term)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, id);
    bool is_new_term = term > node->term;
    if (is_new_term || role != node->role) {
        raft_steps_end_of(recording, id);
        raft_recording_set_node(recording, id, role, is_new_term ? term : node->term,
                                is_new_term ? 0 : node->vote);
    }
}

/* Returns a node of the scene as view/reading_acts.h takes it. */
static struct raft_reading_state state_of(const struct raft_scene_node *node)
{
    static const enum raft_reading_role roles[] = {[RAFT_SCENE_DOWN] = RAFT_READING_UNKNOWN,
                                                   [RAFT_SCENE_PAUSED] = RAFT_READING_UNKNOWN,
                                                   [RAFT_SCENE_FOLLOWER] = RAFT_READING_FOLLOWER,
                                                   [RAFT_SCENE_CANDIDATE] = RAFT_READING_CANDIDATE,
                                                   [RAFT_SCENE_LEADER] = RAFT_READING_LEADER};
    return (struct raft_reading_state){.role =
                                           node->is_pre ? RAFT_READING_PRE_VOTE : roles[node->role],
                                       .term = node->term,
                                       .vote = node->vote,
                                       .vote_term = node->term};
}

/* The scene has only the vote of the present term. */
static void show_state(struct raft_recording *recording, raft_id id,
                       const struct raft_reading_state *state)
{
    raft_id vote = state->vote_term == state->term ? state->vote : 0;
    raft_recording_set_node(recording, id, raft_recording_role_of(state->role), state->term, vote);
}

void raft_recording_show_act(struct raft_recording *recording, const struct raft_shm_event *event)
{
    struct raft_reading_state state = state_of(raft_scene_find(&recording->present, event->node));
    if (raft_reading_apply_act(&state, event)) {
        show_state(recording, event->node, &state);
    }
}

void raft_recording_set_term(struct raft_recording *recording, raft_id id, raft_term term)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, id);
    struct raft_reading_state state = state_of(node);
    if (!raft_reading_apply_term(&state, term)) {
        return;
    }

    if (node->role != RAFT_SCENE_LEADER) {
        raft_steps_end_of(recording, id);
        show_state(recording, id, &state);
        return;
    }

    const struct raft_fact leave = {.kind = RAFT_FACT_LEAVE,
                                    .node = id,
                                    .term = node->term,
                                    .step_down = 1 + RAFT_STEP_DOWN_TERM}; /* 0 = not known */
    raft_steps_add(recording, &leave);
    show_state(recording, id, &state);
    raft_steps_mark_end(recording);
}

/* -- roles --------------------------------------------------------------------------------------*/

/* Brings a change of was_role_seen or lacks_role from the node's info into the scene. */
static void show_whether_role_is_known(struct raft_recording *recording,
                                       const struct raft_scene_node *node)
{
    raft_recording_unknown(recording, node->id, node->unknown);
}

enum raft_scene_role raft_recording_role_of(enum raft_reading_role role)
{
    switch (role) {
    case RAFT_READING_LEADER:
        return RAFT_SCENE_LEADER;
    case RAFT_READING_PRE_VOTE:
    case RAFT_READING_CANDIDATE:
        return RAFT_SCENE_CANDIDATE;
    case RAFT_READING_UNKNOWN:
    case RAFT_READING_FOLLOWER:
    case RAFT_READING_INSTALLING:
        break;
    }
    return RAFT_SCENE_FOLLOWER;
}

/* Returns the state of the event's node after it. */
static const struct raft_reading_state *read_state(const struct raft_recording *recording,
                                                   const struct raft_shm_event *event)
{
    return &raft_reading_find(&recording->reading, event->node)->state;
}

/* Is it a LEADER event that says that the node's role has become unknown, or is known again? Other
 * LEADER events only say whom the node follows. */
static bool is_role_notice(const struct raft_shm_event *event)
{
    return event->type == RAFT_SHM_EVENT_LEADER && event->leader.role_news != RAFT_SHM_ROLE_SAME;
}

/* Makes a step in which a node begins or stops to lead. */
static void record_leader_step(struct raft_recording *recording, const struct raft_fact *fact,
                               enum raft_scene_role role, raft_term term)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, fact->node);
    raft_id vote = term == node->term ? node->vote : 0;

    raft_steps_add(recording, fact);
    raft_recording_set_node(recording, node->id, role, term, vote);
    raft_steps_mark_end(recording);

    /* A trace has stored it for this one step. */
    raft_recording_info(recording, node->id)->is_unelected = false;
}

/* Records the role of a node whose votes are seen. It makes a step only if a leader steps down, or
 * if a node leads although its election was not seen. */
static void record_role(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, event->node);
    struct raft_recording_info *info = raft_recording_info(recording, event->node);
    enum raft_scene_role role = raft_recording_role_of(read_state(recording, event)->role);
    raft_term term = event->role.term > node->term ? event->role.term : node->term;

    /* An election that was seen has its step from the trace WON. */
    if (role == RAFT_SCENE_LEADER && info->is_unelected) {
        const struct raft_fact win = {
            .kind = RAFT_FACT_WON, .is_unelected = true, .node = node->id, .term = term};
        record_leader_step(recording, &win, role, term);
        return;
    }

    if (role != RAFT_SCENE_LEADER && node->role == RAFT_SCENE_LEADER) {
        struct raft_fact leave = {
            .kind = RAFT_FACT_LEAVE,
            .node = node->id,
            .term = node->term,
            .step_down = raft_reading_find(&recording->reading, node->id)->before.step_down};

        /* A program or server reports no reason, so its higher term stands for one. */
        if (term > node->term && !raft_scene_is_own(node)) {
            leave.step_down = 1 + RAFT_STEP_DOWN_TERM;
        }

        record_leader_step(recording, &leave, role, term);
        return;
    }

    /* After a timeout the trace of the request follows, and sets the role. */
    if (role == RAFT_SCENE_CANDIDATE &&
        read_state(recording, event)->trigger.kind != RAFT_TRIGGER_UNSEEN) {
        return;
    }

    if (role == RAFT_SCENE_CANDIDATE && recording->is_of_servers) {
        const struct raft_reading_state before = state_of(node);
        info->is_pre_voting |= raft_reading_begins_pre_vote(&before, term);
    }

    set_role(recording, event->node, role, term);
}

/* What an event shows of a node, without a trace that says why. */
struct bare_state {
    enum raft_scene_role role;
    raft_term term; /* 0 = not shown */
    bool is_role_known;
    bool is_role_lost; /* the event says that the role has become unknown */
    bool needs_step;
};

/* Decodes an event that reports the node's own role, or that this role is not known. */
static struct bare_state decode_role(struct raft_recording *recording,
                                     const struct raft_shm_event *event)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, event->node);
    const struct raft_recording_info *info = raft_recording_info(recording, event->node);
    enum raft_reading_role read = read_state(recording, event)->role;
    struct bare_state state = {.role = raft_recording_role_of(read),
                               .term = raft_shm_term_of(event),
                               .is_role_known = read != RAFT_READING_UNKNOWN,
                               .is_role_lost = read == RAFT_READING_UNKNOWN};

    bool has_other_term = state.term != 0 && state.term != node->term;
    if (state.role != node->role || has_other_term) {
        state.needs_step = true;
    } else if (state.is_role_lost) {
        state.needs_step = !info->lacks_role;
    } else if (info->lacks_role) {
        /* A role that is known again needs a step only if the node has no traces. */
        state.needs_step = !info->has_traces;
    }

    return state;
}

/* Decodes an event that only names the node's leader. It leaves the role as it is. */
static struct bare_state decode_named_leader(const struct raft_scene_node *node,
                                             const struct raft_shm_event *event)
{
    raft_term term = raft_shm_term_of(event);
    bool has_other_term = term != 0 && term != node->term;

    return (struct bare_state){
        .role = node->role,
        .term = term,
        .is_role_known = event->leader.id != 0 || raft_scene_knows(node, RAFT_KNOWN_ROLE),
        .needs_step = has_other_term && node->role == RAFT_SCENE_FOLLOWER,
    };
}

static void record_bare_state(struct raft_recording *recording, const struct raft_scene_node *node,
                              struct bare_state state)
{
    /* The fact comes first: it may end an earlier step, which must not show this state yet. */
    if (state.needs_step) {
        const struct raft_fact fact = {.kind = RAFT_FACT_ROLE,
                                       .role = state.is_role_known ? state.role : 0,
                                       .node = node->id,
                                       .term = state.is_role_lost ? 0 : state.term};
        raft_steps_add(recording, &fact);
    }

    struct raft_recording_info *info = raft_recording_info(recording, node->id);
    info->was_role_seen |= state.is_role_known;
    info->lacks_role = state.is_role_lost;
    show_whether_role_is_known(recording, node);

    if (state.needs_step) {
        raft_id vote = state.term == node->term ? node->vote : 0;
        raft_recording_set_node(recording, node->id, state.role, state.term, vote);
        raft_steps_mark_end(recording);
    }
}

/* Records the role of a node whose votes are not seen, or a role that becomes unknown or known. */
static void record_bare_role(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, event->node);
    if (!raft_scene_runs(node)) {
        return;
    }

    if (event->type != RAFT_SHM_EVENT_LEADER || is_role_notice(event)) {
        record_bare_state(recording, node, decode_role(recording, event));
        return;
    }

    /* A role that was reported as unknown stays so until it is reported again. */
    if (!raft_recording_info(recording, node->id)->lacks_role) {
        record_bare_state(recording, node, decode_named_leader(node, event));
    }
}

/* Handles the events ROLE and LEADER. */
static void record_state(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, event->node);
    struct raft_recording_info *info = raft_recording_info(recording, event->node);
    bool is_leader_event = event->type == RAFT_SHM_EVENT_LEADER;
    raft_term term = raft_shm_term_of(event);
    uint64_t leader = event->leader.id; /* of the event LEADER; 0 = none */
    bool shows_votes = info->has_traces || raft_scene_knows(node, RAFT_KNOWN_VOTE);

    if (!shows_votes || is_role_notice(event)) {
        record_bare_role(recording, event);
        return;
    }

    info->was_role_seen |= !is_leader_event || leader != 0;
    show_whether_role_is_known(recording, node);
    if (!is_leader_event) {
        record_role(recording, event);
        return;
    }

    raft_recording_set_term(recording, event->node, term);
    if (leader != 0 && raft_scene_runs(node) && node->role != RAFT_SCENE_LEADER) {
        struct raft_reading_state state = state_of(node);
        if (!raft_scene_is_own(node) && raft_reading_apply_lower_term(&state, term)) {
            raft_steps_end_of(recording, node->id);
            show_state(recording, node->id, &state);
        }
        set_role(recording, node->id, raft_recording_role_of(read_state(recording, event)->role),
                 term);
    }
}

/* Stores in the fact how a process has ended. Only an error gets a text. */
static void read_exit(const struct raft_shm_event *event, struct raft_fact *fact)
{
    uint64_t signal = event->process.exit_signal;
    int64_t code = event->process.exit_code;
    fact->process = signal != 0 ? RAFT_FACT_KILLED : RAFT_FACT_DOWN;
    if (raft_shm_is_found_dead(event)) {
        fact->process = RAFT_FACT_FOUND_DOWN;
    }

    /* SIGKILL and SIGTERM are the usual ways to stop a node. */
    bool is_error = signal != 0 ? signal != SIGKILL && signal != SIGTERM : code > 0;
    if (is_error && event->data.down != RAFT_SHM_DOWN_INTENDED) {
        raft_shm_event_text(event, fact->text, sizeof fact->text);
    }
}

/* Makes a step for a change of a process, unless the scene has this role already. */
static void record_process_step(struct raft_recording *recording, const struct raft_fact *fact,
                                enum raft_scene_role role)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, fact->node);
    if (role == node->role) {
        return;
    }

    raft_steps_add(recording, fact);
    raft_recording_set_node(recording, node->id, role, node->term, node->vote);
    raft_steps_mark_end(recording);
}

/* The process of the event only probes the node, so its end is not that of the node. */
static void record_watcher(struct raft_recording *recording, const struct raft_scene_node *node,
                           bool is_up)
{
    if (!is_up || node->role != RAFT_SCENE_DOWN) {
        show_whether_role_is_known(recording, node);
        return;
    }

    raft_recording_info(recording, node->id)->lacks_role = true; /* until a probe shows it */
    show_whether_role_is_known(recording, node);

    const struct raft_fact fact = {.kind = RAFT_FACT_START, .node = node->id, .is_connected = 1};
    record_process_step(recording, &fact, RAFT_SCENE_FOLLOWER);
}

/* Do the first nodes of the cluster start? Without its first event that is not known. */
static bool is_cluster_start(const struct raft_recording *recording)
{
    if (!recording->is_simulated && !recording->is_whole) {
        return false;
    }

    return recording->steps == 0 || raft_steps_are_starts(recording);
}

static void record_start(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, event->node);
    struct raft_fact fact = {
        .kind = RAFT_FACT_PROCESS, .node = node->id, .process = RAFT_FACT_STARTS};

    if (is_cluster_start(recording)) {
        fact.kind = RAFT_FACT_START;
    } else if (node->term > 0) { /* Only a node that has run before has a term. */
        fact.process = RAFT_FACT_RESTARTS;
    }

    /* A simulated restart is one event; the end of the former process has none. */
    if (recording->is_simulated && event->process.is_restart) {
        fact.process = RAFT_FACT_REBOOTS;
    }

    /* The role of a probed node is not known until a probe shows it. */
    raft_recording_info(recording, node->id)->lacks_role = (node->unknown & RAFT_SHM_POLLED) != 0;
    show_whether_role_is_known(recording, node);

    record_process_step(recording, &fact, RAFT_SCENE_FOLLOWER);
}

/* This is sure only for our own nodes, which report their timers. */
static bool sends_heartbeats(const struct raft_scene_node *node)
{
    return node->role == RAFT_SCENE_LEADER && !node->is_frozen && raft_scene_is_own(node);
}

/* Records a start, a pause or the end of a process, if it changes the node's role in the scene. */
static void record_process(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, event->node);
    uint64_t process = event->process.state;
    bool is_up = process == RAFT_SHM_PROCESS_STARTING || process == RAFT_SHM_PROCESS_UP;
    struct raft_fact fact = {
        .kind = RAFT_FACT_PROCESS, .node = node->id, .has_led = sends_heartbeats(node)};

    if (event->data.change == RAFT_SHM_CHANGE_WATCHER) {
        record_watcher(recording, node, is_up);
    } else if (is_up && node->role == RAFT_SCENE_DOWN) {
        record_start(recording, event);
    } else if (is_up && node->role == RAFT_SCENE_PAUSED) {
        /* The scene has lost the role during the pause, but the reading has kept it. */
        fact.process = RAFT_FACT_RESUMES;
        record_process_step(recording, &fact,
                            raft_recording_role_of(read_state(recording, event)->role));
    } else if (process == RAFT_SHM_PROCESS_PAUSED) {
        fact.process = RAFT_FACT_PAUSED;
        record_process_step(recording, &fact, RAFT_SCENE_PAUSED);
    } else if (raft_shm_has_ended(event)) {
        read_exit(event, &fact);
        record_process_step(recording, &fact, RAFT_SCENE_DOWN);
    }
}

void raft_recording_vanished(struct raft_recording *recording, const struct raft_view *view,
                             uint64_t now)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_shm_event found_dead = {
            .type = RAFT_SHM_EVENT_PROCESS,
            .node = view->nodes[i].id,
            .process = {.state = RAFT_SHM_PROCESS_DOWN, .exit_code = -1}};
        const struct raft_scene_node *node = raft_scene_find(&recording->present, found_dead.node);
        if (node != nullptr && node->role != RAFT_SCENE_DOWN &&
            raft_timeline_has_vanished(view, &view->nodes[i])) {
            raft_recording_event(recording, &found_dead, now);
        }
    }
}
