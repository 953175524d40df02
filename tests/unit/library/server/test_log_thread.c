/* SPDX-License-Identifier: MIT
 *
 * The log's thread: persists complete in order, one write contains all waiting persists, a full
 * disk is retried, and any other error ends the thread.
 */
#include <sys/syscall.h>

#include "unit/library/server/log_thread_fixture.h"

static _Atomic uint64_t write_ns;          /* how long each write seems to take */
static _Thread_local bool is_timed;        /* this thread's next reading ends a write */
static _Thread_local struct timespec last; /* its last reading of the clock */

/* Replaces the function of the C library: the load of the machine makes no write slow. */
int clock_gettime(clockid_t id, struct timespec *time)
{
    int result = is_timed ? 0 : (int)syscall(SYS_clock_gettime, id, &last);
    *time = last;
    time->tv_nsec += is_timed ? (long)write_ns : 0; /* Only the sum is used. */
    is_timed = false;
    return result;
}

static void note_writing(void *context, bool begins)
{
    (void)context;
    is_timed = !begins;
}

static void test_waiting_persists_become_one_write(void **state)
{
    (void)state;
    gate.is_gated = true;
    raft_server_log_start(thread);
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
    raft_server_log_start(thread);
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
    raft_server_log_start(thread);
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
    raft_server_log_start(thread);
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

static bool is_quick(const struct raft_log *log)
{
    (void)log;
    return true;
}

/* Replaces the thread by one whose log the loop may write to. */
static void start_quick_thread(void)
{
    struct raft_server_log_sink quick = sink;
    quick.is_quick = is_quick;
    quick.writing = note_writing;
    write_ns = 0;
    raft_server_log_free(&thread);
    thread = raft_server_log_create(&gate.log, &quick);
    raft_server_log_start(thread);
    raft_server_log_gather(thread);
}

static void test_the_loop_writes_to_a_quick_log(void **state)
{
    (void)state;
    raft_server_log_start(thread);
    raft_server_log_gather(thread);
    submit(1);
    assert_false(raft_server_log_write(thread)); /* This log may be slow. */
    start_quick_thread();
    assert_false(raft_server_log_write(thread)); /* There is nothing to write. */
    submit(1);
    submit(2);
    assert_true(raft_server_log_write(thread));
    assert_int_equal(gate.sizes[0], 2);
    raft_server_log_deliver(thread, door);
    assert_int_equal(told_count, 1);
    assert_int_equal(told[0].number, 2);
    submit(3);
    ask_for(70, 5);
    assert_false(raft_server_log_write(thread)); /* The read is for the thread. */
    raft_server_log_release(thread);
    wait_for('r', 70);
    assert_int_equal(told_entry.term, 3);
}

/* Otherwise the node would hear of the later write first. */
static void test_the_loop_writes_after_the_outcome_of_an_earlier_write(void **state)
{
    (void)state;
    start_quick_thread();
    struct pollfd finished = {.fd = raft_server_log_fd(thread), .events = POLLIN};
    submit(1);
    raft_server_log_release(thread);
    assert_int_equal(poll(&finished, 1, -1), 1);
    raft_server_log_gather(thread);
    submit(2);
    assert_false(raft_server_log_write(thread));
    raft_server_log_deliver(thread, door);
    assert_true(raft_server_log_write(thread));
    assert_int_equal(told_count, 1);
    assert_int_equal(told[0].number, 1);
}

static void test_the_loop_skips_more_writes_after_each_slow_one(void **state)
{
    static const struct {
        uint32_t skipped; /* before this write */
        bool is_slow;
    } rows[] = {{0, false}, {0, true},  {0, false}, {0, true},   {0, true},  {1, true}, {3, true},
                {7, true},  {15, true}, {31, true}, {32, false}, {0, false}, {0, true}, {30, true}};
    (void)state;
    start_quick_thread();
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        write_ns = 2000000 + rows[i].is_slow;
        submit(i + 1);
        for (uint32_t k = 0; k < rows[i].skipped; k++) {
            assert_false(raft_server_log_write(thread));
        }
        assert_true(raft_server_log_write(thread));
    }
}

static void test_the_loop_writes_only_if_the_last_write_of_the_thread_was_quick(void **state)
{
    (void)state;
    start_quick_thread();
    for (uint64_t seq = 1; seq <= 3; seq++) {
        write_ns = 2000000 + (seq < 3);
        submit(seq);
        assert_true(seq == 1 || !raft_server_log_write(thread));
        raft_server_log_release(thread);
        wait_for('p', seq);
        raft_server_log_gather(thread);
    }
    submit(4);
    assert_true(raft_server_log_write(thread));
}

static void test_the_thread_retries_what_the_loop_could_not_write(void **state)
{
    (void)state;
    start_quick_thread();
    atomic_store(&gate.error, RAFT_FULL);
    submit(1);
    assert_false(raft_server_log_write(thread));
    raft_server_log_release(thread);
    wait_for('g', 0);
    assert_int_equal(raft_server_log_work(thread), RAFT_SERVER_LACKS_SPACE);
    atomic_store(&gate.error, RAFT_OK);
    wait_for('p', 1);
    assert_int_equal(raft_server_log_work(thread), RAFT_SERVER_RESTS);
}

static void test_nothing_is_written_after_the_loop_failed(void **state)
{
    (void)state;
    start_quick_thread();
    atomic_store(&gate.error, RAFT_IO);
    submit(1);
    assert_false(raft_server_log_write(thread));
    wait_for('f', RAFT_IO);
    atomic_store(&gate.error, RAFT_OK);
    assert_false(raft_server_log_write(thread));
    raft_server_log_release(thread);
    raft_server_log_free(&thread);
    assert_int_equal(gate.writes_count, 0);
    assert_int_equal(told_count, 1);
}

/* A full disk is reported once; the batch is kept and written when there is space. */
static void test_a_full_disk_is_retried(void **state)
{
    (void)state;
    atomic_store(&gate.error, RAFT_FULL);
    submit(1);
    submit(2);
    raft_server_log_start(thread);
    wait_for('g', 0);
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
    raft_server_log_start(thread);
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
        raft_server_log_start(thread);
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
    raft_server_log_start(thread);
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
static void test_the_loop_reports_only_what_it_has_written(void **state)
{
    (void)state;
    start_quick_thread();
    for (uint64_t seq = 1; seq <= 300; seq++) {
        submit(seq);
    }
    assert_true(raft_server_log_write(thread));
    raft_server_log_deliver(thread, door);
    assert_true(told_count == 1 && told[0].number == 256 && gate.term == 256);
    raft_server_log_release(thread);
    wait_for('p', 300);
    assert_int_equal(gate.sizes[1], 44);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, start_thread, end_thread)
    const struct CMUnitTest tests[] = {
        TEST(test_waiting_persists_become_one_write),
        TEST(test_persists_of_one_turn_become_one_write),
        TEST(test_completions_come_in_order),
        TEST(test_a_read_sees_every_write_before_it),
        TEST(test_the_loop_writes_to_a_quick_log),
        TEST(test_the_loop_writes_after_the_outcome_of_an_earlier_write),
        TEST(test_the_loop_skips_more_writes_after_each_slow_one),
        TEST(test_the_loop_writes_only_if_the_last_write_of_the_thread_was_quick),
        TEST(test_the_thread_retries_what_the_loop_could_not_write),
        TEST(test_nothing_is_written_after_the_loop_failed),
        TEST(test_a_full_disk_is_retried),
        TEST(test_a_term_and_a_snapshot_overtake_a_write_that_waits),
        TEST(test_any_other_error_ends_the_thread),
        TEST(test_the_thread_can_end_while_the_disk_is_full),
        TEST(test_a_thread_that_never_started_is_freed),
        TEST(test_the_loop_reports_only_what_it_has_written),
    };
#undef TEST
    return cmocka_run_group_tests(tests, NULL, NULL);
}
