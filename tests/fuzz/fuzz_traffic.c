/* SPDX-License-Identifier: MIT
 *
 * Feeds a connection to the readers of traffic. The input is a list of pieces: one byte for the
 * side, two for the length, and the bytes. If all is read, the same values must come from the bytes
 * in small parts. Both ends derive their state from each value, and all that is quoted must be
 * printable. The seeds net_rpc and grpc* were recorded from Go 1.19 and gRPC 1.51.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/reader.h"
#include "checkout.h"
#include "traffic/claims.h"
#include "traffic/state.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

struct result {
    uint64_t hash;
    bool is_stopped;
    struct raft_traffic_state *states[2]; /* NULL = the values are only hashed */
    raft_time now;
};

static struct raft_proto *proto;

static void check_printable(const char *text)
{
    for (; *text != 0; text++) {
        ASSERT((unsigned char)*text >= ' ');
    }
}

static void check_claim(const struct raft_traffic_reading *reading,
                        const struct raft_traffic_message *message)
{
    char text[RAFT_TRAFFIC_TEXT_BYTES];
    const struct raft_traffic_claim_options options = {
        .append = message, .has_campaigned = true, .port_kind = 1};
    struct raft_json *claim = raft_traffic_claim(reading, &options);
    ASSERT(raft_traffic_prove(claim, claim, text, sizeof text));
    check_printable(raft_json_string(claim, "line", ""));
    raft_traffic_find_group(reading, text);
    check_printable(text);
    raft_json_free(&claim);
}

static void take(void *context, const struct raft_traffic_value *value)
{
    static const struct raft_program_names names;
    static struct raft_traffic_layouts layouts;
    struct result *result = context;
    struct raft_traffic_reading reading;
    const struct raft_traffic_route route = {.from = 1 + value->side, .to = 2 - value->side};
    char *text = raft_json_text(value->body);
    result->hash = raft_hash_bytes(result->hash, text, strlen(text));
    free(text);
    if (result->states[0] == NULL) {
        return;
    }
    raft_traffic_list_keys(&reading, value, &names, &layouts);
    (void)raft_traffic_state_take(result->states[0], &reading, route, ++result->now);
    const struct raft_traffic_message message =
        raft_traffic_state_take(result->states[1], &reading, route, result->now);
    check_claim(&reading, &message);
}

static void skip(void *context, const char *why, bool is_final)
{
    struct result *result = context;
    result->is_stopped |= is_final;
    check_printable(why);
}

static void feed(struct result *result, struct raft_span input, size_t part)
{
    struct raft_traffic_connection *connection =
        raft_traffic_open(&(struct raft_traffic_sink){take, skip, result, proto});
    struct raft_reader reader;
    raft_reader_init(&reader, input);
    while (reader.left > 3) {
        enum raft_traffic_side side = raft_reader_number(&reader, 1) % 2;
        size_t left = (size_t)raft_reader_number(&reader, 2);
        for (left = MIN(left, reader.left); left > 0; left -= MIN(left, part)) {
            raft_traffic_feed(connection, side, raft_reader_span(&reader, MIN(left, part)));
        }
    }
    raft_traffic_close(&connection);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct result whole = {.hash = 0};
    struct result parts = {.hash = 0};
    char why[256];
    if (proto == NULL) {
        proto = raft_proto_load(CHECKOUT "/tests/fuzz/corpus/proto/raft.proto", why, sizeof why);
        ASSERT(proto != NULL);
    }
    bool has_states = bytes % 8 == 0; /* They take far longer than the readers. */
    for (raft_id i = 0; i < 2 && has_states; i++) {
        whole.states[i] = raft_traffic_state_create(&(struct raft_facts_options){
            .self = i + 1, .config = {.count = 3, .members = {{1, 1}, {2, 1}, {3, 1}}}});
    }
    feed(&whole, (struct raft_span){data, bytes}, bytes);
    feed(&parts, (struct raft_span){data, bytes}, 1 + bytes % 13);
    ASSERT(whole.is_stopped || parts.is_stopped || whole.hash == parts.hash);
    raft_traffic_state_destroy(&whole.states[0]);
    raft_traffic_state_destroy(&whole.states[1]);
    return 0;
}
