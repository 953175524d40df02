/* SPDX-License-Identifier: MIT
 *
 * What a node gets from the network when it has a key. The input is a list of steps of 4 bytes. A
 * step sends bytes without a valid tag, or a datagram with the key and any tokens, or one that was
 * sent before. No datagram may be accepted twice, and none without a valid tag.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/assert.h"
#include "comms/seal.h"

enum { SENT_MAX = 256, HEAD = RAFT_HEADER_BYTES + 4, TOKENS = 8 };

struct sent {
    uint8_t data[HEAD + RAFT_SEAL_BYTES];
    raft_id from;
    bool is_valid;
    bool is_accepted;
};

struct world {
    struct raft_seal *node;
    struct raft_seal *other;
    uint64_t tokens[TOKENS]; /* that the node has named last */
    uint32_t tokens_count;
    uint64_t now_ms;
    struct sent sent[SENT_MAX];
    uint32_t count;
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

static void note_token(struct world *world, uint64_t token)
{
    world->tokens[world->tokens_count++ % TOKENS] = token;
}

static void deliver(struct world *world, struct sent *sent, uint8_t luck)
{
    uint8_t buffer[RAFT_SEAL_KEPT_MAX + RAFT_SEAL_BYTES];
    struct raft_seal_verdict verdict;
    struct sent received = *sent; /* Its body is decrypted in place. */
    const struct raft_seal_incoming incoming = {.datagram = {received.data, sizeof received.data},
                                                .node = sent->from,
                                                .now_ms = world->now_ms += luck % 16,
                                                .is_greeting = (luck & 16) != 0,
                                                .refused = luck >> 5};
    raft_seal_verify(world->node, &incoming, &verdict);
    ASSERT(sent->is_valid == (verdict.result != RAFT_SEAL_FORGED));
    ASSERT(verdict.result != RAFT_SEAL_VALID || !sent->is_accepted);
    sent->is_accepted = sent->is_accepted || verdict.result == RAFT_SEAL_VALID;
    if (verdict.answer == RAFT_SEAL_SILENCE) {
        return;
    }
    size_t size =
        verdict.answer == RAFT_SEAL_AGAIN ? raft_seal_again(world->node, sent->from, buffer) : HEAD;
    ASSERT(size == HEAD);
    size = raft_seal_sign(world->node, &verdict.from, buffer, size);
    ASSERT(size == HEAD + RAFT_SEAL_BYTES);
    note_token(world, verdict.from.ours);
}

static void take_step(struct world *world, const uint8_t *step)
{
    struct sent *sent = &world->sent[step[1] % (world->count + 1)];
    if (sent == &world->sent[world->count]) {
        uint64_t theirs = step[2] % 16 == 0 ? 0 : world->tokens[step[2] % TOKENS];
        world->count++;
        sent->from = step[0] % 4;
        sent->is_valid = step[0] < 224;
        memcpy(sent->data, step, 4);
        const struct raft_seal_party party = {
            .node = 1, .ours = 1 + step[2] / 64, .theirs = theirs, .is_queued = step[1] % 2 != 0};
        (void)raft_seal_sign(world->other, &party, sent->data, HEAD);
        sent->data[step[2] % sizeof sent->data] ^= sent->is_valid ? 0 : 1 + step[1] % 255;
    }
    if (step[0] % 32 == 0) { /* The node sends something, too. */
        uint8_t own[HEAD + RAFT_SEAL_BYTES] = {0};
        const struct raft_seal_party party = {.node = 1 + step[0] / 128};
        (void)raft_seal_keep(world->node, &party, (struct raft_span){own, HEAD});
        (void)raft_seal_sign(world->node, &party, own, HEAD);
    }
    deliver(world, sent, step[3]);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    static struct world world; /* large */
    struct raft_seal_options options = {.key = {1}, .cluster = 2, .random = 3 << 20};
    memset(&world, 0, sizeof world);
    world.node = raft_seal_create(&options);
    world.other = raft_seal_create(&options);
    ASSERT(world.node != nullptr && world.other != nullptr);
    for (size_t at = 0; at + 4 <= bytes && world.count < SENT_MAX - 1; at += 4) {
        take_step(&world, data + at);
    }
    raft_seal_destroy(&world.node);
    raft_seal_destroy(&world.other);
    return 0;
}
