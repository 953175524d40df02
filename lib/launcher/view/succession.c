/* SPDX-License-Identifier: MIT */
/* Notes which leader a fault has hit last, and tests whether it has a successor. */
#include "view/succession.h"

static void note_hit(struct raft_succession *succession, struct raft_leadership leader)
{
    if (leader.id != 0 && (leader.term == 0 || leader.term >= succession->former.term)) {
        succession->former = leader;
    }
}

static bool is_in_minority(const struct raft_sides *network, raft_id id)
{
    uint32_t together = 0;
    for (uint32_t i = 0; i < network->nodes_count; i++) {
        for (uint32_t k = 0; network->ids[i] == id && k < network->nodes_count; k++) {
            if (network->sides[k] == network->sides[i]) {
                together++;
            }
        }
    }
    return network->count > 1 && 2 * together <= network->nodes_count;
}

void raft_succession_event(struct raft_succession *succession, const struct raft_shm_event *event,
                           struct raft_leadership leader)
{
    bool halts = event->type == RAFT_SHM_EVENT_PROCESS &&
                 event->process.state != RAFT_SHM_PROCESS_UP &&
                 event->process.state != RAFT_SHM_PROCESS_STARTING &&
                 event->data.change != RAFT_SHM_CHANGE_WATCHER;
    if (event->type == RAFT_SHM_EVENT_COMMAND) {
        succession->at_command = leader;
    } else if (halts && event->node == leader.id) {
        note_hit(succession, leader);
    } else if (halts && event->node == succession->at_command.id) {
        note_hit(succession, succession->at_command); /* It has handed over before its exit. */
    } else if (event->type == RAFT_SHM_EVENT_FAULT && event->fault.is_made) {
        succession->at_cut = leader;
        if (is_in_minority(&event->data.network, leader.id)) {
            note_hit(succession, leader);
        }
    }
}

/* Do cut links, in either direction, keep this node from a majority? */
static bool is_cut_off(const struct raft_view *view, raft_id id)
{
    uint32_t reached = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (raft_view_is_voter(node) &&
            !raft_faults_is_cut(&view->faults, view->now, id, node->id) &&
            !raft_faults_is_cut(&view->faults, view->now, node->id, id)) {
            reached++;
        }
    }
    return view->faults.used != 0 && reached < view->quorum;
}

static struct raft_leadership leadership_of(const struct raft_view_node *node)
{
    return (struct raft_leadership){node->id,
                                    raft_view_knows(node, RAFT_KNOWN_TERM) ? node->node.term : 0};
}

bool raft_succession_is_done(struct raft_succession *succession, const struct raft_view *view)
{
    if (succession->at_cut.id != 0 && is_cut_off(view, succession->at_cut.id)) {
        note_hit(succession, succession->at_cut);
    }
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (node->has_record && node->node.role == RAFT_ROLE_LEADER &&
            (!raft_view_is_up(node) || node->is_silent || is_cut_off(view, node->id))) {
            note_hit(succession, leadership_of(node));
        }
    }
    const struct raft_view_node *node = raft_view_find(view, view->leader);
    const struct raft_leadership *former = &succession->former;
    if (node == NULL || former->id == 0 || is_cut_off(view, node->id)) {
        return false;
    }
    struct raft_leadership leader = leadership_of(node);
    return leader.term != 0 && former->term != 0 ? leader.term > former->term
                                                 : leader.id != former->id;
}
