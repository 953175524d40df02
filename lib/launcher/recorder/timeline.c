/* SPDX-License-Identifier: MIT
 *
 * Builds each node's list of spans. A span is a time with one state and one term; term 0 = unknown.
 * raft_timeline_event() reads an event, and
 * raft_timeline_sample() the present state. Events make a leader "stale" in three ways:
 * - another node leads a higher term: add_role().
 * - the nodes show no terms, and another one became leader later: make_others_stale().
 * - an event says that no majority follows it: handle_cluster().
 * Only the last applies to "watched" nodes: they run elsewhere, and may be of different clusters.
 */
#include "recorder/timeline.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "raft/effect.h"
#include "shm/event_fields.h"

static bool is_leader_state(enum raft_timeline_state state)
{
    return state == RAFT_TIMELINE_LEADER || state == RAFT_TIMELINE_STALE;
}

/* Returns the index of this node in the sorted array, or the index where it belongs. */
static uint32_t find_place(const struct raft_timeline *timeline, raft_id id)
{
    uint32_t place = 0;
    while (place < timeline->nodes_count && timeline->nodes[place].id < id) {
        place++;
    }
    return place;
}

static enum raft_timeline_state last_state(const struct raft_timeline_node *node)
{
    return node->count > 0 ? node->spans[node->count - 1].state : RAFT_TIMELINE_UNKNOWN;
}

/* Forgets the node that has been down longest. If none is down, it is the first one. */
static void forget_node(struct raft_timeline *timeline)
{
    struct raft_timeline_node *old = timeline->nodes;
    uint64_t since = timeline->end;
    for (struct raft_timeline_node *n = old; n < timeline->nodes + RAFT_NODES_MAX; n++) {
        if (last_state(n) == RAFT_TIMELINE_DOWN && n->spans[n->count - 1].begin <= since) {
            old = n;
            since = n->spans[n->count - 1].begin;
        }
    }
    timeline->forgotten = MAX(timeline->forgotten, since);
    free(old->spans);
    memmove(old, old + 1, (size_t)(&timeline->nodes[--timeline->nodes_count] - old) * sizeof *old);
}

static struct raft_timeline_node *ensure_node(struct raft_timeline *timeline, raft_id id)
{
    if (raft_timeline_find(timeline, id) != NULL) {
        return &timeline->nodes[find_place(timeline, id)];
    }
    if (timeline->nodes_count == RAFT_NODES_MAX) {
        forget_node(timeline);
    }
    struct raft_timeline_node *node = &timeline->nodes[find_place(timeline, id)];
    size_t later_count = timeline->nodes_count - (size_t)(node - timeline->nodes);
    memmove(node + 1, node, later_count * sizeof *node);
    timeline->nodes_count++;
    *node = (struct raft_timeline_node){.id = id};
    return node;
}

static raft_term last_term(const struct raft_timeline_node *node)
{
    return node->count > 0 ? node->spans[node->count - 1].term : 0;
}

/* Returns the term for a state that is seen without a term: the last one, or 0 for a new leader. */
static raft_term infer_term(const struct raft_timeline_node *node, enum raft_timeline_state state)
{
    bool was_leader = is_leader_state(last_state(node)) ||
                      (last_state(node) == RAFT_TIMELINE_PAUSED && is_leader_state(node->role));
    return is_leader_state(state) && !was_leader ? 0 : last_term(node);
}

static bool is_candidate(const struct raft_timeline_node *node)
{
    return last_state(node) == RAFT_TIMELINE_PRE_VOTE ||
           last_state(node) == RAFT_TIMELINE_CANDIDATE;
}

/* A span of length 0 is replaced by the new one. Only that of a leader that goes down is kept. */
static void add_span(struct raft_timeline_node *node, uint64_t time, enum raft_timeline_state state,
                     raft_term term)
{
    bool has_led = last_state(node) == RAFT_TIMELINE_LEADER && state == RAFT_TIMELINE_DOWN;
    node->is_silent &= state == RAFT_TIMELINE_UNKNOWN || state == RAFT_TIMELINE_PAUSED;
    node->has_term |= term != 0;
    if (node->count > 0 && node->spans[node->count - 1].begin == time && !has_led) {
        node->count--;
    }
    if (node->count > 0 && last_state(node) == state && last_term(node) == term) {
        return;
    }
    if (node->count == RAFT_TIMELINE_SPANS) { /* Forgets the older half. */
        node->count /= 2;
        memmove(node->spans, node->spans + node->count, node->count * sizeof *node->spans);
        node->has_forgotten = true;
    }
    node->spans =
        raft_array_reserve(node->spans, &node->room, node->count + 1, sizeof *node->spans);
    node->spans[node->count++] = (struct raft_timeline_span){
        .begin = time, .state = state, .is_silent = node->is_silent, .term = term};
}

/* For an event SUBSTATE. A candidate that asks for votes stays one, until a new pre-vote. */
static enum raft_timeline_state state_of_substate(const struct raft_timeline_node *node,
                                                  uint64_t role, uint64_t substate)
{
    bool keeps_state = role == RAFT_ROLE_CANDIDATE && substate != RAFT_SUBSTATE_PRE_VOTE &&
                       last_state(node) == RAFT_TIMELINE_CANDIDATE;
    return keeps_state ? RAFT_TIMELINE_CANDIDATE : raft_timeline_role(role, substate);
}

/* Adds a span, but shows a leader as stale or unknown if what is known of it demands that. A leader
 * of a new highest term makes the leaders of lower terms stale. */
static void add_role(struct raft_timeline *timeline, struct raft_timeline_node *node, uint64_t time,
                     enum raft_timeline_state state, raft_term term)
{
    bool leads = state == RAFT_TIMELINE_LEADER;
    bool is_old = term != 0 && term < timeline->term; /* 0: a probe shows no term. */
    if (leads && (is_old || node->lacks_majority)) {
        state = RAFT_TIMELINE_STALE;
    }
    add_span(node, time, leads && node->is_unsure ? RAFT_TIMELINE_UNKNOWN : state, term);
    if (!leads || term <= timeline->term || timeline->is_watched) {
        return;
    }
    timeline->term = term;
    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        struct raft_timeline_node *other = &timeline->nodes[i];
        if (last_state(other) == RAFT_TIMELINE_LEADER && last_term(other) < term) {
            add_span(other, time, RAFT_TIMELINE_STALE, last_term(other));
        }
    }
}

/* Without terms, the node that became leader last makes the others stale. */
static void make_others_stale(struct raft_timeline *timeline, const struct raft_timeline_node *node,
                              uint64_t time)
{
    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        struct raft_timeline_node *other = &timeline->nodes[i];
        if (other->role == RAFT_TIMELINE_LEADER) {
            other->role = RAFT_TIMELINE_STALE;
        }
        if (other != node && last_state(other) == RAFT_TIMELINE_LEADER) {
            add_span(other, time, RAFT_TIMELINE_STALE, last_term(other));
        }
    }
}

/* Undoes make_others_stale() for a node that a majority still names as its leader. */
static void restore_majority_leader(struct raft_timeline *timeline, uint64_t time)
{
    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        struct raft_timeline_node *node = &timeline->nodes[i];
        bool is_outdated = last_state(node) == RAFT_TIMELINE_STALE && last_term(node) == 0 &&
                           !node->lacks_majority;
        uint32_t count = 1; /* itself and its followers */
        for (uint32_t k = 0; k < timeline->nodes_count && is_outdated; k++) {
            const struct raft_timeline_node *other = &timeline->nodes[k];
            if (last_state(other) == RAFT_TIMELINE_FOLLOWER && other->leader == node->id) {
                count++;
            }
        }
        if (is_outdated && count > timeline->nodes_count / 2) {
            add_span(node, time, RAFT_TIMELINE_LEADER, 0);
            make_others_stale(timeline, node, time);
        }
    }
}

/* The node has ended at an unknown time after its last event. */
static void add_unseen_end(struct raft_timeline_node *node, uint64_t time)
{
    if (node->count > 0 && last_state(node) != RAFT_TIMELINE_DOWN) {
        uint64_t begin = node->spans[node->count - 1].begin + 1; /* The last span stays. */
        begin = MAX(begin, node->seen);
        add_span(node, begin < time ? begin : time, RAFT_TIMELINE_UNKNOWN, last_term(node));
        add_span(node, time, RAFT_TIMELINE_DOWN, last_term(node));
    }
}

/* A node that starts is a follower, unless events may be missing or a program restarts. */
static void handle_process(struct raft_timeline *timeline, struct raft_timeline_node *node,
                           const struct raft_shm_event *event, uint64_t time)
{
    uint64_t process = event->process.state;
    enum raft_timeline_state last = last_state(node);
    raft_term term = last_term(node);
    bool runs = process == RAFT_SHM_PROCESS_UP || process == RAFT_SHM_PROCESS_STARTING;
    if (process == RAFT_SHM_PROCESS_PAUSED) {
        if (last != RAFT_TIMELINE_PAUSED) {
            node->role = last;
        }
        add_span(node, time, RAFT_TIMELINE_PAUSED, term);
    } else if (process == RAFT_SHM_PROCESS_UP && last == RAFT_TIMELINE_PAUSED) {
        add_role(timeline, node, time, node->role, term);
    } else if (runs && last == RAFT_TIMELINE_DOWN && timeline->is_inferred) {
        node->is_silent = timeline->is_complete && !node->lacks_role;
        add_span(node, time, RAFT_TIMELINE_UNKNOWN, 0); /* It may have lost its data. */
    } else if (runs && (last == RAFT_TIMELINE_DOWN || node->count == 0)) {
        add_span(node, time,
                 timeline->is_complete && !node->lacks_role ? RAFT_TIMELINE_FOLLOWER
                                                            : RAFT_TIMELINE_UNKNOWN,
                 term);
    } else if (!runs && process != RAFT_SHM_PROCESS_STOPPING) {
        node->lacks_role = false;
        if (raft_shm_is_found_dead(event)) {
            add_unseen_end(node, time);
        }
        add_span(node, time, RAFT_TIMELINE_DOWN, term);
    }
}

/* A node that starts is assumed to be a follower. Changes this assumed role to unknown. */
static void forget_assumed_role(struct raft_timeline_node *node)
{
    if (node->is_silent) {
        node->is_silent = node->spans[node->count - 1].is_silent = false;
    }
    if (last_state(node) == RAFT_TIMELINE_FOLLOWER &&
        (node->count == 1 || node->spans[node->count - 2].state == RAFT_TIMELINE_DOWN)) {
        node->spans[node->count - 1].state = RAFT_TIMELINE_UNKNOWN;
    }
}

struct raft_timeline_node *raft_timeline_set(struct raft_timeline *timeline, raft_id id,
                                             struct raft_timeline_span span)
{
    struct raft_timeline_node *node = ensure_node(timeline, id);
    add_role(timeline, node, span.begin, span.state, span.term);
    return node;
}

/* An event LEADER names the node's leader, or says that its role is lost or known. */
static void handle_leader(struct raft_timeline *timeline, struct raft_timeline_node *node,
                          const struct raft_shm_event *event, uint64_t time)
{
    enum raft_timeline_state state = last_state(node);
    bool lacks_term = event->leader.lacks_term;
    bool reports_role = event->leader.role_news != RAFT_SHM_ROLE_SAME;
    bool loses_role = event->leader.role_news == RAFT_SHM_ROLE_UNKNOWN;
    if (reports_role) {
        node->lacks_role = loses_role;
    }
    if (loses_role) {
        forget_assumed_role(node);
    }
    if (reports_role && state != RAFT_TIMELINE_DOWN && state != RAFT_TIMELINE_PAUSED) {
        state = loses_role ? RAFT_TIMELINE_UNKNOWN
                           : raft_timeline_role(event->leader.role_news - RAFT_SHM_ROLE_BASE,
                                                RAFT_SUBSTATE_VOTING);
    } else if (state == RAFT_TIMELINE_UNKNOWN &&
               (event->leader.id != 0 || (node->is_silent && event->leader.term))) {
        state = event->leader.id == node->id ? RAFT_TIMELINE_LEADER : RAFT_TIMELINE_FOLLOWER;
    }
    if (node->count > 0) {
        add_role(timeline, node, time, state,
                 lacks_term ? infer_term(node, state) : event->leader.term);
    }
}

/* The event reports a change of the voters, or that a leader has lost its majority (STALE), may
 * have lost it (UNSURE), or has one again (FOLLOWED). */
static void handle_cluster(struct raft_timeline *timeline, struct raft_timeline_node *node,
                           const struct raft_shm_event *event, uint64_t time)
{
    uint32_t change = event->data.change;
    timeline->has_voters |= change == RAFT_SHM_CHANGE_VOTERS;
    timeline->has_others |= change == RAFT_SHM_CHANGE_VOTERS && event->voters.has_others;
    if (change != RAFT_SHM_CHANGE_STALE && change != RAFT_SHM_CHANGE_FOLLOWED &&
        change != RAFT_SHM_CHANGE_UNSURE) {
        return;
    }
    bool leads = is_leader_state(last_state(node)) ||
                 (node->is_unsure && last_state(node) == RAFT_TIMELINE_UNKNOWN);
    node->lacks_majority = change == RAFT_SHM_CHANGE_STALE;
    node->is_unsure = change == RAFT_SHM_CHANGE_UNSURE;
    if (change == RAFT_SHM_CHANGE_FOLLOWED && !timeline->is_watched && last_term(node) != 0) {
        timeline->term = last_term(node); /* A higher term may have been that of other voters. */
    }
    if (leads) {
        add_role(timeline, node, time, RAFT_TIMELINE_LEADER, last_term(node));
    }
}

/* Is any node in a state from `first` to `last` of the enum? A paused one counts as it was. */
static bool has_node_in(const struct raft_timeline *timeline, enum raft_timeline_state first,
                        enum raft_timeline_state last)
{
    bool is_found = false;
    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        const struct raft_timeline_node *node = &timeline->nodes[i];
        enum raft_timeline_state state =
            last_state(node) == RAFT_TIMELINE_PAUSED ? node->role : last_state(node);
        is_found |= state >= first && state <= last;
    }
    return is_found;
}

/* Keeps `contested`, the time since which there are candidates, and `won`, the last election. */
static void update_election(struct raft_timeline *timeline, const struct raft_shm_event *event,
                            uint64_t time)
{
    bool is_role = event->type == RAFT_SHM_EVENT_ROLE;
    if (is_role && event->role.to != RAFT_ROLE_FOLLOWER && timeline->contested == 0) {
        timeline->contested = time;
    }
    if (is_role && event->role.to == RAFT_ROLE_LEADER) {
        timeline->won = (struct raft_timeline_election){timeline->contested, time, event->node,
                                                        event->role.term};
        timeline->contested = 0;
    } else if (!has_node_in(timeline, RAFT_TIMELINE_PRE_VOTE, RAFT_TIMELINE_CANDIDATE) &&
               has_node_in(timeline, RAFT_TIMELINE_LEADER, RAFT_TIMELINE_LEADER)) {
        timeline->contested = 0; /* The candidates gave up, and the leader stayed. */
    }
}

struct raft_timeline_election raft_timeline_election(const struct raft_timeline *timeline)
{
    bool goes_on = timeline->contested != 0 &&
                   !has_node_in(timeline, RAFT_TIMELINE_LEADER, RAFT_TIMELINE_LEADER);
    return goes_on ? (struct raft_timeline_election){.begin = timeline->contested} : timeline->won;
}

/* An event ROLE does not tell votes from pre-votes. So a new candidate is_undecided: its span says
 * CANDIDATE, and the next event SUBSTATE may correct that span to PRE_VOTE. */
static void handle_role(struct raft_timeline *timeline, struct raft_timeline_node *node,
                        const struct raft_shm_event *event, uint64_t time)
{
    uint64_t role = event->role.to;
    node->lacks_majority = false;
    node->is_unsure = false;
    node->is_undecided = role == RAFT_ROLE_CANDIDATE && last_state(node) != RAFT_TIMELINE_CANDIDATE;
    add_role(timeline, node, time, raft_timeline_role(role, RAFT_SUBSTATE_VOTING),
             event->role.term);
    if (event->role.lacks_term && role == RAFT_ROLE_LEADER && !timeline->is_watched) {
        make_others_stale(timeline, node, time);
    }
}

/* As the first event of a node, does it show that the node has not run before? */
static bool shows_new_node(const struct raft_shm_event *event)
{
    return event->data.change == RAFT_SHM_CHANGE_EXTENDED ||
           (event->data.change == RAFT_SHM_CHANGE_MEMBER && event->data.member_was == 0) ||
           (event->type == RAFT_SHM_EVENT_PROCESS &&
            event->process.state == RAFT_SHM_PROCESS_STARTING);
}

static void update_spans(struct raft_timeline *timeline, const struct raft_shm_event *event,
                         uint64_t time)
{
    struct raft_timeline_node *node = event->node != 0 ? ensure_node(timeline, event->node) : NULL;
    time = raft_timeline_order(timeline, time);
    if (timeline->begin == 0) {
        timeline->begin = time;
    }
    timeline->end = time;
    timeline->seq = event->seq;
    if (node == NULL) {
        return;
    }
    bool is_watcher = event->data.change == RAFT_SHM_CHANGE_WATCHER; /* of its probing process */
    node->is_new |= node->count == 0 && !is_watcher && shows_new_node(event);
    /* A node that may have run before its first event is unknown up to that event. */
    if (node->count == 0 && !node->is_new && time > timeline->begin &&
        (!timeline->is_complete || (is_watcher && timeline->won.won == 0))) {
        add_span(node, timeline->begin, RAFT_TIMELINE_UNKNOWN, 0);
    }
    if (raft_shm_is_own_act(event)) {
        node->seen = time; /* written by the node */
    }
    timeline->is_watched |= is_watcher || event->data.change == RAFT_SHM_CHANGE_ANEW;
    bool is_all_down = timeline->is_complete && /* Then all may lose their data and terms. */
                       !has_node_in(timeline, RAFT_TIMELINE_UNKNOWN, RAFT_TIMELINE_PAUSED) &&
                       !has_node_in(timeline, RAFT_TIMELINE_PRE_VOTE, RAFT_TIMELINE_LEADER);
    if (timeline->is_watched || is_all_down) {
        timeline->term = 0;
    }
    switch (event->type) {
    case RAFT_SHM_EVENT_CLUSTER:
        handle_cluster(timeline, node, event, time);
        break;
    case RAFT_SHM_EVENT_ROLE:
        handle_role(timeline, node, event, time);
        restore_majority_leader(timeline, time);
        update_election(timeline, event, time);
        break;
    case RAFT_SHM_EVENT_SUBSTATE:
        if (node->is_undecided && last_state(node) == RAFT_TIMELINE_CANDIDATE) {
            node->spans[node->count - 1].state = RAFT_TIMELINE_PRE_VOTE;
        }
        node->is_undecided = false;
        add_role(timeline, node, time,
                 state_of_substate(node, event->substate.role, event->substate.state),
                 is_candidate(node) && last_term(node) > event->substate.term
                     ? last_term(node)
                     : event->substate.term);
        break;
    case RAFT_SHM_EVENT_TRACE: /* The substate that follows may still have the old term. */
        if (event->trace.code == RAFT_TRACE_ELECTION_STARTED && is_candidate(node)) {
            add_span(node, time, RAFT_TIMELINE_CANDIDATE, event->trace.term);
        }
        break;
    case RAFT_SHM_EVENT_LEADER:
        if (event->leader.role_news == RAFT_SHM_ROLE_SAME) {
            node->leader = (raft_id)event->leader.id;
        }
        handle_leader(timeline, node, event, time);
        restore_majority_leader(timeline, time);
        break;
    case RAFT_SHM_EVENT_PROCESS:
        if (!is_watcher) {
            handle_process(timeline, node, event, time);
        } else if (event->process.state != RAFT_SHM_PROCESS_UP) { /* No probes run. */
            add_span(node, time, RAFT_TIMELINE_UNKNOWN, last_term(node));
        }
        update_election(timeline, event, time);
        break;
    default:
        break;
    }
}

void raft_timeline_event(struct raft_timeline *timeline, const struct raft_shm_event *event,
                         uint64_t time)
{
    update_spans(timeline, event, time);
    raft_failovers_event(timeline, event);
}

/* Is it a slot that is reserved for a later member? */
static bool is_spare(const struct raft_view_node *node)
{
    return node->member == 0 && node->process == RAFT_SHM_PROCESS_DOWN;
}

void raft_timeline_sample(struct raft_timeline *timeline, const struct raft_view *view,
                          uint64_t time)
{
    time = raft_timeline_order(timeline, time);
    for (uint32_t i = 0; i < view->nodes_count && view->seq >= timeline->seq; i++) {
        const struct raft_view_node *seen = &view->nodes[i];
        struct raft_timeline_node *node = is_spare(seen) ? NULL : ensure_node(timeline, seen->id);
        if (node != NULL && seen->process == RAFT_SHM_PROCESS_STARTING) {
            forget_assumed_role(node); /* The start itself is recorded from its event. */
        } else if (node != NULL) {
            enum raft_timeline_state state = raft_timeline_state(seen);
            if (state == RAFT_TIMELINE_PAUSED && last_state(node) != RAFT_TIMELINE_PAUSED) {
                node->role = last_state(node);
            }
            add_span(node, time, state,
                     raft_view_knows(seen, RAFT_KNOWN_TERM) ? seen->node.term
                                                            : infer_term(node, state));
        }
    }
    if (timeline->begin == 0) {
        timeline->begin = time;
    }
    timeline->end = time;
}

void raft_timeline_end(struct raft_timeline *timeline, const struct raft_view *view, uint64_t time)
{
    timeline->end = time;
    if (timeline->begin == 0) {
        timeline->begin = time;
    }
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *seen = &view->nodes[i];
        struct raft_timeline_node *node = is_spare(seen) ? NULL : ensure_node(timeline, seen->id);
        if (node != NULL && node->count == 0) {
            add_span(node, timeline->begin, raft_timeline_state(seen),
                     raft_view_knows(seen, RAFT_KNOWN_TERM) ? seen->node.term : 0);
        }
        if (node != NULL && raft_timeline_has_vanished(view, seen)) {
            add_unseen_end(node, time);
        }
        /* A program that has never shown a term or a role is not known to be a follower. */
        bool has_shown_nothing = node != NULL && !raft_view_is_polled(seen) &&
                                 !raft_view_knows(seen, RAFT_KNOWN_ROLE) && !node->has_term;
        for (uint32_t s = 0; has_shown_nothing && s < node->count; s++) {
            node->spans[s].is_silent = false;
            if (node->spans[s].state == RAFT_TIMELINE_FOLLOWER) {
                node->spans[s].state = RAFT_TIMELINE_UNKNOWN;
            }
        }
    }
}
