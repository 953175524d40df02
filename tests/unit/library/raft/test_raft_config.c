/* SPDX-License-Identifier: MIT
 *
 * Configurations as values: their order, their encoding, and which ones are valid.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "raft/config.h"

enum {
    VOTER = RAFT_MEMBER_VOTER,
    OLD = RAFT_MEMBER_OLD_VOTER,
    LEARNER = RAFT_MEMBER_LEARNER,
    JOINING = RAFT_MEMBER_JOINING
};

static void members_are_sorted_by_id(void **state)
{
    struct raft_config config = {0};
    struct raft_config other;
    (void)state;

    assert_true(raft_config_set(&config, 5, VOTER));
    assert_true(raft_config_set(&config, 2, LEARNER));
    assert_true(raft_config_set(&config, 9, VOTER | OLD));
    assert_int_equal(config.count, 3);
    assert_int_equal(config.members[0].id, 2);
    assert_int_equal(config.members[2].id, 9);
    assert_int_equal(raft_config_flags(&config, 5), VOTER);
    assert_int_equal(raft_config_flags(&config, 4), 0);
    assert_int_equal(raft_config_flags(&config, 10), 0);
    assert_int_equal(raft_config_count(&config, VOTER), 2);
    assert_int_equal(raft_config_count(&config, LEARNER | OLD), 2);
    assert_true(raft_config_is_joint(&config));
    other = config;
    assert_true(raft_config_equals(&config, &other));
    assert_true(raft_config_set(&config, 9, VOTER));
    assert_false(raft_config_is_joint(&config));
    assert_false(raft_config_equals(&config, &other));
    assert_true(raft_config_set(&config, 2, 0));
    assert_true(raft_config_set(&config, 2, 0));
    assert_int_equal(config.count, 2);
    assert_int_equal(config.members[0].id, 5);
    assert_false(raft_config_equals(&config, &other));
}

static void a_full_configuration_accepts_no_member(void **state)
{
    struct raft_config config;
    (void)state;

    raft_config_voters(&config, RAFT_NODES_MAX + 1);
    assert_int_equal(config.count, RAFT_NODES_MAX);
    assert_true(raft_config_is_valid(&config));
    assert_false(raft_config_set(&config, RAFT_NODES_MAX + 1, VOTER));
    assert_true(raft_config_set(&config, RAFT_NODES_MAX, LEARNER));
    config.count = RAFT_NODES_MAX + 1;
    assert_false(raft_config_is_valid(&config));
}

static void a_configuration_survives_encoding(void **state)
{
    struct raft_config config;
    struct raft_config read;
    uint8_t bytes[RAFT_CONFIG_BYTES_MAX];
    size_t count;
    (void)state;

    raft_config_voters(&config, RAFT_NODES_MAX);
    config.members[RAFT_NODES_MAX - 1].id = UINT32_MAX;
    config.members[1].flags = OLD | LEARNER;
    config.members[2].flags = LEARNER | JOINING;
    count = raft_config_encode(&config, bytes);
    assert_int_equal(count, RAFT_CONFIG_BYTES_MAX);
    assert_true(raft_config_decode(bytes, count, &read));
    assert_true(raft_config_equals(&config, &read));
    raft_config_voters(&config, 2);
    config.members[0].id = 0x00ffffff;
    count = raft_config_encode(&config, bytes);
    assert_false(raft_config_decode(bytes, count, &read)); /* Out of order. */
    config.members[1].id = 0x01000000;
    count = raft_config_encode(&config, bytes);
    assert_true(raft_config_decode(bytes, count, &read));
    assert_true(raft_config_equals(&config, &read));
    raft_config_voters(&config, 0x2);
    config.members[1].id = 0x01020304;
    count = raft_config_encode(&config, bytes);
    assert_memory_equal(bytes, "\2\1\0\0\0\1\4\3\2\1\1", 11);
    assert_int_equal(count, 11);
    memset(bytes + count, 0xff, sizeof bytes - count); /* Members after the last one are ignored. */
    assert_true(raft_config_decode(bytes, count, &read));
    assert_int_equal(read.members[2].id, 0);
    assert_int_equal(read.members[2].flags, 0);
    for (size_t shorter = 0; shorter < count; shorter++) {
        assert_false(raft_config_decode(bytes, shorter, &read));
    }
    assert_false(raft_config_decode(bytes, count + 1, &read));
    bytes[0] = RAFT_NODES_MAX + 1;
    assert_false(raft_config_decode(bytes, 1 + 5 * (size_t)bytes[0], &read));
}

/* Notes ascend by member and kind. Their content does not matter. */
static void notes_follow_the_members(void **state)
{
    static const struct {
        const char *bytes;
        size_t count;
        bool good;
    } rows[] = {
        {"\1\0\0\0\1\0", 6, true},
        {"\1\0\0\0\1\2ab\1\0\0\0\2\1c\2\0\0\0\1\1d", 22, true},
        {"\1\0\0\0\1\2ab\1\0\0\0\1\1c", 15, false}, /* twice */
        {"\2\0\0\0\1\0\1\0\0\0\1\0", 12, false},
        {"\3\0\0\0\1\0", 6, false}, /* no member */
        {"\0\0\0\0\0\0", 6, false},
        {"\1\0\0\0\1\2a", 7, false},
        {"\1\0\0\0\1", 5, false},
    };
    struct raft_config config;
    struct raft_config read;
    uint8_t bytes[RAFT_CONFIG_PAYLOAD_MAX + 1] = {0};
    (void)state;

    raft_config_voters(&config, 2);
    size_t members = raft_config_encode(&config, bytes);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        memcpy(bytes + members, rows[i].bytes, rows[i].count);
        assert_int_equal(raft_config_decode(bytes, members + rows[i].count, &read), rows[i].good);
    }
    struct raft_span notes = raft_config_notes((struct raft_span){bytes, members + 6});
    assert_ptr_equal(notes.data, bytes + members);
    assert_int_equal(notes.bytes, 6);
    for (uint8_t kind = 0; kind < 43; kind++) { /* 43 notes of 261 bytes are too many. */
        memcpy(bytes + members + 261 * (size_t)kind, (const uint8_t[]){1, 0, 0, 0, kind, 255}, 6);
    }
    assert_true(raft_config_decode(bytes, members + 261 * (size_t)42, &read));
    assert_false(raft_config_decode(bytes, members + 261 * (size_t)43, &read));
}

/* Configurations that a leader must not write are refused, whatever their source. */
static void impossible_configurations_are_not_valid(void **state)
{
    static const uint32_t bad[] = {0,
                                   JOINING,
                                   VOTER | LEARNER,
                                   VOTER | JOINING,
                                   OLD | JOINING,
                                   VOTER | OLD | LEARNER,
                                   VOTER | 16U,
                                   16,
                                   128};
    struct raft_config config;
    struct raft_config read;
    uint8_t bytes[RAFT_CONFIG_BYTES_MAX];
    (void)state;

    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        raft_config_voters(&config, 3);
        config.members[1].flags = bad[i];
        assert_false(raft_config_is_valid(&config));
        assert_false(raft_config_decode(bytes, raft_config_encode(&config, bytes), &read));
    }
    raft_config_voters(&config, 3);
    config.members[1].id = 1;
    assert_false(raft_config_is_valid(&config)); /* A member is listed twice. */
    config.members[1].id = 4;
    assert_false(raft_config_is_valid(&config)); /* The members are out of order. */
    config.members[0].id = 0;
    assert_false(raft_config_is_valid(&config)); /* There is no member. */
    raft_config_voters(&config, 0);
    assert_false(raft_config_is_valid(&config));
    assert_true(raft_config_set(&config, 1, LEARNER));
    assert_true(raft_config_set(&config, 2, OLD));
    /* Without a voter after the joint configuration. */
    assert_false(raft_config_is_valid(&config));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_are_sorted_by_id),
        cmocka_unit_test(a_full_configuration_accepts_no_member),
        cmocka_unit_test(a_configuration_survives_encoding),
        cmocka_unit_test(notes_follow_the_members),
        cmocka_unit_test(impossible_configurations_are_not_valid),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
