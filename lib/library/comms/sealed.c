/* SPDX-License-Identifier: MIT
 *
 * Completes outgoing datagrams and verifies incoming ones. Without a key (seal is nullptr), a
 * datagram has only a checksum. With a key it also has a trailer that authenticates it.
 *
 * With a key, two processes must first "pair": each learns a random number of the other, its
 * "token". They do so with "greetings", which are datagrams without a body (seal.h has the
 * details):
 * 1. A wants to send a datagram to B. It keeps a copy if that is small, and sends a greeting.
 * 2. B answers with a greeting that has its token.
 * 3. A sends the copy.
 * In a greeting, the header's `id` is the number of a refused datagram, or 0.
 */
#include "comms/sealed.h"

#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/random.h"

struct raft_seal *raft_sealed_create(uint64_t cluster, const struct raft_keys *keys)
{
    struct raft_seal_options options = {.cluster = cluster, .random = raft_random_system()};
    memcpy(options.key, keys->list[0], sizeof options.key);
    struct raft_seal *seal = raft_seal_create(&options);
    explicit_bzero(options.key, sizeof options.key);

    if (seal != nullptr) {
        raft_seal_change_keys(seal, keys);
    }
    return seal;
}

/* Turns a datagram with a complete header into a greeting. */
static size_t make_greeting(uint8_t *datagram, size_t bytes)
{
    struct raft_datagram_header header;
    enum raft_drop drop = raft_datagram_open((struct raft_span){datagram, bytes}, &header);
    ASSERT(drop == RAFT_DROP_NONE);

    header.type = RAFT_DATAGRAM_GREETING;
    header.id = 0;
    header.fragment = 0;
    header.fragments = 1;
    raft_datagram_head(&header, 0, datagram);
    return RAFT_HEADER_BYTES;
}

size_t raft_sealed_finish(struct raft_seal *seal, const struct raft_seal_party *to,
                          uint8_t *datagram, size_t bytes)
{
    if (seal == nullptr) {
        raft_datagram_set_checksum(datagram, bytes);
        return bytes;
    }

    /* Only a datagram to a node can wait for a pairing. An answer needs none, and neither does a
     * reply to a client: both bring their tokens. */
    bool is_to_client = to->node == 0;
    bool is_answer = to->ours != 0; /* It names the tokens of the datagram that it answers. */
    /* raft_seal_keep() saves a copy to send again, and returns whether the node is paired. */
    if (!is_to_client && !is_answer &&
        !raft_seal_keep(seal, to, (struct raft_span){datagram, bytes})) {
        bytes = make_greeting(datagram, bytes); /* Not paired yet: the node would refuse it. */
    }

    raft_datagram_mark(datagram); /* as sealed */
    return raft_seal_sign(seal, to, datagram, bytes);
}

enum raft_drop raft_sealed_open(const struct raft_seal *seal, struct raft_span *datagram,
                                struct raft_datagram_header *header)
{
    bool is_sealed = raft_datagram_is_marked(*datagram);
    if (is_sealed) {
        if (datagram->bytes < RAFT_HEADER_BYTES + RAFT_SEAL_BYTES) {
            return RAFT_DROP_SHORT;
        }
        datagram->bytes -= RAFT_SEAL_BYTES;
    }

    enum raft_drop drop = raft_datagram_open(*datagram, header);
    bool only_one_has_key = is_sealed != (seal != nullptr);
    return drop == RAFT_DROP_NONE && only_one_has_key ? RAFT_DROP_KEY : drop;
}

/* Returns why a datagram is dropped. One with a wrong tag is forged only if its checksum is right:
 * else it was damaged on its way. */
static enum raft_drop find_drop_reason(struct raft_span datagram,
                                       const struct raft_seal_verdict *verdict)
{
    switch (verdict->result) {
    case RAFT_SEAL_VALID:
        return RAFT_DROP_NONE;
    case RAFT_SEAL_FORGED:
        return raft_datagram_verify(datagram) == RAFT_DROP_NONE ? RAFT_DROP_FORGED
                                                                : RAFT_DROP_CHECKSUM;
    case RAFT_SEAL_REPEATED:
        return RAFT_DROP_REPEATED;
    case RAFT_SEAL_STALE:
        return RAFT_DROP_STALE;
    }
    return RAFT_DROP_STALE;
}

enum raft_drop raft_sealed_verify(struct raft_seal *seal, struct raft_span datagram,
                                  const struct raft_datagram_header *header,
                                  struct raft_seal_verdict *verdict)
{
    *verdict = (struct raft_seal_verdict){.result = RAFT_SEAL_VALID};
    if (seal == nullptr) {
        return raft_datagram_verify(datagram);
    }

    bool is_greeting = header->type == RAFT_DATAGRAM_GREETING;
    const struct raft_seal_incoming incoming = {
        .datagram = {datagram.data, datagram.bytes + RAFT_SEAL_BYTES},
        .node = header->from,
        .now_ms = raft_clock_ms(),
        .is_greeting = is_greeting,
        .refused = header->id,
    };

    raft_seal_verify(seal, &incoming, verdict);
    /* The greeting of step 1 counts as stale, because it lacks our token. That is no error. */
    return is_greeting && verdict->is_new ? RAFT_DROP_NONE : find_drop_reason(datagram, verdict);
}

size_t raft_sealed_answer(struct raft_seal *seal, const struct raft_datagram_header *header,
                          uint64_t incarnation, const struct raft_seal_verdict *verdict,
                          uint8_t *buffer)
{
    size_t bytes = RAFT_HEADER_BYTES;
    if (verdict->answer == RAFT_SEAL_SILENCE) {
        return 0;
    }

    if (verdict->answer == RAFT_SEAL_AGAIN) { /* step 3 */
        bytes = raft_seal_again(seal, header->from, buffer);
        ASSERT(bytes > 0);
    } else {
        const struct raft_datagram_header greeting = {.type = RAFT_DATAGRAM_GREETING,
                                                      .cluster = header->cluster,
                                                      .from = header->to,
                                                      .to = header->from,
                                                      .incarnation = incarnation,
                                                      .id = verdict->refused,
                                                      .fragments = 1};
        raft_datagram_head(&greeting, 0, buffer);
    }

    return raft_sealed_finish(seal, &verdict->from, buffer, bytes);
}
