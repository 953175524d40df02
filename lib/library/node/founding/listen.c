/* SPDX-License-Identifier: MIT
 *
 * Steps 1 and 2 of a founding (founding.h): notes what packets show of the logs of other nodes, and
 * what this node shows of its own.
 */
#include "node/founding/founding.h"

enum { LISTEN_US_MAX = 3 * RAFT_FOUNDING_SILENCE_US_MAX };

/* How long an empty node listens for an existing cluster before it may found one. */
raft_time raft_founding_listen_time(const struct raft_native *node)
{
    const struct raft_options *core = &node->options.core;
    raft_time time = 2 * core->election_timeout + core->heartbeat_interval;
    return time < LISTEN_US_MAX ? time : LISTEN_US_MAX;
}

void raft_native_await_search(struct raft_node *base, const struct raft_config *nodes)
{
    raft_native_of(base)->founding.searched = *nodes;
}

/* Step 1. It lasts beyond its time while the host still tries the addresses of a silent node
 * (`searched`). */
bool raft_node_founding_listens(const struct raft_native *node)
{
    const struct raft_config *searched = &node->founding.searched;
    for (uint32_t i = 0; i < searched->count; i++) {
        const struct raft_peer_info *peer_info =
            raft_node_find_peer_info(node, searched->members[i].id);

        /* A node counts as heard once it has shown its folder, or that it is empty. */
        if (peer_info == nullptr || (peer_info->folder == 0 && !peer_info->is_empty)) {
            return true;
        }
    }

    return node->founding.has_seen_commit || node->now < node->founding.listens_until;
}

/* Returns what a packet shows of the sender's log: nothing, entries, or committed entries. Older
 * versions send no extent, but a digest proves that an entry is committed. */
static enum raft_extent find_extent(const struct raft_packet *packet)
{
    const struct raft_message *message = &packet->message;
    if (packet->kind == RAFT_PACKET_STATE) {
        return packet->state.digests[0].index > 0 ? RAFT_EXTENT_COMMITTED : packet->state.extent;
    }

    if (message->type == RAFT_MESSAGE_APPEND) {
        return message->append.commit > 0 ? RAFT_EXTENT_COMMITTED : RAFT_EXTENT_ENTRIES;
    }

    if (message->type == RAFT_MESSAGE_VOTE && message->vote.last_index > 0) {
        return RAFT_EXTENT_ENTRIES;
    }

    return message->type == RAFT_MESSAGE_SNAPSHOT ? RAFT_EXTENT_COMMITTED : RAFT_EXTENT_NONE;
}

/* Steps 2 and 3 on an empty node: notes whether the peer is empty or a claimant. The entries of
 * options.founder do not count: they are the backup of a restore. */
static void note_packet_when_empty(struct raft_native *node, struct raft_peer_info *peer_info,
                                   const struct raft_packet *packet, bool is_answer)
{
    struct raft_node_founding *founding = &node->founding;

    /* A committed founding counts like committed entries, except during a restore. */
    bool is_founded = packet->stamp.is_settled && node->options.founder == 0;
    enum raft_extent extent = is_founded ? RAFT_EXTENT_COMMITTED : find_extent(packet);

    if (extent == RAFT_EXTENT_NONE) { /* Older versions show an empty log only by a vote request. */
        bool is_vote =
            packet->kind != RAFT_PACKET_STATE && packet->message.type == RAFT_MESSAGE_VOTE;
        bool was_empty = peer_info->is_empty;
        bool counts_vote = is_vote && node->options.founding != RAFT_FOUNDING_ALL;
        peer_info->is_empty |= is_answer || counts_vote;
        if (peer_info->is_empty && !was_empty) {
            raft_founding_extend_listening(node);
        }
    } else if (packet->from != node->options.founder) {
        peer_info->is_empty = false;
        founding->claimant = packet->from;
        founding->listens_until = node->now + raft_founding_listen_time(node);
        if (extent == RAFT_EXTENT_COMMITTED) {
            founding->has_seen_commit = true;
        }
    }
}

static bool is_from_leader(const struct raft_packet *packet)
{
    if (packet->kind == RAFT_PACKET_STATE) {
        return false;
    }

    return packet->message.type == RAFT_MESSAGE_APPEND ||
           packet->message.type == RAFT_MESSAGE_SNAPSHOT;
}

/* An answer names this process in `known`, so it was sent after our start. */
static bool answers_query(const struct raft_native *node, const struct raft_packet *packet)
{
    return packet->kind == RAFT_PACKET_STATE && packet->stamp.folder != 0 &&
           packet->state.known == node->options.incarnation;
}

/* Notes a claimant of this node's own founding, and which peers wait for a restore. */
static void note_packet_with_entries(struct raft_native *node, struct raft_peer_info *peer_info,
                                     const struct raft_packet *packet)
{
    bool is_state = packet->kind == RAFT_PACKET_STATE;
    bool peer_has_entries =
        is_state ? packet->state.extent != RAFT_EXTENT_NONE : is_from_leader(packet);
    if (peer_has_entries && packet->stamp.founding == node->folders.voter_folders.founding) {
        node->founding.claimant = packet->from;
    }

    if (is_state) {
        peer_info->awaits = answers_query(node, packet) ? packet->state.awaits : 0;
        raft_founding_consider_restore(node);
    }
}

/* Handles a peer's state packet or Raft message. */
void raft_node_founding_note_packet(struct raft_native *node, struct raft_peer_info *peer_info,
                                    const struct raft_packet *packet)
{
    if (is_from_leader(packet)) {
        node->copies.leader_heard_at = node->now;
    }

    if (node->founding.recovered.is_open) {
        bool has_commits = find_extent(packet) == RAFT_EXTENT_COMMITTED;
        raft_node_recovered_note_packet(node, peer_info, packet, has_commits);
    } else if (is_from_leader(packet) && !raft_founding_is_empty_founder(node)) {
        /* A leader's message postpones the next query. */
        node->founding.due = node->now + raft_founding_silence_time(node);
    }

    if (node->folders.has_entries) {
        note_packet_with_entries(node, peer_info, packet);
    } else {
        note_packet_when_empty(node, peer_info, packet, answers_query(node, packet));
    }
}

void raft_node_founding_describe(const struct raft_native *node, struct raft_state *state)
{
    /* A backup has committed entries, so the others also wait while this node is stopped for the
     * next --recover (step 2). */
    if (raft_founding_awaits_backup(node)) {
        state->extent = RAFT_EXTENT_COMMITTED;
    } else if (node->folders.has_entries) {
        state->extent = node->commit > 0 ? RAFT_EXTENT_COMMITTED : RAFT_EXTENT_ENTRIES;
    }

    state->awaits = raft_node_founding_awaits(node);
}

raft_id raft_node_founding_awaits(const struct raft_native *node)
{
    bool is_ready = !node->folders.has_entries && !raft_node_founding_listens(node);
    return is_ready && node->options.founding != RAFT_FOUNDING_NEVER ? node->options.founder : 0;
}
