/* SPDX-License-Identifier: MIT
 *
 * Elections in the dashboard: their explanation, the keys that choose one, and the timers and
 * speeds with which one can watch them begin.
 */
#include "unit/cmd/raftctl/watch/top/top_fixture.h"

/* n3 has won term 7. Then n1 loses term 8, because its log is behind; the last node is silent. */
static void lose_election(uint32_t count)
{
    tf_begin(count);
    tf_history();
    tf_trace(1, RAFT_TRACE_TIMEOUT, 0, 612);
    tf_trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 8);
    for (raft_id id = 2; id < count; id++) {
        tf_trace(id, RAFT_TRACE_VOTE_REFUSED, 1, RAFT_VOTE_REASON_LOG);
    }
    tf_trace(1, RAFT_TRACE_STEPPED_DOWN, 0, RAFT_STEP_DOWN_TERM);
    tf_update();
    tf_logs(80, 24);
}

static void a_lost_election_is_explained_at_most_one_key_away(void **state)
{
    (void)state;
    lose_election(5);
    tf_expect_votes(160, 48, "n2 refused n1: n1's log is less up-to-date", true);
    tf_expect(80, 24, "e votes", true);
    expect_nothing('e');
    tf_compare("top_80x24_election", tf_draw(80, 24));

    lose_election(15);
    expect_nothing('e');
    tf_expect(80, 24, "lost 1/15", true);
}

/* Each of five nodes has voted for itself. */
static void a_split_vote_of_five_fits_into_ten_lines(void **state)
{
    (void)state;
    tf_begin(5);
    for (raft_id id = 1; id <= 5; id++) {
        tf_trace(id, RAFT_TRACE_ELECTION_STARTED, 0, 8);
    }
    for (raft_id id = 1; id <= 5; id++) {
        for (raft_id voter = id % 5 + 1; voter != id; voter = voter % 5 + 1) {
            tf_trace(voter, RAFT_TRACE_VOTE_REFUSED, id, RAFT_VOTE_REASON_VOTED);
            tf_trace(id, RAFT_TRACE_VOTE_DENIED, voter, 8);
        }
    }
    tf_update();

    assert_in_range(top_pane_votes_rows(&tf_model, 61, false), 9, 10);
    tf_golden("top_120x36_split5", 120, 36);
    expect_nothing('e');
    tf_expect(80, 24, "Split vote.", true);
    tf_expect(80, 24, "Nodes", true);
    tf_expect(80, 18, "Nodes", false);
}

static void a_voter_that_was_down_stays_so_in_its_election(void **state)
{
    (void)state;
    tf_begin(3);
    tf_history();
    tf_kill(2);
    tf_trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 8);
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_PROCESS,
                                     .node = 2,
                                     .process.state = RAFT_SHM_PROCESS_UP},
             1, "up");
    tf_follow(2, 3, 7, 48213);
    tf_update();
    tf_expect_votes(120, 36, "n1   yes   down   no reply ", true);
}

static void many_voters_get_signs_and_a_legend(void **state)
{
    (void)state;
    lose_election(15);
    tf_expect(120, 60, "n1 Y n n n ", true);
    tf_expect(120, 60, "Y yes, ", true);
}

static void keys_step_through_the_elections_of_the_run(void **state)
{
    (void)state;
    lose_election(5);
    tf_type("EE");
    tf_expect(80, 24, "Votes in term 7", true);
    tf_type("E");
    assert_non_null(strstr(tf_model.notice, "first"));
    tf_type("e");
    tf_expect(80, 24, "Votes in term 8", true);

    tf_trace(2, RAFT_TRACE_ELECTION_STARTED, 0, 11);
    tf_expect(160, 48, "Votes in term 8", true);
    expect_nothing(TOP_KEY_ESCAPE);
    tf_expect_votes(160, 48, "Votes in term 11", true);
    tf_expect(80, 24, "Votes in", false);
}

static void there_may_be_no_election_to_choose(void **state)
{
    (void)state;
    tf_begin(5);
    tf_update();
    expect_nothing('e');
    assert_non_null(strstr(tf_model.notice, "no votes"));
}

static void a_timer_is_a_bar_that_drains(void **state)
{
    (void)state;
    tf_begin(3);
    tf_node(1)->node.election_deadline = tf_model.view.now + 1000000;
    tf_node(2)->node.election_deadline = tf_model.view.now + 750000;
    tf_update();
    tf_expect(80, 24, "====== 1000 ms", true);
    tf_expect(80, 24, "====-.  750 ms", true);
    tf_model.view.rate = 100000; /* In slow motion, the timers race. */
    tf_expect(80, 24, "n2 next", true);

    tf_model.view.now += 749000;
    tf_expect(80, 24, "-.....    1 ms", true);
    tf_node(2)->process = RAFT_SHM_PROCESS_PAUSED;
    tf_expect(80, 24, "n1 next", true);
}

static void slow_motion_makes_room_for_the_timers_of_many_nodes(void **state)
{
    (void)state;
    tf_begin(15);
    tf_update();
    tf_expect(80, 24, "====-.", false);
    tf_model.view.rate = 100000;
    tf_expect(80, 24, "====-.", true);
}

static void each_press_changes_the_speed_even_before_the_view_shows_it(void **state)
{
    (void)state;
    tf_begin(3);
    tf_update();
    expect_run('-', "rate 0.3");
    expect_run('-', "rate 0.1");
    expect_run('=', "rate 0.3");

    tf_model.view.rate = 4000000; /* Another terminal has set it. */
    top_model_tick(&tf_model, TF_NOW + 2 * TF_SECOND);
    expect_run('+', "rate 5");
    expect_nothing('+');
    assert_int_equal(tf_model.prompt.state, TOP_RUN_FAILED);
}

static uint32_t click_footer(const char *words)
{
    char *screen = tf_draw(80, 24);
    screen[strlen(screen) - 1] = '\0';
    const char *footer = strrchr(screen, '\n') + 1;
    const char *found = strstr(footer, words);
    assert_non_null(found);

    const struct top_mouse mouse = {0, (int)(found - footer), 23};
    free(screen);
    return top_pointer_press(&tf_model, &tf_frame, &mouse);
}

static void the_keys_in_the_footer_can_be_clicked(void **state)
{
    (void)state;
    lose_election(5);
    assert_int_equal(click_footer("K kill"), 'K');
    assert_int_equal(click_footer("votes"), 'e');
    assert_int_equal(click_footer("detach"), 'q');
    assert_int_equal(click_footer("  s start"), 0);

    tf_type("Z"); /* Its notice covers the keys. */
    assert_int_equal(click_footer("does"), 0);
    tf_type(":");
    assert_int_equal(click_footer("K kill"), 0);
}

static int finish(void **state)
{
    (void)state;
    top_model_forget(&tf_model);
    top_frame_finish(&tf_frame);
    return 0;
}

static void each_round_of_pre_votes_has_its_own_trigger(void **state)
{
    (void)state;
    tf_begin(5);
    tf_trace(1, RAFT_TRACE_TIMEOUT, 0, 612);
    tf_trace(1, RAFT_TRACE_PRE_VOTE_STARTED, 0, 8);
    tf_trace(2, RAFT_TRACE_VOTE_REFUSED, 1, RAFT_VOTE_REASON_LEADER);
    tf_trace(1, RAFT_TRACE_TIMEOUT, 0, 1444);
    tf_trace(1, RAFT_TRACE_PRE_VOTE_STARTED, 0, 8);
    tf_update();
    tf_expect_votes(160, 48, "1444", true);
}

static void a_long_note_does_not_hide_the_timer(void **state)
{
    (void)state;
    tf_begin(7);
    for (raft_id id = 4; id <= 7; id++) {
        tf_cut(2, id, id);
    }
    tf_update();
    tf_expect(80, 30, "====-. cut from n4 n5 n6 n7", true);
}

/* n3 leads term 7 and refuses a pre-vote of n1, which then hears from it again. */
static void refuse_a_pre_vote(void)
{
    tf_begin(5);
    tf_history();
    tf_trace(1, RAFT_TRACE_PRE_VOTE_STARTED, 0, 8);
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_TRACE,
                                     .node = 3,
                                     .trace = {.code = RAFT_TRACE_VOTE_REFUSED,
                                               .peer = 1,
                                               .refusal = RAFT_VOTE_REASON_LEADER,
                                               .is_pre = 1}},
             1, "refused");
    tf_update();
    tf_expect_votes(160, 48, "The term has not begun", true);
    tf_trace(1, RAFT_TRACE_STEPPED_DOWN, 0, RAFT_STEP_DOWN_LEADER);
}

static void a_pre_vote_that_has_ended_is_shown_as_past(void **state)
{
    (void)state;
    refuse_a_pre_vote();
    tf_expect_votes(160, 48, "Past pre-votes for term 8", true);
    tf_expect_votes(160, 48, "has not begun", false);
    tf_expect_votes(160, 48, "is a leader itself", true);

    tf_kill(3);
    tf_expect_votes(160, 48, "was the leader at that time", true);
}

static void an_election_leaves_out_an_earlier_pre_vote_for_its_term(void **state)
{
    (void)state;
    refuse_a_pre_vote();
    tf_kill(3);
    tf_trace(5, RAFT_TRACE_PRE_VOTE_STARTED, 0, 8);
    tf_expect_votes(160, 48, "n3 refused n1", false);

    tf_trace(5, RAFT_TRACE_ELECTION_STARTED, 0, 8);
    tf_expect_votes(160, 48, "Votes in term 8", true);
    tf_expect_votes(160, 48, "n3 refused n1", false);
}

static void a_won_election_leaves_out_a_candidate_that_had_given_up(void **state)
{
    (void)state;
    tf_begin(5);
    tf_history();
    tf_trace(1, RAFT_TRACE_ELECTION_STARTED, 0, 8);
    tf_kill(1);
    tf_trace(5, RAFT_TRACE_ELECTION_STARTED, 0, 8);
    tf_trace(5, RAFT_TRACE_WON, 0, 3);
    tf_update();
    tf_expect_votes(160, 48, "n5 won", true);
    tf_expect_votes(160, 48, "lost 1", false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lost_election_is_explained_at_most_one_key_away),
        cmocka_unit_test(a_split_vote_of_five_fits_into_ten_lines),
        cmocka_unit_test(a_voter_that_was_down_stays_so_in_its_election),
        cmocka_unit_test(many_voters_get_signs_and_a_legend),
        cmocka_unit_test(keys_step_through_the_elections_of_the_run),
        cmocka_unit_test(there_may_be_no_election_to_choose),
        cmocka_unit_test(a_timer_is_a_bar_that_drains),
        cmocka_unit_test(slow_motion_makes_room_for_the_timers_of_many_nodes),
        cmocka_unit_test(each_press_changes_the_speed_even_before_the_view_shows_it),
        cmocka_unit_test(the_keys_in_the_footer_can_be_clicked),
        cmocka_unit_test(each_round_of_pre_votes_has_its_own_trigger),
        cmocka_unit_test(a_long_note_does_not_hide_the_timer),
        cmocka_unit_test(a_pre_vote_that_has_ended_is_shown_as_past),
        cmocka_unit_test(an_election_leaves_out_an_earlier_pre_vote_for_its_term),
        cmocka_unit_test(a_won_election_leaves_out_a_candidate_that_had_given_up),
    };
    return cmocka_run_group_tests(tests, nullptr, finish);
}
