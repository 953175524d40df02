/* SPDX-License-Identifier: MIT
 *
 * Keeps copies of data folders (copies.c) from electing a node whose removal of a voter has failed.
 *
 * A removal is in force at once, so a unanimous election does not ask the "dropped" voter. But if
 * the removal was never committed, that voter may have gone on with the others, and may be the only
 * one that still has their writes. So the votes of copies count only if one of these holds:
 * - The removal is committed, or a majority has its entry. A disk may lack the commit index.
 * - The dropped voter has no newer log than this node.
 *
 * A node learns where the log of a peer ends from the peer's requests for votes.
 */
#include "node/internal.h"
#include "raft/members.h"

static struct raft_last position_of(const struct raft_native *node, raft_index index)
{
    return (struct raft_last){index, raft_term_at(node->core, index)};
}

static bool is_on_majority(const struct raft_native *node, const struct raft_config_at *change)
{
    struct raft_ids holders = {1, {node->options.core.id}};
    for (uint32_t i = 0; i < change->config.count; i++) {
        const struct raft_peer_info *peer =
            raft_node_find_peer_info(node, change->config.members[i].id);
        if (peer != nullptr && peer->has_log_end &&
            !raft_last_is_older(peer->log_end, position_of(node, change->index))) {
            raft_ids_add(&holders, peer->peer);
        }
    }

    return raft_quorum_has(&change->config, &holders);
}

static bool may_be_newer(const struct raft_native *node, raft_id id)
{
    const struct raft_peer_info *peer = raft_node_find_peer_info(node, id);

    /* Without a report of its log, any other node may be newer. */
    if (peer == nullptr || !peer->has_log_end) {
        return id != node->options.core.id;
    }

    return raft_last_is_older(position_of(node, raft_tail_next(&node->tail) - 1), peer->log_end);
}

raft_id raft_node_dropped_find(const struct raft_native *node)
{
    struct raft_config_at change;
    struct raft_config_at before;
    if (!raft_config_at(node->core, UINT64_MAX, &change)) {
        return 0;
    }

    /* Goes back through the changes that are neither committed nor on a majority. */
    while (change.index > node->commit && !is_on_majority(node, &change) &&
           raft_config_at(node->core, change.index - 1, &before)) {
        for (uint32_t i = 0; i < before.config.count; i++) {
            const struct raft_member *member = &before.config.members[i];
            /* An OLD_VOTER of a joint configuration cannot commit without the new majority. */
            if ((member->flags & RAFT_MEMBER_VOTER) != 0 &&
                raft_config_flags(&change.config, member->id) == 0 &&
                may_be_newer(node, member->id)) {
                return member->id;
            }
        }

        change = before;
    }

    return 0;
}

void raft_node_dropped_note_packet(struct raft_peer_info *peer_info,
                                   const struct raft_packet *packet)
{
    const struct raft_message *message = &packet->message;
    if (packet->kind == RAFT_PACKET_MESSAGE && message->type == RAFT_MESSAGE_VOTE) {
        peer_info->has_log_end = true;
        peer_info->log_end = (struct raft_last){message->vote.last_index, message->vote.last_term};
    } else if (packet->kind == RAFT_PACKET_STATE && packet->stamp.folder != 0 &&
               packet->state.extent == RAFT_EXTENT_NONE) { /* An empty node requests no votes. */
        peer_info->has_log_end = true;
        peer_info->log_end = (struct raft_last){0, 0};
    }
}

void raft_node_dropped_forget(struct raft_native *node)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        node->peer_infos[i].has_log_end = false;
    }
}

static bool may_count_vote(const struct raft_native *node, const struct raft_packet *packet)
{
    const struct raft_voter_folder *voter =
        raft_metadata_find_voter(&node->folders.voter_folders, packet->from);
    bool has_copy =
        node->folders.abstains || (voter != nullptr && voter->folder != packet->stamp.folder);
    bool is_restore = node->copies.are_most_lost;
    return !has_copy || is_restore || raft_node_dropped_find(node) == 0;
}

/* Turns a vote that must not count into a refusal, and does not drop it. Without a reply, the core
 * would ask again and again. Each request would reset the voter's timer, so the voter would never
 * campaign and show its log. */
struct raft_message raft_node_dropped_filter(const struct raft_native *node,
                                             const struct raft_packet *packet)
{
    struct raft_message message = packet->message;

    if (message.type == RAFT_MESSAGE_VOTE_REPLY && message.vote_reply.granted &&
        !may_count_vote(node, packet)) {
        message.vote_reply.granted = false;

        /* A granted pre-vote carries the proposed term, but a refusal must not raise this node's
         * term. */
        if (message.vote_reply.pre) {
            message.term = node->term; /* not the proposed one */
        }
    }

    return message;
}
