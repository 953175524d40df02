/* SPDX-License-Identifier: MIT
 *
 * A cluster gets a new key while it runs.
 */
#include "base/hash.h"
#include "comms/cipher.h"
#include "comms/sealed.h"
#include "unit/library/comms/seal_fixture.h"

enum { ROUNDS = 3000 };

static const struct raft_keys stages[] = {
    {1, {{1}}},      /* the former key */
    {2, {{2}, {1}}}, /* both */
    {1, {{2}}},      /* the new one */
};

static int setup(void **state)
{
    *state = make_world(1);
    return 0;
}

static int teardown(void **state)
{
    free_world(*state);
    return 0;
}

static void start_with(struct world *world, unsigned process, const struct raft_keys *keys)
{
    world->keys[process] = *keys;
    start_process(world, process);
}

static void change(struct world *world, unsigned process, const struct raft_keys *keys)
{
    world->keys[process] = *keys;
    raft_seal_change_keys(world->seals[process], keys);
}

/* Sends new content up to `attempts` times, and returns whether it arrived. */
static bool does_arrive(struct world *world, unsigned from, unsigned to, unsigned attempts)
{
    for (unsigned i = 0; i < attempts; i++) {
        uint32_t sent = send_data(world, from, to);
        world->now_ms += RAFT_SEAL_GREETING_MS;
        deliver_all(world);
        for (uint32_t j = sent; j < world->count; j++) {
            const struct record *record = &world->records[j];
            if (record->to == to && record->is_accepted && record->data[0] == 0) {
                return true;
            }
        }
    }
    return false;
}

static void processes_that_share_a_key_reach_each_other(void **state)
{
    static const struct raft_keys sets[] = {
        {1, {{1}}}, {1, {{2}}}, {2, {{1}, {2}}}, {2, {{2}, {1}}}, {2, {{3}, {1}}}};
    static const bool expected[5][5] = {
        {1, 0, 1, 1, 1}, {0, 1, 1, 1, 0}, {1, 1, 1, 1, 1}, {1, 1, 1, 1, 1}, {1, 0, 1, 1, 1}};
    struct world *world = *state;
    for (unsigned i = 0; i < 5; i++) {
        for (unsigned j = 0; j < 5; j++) {
            for (unsigned from = 2; from <= CLIENT; from += 2) {
                start_with(world, 1, &sets[i]);
                start_with(world, from, &sets[j]);
                assert_int_equal(does_arrive(world, from, 1, 2), expected[i][j]);
                assert_int_equal(from >= CLIENT || does_arrive(world, 1, from, 2),
                                 from >= CLIENT || expected[i][j]);
            }
        }
    }
}

/* What is sent with a key that stays arrives at once. */
static void a_pairing_outlives_another_key(void **state)
{
    struct world *world = *state;
    start_with(world, 1, &stages[0]);
    start_with(world, 2, &stages[0]);
    assert_true(does_arrive(world, 1, 2, 1) && does_arrive(world, 2, 1, 1));
    for (unsigned i = 1; i < 3; i++) {
        for (unsigned process = 1; process < 3; process++) {
            const struct raft_seal_party other = {.node = 3 - process, .key = 1};
            change(world, process, &stages[i]);
            send_greeting(world, process, 3 - process, &other, 0); /* as the adapters do */
            deliver_all(world);
            unsigned greetings = world->greetings;
            assert_int_equal(deliver(world, send_data(world, 1, 2)).result, RAFT_SEAL_VALID);
            assert_int_equal(deliver(world, send_data(world, 2, 1)).result, RAFT_SEAL_VALID);
            assert_int_equal(world->greetings, greetings);
            world->delivered = world->count;
        }
    }
}

/* A process without the former key cannot be reached with it. */
static void a_key_that_is_gone_proves_nothing(void **state)
{
    struct world *world = *state;
    start_with(world, 1, &stages[0]);
    start_with(world, 2, &stages[0]);
    assert_true(does_arrive(world, 1, 2, 1));
    change(world, 2, &stages[2]);
    assert_int_equal(deliver(world, send_data(world, 1, 2)).result, RAFT_SEAL_FORGED);
    uint32_t count = world->count;
    change(world, 1, &stages[2]);
    assert_true(does_arrive(world, 1, 2, 1));
    for (uint32_t i = 0; i < count; i++) {
        assert_int_not_equal(deliver(world, i).result, RAFT_SEAL_VALID);
    }
}

/* Each process gets its keys at another time, by a change or a restart, and the network loses and
 * repeats datagrams. deliver() checks that none is accepted twice. */
static void a_key_is_exchanged_under_load(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 50; seed++) {
        struct world *world = make_world(seed);
        unsigned stage[PROCESSES] = {0};
        for (unsigned step = 0; step < ROUNDS; step++) {
            unsigned process = 1 + (unsigned)raft_random_below(&world->random, 3);
            unsigned other = 1 + process % 3;
            unsigned wanted = step * 3 / ROUNDS;
            if (step == 0 || (stage[process] < wanted && step % 50 == 0)) {
                stage[process] = wanted;
                if (seed % 2 == 0) {
                    change(world, process, &stages[wanted]);
                } else {
                    start_with(world, process, &stages[wanted]);
                }
            }
            world->now_ms += raft_random_below(&world->random, 5);
            (void)send_data(world, process, other);
            while (world->delivered < world->count) {
                uint32_t next = world->delivered++;
                uint64_t luck = raft_random_below(&world->random, 100);
                if (luck >= 10) {
                    (void)deliver(world, next);
                }
                if (luck < 15) {
                    (void)deliver(world, (uint32_t)raft_random_below(&world->random, next + 1));
                }
            }
        }
        free_world(world);
    }
}

/* Returns a hash of zeros that were encrypted, and of their tag. */
static uint64_t hash_encrypted(const struct raft_cipher *cipher, size_t bytes)
{
    const uint8_t nonce[RAFT_CIPHER_NONCE_BYTES] = {1, [15] = 2, [23] = 1};
    uint8_t body[1000 + RAFT_CIPHER_TAG_BYTES] = {0};
    raft_cipher_apply(cipher, nonce, body, bytes);
    raft_cipher_sign(cipher, nonce, (struct raft_span){body, bytes}, body + bytes);
    return raft_hash_bytes(RAFT_HASH_SEED, body, bytes + RAFT_CIPHER_TAG_BYTES);
}

/* Both sides of one version would agree on a wrong key stream. */
static void bodies_of_all_sizes_keep_their_encrypted_form(void **state)
{
    struct raft_cipher cipher;
    uint64_t hash = 0;
    (void)state;
    raft_cipher_init(&cipher, 7, stages[0].list[0]);
    for (size_t bytes = 0; bytes <= 1000; bytes++) {
        hash = raft_hash_u64(hash, hash_encrypted(&cipher, bytes));
    }
    assert_int_equal(hash, 0xcdf8ab415220d944);
}

static void a_process_gets_one_greeting_in_each_interval(void **state)
{
    struct world *world = *state;
    uint32_t first = send_data(world, 1, 2);
    assert_int_equal(deliver(world, first).answer, RAFT_SEAL_GREETING);
    world->now_ms += RAFT_SEAL_GREETING_MS - 1;
    assert_int_equal(deliver(world, send_data(world, 1, 2)).answer, RAFT_SEAL_SILENCE);
    world->now_ms++;
    assert_int_equal(deliver(world, first).answer, RAFT_SEAL_SILENCE); /* a replay */
    assert_int_equal(deliver(world, send_data(world, 1, 2)).answer, RAFT_SEAL_GREETING);
}

static void only_a_small_datagram_is_kept_and_only_for_one_repetition(void **state)
{
    static uint8_t data[RAFT_SEAL_KEPT_MAX + 1];
    struct world *world = *state;
    const struct raft_seal_party party = {.node = 2};
    for (size_t bytes = RAFT_SEAL_KEPT_MAX; bytes <= sizeof data; bytes++) {
        assert_false(raft_seal_keep(world->seals[1], &party, (struct raft_span){data, bytes}));
        assert_int_equal(raft_seal_again(world->seals[1], 3, data), 0);
        assert_int_equal(raft_seal_again(world->seals[1], 2, data),
                         bytes < sizeof data ? bytes : 0);
        assert_int_equal(raft_seal_again(world->seals[1], 2, data), 0);
    }
}

static void a_pairing_in_use_survives_many_other_nodes(void **state)
{
    struct world *world = *state;
    assert_true(does_arrive(world, 1, 2, 1));
    for (raft_id id = 10; id < 10 + 3 * RAFT_NODES_MAX; id++) {
        const struct raft_seal_party other = {.node = id};
        assert_false(raft_seal_keep(world->seals[2], &other, (struct raft_span){"", 0}));
        assert_int_equal(deliver(world, send_data(world, 1, 2)).result, RAFT_SEAL_VALID);
    }
}

static void a_body_is_not_sent_before_the_pairing(void **state)
{
    struct world *world = *state;
    struct raft_datagram_header header = {
        .type = RAFT_MESSAGE_APPEND, .id = 9, .fragment = 1, .fragments = 2};
    const struct raft_seal_party party = {.node = 2};
    uint8_t data[BYTES + RAFT_SEAL_BYTES] = {0};
    raft_datagram_head(&header, BYTES - RAFT_HEADER_BYTES, data);
    struct raft_span datagram = {data, raft_sealed_finish(world->seals[1], &party, data, BYTES)};
    assert_int_equal(datagram.bytes, RAFT_HEADER_BYTES + RAFT_SEAL_BYTES);
    struct raft_span cut = {data, datagram.bytes - 1};
    assert_int_equal(raft_sealed_open(world->seals[2], &cut, &header), RAFT_DROP_SHORT);
    assert_int_equal(raft_sealed_open(world->seals[2], &datagram, &header), RAFT_DROP_NONE);
    assert_true(header.type == RAFT_DATAGRAM_GREETING && header.id == 0 && header.fragments == 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
        CASE(processes_that_share_a_key_reach_each_other),
        CASE(a_pairing_outlives_another_key),
        CASE(a_key_that_is_gone_proves_nothing),
        cmocka_unit_test(a_key_is_exchanged_under_load),
        cmocka_unit_test(bodies_of_all_sizes_keep_their_encrypted_form),
        CASE(a_process_gets_one_greeting_in_each_interval),
        CASE(only_a_small_datagram_is_kept_and_only_for_one_repetition),
        CASE(a_pairing_in_use_survives_many_other_nodes),
        CASE(a_body_is_not_sent_before_the_pairing),
#undef CASE
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
