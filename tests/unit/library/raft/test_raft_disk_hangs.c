/* SPDX-License-Identifier: MIT
 *
 * A disk that finishes no write any more, while the node goes on.
 */
#include "unit/library/raft/raft_fixture.h"

/* Passes time in heartbeats, which the followers in the list (it ends with 0) answer with what they
 * have. Stops when the node leads no more. */
static void pass_beats(struct fx *fx, raft_time duration, const raft_id *followers, raft_index last)
{
    for (raft_time t = 0; t < duration && fx->status.role == RAFT_ROLE_LEADER; t += FX_BEAT) {
        fx_pass(fx, FX_BEAT);
        for (uint32_t i = 0; followers[i] != 0 && fx->status.role == RAFT_ROLE_LEADER; i++) {
            fx_ack(fx, followers[i], fx->raft->next_id - 1, last);
        }
    }
}

/* The leader of three nodes, whose disk hangs before it has entry 2. */
static void lead(struct fx *fx, const raft_id *followers)
{
    fx_init(fx, 1, 3);
    fx->options.pre_vote = true;
    fx->options.check_quorum = true;
    fx_start(fx, 1, nullptr);
    fx_lead(fx);
    fx_persist_all(fx);
    pass_beats(fx, FX_BEAT, followers, 1);
    fx_propose(fx, 1, 1);
    pass_beats(fx, FX_BEAT, followers, 2);
    assert_int_equal(fx->status.durable, 1);
}

static void the_leader_hands_over(void **state)
{
    const raft_id both[] = {2, 3, 0};
    struct fx fx;
    (void)state;
    lead(&fx, both);
    assert_int_equal(fx.status.commit, 2);
    pass_beats(&fx, 4 * FX_T - 2 * FX_BEAT, both, 2);
    assert_int_equal(fx.status.transferee, 0);
    fx_pass(&fx, FX_BEAT);
    assert_true(fx_traced(&fx, RAFT_TRACE_DISK_HANGS));
    assert_int_equal(fx.status.transferee, 2);
    assert_int_equal(fx_sent_to(&fx, 2)->send.message.type, RAFT_MESSAGE_TIMEOUT_NOW);
    fx_finish(&fx);
}

/* It must not keep the others from electing one of them. */
static void it_steps_down_if_the_target_does_not_take_over(void **state)
{
    const raft_id both[] = {2, 3, 0};
    struct fx fx;
    (void)state;
    lead(&fx, both);
    pass_beats(&fx, 6 * FX_T, both, 2);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    assert_int_equal(fx_trace(&fx, RAFT_TRACE_STEPPED_DOWN)->trace.a, RAFT_STEP_DOWN_DISK_HANGS);
    assert_int_equal(fx.status.term, 2);
    fx_time_out(&fx);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER); /* It could not write its own vote. */
    fx_persist_all(&fx);
    fx_time_out(&fx);
    assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE);
    fx_finish(&fx);
}

/* The other follower is down: there would be no majority without this node. */
static void it_stays_if_the_others_cannot_go_on(void **state)
{
    const raft_id one[] = {2, 0};
    struct fx fx;
    (void)state;
    lead(&fx, one);
    assert_int_equal(fx.status.commit, 1);
    pass_beats(&fx, 8 * FX_T, one, 2);
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    assert_int_equal(fx.status.transferee, 0);
    fx_finish(&fx);
}

/* No follower gets an entry, because the first one must be read from this disk. Or all disks hang,
 * so the leader waits longer. */
static void it_leaves_later_if_no_other_disk_is_known_to_work(void **state)
{
    const raft_id both[] = {2, 3, 0};
    struct fx fx;
    (void)state;
    lead(&fx, both);
    fx_propose(&fx, 1, 1);
    fx_persist_one(&fx);
    assert_int_equal(fx.status.durable, 2);
    pass_beats(&fx, 15 * FX_T, both, 2);
    assert_int_equal(fx.status.transferee, 0);
    pass_beats(&fx, 2 * FX_T, both, 2);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    fx_finish(&fx);
}

static void a_slow_disk_is_no_reason(void **state)
{
    const raft_id both[] = {2, 3, 0};
    struct fx fx;
    (void)state;
    lead(&fx, both);
    for (raft_index last = 3; last < 8; last++) { /* One write is always open. */
        fx_propose(&fx, 1, 1);
        pass_beats(&fx, 2 * FX_T, both, last);
        fx_persist_one(&fx);
    }
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    assert_int_equal(fx.status.transferee, 0);
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_leader_hands_over),
        cmocka_unit_test(it_steps_down_if_the_target_does_not_take_over),
        cmocka_unit_test(it_stays_if_the_others_cannot_go_on),
        cmocka_unit_test(it_leaves_later_if_no_other_disk_is_known_to_work),
        cmocka_unit_test(a_slow_disk_is_no_reason),
    };
    return cmocka_run_group_tests_name("raft_disk_hangs", tests, nullptr, nullptr);
}
