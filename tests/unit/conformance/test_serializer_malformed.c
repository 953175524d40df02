/* SPDX-License-Identifier: MIT
 *
 * Tests of every serializer with invalid bodies. Tests of single bytes apply to msgpack only.
 */
#include "serializer/cursor.h"
#include "serializer_bodies.h"

static void a_truncated_body_is_malformed(void **state)
{
    (void)state;
    uint8_t body[ROOM];
    struct raft_packet got;
    for (int kind = 0; kind < KINDS; kind++) {
        size_t bytes = encode_sample(kind, body, ROOM);
        for (size_t cut = 0; cut < bytes; cut++) {
            assert_int_equal(decode_as(kind, body, cut, &got), RAFT_MALFORMED);
        }
    }
}

/* The array is whole, but ends after fewer fields. Only messages and STATE packets may do that. */
static void a_body_with_too_few_fields_is_malformed(void **state)
{
    (void)state;
    uint8_t body[ROOM];
    struct raft_packet got;
    for (int kind = 0; kind < KINDS; kind++) {
        enum raft_packet_kind of = make_sample(kind).kind;
        size_t bytes = encode_sample(kind, body, ROOM);
        if (of == RAFT_PACKET_MESSAGE || of == RAFT_PACKET_STATE) {
            continue;
        }
        assert_int_equal(body[0] & 0xf0, 0x90); /* a fixarray */
        while (body[0]-- > 0x90) {
            for (size_t cut = 1; cut <= bytes; cut++) {
                assert_int_equal(decode_as(kind, body, cut, &got), RAFT_MALFORMED);
            }
        }
    }
}

static void trailing_bytes_are_malformed(void **state)
{
    (void)state;
    uint8_t body[ROOM] = {0};
    struct raft_packet got;
    for (int kind = 0; kind < KINDS; kind++) {
        size_t bytes = encode_sample(kind, body, ROOM);
        body[bytes] = 0xc0;
        assert_int_equal(decode_as(kind, body, bytes + 1, &got), RAFT_MALFORMED);
    }
}

/* All decoded values are within the limits that the core relies on. */
static void check_bounds(const struct raft_packet *packet)
{
    const struct raft_append *append = &packet->message.append;
    if (packet->kind != RAFT_PACKET_MESSAGE) {
        return;
    }
    assert_true(packet->message.term <= 1ULL << 62);
    if (packet->message.type != RAFT_MESSAGE_APPEND) {
        return;
    }
    assert_true(append->count <= RAFT_PACKET_ENTRIES_MAX);
    assert_true(append->prev_index <= 1ULL << 62);
    for (uint32_t i = 0; i < append->count; i++) {
        assert_int_equal(append->entries[i].index, append->prev_index + 1 + i);
        assert_true(append->entries[i].term <= packet->message.term);
        assert_true(append->entries[i].term >=
                    (i == 0 ? append->prev_term : append->entries[i - 1].term));
        assert_true(append->entries[i].type >= RAFT_ENTRY_NOOP &&
                    append->entries[i].type <= RAFT_ENTRY_CONFIG);
    }
}

static void check_hostile(int kind, const uint8_t *body, size_t bytes)
{
    struct raft_packet got;
    enum raft_error error = decode_as(kind, body, bytes, &got);
    assert_true(error == RAFT_OK || error == RAFT_MALFORMED);
    if (error == RAFT_OK) {
        assert_true(is_well_formed(body, bytes));
        check_bounds(&got);
    }
}

static void every_flipped_bit_is_safe(void **state)
{
    (void)state;
    uint8_t body[ROOM];
    for (int kind = 0; kind < KINDS; kind++) {
        size_t bytes = encode_sample(kind, body, ROOM);
        for (size_t bit = 0; bit < bytes * 8; bit++) {
            body[bit / 8] ^= (uint8_t)(1U << bit % 8);
            check_hostile(kind, body, bytes);
            body[bit / 8] ^= (uint8_t)(1U << bit % 8);
        }
    }
}

static void random_bytes_are_safe(void **state)
{
    (void)state;
    struct raft_random random;
    raft_random_seed(&random, 5);
    for (int round = 0; round < RANDOM_CASES; round++) {
        uint8_t body[96];
        int kind = (int)raft_random_below(&random, KINDS);
        size_t bytes = encode_sample(kind, body, sizeof body);
        size_t from = (size_t)raft_random_below(&random, bytes + 1);
        size_t count = 1 + (size_t)raft_random_below(&random, 8);
        for (size_t i = from; i < from + count && i < sizeof body; i++) {
            body[i] = (uint8_t)raft_random_next(&random);
            if (i >= bytes) {
                bytes = i + 1;
            }
        }
        check_hostile(kind, body, bytes);
    }
}

static void huge_counts_allocate_nothing(void **state)
{
    (void)state;
    static const char *const bombs[] = {
        "\xdd\x00\xff\xff\xff", "\xdd\xff\xff\xff\xff", "\xdf\xff\xff\xff\xff",
        "\xc6\xff\xff\xff\xff", "\xdb\xff\xff\xff\xff", "\xc9\xff\xff\xff\xff",
        "\xdc\xff\xff",
    };
    struct raft_packet got;
    uint8_t nested[ROOM];
    for (size_t i = 0; i < sizeof bombs / sizeof bombs[0]; i++) {
        size_t bytes = bombs[i][0] == '\xdc' ? 3 : 5;
        for (int kind = 0; kind < KINDS; kind++) {
            assert_int_equal(decode_as(kind, (const uint8_t *)bombs[i], bytes, &got),
                             RAFT_MALFORMED);
        }
    }
    memset(nested, 0x91, sizeof nested);
    for (int kind = 0; kind < KINDS; kind++) {
        assert_int_equal(decode_as(kind, nested, sizeof nested, &got), RAFT_MALFORMED);
    }
    /* An append whose entry count, and whose payload, are larger than what remains. */
    static const uint8_t entries[] = {0x95, 6, 10, 4, 9, 0xdd, 0, 0, 2, 0};
    static const uint8_t payload[] = {0x95, 6, 10, 4, 9, 0x91, 0x93, 4, 2, 0xc6, 0, 0, 0xff, 0};
    assert_int_equal(decode_as(3, entries, sizeof entries, &got), RAFT_MALFORMED);
    assert_int_equal(decode_as(3, payload, sizeof payload, &got), RAFT_MALFORMED);
}

static void impossible_values_are_malformed(void **state)
{
    (void)state;
    static const struct {
        const char *why;
        int kind;
        uint8_t bytes;
        uint8_t body[32];
    } cases[] = {
        {"term 2^63", 7, 10, {0x91, 0xcf, 0x80}},
        {"term 2^62 + 1", 7, 10, {0x91, 0xcf, 0x40, 0, 0, 0, 0, 0, 0, 1}},
        {"a negative term", 7, 2, {0x91, 0xff}},
        {"a negative term, wide", 7, 3, {0x91, 0xd0, 0x80}},
        {"a term of nil", 7, 2, {0x91, 0xc0}},
        {"a float", 7, 6, {0x91, 0xca, 0x3f, 0x80}},
        {"timeout_now of term 0", 7, 2, {0x91, 0}},
        {"one element too many", 7, 3, {0x92, 1, 1}},
        {"a number for a bool", 2, 4, {0x93, 6, 1, 0}},
        {"vote: last index without a term", 0, 6, {0x95, 6, 0xc2, 0xc2, 3, 0}},
        {"vote: last term above the term", 0, 6, {0x95, 6, 0xc2, 0xc2, 3, 7}},
        {"append: prev term above the term", 3, 6, {0x95, 6, 3, 7, 0, 0x90}},
        {"append: entry of term 0", 3, 11, {0x95, 6, 0, 0, 0, 0x91, 0x93, 0, 2, 0xc4, 0}},
        {"append: entry older than prev", 3, 11, {0x95, 6, 3, 4, 0, 0x91, 0x93, 3, 2, 0xc4, 0}},
        {"append: entry above the term", 3, 11, {0x95, 6, 3, 4, 0, 0x91, 0x93, 7, 2, 0xc4, 0}},
        {"append: falling terms",
         3,
         16,
         {0x95, 6, 3, 4, 0, 0x92, 0x93, 6, 2, 0xc4, 0, 0x93, 5, 2, 0xc4, 0}},
        {"append: an entry of two fields", 3, 11, {0x95, 6, 3, 4, 0, 0x91, 0x92, 5, 2, 0xc4, 0}},
        {"append of term 0", 3, 6, {0x95, 0, 0, 0, 0, 0x90}},
        {"vote of term 0", 0, 6, {0x95, 0, 0xc2, 0xc2, 0, 0}},
        {"snapshot of index 0", 12, 6, {0x95, 6, 0, 0, 1, 1}},
        {"snapshot without bytes", 12, 6, {0x95, 6, 3, 4, 0, 1}},
        {"snapshot above the term", 12, 6, {0x95, 6, 3, 7, 1, 1}},
        {"a stamp without a folder", 7, 6, {0x95, 6, 0, 1, 0xc2, 0}},
        {"a part of a stamp", 7, 3, {0x92, 6, 1}},
        {"append: unknown entry type", 3, 11, {0x95, 6, 3, 4, 0, 0x91, 0x93, 5, 4, 0xc4, 0}},
        {"append: entry type 0", 3, 11, {0x95, 6, 3, 4, 0, 0x91, 0x93, 5, 0, 0xc4, 0}},
        {"append: payload is a string", 3, 11, {0x95, 6, 3, 4, 0, 0x91, 0x93, 5, 2, 0xa0, 0}},
        {"request: client id of 3 bytes", 8, 11, {0x95, 0xc4, 3, 1, 2, 3, 1, 0, 0, 0xc4, 0}},
        {"request: no such kind of read", 8, 24, {0x95, 0xc4, 16, [19] = 1, 0, 3, 0xc4, 0}},
        {"request: an index beyond the largest",
         8,
         32,
         {0x95, 0xc4, 16, [19] = 1, 0xcf, 0x40, 0, 0, 0, 0, 0, 0, 1, 0, 0xc4, 0}},
    };
    struct raft_packet got;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        if (decode_as(cases[i].kind, cases[i].body, cases[i].bytes, &got) != RAFT_MALFORMED) {
            fail_msg("%s was accepted", cases[i].why);
        }
    }
}

static void integers_may_be_wider_than_needed(void **state)
{
    (void)state;
    static const uint8_t wide[][10] = {
        {0x91, 0xcc, 6},       {0x91, 0xcd, 0, 6},    {0x91, 0xce, 0, 0, 0, 6},
        {0x91, 0xd0, 6},       {0x91, 0xd1, 0, 6},    {0x91, 0xd2, 0, 0, 0, 6},
        {0x91, 0xcf, [9] = 6}, {0x91, 0xd3, [9] = 6},
    };
    static const size_t bytes[] = {3, 4, 6, 3, 4, 6, 10, 10};
    struct raft_packet got;
    for (size_t i = 0; i < sizeof bytes / sizeof bytes[0]; i++) {
        assert_int_equal(decode_as(7, wide[i], bytes[i], &got), RAFT_OK);
        assert_int_equal(got.message.term, 6);
    }
}

static void an_unknown_reply_status_is_malformed(void **state)
{
    (void)state;
    uint8_t body[ROOM];
    struct raft_packet got;
    size_t bytes = encode_sample(11, body, ROOM);
    enum { STATUS_AT = 1 + 18 + 1 };
    assert_int_equal(body[STATUS_AT], RAFT_REPLY_OK);
    body[STATUS_AT] = 100;
    assert_int_equal(decode_as(11, body, bytes, &got), RAFT_MALFORMED);
}

/* Values that can be encoded but that no correct peer sends. */
static void values_out_of_range_are_malformed(void **state)
{
    (void)state;
    static uint8_t much[RAFT_CHUNK_BYTES_MAX + 1];
    static uint8_t body[2 * sizeof much];
    const struct raft_chunk chunk = {.index = 1, .data = {much, 8}};
    struct raft_packet packets[] = {
        {.kind = RAFT_PACKET_FETCH, .fetch = {.index = 0, .bytes = 1}},
        {.kind = RAFT_PACKET_FETCH, .fetch = {.index = 1, .bytes = 0}},
        {.kind = RAFT_PACKET_FETCH, .fetch = {.index = 1, .bytes = RAFT_CHUNK_BYTES_MAX + 1}},
        {.kind = RAFT_PACKET_CHUNK, .chunk = {.index = 0, .data = {much, 8}}},
        {.kind = RAFT_PACKET_CHUNK, .chunk = {.index = 1, .data = {much, sizeof much}}},
        {.kind = RAFT_PACKET_REQUEST, .request = {.read = (enum raft_read_kind)3}},
        {.kind = RAFT_PACKET_REPLY, .reply = {.status = (enum raft_reply_status)100}},
        {.kind = RAFT_PACKET_CHUNK, .chunk = chunk},
    };
    enum { COUNT = sizeof packets / sizeof packets[0] };
    for (size_t i = 0; i < COUNT; i++) { /* all except the last one */
        struct raft_packet got = {.kind = packets[i].kind};
        struct raft_span span = {
            body, serializer->ops->encode(serializer, &packets[i], body, sizeof body)};
        assert_true(span.bytes > 0);
        assert_int_equal(serializer->ops->decode(serializer, span, &got, decoded_entries, 2),
                         i + 1 < COUNT ? RAFT_MALFORMED : RAFT_OK);
    }
    for (size_t bytes = 0; bytes <= 2; bytes++) { /* an unknown message type, with any body */
        struct raft_packet got = {.kind = RAFT_PACKET_MESSAGE,
                                  .message.type = (enum raft_message_type)50};
        const struct raft_span span = {is_text ? "[]" : "\x90", is_text || bytes > 0 ? bytes : 0};
        assert_int_equal(serializer->ops->decode(serializer, span, &got, decoded_entries, 2),
                         RAFT_MALFORMED);
    }
}

static void more_entries_than_room_is_malformed(void **state)
{
    (void)state;
    uint8_t body[ROOM];
    struct raft_packet got = {.kind = RAFT_PACKET_MESSAGE, .message.type = RAFT_MESSAGE_APPEND};
    struct raft_span span = {.data = body, .bytes = encode_sample(3, body, ROOM)};
    assert_int_equal(serializer->ops->decode(serializer, span, &got, decoded_entries, 2),
                     RAFT_MALFORMED);
}

/* Zeros follow the first byte, so each length is 0. */
static void each_first_byte_has_one_type(void **state)
{
    (void)state;
    for (unsigned lead = 0; lead < 256; lead++) {
        const uint8_t bytes[17] = {(uint8_t)lead};
        struct raft_reader readers[5];
        for (size_t i = 0; i < 5; i++) {
            raft_reader_init(&readers[i], (struct raft_span){bytes, sizeof bytes});
        }
        (void)raft_cursor_uint(&readers[0], UINT64_MAX);
        (void)raft_cursor_bool(&readers[1]);
        (void)raft_cursor_array(&readers[2], UINT32_MAX);
        (void)raft_cursor_bytes(&readers[3], UINT32_MAX);
        raft_cursor_skip(&readers[4], 1);
        const bool is_type[] = {
            lead <= 0x7f || (lead >= 0xcc && lead <= 0xd3), lead == 0xc2 || lead == 0xc3,
            lead >> 4 == 9 || lead == 0xdc || lead == 0xdd, lead >= 0xc4 && lead <= 0xc6};
        for (size_t i = 0; i < 4; i++) {
            assert_int_equal(!readers[i].bad, is_type[i]);
        }
        assert_int_equal(!readers[4].bad, is_type[0] || is_type[1] || is_type[2] || is_type[3]);
    }
}

static void json_has_limits_for_numbers_and_depth(void **state)
{
    static const struct {
        const char *text;
        enum raft_error error;
    } rows[] = {{"[18446744073709551615]", RAFT_OK},
                {"[18446744073709551616]", RAFT_MALFORMED},
                {"[1,]", RAFT_MALFORMED},
                {"[1]]", RAFT_MALFORMED},
#define KNOWN_FIELDS "[5,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,false,0,0,0,false,0,0,0,"
                {KNOWN_FIELDS "[[[]]]]", RAFT_OK},
                {KNOWN_FIELDS "[[[[]]]]]", RAFT_MALFORMED},
                {KNOWN_FIELDS "trie]", RAFT_MALFORMED}};
    struct raft_packet got;
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(decode_as(18, (const uint8_t *)rows[i].text, strlen(rows[i].text), &got),
                         rows[i].error);
    }
}

int main(void)
{
    const struct CMUnitTest both[] = {
        cmocka_unit_test(a_truncated_body_is_malformed),
        cmocka_unit_test(trailing_bytes_are_malformed),
        cmocka_unit_test(every_flipped_bit_is_safe),
        cmocka_unit_test(random_bytes_are_safe),
        cmocka_unit_test(values_out_of_range_are_malformed),
        cmocka_unit_test(more_entries_than_room_is_malformed),
    };
    const struct CMUnitTest msgpack[] = {
        cmocka_unit_test(an_unknown_reply_status_is_malformed),
        cmocka_unit_test(a_body_with_too_few_fields_is_malformed),
        cmocka_unit_test(huge_counts_allocate_nothing),
        cmocka_unit_test(impossible_values_are_malformed),
        cmocka_unit_test(integers_may_be_wider_than_needed),
        cmocka_unit_test(each_first_byte_has_one_type),
    };
    const struct CMUnitTest text[] = {cmocka_unit_test(json_has_limits_for_numbers_and_depth)};
    int failed = cmocka_run_group_tests_name("msgpack", both, setup, nullptr);
    failed += cmocka_run_group_tests_name("json", both, setup_json, teardown_json);
    failed += cmocka_run_group_tests_name("json alone", text, setup_json, teardown_json);
    return failed + cmocka_run_group_tests_name("msgpack alone", msgpack, setup, nullptr);
}
