/* SPDX-License-Identifier: MIT
 *
 * The stories of lib/simulator/hunt on our correct Raft, and the shrinking without a cluster.
 */
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/hash.h"
#include "hunt/scenes.h"
#include "player/player.h"
#include "story/story.h"

static struct raft_hunt_plan make_plan(uint64_t seed, uint32_t nodes)
{
    return (struct raft_hunt_plan){.seed = seed,
                                   .nodes = nodes,
                                   .faults = RAFT_HUNT_FAULTS,
                                   .election_timeout = 100 * 1000,
                                   .heartbeat = 20 * 1000,
                                   .shows_writes = seed % 3 != 0,
                                   .is_builtin_raft = seed % 4 != 0};
}

/* Returns the hash of the run. */
static uint64_t play_well(const char *text)
{
    static struct raft_story story;
    raft_story_init(&story);
    story.options.topics = 0;
    if (!raft_story_play_lines(&story, text)) {
        fail_msg("line %u: %s\n%s", story.line, story.why, text);
    }
    uint64_t hash = raft_sim_hash(story.sim);
    raft_story_finish(&story);
    return hash;
}

static void test_our_raft_survives_each_story_with_any_steps_left_out(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 120; seed++) {
        struct raft_hunt_plan plan = make_plan(seed, 1 + (uint32_t)(seed % 5));
        plan.draws_snapshots = plan.draws_faults = plan.draws_service = plan.has_cas = true;
        plan = raft_hunt_draw(&plan, seed);
        struct raft_random random;
        char *story = raft_hunt_write(&plan);
        (void)play_well(story);
        raft_random_seed(&random, seed);
        char *line = strstr(story, "start all\n") + strlen("start all\n");
        for (; *line != '\0'; line = strchr(line, '\n') + 1) {
            if (raft_random_below(&random, 3) == 0) {
                *line = '#';
            }
        }
        (void)play_well(story);
        free(story);
    }
}

static void test_a_player_repeats_a_story_step_by_step(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 12; seed++) {
        char message[200];
        struct raft_hunt_plan plan = make_plan(seed, 3);
        plan.kind = (enum raft_hunt_kind)(seed % RAFT_HUNT_KIND_COUNT);
        plan.shows_writes = true;
        (void)snprintf(plan.without, sizeof plan.without, "thrift");
        char *story = raft_hunt_write(&plan);
        assert_non_null(strstr(story, " without=thrift\nstart all\n"));
        struct raft_player *player = raft_player_open(story, message, sizeof message);
        assert_string_equal(message, "");
        assert_true(raft_player_go(player, raft_player_end(player)));
        assert_int_equal(raft_sim_hash(raft_player_world(player)), play_well(story));
        assert_false(raft_player_do(player, "elect n1", message, sizeof message));
        raft_player_close(&player);
        free(story);
    }
}

static void test_a_story_without_requests_keeps_all_other_steps(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 30; seed++) {
        struct raft_hunt_plan plan = make_plan(seed, 3);
        char *full = raft_hunt_write(&plan);
        plan.lacks_requests = true;
        char *story = raft_hunt_write(&plan);

        char *rest = story;
        for (char *lines = full; lines != nullptr;) {
            const char *line = strsep(&lines, "\n");
            if (strncmp(line, "ask ", 4) != 0 && strncmp(line, "readers ", 8) != 0) {
                assert_non_null(rest);
                assert_string_equal(strsep(&rest, "\n"), line);
            }
        }
        assert_null(rest);
        free(full);
        free(story);
    }
}

static void test_a_fault_that_is_not_allowed_is_in_no_story(void **state)
{
    static const struct {
        enum raft_sim_fault fault;
        const char *word;
    } words[] = {
        {RAFT_SIM_FAULT_CRASH, "\nrestart "},     {RAFT_SIM_FAULT_CRASH, "\nkill "},
        {RAFT_SIM_FAULT_CLOCK, "\nclock "},       {RAFT_SIM_FAULT_CLOCK, "\nelect "},
        {RAFT_SIM_FAULT_PARTITION, "\nelect "},   {RAFT_SIM_FAULT_PARTITION, "\npartition "},
        {RAFT_SIM_FAULT_PAUSE, "\npause "},       {RAFT_SIM_FAULT_LOSS, " loss="},
        {RAFT_SIM_FAULT_DUPLICATE, " dup="},      {RAFT_SIM_FAULT_DUPLICATE, "=duplicate"},
        {RAFT_SIM_FAULT_REORDER, " jitter="},     {RAFT_SIM_FAULT_REORDER, "\nhold "},
        {RAFT_SIM_FAULT_REORDER, " delay="},      {RAFT_SIM_FAULT_LOSS, "=drop"},
        {RAFT_SIM_FAULT_PARTITION, "\ncut "},     {RAFT_SIM_FAULT_SLOW, "\ndisk "},
        {RAFT_SIM_FAULT_TRANSFER, "\ntransfer "},
    };
    (void)state;
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        unsigned found[2] = {0, 0};
        for (uint64_t seed = 0; seed < 800; seed++) {
            struct raft_hunt_plan plan = make_plan(seed / 2, 3);
            plan.has_syncs = words[i].fault == RAFT_SIM_FAULT_SLOW; /* A disk has delay= too. */
            plan.faults &= ~((seed % 2) << words[i].fault);
            char *story = raft_hunt_write(&plan);
            found[seed % 2] += strstr(story, words[i].word) != nullptr;
            free(story);
        }
        assert_true(found[0] > 0);
        assert_int_equal(found[1], 0);
    }
}

static void test_a_seed_draws_only_the_settings_that_are_not_given(void **state)
{
    const struct raft_hunt_plan given = make_plan(1, 3);
    struct raft_hunt_plan open = given;
    unsigned changes[3] = {0};
    (void)state;
    open.draws_five = open.draws_snapshots = open.draws_faults = true;
    for (uint64_t seed = 1; seed <= 100; seed++) {
        struct raft_hunt_plan plan = raft_hunt_draw(&given, seed);
        assert_true(plan.nodes == 3 && plan.snapshot_every == 0 && plan.faults == given.faults);
        assert_int_equal(plan.snapshot_stagger, 0);
        plan = raft_hunt_draw(&open, seed);
        changes[0] += plan.nodes == 5;
        changes[1] += plan.snapshot_every != 0;
        changes[2] += plan.faults != given.faults;
    }
    for (size_t i = 0; i < 3; i++) {
        assert_in_range(changes[i], 10, 90);
    }
}

static bool is_in_a_short_search(const char *steps)
{
    struct raft_hunt_plan search = make_plan(0, 3);
    search.kind = RAFT_HUNT_BLIND; /* A walk has no situations. */
    search.election_timeout = 500 * 1000;
    search.heartbeat = 100 * 1000;
    search.draws_five = search.draws_snapshots = search.draws_faults = true;
    bool is_found = false;
    for (uint64_t seed = 1; seed <= 60 && !is_found; seed++) {
        struct raft_hunt_plan plan = raft_hunt_draw(&search, seed);
        char *story = raft_hunt_write(&plan);
        is_found = strstr(story, steps) != nullptr;
        free(story);
    }
    return is_found;
}

/* cli/simulator/sim_situations.bats finds a planted mistake with each of these files. */
static void test_a_short_search_has_the_steps_of_each_situation(void **state)
{
    glob_t files;
    (void)state;
    assert_int_equal(glob(SITUATIONS_FOLDER "/*.story", 0, nullptr, &files), 0);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        char text[2000];
        assert_true(raft_file_read(files.gl_pathv[i], text, sizeof text) > 0);
        const char *steps = strstr(text, "\nverify all\n");
        if (steps == nullptr || !is_in_a_short_search(steps)) {
            fail_msg("no seed has the steps of %s", files.gl_pathv[i]);
        }
    }
    globfree(&files);
}

static void test_each_place_has_a_turn_in_the_first_30_seeds(void **state)
{
    static const char *const places[] = {"nodes 4 ",
                                         "nodes 5 ",
                                         " service=slow",
                                         " cas key=5 count=2",
                                         "\nuntil snapshot\n",
                                         "--before write",
                                         "\nstart all\nelect ",
                                         ":all\nrelease *>*",
                                         " append_reply\n",
                                         "\nuntil vote within",
                                         "\nuntil snapshot within"};
    struct raft_hunt_plan search = make_plan(0, 3);
    (void)state;
    search.draws_four = search.draws_five = search.draws_service = true;
    search.draws_snapshots = search.draws_faults = search.has_cas = search.has_files = true;
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        bool is_found = false;
        for (uint64_t seed = 1; seed <= 30; seed++) {
            struct raft_hunt_plan plan = raft_hunt_draw(&search, seed);
            char *story = raft_hunt_write(&plan);
            is_found |= strstr(story, places[i]) != nullptr;
            free(story);
        }
        if (!is_found) {
            fail_msg("no seed has \"%s\"", places[i]);
        }
    }
}

/* Plays a story on our Raft, without the lines that begin with `left_out`, which count as misses.
 */
static void play_scenes(const struct raft_hunt_plan *plan, const char *left_out,
                        struct raft_hunt_outcome *outcome)
{
    static struct raft_story story;
    struct raft_hunt_scenes scenes;
    char *text = raft_hunt_write_scenes(plan, &scenes);
    uint32_t number = 0;
    raft_story_init(&story);
    story.options.topics = 0;

    for (const char *line = text; *line != '\0'; line = strchr(line, '\n') + 1) {
        uint32_t misses = story.misses;
        bool is_left_out = strncmp(line, left_out, strlen(left_out)) == 0;
        assert_true(is_left_out || raft_story_play_line(&story, line, strcspn(line, "\n")));

        number++;
        if (is_left_out || story.misses != misses) {
            raft_hunt_note_miss(&scenes, number);
        }
    }

    raft_hunt_judge_scenes(&scenes, number, story.sim->counts.snapshots > 0, outcome);
    raft_story_finish(&story);
    free(text);
}

static void test_a_situation_counts_only_if_its_elections_succeed(void **state)
{
    struct raft_hunt_plan search = make_plan(1, 3);
    struct raft_hunt_outcome played = {0};
    struct raft_hunt_outcome missed = {0};
    (void)state;
    search.draws_four = search.draws_five = search.draws_snapshots = search.has_cas = true;

    for (uint64_t seed = 1; seed <= 60; seed++) {
        const struct raft_hunt_plan plan = raft_hunt_draw(&search, seed);
        play_scenes(&plan, "no such step", &played);
        play_scenes(&plan, "elect ", &missed);
    }

    for (enum raft_hunt_situation i = 0; i < RAFT_HUNT_SITUATION_COUNT; i++) {
        assert_int_equal(played.reached >> i & 1, raft_hunt_concerns(&search, i));
    }
    assert_int_equal(missed.planned, played.planned);
    assert_int_equal(missed.reached, 0);
}

static void test_a_situation_is_missed_if_its_until_times_out(void **state)
{
    static const struct {
        const char *step;
        enum raft_hunt_situation situation;
    } rows[] = {{"until confirm", RAFT_HUNT_OVERTAKEN_APPEND},
                {"until answer", RAFT_HUNT_OLD_REPLIES},
                {"until answer", RAFT_HUNT_RIVAL_CAS},
                {"until lead", RAFT_HUNT_TRANSFER},
                {"until campaign", RAFT_HUNT_EQUAL_HALVES}};
    struct raft_hunt_plan search = make_plan(1, 3);
    (void)state;
    search.draws_four = search.has_cas = true;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_hunt_outcome outcome = {0};
        for (uint64_t seed = 1; seed <= 12; seed++) {
            const struct raft_hunt_plan plan = raft_hunt_draw(&search, seed);
            play_scenes(&plan, rows[i].step, &outcome);
        }
        assert_int_equal(outcome.planned >> rows[i].situation & 1, 1);
        assert_int_equal(outcome.reached >> rows[i].situation & 1, 0);
    }
}

static void test_situations_of_writes_need_no_decoded_confirmation(void **state)
{
    const uint32_t expected = 1U << RAFT_HUNT_READ_AT_HANDOVER | 1U << RAFT_HUNT_RIVAL_CAS |
                              1U << RAFT_HUNT_OVERTAKEN_APPEND;
    struct raft_hunt_plan plan = make_plan(1, 3);
    struct raft_hunt_outcome outcome = {0};
    (void)state;
    plan.hides_messages = plan.has_cas = true;

    for (plan.seed = 1; plan.seed <= 12; plan.seed++) {
        play_scenes(&plan, "until co", &outcome); /* confirm and commit */
    }
    assert_int_equal(outcome.reached & expected, expected);
}

/* Returns the situations that the first seeds would reach if no step missed its goal. */
static uint32_t list_situations(const struct raft_hunt_plan *search)
{
    struct raft_hunt_outcome outcome = {0};
    for (uint64_t seed = 1; seed <= 60; seed++) {
        struct raft_hunt_scenes scenes;
        const struct raft_hunt_plan plan = raft_hunt_draw(search, seed);
        free(raft_hunt_write_scenes(&plan, &scenes));
        raft_hunt_judge_scenes(&scenes, UINT32_MAX, true, &outcome);
    }
    return outcome.reached;
}

static void test_with_probes_only_readers_meet_a_new_leader(void **state)
{
    struct raft_hunt_plan search = make_plan(0, 3);
    (void)state;
    for (unsigned kind = 0; kind < 4; kind++) {
        search.is_probed = (kind & 1) != 0;
        search.shows_writes = (kind & 2) != 0;
        assert_int_equal(list_situations(&search) >> RAFT_HUNT_READ_AT_HANDOVER & 1,
                         !search.is_probed || search.shows_writes);
    }
}

static void test_only_nodes_that_write_files_get_steps_that_wait_for_one(void **state)
{
    static const enum raft_hunt_kind kinds[] = {RAFT_HUNT_WALK, RAFT_HUNT_TERMS};
    static const char *const steps[] = {"\nuntil write ", "\nreaders all ", "\nreaders !n"};
    (void)state;
    for (size_t i = 0; i < 6; i++) {
        unsigned found[2] = {0, 0};
        for (uint64_t seed = 0; seed < 80; seed++) {
            struct raft_hunt_plan plan = make_plan(seed, 3);
            plan.kind = kinds[i % 2];
            plan.shows_writes = seed / 40 != 0;
            char *story = raft_hunt_write(&plan);
            found[plan.shows_writes] += strstr(story, steps[i / 2]) != nullptr;
            free(story);
        }
        assert_int_equal(found[false], 0);
        assert_true(found[true] > 0);
    }
}

static void test_a_server_gets_only_the_steps_of_its_recipe(void **state)
{
    (void)state;
    for (unsigned steps = 0; steps < 4; steps++) {
        struct raft_hunt_plan search = make_plan(0, 3);
        struct raft_hunt_outcome outcome = {0};
        bool has_snapshot = false;
        bool has_transfer = false;
        search.draws_four = search.draws_five = search.has_sockets = true;
        search.has_snapshot = (steps & 1) != 0;
        search.has_transfer = (steps & 2) != 0;

        for (uint64_t seed = 1; seed <= 60; seed++) {
            struct raft_hunt_scenes scenes;
            const struct raft_hunt_plan plan = raft_hunt_draw(&search, seed);
            char *story = raft_hunt_write_scenes(&plan, &scenes);
            raft_hunt_judge_scenes(&scenes, UINT32_MAX, true, &outcome);
            assert_non_null(strstr(story, " elect=prevote\n"));
            has_snapshot |= strstr(story, "\nsnapshot ") != nullptr;
            has_transfer |= strstr(story, "\ntransfer ") != nullptr;
            free(story);
        }

        assert_int_equal(has_snapshot, search.has_snapshot);
        assert_int_equal(has_transfer, search.has_transfer);
        for (enum raft_hunt_situation i = 0; i < RAFT_HUNT_SITUATION_COUNT; i++) {
            assert_int_equal(outcome.planned >> i & 1, raft_hunt_concerns(&search, i));
        }
    }
}

static bool has_the_steps(void *context, const char *story)
{
    const char *first = strstr(story, "\nelect n2");
    (void)context;
    return first != nullptr && strstr(first, " count=130") != nullptr &&
           strstr(first, "run for 7ms\n") != nullptr;
}

static void test_shrinking_keeps_only_the_steps_and_options_that_matter(void **state)
{
    const char *story = "nodes 3\nstart all\nheal\nelect n1\nelect n2 voters=n3\nkill n1\n"
                        "ask n2 write key=3 count=130\nheal\nrun for 7ms\nheal\nverify";
    struct raft_hunt_shrink shrink = {.fails = has_the_steps, .played = 10};
    (void)state;
    char *small = raft_hunt_shrink(&shrink, story);
    assert_string_equal(small,
                        "nodes 3\nstart all\nelect n2\nask n2 write count=130\nrun for 7ms\n");
    assert_int_equal(shrink.steps_before, 9);
    assert_int_equal(shrink.steps, 3);
    free(small);
    shrink.runs_max = 2;
    small = raft_hunt_shrink(&shrink, story);
    assert_int_equal(shrink.runs, 2);
    assert_true(shrink.is_exhausted);
    assert_true(has_the_steps(nullptr, small));
    free(small);
}

static void test_shrinking_first_tries_the_last_round_alone(void **state)
{
    struct raft_hunt_shrink shrink = {.fails = has_the_steps, .runs_max = 2};
    (void)state;
    char *small =
        raft_hunt_shrink(&shrink, "nodes 3\nstart all\nheal\nverify all\nheal\nverify all\n"
                                  "elect n2 count=130\nrun for 7ms\nverify all\n");
    assert_string_equal(small, "nodes 3\nstart all\nverify all\nelect n2 count=130\nrun for 7ms\n"
                               "verify all\n");
    free(small);
}

/* Users keep seeds in scripts. If the stories change on purpose, write the new hash here. */
static void test_a_seed_gives_the_same_story_as_ever(void **state)
{
    uint64_t hash = RAFT_HASH_SEED;
    (void)state;
    for (uint64_t seed = 1; seed <= 600; seed++) {
        struct raft_hunt_plan plan = make_plan(seed, 1 + (uint32_t)(seed % 7));
        plan.kind = (enum raft_hunt_kind)(seed % RAFT_HUNT_KIND_COUNT);
        plan.snapshot_every = (uint32_t)(seed % 3);
        plan.election_timeout += seed % 2;
        plan.faults &= seed % 11 == 0 ? ~(UINT64_C(1) << RAFT_SIM_FAULT_CLOCK) : UINT64_MAX;
        char *story = raft_hunt_write(&plan);
        hash = raft_hash_words(hash, story, strlen(story));
        free(story);
    }
    assert_int_equal(hash, UINT64_C(0xa8e1224547bf63ff));
}

/* The same for what the seeds of a search draw. The bits of `options` choose the kind of search. */
static void test_a_search_draws_the_same_stories_as_ever(void **state)
{
    uint64_t hash = RAFT_HASH_SEED;
    (void)state;
    for (uint64_t seed = 1; seed <= 2000; seed++) {
        uint64_t options = raft_hash_u64(RAFT_HASH_SEED, seed) >> 32;
        struct raft_hunt_plan search = make_plan(0, 3);
        bool *const flags[] = {&search.draws_four,   &search.draws_five,      &search.draws_service,
                               &search.draws_faults, &search.draws_snapshots, &search.has_files,
                               &search.cuts_power,   &search.tears_writes,    &search.has_cas};
        for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++) {
            *flags[i] = (options >> i & 1) != 0;
        }
        search.faults &= ~(UINT64_C(1) << (seed % 23));
        search.snapshot_every = seed % 5 == 0 ? 7 : 0;

        struct raft_hunt_plan plan = raft_hunt_draw(&search, seed);
        char *story = raft_hunt_write(&plan);
        hash = raft_hash_words(hash, story, strlen(story));
        free(story);
    }

    assert_int_equal(hash, UINT64_C(0xd1ca8ec0199eafac));
}

/* Fails if the waits add up to 12 ms, and the breakpoint and the link are there. */
static bool waits_long_enough(void *context, const char *story)
{
    unsigned long ms = 0;
    for (const char *at = story; (at = strstr(at, "run for ")) != nullptr; at++) {
        ms += strtoul(at + 8, nullptr, 10);
    }
    (void)context;
    return ms >= 12 && strstr(story, "\nbreak ") != nullptr && strstr(story, " dup=") != nullptr;
}

static void test_shrinking_joins_waits_and_keeps_the_filters_of_a_breakpoint(void **state)
{
    struct raft_hunt_shrink shrink = {.fails = waits_long_enough};
    (void)state;
    char *small = raft_hunt_shrink(
        &shrink, "nodes 3 seed=45 batch=1\nstart all\nrun for 5ms\nheal\nrun for 7ms\n"
                 "break add before-send count=1\nlink all loss=5% dup=20% jitter=3ms\n");
    assert_string_equal(small, "nodes 3 seed=45\nstart all\nrun for 12ms\nbreak add before-send "
                               "count=1\nlink all dup=20%\n");
    free(small);
}

/* Needs all 12 steps with the seed 45, and none with another seed. */
static bool depends_on_the_seed(void *context, const char *story)
{
    return strstr(story, "seed=45\n") == nullptr || strcmp(story, context) == 0;
}

static void test_a_file_is_stripped_to_its_commands_with_the_failing_seed(void **state)
{
    static const char *const rows[][2] = {
        {"# why\n\nnodes 3 seed=45 tries=9\r\n[ 1.0] n1 starts\n  start all \n",
         "nodes 3 seed=7 tries=9\nstart all\n"},
        {"nodes 3\nstart all", "nodes 3 seed=7\nstart all\n"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char *story = raft_hunt_strip(rows[i][0], 7);
        assert_string_equal(story, rows[i][1]);
        free(story);
    }

    assert_null(raft_hunt_strip("nodes 3\n", 7));
    assert_null(raft_hunt_strip("replay a\nstart all\n", 7));
}

static void test_a_story_that_stays_long_is_tried_with_other_seeds(void **state)
{
    char story[] = "nodes 3 seed=45\nstart all\na\nb\nc\nd\ne\nf\ng\nh\ni\nj\nk\nl\n";
    struct raft_hunt_shrink shrink = {.fails = depends_on_the_seed, .context = story};
    (void)state;
    char *small = raft_hunt_shrink(&shrink, story);
    assert_int_equal(shrink.steps, 0);
    assert_memory_equal(small, "nodes 3 seed=4", 14);
    free(small);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_our_raft_survives_each_story_with_any_steps_left_out),
        cmocka_unit_test(test_a_player_repeats_a_story_step_by_step),
        cmocka_unit_test(test_a_story_without_requests_keeps_all_other_steps),
        cmocka_unit_test(test_a_fault_that_is_not_allowed_is_in_no_story),
        cmocka_unit_test(test_a_seed_draws_only_the_settings_that_are_not_given),
        cmocka_unit_test(test_a_short_search_has_the_steps_of_each_situation),
        cmocka_unit_test(test_each_place_has_a_turn_in_the_first_30_seeds),
        cmocka_unit_test(test_a_situation_counts_only_if_its_elections_succeed),
        cmocka_unit_test(test_a_situation_is_missed_if_its_until_times_out),
        cmocka_unit_test(test_situations_of_writes_need_no_decoded_confirmation),
        cmocka_unit_test(test_a_file_is_stripped_to_its_commands_with_the_failing_seed),
        cmocka_unit_test(test_with_probes_only_readers_meet_a_new_leader),
        cmocka_unit_test(test_only_nodes_that_write_files_get_steps_that_wait_for_one),
        cmocka_unit_test(test_a_server_gets_only_the_steps_of_its_recipe),
        cmocka_unit_test(test_shrinking_keeps_only_the_steps_and_options_that_matter),
        cmocka_unit_test(test_shrinking_first_tries_the_last_round_alone),
        cmocka_unit_test(test_a_seed_gives_the_same_story_as_ever),
        cmocka_unit_test(test_a_search_draws_the_same_stories_as_ever),
        cmocka_unit_test(test_shrinking_joins_waits_and_keeps_the_filters_of_a_breakpoint),
        cmocka_unit_test(test_a_story_that_stays_long_is_tried_with_other_seeds),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
