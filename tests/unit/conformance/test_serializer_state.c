/* SPDX-License-Identifier: MIT
 *
 * What a node says of itself, written and read by each serializer. Nodes of other versions have
 * fewer or more fields.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "unit/conformance/serializer_fixture.h"

static enum raft_error decode(const struct raft_serializer *serializer, const char *body,
                              size_t bytes, struct raft_state *state)
{
    struct raft_packet got = {.kind = RAFT_PACKET_STATE};
    const struct raft_span span = {body, bytes};
    enum raft_error error = serializer->ops->decode(serializer, span, &got, nullptr, 0);
    *state = got.state;
    return error;
}

/* Compares field by field, because a copy of a struct need not keep its padding. */
static void assert_same_state(const struct raft_state *got, const struct raft_state *wanted)
{
    assert_int_equal(got->features, wanted->features);
    assert_int_equal(got->known, wanted->known);
    assert_int_equal(got->differs, wanted->differs);
    assert_int_equal(got->equal, wanted->equal);
    assert_memory_equal(got->digests, wanted->digests, sizeof got->digests);
    assert_int_equal(got->former, wanted->former);
    assert_int_equal(got->lost, wanted->lost);
    assert_int_equal(got->removed, wanted->removed);
    assert_int_equal(got->extent, wanted->extent);
    assert_int_equal(got->asks, wanted->asks);
    assert_int_equal(got->awaits, wanted->awaits);
    assert_int_equal(got->commit, wanted->commit);
    assert_int_equal(got->commit_of_others, wanted->commit_of_others);
}

static void check_round_trip(const struct raft_serializer *serializer)
{
    char body[512];
    struct raft_state got;
    const struct raft_packet sent = make_sample(18);
    size_t bytes = serializer->ops->encode(serializer, &sent, body, sizeof body);
    assert_int_equal(decode(serializer, body, bytes, &got), RAFT_OK);
    assert_same_state(&got, &sent.state);
}

static void check_fields(const struct raft_serializer *serializer, const char *body, size_t bytes)
{
    const struct raft_state features = {.features = 5};
    struct raft_state got;
    assert_int_equal(decode(serializer, body, bytes, &got), RAFT_OK);
    assert_same_state(&got, &features);
    for (size_t cut = 0; cut < bytes; cut++) {
        assert_int_equal(decode(serializer, body, cut, &got), RAFT_MALFORMED);
    }
}

static void msgpack(void **state)
{
    static const char few[] = "\x91\x05";
    static const char more[] = "\xdc\0\x1b\x05\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\xc2\0\0\0\xc2\0\0\0"
                               "\x92"
                               "\x93\1\2\3\xc3\xc4\2ab\xcd\2\3";
    const struct raft_serializer *serializer = raft_serializer_msgpack();
    struct raft_state got;
    (void)state;
    check_round_trip(serializer);
    check_fields(serializer, few, sizeof few - 1);
    check_fields(serializer, more, sizeof more - 1);
    assert_int_equal(decode(serializer, "\xdd\xff\xff\xff\xff\x05", 6, &got), RAFT_MALFORMED);
}

static void json(void **state)
{
    static const char more[] =
        "[5,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,false,0,0,0,false,0,0,0,[[1,2,3],true],\"YWI=\",515]";
    struct raft_serializer *serializer = raft_serializer_json_create();
    (void)state;
    check_round_trip(serializer);
    check_fields(serializer, "[5]", 3);
    check_fields(serializer, more, sizeof more - 1);
    raft_serializer_json_destroy(&serializer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(msgpack), cmocka_unit_test(json)};
    return cmocka_run_group_tests_name("serializer_state", tests, nullptr, nullptr);
}
