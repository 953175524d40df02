/* SPDX-License-Identifier: MIT
 *
 * What a node's table says about its disk and network, and how the whole cluster is explained by
 * it.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "narrator/reasons.h"
#include "raft/persist.h"
#include "shm/layout.h"
#include "unit/view_fixture.h"

#define MS UINT64_C(1000000) /* in nanoseconds */

static struct fixture fixture;

static int set_up(void **state)
{
    (void)state;
    fixture_open(&fixture, 3);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fixture_close(&fixture);
    return 0;
}

static struct raft_shm_node follower(void)
{
    struct raft_shm_node record = fixture_record(&fixture, 2);
    record.election_timeout = FIXTURE_T_US;
    return record;
}

static void expect_cause(const struct raft_shm_node *record, enum raft_shm_cause_kind kind,
                         const char *text)
{
    struct raft_shm_cause cause;
    raft_shm_cause(fixture.shm, 1, record, &cause);
    assert_int_equal(cause.kind, kind);
    assert_string_equal(cause.text, text);
}

/* The last writes of a node took so long. */
static void write_for(uint32_t slot, uint64_t first, uint64_t second, uint64_t third)
{
    struct raft_shm_disk_cell *disk = &fixture.shm->table->disks[slot];
    disk->took[0] = first;
    disk->took[1] = second;
    disk->took[2] = third;
    disk->count = 3;
    disk->ended = raft_shm_boottime();
}

static void a_slow_disk_is_named_after_three_slow_writes(void **state)
{
    (void)state;
    struct raft_shm_node record = follower();
    expect_cause(&record, RAFT_SHM_CAUSE_NONE, "");
    write_for(1, 700 * MS, 20 * MS, 700 * MS);
    expect_cause(&record, RAFT_SHM_CAUSE_NONE, "");
    write_for(1, 700 * MS, 600 * MS, 700 * MS);
    expect_cause(&record, RAFT_SHM_CAUSE_DISK_SLOW, "the disk is slow: a write takes 600 ms");
    write_for(1, 300 * MS, 300 * MS, 300 * MS);
    expect_cause(&record, RAFT_SHM_CAUSE_NONE, "");
    record.leader = 0;
    expect_cause(&record, RAFT_SHM_CAUSE_DISK_SLOW, "the disk is slow: a write takes 300 ms");
    fixture.shm->table->disks[1].ended -= 60000 * MS;
    expect_cause(&record, RAFT_SHM_CAUSE_NONE, ""); /* It may be quick again. */
}

static void a_hanging_disk_is_named_while_the_write_goes_on(void **state)
{
    (void)state;
    struct raft_shm_node record = follower();
    raft_shm_disk_begin(fixture.shm, 1);
    expect_cause(&record, RAFT_SHM_CAUSE_NONE, "");
    fixture.shm->table->disks[1].began -= 3000 * MS;
    struct raft_shm_cause cause;
    raft_shm_cause(fixture.shm, 1, &record, &cause);
    assert_int_equal(cause.kind, RAFT_SHM_CAUSE_DISK_HANGS);
    raft_shm_disk_end(fixture.shm, 1);
    expect_cause(&record, RAFT_SHM_CAUSE_NONE, "");
    raft_shm_disk_begin(fixture.shm, 1);
    fixture.shm->table->disks[1].began -= 3000 * MS;
    raft_shm_disk_clear(fixture.shm, 1); /* The process was killed meanwhile. */
    expect_cause(&record, RAFT_SHM_CAUSE_NONE, "");
}

static void other_causes_follow_from_the_record(void **state)
{
    (void)state;
    struct raft_shm_node record = follower();
    record.lost = 7;
    expect_cause(&record, RAFT_SHM_CAUSE_REPAIRS, "the disk has lost entries up to 7");
    record.waiting = raft_shm_now(fixture.shm);
    expect_cause(&record, RAFT_SHM_CAUSE_REPAIRS, "the disk has lost entries up to 7");
    fixture_pass(&fixture, 60000000);
    struct raft_shm_cause cause;
    raft_shm_cause(fixture.shm, 1, &record, &cause);
    assert_int_equal(cause.kind, RAFT_SHM_CAUSE_WAITS);
    record.send_error = ENETUNREACH;
    record.send_failed = raft_shm_now(fixture.shm);
    expect_cause(&record, RAFT_SHM_CAUSE_NETWORK, "no message leaves: Network is unreachable");
    record.disk_full = 1;
    expect_cause(&record, RAFT_SHM_CAUSE_DISK_FULL, "the disk is full");
}

static void expect_view(enum raft_reason_kind kind, const char *text)
{
    struct raft_reason cause;
    (void)raft_reasons_view(fixture_look(&fixture), &cause);
    assert_int_equal(cause.kind, kind);
    assert_string_equal(cause.text, text);
}

/* Slow disks explain a missing leader only if too few other nodes could elect one. */
static void the_cluster_names_the_nodes_with_the_worst_trouble(void **state)
{
    (void)state;
    expect_view(RAFT_REASON_NONE, "");
    for (raft_id id = 1; id <= 3; id++) {
        struct raft_shm_node record = fixture_record(&fixture, id);
        record.election_timeout = FIXTURE_T_US;
        record.leader = 0;
        raft_shm_node_write(fixture.shm, id - 1, &record);
    }
    write_for(1, 600 * MS, 600 * MS, 600 * MS);
    expect_view(RAFT_REASON_NONE, "");
    write_for(2, 800 * MS, 800 * MS, 800 * MS);
    expect_view(RAFT_REASON_NODES, "n2, n3: the disk is slow: a write takes 600 ms");
    fixture_service(&fixture, 2, RAFT_SHM_PROCESS_DOWN, 0);
    fixture_service(&fixture, 3, RAFT_SHM_PROCESS_DOWN, 0);
    expect_view(RAFT_REASON_DOWN, "1 of 3 nodes are up, a quorum is 2.");
}

static void each_cause_has_its_limit(void **state)
{
    enum { NOW = 1000000000, LONG = NOW - RAFT_DISK_HANGS * 10000000 };
    static const struct {
        struct raft_shm_node record;
        enum raft_shm_cause_kind kind;
    } rows[] = {
        {{.send_error = EPERM, .send_failed = NOW - 999999}, RAFT_SHM_CAUSE_NETWORK},
        {{.send_error = EPERM, .send_failed = NOW - 1000000}, RAFT_SHM_CAUSE_NONE},
        {{.waiting = NOW - 2000000}, RAFT_SHM_CAUSE_NONE},
        {{.waiting = NOW - 2000001}, RAFT_SHM_CAUSE_WAITS},
        {{.waiting = LONG, .election_timeout = 10000000, .last = 1}, RAFT_SHM_CAUSE_NONE},
        {{.waiting = LONG - 1, .election_timeout = 10000000, .last = 1}, RAFT_SHM_CAUSE_WAITS},
        {{.waiting = RAFT_SHM_WAITS_FOR_VOTE, .lost = 1}, RAFT_SHM_CAUSE_REPAIRS},
        {{.waiting = RAFT_SHM_WAITS_AS_COPY}, RAFT_SHM_CAUSE_NO_VOTE},
        {{.waiting = RAFT_SHM_WAITS_FOREIGN}, RAFT_SHM_CAUSE_FOREIGN},
        {{.unknown = RAFT_SHM_SILENT, .disk_full = 1}, RAFT_SHM_CAUSE_SILENT},
        {{.election_timeout = 1}, RAFT_SHM_CAUSE_JOINS},
        {{.election_timeout = 1, .leader = 1}, RAFT_SHM_CAUSE_NONE},
        {{.election_timeout = 1, .config.count = 1}, RAFT_SHM_CAUSE_NONE},
        {{.election_timeout = 1, .unknown = RAFT_KNOWN_ALL}, RAFT_SHM_CAUSE_NONE},
    };
    (void)state;
    raft_shm_clock_write(fixture.shm, &(struct raft_shm_clock){.epoch = 1, .base_virtual = NOW});
    assert_int_equal(raft_shm_now(fixture.shm), NOW);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_shm_cause cause;
        raft_shm_cause(fixture.shm, 1, &rows[i].record, &cause);
        assert_int_equal(cause.kind, rows[i].kind);
    }
}

static void a_disk_is_judged_by_the_clock_of_the_cluster(void **state)
{
    struct raft_shm_disk disk;
    struct raft_shm_node record = follower();
    (void)state;
    write_for(1, 900 * MS, 600 * MS, 700 * MS);
    raft_shm_disk_read(fixture.shm, 1, &disk);
    assert_int_equal(disk.last / 1000, 700);
    assert_int_equal(disk.present, 0);
    record.lost = 7;
    expect_cause(&record, RAFT_SHM_CAUSE_REPAIRS, "the disk has lost entries up to 7");
    record.lost = 0;
    raft_shm_set_rate(fixture.shm, 500000); /* The election timeout takes a second. */
    expect_cause(&record, RAFT_SHM_CAUSE_NONE, "");
    fixture.shm->table->disks[1].count = RAFT_SHM_WRITES - 1;
    raft_shm_disk_read(fixture.shm, 1, &disk);
    assert_int_equal(disk.least, 0);
    raft_shm_disk_clear(fixture.shm, 1);
    raft_shm_disk_read(fixture.shm, 1, &disk);
    assert_int_equal(disk.last, 0);
}

static void a_hanging_disk_is_the_first_cause_unless_time_stands_still(void **state)
{
    struct raft_shm_cause cause;
    struct raft_shm_node record = {.disk_full = 1, .election_timeout = 1};
    (void)state;
    fixture.shm->table->disks[1].began = 1;
    raft_shm_cause(fixture.shm, 1, &record, &cause);
    assert_true(cause.kind == RAFT_SHM_CAUSE_DISK_HANGS && cause.more[0] == '\0');
    record.election_timeout = 0; /* It is not known. */
    expect_cause(&record, RAFT_SHM_CAUSE_DISK_FULL, "the disk is full");
    record.election_timeout = 1;
    (void)raft_shm_freeze(fixture.shm);
    expect_cause(&record, RAFT_SHM_CAUSE_DISK_FULL, "the disk is full");
    raft_shm_forward(fixture.shm, 9000000000);
    record = (struct raft_shm_node){.waiting = 9000000000 - 7000000};
    expect_cause(&record, RAFT_SHM_CAUSE_WAITS, "unable to commit new entries for 7 s");
    record.unknown = RAFT_KNOWN_COMMIT;
    expect_cause(&record, RAFT_SHM_CAUSE_NONE, "");
    record = (struct raft_shm_node){.send_error = EPERM, .send_failed = 9000000000};
    raft_shm_cause(fixture.shm, 1, &record, &cause);
    assert_string_equal(cause.more, "A firewall is blocking the messages.");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_slow_disk_is_named_after_three_slow_writes, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_hanging_disk_is_named_while_the_write_goes_on, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(other_causes_follow_from_the_record, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_cluster_names_the_nodes_with_the_worst_trouble, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(each_cause_has_its_limit, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_disk_is_judged_by_the_clock_of_the_cluster, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_hanging_disk_is_the_first_cause_unless_time_stands_still,
                                        set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
