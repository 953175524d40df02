/* SPDX-License-Identifier: MIT */
#include "view/hit.h"

static void note_hit(struct raft_succession *succession, struct raft_leadership leader)
{
    if (leader.id != 0 && (leader.term == 0 || leader.term >= succession->hit.term)) {
        succession->hit = leader;
    }
}

void raft_hit_note_event(struct raft_succession *succession, const struct raft_reading *reading,
                         const struct raft_shm_event *event)
{
    const struct raft_reading_node *leader = raft_reading_find(reading, succession->leader.id);
    bool halts = event->type == RAFT_SHM_EVENT_PROCESS &&
                 event->process.state != RAFT_SHM_PROCESS_UP &&
                 event->process.state != RAFT_SHM_PROCESS_STARTING &&
                 event->data.change != RAFT_SHM_CHANGE_WATCHER;
    bool cuts = event->type == RAFT_SHM_EVENT_FAULT && event->fault.is_made &&
                (raft_reading_is_cut_off(reading, leader) ||
                 event->data.lossy_node == succession->leader.id);

    bool loses_need =
        event->data.change == RAFT_SHM_CHANGE_NEEDS && leader->lack.kind >= RAFT_SHM_LACKS_LINK;

    if (event->type == RAFT_SHM_EVENT_COMMAND) {
        succession->at_command = succession->leader;
    } else if (cuts || loses_need || (halts && event->node == succession->leader.id)) {
        note_hit(succession, succession->leader);
    } else if (halts && event->node == succession->at_command.id) {
        note_hit(succession, succession->at_command); /* It has handed over before its exit. */
    }
}

static struct raft_leadership leadership_of(const struct raft_view_node *node)
{
    return (struct raft_leadership){node->id,
                                    raft_view_knows(node, RAFT_KNOWN_TERM) ? node->node.term : 0};
}

bool raft_succession_is_done(struct raft_succession *succession, const struct raft_view *view)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (node->has_record && node->node.role == RAFT_ROLE_LEADER &&
            (!raft_view_is_up(node) || node->is_silent || raft_view_is_cut_off(view, node->id))) {
            note_hit(succession, leadership_of(node));
        }
    }

    const struct raft_view_node *node = raft_view_find(view, view->leader);
    const struct raft_leadership *hit = &succession->hit;
    if (node == nullptr || hit->id == 0 || raft_view_is_cut_off(view, node->id)) {
        return false;
    }

    struct raft_leadership leader = leadership_of(node);

    /* If a term is not known, only another id shows a new leader. */
    return leader.term != 0 && hit->term != 0 ? leader.term > hit->term : leader.id != hit->id;
}
