/* SPDX-License-Identifier: MIT
 *
 * How the supervisor merges the reports of the clients that write to a socket server.
 */
#include "shm/run.h"
#include "unit/launcher/supervisor/children_fixture.h"
#include "view/writers.h"

constexpr uint64_t QUICK_US = 10000;
constexpr uint64_t SLOW_US = 1000000;

static raft_time now(void)
{
    return raft_shm_now(supervisor.shm);
}

static void report_in_run(uint64_t run, uint64_t pause_us, raft_time acked)
{
    struct raft_json *json = raft_json_object();
    raft_json_add_count(json, "run", run);
    raft_json_add_count(json, "pause_us", pause_us);
    raft_json_add_count(json, "first_us", acked);
    raft_json_add_count(json, "last_us", acked);
    raft_writers_take_report(&supervisor, json);
    raft_json_free(&json);
}

/* Reports the last acknowledgement of a client with this pause. */
static void report(uint64_t pause_us, raft_time acked)
{
    report_in_run(raft_shm_run(supervisor.shm), pause_us, acked);
}

static void expect_news(enum raft_shm_writers_news news, uint64_t ago_us)
{
    const struct raft_shm_event event =
        expect_event(RAFT_SHM_EVENT_CLUSTER, RAFT_SHM_CHANGE_WRITERS, 0);
    assert_int_equal(event.writers.news, news);
    assert_int_equal(event.writers.ago_us, ago_us);
}

/* Returns the time of the first acknowledgement. */
static raft_time start_both(void)
{
    report(QUICK_US, 0);
    report(SLOW_US, 0);
    pass(10);
    report(QUICK_US, now());
    skip_events();
    return now();
}

static void writes_wait_from_when_one_was_due_until_any_client_succeeds(void **)
{
    raft_time acked = start_both();
    pass(300);
    report(QUICK_US, acked);
    expect_news(RAFT_SHM_WRITERS_WAIT, 290000);

    pass(500);
    report(SLOW_US, now() - 50000);
    expect_news(RAFT_SHM_WRITERS_ACKED, 50000);

    /* The quick client still gets no answer. */
    for (int i = 0; i < 10; i++) {
        pass(100);
        report(SLOW_US, now());
        report(QUICK_US, acked);
    }
    assert_int_equal(raft_shm_seq(supervisor.shm) + 1, cursor.next);
}

static void a_stopped_client_causes_no_wait(void **)
{
    (void)start_both();
    for (int i = 0; i < 10; i++) {
        pass(100);
        report(SLOW_US, 0);
    }
    pass(5);
    report(SLOW_US, now());

    pass(RAFT_WRITERS_LEASE_MS);
    raft_writers_poll(&supervisor);
    expect_news(RAFT_SHM_WRITERS_STOP, RAFT_WRITERS_LEASE_MS * 1000);
}

static void a_client_of_an_earlier_run_is_no_timekeeper(void **)
{
    uint64_t seq = raft_shm_seq(supervisor.shm);
    for (int i = 0; i < 2; i++) {
        pass(100);
        report_in_run(raft_shm_run(supervisor.shm) - 1, QUICK_US, now() + SLOW_US);
    }
    assert_int_equal(raft_shm_seq(supervisor.shm), seq);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(writes_wait_from_when_one_was_due_until_any_client_succeeds),
        TEST(a_stopped_client_causes_no_wait),
        TEST(a_client_of_an_earlier_run_is_no_timekeeper),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
