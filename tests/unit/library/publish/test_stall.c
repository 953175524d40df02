/* SPDX-License-Identifier: MIT
 *
 * The events of n1, which leads three nodes from the time 0 on. Times are in ms.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/text.h"
#include "publish/stall.h"
#include "raft/known.h"
#include "shm/event_text.h"

static struct raft_stall stall;
static struct raft_node_status status;
static struct raft_shm_event last;

static bool disk_hangs(void *context, raft_id id)
{
    (void)context;
    return id == 3;
}

/* Compares the events at this time, each as "change waited_ms;". */
static void expect(uint64_t ms, const char *wanted)
{
    const struct raft_stall_sample sample = {&status, ms * 1000, 50000, disk_hangs, nullptr};
    char text[100] = "";
    while (raft_stall_next(&stall, &sample, &last)) {
        raft_text_append(text, sizeof text, "%s %d;", raft_shm_change_name(last.data.change),
                         (int)last.stall.waited_us / 1000);
    }
    assert_string_equal(text, wanted);
}

static int set_up(void **state)
{
    (void)state;
    stall = (struct raft_stall){.leads = false};
    status = (struct raft_node_status){
        .core = {
            .id = 1,
            .role = RAFT_ROLE_LEADER,
            .term = 2,
            .last = 1,
            .durable = 1,
            .last_term = 2,
            .config = {3, {{1, RAFT_MEMBER_VOTER}, {2, RAFT_MEMBER_VOTER}, {3, RAFT_MEMBER_VOTER}}},
            .peers_count = 2,
            .peers = {{.id = 2}, {.id = 3}}}};

    expect(0, "");
    status.core.commit = 1;
    expect(5, "ready 0;");
    return 0;
}

static void a_wait_has_one_event_at_its_limit_and_one_at_its_end(void **state)
{
    (void)state;
    expect(9000, "");
    status.core.last = 3;
    expect(10000, "");
    status.core.commit = 2;
    expect(10900, "");
    expect(11899, "");
    expect(11900, "stalled 1000;");
    assert_true(last.stall.reason == RAFT_SHM_STALL_DISKS && last.data.nodes.nodes_count == 1);
    expect(15000, "");
    status.core.commit = 3;
    expect(15900, "unstalled 5000;");
    expect(20000, "");
}

static void a_stall_ends_with_the_leadership(void **state)
{
    (void)state;
    status.core.last = 2;
    expect(100, "");
    expect(1099, "");
    expect(1100, "stalled 1000;");

    status.core.role = RAFT_ROLE_FOLLOWER;
    expect(4200, "unstalled 4100;");
    assert_int_equal(last.stall.end, RAFT_SHM_STALL_LEFT);
}

static void a_short_wait_is_reported_only_if_a_silent_peer_returns_during_it(void **state)
{
    (void)state;
    status.core.last = 3;
    expect(100, "");
    status.core.peers[0].heard = 300000;
    expect(300, "");
    status.core.commit = 2;
    expect(400, "ready 300;");

    for (uint64_t ms = 400; ms < 900; ms += 50) {
        status.core.peers[0].heard = ms * 1000;
        expect(ms, "");
    }
    status.core.commit = 3;
    expect(900, "");
}

static void a_loop_that_was_blocked_reports_the_whole_stall(void **state)
{
    (void)state;
    status.core.last = 2;
    expect(100, "");
    status.core.commit = 2;
    expect(3100, "stalled 3000;unstalled 3000;");
}

static void a_full_disk_stalls_from_a_refusal_until_there_is_space(void **state)
{
    (void)state;
    status.core.lacks_space = status.core.disk_full = true;
    expect(100, "");
    expect(5000, "");

    /* A delete is committed in time. */
    status.space_refusals++;
    expect(6000, "");
    status.core.commit = ++status.core.last;
    expect(6500, "");
    expect(8000, "");

    status.space_refusals++;
    expect(9000, "");
    expect(10000, "stalled 1000;");
    assert_int_equal(last.stall.reason, RAFT_SHM_STALL_FULL);
    status.core.commit = ++status.core.last;
    expect(11000, "");
    status.core.lacks_space = false;
    expect(12000, "unstalled 3000;");
}

static void a_program_may_have_only_older_entries_or_show_no_commits(void **state)
{
    (void)state;
    status.core.term = 3;
    status.core.last = 2;
    expect(100, "ready 0;");
    assert_int_equal(last.stall.end, RAFT_SHM_STALL_IDLE);
    expect(5000, "");

    status.core.term = status.core.last_term = 4;
    status.unknown = RAFT_KNOWN_COMMIT;
    expect(6000, "ready 0;");
    assert_int_equal(last.stall.end, RAFT_SHM_STALL_UNSEEN);
    expect(9000, "");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, set_up)
    const struct CMUnitTest tests[] = {
        TEST(a_wait_has_one_event_at_its_limit_and_one_at_its_end),
        TEST(a_stall_ends_with_the_leadership),
        TEST(a_short_wait_is_reported_only_if_a_silent_peer_returns_during_it),
        TEST(a_loop_that_was_blocked_reports_the_whole_stall),
        TEST(a_full_disk_stalls_from_a_refusal_until_there_is_space),
        TEST(a_program_may_have_only_older_entries_or_show_no_commits),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
