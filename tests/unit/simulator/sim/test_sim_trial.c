/* SPDX-License-Identifier: MIT
 *
 * Trials: one seed gives one run, a recording replays it, its note describes the trial, and the
 * minimiser keeps the needed choices.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <stdlib.h>

#include "base/hash.h"
#include "base/text.h"
#include "check/check.h"
#include "sim/internal.h"
#include "sim/minimise.h"
#include "sim/play.h"
#include "sim/trial.h"

enum { TIME = 12 * 1000 * 1000 };

static struct raft_sim_trial make_trial(uint64_t seed)
{
    struct raft_sim_trial trial = {.seed = seed, .nodes = 3, .time = TIME};
    char wrong[32];
    assert_true(raft_sim_faults_parse("all", &trial.faults, wrong, sizeof wrong));
    return trial;
}

static void one_seed_is_one_run(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct raft_sim_trial trial = make_trial(seed);
        struct raft_sim_result first;
        struct raft_sim_result second;
        struct raft_sim_result other;
        raft_sim_trial_run(&trial, &first);
        raft_sim_trial_run(&trial, &second);
        trial.seed = seed + 1;
        raft_sim_trial_run(&trial, &other);
        assert_int_equal(first.verdict, RAFT_SIM_OK);
        assert_true(first.hash == second.hash);
        assert_true(first.hash != other.hash);
        assert_true(first.counts.packets > 200);
    }
}

static void a_recording_replays_a_trial_without_its_seed(void **state)
{
    (void)state;
    struct raft_sim_recording recording = {0};
    struct raft_sim_trial trial = make_trial(7);
    struct raft_sim_result first;
    struct raft_sim_result second;
    char message[200] = "";
    trial.record = &recording;
    raft_sim_trial_run(&trial, &first);
    struct raft_sim_trial again = {.seed = 7, .replay = &recording};
    assert_true(raft_sim_trial_parse(&again, recording.note, message, sizeof message));
    assert_int_equal(again.nodes, 3);
    assert_int_equal(again.time, TIME);
    assert_true(again.faults == trial.faults);
    raft_sim_trial_run(&again, &second);
    assert_true(first.hash == second.hash);
    raft_sim_recording_finish(&recording);
}

static void choices_of_another_version_are_not_played(void **state)
{
    (void)state;
    static const char *const texts[][2] = {
        {"raft-choices 1\nseed 7\nnote nodes=5 time=60000ms churn=1 faults=loss\ntrack old.0 "
         "1\n1\n",
         " these choices are from an earlier version and would produce a different run in this "
         "one; run the seed again: raftctl sim --seed 7 --nodes 5 --time 60000ms --faults loss "
         "--churn"},
        {"raft-choices 999\nseed 7\nnote wind=1\n",
         " these choices are from a later version and would produce a different run in this one; "
         "run the seed again: raftctl sim --seed 7"},
    };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct raft_sim_recording recording = {0};
        struct raft_sim_trial trial = {.nodes = 0};
        char message[700];
        enum raft_error error =
            raft_sim_trial_read(&trial, &recording, texts[i][0], message, sizeof message);
        assert_int_equal(error, RAFT_VERSION);
        assert_string_equal(message, texts[i][1]);
        raft_sim_recording_finish(&recording);
    }
}

/* If this fails, worlds draw other things than before, and old choice logs do not fit any more:
 * raise RAFT_SIM_CHOICES_VERSION, and write both numbers here. The version can stay for a new
 * choice at the end of a stream whose value 0 keeps the former behaviour. */
static void the_choices_mean_what_their_version_says(void **state)
{
    (void)state;
    uint64_t hash = RAFT_HASH_SEED;
    for (uint64_t seed = 1; seed <= 50; seed++) {
        struct raft_sim_recording recording = {0};
        struct raft_sim_trial trial = make_trial(seed);
        trial.record = &recording;
        struct raft_sim_play *play = raft_sim_play_create(&trial);
        for (uint32_t i = 0; i < RAFT_SIM_STREAMS_MAX; i++) {
            hash = raft_hash_words(hash + i, recording.tracks[i].values,
                                   recording.tracks[i].count * sizeof *recording.tracks[i].values);
        }
        raft_sim_play_destroy(&play);
        raft_sim_recording_finish(&recording);
    }
    assert_int_equal(RAFT_SIM_CHOICES_VERSION, 9);
    assert_int_equal(hash, UINT64_C(0xd72b4f33ae9cadaa));
}

static void every_number_of_nodes_can_be_simulated(void **state)
{
    (void)state;
    static const uint32_t nodes[] = {1, 2, 4, 5, 7};
    for (size_t i = 0; i < sizeof nodes / sizeof nodes[0]; i++) {
        struct raft_sim_trial trial = make_trial(20 + i);
        struct raft_sim_result result;
        trial.nodes = nodes[i];
        raft_sim_trial_run(&trial, &result);
        assert_string_equal(result.sentence, "");
        assert_int_equal(result.verdict, RAFT_SIM_OK);
    }
}

static void a_wrong_note_is_refused(void **state)
{
    (void)state;
    static const char *const notes[] = {"",
                                        "nodes=3",
                                        "nodes=0 time=5ms faults=all",
                                        "nodes=3 time=5 faults=all",
                                        "nodes=3 time=5ms faults=fire",
                                        "nodes=3 time=5ms faults=all wind=1",
                                        "nodes=3 time=5ms faults=all without=luck",
                                        "nodes"};
    for (size_t i = 0; i < sizeof notes / sizeof notes[0]; i++) {
        struct raft_sim_trial trial;
        char message[200] = "";
        assert_false(raft_sim_trial_parse(&trial, notes[i], message, sizeof message));
        assert_true(strlen(message) > 0);
    }
}

static void a_list_of_faults_is_read_and_written(void **state)
{
    (void)state;
    char text[400];
    char wrong[32];
    uint64_t mask;
    assert_true(raft_sim_faults_parse("crash,loss", &mask, wrong, sizeof wrong));
    raft_sim_faults_text(mask, text, sizeof text);
    assert_string_equal(text, "loss,crash");
    assert_true(raft_sim_faults_parse("all,-loss,-crash", &mask, wrong, sizeof wrong));
    raft_sim_faults_text(~mask, text, sizeof text);
    assert_string_equal(text, "loss,crash");
    assert_true(raft_sim_faults_parse("none", &mask, wrong, sizeof wrong));
    assert_true(mask == 0);
    assert_false(raft_sim_faults_parse("loss,fire,crash", &mask, wrong, sizeof wrong));
    assert_non_null(strstr(wrong, "\"fire\""));
    assert_false(raft_sim_faults_parse("", &mask, wrong, sizeof wrong));
    assert_false(raft_sim_faults_parse("-loss", &mask, wrong, sizeof wrong));
    assert_false(raft_sim_faults_parse("all,", &mask, wrong, sizeof wrong));
}

static void checkers_are_read_and_written_and_left_out(void **state)
{
    (void)state;
    char text[400];
    char wrong[80];
    uint32_t mask;
    assert_true(raft_check_parse("liveness,one-vote", &mask, wrong, sizeof wrong));
    raft_check_text(mask, text, sizeof text);
    assert_string_equal(text, "one-vote,liveness");
    assert_true(raft_check_parse("none", &mask, wrong, sizeof wrong));
    assert_int_equal(mask, 0);
    raft_check_text(0, text, sizeof text);
    assert_string_equal(text, "none");
    assert_false(raft_check_parse("liveness,luck", &mask, wrong, sizeof wrong));
    assert_string_equal(wrong, "unknown checker luck (raftctl help sim-faults lists them)");
}

/* An artificial failure: needs a choice of at least 40 in one stream, and any in another. */
static bool needs_two_answers(void *context, const struct raft_sim_recording *recording)
{
    unsigned *asked = context;
    bool large = false;
    bool any = false;
    ++*asked;
    for (size_t i = 0; i < recording->tracks[3].count; i++) {
        large = large || recording->tracks[3].values[i] >= 40;
    }
    for (size_t i = 0; i < recording->tracks[70].count; i++) {
        any = any || recording->tracks[70].values[i] > 0;
    }
    return large && any;
}

static void the_minimiser_keeps_the_needed_choices(void **state)
{
    (void)state;
    struct raft_sim_recording recording = {0};
    unsigned asked = 0;
    for (uint64_t i = 0; i < 300; i++) {
        raft_sim_recording_push(&recording, 3, i % 90);
        raft_sim_recording_push(&recording, 70, i % 7);
        raft_sim_recording_push(&recording, 200, i);
    }
    struct raft_sim_minimise minimise = {
        .runs_max = 5000, .fails = needs_two_answers, .context = &asked};
    raft_sim_minimise_run(&minimise, &recording);
    assert_int_equal(asked, minimise.runs);
    assert_int_equal(minimise.answers_after, 2);
    assert_true(needs_two_answers(&asked, &recording));
    for (size_t i = 0; i < recording.tracks[3].count; i++) {
        assert_true(recording.tracks[3].values[i] == 0 || recording.tracks[3].values[i] == 40);
    }
    raft_sim_recording_finish(&recording);
}

static void the_minimiser_stops_after_its_number_of_runs(void **state)
{
    (void)state;
    struct raft_sim_recording recording = {0};
    unsigned asked = 0;
    for (uint64_t i = 0; i < 300; i++) {
        raft_sim_recording_push(&recording, 3, 50);
        raft_sim_recording_push(&recording, 70, 1);
    }
    struct raft_sim_minimise minimise = {
        .runs_max = 9, .fails = needs_two_answers, .context = &asked};
    raft_sim_minimise_run(&minimise, &recording);
    assert_int_equal(asked, 9);
    assert_true(needs_two_answers(&asked, &recording));
    raft_sim_recording_finish(&recording);
}

static void note_healing(void *context, const char *line)
{
    if (strstr(line, "] healed: ") != nullptr) {
        raft_text_append(context, 200, "%.0f:%d ", strtod(line + 1, nullptr) / 1000,
                         (int)strlen(strrchr(line, ':')) / 3);
    }
}

static void a_trial_heals_a_quorum_and_then_all_nodes(void **state)
{
    struct raft_sim_result result;
    char healed[200] = ""; /* the second and the number of nodes, for each healing */
    struct raft_sim_trial trial = {.seed = 2,
                                   .nodes = 4,
                                   .time = TIME,
                                   .topics = RAFT_SIM_WORLD,
                                   .line = note_healing,
                                   .line_context = healed};
    (void)state;
    raft_sim_trial_run(&trial, &result);
    assert_string_equal(healed, "8:3 10:4 ");
    assert_in_range(result.at, TIME - TIME / 12, TIME);
    trial.stop = TIME / 12;
    raft_sim_trial_run(&trial, &result);
    assert_string_equal(healed, "8:3 10:4 ");
    assert_int_equal(result.at, trial.stop);
    assert_int_equal(result.verdict, RAFT_SIM_OK);
}

/* The only node that can win has got late votes, so its election timeout is over 11 s. */
static void a_short_trial_gives_healed_nodes_more_time(void **state)
{
    struct raft_sim_result result;
    struct raft_sim_trial trial = make_trial(3358);
    (void)state;
    trial.nodes = 5;
    trial.time = UINT64_C(20000000);
    raft_sim_trial_run(&trial, &result);
    assert_int_equal(result.verdict, RAFT_SIM_OK);
}

/* Returns the shortest trial without faults, in the first world with at least this timeout. */
static struct raft_sim_play *create_short_play(raft_time election_timeout)
{
    for (uint64_t seed = 1; seed <= 100; seed++) {
        const struct raft_sim_trial trial = {
            .seed = seed, .nodes = 3, .time = RAFT_SIM_TRIAL_US_MIN};
        struct raft_sim_play *play = raft_sim_play_create(&trial);
        if (raft_sim_play_swarm(play)->options.election_timeout >= election_timeout) {
            return play;
        }
        raft_sim_play_destroy(&play);
    }

    fail_msg("no world has such an election timeout");
    return nullptr;
}

/* The trial itself leaves the quorum a sixth of its time, which is about four of these timeouts. */
static void healed_nodes_get_sixteen_election_timeouts_to_settle(void **state)
{
    struct raft_sim_play *play = create_short_play(400 * 1000);
    struct raft_sim *sim = raft_sim_play_world(play);
    raft_time timeout = sim->options.election_timeout;
    struct raft_sim_result result = {.verdict = RAFT_SIM_OK};
    (void)state;

    while (!sim->healed) {
        assert_true(raft_sim_play_step(play, UINT64_MAX));
    }

    /* Each quorum has a paused node, so it never settles. */
    raft_time healed_at = raft_sim_now(sim);
    for (raft_id id = 1; id <= 3; id++) {
        if (id != raft_sim_leader(sim)) {
            raft_sim_pause(sim, id, false);
        }
    }
    while (raft_sim_play_step(play, UINT64_MAX)) {
    }

    raft_sim_trial_judge(sim, &result);
    assert_int_equal(result.verdict, RAFT_SIM_NOT_LIVE);
    assert_in_range(raft_sim_now(sim) - healed_at, 16 * timeout, 17 * timeout);
    raft_sim_play_destroy(&play);
}

static void note_and_command_have_each_field_of_a_trial(void **state)
{
    static const char note[] = "nodes=16 time=12000ms churn=1 faults=loss,copy without=thrift";
    struct raft_sim_trial trial = {.seed = 9};
    char text[300];
    (void)state;
    assert_true(raft_sim_trial_parse(&trial, note, text, sizeof text));
    raft_sim_trial_note(&trial, text, sizeof text);
    assert_string_equal(text, note);
    raft_sim_trial_command(&trial, text, sizeof text);
    assert_string_equal(text, "raftctl sim --seed 9 --nodes 16 --time 12000ms --faults loss,copy "
                              "--churn --without thrift");
    assert_true(raft_sim_trial_parse(&trial, "nodes=1 time=1ms", text, sizeof text));
    assert_true(!trial.churn && trial.faults == 0 && trial.without == 0);
    assert_false(raft_sim_trial_parse(&trial, "nodes=17 time=1ms", text, sizeof text));
    assert_false(raft_sim_trial_parse(&trial, "nodes=1 time=1ms churn=2", text, sizeof text));
}

static void only_the_checkers_of_a_healed_cluster_give_not_live(void **state)
{
    unsigned not_live = 0;
    (void)state;
    for (const struct raft_check *const *check = raft_check_list; *check != nullptr; check++) {
        struct raft_sim *sim = raft_sim_begin(1);
        struct raft_sim_result result = {.verdict = RAFT_SIM_OK};
        bool runs_at_end = (*check)->on[RAFT_ON_DUE] != nullptr;
        raft_sim_trial_judge(sim, &result);
        assert_int_equal(result.verdict, RAFT_SIM_OK);
        raft_sim_fail(sim, *check, "why");
        raft_sim_trial_judge(sim, &result);
        assert_int_equal(result.verdict, runs_at_end ? RAFT_SIM_NOT_LIVE : RAFT_SIM_UNSAFE);
        assert_string_equal(result.checker, (*check)->name);
        assert_string_equal(result.sentence, raft_sim_failure(sim));
        not_live += runs_at_end;
        raft_sim_destroy(&sim);
    }
    assert_int_equal(not_live, 2);
}

/* In this seed the upgrade is committed just after the healing has started an empty learner. */
static void a_learner_of_the_old_version_is_upgraded_after_the_healing(void **state)
{
    struct raft_sim_trial trial = {.seed = 10431};
    struct raft_sim_result result;
    char why[200];
    (void)state;
    assert_true(raft_sim_trial_parse(&trial, "nodes=2 time=20000ms faults=all", why, sizeof why));
    raft_sim_trial_run(&trial, &result);
    assert_non_null(strstr(result.world, "founding upgrade"));
    assert_string_equal(result.sentence, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_seed_is_one_run),
        cmocka_unit_test(a_recording_replays_a_trial_without_its_seed),
        cmocka_unit_test(choices_of_another_version_are_not_played),
        cmocka_unit_test(the_choices_mean_what_their_version_says),
        cmocka_unit_test(every_number_of_nodes_can_be_simulated),
        cmocka_unit_test(a_wrong_note_is_refused),
        cmocka_unit_test(a_list_of_faults_is_read_and_written),
        cmocka_unit_test(checkers_are_read_and_written_and_left_out),
        cmocka_unit_test(the_minimiser_keeps_the_needed_choices),
        cmocka_unit_test(the_minimiser_stops_after_its_number_of_runs),
        cmocka_unit_test(a_trial_heals_a_quorum_and_then_all_nodes),
        cmocka_unit_test(a_short_trial_gives_healed_nodes_more_time),
        cmocka_unit_test(healed_nodes_get_sixteen_election_timeouts_to_settle),
        cmocka_unit_test(note_and_command_have_each_field_of_a_trial),
        cmocka_unit_test(only_the_checkers_of_a_healed_cluster_give_not_live),
        cmocka_unit_test(a_learner_of_the_old_version_is_upgraded_after_the_healing),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
