/* SPDX-License-Identifier: MIT
 *
 * The times of events, records and messages, when the wall clock is set while a cluster runs.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "shm/layout.h"
#include "unit/clock_fixture.h"

#define SECOND UINT64_C(1000000000)
enum { HOUR = 3600, SLACK = 600 }; /* seconds; a test can be interrupted for long */

struct fixture {
    char path[64];
    struct raft_shm *shm;
};

static int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    char message[256];
    wall_ahead = 0;
    snprintf(fixture->path, sizeof fixture->path, "/tmp/raft-wall.%d", (int)getpid());
    assert_int_equal(raft_shm_create(fixture->path, 1, &fixture->shm, message, sizeof message),
                     RAFT_OK);
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;
    raft_shm_close(&fixture->shm);
    unlink(fixture->path);
    free(fixture);
    return 0;
}

static struct raft_shm *map_again(const struct fixture *fixture)
{
    struct raft_shm *shm = nullptr;
    char message[256];
    assert_int_equal(raft_shm_open(fixture->path, false, &shm, message, sizeof message), RAFT_OK);
    return shm;
}

static void write_event(struct raft_shm *shm)
{
    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER};
    (void)raft_shm_event_write(shm, RAFT_SHM_RING_SUPERVISOR, &event);
}

static uint64_t read_event(const struct raft_shm *shm, struct raft_shm_cursor *cursor)
{
    struct raft_shm_event event;
    assert_true(raft_shm_event_next(shm, cursor, &event));
    return event.real;
}

static void assert_present(uint64_t time)
{
    uint64_t now = raft_shm_realtime();
    assert_in_range(time, now - SLACK * SECOND, now + SECOND);
}

static void test_events_keep_their_order_and_distance(void **state)
{
    const struct fixture *fixture = *state;
    struct raft_shm_cursor cursor = {.next = 1};
    write_event(fixture->shm);
    wall_ahead = -HOUR;
    write_event(fixture->shm);
    wall_ahead = HOUR;
    write_event(fixture->shm);
    uint64_t first = read_event(fixture->shm, &cursor);
    uint64_t second = read_event(fixture->shm, &cursor);
    uint64_t third = read_event(fixture->shm, &cursor);
    assert_true(first <= second && second <= third && third <= raft_shm_wall(fixture->shm));
    assert_true(raft_shm_wall(fixture->shm) - first < SLACK * SECOND);
}

static void test_a_new_mapping_shows_the_present_wall_clock(void **state)
{
    const struct fixture *fixture = *state;
    struct raft_shm_cursor cursor = {.next = 1};
    struct raft_shm_commit_sample past[RAFT_SHM_HISTORY];
    struct raft_shm_service service = {.id = 1, .started = raft_shm_wall(fixture->shm)};
    struct raft_shm_cluster cluster = {.cluster = 1, .created = service.started};
    write_event(fixture->shm);
    raft_shm_service_write(fixture->shm, 0, &service);
    raft_shm_cluster_write(fixture->shm, &cluster);
    raft_shm_history_write(fixture->shm, 7);
    wall_ahead = -HOUR;
    struct raft_shm *shm = map_again(fixture);
    assert_present(raft_shm_wall(shm));
    assert_present(read_event(shm, &cursor));
    assert_true(raft_shm_service_read(shm, 0, &service) && raft_shm_cluster_read(shm, &cluster));
    assert_present(service.started);
    assert_int_equal(service.ended, 0);
    assert_present(cluster.created);
    assert_int_equal(raft_shm_history_read(shm, past), 1);
    assert_present(past[0].column * RAFT_SHM_HISTORY_MS * 1000000);
    raft_shm_close(&shm);
    /* Records pass through unchanged where they were written. */
    assert_true(raft_shm_service_read(fixture->shm, 0, &service));
    assert_true(service.started <= raft_shm_wall(fixture->shm));
}

static void test_messages_are_ordered_without_the_wall_clock(void **state)
{
    const struct fixture *fixture = *state;
    struct raft_shm_messages_cursor cursor = {.lost = 0};
    struct raft_shm_message list[2];
    const struct raft_message message = {.from = 1, .to = 2};
    raft_shm_message_write(fixture->shm, 0, true, &message);
    wall_ahead = -HOUR;
    raft_shm_message_write(fixture->shm, 0, true, &message);
    struct raft_shm *shm = map_again(fixture);
    assert_int_equal(raft_shm_messages_read(shm, 0, &cursor, list, 2), 2);
    assert_true(list[0].real <= list[1].real);
    assert_present(list[0].real);
    raft_shm_close(&shm);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_events_keep_their_order_and_distance),
        CASE(test_a_new_mapping_shows_the_present_wall_clock),
        CASE(test_messages_are_ordered_without_the_wall_clock),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
