/* SPDX-License-Identifier: MIT
 *
 * Decides whether a large packet is sent in fragments. A packet that is sent twice was probably
 * lost because of its size, so it starts a series of packets in fragments.
 */
#include "comms/mtu_loss.h"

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

/* Returns whether to send the packet in fragments. node->length is the length of the last series,
 * and node->whole counts the packets sent in one piece since it ended. */
bool raft_mtu_loss_note(struct raft_mtu_loss *mtu_loss, const struct raft_packet *packet)
{
    uint64_t hash = hash_packet(packet);
    if (hash == 0) { /* Snapshot chunks adapt their size (flow.h). Other kinds get fragments. */
        return packet->kind != RAFT_PACKET_CHUNK;
    }
    struct raft_mtu_loss_node *node = find_node(mtu_loss, packet->to);
    node->used = ++mtu_loss->packets;
    if (check_and_remember(node, hash)) {
        if (node->length == 0) {
            node->length = RAFT_MTU_LOSS_FRAGMENTED;
        } else if (node->whole > 0 && node->length < RAFT_MTU_LOSS_FRAGMENTED_MAX) {
            node->length *= 2; /* The last series has ended too early. */
        }
        node->fragmented_left = node->length;
        node->whole = 0;
        return true;
    }
    if (node->fragmented_left > 0) {
        node->fragmented_left--;
    }
    if (node->fragmented_left == 0 && node->length > 0 && ++node->whole > RAFT_MTU_LOSS_HISTORY) {
        node->length = 0; /* Whole packets pass again. */
    }
    return node->fragmented_left > 0;
}
