/* SPDX-License-Identifier: MIT
 *
 * Turns the nodes and the held messages of a frozen cluster into a ring (held.h).
 */
#include "top/replay/held.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "top/words.h"

enum { TRAVEL_MS = 400 };

void top_held_ring_update(struct top_held_ring *held, const struct raft_view *view,
                          const struct top_details *details)
{
    uint64_t newest[RAFT_NODES_MAX];
    memcpy(newest, held->newest, sizeof newest);
    for (uint32_t i = 0; i < details->held_count; i++) {
        const struct raft_view_node *node = raft_view_find(view, details->held[i].node);
        if (node != NULL) {
            newest[node->slot] = MAX(newest[node->slot], details->held[i].message.id);
        }
    }

    /* The nodes answer one by one, so messages that still travel start again with the later ones.
     */
    if (memcmp(newest, held->newest, sizeof newest) != 0) {
        if (held->travel_ms == 0) {
            memcpy(held->settled, held->newest, sizeof newest);
        }
        memcpy(held->newest, newest, sizeof newest);
        held->travel_ms = TRAVEL_MS;
    }
}

static struct top_ring_arrow make_arrow(const struct top_held *held)
{
    const struct raft_gate_message *message = &held->message;
    if (message->type == RAFT_MESSAGE_VOTE) {
        return top_script_arrow(TOP_SCRIPT_REQUEST, held->is_pre);
    }
    if (message->type == RAFT_MESSAGE_VOTE_REPLY) {
        return top_script_arrow(held->is_granted ? TOP_SCRIPT_YES : TOP_SCRIPT_NO, held->is_pre);
    }
    if (message->type == RAFT_MESSAGE_APPEND) {
        return top_script_arrow(TOP_SCRIPT_APPEND, false);
    }

    const char *name = raft_break_type_name(message->type);
    return (struct top_ring_arrow){.style = TOP_CYAN, .label = name, .mark = name[0]};
}

void top_held_ring_picture(const struct top_held_ring *held, const struct raft_view *view,
                           const struct top_details *details, struct top_ring *ring)
{
    ring->nodes_count = view->nodes_count;
    ring->arrows_count = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        uint8_t style = top_roles[raft_timeline_state(node)].style;
        ring->nodes[i] = (struct top_ring_node){
            .id = node->id, .style = style != TOP_PLAIN ? style : TOP_DIM, .status_style = style};
        snprintf(ring->nodes[i].status, sizeof ring->nodes[i].status, "%s", top_words_role(node));
    }

    for (const struct top_held *one = details->held; one < details->held + details->held_count;
         one++) {
        const struct raft_view_node *holder = raft_view_find(view, one->node);
        const struct raft_view_node *peer = raft_view_find(view, one->message.peer);
        if (holder == NULL || peer == NULL) {
            continue;
        }

        struct top_ring_arrow arrow = make_arrow(one);
        arrow.from = (uint32_t)((one->message.is_outgoing ? holder : peer) - view->nodes);
        arrow.to = (uint32_t)((one->message.is_outgoing ? peer : holder) - view->nodes);
        arrow.share = TOP_RING_WAITING;
        if (one->message.id > held->settled[holder->slot]) {
            arrow.share *= 1 - (double)held->travel_ms / TRAVEL_MS;
        }
        top_ring_add(ring, arrow);
    }
}
