/* SPDX-License-Identifier: MIT
 *
 * Another disk answers for a member: when the leader takes the former one out of the voters.
 */
#include "unit/library/raft/change_fixture.h"

/* Returns whether the leader has written a configuration. */
static bool replace(struct fx *fx, raft_id id)
{
    struct raft_event event = {.type = RAFT_EVENT_REPLACED, .replaced.peer = id};
    fx_step(fx, &event);
    assert_int_equal(fx_traced(fx, RAFT_TRACE_REPLACED), written_config(fx) != nullptr);
    return written_config(fx) != nullptr;
}

/* n1 leads five nodes. n4 and n5 have been silent for an election timeout less `early`
 * microseconds. */
static void lose_two(struct fx *fx, raft_time early)
{
    lead(fx, 5);
    for (int half = 0; half < 2; half++) {
        fx_pass(fx, fx->raft->options.election_timeout / 2 - (half == 0 ? early : 0));
        ack(fx, 2, 1);
        ack(fx, 3, 1);
    }
}

static void commit_all(struct fx *fx)
{
    raft_index last = fx->status.last;
    fx_persist_all(fx);
    for (raft_id id = 2; id <= 3; id++) {
        ack(fx, id, last);
    }
    assert_int_equal(fx->status.commit, last);
}

/* Two processes may run with one id. */
static void a_voter_stays_until_its_former_disk_is_silent(void **state)
{
    struct fx fx;
    (void)state;
    lose_two(&fx, 1);
    assert_false(replace(&fx, 5));
    assert_int_equal(fx_peer(&fx, 5)->match, 1);
    fx_finish(&fx);

    lose_two(&fx, 0);
    assert_false(replace(&fx, 2));
    assert_true(replace(&fx, 5));
    assert_int_equal(raft_config_flags(written_config(&fx), 5), LEARNER | JOINING);
    assert_int_equal(raft_config_count(written_config(&fx), VOTER), 4);
    assert_int_equal(fx_peer(&fx, 5)->match, 0);
    fx_finish(&fx);
}

/* If the former disk came back, it could not elect a leader with this node. */
static void a_voter_stays_unless_a_majority_of_the_others_answers(void **state)
{
    struct fx fx;
    (void)state;
    lose_two(&fx, 0);
    fx_pass(&fx, 3 * fx.raft->options.heartbeat_interval);
    ack(&fx, 2, 1);
    assert_false(replace(&fx, 5));
    ack(&fx, 3, 1);
    assert_true(replace(&fx, 5));
    fx_finish(&fx);
}

static void voters_leave_one_by_one(void **state)
{
    struct fx fx;
    (void)state;
    lose_two(&fx, 0);
    assert_true(replace(&fx, 5));
    assert_false(replace(&fx, 4));
    commit_all(&fx);
    assert_true(replace(&fx, 4));
    fx_finish(&fx);
}

/* A change of a former leader may still be open. */
static void a_new_leader_commits_first(void **state)
{
    struct fx fx;
    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, nullptr);
    assert_false(replace(&fx, 3));
    fx_lead(&fx);
    for (int half = 0; half < 2; half++) {
        fx_pass(&fx, fx.raft->options.election_timeout / 2);
        ack(&fx, 2, 0);
    }
    assert_false(replace(&fx, 3));
    fx_persist_all(&fx);
    ack(&fx, 2, 1);
    assert_true(replace(&fx, 3));
    fx_finish(&fx);
}

static void a_learner_only_loses_its_progress(void **state)
{
    struct fx fx;
    (void)state;
    lead(&fx, 3);
    assert_int_equal(change_one(&fx, 3, LEARNER), RAFT_REFUSAL_NONE);
    commit_all(&fx);
    assert_int_equal(fx_peer(&fx, 3)->match, 2);
    assert_false(replace(&fx, 3));
    assert_int_equal(fx_peer(&fx, 3)->match, 0);
    assert_int_equal(fx_peer(&fx, 3)->flags, LEARNER);
    assert_false(replace(&fx, 9));
    fx_finish(&fx);
}

static void a_reply_counts_for_two_heartbeat_intervals(void **state)
{
    struct fx fx;
    (void)state;
    lose_two(&fx, 0);
    fx_pass(&fx, 2 * fx.raft->options.heartbeat_interval);
    assert_true(replace(&fx, 5));
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_voter_stays_until_its_former_disk_is_silent),
        cmocka_unit_test(a_voter_stays_unless_a_majority_of_the_others_answers),
        cmocka_unit_test(voters_leave_one_by_one),
        cmocka_unit_test(a_new_leader_commits_first),
        cmocka_unit_test(a_learner_only_loses_its_progress),
        cmocka_unit_test(a_reply_counts_for_two_heartbeat_intervals),
    };
    return cmocka_run_group_tests_name("raft_replaced", tests, nullptr, nullptr);
}
