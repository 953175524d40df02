/* SPDX-License-Identifier: MIT
 *
 * The list of waiting reads: one index request serves many of them. They are answered in order, and
 * only when the app has applied that index.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/reads.h"

enum { MAX = 4 };

static bool add(struct raft_waiting_reads *reads, uint64_t seq)
{
    struct raft_waiting_read read = {.caller = {.name = {.seq = seq}}};
    return raft_reads_add(reads, &read, (struct raft_span){"get", 3});
}

/* Returns the seq of a read that can be answered, 0 = none. */
static uint64_t take(struct raft_waiting_reads *reads, raft_index applied)
{
    struct raft_waiting_read read;
    if (!raft_reads_take(reads, applied, &read)) {
        return 0;
    }
    assert_int_equal(read.command_bytes, 3);
    assert_memory_equal(read.command, "get", 3);
    free(read.command);
    return read.caller.name.seq;
}

static uint64_t refuse(struct raft_waiting_reads *reads)
{
    struct raft_waiting_read read;
    if (!raft_reads_refuse(reads, &read)) {
        return 0;
    }
    free(read.command);
    return read.caller.name.seq;
}

static void one_request_serves_all_earlier_reads(void **state)
{
    struct raft_waiting_reads reads;
    uint64_t first;
    uint64_t second;
    (void)state;
    raft_reads_init(&reads, MAX);
    assert_false(raft_reads_ask(&reads, &first));
    assert_true(add(&reads, 1));
    assert_true(add(&reads, 2));
    assert_true(raft_reads_ask(&reads, &first));
    assert_true(add(&reads, 3));
    assert_false(raft_reads_ask(&reads, &second)); /* Only one request may be open. */
    raft_reads_know(&reads, 7);
    assert_true(raft_reads_ask(&reads, &second));
    assert_int_not_equal(first, second);
    assert_int_equal(take(&reads, 7), 1);
    assert_int_equal(take(&reads, 7), 2);
    assert_int_equal(take(&reads, 9), 0); /* The third read arrived after the request was sent. */
    raft_reads_know(&reads, 9);
    assert_int_equal(take(&reads, 9), 3);
    assert_false(raft_reads_ask(&reads, &first));
    raft_reads_finish(&reads);
}

static void test_a_read_waits_until_its_index_is_applied(void **state)
{
    struct raft_waiting_reads reads;
    uint64_t id;
    (void)state;
    raft_reads_init(&reads, MAX);
    assert_true(add(&reads, 1));
    assert_int_equal(take(&reads, 100), 0); /* The read index is not known yet. */
    assert_true(raft_reads_ask(&reads, &id));
    assert_int_equal(take(&reads, 100), 0);
    raft_reads_know(&reads, 7);
    assert_int_equal(take(&reads, 6), 0);
    assert_int_equal(take(&reads, 7), 1);
    raft_reads_finish(&reads);
}

static void a_refusal_concerns_only_requested_reads(void **state)
{
    struct raft_waiting_reads reads;
    uint64_t id;
    (void)state;
    raft_reads_init(&reads, MAX);
    assert_true(add(&reads, 1));
    assert_true(raft_reads_ask(&reads, &id));
    raft_reads_know(&reads, 5); /* This read waits until the app has applied index 5. */
    assert_true(add(&reads, 2));
    assert_true(add(&reads, 3));
    assert_true(raft_reads_ask(&reads, &id));
    assert_true(add(&reads, 4));
    assert_false(add(&reads, 5)); /* The list is full. */
    assert_int_equal(refuse(&reads), 3);
    assert_int_equal(refuse(&reads), 2);
    assert_int_equal(refuse(&reads), 0);
    assert_true(raft_reads_ask(&reads, &id));
    raft_reads_know(&reads, 6);
    assert_int_equal(take(&reads, 6), 1);
    assert_int_equal(take(&reads, 6), 4);
    assert_int_equal(take(&reads, 6), 0);
    raft_reads_finish(&reads);
}

/* Wraps around the ring many times; the remaining reads are freed at the end. */
static void the_ring_is_reused(void **state)
{
    struct raft_waiting_reads reads;
    uint64_t id;
    (void)state;
    raft_reads_init(&reads, MAX);
    for (uint64_t seq = 1; seq < 50; seq++) {
        assert_true(add(&reads, seq));
        assert_true(raft_reads_ask(&reads, &id));
        assert_int_equal(id, seq);
        raft_reads_know(&reads, seq);
        assert_int_equal(take(&reads, seq), seq);
    }
    assert_true(add(&reads, 50));
    raft_reads_finish(&reads);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_request_serves_all_earlier_reads),
        cmocka_unit_test(test_a_read_waits_until_its_index_is_applied),
        cmocka_unit_test(a_refusal_concerns_only_requested_reads),
        cmocka_unit_test(the_ring_is_reused),
    };
    return cmocka_run_group_tests_name("node_reads", tests, nullptr, nullptr);
}
