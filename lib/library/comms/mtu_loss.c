/* SPDX-License-Identifier: MIT
 *
 * Decides whether a large packet is sent in fragments. A packet that is sent twice was probably
 * lost because of its size, so it starts a series of packets in fragments.
 */
#include "comms/mtu_loss.h"

#include <sys/param.h>

#include "base/hash.h"

/* Returns the slot of a node. An unknown node gets the least recently used slot. */
static struct raft_mtu_loss_node *find_node(struct raft_mtu_loss *mtu_loss, raft_id id)
{
    struct raft_mtu_loss_node *oldest = &mtu_loss->nodes[0];
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        struct raft_mtu_loss_node *node = &mtu_loss->nodes[i];
        if (node->id == id) {
            return node;
        }
        if (node->used < oldest->used) {
            oldest = node;
        }
    }

    *oldest = (struct raft_mtu_loss_node){.id = id};
    return oldest;
}

/* Returns a number that all copies of a packet share, or 0 if its kind has no such number. */
static uint64_t hash_packet(const struct raft_packet *packet)
{
    const struct raft_message *message = &packet->message;
    const struct raft_request *request = &packet->request;
    const struct raft_reply *reply = &packet->reply;
    uint64_t kind = raft_hash_word(RAFT_HASH_SEED, packet->kind);

    if (packet->kind == RAFT_PACKET_MESSAGE && message->type == RAFT_MESSAGE_APPEND) {
        return raft_hash_word(raft_hash_word(kind, message->term), message->append.prev_index);
    }
    if (packet->kind == RAFT_PACKET_REQUEST) {
        return raft_hash_words(raft_hash_word(kind, request->seq), request->client,
                               sizeof request->client);
    }
    if (packet->kind == RAFT_PACKET_REPLY) {
        return raft_hash_words(raft_hash_word(kind, reply->seq), reply->client,
                               sizeof reply->client);
    }

    return 0;
}

/* Returns whether the hash is in the node's history. If not, adds it. */
static bool check_and_remember(struct raft_mtu_loss_node *node, uint64_t hash)
{
    for (uint32_t i = 0; i < RAFT_MTU_LOSS_HISTORY; i++) {
        if (node->hashes[i] == hash) {
            return true;
        }
    }

    node->hashes[node->next++ % RAFT_MTU_LOSS_HISTORY] = hash;
    return false;
}

static void begin_series(struct raft_mtu_loss_node *node)
{
    if (node->phase == RAFT_MTU_LOSS_WHOLE) {
        node->series_packets = RAFT_MTU_LOSS_FRAGMENTED;
    }

    /* A loss soon after a series shows that the series was too short. */
    if (node->phase == RAFT_MTU_LOSS_RETRY) {
        node->series_packets = MIN(2 * node->series_packets, RAFT_MTU_LOSS_FRAGMENTED_MAX);
    }

    node->phase = RAFT_MTU_LOSS_FRAGMENTS;
    node->packets_left = node->series_packets;
}

/* Counts a packet that is sent for the first time, and ends the phase after its last one. */
static void count_new_packet(struct raft_mtu_loss_node *node)
{
    if (node->phase == RAFT_MTU_LOSS_WHOLE) {
        return;
    }

    node->packets_left--;
    if (node->packets_left > 0) {
        return;
    }

    if (node->phase == RAFT_MTU_LOSS_FRAGMENTS) {
        node->phase = RAFT_MTU_LOSS_RETRY;
        node->packets_left = RAFT_MTU_LOSS_HISTORY;
    } else {
        node->phase = RAFT_MTU_LOSS_WHOLE;
    }
}

bool raft_mtu_loss_note(struct raft_mtu_loss *mtu_loss, const struct raft_packet *packet)
{
    /* Chunks of a snapshot adapt their size to the path (flow.h). */
    if (packet->kind == RAFT_PACKET_CHUNK) {
        return false;
    }

    /* The loss of such a packet would not be noticed, so it always goes in fragments. */
    uint64_t hash = hash_packet(packet);
    if (hash == 0) {
        return true;
    }

    struct raft_mtu_loss_node *node = find_node(mtu_loss, packet->to);
    node->used = ++mtu_loss->packets;

    if (check_and_remember(node, hash)) {
        begin_series(node);
    } else {
        count_new_packet(node);
    }

    return node->phase == RAFT_MTU_LOSS_FRAGMENTS;
}
