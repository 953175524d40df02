/* SPDX-License-Identifier: MIT
 *
 * Exchanges state packets, which are not part of Raft, and keeps the records of the peers
 * (peer_info.h). In such a packet a node reports its features, digests of its state machine
 * (compare.c), and what it knows of the receiver. An "incarnation" is the id of one process.
 *
 * A follower sends a state packet right after a reply to the leader, which saves a wake-up. It does
 * so until the leader has answered, and after it has applied new entries. The interval grows while
 * there is no answer.
 *
 * The packets also reveal lost data in a cluster that has no folder ids (folders.h), because a
 * member has an older version:
 * 1. Each node notes how far the log of each peer has reached, as its messages prove (`proofs`).
 * 2. A node that starts empty asks the members. Each "reports" that index for the node's earlier
 *    process, in state->former.
 * 3. The node stores the highest one in data_loss.lost. Until it has these entries again, it helps
 *    to elect no node without them (must_ignore()).
 * Its former votes stay unknown. So the user is told of the loss, also after a restart, until the
 * cluster has folder ids. With options.founds_late that ends when it has the entries again.
 */
#include "node/internal.h"

enum {
    PAUSE_HEARTBEATS = 4, /* between two state packets to a peer */
    DOUBLINGS_MAX = 10    /* each unanswered packet doubles that time */
};

/* A digest is kept after every 64th, 1024th and 16384th entry. Each divides the next one. */
static const uint32_t digest_intervals[RAFT_NODE_INTERVALS] = {64, 1024, 16384};
static_assert(RAFT_STATE_DIGESTS == 1 + RAFT_NODE_INTERVALS,
              "one per interval, and the present one");

static void send_removal_notice(struct raft_native *node, struct raft_peer_info *peer_info);
static void record_proof(struct raft_peer_info *peer_info, const struct raft_packet *packet);
static bool must_ignore(struct raft_native *node, const struct raft_message *message);
static bool awaits_reports(struct raft_native *node);
static uint32_t ask_members(struct raft_native *node);
static void send_state(struct raft_native *node, const struct raft_peer_info *peer_info, bool asks);

/* Whether the peer's present process has sent a state packet. */
static bool has_sent_state(const struct raft_peer_info *peer_info)
{
    return peer_info->state_sender != 0 && peer_info->state_sender == peer_info->incarnation;
}

static bool has_folder_ids(const struct raft_native *node)
{
    return node->folders.voter_folders.founding != 0;
}

/* Returns false if the state has no digest now. */
static bool find_own_digest(const struct raft_native *node, struct raft_digest *digest)
{
    const struct raft_app *app = node->ports.app;

    /* A digest belongs to the entry at `applied`, so the state must be loaded and not ahead of it.
     * An app without digests returns 0. */
    if (node->applied == 0 || node->is_ahead || !raft_node_has_state(node) ||
        app->ops->digest(app) == 0) {
        return false;
    }

    *digest = (struct raft_digest){node->applied, raft_node_digest(node)};
    return true;
}

/* Sets the earliest time of the next state packet to this peer. */
static void delay_next_packet(struct raft_native *node, struct raft_peer_info *peer_info)
{
    raft_time wait = PAUSE_HEARTBEATS * node->options.core.heartbeat_interval;
    peer_info->send_at = node->now + (wait << peer_info->tries);

    if (!has_sent_state(peer_info) && peer_info->tries < DOUBLINGS_MAX) {
        peer_info->tries++;
    }
}

uint64_t raft_native_features(const struct raft_node *base, raft_id peer)
{
    const struct raft_peer_info *peer_info = raft_node_find_peer_info(raft_native_of(base), peer);
    return peer_info != nullptr && has_sent_state(peer_info) ? peer_info->features : 0;
}

const struct raft_peer_info *raft_node_find_peer_info(const struct raft_native *node, raft_id peer)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        if (node->peer_infos[i].peer == peer) {
            return &node->peer_infos[i];
        }
    }
    return nullptr;
}

/* If the log was empty at the start, a stored data loss or divergence belongs to former data, and
 * is cleared (.node = 0). The callback `differs` tells the observers of both kinds. */
void raft_node_state_begin(struct raft_native *node)
{
    (void)ask_members(node);

    if (node->began_empty) {
        node->data_loss = (struct raft_node_difference){.node = 0};
    } else if (node->data_loss.node != 0) {
        NOTIFY(node, differs, &node->data_loss);
    }

    if (node->verdicts.is_from_disk && node->began_empty) {
        node->divergence.node = 0;
    } else if (node->verdicts.is_from_disk) {
        node->verdicts.had_diverged = true;
        NOTIFY(node, differs, &node->divergence);
        raft_node_compare_update_core(node);
    }
}

bool raft_node_state_note_message(struct raft_native *node, const struct raft_packet *packet)
{
    if (!node->options.compares) {
        return true;
    }

    struct raft_peer_info *peer_info = raft_node_peer_info(node, packet->from);
    peer_info->incarnation = packet->incarnation;
    peer_info->heard = node->now;
    record_proof(peer_info, packet);

    bool has_undecided_difference = peer_info->differs_at != 0 && !peer_info->is_reportable;
    if (has_undecided_difference && node->now >= peer_info->decide_at) {
        raft_node_compare_decide(node);
        peer_info->decide_at = node->now + node->options.core.election_timeout;
    }

    /* Repeats a packet to this peer, in case it was lost. node->resends_left, further down, counts
     * the repetitions to the leader. */
    if (peer_info->resends_left > 0 && node->now >= peer_info->send_at) {
        peer_info->send_at = node->now + PAUSE_HEARTBEATS * node->options.core.heartbeat_interval;
        peer_info->resends_left--;
        send_state(node, peer_info, false);
    }

    if (packet->message.type == RAFT_MESSAGE_VOTE && node->now >= peer_info->send_at) {
        send_removal_notice(node, peer_info);
    }

    return !must_ignore(node, &packet->message);
}

/* A node that was removed while it was down asks for votes: tells it of its removal. */
static void send_removal_notice(struct raft_native *node, struct raft_peer_info *peer_info)
{
    if (raft_node_removal_find(node, peer_info->peer) != 0) {
        delay_next_packet(node, peer_info);
        send_state(node, peer_info, false);
    }
}

/* Records the last entry that a message proves its sender to have. A follower acknowledges only
 * what is on disk. A leader's disk may lag, so its commit index is used. */
static void record_proof(struct raft_peer_info *peer_info, const struct raft_packet *packet)
{
    const struct raft_message *message = &packet->message;
    raft_index last = 0;
    if (message->type == RAFT_MESSAGE_APPEND) {
        last = message->append.commit;
    } else if (message->type == RAFT_MESSAGE_APPEND_REPLY && message->append_reply.ok) {
        last = message->append_reply.index;
    }

    if (last > 0 && peer_info->proofs[0].incarnation != packet->incarnation) {
        peer_info->proofs[1] = peer_info->proofs[0];
        peer_info->proofs[0] = (struct raft_node_proof){.incarnation = packet->incarnation};
    }

    if (last > peer_info->proofs[0].last) {
        peer_info->proofs[0].last = last;
    }
}

/* Returns the last committed entry that an earlier process of the peer is known to have had. */
static raft_index find_former_last(const struct raft_native *node,
                                   const struct raft_peer_info *peer_info)
{
    const struct raft_node_proof *proof = &peer_info->proofs[0];
    if (proof->incarnation == peer_info->state_sender) { /* That is the present process. */
        proof = &peer_info->proofs[1];
    }
    return proof->last < node->commit ? proof->last : node->commit;
}

/* Whether a vote request or reply is dropped. This node may have helped to commit entries that it
 * has lost. Until it has them again, it must not help to elect a leader without them. */
static bool must_ignore(struct raft_native *node, const struct raft_message *message)
{
    bool is_request = message->type == RAFT_MESSAGE_VOTE;
    if ((!is_request && message->type != RAFT_MESSAGE_VOTE_REPLY) || has_folder_ids(node)) {
        return false;
    }

    raft_index lost = node->data_loss.lost;

    /* A reply could elect this node itself, so it is dropped. A request counts only if the
     * candidate's log reaches the lost entries. */
    if (lost != 0 && raft_durable(node->core) < lost) {
        return !is_request || message->vote.last_index < lost;
    }

    return awaits_reports(node);
}

/* Whether this empty node may have lost a log, and still waits for the members' reports. The first
 * such call starts the time limit, and each call within it asks the silent members again. */
static bool awaits_reports(struct raft_native *node)
{
    /* Nothing can be missing if the node had data at its start or the cluster is new. The wait also
     * ends with the first entry on disk. */
    if (!node->began_empty || node->options.fresh || raft_node_founding_is_allowed(node) ||
        raft_durable(node->core) != 0) {
        return false;
    }

    if (node->reports_deadline == 0) {
        node->reports_deadline =
            node->now + PAUSE_HEARTBEATS * node->options.core.heartbeat_interval;
    }

    return node->now < node->reports_deadline && ask_members(node) > 0;
}

/* Sends a packet to each member that has not reported yet, and returns their number. `asks` is not
 * needed: a member answers if it does not know this process, or this node does not know it. */
static uint32_t ask_members(struct raft_native *node)
{
    struct raft_status status;
    uint32_t count = 0;
    raft_status(node->core, &status);

    for (uint32_t i = 0; node->options.compares && i < status.config.count; i++) {
        raft_id peer = status.config.members[i].id;
        const struct raft_peer_info *peer_info =
            peer != node->options.core.id ? raft_node_peer_info(node, peer) : nullptr;
        if (peer_info != nullptr && !peer_info->has_reported) {
            send_state(node, peer_info, false);
            count++;
        }
    }

    return count;
}

void raft_node_state_keep_digest(struct raft_native *node)
{
    struct raft_digest digest;
    if (!node->options.compares || node->applied % digest_intervals[0] != 0 ||
        !find_own_digest(node, &digest)) {
        return;
    }

    for (uint32_t i = 0; i < RAFT_NODE_INTERVALS && node->applied % digest_intervals[i] == 0; i++) {
        node->digests[i][node->applied / digest_intervals[i] % RAFT_NODE_DIGESTS] = digest;
    }
}

bool raft_node_state_find_digest(const struct raft_native *node, raft_index index,
                                 struct raft_digest *digest)
{
    if (index == 0 || index == node->applied) {
        return index != 0 && find_own_digest(node, digest);
    }

    for (uint32_t i = 0; i < RAFT_NODE_INTERVALS; i++) {
        *digest = node->digests[i][index / digest_intervals[i] % RAFT_NODE_DIGESTS];
        if (digest->index == index) {
            return true;
        }
    }

    return false;
}

void raft_node_state_offer(struct raft_native *node, raft_id leader)
{
    if (!node->options.compares) {
        return;
    }

    struct raft_peer_info *peer_info = raft_node_peer_info(node, leader);
    if (node->reported_applied != node->applied) {
        node->reported_applied = node->applied;
        node->resends_left = RAFT_NODE_STATE_REPEATS;
    }

    bool asks = raft_node_has_diverged(node); /* A new leader may not know that it must compare. */
    bool has_news = !has_sent_state(peer_info) || node->resends_left != 0 || asks;
    if (node->now < peer_info->send_at || !has_news) {
        return;
    }

    delay_next_packet(node, peer_info);
    if (node->resends_left > 0) {
        node->resends_left--;
    }
    send_state(node, peer_info, asks);
}

bool raft_node_state_has_regained(const struct raft_native *node, raft_index lost)
{
    return node->options.founds_late && node->commit >= lost && raft_durable(node->core) >= lost;
}

/* Handles what a peer says about this node: it has lost data, its state differs, or it is equal
 * again. `differs` and `equal` are the log indexes at which the peer has found that. */
static void handle_report(struct raft_native *node, raft_id from, const struct raft_state *state)
{
    const raft_id self = node->options.core.id;

    /* A report of earlier entries shows a loss only if this process began empty and has not got
     * them back. With folder ids, founding/stamps.c finds the loss. */
    if (state->former > node->data_loss.lost && node->began_empty && !has_folder_ids(node) &&
        !raft_node_state_has_regained(node, state->former)) {
        node->data_loss = (struct raft_node_difference){
            .node = self, .other = from, .is_sure = true, .lost = state->former};
        node->resends_left = RAFT_NODE_STATE_REPEATS;
        NOTIFY(node, differs, &node->data_loss);
    } else if (state->differs != 0) {
        const struct raft_node_difference divergence = {.node = self,
                                                        .other = from,
                                                        .differs = state->differs,
                                                        .equal = state->equal,
                                                        .is_sure = true};
        raft_node_compare_note_diverged(node, &divergence);
    } else if (state->equal > node->divergence.differs ||
               (state->equal == node->divergence.differs && node->verdicts.is_from_disk)) {
        /* The divergence is over. After a restart, even the same entry may give an equal state. */
        node->divergence.node = 0; /* 0 = none */
    }
}

void raft_node_state_receive(struct raft_native *node, const struct raft_packet *packet)
{
    const struct raft_state *state = &packet->state;
    if (!node->options.compares || packet->from == 0 || packet->from == node->options.core.id) {
        return;
    }

    if (!raft_node_folders_admit(node, packet)) {
        if (state->asks && node->founding.foreign_node == packet->from) { /* for recovered.c */
            send_state(node, raft_node_peer_info(node, packet->from), false);
        }
        return;
    }

    struct raft_peer_info *peer_info = raft_node_peer_info(node, packet->from);
    bool is_new_process = peer_info->state_sender != packet->incarnation;
    if (is_new_process) {
        raft_node_compare_forget(peer_info);
        if (packet->from == node->forwards.leader) { /* A batch may wait for its features. */
            raft_node_forward_soon(node);
        }
    }

    peer_info->incarnation = packet->incarnation;
    peer_info->state_sender = packet->incarnation;
    peer_info->features = state->features;
    peer_info->heard = node->now;
    peer_info->tries = 0;
    peer_info->commit = state->commit;
    peer_info->commit_of_others = state->commit_of_others;

    bool knows_this_process = state->known == node->options.incarnation;
    /* A restarted peer must learn which entries it had, even if it has not asked. */
    if (is_new_process || state->asks || !knows_this_process) {
        send_state(node, peer_info, false);
    }

    /* A packet that does not name this process may be about an earlier one, so its verdicts do not
     * count. */
    if (knows_this_process) {
        peer_info->has_reported = true;
        handle_report(node, packet->from, state);
    }

    if (state->removed != 0) {
        raft_node_removal_check(node, state->removed);
    }

    raft_node_compare_note_loss(node, peer_info, state->lost);
    raft_node_compare_take_digests(node, peer_info, state);
}

struct raft_peer_info *raft_node_peer_info(struct raft_native *node, raft_id peer)
{
    struct raft_peer_info *oldest = &node->peer_infos[0];
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        if (node->peer_infos[i].peer == peer) {
            return &node->peer_infos[i];
        }

        if (oldest->peer != 0 &&
            (node->peer_infos[i].peer == 0 || node->peer_infos[i].heard < oldest->heard)) {
            oldest = &node->peer_infos[i];
        }
    }

    /* Reuses a free slot, else the least recently heard one, which is that of a removed node. */
    *oldest = (struct raft_peer_info){.peer = peer, .heard = node->now};
    return oldest;
}

void raft_node_state_send(struct raft_native *node, raft_id peer)
{
    send_state(node, raft_node_peer_info(node, peer), false);
}

void raft_node_state_query(struct raft_native *node, raft_id peer)
{
    send_state(node, raft_node_peer_info(node, peer), true);
}

/* asks: the peer shall answer with its own state packet. */
static void send_state(struct raft_native *node, const struct raft_peer_info *peer_info, bool asks)
{
    struct raft_packet packet = {.kind = RAFT_PACKET_STATE, .to = peer_info->peer};
    struct raft_state *state = &packet.state;
    state->features = RAFT_FEATURES;
    state->known = has_sent_state(peer_info) ? peer_info->state_sender : 0;
    state->differs = peer_info->is_sure ? peer_info->differs_at : 0;
    state->equal = peer_info->equal_at;
    state->former = find_former_last(node, peer_info);
    state->lost = node->data_loss.lost;
    state->removed = raft_node_removal_find(node, peer_info->peer);
    state->asks = asks;

    raft_node_later_describe(node, state);
    raft_node_founding_describe(node, state);

    if (find_own_digest(node, &state->digests[0])) {
        for (uint32_t i = 0; i < RAFT_NODE_INTERVALS; i++) {
            raft_index index = node->applied - node->applied % digest_intervals[i];
            if (!raft_node_state_find_digest(node, index, &state->digests[i + 1])) {
                state->digests[i + 1] = (struct raft_digest){.index = 0};
            }
        }
    }

    raft_node_send(node, &packet, nullptr);
}
