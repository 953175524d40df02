/* SPDX-License-Identifier: MIT
 *
 * Tests the minimiser with a real bug. This program is linked with mutant M36 of
 * tests/soak/mutants/catalogue: half of the nodes are a quorum. Most seeds fail after thousands of
 * choices and lines of trace. The minimised trace must be short enough to be read in a minute.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "player/player.h"
#include "sim/minimise.h"

enum { TIME = 12 * 1000 * 1000, STORIES = 1, SEEDS_MAX = 100, RUNS_MAX = 5000 };
enum { LINES_MAX = 100, CHOICES_MAX = 30 };

static void count_line(void *context, const char *text)
{
    uint32_t *lines = context;
    (void)text;
    ++*lines;
}

static struct raft_sim_trial make_trial(uint64_t seed)
{
    struct raft_sim_trial trial = {.seed = seed, .nodes = 3, .time = TIME};
    char wrong[32];
    assert_true(raft_sim_faults_parse("all", &trial.faults, wrong, sizeof wrong));
    return trial;
}

/* Runs a recording and counts the lines of its trace. */
static uint32_t tell(struct raft_sim_trial trial, const struct raft_sim_recording *recording,
                     struct raft_sim_result *result)
{
    uint32_t lines = 0;
    trial.replay = recording;
    trial.record = nullptr;
    trial.topics = RAFT_SIM_MINIMISE_TOPICS;
    trial.line = count_line;
    trial.line_context = &lines;
    raft_sim_trial_run(&trial, result);
    return lines;
}

/* The number of events in a result leads a player to just before the failure. */
static void look_before_it(const struct raft_sim_trial *trial, const struct raft_sim_result *result)
{
    char note[900];
    char story[1000];
    char message[400];
    raft_sim_trial_note(trial, note, sizeof note);
    (void)snprintf(story, sizeof story, "seed %llu %s", (unsigned long long)trial->seed, note);
    struct raft_player *player = raft_player_open(story, message, sizeof message);
    assert_non_null(player);
    assert_true(raft_player_go(player, result->events));
    assert_null(raft_player_failure(player));
    assert_true(raft_player_next(player));
    assert_string_equal(raft_player_failure(player), result->sentence);
    assert_false(raft_player_next(player));
    raft_player_close(&player);
}

/* Returns false for a seed that does not fail, or fails in another way. */
static bool try_seed(uint64_t seed, uint32_t *long_ones)
{
    struct raft_sim_recording recording = {0};
    struct raft_sim_trial trial = make_trial(seed);
    struct raft_sim_result result;
    struct raft_sim_result again;
    struct raft_sim_minimise minimise = {.trial = trial, .runs_max = RUNS_MAX};
    trial.record = &recording;
    raft_sim_trial_run(&trial, &result);
    if (result.verdict != RAFT_SIM_UNSAFE) {
        raft_sim_recording_finish(&recording);
    } else {
        look_before_it(&trial, &result);
        uint32_t before = tell(trial, &recording, &again);
        assert_true(again.hash == result.hash);
        (void)memcpy(minimise.checker, result.checker, sizeof minimise.checker);
        minimise.trial.stop = 2 * result.at;
        raft_sim_minimise_run(&minimise, &recording);
        uint32_t after = tell(trial, &recording, &again);
        raft_sim_recording_finish(&recording);
        printf("seed %u: %s, %u lines became %u, %u choices became %u\n", (unsigned)seed,
               result.checker, (unsigned)before, (unsigned)after, (unsigned)minimise.answers_before,
               (unsigned)minimise.answers_after);
        assert_string_equal(again.checker, result.checker);
        assert_true(after <= LINES_MAX);
        assert_true(minimise.answers_after <= CHOICES_MAX);
        assert_true(minimise.runs < RUNS_MAX); /* The minimiser has finished. */
        *long_ones += before > 4 * LINES_MAX;
    }
    return result.verdict == RAFT_SIM_UNSAFE;
}

static void a_minimised_story_is_short(void **state)
{
    (void)state;
    uint32_t stories = 0;
    uint32_t long_ones = 0;
    for (uint64_t seed = 1; seed <= SEEDS_MAX && stories < STORIES; seed++) {
        stories += try_seed(seed, &long_ones);
    }
    assert_int_equal(stories, STORIES);
    assert_true(long_ones > 0); /* With short failures only, the test would prove nothing. */
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_minimised_story_is_short)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
