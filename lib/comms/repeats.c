/* SPDX-License-Identifier: MIT */
#include "comms/repeats.h"

#include "base/hash.h"

/* The place of a node that was removed long ago may be taken. */
static struct raft_repeats_node *find_node(struct raft_repeats *repeats, raft_id id)
{
    struct raft_repeats_node *oldest = &repeats->nodes[0];
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        struct raft_repeats_node *node = &repeats->nodes[i];
        if (node->id == id) {
            return node;
        }
        oldest = node->used < oldest->used ? node : oldest;
    }
    *oldest = (struct raft_repeats_node){.id = id};
    return oldest;
}

/* Returns a number that all copies of a packet share; 0 = there is none. */
static uint64_t find_name(const struct raft_packet *packet)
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

static bool is_repeated(struct raft_repeats_node *node, uint64_t name)
{
    for (uint32_t i = 0; i < RAFT_REPEATS_KEPT; i++) {
        if (node->names[i] == name) {
            return true;
        }
    }
    node->names[node->next++ % RAFT_REPEATS_KEPT] = name;
    return false;
}

bool raft_repeats_note(struct raft_repeats *repeats, const struct raft_packet *packet)
{
    uint64_t name = find_name(packet);
    if (name == 0) { /* The size of chunks follows the network (flow.h); others are rare. */
        return packet->kind != RAFT_PACKET_CHUNK;
    }
    struct raft_repeats_node *node = find_node(repeats, packet->to);
    node->used = ++repeats->notes;
    if (is_repeated(node, name)) {
        if (node->length == 0) {
            node->length = RAFT_REPEATS_CARE;
        } else if (node->whole > 0 && node->length < RAFT_REPEATS_CARE_MAX) {
            node->length *= 2;
        }
        node->care = node->length;
        node->whole = 0;
        return true;
    }
    node->care -= node->care > 0;
    if (node->care == 0 && node->length > 0 && ++node->whole > RAFT_REPEATS_KEPT) {
        node->length = 0;
    }
    return node->care > 0;
}
