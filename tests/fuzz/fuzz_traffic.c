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
#include "traffic/examiner.h"
#include "traffic/note.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

struct result {
    uint64_t hash;
    bool is_stopped;
    struct raft_traffic_state *states[2]; /* nullptr = the values are only hashed */
    struct raft_traffic_examiner *examiners[2];
    raft_time now;
};

static struct raft_proto *proto;
static struct raft_traffic_record records[2];

static void check_printable(const char *text)
{
    for (; *text != 0; text++) {
        ASSERT((unsigned char)*text >= ' ');
    }
}

static void check_finding(void *context, const struct raft_traffic_finding *finding)
{
    (void)context;
    check_printable(finding->text);
    for (size_t i = 0; i < RAFT_TRAFFIC_LINES_MAX && finding->lines[i] != nullptr; i++) {
        check_printable(finding->lines[i]);
    }
}

static void check_record(void *context)
{
    const struct raft_traffic_record *record = context;
    for (uint32_t i = 0; i < record->claims_count; i++) {
        check_printable(record->claims[i].line);
    }
}

/* The record of the other end takes the way through JSON. */
static bool read_other(void *context, uint32_t slot, struct raft_traffic_record *other)
{
    if (slot > 1 || context == &records[slot]) {
        return false;
    }
    struct raft_json *json = raft_traffic_write_record(&records[slot]);
    raft_traffic_read_record(json, other);
    raft_json_free(&json);
    return true;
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
    if (result->states[0] == nullptr) {
        return;
    }
    raft_traffic_list_keys(&reading, value, &names, &layouts);
    result->now++;
    for (size_t i = 0; i < 2; i++) {
        const struct raft_traffic_message message =
            raft_traffic_state_take(result->states[i], &reading, route, result->now);
        raft_traffic_examiner_take(result->examiners[i], &reading, &message,
                                   &(struct raft_traffic_way){.port_owner = 2}, result->now);
    }
    char group[RAFT_TRAFFIC_NAME_BYTES];
    raft_traffic_find_group(&reading, group);
    check_printable(group);
}

static void skip(void *context, const char *why, bool is_final)
{
    struct result *result = context;
    result->is_stopped |= is_final;
    check_printable(why);
}

static void take_error(void *context, enum raft_traffic_side side, const char *text)
{
    (void)context, (void)side;
    check_printable(text);
}

static void feed(struct result *result, struct raft_span input, size_t part)
{
    struct raft_traffic_connection *connection =
        raft_traffic_open(&(struct raft_traffic_sink){take, skip, result, proto, take_error});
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
    if (proto == nullptr) {
        proto = raft_proto_load(CHECKOUT "/tests/fuzz/corpus/proto/raft.proto", why, sizeof why);
        ASSERT(proto != nullptr);
    }
    bool has_states = bytes % 8 == 0; /* They take far longer than the readers. */
    for (raft_id i = 0; i < 2 && has_states; i++) {
        whole.states[i] = raft_traffic_state_create(&(struct raft_facts_options){
            .self = i + 1, .config = {.count = 3, .members = {{1, 1}, {2, 1}, {3, 1}}}});
        raft_traffic_read_record(nullptr, &records[i]);
        records[i].node = i + 1;
        whole.examiners[i] = raft_traffic_examiner_create(&(struct raft_traffic_examiner_options){
            &records[i], whole.states[i], check_finding, check_record, read_other, &records[i]});
    }
    feed(&whole, (struct raft_span){data, bytes}, bytes);
    feed(&parts, (struct raft_span){data, bytes}, 1 + bytes % 13);
    ASSERT(whole.is_stopped || parts.is_stopped || whole.hash == parts.hash);
    raft_traffic_examiner_destroy(&whole.examiners[0]);
    raft_traffic_examiner_destroy(&whole.examiners[1]);
    raft_traffic_state_destroy(&whole.states[0]);
    raft_traffic_state_destroy(&whole.states[1]);
    return 0;
}
