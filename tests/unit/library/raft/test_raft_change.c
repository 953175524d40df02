/* SPDX-License-Identifier: MIT
 *
 * Changes of the members by the leader: when a change is allowed, which nodes count, how a joint
 * configuration ends, and what a removed leader does.
 */
#include "unit/library/raft/change_fixture.h"

/* The error in single-server changes that was published in 2015: a leader that has not committed an
 * entry yet may not know another leader's unfinished change. */
static void test_no_change_before_an_entry_of_this_term(void **state)
{
    struct fx fx;
    (void)state;

    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, (const raft_term[]){1, 1, 0});
    fx_lead(&fx);
    fx_persist_all(&fx);
    assert_int_equal(change_one(&fx, 3, 0), RAFT_REFUSAL_NOT_READY);
    assert_int_equal(fx_count(&fx, RAFT_EFFECT_PERSIST), 0);
    ack(&fx, 2, 2);
    assert_int_equal(change_one(&fx, 3, 0), RAFT_REFUSAL_NOT_READY);
    assert_int_equal(change_one(&fx, 4, 0), RAFT_REFUSAL_NOT_READY); /* n4 is no member. */
    ack(&fx, 2, 3);
    assert_int_equal(change_one(&fx, 4, 0), RAFT_REFUSAL_ALREADY);
    assert_int_equal(change_one(&fx, 3, 0), RAFT_REFUSAL_NONE);
    fx_finish(&fx);
}

/* The next change must wait until the previous one is committed. */
static void test_one_change_at_a_time(void **state)
{
    struct fx fx;
    (void)state;

    lead(&fx, 3);
    assert_int_equal(change_one(&fx, 4, VOTER), RAFT_REFUSAL_NONE);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_CHANGED, 0)->changed.index, 2);
    assert_int_equal(change_one(&fx, 5, VOTER), RAFT_REFUSAL_CHANGING);
    fx_persist_all(&fx);
    assert_int_equal(change_one(&fx, 5, LEARNER), RAFT_REFUSAL_CHANGING);
    ack(&fx, 2, 2);
    assert_int_equal(fx.status.commit, 1); /* Two of four nodes. */
    assert_int_equal(change_one(&fx, 5, VOTER), RAFT_REFUSAL_CHANGING);
    assert_false(fx.status.config_committed);
    ack(&fx, 4, 2);
    assert_int_equal(fx.status.commit, 2);
    assert_true(fx.status.config_committed);
    assert_int_equal(change_one(&fx, 5, VOTER), RAFT_REFUSAL_NONE);
    assert_int_equal(fx.status.config_index, 3);
    fx_finish(&fx);
}

static void a_change_takes_effect_when_appended(void **state)
{
    struct fx fx;
    const struct raft_effect *effect;
    (void)state;

    lead(&fx, 1);
    assert_int_equal(change_one(&fx, 2, VOTER), RAFT_REFUSAL_NONE);
    assert_non_null(written_config(&fx));
    assert_int_equal(written_config(&fx)->count, 2);
    effect = fx_find(&fx, RAFT_EFFECT_CONFIG, 0);
    assert_int_equal(effect->config.index, 2);
    assert_false(effect->config.committed);
    assert_true(fx_traced(&fx, RAFT_TRACE_CONFIG_ADOPTED));
    assert_non_null(fx_batch_for(&fx, 2)); /* The new member is a peer at once. */
    fx_persist_all(&fx);
    /* The entry also needs the acknowledgement of the new member. */
    assert_int_equal(fx.status.commit, 1);
    ack(&fx, 2, 2);
    assert_int_equal(fx.status.commit, 2);
    effect = fx_find(&fx, RAFT_EFFECT_CONFIG, 0);
    assert_true(effect->config.committed);
    assert_true(fx_traced(&fx, RAFT_TRACE_CONFIG_COMMITTED));
    fx_finish(&fx);
}

/* Learners receive all entries but do not count for any majority. */
static void test_learners_do_not_count(void **state)
{
    struct fx fx;
    struct raft_event transfer = {.type = RAFT_EVENT_TRANSFER, .transfer = {.to = 4}};
    (void)state;

    lead(&fx, 3);
    fx.raft->options.check_quorum = true;
    assert_int_equal(change_one(&fx, 4, LEARNER), RAFT_REFUSAL_NONE);
    fx_persist_all(&fx);
    ack(&fx, 4, 2);
    assert_int_equal(fx.status.commit, 1);
    ack(&fx, 2, 2);
    assert_int_equal(fx.status.commit, 2);
    fx_propose(&fx, 1, 10);
    fx_persist_all(&fx);
    ack(&fx, 4, 3);
    assert_int_equal(fx.status.commit, 2);
    fx_step(&fx, &transfer);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_TRANSFER, 0)->transfer.refusal,
                     RAFT_REFUSAL_NO_SUCH_PEER);
    transfer.transfer.to = 0; /* The best voter is chosen, although the learner has more entries. */
    fx_step(&fx, &transfer);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_TRANSFER, 0)->transfer.to, 2);
    for (uint32_t beats = 0; beats < 12 && fx.status.role == RAFT_ROLE_LEADER; beats++) {
        ack(&fx, 4, 3); /* Only the learner replies. */
        fx_pass(&fx, FX_BEAT);
    }
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    fx_finish(&fx);
}

/* The voters 1 2 3 become 3 4 5: a majority of each half is needed. */
static void test_both_halves_agree(void **state)
{
    struct fx fx;
    struct raft_config target = {3, {{3, VOTER}, {4, VOTER}, {5, VOTER}}};
    (void)state;

    lead(&fx, 3);
    assert_int_equal(fx_change(&fx, &target, 0), RAFT_REFUSAL_NONE);
    assert_int_equal(fx.status.config.count, 5);
    assert_int_equal(raft_config_flags(&fx.status.config, 1), OLD);
    assert_int_equal(raft_config_flags(&fx.status.config, 3), VOTER | OLD);
    assert_int_equal(raft_config_flags(&fx.status.config, 4), VOTER);
    fx_persist_all(&fx);
    ack(&fx, 4, 2);
    ack(&fx, 5, 2);
    assert_int_equal(fx.status.commit, 1); /* Three of five nodes, but only one of the old three. */
    ack(&fx, 2, 2);
    assert_int_equal(fx.status.commit, 2);
    fx_finish(&fx);

    lead(&fx, 3);
    assert_int_equal(fx_change(&fx, &target, 0), RAFT_REFUSAL_NONE);
    fx_persist_all(&fx);
    ack(&fx, 2, 2);
    ack(&fx, 3, 2);
    /* All of the old three, but only one of the new three. */
    assert_int_equal(fx.status.commit, 1);
    ack(&fx, 4, 2);
    assert_int_equal(fx.status.commit, 2);
    fx_finish(&fx);
}

static void test_both_halves_keep_a_leader(void **state)
{
    struct fx fx;
    struct raft_config target = {3, {{1, VOTER}, {4, VOTER}, {5, VOTER}}};
    (void)state;

    lead(&fx, 3);
    fx.raft->options.check_quorum = true;
    assert_int_equal(fx_change(&fx, &target, 0), RAFT_REFUSAL_NONE);
    fx_persist_all(&fx);
    for (uint32_t beats = 0; beats < 12 && fx.status.role == RAFT_ROLE_LEADER; beats++) {
        ack(&fx, 2, 1); /* Now a majority of all five, and of the old three. */
        ack(&fx, 3, 1);
        fx_pass(&fx, FX_BEAT);
    }
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    fx_finish(&fx);
}

/* The leader replaces a committed joint configuration by itself. */
static void a_committed_joint_configuration_is_replaced(void **state)
{
    struct fx fx;
    struct raft_config target = {4, {{1, VOTER}, {3, LEARNER}, {4, VOTER}, {5, LEARNER}}};
    (void)state;

    lead(&fx, 3);
    assert_int_equal(fx_change(&fx, &target, 0), RAFT_REFUSAL_NONE);
    assert_int_equal(raft_config_flags(&fx.status.config, 3), OLD | LEARNER);
    assert_int_equal(raft_config_flags(&fx.status.config, 5), LEARNER);
    fx_persist_all(&fx);
    ack(&fx, 3, 2);
    assert_null(written_config(&fx));
    ack(&fx, 4, 2);
    assert_int_equal(fx.status.commit, 2);
    assert_non_null(written_config(&fx)); /* In the same step that commits it. */
    assert_true(raft_config_equals(written_config(&fx), &target));
    assert_int_equal(fx.status.config_index, 3);
    assert_int_equal(change_one(&fx, 2, VOTER), RAFT_REFUSAL_CHANGING);
    fx_persist_all(&fx);
    ack(&fx, 3, 3);
    assert_int_equal(fx.status.commit, 2); /* It is a learner now. */
    ack(&fx, 4, 3);
    assert_int_equal(fx.status.commit, 3);
    assert_true(fx.status.config_committed);
    fx_finish(&fx);
}

/* The same holds if no voter is added and most are removed. */
static void remaining_members_replace_a_joint_configuration(void **state)
{
    struct fx fx;
    const struct raft_config target = {1, {{1, VOTER}}};
    (void)state;

    lead(&fx, 3);
    assert_int_equal(fx_change(&fx, &target, 0), RAFT_REFUSAL_NONE);
    assert_int_equal(raft_config_flags(&fx.status.config, 1), VOTER | OLD);
    assert_int_equal(raft_config_flags(&fx.status.config, 2), OLD);
    fx_persist_all(&fx);
    ack(&fx, 2, 2);
    fx_persist_all(&fx);
    assert_true(raft_config_equals(&fx.status.config, &target));
    assert_true(fx.status.config_committed);
    fx_finish(&fx);
}

/* A transfer, a full disk or a full queue only delays the last step. */
static void a_joint_configuration_waits_for_room(void **state)
{
    struct fx fx;
    struct raft_config target = {2, {{1, VOTER}, {4, VOTER}}};
    struct raft_event transfer = {.type = RAFT_EVENT_TRANSFER, .transfer = {.to = 4}};
    (void)state;

    lead(&fx, 3);
    assert_int_equal(fx_change(&fx, &target, 0), RAFT_REFUSAL_NONE);
    fx_persist_all(&fx);
    ack(&fx, 2, 2);
    fx_step(&fx, &transfer);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_TRANSFER, 0)->transfer.refusal, RAFT_REFUSAL_NONE);
    ack(&fx, 4, 2);
    assert_int_equal(fx.status.commit, 2);
    assert_int_equal(fx.status.config_index, 2);
    assert_int_equal(change_one(&fx, 9, VOTER), RAFT_REFUSAL_CHANGING);
    fx_plain(&fx, RAFT_EVENT_SPACE_GONE);
    fx_pass(&fx, FX_T); /* The transfer is aborted. */
    assert_int_equal(fx.status.transferee, 0);
    assert_int_equal(fx.status.config_index, 2);
    fx_plain(&fx, RAFT_EVENT_SPACE_BACK);
    assert_int_equal(fx.status.config_index, 3);
    assert_true(raft_config_equals(&fx.status.config, &target));
    fx_finish(&fx);
}

/* A new leader finds a joint configuration. It first commits an entry of its own term, and the
 * joint configuration if necessary. Then it replaces the joint configuration. */
static void a_new_leader_replaces_a_joint_configuration(void **state)
{
    struct fx fx;
    struct raft_config joint = {3, {{1, VOTER | OLD}, {2, OLD}, {3, VOTER}}};
    (void)state;

    for (raft_index commit = 1; commit <= 2; commit++) {
        fx_init(&fx, 1, 2);
        fx_add_config(fx.disk.log.configs, &fx.disk.log.configs_count, 2, &joint);
        fx.disk.commit = commit;
        fx_start(&fx, 1, (const raft_term[]){1, 1, 0});
        assert_int_equal(fx.status.config_committed, commit == 2);
        fx_time_out(&fx);
        fx_persist_all(&fx);
        fx_vote_reply(&fx, 3, false, true);
        assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE); /* Only one of the old two voters. */
        fx_vote_reply(&fx, 2, false, true);
        assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
        fx_persist_all(&fx);
        ack(&fx, 2, 3);
        assert_int_equal(fx.status.config_index, 2);
        ack(&fx, 3, 3);
        assert_int_equal(fx.status.commit, 3);
        assert_int_equal(fx.status.config_index, 4);
        assert_int_equal(fx.status.config.count, 2);
        fx_finish(&fx);
    }
}

/* A removed leader continues until the other nodes have committed its removal. Then it steps down
 * and tells the best voter to campaign. */
static void test_a_removed_leader_steps_down_after_the_commit(void **state)
{
    struct fx fx;
    const struct raft_effect *order;
    (void)state;

    lead(&fx, 3);
    assert_int_equal(change_one(&fx, 1, 0), RAFT_REFUSAL_NONE);
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    assert_int_equal(fx.status.peers_count, 2);
    fx_persist_all(&fx);
    fx_propose(&fx, 1, 10); /* It is still the leader. */
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_PROPOSED, 0)->proposed.refusal, RAFT_REFUSAL_NONE);
    fx_persist_all(&fx);
    ack(&fx, 3, 2);
    assert_int_equal(fx.status.commit, 1); /* One of two nodes: the leader does not count itself. */
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    ack(&fx, 2, 3);
    assert_int_equal(fx.status.commit, 2);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    assert_int_equal(fx.status.election_deadline, UINT64_MAX);
    order = fx_sent_to(&fx, 2);
    assert_non_null(order);
    assert_int_equal(order->send.message.type, RAFT_MESSAGE_TIMEOUT_NOW);
    fx_pass(&fx, 10 * FX_T);
    fx_plain(&fx, RAFT_EVENT_CAMPAIGN);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    fx_finish(&fx);
}

/* The same with other node ids. */
static void test_a_removed_leader_may_choose_the_first_node(void **state)
{
    struct fx fx;
    (void)state;

    fx_init(&fx, 2, 3);
    fx_start(&fx, 1, nullptr);
    fx_lead(&fx);
    fx_persist_all(&fx);
    ack(&fx, 1, 1);
    assert_int_equal(change_one(&fx, 2, 0), RAFT_REFUSAL_NONE);
    fx_persist_all(&fx);
    ack(&fx, 3, 2);
    ack(&fx, 1, 2);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    assert_non_null(fx_sent_to(&fx, 1));
    assert_int_equal(fx_sent_to(&fx, 1)->send.message.type, RAFT_MESSAGE_TIMEOUT_NOW);
    fx_finish(&fx);
}

static void test_a_demoted_leader_steps_down_after_the_final_configuration(void **state)
{
    struct fx fx;
    struct raft_config target = {3, {{1, LEARNER}, {2, VOTER}, {4, VOTER}}};
    (void)state;

    lead(&fx, 3);
    fx.raft->options.check_quorum = true;
    assert_int_equal(fx_change(&fx, &target, 0), RAFT_REFUSAL_NONE);
    fx_persist_all(&fx);
    ack(&fx, 2, 2);
    ack(&fx, 4, 2);
    assert_int_equal(fx.status.commit, 2);
    /* After the joint configuration a final one follows. */
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    fx_persist_all(&fx);
    fx_pass(&fx, FX_BEAT);
    ack(&fx, 2, 3);
    assert_int_equal(fx.status.commit, 2);
    ack(&fx, 4, 3);
    assert_int_equal(fx.status.commit, 3);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    fx_finish(&fx);
}

/* With a smaller quorum, entries may already have enough copies. */
static void test_a_smaller_quorum_commits(void **state)
{
    struct fx fx;
    (void)state;

    lead(&fx, 4);
    fx_propose(&fx, 1, 10);
    fx_persist_all(&fx);
    ack(&fx, 2, 2);
    assert_int_equal(fx.status.commit, 1); /* Two of four nodes. */
    assert_int_equal(change_one(&fx, 4, 0), RAFT_REFUSAL_NONE);
    assert_int_equal(fx.status.commit, 2); /* Two of three nodes. */
    assert_int_equal(fx_count(&fx, RAFT_EFFECT_APPLY), 1);
    fx_finish(&fx);
}

/* Changes that are always invalid. */
static void impossible_changes_are_refused(void **state)
{
    struct fx fx;
    struct raft_config config;
    struct raft_config none = {1, {{2, LEARNER}}};
    struct raft_config tail = {2, {{1, VOTER}, {2, VOTER}, {3, LEARNER | JOINING}}};
    struct raft_config big;
    (void)state;

    lead(&fx, 3);
    config = fx.status.config;
    assert_int_equal(fx_change(&fx, &config, 0), RAFT_REFUSAL_ALREADY);
    assert_int_equal(fx_change(&fx, &none, 0), RAFT_REFUSAL_NO_VOTER);
    assert_int_equal(change_one(&fx, 2, VOTER | OLD), RAFT_REFUSAL_IMPOSSIBLE);
    assert_int_equal(change_one(&fx, 2, LEARNER | JOINING), RAFT_REFUSAL_IMPOSSIBLE);
    assert_int_equal(change_one(&fx, 2, 64), RAFT_REFUSAL_IMPOSSIBLE);
    config.count = RAFT_NODES_MAX + 1;
    assert_int_equal(fx_change(&fx, &config, 0), RAFT_REFUSAL_IMPOSSIBLE);
    raft_config_voters(&big, RAFT_NODES_MAX);
    big.members[0].id = 1000; /* There is no room for 63 new members and three old ones. */
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        big.members[i].id = 1000 + i;
    }
    assert_int_equal(fx_change(&fx, &big, 0), RAFT_REFUSAL_IMPOSSIBLE);
    assert_int_equal(fx.status.config_index, 0);
    /* Members after the last one are ignored. */
    assert_int_equal(fx_change(&fx, &tail, 0), RAFT_REFUSAL_NONE);
    fx_finish(&fx);
}

/* Changes that are refused only at this moment. */
static void untimely_changes_are_refused(void **state)
{
    struct fx fx;
    struct raft_event transfer = {.type = RAFT_EVENT_TRANSFER, .transfer = {.to = 3}};
    (void)state;

    lead(&fx, 3);
    fx_plain(&fx, RAFT_EVENT_SPACE_GONE);
    assert_int_equal(change_one(&fx, 4, VOTER), RAFT_REFUSAL_DISK_FULL);
    fx_plain(&fx, RAFT_EVENT_SPACE_BACK);
    fx_propose(&fx, fx.limits.proposals_max, 1);
    assert_int_equal(change_one(&fx, 4, VOTER), RAFT_REFUSAL_BUSY);
    fx_persist_all(&fx);
    ack(&fx, 2, 2); /* Now there is room for one proposal. */
    assert_int_equal(change_one(&fx, 3, LEARNER), RAFT_REFUSAL_NONE);
    fx_persist_all(&fx);
    ack(&fx, 2, fx.status.last);
    assert_int_equal(change_one(&fx, 3, VOTER), RAFT_REFUSAL_NONE);
    fx_persist_all(&fx);
    ack(&fx, 2, fx.status.last);
    fx_step(&fx, &transfer);
    assert_int_equal(change_one(&fx, 4, VOTER), RAFT_REFUSAL_TRANSFERRING);
    fx_pass(&fx, FX_T);
    {
        struct raft_config target = members_but(&fx, 4, VOTER);

        assert_int_equal(fx_change(&fx, &target, 5), RAFT_REFUSAL_CHANGED);
    }
    assert_int_equal(change_one(&fx, 4, LEARNER), RAFT_REFUSAL_NONE);
    fx_persist_all(&fx);
    ack(&fx, 2, fx.status.last);
    {
        struct raft_config target = members_but(&fx, 4, VOTER);

        assert_int_equal(fx_change(&fx, &target, fx.status.config_index - 1), RAFT_REFUSAL_CHANGED);
        assert_int_equal(fx_change(&fx, &target, fx.status.config_index), RAFT_REFUSAL_NONE);
    }
    fx_append(&fx, 2, 9, (struct raft_append){0}, nullptr);
    assert_int_equal(change_one(&fx, 5, VOTER), RAFT_REFUSAL_NOT_LEADER);
    fx_time_out(&fx);
    assert_int_equal(change_one(&fx, 5, VOTER), RAFT_REFUSAL_NO_LEADER);
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_change_before_an_entry_of_this_term),
        cmocka_unit_test(test_one_change_at_a_time),
        cmocka_unit_test(a_change_takes_effect_when_appended),
        cmocka_unit_test(test_learners_do_not_count),
        cmocka_unit_test(test_both_halves_agree),
        cmocka_unit_test(test_both_halves_keep_a_leader),
        cmocka_unit_test(a_committed_joint_configuration_is_replaced),
        cmocka_unit_test(remaining_members_replace_a_joint_configuration),
        cmocka_unit_test(a_joint_configuration_waits_for_room),
        cmocka_unit_test(a_new_leader_replaces_a_joint_configuration),
        cmocka_unit_test(test_a_removed_leader_steps_down_after_the_commit),
        cmocka_unit_test(test_a_removed_leader_may_choose_the_first_node),
        cmocka_unit_test(test_a_demoted_leader_steps_down_after_the_final_configuration),
        cmocka_unit_test(test_a_smaller_quorum_commits),
        cmocka_unit_test(impossible_changes_are_refused),
        cmocka_unit_test(untimely_changes_are_refused),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
