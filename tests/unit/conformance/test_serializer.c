/* SPDX-License-Identifier: MIT
 *
 * Tests of every serializer with valid bodies.
 */
#include "serializer_bodies.h"

static void check_message(const struct raft_message *got, const struct raft_message *sent)
{
    assert_int_equal(got->from, sent->from);
    assert_int_equal(got->to, sent->to);
    assert_int_equal(got->id, sent->id);
    assert_int_equal(got->term, sent->term);
    if (sent->type == RAFT_MESSAGE_VOTE) {
        assert_int_equal(got->vote.pre, sent->vote.pre);
        assert_int_equal(got->vote.transfer, sent->vote.transfer);
        assert_int_equal(got->vote.last_index, sent->vote.last_index);
        assert_int_equal(got->vote.last_term, sent->vote.last_term);
    } else if (sent->type == RAFT_MESSAGE_VOTE_REPLY) {
        assert_int_equal(got->vote_reply.pre, sent->vote_reply.pre);
        assert_int_equal(got->vote_reply.granted, sent->vote_reply.granted);
    } else if (sent->type == RAFT_MESSAGE_APPEND) {
        assert_int_equal(got->append.prev_index, sent->append.prev_index);
        assert_int_equal(got->append.prev_term, sent->append.prev_term);
        assert_int_equal(got->append.commit, sent->append.commit);
        assert_int_equal(got->append.count, sent->append.count);
        for (uint32_t i = 0; i < sent->append.count; i++) {
            assert_int_equal(got->append.entries[i].index, sent->append.entries[i].index);
            assert_int_equal(got->append.entries[i].term, sent->append.entries[i].term);
            assert_int_equal(got->append.entries[i].type, sent->append.entries[i].type);
            assert_int_equal(got->append.entries[i].bytes, sent->append.entries[i].bytes);
        }
    } else if (sent->type == RAFT_MESSAGE_APPEND_REPLY) {
        assert_int_equal(got->append_reply.ok, sent->append_reply.ok);
        assert_int_equal(got->append_reply.index, sent->append_reply.index);
        assert_int_equal(got->append_reply.hint_index, sent->append_reply.hint_index);
        assert_int_equal(got->append_reply.hint_term, sent->append_reply.hint_term);
        assert_int_equal(got->append_reply.last, sent->append_reply.last);
        assert_int_equal(got->append_reply.full, sent->append_reply.full);
    } else if (sent->type == RAFT_MESSAGE_READ_REPLY) {
        assert_int_equal(got->read_reply.refused, sent->read_reply.refused);
        assert_int_equal(got->read_reply.index, sent->read_reply.index);
    }
}

/* Each type of message, in each of its shapes. */
static void messages_round_trip(void **state)
{
    (void)state;
    uint8_t body[ROOM];
    for (int kind = 0; kind < KINDS; kind++) {
        struct raft_packet sent = make_sample(kind);
        struct raft_packet got;
        if (sent.kind != RAFT_PACKET_MESSAGE) {
            continue;
        }
        size_t bytes = encode_sample(kind, body, ROOM);
        assert_true(bytes > 0);
        assert_true(is_well_formed(body, bytes));
        assert_int_equal(decode_as(kind, body, bytes, &got), RAFT_OK);
        assert_int_equal(got.message.type, sent.message.type);
        check_message(&got.message, &sent.message);
        assert_int_equal(got.stamp.folder, sent.stamp.folder);
        assert_int_equal(got.stamp.founding, sent.stamp.founding);
        assert_int_equal(got.stamp.is_settled, sent.stamp.is_settled);
        assert_int_equal(got.stamp.expects, sent.stamp.expects);
    }
}

static void payloads_borrow_from_the_body(void **state)
{
    (void)state;
    uint8_t body[ROOM];
    struct raft_packet got = {.kind = RAFT_PACKET_MESSAGE, .message.type = RAFT_MESSAGE_APPEND};
    struct raft_span span = {.data = body, .bytes = encode_sample(3, body, ROOM)};
    assert_int_equal(serializer->ops->decode(serializer, span, &got, decoded_entries, ENTRIES),
                     RAFT_OK);
    assert_ptr_equal(got.message.append.entries, decoded_entries);
    assert_null(decoded_entries[0].data);
    for (int i = 1; i < ENTRIES; i++) {
        const uint8_t *data = decoded_entries[i].data;
        assert_true(data > body && data + decoded_entries[i].bytes <= body + span.bytes);
        assert_memory_equal(data, sample_entries[i].data, sample_entries[i].bytes);
    }
}

static void requests_and_replies_round_trip(void **state)
{
    (void)state;
    uint8_t body[ROOM];
    struct raft_packet got = {.kind = RAFT_PACKET_REQUEST};
    struct raft_packet sent = make_sample(8);
    struct raft_span span = {.data = body, .bytes = encode_sample(8, body, ROOM)};
    assert_true(is_well_formed(body, span.bytes));
    assert_int_equal(serializer->ops->decode(serializer, span, &got, nullptr, 0), RAFT_OK);
    assert_memory_equal(got.request.client, sent.request.client, 16);
    assert_int_equal(got.request.seq, sent.request.seq);
    assert_int_equal(got.request.known, sent.request.known);
    assert_int_equal(got.request.read, sent.request.read);
    assert_int_equal(got.request.command.bytes, 7);
    assert_memory_equal(got.request.command.data, "put k v", 7);
    for (int kind = 9; kind < 12; kind++) {
        sent = make_sample(kind);
        span.bytes = encode_sample(kind, body, ROOM);
        got.kind = RAFT_PACKET_REPLY;
        assert_true(is_well_formed(body, span.bytes));
        assert_int_equal(serializer->ops->decode(serializer, span, &got, nullptr, 0), RAFT_OK);
        assert_memory_equal(got.reply.client, sent.reply.client, 16);
        assert_int_equal(got.reply.seq, sent.reply.seq);
        assert_int_equal(got.reply.status, sent.reply.status);
        assert_int_equal(got.reply.leader, sent.reply.leader);
        assert_int_equal(got.reply.index, sent.reply.index);
        assert_int_equal(got.reply.term, sent.reply.term);
        assert_int_equal(got.reply.result.bytes, sent.reply.result.bytes);
    }
}

static void snapshots_round_trip(void **state)
{
    (void)state;
    uint8_t body[ROOM];
    struct raft_packet got;
    size_t bytes = encode_sample(12, body, ROOM);
    assert_true(is_well_formed(body, bytes));
    assert_int_equal(decode_as(12, body, bytes, &got), RAFT_OK);
    assert_int_equal(got.message.term, 6);
    assert_int_equal(got.message.snapshot.index, 90000);
    assert_int_equal(got.message.snapshot.term, 6);
    assert_int_equal(got.message.snapshot.bytes, 1ULL << 40);
    assert_int_equal(got.message.snapshot.checksum, UINT64_MAX);
    bytes = encode_sample(13, body, ROOM);
    assert_int_equal(decode_as(13, body, bytes, &got), RAFT_OK);
    assert_int_equal(got.fetch.index, 90000);
    assert_int_equal(got.fetch.checksum, UINT64_MAX);
    assert_int_equal(got.fetch.offset, 1ULL << 40);
    assert_int_equal(got.fetch.bytes, RAFT_CHUNK_BYTES_MAX);
    for (int kind = 14; kind < 16; kind++) {
        struct raft_packet sent = make_sample(kind);
        sent.chunk.is_waived = kind == 14;
        struct raft_span span = {body, serializer->ops->encode(serializer, &sent, body, ROOM)};
        got = (struct raft_packet){.kind = RAFT_PACKET_CHUNK};
        assert_int_equal(serializer->ops->decode(serializer, span, &got, nullptr, 0), RAFT_OK);
        assert_int_equal(got.chunk.index, sent.chunk.index);
        assert_int_equal(got.chunk.checksum, 7);
        assert_int_equal(got.chunk.offset, sent.chunk.offset);
        assert_int_equal(got.chunk.is_waived, sent.chunk.is_waived);
        assert_int_equal(got.chunk.data_checksum, sent.chunk.data_checksum);
        assert_int_equal(got.chunk.data.bytes, sent.chunk.data.bytes);
        assert_true(sent.chunk.data.bytes == 0 || memcmp(got.chunk.data.data, "a\0b", 3) == 0);
    }
}

static void too_small_a_buffer_gives_nothing(void **state)
{
    (void)state;
    uint8_t body[ROOM];
    for (int kind = 0; kind < KINDS; kind++) {
        size_t bytes = encode_sample(kind, body, ROOM);
        assert_int_equal(encode_sample(kind, body, bytes), bytes);
        for (size_t room = 0; room < bytes; room++) {
            assert_int_equal(encode_sample(kind, body, room), 0);
        }
    }
}

static void entry_bytes_is_a_bound(void **state)
{
    (void)state;
    static const uint32_t sizes[] = {0, 1, 31, 255, 256, 65535, 65536, 100000};
    static uint8_t payload[100000];
    static uint8_t body[200000];
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        struct raft_entry entry = {1, 1ULL << 62, RAFT_ENTRY_COMMAND, sizes[i], payload};
        struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE};
        packet.message.type = RAFT_MESSAGE_APPEND;
        packet.message.term = 1ULL << 62;
        size_t empty = serializer->ops->encode(serializer, &packet, body, sizeof body);
        packet.message.append.entries = &entry;
        packet.message.append.count = 1;
        size_t full = serializer->ops->encode(serializer, &packet, body, sizeof body);
        assert_true(full - empty <= serializer->ops->entry_bytes(serializer, sizes[i]));
    }
}

static void every_reply_status_has_a_name(void **state)
{
    (void)state;
    assert_string_equal(raft_reply_status_name(RAFT_REPLY_OK), "ok");
    assert_string_equal(raft_reply_status_name(RAFT_REPLY_UNKNOWN), "unknown");
    assert_string_equal(raft_reply_status_name(RAFT_REPLY_EXPIRED), "expired");
    assert_string_equal(raft_reply_status_name((enum raft_reply_status)99), "unknown status");
}

/* The encoder copies the head of an entry if the next one has the same. */
static void neighbours_may_differ_in_one_field(void **state)
{
    static const char data[] = "seventeen letters";
    static const struct raft_entry entries[] = {
        {.index = 1, .term = 1, .type = RAFT_ENTRY_COMMAND, .bytes = 17, .data = data},
        {.index = 2, .term = 2, .type = RAFT_ENTRY_COMMAND, .bytes = 17, .data = data},
        {.index = 3, .term = 2, .type = RAFT_ENTRY_CONFIG, .bytes = 17, .data = data},
        {.index = 4, .term = 2, .type = RAFT_ENTRY_CONFIG, .bytes = 16, .data = data},
        {.index = 5, .term = 2, .type = RAFT_ENTRY_CONFIG, .bytes = 16, .data = &data[1]}};
    struct raft_packet packet = make_sample(3);
    uint8_t body[ROOM];
    (void)state;
    packet.message.append = (struct raft_append){.count = 5, .entries = entries};
    size_t bytes = serializer->ops->encode(serializer, &packet, body, ROOM);
    assert_int_equal(serializer->ops->decode(serializer, (struct raft_span){body, bytes}, &packet,
                                             decoded_entries, 5),
                     RAFT_OK);
    for (size_t i = 0; i < 5; i++) {
        const struct raft_entry *got = &packet.message.append.entries[i];
        assert_true(got->term == entries[i].term && got->type == entries[i].type &&
                    got->bytes == entries[i].bytes);
        assert_memory_equal(got->data, entries[i].data, got->bytes);
    }
}

int main(void)
{
    const struct CMUnitTest both[] = {
        cmocka_unit_test(messages_round_trip),
        cmocka_unit_test(requests_and_replies_round_trip),
        cmocka_unit_test(snapshots_round_trip),
        cmocka_unit_test(too_small_a_buffer_gives_nothing),
        cmocka_unit_test(entry_bytes_is_a_bound),
        cmocka_unit_test(neighbours_may_differ_in_one_field),
    };
    const struct CMUnitTest msgpack[] = {
        cmocka_unit_test(payloads_borrow_from_the_body),
        cmocka_unit_test(every_reply_status_has_a_name),
    };
    int failed = cmocka_run_group_tests_name("msgpack", both, setup, nullptr);
    failed += cmocka_run_group_tests_name("json", both, setup_json, teardown_json);
    return failed + cmocka_run_group_tests_name("msgpack alone", msgpack, setup, nullptr);
}
