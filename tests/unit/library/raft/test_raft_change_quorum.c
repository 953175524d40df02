/* SPDX-License-Identifier: MIT
 *
 * Unless it is forced, a change of the voters needs a majority of the new ones that answers.
 */
#include "unit/library/raft/change_fixture.h"

#define RECENTLY UINT32_MAX

static enum raft_refusal request(struct fx *fx, raft_id id, uint32_t flags, uint32_t within_ms)
{
    const struct raft_config target = members_but(fx, id, flags);
    struct raft_event event = {.type = RAFT_EVENT_CHANGE,
                               .change = {.target = &target, .heard_within_ms = within_ms}};
    fx_step(fx, &event);
    enum raft_refusal refusal = fx_find(fx, RAFT_EFFECT_CHANGED, 0)->changed.refusal;
    assert_int_equal(written_config(fx) != nullptr, refusal == RAFT_REFUSAL_NONE);
    return refusal;
}

/* n1 leads three nodes. n2 has just replied, and n3 has been silent for an election timeout less
 * `early` microseconds. */
static void lose_n3(struct fx *fx, raft_time early)
{
    lead(fx, 3);
    fx_pass(fx, fx->raft->options.election_timeout / 2);
    ack(fx, 2, 1);
    fx_pass(fx, fx->raft->options.election_timeout / 2 - early);
    ack(fx, 2, 1);
}

static void a_voter_counts_for_an_election_timeout(void **state)
{
    struct fx fx;
    (void)state;
    lose_n3(&fx, 1);
    assert_int_equal(request(&fx, 2, 0, RECENTLY), RAFT_REFUSAL_NONE);
    fx_finish(&fx);

    lose_n3(&fx, 0);
    assert_int_equal(request(&fx, 2, 0, RECENTLY), RAFT_REFUSAL_NO_QUORUM);
    assert_int_equal(request(&fx, 2, LEARNER, RECENTLY), RAFT_REFUSAL_NO_QUORUM);
    assert_int_equal(request(&fx, 1, 0, RECENTLY), RAFT_REFUSAL_NO_QUORUM);
    assert_int_equal(request(&fx, 4, VOTER, RECENTLY), RAFT_REFUSAL_NO_QUORUM);
    assert_int_equal(request(&fx, 3, 0, RECENTLY), RAFT_REFUSAL_NONE);
    fx_finish(&fx);
}

/* It could not store the change, so nothing would be committed after it. */
static void a_voter_with_a_full_disk_does_not_count(void **state)
{
    struct fx fx;
    (void)state;
    lose_n3(&fx, 1);
    fx_receive(&fx, (struct raft_message){.type = RAFT_MESSAGE_APPEND_REPLY,
                                          .from = 3,
                                          .term = fx.status.term,
                                          .id = fx.raft->next_id - 1,
                                          .append_reply = {.ok = true, .full = true}});
    assert_int_equal(request(&fx, 2, 0, RECENTLY), RAFT_REFUSAL_DISK_FULL);
    assert_int_equal(request(&fx, 3, 0, RECENTLY), RAFT_REFUSAL_NONE);
    fx_finish(&fx);
}

static void a_forced_change_is_not_checked(void **state)
{
    struct fx fx;
    (void)state;
    lose_n3(&fx, 0);
    assert_int_equal(request(&fx, 2, 0, 0), RAFT_REFUSAL_NONE);
    fx_finish(&fx);
}

static void a_new_node_counts_after_its_first_reply(void **state)
{
    struct fx fx;
    (void)state;
    lead(&fx, 1);
    assert_int_equal(request(&fx, 2, VOTER, RECENTLY), RAFT_REFUSAL_NO_QUORUM);
    assert_int_equal(request(&fx, 2, LEARNER | JOINING, RECENTLY), RAFT_REFUSAL_NONE);
    fx_persist_all(&fx);
    assert_int_equal(request(&fx, 2, VOTER, RECENTLY), RAFT_REFUSAL_NOT_HEARD_YET);
    ack(&fx, 2, 0);
    assert_int_equal(request(&fx, 2, VOTER, RECENTLY), RAFT_REFUSAL_NONE);
    fx_finish(&fx);
}

static void a_new_leader_counts_only_replies(void **state)
{
    struct fx fx;
    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, nullptr);
    fx_lead(&fx);
    fx_persist_all(&fx);
    assert_int_equal(request(&fx, 2, 0, RECENTLY), RAFT_REFUSAL_NOT_READY);
    ack(&fx, 2, 1);
    assert_int_equal(request(&fx, 2, 0, RECENTLY), RAFT_REFUSAL_NOT_HEARD_YET);
    ack(&fx, 3, 1);
    assert_int_equal(request(&fx, 2, 0, RECENTLY), RAFT_REFUSAL_NONE);
    fx_finish(&fx);
}

static void a_reply_before_the_request_began_does_not_count(void **state)
{
    struct fx fx;
    (void)state;
    lead(&fx, 3);
    fx_pass(&fx, 2000);
    assert_int_equal(request(&fx, 2, 0, 2), RAFT_REFUSAL_NOT_HEARD_YET);
    assert_non_null(fx_batch_for(&fx, 3)); /* a heartbeat */
    assert_int_equal(request(&fx, 2, 0, 3), RAFT_REFUSAL_NONE);
    fx_finish(&fx);
}

static void a_change_that_keeps_the_voters_is_not_checked(void **state)
{
    struct fx fx;
    (void)state;
    lead(&fx, 3);
    fx_pass(&fx, 2000);
    assert_int_equal(request(&fx, 4, LEARNER | JOINING, 1), RAFT_REFUSAL_NONE);
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_voter_counts_for_an_election_timeout),
        cmocka_unit_test(a_voter_with_a_full_disk_does_not_count),
        cmocka_unit_test(a_forced_change_is_not_checked),
        cmocka_unit_test(a_new_node_counts_after_its_first_reply),
        cmocka_unit_test(a_new_leader_counts_only_replies),
        cmocka_unit_test(a_reply_before_the_request_began_does_not_count),
        cmocka_unit_test(a_change_that_keeps_the_voters_is_not_checked),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
