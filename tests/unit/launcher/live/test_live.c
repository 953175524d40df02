/* SPDX-License-Identifier: MIT
 *
 * The checks of a running cluster: each finds its violation, and a correct history with restarts,
 * overwritten entries and old leaders fails none.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "live/live.h"

static int set_up(void **state)
{
    *state = raft_live_create();
    return 0;
}

static int tear_down(void **state)
{
    struct raft_live *live = *state;
    raft_live_destroy(&live);
    assert_null(live);
    return 0;
}

/* The checks that failed, as a mask. */
static uint32_t find_broken(const struct raft_live *live)
{
    uint32_t mask = 0;
    for (uint32_t i = 0; i < RAFT_LIVE_COUNT; i++) {
        struct raft_live_result result;
        raft_live_result(live, (enum raft_live_check)i, &result);
        mask |= result.state == RAFT_LIVE_BROKEN ? UINT32_C(1) << i : 0;
        bool has_text = result.text[0] != '\0';
        assert_true(result.state != RAFT_LIVE_OK ? has_text : !has_text || i == RAFT_LIVE_VOTES);
    }
    return mask;
}

static void apply(struct raft_live *live, raft_id id, raft_index index, raft_term term,
                  uint64_t digest)
{
    const struct raft_live_applied applied = {
        .id = id, .index = index, .term = term, .digest = digest, .present = term};
    raft_live_apply(live, &applied);
}

static void test_two_leaders_of_one_term(void **state)
{
    struct raft_live *live = *state;
    raft_live_leader(live, 1, 3);
    raft_live_leader(live, 1, 3);
    raft_live_leader(live, 2, 4);
    assert_int_equal(find_broken(live), 0);
    raft_live_leader(live, 2, 3);
    assert_int_equal(find_broken(live), 1 << RAFT_LIVE_ELECTION);
}

static void test_second_vote_of_a_program(void **state)
{
    struct raft_live *live = *state;
    raft_live_program(live, false);
    raft_live_vote(live, 1, 3, 5);
    raft_live_vote(live, 1, 2, 5); /* The event that n2 leads is read later. */
    raft_live_leader(live, 2, 5);
    raft_live_vote(live, 4, 3, 5);
    raft_live_vote(live, 4, 2, 5);
    raft_live_vote(live, 2, 2, 5); /* It may not have needed its own vote. */
    raft_live_vote(live, 2, 3, 5);
    assert_int_equal(find_broken(live), 0);
    raft_live_vote(live, 1, 4, 5);
    assert_int_equal(find_broken(live), 1 << RAFT_LIVE_VOTES);
}

static void test_two_votes_in_one_term(void **state)
{
    struct raft_live *live = *state;
    raft_live_vote(live, 1, 2, 3);
    raft_live_vote(live, 1, 3, 4);
    raft_live_vote(live, 1, 2, 3);
    assert_int_equal(find_broken(live), 0);
    raft_live_leader(live, 1, 4); /* It needs its own vote, which it gave to n3. */
    assert_int_equal(find_broken(live), 1 << RAFT_LIVE_VOTES);
}

static void test_an_edited_cluster_is_never_judged(void **state)
{
    struct raft_live *live = *state;
    struct raft_live_result result;
    raft_live_edited(live, 0);
    raft_live_leader(live, 1, 3);
    raft_live_leader(live, 2, 3);
    assert_int_equal(find_broken(live), 0);
    for (uint32_t i = 0; i < RAFT_LIVE_COUNT; i++) {
        raft_live_result(live, (enum raft_live_check)i, &result);
        assert_int_equal(result.state, RAFT_LIVE_UNKNOWN);
    }
    raft_live_result(live, RAFT_LIVE_ELECTION, &result);
    assert_string_equal(result.text, "a node was edited by hand: n1 and n2 both lead term 3");
}

static void test_a_node_that_stopped_itself(void **state)
{
    struct raft_live *live = *state;
    raft_live_stopped(live, 2);
    assert_int_equal(find_broken(live), 1 << RAFT_LIVE_SELF);
}

static void test_entries_that_differ(void **state)
{
    struct raft_live *live = *state;
    raft_live_entry(live, 1, 5, 2, 77, 0);
    raft_live_entry(live, 2, 5, 2, 77, 0);
    raft_live_entry(live, 3, 5, 3, 78, 0); /* It replaces the entry of term 2. */
    assert_int_equal(find_broken(live), 0);
    raft_live_entry(live, 1, 5, 3, 79, 0);
    assert_int_equal(find_broken(live), 1 << RAFT_LIVE_LOG_MATCHING);
}

static void test_states_that_differ(void **state)
{
    struct raft_live *live = *state;
    apply(live, 1, 5, 2, 77);
    apply(live, 2, 5, 2, 77);
    apply(live, 2, 4, 2, 76);
    assert_int_equal(find_broken(live), 0);
    apply(live, 3, 5, 2, 70);
    assert_int_equal(find_broken(live), 1 << RAFT_LIVE_STATE_MACHINE);
}

static void test_another_entry_is_applied(void **state)
{
    struct raft_live *live = *state;
    apply(live, 1, 5, 2, 77);
    apply(live, 3, 5, 3, 77);
    assert_int_equal(find_broken(live), 1 << RAFT_LIVE_STATE_MACHINE);
}

/* Figure 8 of the Raft paper: entry 2 of term 2 is committed in term 4. The leader of term 3, which
 * still runs, has another one; that of term 5 must have it. */
static void test_a_leader_without_a_committed_entry(void **state)
{
    struct raft_live *live = *state;
    const struct raft_live_applied applied = {.id = 1, .index = 2, .term = 2, .present = 4};
    raft_live_apply(live, &applied);
    raft_live_entry(live, 5, 2, 3, 77, 3);
    assert_int_equal(find_broken(live), 0);
    raft_live_entry(live, 5, 2, 3, 77, 5);
    assert_int_equal(find_broken(live), 1 << RAFT_LIVE_COMPLETENESS);
}

static void test_a_programs_entry_of_term_0_is_not_compared(void **state)
{
    struct raft_live *live = *state;
    raft_live_program(live, false);
    apply(live, 1, 1, 2, 77);
    apply(live, 2, 1, 0, 78);
    raft_live_entry(live, 2, 1, 0, 78, 5);
    assert_int_equal(find_broken(live), 0);
    raft_live_program(live, true); /* Nor is any, if the programs report what they apply. */
    apply(live, 2, 1, 3, 78);
    assert_int_equal(find_broken(live), 0);
}

static void test_what_goes_back(void **state)
{
    struct raft_live *live = *state;
    struct raft_live_node node = {.id = 1, .incarnation = 1, .term = 5, .commit = 7, .last = 9};
    raft_live_node(live, &node);
    node.last = 8; /* A follower may remove entries. */
    raft_live_node(live, &node);
    assert_int_equal(find_broken(live), 0);
    node.role = RAFT_ROLE_LEADER;
    raft_live_node(live, &node);
    node.last = 7;
    raft_live_node(live, &node);
    assert_int_equal(find_broken(live), 1 << RAFT_LIVE_APPEND_ONLY);
    node.commit = 6;
    raft_live_node(live, &node);
    assert_int_equal(find_broken(live), 1 << RAFT_LIVE_APPEND_ONLY | 1 << RAFT_LIVE_MONOTONE);
}

/* A restarted node may lose what it did not promise. */
static void test_promises_after_a_restart(void **state)
{
    struct raft_live *live = *state;
    struct raft_live_node node = {.id = 1,
                                  .incarnation = 1,
                                  .term = 5,
                                  .commit = 7,
                                  .last = 9,
                                  .vote = 2,
                                  .promised_term = 5,
                                  .promised_vote = 2,
                                  .promised_index = 8};
    raft_live_node(live, &node);
    node.incarnation = 2;
    node.last = 8;
    node.commit = 0;
    raft_live_node(live, &node);
    assert_int_equal(find_broken(live), 0);
    node.incarnation = 3;
    node.last = 4;
    node.is_repairing = true;
    raft_live_node(live, &node);
    assert_int_equal(find_broken(live), 0);
    node.incarnation = 4;
    node.vote = 3;
    raft_live_node(live, &node);
    assert_int_equal(find_broken(live), 1 << RAFT_LIVE_PROMISES);
    struct raft_live_result result;
    raft_live_result(live, RAFT_LIVE_PROMISES, &result);
    assert_string_equal(result.text, "n1 restarted without its vote for n2 in term 5");
}

static enum raft_live_state find_state(const struct raft_live *live, enum raft_live_check check)
{
    struct raft_live_result result;
    raft_live_result(live, check, &result);
    return result.state;
}

static void test_programs_pass_by_what_was_compared(void **state)
{
    struct raft_live *live = *state;
    struct raft_live_node node = {.id = 1, .incarnation = 1, .term = 5};
    raft_live_node(live, &node);
    raft_live_vote(live, 1, 2, 5);
    assert_int_equal(find_state(live, RAFT_LIVE_LOG_MATCHING), RAFT_LIVE_OK);
    raft_live_program(live, false);
    assert_int_equal(find_state(live, RAFT_LIVE_LOG_MATCHING), RAFT_LIVE_UNCHECKED);
    node.incarnation = 2;
    node.unknown = RAFT_KNOWN_VOTE;
    raft_live_node(live, &node);
    assert_int_equal(find_state(live, RAFT_LIVE_VOTES), RAFT_LIVE_OK);
    assert_int_equal(find_state(live, RAFT_LIVE_PROMISES), RAFT_LIVE_UNCHECKED);
    node.unknown = 0;
    raft_live_node(live, &node);
    assert_int_equal(find_state(live, RAFT_LIVE_PROMISES), RAFT_LIVE_OK);
}

static void test_programs_pass_by_their_messages(void **state)
{
    struct raft_live *live = *state;
    struct raft_live_result result;
    raft_live_entry(live, 1, 1, 1, 7, 0);
    raft_live_entry(live, 2, 1, 1, 7, 0);
    raft_live_result(live, RAFT_LIVE_LOG_MATCHING, &result);
    assert_string_equal(result.text, "");
    raft_live_program(live, false);
    raft_live_result(live, RAFT_LIVE_LOG_MATCHING, &result);
    assert_int_equal(result.state, RAFT_LIVE_OK);
    assert_string_equal(result.text, "entries in messages match; stored logs are not visible");
}

static void test_one_vote_says_what_it_has_not_seen(void **state)
{
    struct raft_live *live = *state;
    struct raft_live_result result;
    raft_live_node(live, &(struct raft_live_node){.id = 1, .incarnation = 1});
    raft_live_vote(live, 1, 2, 3);
    raft_live_result(live, RAFT_LIVE_VOTES, &result);
    assert_int_equal(result.state, RAFT_LIVE_OK);
    assert_non_null(strstr(result.text, "only its last vote"));
    raft_live_program(live, false); /* An adapter judges each vote. */
    raft_live_result(live, RAFT_LIVE_VOTES, &result);
    assert_int_equal(result.state, RAFT_LIVE_OK);
    assert_string_equal(result.text, "");
}

static void test_lost_events_are_no_failure(void **state)
{
    struct raft_live *live = *state;
    struct raft_live_result result;
    raft_live_node(live, &(struct raft_live_node){.id = 1, .incarnation = 1});
    raft_live_gap(live, 3);
    raft_live_result(live, RAFT_LIVE_VOTES, &result);
    assert_int_equal(result.state, RAFT_LIVE_OK);
    raft_live_result(live, RAFT_LIVE_ELECTION, &result);
    assert_int_equal(result.state, RAFT_LIVE_UNKNOWN);
    assert_non_null(strstr(result.text, "3 events"));
}

static void expect_result(const struct raft_live *live, enum raft_live_check check,
                          enum raft_live_state state, const char *text)
{
    struct raft_live_result result;
    raft_live_result(live, check, &result);
    assert_int_equal(result.state, state);
    assert_string_equal(result.text, text);
}

/* The terms 3 and 1027 have one place, and so have the indexes 5 and 16389. */
static void test_a_late_report_does_not_replace_a_newer_one(void **state)
{
    struct raft_live *live = *state;
    raft_live_leader(live, 1, 3);
    raft_live_leader(live, 2, 1027);
    raft_live_leader(live, 3, 3);
    raft_live_entry(live, 1, 16389, 2, 7, 0);
    raft_live_entry(live, 2, 5, 2, 8, 0);
    apply(live, 1, 5, 1, 6);
    apply(live, 2, 16389, 2, 7);
    apply(live, 3, 5, 2, 8);
    assert_int_equal(find_broken(live), 0);
    raft_live_leader(live, 4, 1027);
    raft_live_leader(live, 5, 1027); /* The first failure stays. */
    raft_live_entry(live, 1, 16389, 2, 9, 0);
    apply(live, 4, 16389, 2, 9);
    expect_result(live, RAFT_LIVE_ELECTION, RAFT_LIVE_BROKEN, "n2 and n4 both lead term 1027");
    expect_result(live, RAFT_LIVE_LOG_MATCHING, RAFT_LIVE_BROKEN,
                  "n1 has had two different entries 16389 of term 2");
    expect_result(live, RAFT_LIVE_STATE_MACHINE, RAFT_LIVE_BROKEN,
                  "n4's state differs from n2's after entry 16389");
}

static void test_a_proof_is_a_message_with_one_of_the_two_entries(void **state)
{
    struct raft_live *live = *state;
    struct raft_live_result result;
    raft_live_program(live, false);
    apply(live, 1, 5, 2, 7);
    apply(live, 2, 5, 3, 7);
    apply(live, 1, 6, 4, 7);
    apply(live, 2, 6, 4, 7);
    raft_live_result(live, RAFT_LIVE_STATE_MACHINE, &result);
    assert_string_equal(
        result.text,
        "n1 has committed entry 5 of term 2 and n2 that of term 3, according to the messages");
    assert_true(raft_live_is_about(&result, 5, 2));
    assert_true(raft_live_is_about(&result, 5, 3));
    assert_false(raft_live_is_about(&result, 5, 4));
    assert_false(raft_live_is_about(&result, 6, 2));
    raft_live_found(live, RAFT_LIVE_STATE_MACHINE, "own");
    raft_live_result(live, RAFT_LIVE_STATE_MACHINE, &result);
    assert_string_equal(result.text, "own");
    assert_false(raft_live_is_about(&result, 5, 2));
}

static void test_what_is_no_failure_of_a_program(void **state)
{
    struct raft_live *live = *state;
    struct raft_live_node node = {.id = 1,
                                  .incarnation = 1,
                                  .role = RAFT_ROLE_LEADER,
                                  .term = 5,
                                  .last = 9,
                                  .promised_term = 5};
    raft_live_program(live, true);
    raft_live_program(live, true);
    expect_result(live, RAFT_LIVE_STATE_MACHINE, RAFT_LIVE_OK,
                  "the commands that the nodes applied match (counted as one check)");
    raft_live_node(live, &node);
    node.last = 8; /* It is only inferred. */
    raft_live_node(live, &node);
    node.incarnation = 2;
    node.vote = 3; /* It had promised no vote. */
    raft_live_node(live, &node);
    apply(live, 2, 5, 2, 7);
    raft_live_entry(live, 1, 5, 2, 7, 5);
    assert_int_equal(find_state(live, RAFT_LIVE_APPEND_ONLY), RAFT_LIVE_OK);
    assert_int_equal(find_state(live, RAFT_LIVE_PROMISES), RAFT_LIVE_OK);
    assert_int_equal(find_state(live, RAFT_LIVE_COMPLETENESS), RAFT_LIVE_OK);
}

static void test_these_changes_of_a_node_are_no_failure(void **state)
{
    static const struct raft_live_node before = {.id = 1,
                                                 .incarnation = 1,
                                                 .role = RAFT_ROLE_LEADER,
                                                 .term = 5,
                                                 .commit = 7,
                                                 .last = 9,
                                                 .promised_term = 5,
                                                 .promised_vote = 1,
                                                 .promised_index = 9};
    static const struct raft_live_node after[] = {
        {.id = 1, .incarnation = 1, .role = RAFT_ROLE_LEADER, .term = 7, .commit = 7, .last = 8},
        {.id = 1, .incarnation = 1, .term = 5, .commit = 7, .last = 8},
        {.id = 1, .incarnation = 1, .term = 5, .unknown = RAFT_KNOWN_COMMIT},
        {.id = 1, .incarnation = 1, .unknown = RAFT_KNOWN_TERM},
        {.id = 1, .incarnation = 2, .term = 6, .vote = 2, .last = 8},
        {.id = 1, .incarnation = 2, .term = 5, .last = 9, .unknown = RAFT_KNOWN_VOTE},
        {.id = 2,
         .incarnation = 1,
         .role = RAFT_ROLE_LEADER,
         .term = 5,
         .unknown = RAFT_KNOWN_ROLE}};
    for (size_t i = 0; i < sizeof after / sizeof after[0]; i++) {
        raft_live_node(*state, &before);
        raft_live_node(*state, &after[i]);
        assert_int_equal(find_broken(*state), 0);
        assert_int_equal(tear_down(state) + set_up(state), 0);
    }
}

static void test_a_gap_hides_no_failure(void **state)
{
    struct raft_live *live = *state;
    for (raft_id id = 1; id <= 2; id++) {
        raft_live_node(live, &(struct raft_live_node){
                                 .id = id, .incarnation = 1, .role = RAFT_ROLE_LEADER, .term = 5});
    }
    raft_live_gap(live, 1);
    raft_live_set_unchecked(live, RAFT_LIVE_ELECTION, "why");
    assert_int_equal(find_state(live, RAFT_LIVE_ELECTION), RAFT_LIVE_BROKEN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_two_leaders_of_one_term, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_two_votes_in_one_term, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_second_vote_of_a_program, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_an_edited_cluster_is_never_judged, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_node_that_stopped_itself, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_entries_that_differ, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_states_that_differ, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_another_entry_is_applied, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_leader_without_a_committed_entry, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_what_goes_back, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_programs_entry_of_term_0_is_not_compared, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_promises_after_a_restart, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_programs_pass_by_their_messages, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_programs_pass_by_what_was_compared, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_one_vote_says_what_it_has_not_seen, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_lost_events_are_no_failure, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_late_report_does_not_replace_a_newer_one, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_proof_is_a_message_with_one_of_the_two_entries,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_what_is_no_failure_of_a_program, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_these_changes_of_a_node_are_no_failure, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_gap_hides_no_failure, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
