/* SPDX-License-Identifier: MIT
 *
 * The timers of the core: which ones run in each role, and what a paused one does.
 */
#include "unit/library/raft/raft_fixture.h"

#include <sys/param.h>

static void pause_timers(struct fx *fx, uint32_t paused)
{
    struct raft_event event = {.type = RAFT_EVENT_TIMERS, .timers = {.paused = paused}};
    fx_step(fx, &event);
}

/* Asserts that exactly these timers run. */
static void assert_running(const struct fx *fx, uint32_t running)
{
    struct raft_timers timers;
    raft_timers(fx->raft, &timers);
    raft_time next = UINT64_MAX;
    for (uint32_t i = 0; i < RAFT_TIMER_COUNT; i++) {
        assert_int_equal(timers.at[i] != UINT64_MAX, running >> i & 1);
        next = MIN(next, timers.at[i]);
    }
    assert_int_equal(timers.paused, 0);
    assert_true(fx->status.deadline == next);
}

static void each_role_has_its_timers(void **state)
{
    struct fx fx;
    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, nullptr);
    assert_running(&fx, 1 << RAFT_TIMER_ELECTION);
    fx_time_out(&fx);
    assert_running(&fx, 1 << RAFT_TIMER_ELECTION | 1 << RAFT_TIMER_VOTE);
    fx_lead(&fx);
    assert_running(&fx, 1 << RAFT_TIMER_HEARTBEAT);
    fx_finish(&fx);
}

/* The election timeout passes, and begins anew when the timer goes on. */
static void a_paused_timer_does_not_fire(void **state)
{
    struct fx fx;
    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, nullptr);
    pause_timers(&fx, 1 << RAFT_TIMER_ELECTION);
    assert_true(fx.deadline == UINT64_MAX);
    fx.now += 10 * FX_T;
    struct raft_event time = {.type = RAFT_EVENT_TIME};
    fx_step(&fx, &time);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    pause_timers(&fx, 0);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    assert_in_range(fx.deadline, fx.now + FX_T, fx.now + 2 * FX_T);
    fx.now = fx.deadline;
    fx_step(&fx, &time);
    assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE);
    fx_finish(&fx);
}

/* A timeout that has not passed keeps its end. */
static void a_short_pause_changes_no_timer(void **state)
{
    struct fx fx;
    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, nullptr);
    raft_time deadline = fx.deadline;
    pause_timers(&fx, (1 << RAFT_TIMER_COUNT) - 1);
    fx.now = deadline - 1;
    pause_timers(&fx, 0);
    assert_true(fx.deadline == deadline);
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_role_has_its_timers),
        cmocka_unit_test(a_paused_timer_does_not_fire),
        cmocka_unit_test(a_short_pause_changes_no_timer),
    };
    return cmocka_run_group_tests_name("raft: timers", tests, nullptr, nullptr);
}
