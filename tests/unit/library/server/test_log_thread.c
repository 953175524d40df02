/* SPDX-License-Identifier: MIT
 *
 * The log's thread: persists complete in order, one write contains all waiting persists, a full
 * disk is retried, and any other error ends the thread.
 */
#include "unit/library/server/log_thread_fixture.h"

static void test_waiting_persists_become_one_write(void **state)
{
    (void)state;
    gate.is_gated = true;
    assert_true(raft_server_log_start(thread));
    submit(1);
    wait_until_asked();
    for (uint64_t seq = 2; seq <= 11; seq++) {
        submit(seq);
    }
    raft_server_log_deliver(thread, door);
    assert_int_equal(told_count, 0); /* nothing is durable yet */
    allow();
    wait_for('p', 1);
    assert_int_equal(told_count, 1);
    wait_until_asked();
    allow();
    wait_for('p', 11);
    assert_int_equal(gate.writes_count, 2);
    assert_int_equal(gate.sizes[0], 1);
    assert_int_equal(gate.sizes[1], 10);
}

static void test_persists_of_one_turn_become_one_write(void **state)
{
    (void)state;
    assert_true(raft_server_log_start(thread));
    raft_server_log_gather(thread);
    for (uint64_t seq = 1; seq <= 5; seq++) {
        submit(seq);
    }
    assert_int_equal(raft_server_log_work(thread), RAFT_SERVER_WORKS);
    raft_server_log_release(thread);
    wait_for('p', 5);
    assert_int_equal(gate.writes_count, 1);
    assert_int_equal(gate.sizes[0], 5);
    assert_int_equal(raft_server_log_work(thread), RAFT_SERVER_RESTS);
}

static void test_completions_come_in_order(void **state)
{
    (void)state;
    assert_true(raft_server_log_start(thread));
    for (uint64_t seq = 1; seq <= 10000; seq++) {
        submit(seq);
    }
    wait_for('p', 10000);
    for (uint32_t i = 1; i < told_count; i++) {
        assert_true(told[i].number > told[i - 1].number);
    }
    assert_int_equal(gate.term, 10000);
}

static void test_a_read_sees_every_write_before_it(void **state)
{
    (void)state;
    gate.is_gated = true;
    assert_true(raft_server_log_start(thread));
    submit(1);
    wait_until_asked();
    submit(2);
    ask_for(70, 5);
    submit(3);
    allow();
    wait_until_asked();
    allow();
    wait_for('r', 70);
    assert_int_equal(told_error, RAFT_OK);
    assert_int_equal(told_entry.index, 5);
    assert_int_equal(told_entry.term, 2);
    wait_until_asked();
    allow();
    wait_for('p', 3);
    ask_for(71, 99);
    wait_for('r', 71);
    assert_int_equal(told_error, RAFT_NOT_FOUND);
}

/* A full disk is reported once; the batch is kept and written when there is space. */
static void test_a_full_disk_is_retried(void **state)
{
    (void)state;
    atomic_store(&gate.error, RAFT_FULL);
    submit(1);
    submit(2);
    assert_true(raft_server_log_start(thread));
    wait_for('g', 0);
    assert_int_equal(raft_server_log_work(thread), RAFT_SERVER_LACKS_SPACE);
    while (atomic_load(&gate.tries) < 3) {
        struct pollfd poller = {.fd = raft_server_log_fd(thread), .events = POLLIN};
        (void)poll(&poller, 1, 1);
        raft_server_log_deliver(thread, door);
    }
    assert_int_equal(told_count, 1);
    atomic_store(&gate.error, RAFT_OK);
    wait_for('p', 2);
    assert_int_equal(told_count, 3);
    assert_int_equal(told[1].what, 'b');
    assert_int_equal(gate.sizes[0], 2);
    submit(3);
    wait_for('p', 3);
}

static void test_a_term_and_a_snapshot_overtake_a_write_that_waits(void **state)
{
    (void)state;
    struct raft_writer *writer = raft_server_log_writer(thread);
    const struct raft_snapshot snapshot = {.index = 7, .term = 2, .bytes = 5};
    gate.takes_others = true;
    atomic_store(&gate.error, RAFT_FULL);
    submit(1);
    submit(2);
    assert_true(raft_server_log_start(thread));
    wait_for('t', 2);
    assert_int_equal(gate.term, 2);

    /* The node's own snapshot must not occupy the writer. */
    writer->ops->store(writer, &snapshot, "image", 8);
    wait_for('s', RAFT_FULL);
    assert_int_equal(gate.first, 0);

    writer->ops->store(writer, &snapshot, "image", 0);
    wait_for('s', RAFT_OK);
    writer->ops->submit(
        writer, 3, &(struct raft_log_write){.term = 2, .install = &snapshot, .image = "image"});
    wait_for('p', 3);
    assert_int_equal(raft_server_log_work(thread), RAFT_SERVER_RESTS);
}

static void test_any_other_error_ends_the_thread(void **state)
{
    (void)state;
    static const enum raft_error errors[] = {RAFT_IO, RAFT_CORRUPT, RAFT_INVALID};
    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        raft_server_log_free(&thread);
        thread = raft_server_log_create(&gate.log, &sink);
        told_count = 0;
        uint32_t tries = atomic_load(&gate.tries);
        atomic_store(&gate.error, (int)errors[i]);
        submit(1);
        assert_true(raft_server_log_start(thread));
        wait_for('f', errors[i]);
        submit(2);
        assert_int_equal(told_count, 1);
        assert_int_equal(atomic_load(&gate.tries), tries + 1); /* nothing retries */
    }
}

static void test_the_thread_can_end_while_the_disk_is_full(void **state)
{
    (void)state;
    atomic_store(&gate.error, RAFT_FULL);
    submit(1);
    assert_true(raft_server_log_start(thread));
    wait_for('g', 0);
    raft_server_log_free(&thread);
    assert_int_equal(told_count, 1);
}

static void test_a_thread_that_never_started_is_freed(void **state)
{
    (void)state;
    submit(1);
    ask_for(2, 3);
    raft_server_log_free(&thread);
    assert_int_equal(told_count, 0);
}

/* One write has at most 256 persists, and only those may be reported as durable. */
static void test_only_written_persists_are_reported(void **state)
{
    (void)state;
    for (uint64_t seq = 1; seq <= 300; seq++) {
        submit(seq);
    }
    assert_true(raft_server_log_start(thread));
    wait_for('p', 300);
    assert_true(told_count == 2 && told[0].number == 256);
    assert_true(gate.sizes[0] == 256 && gate.sizes[1] == 44);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, start_thread, end_thread)
    const struct CMUnitTest tests[] = {
        TEST(test_waiting_persists_become_one_write),
        TEST(test_persists_of_one_turn_become_one_write),
        TEST(test_completions_come_in_order),
        TEST(test_a_read_sees_every_write_before_it),
        TEST(test_a_full_disk_is_retried),
        TEST(test_a_term_and_a_snapshot_overtake_a_write_that_waits),
        TEST(test_any_other_error_ends_the_thread),
        TEST(test_the_thread_can_end_while_the_disk_is_full),
        TEST(test_a_thread_that_never_started_is_freed),
        TEST(test_only_written_persists_are_reported),
    };
#undef TEST
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
