/* SPDX-License-Identifier: MIT */
/* Finds since when the leader has been stable, from a reading and from views. */
#include "view/stability.h"

#include "shm/event_fields.h"

/* Has this event made a fault, or stopped a node? A freeze of the whole cluster is no fault: it
 * stops the clock. */
static bool is_fault(const struct raft_shm_event *event)
{
    if (event->type == RAFT_SHM_EVENT_FAULT) {
        return event->fault.is_made;
    }

    if (event->type == RAFT_SHM_EVENT_FREEZE) {
        return event->freeze.state == RAFT_SHM_FROZEN && event->freeze.slots != 0;
    }

    if (event->type == RAFT_SHM_EVENT_PROCESS && event->data.change != RAFT_SHM_CHANGE_WATCHER) {
        return raft_shm_has_ended(event) || event->process.state == RAFT_SHM_PROCESS_PAUSED;
    }

    return false;
}

/* Has the node become the leader with this event, or is it only seen as one for the first time? */
static bool is_elected(const struct raft_reading_node *node, const struct raft_shm_event *event)
{
    /* The first probe of a server that already leads reports the same role twice. */
    return event->type == RAFT_SHM_EVENT_ROLE && event->role.from != event->role.to &&
           node->state.role == RAFT_READING_LEADER;
}

/* Notes the leader that the node of an event has shown. Its election may be missing: that event was
 * overwritten, or a server led at its first probe. */
static void note_leader(struct raft_tenure *reported, const struct raft_reading_node *node,
                        const struct raft_shm_event *event)
{
    const struct raft_reading_state *state = &node->state;
    struct raft_tenure shown = {node->id, state->term, event->time, .may_be_older = true};

    if (is_elected(node, event)) {
        shown.may_be_older = false;
        *reported = shown;
        return;
    }

    if (state->role == RAFT_READING_LEADER) {
        /* Without terms, only the change of its role shows a new leader. */
        bool is_new = state->term == 0 && node->before.role != RAFT_READING_LEADER;
        if (is_new || state->term > reported->term) {
            *reported = shown;
        }
        return;
    }

    /* A follower keeps the name of its old leader for a moment after its term has risen. */
    bool names_new_leader = state->leader != 0 && state->leader != node->before.leader;
    if (names_new_leader && state->term > reported->term) {
        shown.id = state->leader;
        *reported = shown;
    }
}

/* Begins the time again if this event has ended a break of the reported leader. */
static void note_break(struct raft_stability *stability, const struct raft_reading *reading,
                       const struct raft_shm_event *event)
{
    struct raft_tenure *reported = &stability->reported;
    const struct raft_reading_node *leader = raft_reading_find(reading, reported->id);
    if (leader == nullptr) {
        return;
    }

    /* It did not lead during a pause. The event UP may come after the first probe, so it does not
     * show when the role began. */
    if (event->type == RAFT_SHM_EVENT_PROCESS && event->node == leader->id) {
        reported->since = event->time;
        reported->may_be_older &= event->process.state == RAFT_SHM_PROCESS_UP;
    }

    if (event->type == RAFT_SHM_EVENT_FAULT) {
        if (stability->is_reported_cut_off) {
            reported->since = event->time;
            reported->may_be_older = false;
        }
        stability->is_reported_cut_off = raft_reading_is_cut_off(reading, leader);
    }
}

void raft_stability_event(struct raft_stability *stability, const struct raft_reading *reading,
                          const struct raft_shm_event *event)
{
    if (is_fault(event)) {
        stability->fault_at = event->time;
    }

    const struct raft_reading_node *node = raft_reading_find(reading, event->node);
    if (node != nullptr) {
        raft_id former = stability->reported.id;
        note_leader(&stability->reported, node, event);
        if (stability->reported.id != former) {
            stability->is_reported_cut_off = false;
        }
    }

    note_break(stability, reading, event);
}

static bool reaches_majority(const struct raft_view *view, raft_id id)
{
    /* Voters that are no nodes of the cluster may run, so then only cuts tell. */
    if (!raft_view_knows_voters(view)) {
        return view->faults.used == 0 || !raft_view_is_cut_off(view, id);
    }

    struct raft_reach reach;
    raft_view_reach(view, &reach);
    return raft_reach_has_majority(&reach, id);
}

/* Returns the leader of the view if it can be stable, else nullptr. */
static const struct raft_view_node *find_working_leader(const struct raft_view *view)
{
    const struct raft_view_node *leader = raft_view_find(view, view->leader);

    /* The view of a simulator also names a paused leader. */
    if (leader == nullptr || leader->process == RAFT_SHM_PROCESS_PAUSED) {
        return nullptr;
    }

    /* The view keeps a leader for an election timeout after its last contact with a majority. */
    if (!reaches_majority(view, leader->id)) {
        return nullptr;
    }

    return leader;
}

void raft_stability_view(struct raft_stability *stability, const struct raft_view *view)
{
    const struct raft_tenure *reported = &stability->reported;
    struct raft_tenure *present = &stability->present;
    bool is_first_view = !stability->has_view;
    stability->has_view = true;

    const struct raft_view_node *leader = find_working_leader(view);
    struct raft_tenure seen = {.since = view->now, .may_be_older = is_first_view};
    if (leader != nullptr) {
        seen.id = leader->id;
        seen.term = leader->node.term;
    }

    /* Events know the time better, unless a view has shown a later break. */
    bool is_reported = seen.id != 0 && reported->id == seen.id && reported->term == seen.term;
    if (is_reported && reported->since >= present->since && reported->since <= view->now) {
        *present = *reported;
        return;
    }

    if (is_first_view || present->id != seen.id || present->term != seen.term) {
        *present = seen;
    }
}
