/* SPDX-License-Identifier: MIT
 *
 * Encodes and decodes sample bodies. The libraries msgpack and jansson decide which are valid.
 */
#ifndef TESTS_CONFORMANCE_SERIALIZER_BODIES_H
#define TESTS_CONFORMANCE_SERIALIZER_BODIES_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <msgpack.h>

#include "base/random.h"
#include "serializer_fixture.h"
#include "json/json.h"

enum { ROOM = 4096, RANDOM_CASES = 100000 };

static const struct raft_serializer *serializer;
static struct raft_entry decoded_entries[RAFT_PACKET_ENTRIES_MAX];

static inline size_t encode_sample(int kind, uint8_t *buffer, size_t bytes)
{
    struct raft_packet packet = make_sample(kind);
    return serializer->ops->encode(serializer, &packet, buffer, bytes);
}

/* Decodes a copy that ends exactly where the body ends, so that a sanitizer sees any over-read. */
static inline enum raft_error decode_as(int kind, const uint8_t *body, size_t bytes,
                                        struct raft_packet *packet)
{
    struct raft_packet sample = make_sample(kind);
    uint8_t *exact = malloc(bytes == 0 ? 1 : bytes);
    memcpy(exact, body, bytes);
    memset(packet, 0, sizeof *packet);
    packet->kind = sample.kind;
    packet->from = sample.from;
    packet->to = sample.to;
    packet->id = sample.id;
    if (sample.kind == RAFT_PACKET_MESSAGE) {
        packet->message.type = sample.message.type;
    }
    enum raft_error error =
        serializer->ops->decode(serializer, (struct raft_span){exact, bytes}, packet,
                                decoded_entries, RAFT_PACKET_ENTRIES_MAX);
    free(exact);
    return error;
}

/* Whether msgpack's own unpacker accepts these bytes as exactly one object. */
static inline bool is_msgpack(const uint8_t *body, size_t bytes)
{
    msgpack_unpacked unpacked;
    size_t offset = 0;
    msgpack_unpacked_init(&unpacked);
    msgpack_unpack_return result =
        msgpack_unpack_next(&unpacked, (const char *)body, bytes, &offset);
    msgpack_unpacked_destroy(&unpacked);
    return result == MSGPACK_UNPACK_SUCCESS && offset == bytes;
}

static bool is_text; /* true for JSON */

/* Whether jansson accepts a body. It does not support numbers above 2^63 - 1, so these are
 * shortened first. */
static inline bool is_json(const uint8_t *body, size_t bytes)
{
    char text[ROOM];
    char message[128];
    size_t used = 0;
    int digits = 0;
    struct raft_json *json = nullptr;
    for (size_t i = 0; i < bytes; i++) {
        digits = body[i] >= '0' && body[i] <= '9' ? digits + 1 : 0;
        if (digits <= 18) {
            text[used++] = (char)body[i];
        }
    }
    enum raft_error error = raft_json_parse(text, used, &json, message, sizeof message);
    raft_json_free(&json);
    return error == RAFT_OK;
}

static inline bool is_well_formed(const uint8_t *body, size_t bytes)
{
    return is_text ? is_json(body, bytes) : is_msgpack(body, bytes);
}

static inline int setup(void **state)
{
    (void)state;
    serializer = raft_serializer_msgpack();
    is_text = false;
    return 0;
}

static struct raft_serializer *json;

static inline int setup_json(void **state)
{
    (void)state;
    json = raft_serializer_json_create();
    assert_non_null(json);
    serializer = json;
    is_text = true;
    return 0;
}

static inline int teardown_json(void **state)
{
    (void)state;
    raft_serializer_json_destroy(&json);
    raft_serializer_json_destroy(&json); /* nullptr is allowed */
    return 0;
}

#endif
