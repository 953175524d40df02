/* SPDX-License-Identifier: MIT
 *
 * This program is linked with mutant M01 of tests/soak/mutants/catalogue: a leader commits entries
 * of earlier terms by counting their copies. The stories of lib/simulator/hunt must find it, and
 * shrink.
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

enum { SEEDS_MAX = 2000, STEPS_MAX = 12, RUNS_MAX = 200 };

struct hunt {
    const char *without; /* checkers */
    const char *checker; /* that must fail */
    uint32_t line;
};

static bool fails(void *context, const char *text)
{
    static struct raft_story story;
    struct hunt *hunt = context;
    char wrong[40];
    raft_story_init(&story);
    story.options.topics = 0;
    assert_true(raft_check_parse(hunt->without, &story.options.without, wrong, sizeof wrong));
    bool is_found = !raft_story_play_lines(&story, text) &&
                    raft_sim_failure(story.sim) != nullptr &&
                    strcmp(raft_sim_failure_check(story.sim), hunt->checker) == 0;
    hunt->line = story.line;
    raft_story_finish(&story);
    return is_found;
}

static void find_and_shrink(struct hunt *hunt, enum raft_hunt_kind kind)
{
    struct raft_hunt_plan plan = {.nodes = 3,
                                  .kind = kind,
                                  .faults = RAFT_HUNT_FAULTS,
                                  .election_timeout = 100 * 1000,
                                  .heartbeat = 20 * 1000,
                                  .is_builtin_raft = true};
    char *story = nullptr;
    do {
        free(story);
        assert_true(++plan.seed <= SEEDS_MAX);
        story = raft_hunt_write(&plan);
    } while (!fails(hunt, story));
    struct raft_hunt_shrink shrink = {.fails = fails, .context = hunt, .played = hunt->line};
    char *small = raft_hunt_shrink(&shrink, story);
    print_message("seed %u: %u steps became %u in %u runs:\n%s", (unsigned)plan.seed,
                  shrink.steps_before, shrink.steps, shrink.runs, small);
    assert_true(fails(hunt, small));
    assert_in_range(shrink.steps, 1, STEPS_MAX);
    assert_in_range(shrink.runs, 1, RUNS_MAX);
    free(small);
    free(story);
}

static void test_the_wrong_commit_is_found(void **state)
{
    (void)state;
    find_and_shrink(&(struct hunt){"none", "commitment", 0}, RAFT_HUNT_MIXED);
}

static void test_it_leads_to_the_loss_of_a_committed_entry(void **state)
{
    (void)state;
    find_and_shrink(&(struct hunt){"commitment", "leader completeness", 0}, RAFT_HUNT_SEESAW);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_wrong_commit_is_found),
        cmocka_unit_test(test_it_leads_to_the_loss_of_a_committed_entry),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
