/* SPDX-License-Identifier: MIT
 *
 * The walks of lib/simulator/hunt: what they contain, and that a correct Raft survives them.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "hunt/hunt.h"
#include "story/story.h"

enum { SEEDS = 200 };

static struct raft_hunt_plan make_plan(uint64_t seed)
{
    return (struct raft_hunt_plan){.seed = seed,
                                   .nodes = 3,
                                   .kind = RAFT_HUNT_WALK,
                                   .faults = RAFT_HUNT_FAULTS,
                                   .election_timeout = 100 * 1000,
                                   .heartbeat = 20 * 1000,
                                   .has_cas = true};
}

static char *write_for_server(uint64_t seed, bool hides_messages)
{
    struct raft_hunt_plan plan = make_plan(seed);
    plan.has_sockets = plan.has_files = plan.has_syncs = plan.cuts_power = true;
    plan.has_snapshot = plan.has_transfer = true;
    plan.hides_messages = hides_messages;
    return raft_hunt_write(&plan);
}

static void test_our_raft_survives_walks_of_each_size(void **state)
{
    static struct raft_story story;
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct raft_hunt_plan plan = make_plan(seed);
        plan.nodes = 1 + (uint32_t)(seed % 5);
        plan.is_builtin_raft = true;
        plan.hides_messages = seed % 2 == 0;

        char *text = raft_hunt_write(&plan);
        raft_story_init(&story);
        story.options.topics = 0;
        if (!raft_story_play_lines(&story, text)) {
            fail_msg("line %u: %s\n%s", story.line, story.why, text);
        }
        raft_story_finish(&story);
        free(text);
    }
}

static void test_each_step_is_in_some_walks_and_not_in_all(void **state)
{
    static const char *const steps[] = {
        "\ntransfer ",  "\nsnapshot ", "\ndisk ",    "\nhold ",          "\ncut ",
        "\npause ",     "\nclock ",    " --before ", "\nlink all delay", "\npartition isolate ",
        "\nbreak add ", " --once",     "\nrestart ", "\nkill ",          "\nverify\nstart all\n"};
    (void)state;
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        unsigned count = 0;
        for (uint64_t seed = 1; seed <= SEEDS; seed++) {
            char *story = write_for_server(seed, false);
            count += strstr(story, steps[i]) != nullptr ? 1 : 0;
            free(story);
        }

        if (count < SEEDS / 20 || count == SEEDS) {
            fail_msg("%u walks have \"%s\"", count, steps[i]);
        }
    }
}

static void test_a_walk_waits_for_no_message_that_is_not_decoded(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        char *story = write_for_server(seed, true);
        for (const char *at = story; (at = strstr(at, "\nuntil ")) != nullptr; at++) {
            assert_true(strncmp(at, "\nuntil lead", 11) == 0 ||
                        strncmp(at, "\nuntil answer", 13) == 0);
        }
        free(story);
    }
}

/* A crash during a slow sync, followed by a power cut, would blame a program that does not sync
 * what it reads at its start. */
static void test_all_crashes_of_a_walk_cut_the_power_or_none_does(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        char *story = write_for_server(seed, false);
        bool has_power = strstr(story, " --power") != nullptr;

        for (char *rest = story; rest != nullptr;) {
            const char *line = strsep(&rest, "\n");
            if (strncmp(line, "kill ", 5) == 0 || strncmp(line, "restart ", 8) == 0) {
                assert_int_equal(strstr(line, " --power") != nullptr, has_power);
            }
        }
        free(story);
    }
}

/* Otherwise shrinking could leave out the release, and turn a true finding into a false one. */
static void test_each_verify_after_a_hold_releases_the_messages(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        char *story = write_for_server(seed, false);
        const char *hold = strstr(story, "\nhold ");
        assert_true(hold == nullptr || strstr(hold, "\nverify\n") == nullptr);
        free(story);
    }
}

static void test_only_a_plan_with_disk_errors_has_them(void **state)
{
    unsigned counts[2] = {0, 0};
    (void)state;
    for (uint64_t seed = 1; seed <= 2 * SEEDS; seed++) {
        struct raft_hunt_plan plan = make_plan(seed);
        plan.has_files = plan.has_syncs = plan.cuts_power = true;
        plan.fails_disks = seed % 2 == 1;

        char *story = raft_hunt_write(&plan);
        counts[seed % 2] += strstr(story, " fail --next ") != nullptr ? 1 : 0;
        free(story);
    }

    assert_int_equal(counts[0], 0);
    assert_in_range(counts[1], SEEDS / 3, SEEDS - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_our_raft_survives_walks_of_each_size),
        cmocka_unit_test(test_each_step_is_in_some_walks_and_not_in_all),
        cmocka_unit_test(test_a_walk_waits_for_no_message_that_is_not_decoded),
        cmocka_unit_test(test_all_crashes_of_a_walk_cut_the_power_or_none_does),
        cmocka_unit_test(test_each_verify_after_a_hold_releases_the_messages),
        cmocka_unit_test(test_only_a_plan_with_disk_errors_has_them),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
