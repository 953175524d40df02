/* SPDX-License-Identifier: MIT
 *
 * Applies events to a reading. Each take_*() function handles one kind of event.
 *
 * Several nodes may have the role leader. The newest one "takes over", and the others are then
 * "replaced". Terms tell which is the newest, or else the order of their elections. The followers
 * have the last word: a node that is cut off replaces no leader that a majority follows.
 */
#include "view/reading.h"

#include <sys/param.h>

#include "base/text.h"
#include "faults/split.h"
#include "raft/config.h"
#include "raft/effect.h"
#include "shm/event_fields.h"
#include "view/reading_acts.h"

enum raft_reading_role raft_reading_role_of(uint64_t role, uint64_t substate)
{
    if (role == RAFT_ROLE_LEADER) {
        return RAFT_READING_LEADER;
    }
    if (role == RAFT_ROLE_CANDIDATE) {
        return substate == RAFT_SUBSTATE_VOTING ? RAFT_READING_CANDIDATE : RAFT_READING_PRE_VOTE;
    }
    return substate == RAFT_SUBSTATE_INSTALLING_SNAPSHOT ? RAFT_READING_INSTALLING
                                                         : RAFT_READING_FOLLOWER;
}

const struct raft_reading_node *raft_reading_find(const struct raft_reading *reading, raft_id id)
{
    for (uint32_t i = 0; i < reading->nodes_count; i++) {
        if (reading->nodes[i].id == id) {
            return &reading->nodes[i];
        }
    }
    return nullptr;
}

bool raft_reading_has_changed(const struct raft_reading_node *node)
{
    const struct raft_reading_state *now = &node->state;
    const struct raft_reading_state *was = &node->before;
    return now->process != was->process || now->role != was->role || now->term != was->term ||
           now->vote != was->vote || now->leader != was->leader ||
           now->is_frozen != was->is_frozen || raft_reading_leads(now) != raft_reading_leads(was) ||
           now->is_unsure != was->is_unsure;
}

bool raft_reading_begins_campaign(const struct raft_reading_node *node)
{
    return raft_reading_is_candidate(&node->state) && !raft_reading_is_candidate(&node->before);
}

bool raft_reading_has_new_role(const struct raft_reading_node *node)
{
    const struct raft_reading_state *now = &node->state;
    const struct raft_reading_state *was = &node->before;
    if (now->role == RAFT_READING_UNKNOWN || was->role == RAFT_READING_UNKNOWN) {
        return false;
    }

    return raft_reading_is_candidate(now) != raft_reading_is_candidate(was) ||
           (now->role == RAFT_READING_LEADER) != (was->role == RAFT_READING_LEADER);
}

bool raft_reading_is_starting(const struct raft_reading_node *node)
{
    return !node->has_shown_role &&
           (node->state.process == RAFT_SHM_PROCESS_STARTING || node->lacks_role);
}

bool raft_reading_runs(const struct raft_reading_state *state)
{
    return state->process != RAFT_SHM_PROCESS_DOWN && state->process != RAFT_SHM_PROCESS_PAUSED;
}

bool raft_reading_is_candidate(const struct raft_reading_state *state)
{
    return state->role == RAFT_READING_PRE_VOTE || state->role == RAFT_READING_CANDIDATE;
}

bool raft_reading_leads(const struct raft_reading_state *state)
{
    return raft_reading_runs(state) && state->role == RAFT_READING_LEADER && !state->is_replaced &&
           !state->lacks_majority && !state->is_unsure;
}

bool raft_reading_reach(const struct raft_reading *reading, const struct raft_reading_node *node,
                        struct raft_reach *reach)
{
    reach->members = node->members.count > 0 ? node->members : reading->members;
    reach->able = 0;
    reach->cuts = reading->cuts;
    if (reach->members.count == 0) { /* All nodes that were seen vote. A list has room for all. */
        for (uint32_t i = 0; i < reading->nodes_count; i++) {
            (void)raft_config_set(&reach->members, reading->nodes[i].id, RAFT_MEMBER_VOTER);
        }
        for (uint32_t i = 0; i < RAFT_NODES_MAX && reading->cuts.ids[i] != 0; i++) {
            (void)raft_config_set(&reach->members, reading->cuts.ids[i], RAFT_MEMBER_VOTER);
        }
    }

    return !node->has_other_voters && !reading->lacks_votes;
}

bool raft_reading_is_cut_off(const struct raft_reading *reading,
                             const struct raft_reading_node *node)
{
    struct raft_reach reach;
    bool is_known = raft_reading_reach(reading, node, &reach);
    reach.able = UINT64_MAX;
    return is_known && !raft_reach_has_majority(&reach, node->id);
}

/* In a full reading, a new node takes the place of one that has left, or else of the first one. */
static struct raft_reading_node *ensure_node(struct raft_reading *reading, raft_id id)
{
    const struct raft_reading_node *known = raft_reading_find(reading, id);
    if (known != nullptr) {
        return &reading->nodes[known - reading->nodes];
    }

    uint32_t place = reading->nodes_count < RAFT_NODES_MAX ? reading->nodes_count++ : 0;
    for (uint32_t i = 0; i < RAFT_NODES_MAX && reading->nodes[place].id != 0; i++) {
        if (reading->nodes[i].state.process == RAFT_SHM_PROCESS_DOWN &&
            raft_config_flags(&reading->members, reading->nodes[i].id) == 0) {
            place = i;
            break;
        }
    }

    reading->nodes[place] = (struct raft_reading_node){.id = id};
    return &reading->nodes[place];
}

/* Sets a role that an event has shown. So the node runs, whatever was known of its process. */
static void set_role(struct raft_reading_node *node, enum raft_reading_role role, raft_term term)
{
    struct raft_reading_state *state = &node->state;
    if (!raft_reading_runs(state) || state->process == RAFT_SHM_PROCESS_NONE) {
        state->process = RAFT_SHM_PROCESS_UP;
    }

    if (role != state->role) {
        state->is_replaced = false;
    }

    state->role = role;
    state->is_silent = false;
    node->is_assumed = false;
    node->has_shown_role = true;
    state->term = term;
}

/* -- split votes --------------------------------------------------------------------------------*/

bool raft_reading_is_split(const struct raft_reading_tally *tally)
{
    if (tally->candidates < 2) {
        return false;
    }

    /* Refusals or missing voters explain such a term, and not the rivals. */
    if (tally->given + tally->open < tally->quorum) {
        return false;
    }

    return tally->most + tally->open < tally->quorum;
}

uint64_t raft_reading_count_lost_terms(raft_term first, raft_term last, bool last_has_leader)
{
    if (last <= first) {
        return 0;
    }
    return last_has_leader ? last - first - 1 : last - first;
}

/* -- which leader counts ------------------------------------------------------------------------*/

/* Do the nodes that name this leader, or have voted for it, make a majority with it? */
static bool is_followed(const struct raft_reading *reading, const struct raft_reading_node *leader)
{
    struct raft_reach reach;
    bool is_known = raft_reading_reach(reading, leader, &reach);
    raft_reach_enable(&reach, leader->id);

    for (uint32_t i = 0; i < reading->nodes_count; i++) {
        const struct raft_reading_state *other = &reading->nodes[i].state;
        bool has_chosen = other->leader == leader->id ||
                          (other->vote == leader->id && other->vote_term == leader->state.term);
        if (raft_reading_runs(other) && other->role == RAFT_READING_FOLLOWER && has_chosen) {
            raft_reach_enable(&reach, reading->nodes[i].id);
        }
    }

    return is_known && raft_reach_has_majority(&reach, leader->id);
}

static void take_over(struct raft_reading *reading, const struct raft_reading_node *leader)
{
    for (uint32_t i = 0; i < reading->nodes_count; i++) {
        struct raft_reading_node *node = &reading->nodes[i];
        node->state.is_replaced = node != leader && node->state.role == RAFT_READING_LEADER;
    }

    if (leader->state.term > reading->term) {
        reading->term = leader->state.term;
    }
}

static bool has_followed_rival(const struct raft_reading *reading,
                               const struct raft_reading_node *leader)
{
    for (uint32_t i = 0; i < reading->nodes_count; i++) {
        const struct raft_reading_node *other = &reading->nodes[i];
        if (other != leader && raft_reading_leads(&other->state) && is_followed(reading, other)) {
            return true;
        }
    }
    return false;
}

/* Compares a node that an event has shown as a leader with the leaders before it. */
static void judge_claim(struct raft_reading *reading, struct raft_reading_node *node,
                        bool is_elected_without_term)
{
    struct raft_reading_state *state = &node->state;
    if (state->role != RAFT_READING_LEADER || state->is_replaced || reading->is_connected) {
        return;
    }

    /* A leader of an older term is replaced from the start. So is a newer one that is cut off while
     * a majority follows its rival. */
    bool is_older = state->term != 0 && state->term < reading->term;
    bool is_newer = state->term > reading->term || is_elected_without_term;
    if (is_older ||
        (is_newer && raft_reading_is_cut_off(reading, node) && has_followed_rival(reading, node))) {
        state->is_replaced = true;
    } else if (is_newer) {
        take_over(reading, node);
    }
}

/* A replaced leader takes over if a majority follows it, unless its term is known to be over. */
static void restore_followed_leader(struct raft_reading *reading)
{
    for (uint32_t i = 0; i < reading->nodes_count; i++) {
        const struct raft_reading_node *node = &reading->nodes[i];
        const struct raft_reading_state *state = &node->state;
        bool may_be_newest = state->term == 0 || state->term > reading->term;
        if (state->is_replaced && may_be_newest && raft_reading_runs(state) &&
            !state->lacks_majority && is_followed(reading, node)) {
            take_over(reading, node);
        }
    }
}

/* In an application, the running node that has last begun to lead replaces the others. A probe that
 * fails for a moment changes nothing about that order. */
static void order_claims(struct raft_reading *reading, uint64_t seq)
{
    uint64_t newest = 0;
    for (uint32_t i = 0; i < reading->nodes_count; i++) {
        struct raft_reading_node *node = &reading->nodes[i];
        if (node->state.role == RAFT_READING_LEADER && node->claimed_seq == 0) {
            node->claimed_seq = seq;
        }

        bool may_lead =
            node->state.role == RAFT_READING_LEADER || node->state.role == RAFT_READING_UNKNOWN;
        if (!may_lead || node->state.process == RAFT_SHM_PROCESS_DOWN) {
            node->claimed_seq = 0;
        }

        if (raft_reading_runs(&node->state)) {
            newest = MAX(newest, node->claimed_seq);
        }
    }

    for (uint32_t i = 0; i < reading->nodes_count; i++) {
        struct raft_reading_node *node = &reading->nodes[i];
        node->state.needs_no_votes = node->state.role == RAFT_READING_LEADER;
        node->state.is_replaced = node->state.needs_no_votes && node->claimed_seq < newest;
    }
}

/* -- events -------------------------------------------------------------------------------------*/

/* An event ROLE does not tell votes from pre-votes. The next event SUBSTATE may correct it. */
static void take_role(struct raft_reading_node *node, const struct raft_shm_event *event)
{
    struct raft_reading_state *state = &node->state;
    node->is_undecided =
        event->role.to == RAFT_ROLE_CANDIDATE && state->role != RAFT_READING_CANDIDATE;

    state->is_replaced = false;
    state->lacks_majority = false;
    state->is_unsure = false;
    state->step_down = 0;
    set_role(node, raft_reading_role_of(event->role.to, RAFT_SUBSTATE_VOTING), event->role.term);
}

/* A candidate that asks for votes stays one until a new pre-vote. Its substate may still have the
 * term from before its election. */
static void take_substate(struct raft_reading_node *node, const struct raft_shm_event *event)
{
    struct raft_reading_state *state = &node->state;
    if (node->is_undecided && state->role == RAFT_READING_CANDIDATE) {
        state->role = node->before.role = RAFT_READING_PRE_VOTE;
        node->is_corrected = true;
    }

    node->is_undecided = false;

    enum raft_reading_role role = raft_reading_role_of(event->substate.role, event->substate.state);
    if (role == RAFT_READING_PRE_VOTE && state->role == RAFT_READING_CANDIDATE &&
        event->substate.state != RAFT_SUBSTATE_PRE_VOTE) {
        role = RAFT_READING_CANDIDATE;
    }

    bool has_old_term = raft_reading_is_candidate(state) && state->term > event->substate.term;
    set_role(node, role, has_old_term ? state->term : event->substate.term);
}

/* A probe has shown no role. So the node was not known to be a follower since its start either. */
static void lose_role(struct raft_reading_node *node)
{
    if (node->is_assumed || node->state.is_silent) {
        node->before.role = RAFT_READING_UNKNOWN;
        node->before.is_silent = false;
        node->is_corrected = true;
    }

    node->is_assumed = false;
    node->state.is_silent = false;
    if (raft_reading_runs(&node->state)) {
        node->state.role = RAFT_READING_UNKNOWN;
    }
}

/* Returns the role that a node of unknown role shows by naming its leader; UNKNOWN = none. */
static enum raft_reading_role infer_role(const struct raft_reading_node *node,
                                         const struct raft_shm_event *event)
{
    const struct raft_reading_state *state = &node->state;
    if (state->role != RAFT_READING_UNKNOWN) {
        return RAFT_READING_UNKNOWN;
    }

    if (state->leader != 0) {
        return state->leader == node->id ? RAFT_READING_LEADER : RAFT_READING_FOLLOWER;
    }

    /* A restarted program is known not to lead, so it is a follower once it shows a term. */
    return state->is_silent && event->leader.term != 0 ? RAFT_READING_FOLLOWER
                                                       : RAFT_READING_UNKNOWN;
}

/* An event LEADER names the node's leader, or says that its role is lost or known again. */
static void take_leader(struct raft_reading_node *node, const struct raft_shm_event *event)
{
    struct raft_reading_state *state = &node->state;
    uint64_t news = event->leader.role_news;
    enum raft_reading_role role = RAFT_READING_UNKNOWN; /* that the event shows */

    if (news == RAFT_SHM_ROLE_SAME) {
        state->leader = (raft_id)event->leader.id;
        role = infer_role(node, event);
    } else if (news == RAFT_SHM_ROLE_UNKNOWN) {
        node->lacks_role = true;
        lose_role(node);
    } else {
        node->lacks_role = false;
        role = raft_reading_role_of(news - RAFT_SHM_ROLE_BASE, RAFT_SUBSTATE_VOTING);
    }

    raft_term term = event->leader.lacks_term ? state->term : event->leader.term;
    if (event->leader.lacks_term && role == RAFT_READING_LEADER && state->role != role) {
        term = 0; /* A new leader has another term than before. */
    }

    if (role != RAFT_READING_UNKNOWN && raft_reading_runs(state)) {
        set_role(node, role, term);
    } else {
        state->term = term;
    }
}

/* A program or server has no trace for a change of members, so the list of its election would
 * outlast that change. The supervisor's list stays current. */
static bool shows_members(const struct raft_reading *reading, uint64_t code)
{
    if (code == RAFT_TRACE_WON) {
        return !reading->is_inferred || reading->members.count == 0;
    }
    return code == RAFT_TRACE_CONFIG_ADOPTED || code == RAFT_TRACE_CONFIG_DROPPED;
}

/* Do faults or absent nodes keep this node from a majority? */
static bool is_without_majority(const struct raft_reading *reading,
                                const struct raft_reading_node *node)
{
    struct raft_reach reach;
    if (!raft_reading_reach(reading, node, &reach)) {
        return false;
    }

    for (uint32_t i = 0; i < reach.members.count; i++) {
        const struct raft_reading_node *member =
            raft_reading_find(reading, reach.members.members[i].id);
        if (member == nullptr || raft_reading_runs(&member->state)) {
            raft_reach_enable(&reach, reach.members.members[i].id);
        }
    }
    return !raft_reach_has_majority(&reach, node->id);
}

/* A leader that was stopped has heard no majority, but the others may have answered all the time.
 */
static uint32_t find_step_down(const struct raft_reading *reading,
                               const struct raft_reading_node *node, uint32_t reported)
{
    if (reported != RAFT_STEP_DOWN_QUORUM || !node->state.was_stopped) {
        return reported;
    }
    return is_without_majority(reading, node) ? reported : RAFT_READING_OWN_TIME;
}

/* A trace comes before the event that shows the new term. Substates in between have the old one. */
static void take_trace(const struct raft_reading *reading, struct raft_reading_node *node,
                       const struct raft_shm_event *event)
{
    struct raft_reading_state *state = &node->state;
    uint64_t code = event->trace.code;
    if (code == RAFT_TRACE_WON) {
        state->was_stopped = false;
    }

    if (code == RAFT_TRACE_ELECTION_STARTED && raft_reading_is_candidate(state)) {
        struct raft_reading_state after = *state;
        (void)raft_reading_apply_act(&after, event); /* This trace is always an act. */
        set_role(node, after.role, after.term);
        state->vote = after.vote;
        state->vote_term = after.vote_term;
    } else if (code == RAFT_TRACE_TERM_SEEN) {
        state->traced_term = event->trace.term;
    } else if (code == RAFT_TRACE_VOTE_GRANTED && !event->trace.is_pre) {
        state->traced_term = event->trace.term;
        state->vote = (raft_id)event->trace.peer;
        state->vote_term = event->trace.term;
    } else if (code == RAFT_TRACE_STEPPED_DOWN) {
        state->step_down = 1 + find_step_down(reading, node, (uint32_t)event->trace.step_down);
    } else if (shows_members(reading, code)) {
        node->members = raft_shm_members_of(event);
    }
}

/* A node that starts is a follower, unless events may be missing or a program restarts. */
static void take_start(const struct raft_reading *reading, struct raft_reading_node *node)
{
    struct raft_reading_state *state = &node->state;
    bool is_no_leader = reading->is_complete && !node->lacks_role;
    if (reading->is_inferred && state->process == RAFT_SHM_PROCESS_DOWN) {
        state->is_silent = is_no_leader;
        state->term = 0; /* It may have lost its data. */
    } else if (is_no_leader && state->role == RAFT_READING_UNKNOWN) {
        state->role = RAFT_READING_FOLLOWER;
        node->is_assumed = true;
    }
}

static void take_process(const struct raft_reading *reading, struct raft_reading_node *node,
                         const struct raft_shm_event *event)
{
    struct raft_reading_state *state = &node->state;
    enum raft_shm_process process = (enum raft_shm_process)event->process.state;
    bool starts = process == RAFT_SHM_PROCESS_UP || process == RAFT_SHM_PROCESS_STARTING;

    if (event->data.change == RAFT_SHM_CHANGE_WATCHER) { /* The process only probes the node. */
        if (process != RAFT_SHM_PROCESS_UP) {
            state->role = RAFT_READING_UNKNOWN;
        }
        return;
    }

    if (raft_shm_has_ended(event)) {
        *state = (struct raft_reading_state){
            .process = RAFT_SHM_PROCESS_DOWN, .term = state->term, .is_frozen = state->is_frozen};
        node->lacks_role = node->has_shown_role = node->is_assumed = node->is_undecided = false;
        return;
    }

    if (starts &&
        (state->process == RAFT_SHM_PROCESS_DOWN || state->process == RAFT_SHM_PROCESS_NONE)) {
        take_start(reading, node);
    }

    if (process != RAFT_SHM_PROCESS_STOPPING || raft_reading_runs(state)) {
        state->process = process;
    }
    state->was_stopped |= process == RAFT_SHM_PROCESS_PAUSED;
}

/* The event says that a leader has lost its majority, may have lost it, or has one again. */
static void take_majority(struct raft_reading *reading, struct raft_reading_state *state,
                          uint32_t change)
{
    state->lacks_majority = change == RAFT_SHM_CHANGE_STALE;
    state->is_unsure = change == RAFT_SHM_CHANGE_UNSURE;
    if (change == RAFT_SHM_CHANGE_FOLLOWED) {
        state->is_replaced = false;
        if (state->term != 0) {
            reading->term = state->term; /* A higher term may have been that of other voters. */
        }
    }
}

static void take_cluster(struct raft_reading *reading, struct raft_reading_node *node,
                         const struct raft_shm_event *event)
{
    uint32_t change = event->data.change;
    if (change == RAFT_SHM_CHANGE_VOTERS) {
        node->members = raft_shm_members_of(event);
        node->has_other_voters = event->voters.has_others;
    } else if (change == RAFT_SHM_CHANGE_MEMBER && reading->members.count > 0) {
        (void)raft_config_set(&reading->members, node->id, event->data.member_now); /* All fit. */
    } else if (change == RAFT_SHM_CHANGE_STALE || change == RAFT_SHM_CHANGE_UNSURE ||
               change == RAFT_SHM_CHANGE_FOLLOWED) {
        take_majority(reading, &node->state, change);
    } else if (change == RAFT_SHM_CHANGE_NEEDS) {
        node->lack = (struct raft_lack){.kind = (enum raft_shm_lack)event->needs.lack};
        raft_text_format(node->lack.need, sizeof node->lack.need, "%s", event->data.kind);
    } else if (change == RAFT_SHM_CHANGE_LEADS_TOO) {
        node->state.is_unsure = false;
    } else if (change == RAFT_SHM_CHANGE_ANEW) {
        reading->term = 0; /* The leaders of a new Raft group replace those of any term. */
    }
}

void raft_reading_note_freeze(struct raft_reading *reading, raft_id id)
{
    ensure_node(reading, id)->state.was_stopped = true;
}

/* A freeze of the whole cluster stops its clock, so it keeps no node from its work. But `step` can
 * then end a node's timer while its messages wait. */
static void take_freeze(struct raft_reading *reading, const struct raft_shm_event *event)
{
    bool is_of_all = event->freeze.slots == 0;
    for (uint32_t i = 0; i < reading->nodes_count; i++) {
        struct raft_reading_node *node = &reading->nodes[i];
        bool is_named = !is_of_all && raft_sides_has(&event->data.nodes, node->id);
        if (event->freeze.state == RAFT_SHM_FROZEN && (is_named || is_of_all)) {
            node->state.was_stopped = true;
        }

        if (event->freeze.state == RAFT_SHM_FROZEN && is_named) {
            node->state.is_frozen = true;
        } else if (event->freeze.state == RAFT_SHM_THAWED && (is_named || is_of_all)) {
            node->state.is_frozen = false;
        }
    }
}

static void take_suspend(struct raft_reading *reading, const struct raft_shm_event *event)
{
    if (event->suspend.id == reading->suspends.last_id) {
        return;
    }

    raft_time woken = raft_reading_waking_time(reading, event->time);
    reading->suspends.last_id = event->suspend.id;
    reading->suspends.last_us = MIN(event->suspend.cluster_us, woken);
    reading->suspends.last_at = woken - reading->suspends.last_us;
    reading->suspends.total_us += reading->suspends.last_us;
}

raft_time raft_reading_waking_time(const struct raft_reading *reading, raft_time time)
{
    time -= MIN(time, reading->suspends.total_us - reading->suspends.last_us);
    if (time <= reading->suspends.last_at) {
        return time;
    }
    return time - MIN(time - reading->suspends.last_at, reading->suspends.last_us);
}

static void take_node_event(struct raft_reading *reading, struct raft_reading_node *node,
                            const struct raft_shm_event *event)
{
    raft_reading_apply_trigger(&node->state, event);

    switch (event->type) {
    case RAFT_SHM_EVENT_ROLE:
        take_role(node, event);
        break;
    case RAFT_SHM_EVENT_SUBSTATE:
        take_substate(node, event);
        break;
    case RAFT_SHM_EVENT_LEADER:
        take_leader(node, event);
        break;
    case RAFT_SHM_EVENT_TRACE:
        take_trace(reading, node, event);
        break;
    case RAFT_SHM_EVENT_PROCESS:
        take_process(reading, node, event);
        break;
    case RAFT_SHM_EVENT_CLUSTER:
        take_cluster(reading, node, event);
        break;
    default:
        return;
    }

    if (reading->lacks_votes) {
        order_claims(reading, event->seq);
        return;
    }

    judge_claim(reading, node, event->type == RAFT_SHM_EVENT_ROLE && event->role.lacks_term);
    restore_followed_leader(reading);
}

/* Begins a step of the reading: the present states become those before it. */
static void keep_states(struct raft_reading *reading)
{
    bool is_all_down = reading->is_complete;
    for (uint32_t i = 0; i < reading->nodes_count; i++) {
        struct raft_reading_node *node = &reading->nodes[i];
        node->before = node->state;
        node->is_corrected = false;
        is_all_down &= node->state.process == RAFT_SHM_PROCESS_DOWN;
    }

    if (is_all_down) {
        reading->term = 0; /* All may lose their data and terms. */
    }
}

/* No node runs, and the terms and members of the restored data may be any. */
static void take_restore(struct raft_reading *reading, const struct raft_shm_event *event)
{
    reading->members = raft_shm_members_of(event);
    reading->term = 0;
    reading->restored = event->seq;

    for (uint32_t i = 0; i < reading->nodes_count; i++) {
        struct raft_reading_node *node = &reading->nodes[i];
        *node = (struct raft_reading_node){
            .id = node->id, .state.process = RAFT_SHM_PROCESS_DOWN, .before = node->before};
    }
}

void raft_reading_event(struct raft_reading *reading, const struct raft_shm_event *event)
{
    uint32_t change = event->data.change;
    keep_states(reading);

    reading->is_connected |= change == RAFT_SHM_CHANGE_WATCHER;
    reading->lacks_votes |= change == RAFT_SHM_CHANGE_NEEDS;

    /* The links of a replaced fault do not work before the next one is made. */
    if ((event->type == RAFT_SHM_EVENT_FAULT && change != RAFT_SHM_CHANGE_REPLACED) ||
        change == RAFT_SHM_CHANGE_EXTENDED) {
        raft_cuts_of_event(event, &reading->cuts);
    } else if (event->type == RAFT_SHM_EVENT_FREEZE) {
        take_freeze(reading, event);
    } else if (raft_shm_is_freezing_hit(event)) {
        for (uint32_t i = 0; i < reading->nodes_count; i++) {
            reading->nodes[i].state.was_stopped = true;
        }
    } else if (change == RAFT_SHM_CHANGE_SUSPENDED) {
        take_suspend(reading, event);
    } else if (change == RAFT_SHM_CHANGE_BEGUN) {
        reading->members = raft_shm_members_of(event);
    } else if (change == RAFT_SHM_CHANGE_RESTORED) {
        take_restore(reading, event);
    }

    if (event->node != 0) {
        take_node_event(reading, ensure_node(reading, event->node), event);
    }
}

/* -- views --------------------------------------------------------------------------------------*/

void raft_reading_begin(struct raft_reading *reading, const struct raft_view *view)
{
    reading->is_complete = true;
    reading->is_inferred = !raft_view_can(view, RAFT_CAN_REPORT);
    reading->is_connected = raft_view_is_connected(view);
    reading->lacks_votes = !raft_view_has_votes(view);
    reading->election_timeout = view->cluster.election_timeout;
}

void raft_reading_gap(struct raft_reading *reading)
{
    keep_states(reading);
    reading->is_complete = false;
    reading->term = 0;
    reading->members.count = 0;
    reading->cuts = (struct raft_cuts){.ids = {0}};

    for (uint32_t i = 0; i < reading->nodes_count; i++) {
        struct raft_reading_node *node = &reading->nodes[i];
        *node = (struct raft_reading_node){.id = node->id, .before = node->before};
    }
}

struct raft_reading_state raft_reading_state_of(const struct raft_view_node *seen)
{
    const struct raft_shm_node *record = &seen->node;
    struct raft_reading_state state = {.process = seen->process};
    if (raft_view_knows(seen, RAFT_KNOWN_TERM)) {
        state.term = record->term;
    }

    if (seen->is_silent) {
        state.process = RAFT_SHM_PROCESS_NONE;
    } else if (raft_view_is_down(seen) || seen->process == RAFT_SHM_PROCESS_NONE) {
        state.process = RAFT_SHM_PROCESS_DOWN;
    } else if (raft_view_knows(seen, RAFT_KNOWN_ROLE)) {
        bool has_substate = raft_view_knows(seen, RAFT_KNOWN_SUBSTATE);
        state.role = raft_reading_role_of(record->role,
                                          has_substate ? record->substate : RAFT_SUBSTATE_VOTING);
        state.leader = record->leader;
    }

    if (seen->stale_leader && state.role != RAFT_READING_UNKNOWN) {
        state.role = RAFT_READING_LEADER;
        state.lacks_majority = true;
    }
    return state;
}

/* Gives a node of unknown role its state in the view. */
static void fill_node(struct raft_reading *reading, const struct raft_view *view,
                      const struct raft_view_node *seen)
{
    struct raft_reading_node *node = ensure_node(reading, seen->id);
    if (node->state.role != RAFT_READING_UNKNOWN) {
        return;
    }

    node->state = raft_reading_state_of(seen);
    if (!raft_view_is_current(seen)) {
        node->state.role = RAFT_READING_UNKNOWN;
    }

    node->state.is_frozen = seen->frozen && !view->frozen;
    node->lack = seen->lack;
    /* Only a probed server reports when it is followed again. For the others the terms decide. */
    node->state.lacks_majority &= raft_view_is_polled(seen);

    node->has_shown_role = node->state.role != RAFT_READING_UNKNOWN;
    judge_claim(reading, node, false);
}

void raft_reading_resume(struct raft_reading *reading, const struct raft_view *view,
                         const struct raft_cuts *cuts)
{
    keep_states(reading);
    reading->is_complete = true;
    reading->members = view->config;
    reading->cuts = *cuts;

    for (uint32_t i = 0; i < reading->nodes_count; i++) {
        if (raft_view_find(view, reading->nodes[i].id) == nullptr) { /* It was removed. */
            reading->nodes[i].state = (struct raft_reading_state){.process = RAFT_SHM_PROCESS_DOWN};
        }
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_reading_node *node = raft_reading_find(reading, view->nodes[i].id);
        if (node == nullptr || raft_reading_runs(&node->state)) {
            fill_node(reading, view, &view->nodes[i]);
        }
    }
}

void raft_reading_sample(struct raft_reading *reading, const struct raft_view *view)
{
    reading->election_timeout = view->cluster.election_timeout;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *seen = &view->nodes[i];
        const struct raft_reading_node *node = raft_reading_find(reading, seen->id);
        bool runs = raft_view_is_up(seen) && (node == nullptr || raft_reading_runs(&node->state));
        if (runs && raft_view_knows(seen, RAFT_KNOWN_ROLE)) {
            fill_node(reading, view, seen);
        }
    }
}
