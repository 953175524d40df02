/* SPDX-License-Identifier: MIT
 *
 * The message queue compared with a model, across blocks. AddressSanitizer detects leaks and wrong
 * accesses.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "app/fifo.h"
#include "base/random.h"

enum { LENGTH_MAX = 6000 };

static uint8_t pattern[LENGTH_MAX + 256];

/* Returns message n of a test: its number determines its length and content. */
static struct raft_span make_message(uint64_t number)
{
    size_t length = number % 5 == 0 ? 0 : (size_t)(number * number % 300);
    if (number % 97 == 0) {
        length = LENGTH_MAX - number % 50;
    }
    return (struct raft_span){pattern + number % 256, length};
}

static void assert_message(struct raft_span message, uint64_t number)
{
    struct raft_span expected = make_message(number);
    assert_int_equal(message.bytes, expected.bytes);
    assert_memory_equal(message.data, expected.data, expected.bytes);
}

static void take(struct raft_fifo *fifo)
{
    struct raft_span message;
    assert_true(raft_fifo_peek(fifo, &message));
    assert_message(message, fifo->taken + 1);
    raft_fifo_drop(fifo);
}

static void messages_leave_in_order(void **state)
{
    struct raft_fifo fifo = {0};
    struct raft_random random;
    struct raft_span message;
    (void)state;
    raft_random_seed(&random, 1);
    for (int round = 0; round < 20000; round++) {
        /* The queue grows and becomes empty several times. */
        bool grows = round / 1000 % 2 == 0;
        if (raft_random_below(&random, 4) != 0 ? grows : !grows) {
            raft_fifo_put(&fifo, make_message(fifo.taken + fifo.count + 1));
        } else if (fifo.count > 0) {
            take(&fifo);
        }
        assert_int_equal(fifo.first == nullptr, fifo.count == 0);
        assert_int_equal(fifo.last == nullptr, fifo.count == 0);
    }
    while (fifo.count > 0) {
        take(&fifo);
    }
    assert_false(raft_fifo_peek(&fifo, &message));
    assert_null(fifo.first);
    assert_true(fifo.taken > 5000);
}

static void a_walk_can_start_at_any_message(void **state)
{
    struct raft_fifo fifo = {0};
    struct raft_fifo_walk walk;
    struct raft_span message;
    (void)state;
    raft_fifo_seek(&fifo, 1, &walk);
    assert_false(raft_fifo_next(&walk, &message));
    for (uint64_t number = 1; number <= 500; number++) {
        raft_fifo_put(&fifo, make_message(number));
    }
    for (int i = 0; i < 123; i++) {
        raft_fifo_drop(&fifo);
    }
    for (uint64_t from = 0; from <= 502; from++) {
        uint64_t number = from < 124 ? 124 : from; /* removed messages are skipped */
        raft_fifo_seek(&fifo, from, &walk);
        for (; raft_fifo_next(&walk, &message); number++) {
            assert_message(message, number);
        }
        assert_int_equal(number, from > 501 ? from : 501);
    }
    raft_fifo_seek(&fifo, UINT64_MAX, &walk);
    assert_false(raft_fifo_next(&walk, &message));
    while (raft_fifo_shrink(&fifo) > 0) {
    }
    assert_null(fifo.first);
    assert_int_equal(fifo.count, 0);
    assert_int_equal(fifo.taken, 123);
}

/* The blocks of a frozen queue are freed while they are read, not all at the end. */
static void a_frozen_queue_keeps_what_is_not_read(void **state)
{
    enum { MANY = 1000 };
    struct raft_fifo fifo = {0};
    struct raft_span message;
    (void)state;
    for (uint64_t number = 1; number <= MANY; number++) {
        raft_fifo_put(&fifo, make_message(number));
    }
    raft_fifo_freeze(&fifo);
    for (uint64_t number = 1; number <= MANY; number++) {
        if (number == MANY / 4) { /* The reader has passed some blocks that the queue still has. */
            while (fifo.count > 0) {
                take(&fifo);
            }
            assert_true(fifo.frozen->kept > 10);
        }
        raft_fifo_put(&fifo, make_message(fifo.taken + fifo.count + 1));
        assert_true(raft_fifo_read(fifo.frozen, &message));
        assert_message(message, number);
    }
    assert_false(raft_fifo_read(fifo.frozen, &message));
    assert_true(fifo.frozen->kept <= 1);
    while (fifo.count > 0) {
        take(&fifo);
    }
    raft_fifo_thaw(&fifo);
    while (raft_fifo_shrink(&fifo) > 0) {
    }
}

/* A leader's snapshot can replace a queue while its own one is written. */
static void a_frozen_queue_can_be_destroyed(void **state)
{
    struct raft_fifo fifo = {0};
    (void)state;
    for (uint64_t number = 1; number <= 200; number++) {
        raft_fifo_put(&fifo, make_message(number));
    }
    raft_fifo_freeze(&fifo);
    while (fifo.count > 100) {
        take(&fifo);
    }
    assert_true(fifo.frozen->kept > 1);
    while (raft_fifo_shrink(&fifo) > 0) {
    }
    assert_null(fifo.frozen);
}

/* Each page of a view seeks its first message. If a seek walked from the head, this test would take
 * 8 * 10^9 steps. */
static void a_seek_in_a_long_queue_does_not_walk(void **state)
{
    enum { COUNT = 800000, TAKEN = 1000 };
    struct raft_fifo fifo = {0};
    struct raft_fifo_walk walk;
    struct raft_span message;
    (void)state;
    for (uint64_t number = 1; number <= COUNT; number++) {
        raft_fifo_put(&fifo, (struct raft_span){pattern + number % 256, 100});
    }
    for (int i = 0; i < TAKEN; i++) {
        raft_fifo_drop(&fifo);
    }

    for (uint64_t number = TAKEN + 1; number <= COUNT; number++) {
        raft_fifo_seek(&fifo, number, &walk);
        assert_true(raft_fifo_next(&walk, &message));
        assert_int_equal(*(const uint8_t *)message.data, pattern[number % 256]);
    }
    while (raft_fifo_shrink(&fifo) > 0) {
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages_leave_in_order),
        cmocka_unit_test(a_walk_can_start_at_any_message),
        cmocka_unit_test(a_seek_in_a_long_queue_does_not_walk),
        cmocka_unit_test(a_frozen_queue_keeps_what_is_not_read),
        cmocka_unit_test(a_frozen_queue_can_be_destroyed),
    };
    for (size_t i = 0; i < sizeof pattern; i++) {
        pattern[i] = (uint8_t)(i * 7 + i / 251);
    }
    return cmocka_run_group_tests_name("fifo", tests, nullptr, nullptr);
}
