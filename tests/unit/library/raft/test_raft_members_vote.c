/* SPDX-License-Identifier: MIT
 *
 * The configuration decides which nodes campaign and vote, and whose messages count.
 */
#include "unit/library/raft/members_fixture.h"

/* A learner never campaigns. */
static void test_a_learner_does_not_campaign(void **state)
{
    struct fx fx;
    struct raft_message order = {.type = RAFT_MESSAGE_TIMEOUT_NOW, .from = 2, .term = 1, .id = 9};
    (void)state;

    start_of(&fx, 3);
    append(&fx, 2, 1, behind(0, 0, 1), (struct item[]){{1, &learning}, {0, nullptr}});
    fx_persist_all(&fx);
    assert_int_equal(fx.status.election_deadline, UINT64_MAX);
    fx_pass(&fx, 10 * FX_T);
    fx_plain(&fx, RAFT_EVENT_CAMPAIGN);
    fx_receive(&fx, order);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    assert_int_equal(fx.status.term, 1);
    fx_boot(&fx, false, FX_NONCE);
    assert_int_equal(fx.status.election_deadline, UINT64_MAX);
    fx_pass(&fx, 10 * FX_T);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    /* After its promotion it has a timer. */
    append(&fx, 2, 1, behind(1, 1, 1), (struct item[]){{1, &four}, {0, nullptr}});
    fx_time_out(&fx);
    assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE);
    fx_finish(&fx);
}

/* A voter checks only the term and the log: the candidate or the voter itself may lack the newest
 * configuration. */
static void test_a_vote_depends_only_on_term_and_log(void **state)
{
    struct fx fx;
    const struct raft_vote vote = {.last_index = 9, .last_term = 1};
    (void)state;

    start_of(&fx, 3);
    fx_vote(&fx, 44, 2, vote); /* An unknown node. */
    assert_true(fx_traced(&fx, RAFT_TRACE_VOTE_GRANTED));
    fx_finish(&fx);

    start_of(&fx, 3);
    append(&fx, 2, 1, behind(0, 0, 1), (struct item[]){{1, &learning}, {0, nullptr}});
    fx_vote(&fx, 3, 2, vote); /* This node may have become a voter. */
    assert_true(fx_traced(&fx, RAFT_TRACE_VOTE_GRANTED));
    fx_finish(&fx);

    start_of(&fx, 0);
    assert_int_equal(fx.status.config.count, 0);
    assert_int_equal(fx.status.election_deadline, UINT64_MAX);
    fx_vote(&fx, 3, 2, vote); /* A node that is not a member, with an empty log. */
    assert_true(fx_traced(&fx, RAFT_TRACE_VOTE_GRANTED));
    fx_finish(&fx);
}

/* Raft thesis, Figure 4.6: a voter that an uncommitted entry removes may still be needed. It does
 * not count its own vote. When the entry is committed, it stops campaigning. */
static void a_removed_voter_may_campaign_until_the_commit(void **state)
{
    struct fx fx;
    (void)state;

    start_of(&fx, 3);
    append(&fx, 2, 1, behind(0, 0, 0), (struct item[]){{1, &others}, {0, nullptr}});
    fx_time_out(&fx);
    fx_persist_all(&fx);
    assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE);
    assert_int_equal(fx.status.votes, 0);
    fx_vote_reply(&fx, 2, false, true);
    assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE);
    fx_vote_reply(&fx, 3, false, true);
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    fx_persist_all(&fx);
    fx_ack(&fx, 2, fx.raft->next_id - 1, 2);
    assert_int_equal(fx.status.commit, 0);
    fx_ack(&fx, 3, fx.raft->next_id - 1, 2);
    assert_int_equal(fx.status.commit, 2);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    assert_int_equal(fx.status.election_deadline, UINT64_MAX);
    fx_finish(&fx);

    start_of(&fx, 3);
    append(&fx, 2, 1, behind(0, 0, 0), (struct item[]){{1, &others}, {0, nullptr}});
    assert_true(fx.status.election_deadline != UINT64_MAX);
    append(&fx, 2, 1, behind(1, 1, 1), (struct item[]){{0, nullptr}});
    assert_int_equal(fx.status.election_deadline, UINT64_MAX);
    fx_finish(&fx);
}

/* A learner with entries 1 and 2, which node 3 does not have. */
static void learn(struct fx *fx)
{
    start_of(fx, 3);
    append(fx, 2, 1, behind(0, 0, 1), (struct item[]){{1, &learning}, {1, nullptr}, {0, nullptr}});
    fx_persist_all(fx);
    assert_int_equal(fx->status.election_deadline, UINT64_MAX);
}

/* The candidate still counts this learner as a voter, has an older log, and cannot win without its
 * vote. So the learner itself must campaign; otherwise the cluster may remain without a leader. */
static void a_node_with_a_newer_log_campaigns_after_a_vote_request(void **state)
{
    const struct raft_vote lagging = {.pre = true, .last_index = 1, .last_term = 1};
    struct fx fx;
    (void)state;

    learn(&fx);
    fx.now += 2 * FX_T; /* The leader sends no heartbeats. */
    fx_vote(&fx, 3, 2, lagging);
    assert_true(fx_traced(&fx, RAFT_TRACE_VOTE_REFUSED));
    assert_true(fx.status.election_deadline >= fx.now + FX_T);
    fx_time_out(&fx);
    fx_persist_all(&fx);
    assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE);
    assert_int_equal(fx.status.votes, 0);
    fx_vote_reply(&fx, 2, false, true);
    assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE); /* Its own vote does not count. */
    fx_vote_reply(&fx, 3, false, true);
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    fx_persist_all(&fx);
    fx_pass(&fx, FX_BEAT);
    /* It remains the leader until its removal is committed. */
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    fx_ack(&fx, 2, fx.raft->next_id - 1, 3);
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    fx_ack(&fx, 3, fx.raft->next_id - 1, 3);
    assert_int_equal(fx.status.commit, 3);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    assert_int_equal(fx.status.election_deadline, UINT64_MAX);
    assert_non_null(fx_sent_to(&fx, 2));
    assert_int_equal(fx_sent_to(&fx, 2)->send.message.type, RAFT_MESSAGE_TIMEOUT_NOW);
    fx_finish(&fx);
}

static void a_node_that_hears_a_leader_stops_its_timer(void **state)
{
    const struct raft_vote lagging = {.pre = true, .last_index = 1, .last_term = 1};
    struct fx fx;
    (void)state;

    learn(&fx);
    fx_vote(&fx, 3, 2, lagging); /* This node has a live leader. */
    assert_int_equal(fx.status.election_deadline, UINT64_MAX);
    fx.now += 2 * FX_T;
    fx_vote(&fx, 3, 2, lagging);
    assert_true(fx.status.election_deadline != UINT64_MAX);
    append(&fx, 2, 1, behind(2, 1, 1), (struct item[]){{0, nullptr}});
    assert_int_equal(fx.status.election_deadline, UINT64_MAX);
    fx.now += 2 * FX_T;
    fx_vote(&fx, 3, 2, lagging);
    fx_time_out(&fx);
    assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE);
    append(&fx, 2, fx.status.term, behind(2, 1, 1), (struct item[]){{0, nullptr}});
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    assert_int_equal(fx.status.election_deadline, UINT64_MAX);
    fx.now += 2 * FX_T;
    fx_vote(&fx, 3, fx.status.term + 1,
            (struct raft_vote){.pre = true, .last_index = 2, .last_term = 1});
    /* The candidate has this node's vote, so no campaign is needed. */
    assert_true(fx_traced(&fx, RAFT_TRACE_VOTE_GRANTED));
    assert_int_equal(fx.status.election_deadline, UINT64_MAX);
    fx_finish(&fx);
}

/* A snapshot may commit the removal: the configuration stays the same, and the timer stops. */
static void a_snapshot_stops_the_timer_of_a_removed_voter(void **state)
{
    struct fx fx;
    struct raft_event event = {.type = RAFT_EVENT_SNAPSHOT_RECEIVED};
    (void)state;

    start_of(&fx, 3);
    append(&fx, 2, 1, behind(0, 0, 0), (struct item[]){{1, &others}, {0, nullptr}});
    assert_true(fx.status.election_deadline != UINT64_MAX);
    event.received.snapshot.index = 5;
    event.received.snapshot.term = 1;
    event.received.config_index = 1;
    event.received.config = &others;
    fx_step(&fx, &event);
    assert_int_equal(fx.status.commit, 5);
    assert_true(fx.status.config_committed);
    assert_int_equal(fx.status.election_deadline, UINT64_MAX);
    fx_finish(&fx);
}

/* Only members have a vote, and each counts once. */
static void test_votes_are_counted_by_id(void **state)
{
    struct fx fx;
    (void)state;

    fx_init(&fx, 30, 0);
    fx.config =
        (struct raft_config){5, {{7, VOTER}, {20, LEARNER}, {30, VOTER}, {31, VOTER}, {40, VOTER}}};
    fx_start(&fx, 1, nullptr);
    fx_time_out(&fx);
    fx_persist_all(&fx);
    assert_null(fx_sent_to(&fx, 20));
    fx_vote_reply(&fx, 20, false, true);
    fx_vote_reply(&fx, 7, false, true);
    fx_vote_reply(&fx, 7, false, true);
    fx_vote_reply(&fx, 99, false, true);
    assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE);
    assert_int_equal(fx.status.votes, 2);
    /* The learner's vote is recorded but does not count. */
    assert_int_equal(fx.status.votes_granted, 0x7);
    fx_vote_reply(&fx, 40, false, true);
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    fx_finish(&fx);
}

/* A removed node cannot disturb the cluster: its vote requests are refused while there is a leader,
 * and its replies are ignored in any term. */
static void a_removed_node_does_not_disturb_the_leader(void **state)
{
    struct fx fx;
    struct raft_message answer = {.type = RAFT_MESSAGE_APPEND_REPLY, .from = 44, .term = 99};
    (void)state;

    fx_init(&fx, 1, 3);
    fx.options.check_quorum = true;
    fx_start(&fx, 1, nullptr);
    append(&fx, 2, 1, behind(0, 0, 1), (struct item[]){{1, nullptr}, {0, nullptr}});
    fx_vote(&fx, 44, 99, (struct raft_vote){.last_index = 9, .last_term = 1});
    assert_int_equal(fx.status.term, 1);
    assert_true(fx_traced(&fx, RAFT_TRACE_VOTE_REFUSED));
    fx_finish(&fx);

    fx_lead_with_peer(&fx);
    fx_receive(&fx, answer);
    assert_true(fx_traced(&fx, RAFT_TRACE_STALE_DROPPED));
    answer.type = RAFT_MESSAGE_VOTE_REPLY;
    fx_receive(&fx, answer);
    assert_true(fx_traced(&fx, RAFT_TRACE_STALE_DROPPED));
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    assert_int_equal(fx.status.term, 2);
    answer.from = 3; /* A member's reply counts: the member must get a leader that it can follow. */
    fx_receive(&fx, answer);
    assert_int_equal(fx.status.term, 99);
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_learner_does_not_campaign),
        cmocka_unit_test(test_a_vote_depends_only_on_term_and_log),
        cmocka_unit_test(a_removed_voter_may_campaign_until_the_commit),
        cmocka_unit_test(a_node_with_a_newer_log_campaigns_after_a_vote_request),
        cmocka_unit_test(a_node_that_hears_a_leader_stops_its_timer),
        cmocka_unit_test(a_snapshot_stops_the_timer_of_a_removed_voter),
        cmocka_unit_test(test_votes_are_counted_by_id),
        cmocka_unit_test(a_removed_node_does_not_disturb_the_leader),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
