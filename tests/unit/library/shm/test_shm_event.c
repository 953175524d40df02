/* SPDX-License-Identifier: MIT
 *
 * Events: all rings are merged by their numbers, lost events are counted exactly, the numbers of
 * dead and stopped writers are skipped, and the bell wakes sleeping readers.
 */
#include <limits.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "shm/bell.h"
#include "shm/layout.h"
#include "unit/files_fixture.h"

enum { WRITERS = 4, EVENTS_EACH = 600 };
enum { RING_WITH_DATA = 6 }; /* two of three events there need several records */

static uint64_t write_event(struct raft_shm *shm, uint32_t ring, uint64_t number)
{
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_TRACE,
                                   .node = ring + 1,
                                   .numbers[0] = number,
                                   .numbers[3] = number * 7};
    (void)snprintf(event.text, sizeof event.text, "event %llu of ring %u",
                   (unsigned long long)number, ring);
    if (ring == RING_WITH_DATA) {
        memset(event.data.network.ids, (int)(number % 3), sizeof event.data.network.ids);
    }
    return raft_shm_event_write(shm, ring, &event);
}

static void check_event(const struct raft_shm_event *event)
{
    char text[RAFT_SHM_TEXT];
    (void)snprintf(text, sizeof text, "event %llu of ring %u",
                   (unsigned long long)event->numbers[0], event->node - 1);
    assert_string_equal(event->text, text);
    assert_int_equal(event->numbers[3], event->numbers[0] * 7);
    struct raft_shm_event_data data;
    memset(&data, 0, sizeof data);
    if (event->node - 1 == RING_WITH_DATA) {
        memset(data.network.ids, (int)(event->numbers[0] % 3), sizeof data.network.ids);
    }
    assert_memory_equal(&event->data, &data, sizeof data);
}

/* Registers the writer of a ring in the table. */
static void write_pid(struct raft_shm *shm, uint32_t slot, pid_t pid)
{
    struct raft_shm_node node = {.id = slot + 1, .pid = (uint32_t)pid};
    raft_shm_node_write(shm, slot, &node);
}

static void wait_end(pid_t pid)
{
    int status = 0;
    assert_int_equal(waitpid(pid, &status, 0), pid);
}

static void test_rings_are_merged_by_seq(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    static const uint32_t rings[] = {5, 0, 62, RAFT_SHM_RING_SUPERVISOR, 0, 5, 1};
    for (uint64_t i = 0; i < 7; i++) {
        assert_int_equal(write_event(shm, rings[i], i), i + 1);
    }
    struct raft_shm_cursor cursor = {.next = 1};
    struct raft_shm_event event;
    for (uint64_t i = 0; i < 7; i++) {
        assert_true(raft_shm_event_next(shm, &cursor, &event));
        assert_int_equal(event.seq, i + 1);
        assert_int_equal(event.node, rings[i] + 1);
        assert_int_equal(event.numbers[0], i);
        assert_true(event.time >= 1000000 && event.real != 0);
        check_event(&event);
    }
    assert_false(raft_shm_event_next(shm, &cursor, &event));
    cursor = (struct raft_shm_cursor){.next = 6};
    assert_true(raft_shm_event_next(shm, &cursor, &event));
    assert_int_equal(event.seq, 6);
    assert_int_equal(cursor.lost, 0);
    raft_shm_close(&shm);
}

static void test_overruns_are_counted_exactly(void **state)
{
    (void)state;
    for (uint64_t total = RAFT_SHM_RING_EVENTS - 1; total < RAFT_SHM_RING_EVENTS + 40; total++) {
        struct raft_shm *shm = raft_shm_private(1);
        struct raft_shm_cursor cursor = {.next = 1};
        struct raft_shm_event event;
        for (uint64_t i = 0; i < total; i++) {
            (void)write_event(shm, 3, i);
        }
        uint64_t got = 0;
        while (raft_shm_event_next(shm, &cursor, &event)) {
            check_event(&event);
            got++;
        }
        uint64_t lost = total > RAFT_SHM_RING_EVENTS ? total - RAFT_SHM_RING_EVENTS : 0;
        assert_int_equal(cursor.lost, lost);
        assert_int_equal(got + lost, total);
        raft_shm_close(&shm);
    }
}

/* An event whose first record is overwritten is lost as a whole, whichever of its parts remain. */
static void test_overruns_of_events_with_data(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    struct raft_shm_event event;
    const struct raft_shm_ring_cell *ring = &shm->table->rings[RING_WITH_DATA];
    uint32_t orphans = 0;
    for (uint64_t total = 1, looks = 0; looks < 12; total++) {
        (void)write_event(shm, RING_WITH_DATA, total);
        if (ring->head < RAFT_SHM_RING_EVENTS - 4) {
            continue;
        }
        struct raft_shm_cursor cursor = {.next = 1};
        uint64_t got = 0;
        for (; raft_shm_event_next(shm, &cursor, &event); got++) {
            check_event(&event);
            assert_int_equal(event.numbers[0], event.seq);
        }
        assert_int_equal(got + cursor.lost, total);
        assert_true(got < RAFT_SHM_RING_EVENTS / 2);
        uint64_t oldest = ring->records[ring->head % RAFT_SHM_RING_EVENTS][0];
        orphans += oldest != 0 && oldest == cursor.lost;
        looks++;
    }
    assert_true(orphans > 0);
    raft_shm_close(&shm);
}

/* A writer is killed after the parts of an event, or before it has counted its records. */
static void test_parts_of_a_killed_writer(void **state)
{
    (void)state;
    for (int is_complete = 0; is_complete <= 1; is_complete++) {
        struct raft_shm *shm = raft_shm_private(1);
        struct raft_shm_ring_cell *ring = &shm->table->rings[RING_WITH_DATA];
        struct raft_shm_cursor cursor = {.next = 1};
        struct raft_shm_event event;
        (void)write_event(shm, RING_WITH_DATA, 1);
        assert_true(ring->head > 2);
        ring->head = 0;
        ring->records[0][0] = is_complete ? 1 : UINT64_MAX;
        (void)write_event(shm, RING_WITH_DATA, 3);
        assert_int_equal(ring->records[ring->head][0], 0);
        for (uint64_t seq = is_complete ? 1 : 2; seq <= 2; seq++) {
            assert_true(raft_shm_event_next(shm, &cursor, &event));
            assert_int_equal(event.seq, seq);
            check_event(&event);
        }
        assert_false(raft_shm_event_next(shm, &cursor, &event));
        raft_shm_close(&shm);
    }
}

/* Only the events of the overrun ring are lost and counted. */
static void test_an_overrun_ring_does_not_affect_the_others(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    struct raft_shm_cursor cursor = {.next = 1};
    struct raft_shm_event event;
    uint64_t loud = 0;
    uint64_t quiet = 0;
    for (uint64_t i = 0; i < 3 * RAFT_SHM_RING_EVENTS; i++) {
        (void)write_event(shm, 3, i);
        if (i % 100 == 0) {
            (void)write_event(shm, 9, i);
        }
    }
    while (raft_shm_event_next(shm, &cursor, &event)) {
        loud += event.node == 4;
        quiet += event.node == 10;
    }
    assert_int_equal(loud, RAFT_SHM_RING_EVENTS);
    assert_int_equal(quiet, (3 * RAFT_SHM_RING_EVENTS + 99) / 100);
    assert_int_equal(cursor.lost, 2 * RAFT_SHM_RING_EVENTS);
    raft_shm_close(&shm);
}

/* A reader skips a number only after it has waited a second for its writer. The writer is alive, so
 * this function asks for that number again. */
static bool read_without_gap(const struct raft_shm *shm, struct raft_shm_cursor *cursor,
                             struct raft_shm_event *event)
{
    const uint64_t wanted = cursor->next;
    for (;; cursor->next = wanted) {
        uint64_t began = raft_shm_boottime();
        if (!raft_shm_event_next(shm, cursor, event)) {
            return false;
        }
        if (event->seq == wanted || raft_shm_boottime() - began < UINT64_C(1000000000)) {
            return true;
        }
    }
}

static void test_events_of_several_writers_have_no_gaps(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    pid_t pids[WRITERS];
    int go[2];
    assert_int_equal(pipe(go), 0);
    for (uint32_t writer = 0; writer < WRITERS; writer++) {
        pids[writer] = fork();
        assert_true(pids[writer] >= 0);
        if (pids[writer] == 0) {
            char byte;
            (void)close(go[1]);
            (void)!read(go[0], &byte, 1); /* ends when the parent closes its end */
            for (uint64_t i = 0; i < EVENTS_EACH; i++) {
                (void)write_event(shm, writer, i);
            }
            _exit(0);
        }
        write_pid(shm, writer, pids[writer]);
    }
    assert_int_equal(close(go[0]), 0);
    assert_int_equal(close(go[1]), 0);
    struct raft_shm_cursor cursor = {.next = 1};
    struct raft_shm_event event;
    uint64_t counts[WRITERS] = {0};
    uint64_t total = 0;
    while (total < WRITERS * EVENTS_EACH) {
        uint32_t seen = raft_shm_bell(shm);
        while (read_without_gap(shm, &cursor, &event)) {
            total++;
            assert_int_equal(event.seq, total);
            assert_int_equal(event.numbers[0], counts[event.node - 1]++);
            check_event(&event);
        }
        if (total < WRITERS * EVENTS_EACH) {
            (void)raft_shm_bell_wait(shm, seen, UINT64_MAX);
        }
    }
    assert_int_equal(cursor.lost, 0);
    for (uint32_t writer = 0; writer < WRITERS; writer++) {
        wait_end(pids[writer]);
    }
    raft_shm_close(&shm);
}

/* Starts a child that takes a number and stops before it writes the event. */
static pid_t start_holder(struct raft_shm *shm, uint32_t ring)
{
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        write_pid(shm, ring, getpid());
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* A failed test must not leave it behind. */
        atomic_store(&shm->table->rings[ring].records[0][0], UINT64_MAX); /* being written */
        atomic_fetch_add(&shm->table->header.next_seq, 1);
        (void)raise(SIGSTOP);
        _exit(0);
    }
    int status = 0;
    assert_int_equal(waitpid(pid, &status, WUNTRACED), pid);
    assert_true(WIFSTOPPED(status));
    return pid;
}

static void check_hole(struct raft_shm *shm, uint64_t hole, uint64_t lost)
{
    struct raft_shm_cursor cursor = {.next = hole};
    struct raft_shm_event event;
    /* No later event is returned, because this one may still arrive. */
    assert_false(raft_shm_event_next(shm, &cursor, &event));
    assert_int_equal(cursor.next, hole);
    (void)write_event(shm, 1, 5);
    assert_true(raft_shm_event_next(shm, &cursor, &event));
    assert_int_equal(event.seq, hole + 1);
    assert_int_equal(cursor.next, hole + 2);
    assert_int_equal(cursor.lost, lost);
}

static void test_numbers_of_stopped_and_dead_writers_are_skipped(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    (void)write_event(shm, 1, 1);
    pid_t pid = start_holder(shm, 0);
    check_hole(shm, 2, 1);
    assert_int_equal(kill(pid, SIGKILL), 0);
    wait_end(pid);
    pid = start_holder(shm, 0);
    assert_int_equal(kill(pid, SIGKILL), 0);
    wait_end(pid);
    check_hole(shm, 4, 0);
    raft_shm_close(&shm);
}

/* If a writer is killed between the record and the count, its last event and later ones are found.
 */
static void test_an_event_without_its_count_is_found(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    struct raft_shm_cursor cursor = {.next = 1};
    struct raft_shm_event event;
    for (uint64_t i = 0; i < RAFT_SHM_RING_EVENTS + 5; i++) {
        (void)write_event(shm, 2, i);
        atomic_fetch_sub(&shm->table->rings[2].head, 1);
        assert_true(raft_shm_event_next(shm, &cursor, &event));
        assert_int_equal(event.numbers[0], i);
        cursor.next--;
        assert_true(raft_shm_event_next(shm, &cursor, &event));
    }
    assert_int_equal(cursor.lost, 0);
    raft_shm_close(&shm);
}

/* Writes until it is killed; reports when the first events are written. */
[[noreturn]] static void write_events(struct raft_shm *shm, int ready, uint64_t before_ready)
{
    write_pid(shm, RING_WITH_DATA, getpid());
    for (uint64_t i = 0;; i++) {
        (void)write_event(shm, RING_WITH_DATA, i);
        if (i == before_ready) {
            (void)!write(ready, "r", 1);
        }
    }
}

static void kill_a_writer(struct raft_shm *shm, uint64_t before_ready)
{
    int ready[2];
    char byte;
    assert_int_equal(pipe(ready), 0);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        write_events(shm, ready[1], before_ready);
    }
    assert_int_equal(read(ready[0], &byte, 1), 1);
    assert_int_equal(kill(pid, SIGKILL), 0);
    wait_end(pid);
    assert_int_equal(close(ready[0]) | close(ready[1]), 0);
}

/* Writers are killed in a loop: all events that can be read are complete and in order. */
static void test_events_of_killed_writers_are_complete(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    struct raft_shm_cursor cursor = {.next = 1};
    struct raft_shm_event event;
    uint64_t last = 0;
    for (uint32_t round = 0; round < 100; round++) {
        kill_a_writer(shm, round % 7);
        while (raft_shm_event_next(shm, &cursor, &event)) {
            assert_true(event.seq > last);
            last = event.seq;
            check_event(&event);
        }
    }
    assert_true(last >= 100);
    raft_shm_close(&shm);
}

static void test_the_bell_wakes_a_sleeper(void **state)
{
    (void)state;
    char path[TEMP_PATH_BYTES];
    char message[256];
    assert_int_equal(close(temp_file(path)), 0);
    struct raft_shm *shm = nullptr;
    assert_int_equal(raft_shm_create(path, 1, &shm, message, sizeof message), RAFT_OK);
    uint32_t seen = raft_shm_bell(shm);
    int woken[2];
    assert_int_equal(pipe(woken), 0);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        struct raft_shm *reader = nullptr;
        if (raft_shm_open(path, false, &reader, message, sizeof message) == RAFT_OK &&
            raft_shm_bell_wait(reader, seen, UINT64_MAX)) {
            (void)!write(woken[1], "w", 1);
        }
        raft_shm_close(&reader);
        _exit(0);
    }
    assert_int_equal(close(woken[1]), 0);
    assert_false(raft_shm_bell_wait(shm, seen, 1000000));
    (void)write_event(shm, 0, 1);
    char byte = 0;
    assert_int_equal(read(woken[0], &byte, 1), 1);
    assert_int_equal(byte, 'w');
    wait_end(pid);
    assert_int_equal(close(woken[0]), 0);
    assert_true(raft_shm_bell_wait(shm, seen, 0));
    assert_false(raft_shm_bell_wait(shm, raft_shm_bell(shm), 0));
    raft_shm_close(&shm);
    assert_int_equal(unlink(path), 0);
}

static void test_progress_rings_at_most_once_a_millisecond(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    uint32_t rings = 0;
    uint64_t start = raft_shm_boottime();
    uint64_t end = start;
    uint32_t before = raft_shm_bell(shm);
    while (end - start < 5000000) {
        rings += raft_shm_ring(shm) ? 1 : 0;
        end = raft_shm_boottime();
    }
    assert_int_equal(raft_shm_bell(shm) - before, rings);
    assert_in_range(rings, 1, (end - start) / 1000000 + 1);
    raft_shm_close(&shm);
}

/* Otherwise the last of n writers would try n times, a millisecond after each other. */
static void test_one_ring_serves_all_earlier_writers(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    const uint32_t first = raft_shm_bell_after_write(shm);
    const uint32_t second = raft_shm_bell_after_write(shm);
    while (!raft_shm_ring_after(shm, first)) {
    }
    assert_true(raft_shm_ring_after(shm, second));
    assert_int_equal(raft_shm_bell(shm), first + 1);

    /* A reader may have read the table before a later write, so that needs its own ring. */
    const uint32_t later = raft_shm_bell_after_write(shm);
    while (!raft_shm_ring_after(shm, later)) {
    }
    assert_int_equal(raft_shm_bell(shm), first + 2);
    raft_shm_close(&shm);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rings_are_merged_by_seq),
        cmocka_unit_test(test_overruns_are_counted_exactly),
        cmocka_unit_test(test_overruns_of_events_with_data),
        cmocka_unit_test(test_parts_of_a_killed_writer),
        cmocka_unit_test(test_an_overrun_ring_does_not_affect_the_others),
        cmocka_unit_test(test_events_of_several_writers_have_no_gaps),
        cmocka_unit_test(test_numbers_of_stopped_and_dead_writers_are_skipped),
        cmocka_unit_test(test_an_event_without_its_count_is_found),
        cmocka_unit_test(test_events_of_killed_writers_are_complete),
        cmocka_unit_test(test_the_bell_wakes_a_sleeper),
        cmocka_unit_test(test_progress_rings_at_most_once_a_millisecond),
        cmocka_unit_test(test_one_ring_serves_all_earlier_writers),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
