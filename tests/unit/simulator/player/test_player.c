/* SPDX-License-Identifier: MIT
 *
 * The player: stories run backwards, branch, and are saved as stories that lead to the same state.
 */
#include <dirent.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "checkout.h"
#include "control/exits.h"
#include "player/player.h"
#include "simulate/sim_line.h"
#include "story/play.h"
#include "unit/simulator/seeds_fixture.h"

enum { SESSIONS_DEFAULT = 4, ACTS = 40, FLIGHTS = 64, STORY_BYTES_MAX = 1024 * 1024 };
enum { STEPS_DEFAULT = 2000 }; /* A longer story is saved at this step; STEPS=n sets another. */

static const char three[] = "nodes 3\nstart all\nrun until leader\n";

static struct raft_player *open_story(const char *story)
{
    char message[400];
    struct raft_player *player = raft_player_open(story, message, sizeof message);
    if (player == nullptr || message[0] != '\0') {
        fail_msg("%s", message);
    }
    return player;
}

static uint64_t hash_of(struct raft_player *player)
{
    struct raft_sim *sim = raft_player_world(player);
    return sim != nullptr ? raft_sim_hash(sim) : 0;
}

/* The saved story ends with an expectation of the hash. */
static void check_saved(const struct raft_player *player, const char *name)
{
    char *text = nullptr;
    char *copy = nullptr;
    size_t bytes = 0;
    char message[400] = "";
    FILE *out = open_memstream(&text, &bytes);
    assert_non_null(out);
    assert_true(raft_player_save(player, out));
    assert_int_equal(fclose(out), 0);
    out = open_memstream(&copy, &bytes);
    assert_non_null(out);
    const char *failure = raft_player_failure(player); /* the story ends with it too */
    if (!raft_story_play(text, out, message, sizeof message) &&
        (failure == nullptr || strstr(message, failure) == nullptr)) {
        fail_msg("%s: %s\n%s", name, message, text);
    }
    assert_int_equal(fclose(out), 0);
    free(copy);
    free(text);
}

static void every_position_is_reached_forwards_and_backwards(void **state)
{
    (void)state;
    struct raft_player *player = open_story(three);
    uint64_t end = raft_player_end(player);
    uint64_t hashes[200];
    assert_true(end > 10 && end < 200);
    for (uint64_t at = 0; at <= end; at++) {
        assert_int_equal(raft_player_position(player), at);
        hashes[at] = hash_of(player);
        assert_true(raft_player_next(player));
    }
    for (uint64_t at = end + 1; at-- > 0;) {
        assert_true(raft_player_go(player, at));
        assert_true(hash_of(player) == hashes[at]);
    }
    raft_player_close(&player);
}

static void elections_and_commits_are_found_in_both_directions(void **state)
{
    (void)state;
    struct raft_player *player = open_story(three);
    assert_true(raft_player_seek(player, RAFT_PLAYER_ELECTION, true));
    uint64_t elected = raft_player_position(player);
    assert_int_equal(raft_sim_leader(raft_player_world(player)), 1);
    assert_true(raft_player_go(player, elected - 1));
    assert_int_equal(raft_sim_leader(raft_player_world(player)), 0);
    assert_true(raft_player_seek(player, RAFT_PLAYER_COMMIT, true));
    uint64_t committed = raft_player_position(player);
    assert_true(committed > elected);
    assert_true(raft_player_seek(player, RAFT_PLAYER_ELECTION, false));
    assert_int_equal(raft_player_position(player), elected);
    assert_false(raft_player_seek(player, RAFT_PLAYER_ELECTION, false));
    assert_false(raft_player_seek(player, RAFT_PLAYER_ELECTION, true)); /* The leader stays. */
    assert_int_equal(raft_player_position(player), elected);
    raft_player_go_time(player, 50 * 1000);
    assert_true(raft_player_time(player) <= 50 * 1000);
    assert_int_equal(raft_sim_leader(raft_player_world(player)), 0);
    raft_player_close(&player);
}

static void comments_lead_through_a_story(void **state)
{
    (void)state;
    struct raft_player *player =
        open_story("# one\nnodes 3\nstart all\nrun for 150ms\n# two\ncrash n1\nrun for 300ms\n");
    uint64_t end = raft_player_end(player);
    assert_null(raft_player_comment(player));
    assert_true(raft_player_seek(player, RAFT_PLAYER_COMMENT, true));
    assert_string_equal(raft_player_comment(player), "one");
    assert_int_equal(raft_sim_leader(raft_player_world(player)), 1); /* what part one leads to */
    assert_true(raft_player_seek(player, RAFT_PLAYER_COMMENT, true));
    assert_string_equal(raft_player_comment(player), "two");
    assert_int_equal(raft_player_position(player), end);
    assert_false(raft_player_seek(player, RAFT_PLAYER_COMMENT, true));
    assert_true(raft_player_seek(player, RAFT_PLAYER_COMMENT, false));
    assert_true(raft_player_seek(player, RAFT_PLAYER_ELECTION, false));
    assert_false(raft_player_seek(player, RAFT_PLAYER_ELECTION, false)); /* only one before */
    assert_true(raft_player_seek(player, RAFT_PLAYER_COMMENT, true));
    assert_true(raft_player_seek(player, RAFT_PLAYER_COMMENT, true));
    assert_int_equal(raft_player_position(player), end); /* A failed search moves no end. */
    assert_true(raft_player_seek(player, RAFT_PLAYER_COMMENT, false));
    assert_string_equal(raft_player_comment(player), "one");
    assert_false(raft_player_seek(player, RAFT_PLAYER_COMMENT, false));
    raft_player_close(&player);
}

static void another_command_makes_a_branch(void **state)
{
    (void)state;
    char message[200] = "";
    uint32_t present;
    struct raft_player_branch branch;
    struct raft_player *player = open_story(three);
    uint64_t end = raft_player_end(player);
    assert_true(raft_player_go(player, end));
    uint64_t elected = hash_of(player);
    assert_true(raft_player_go(player, 5));
    assert_true(raft_player_do(player, "crash n1", message, sizeof message));
    assert_int_equal(raft_player_position(player), 6);
    assert_int_equal(raft_player_branches(player, &present), 2);
    assert_int_equal(present, 2);
    assert_true(raft_player_seek(player, RAFT_PLAYER_ELECTION, true));
    assert_int_equal(raft_sim_leader(raft_player_world(player)), 2);
    check_saved(player, "branch");
    raft_player_branch(player, 1, &branch);
    assert_int_equal(branch.from, 5);
    assert_int_equal(branch.end, end);
    raft_player_switch(player, 1);
    assert_int_equal(raft_player_position(player), 5);
    assert_true(raft_player_go(player, end));
    assert_true(hash_of(player) == elected);
    raft_player_close(&player);
}

static void a_breakpoint_ends_every_search(void **state)
{
    (void)state;
    char message[200] = "";
    struct raft_player *player = open_story("nodes 3\nstart all\n");
    raft_player_begin(player);
    assert_true(raft_player_do(player, "break add role=leader", message, sizeof message));
    assert_null(raft_player_hit(player));
    assert_true(raft_player_seek(player, RAFT_PLAYER_COMMIT, true));
    assert_non_null(raft_player_hit(player));
    assert_string_equal(raft_player_hit(player)->text, "n1 becomes leader in term 1");
    uint64_t stopped = raft_player_position(player);
    raft_player_wake(player);
    assert_null(raft_player_hit(player));
    assert_true(raft_player_seek(player, RAFT_PLAYER_COMMIT, true));
    assert_null(raft_player_hit(player));
    check_saved(player, "break");
    uint64_t hash = hash_of(player);
    uint64_t end = raft_player_position(player);
    assert_true(raft_player_go(player, stopped));
    assert_non_null(raft_player_hit(player));
    raft_player_wake(player); /* It was thawed here before, and will be again. */
    assert_int_equal(raft_player_position(player), stopped);
    assert_true(raft_player_go(player, end));
    assert_true(hash_of(player) == hash);
    raft_player_close(&player);
}

static void a_wrong_command_changes_nothing(void **state)
{
    (void)state;
    static const char *const wrong[] = {"crash n9",
                                        "campaign n1 n9",
                                        "run for 3ms",
                                        "deliver m999",
                                        "nodes 5",
                                        "delay m1 soon",
                                        "frobnicate",
                                        "lose m2 all",
                                        "seed 7",
                                        "propose leader x",
                                        ""};
    struct raft_player *player = open_story(three);
    assert_true(raft_player_go(player, 4));
    uint64_t hash = hash_of(player);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        char message[200] = "";
        assert_false(raft_player_do(player, wrong[i], message, sizeof message));
        assert_true(message[0] != '\0');
        assert_int_equal(raft_player_position(player), 4);
        assert_true(hash_of(player) == hash);
    }
    raft_player_close(&player);
}

static void a_story_that_cannot_be_played_is_refused(void **state)
{
    (void)state;
    char message[200] = "";
    assert_null(raft_player_open("nodes 3\nstart n4\n", message, sizeof message));
    assert_string_equal(message, "2: no such node: n4");
    assert_null(raft_player_open("", message, sizeof message));
    assert_true(message[0] != '\0');
    struct raft_player *player =
        raft_player_open("nodes 3\nstart all\nexpect n1 leader\n", message, sizeof message);
    assert_non_null(player); /* One may look at what failed. */
    assert_true(strncmp(message, "3: ", 3) == 0);
    raft_player_close(&player);
}

static void choose_command(struct raft_player *player, struct raft_random *random, char *text,
                           size_t bytes)
{
    static const char *const fates[] = {"deliver", "lose", "copy"};
    static struct raft_sim_flight flights[FLIGHTS];
    struct raft_sim *sim = raft_player_world(player);
    uint32_t nodes = raft_sim_nodes(sim);
    unsigned id = 1 + (unsigned)raft_random_below(random, nodes);
    unsigned other = 1 + (unsigned)raft_random_below(random, nodes);
    uint32_t count = raft_sim_flights(sim, flights, FLIGHTS);
    uint64_t number = count == 0 ? 0 : flights[raft_random_below(random, count)].number;
    switch (raft_random_below(random, 11)) {
    case 0:
        (void)snprintf(text, bytes, "crash n%u", id);
        break;
    case 1:
        (void)snprintf(text, bytes, "restart n%u", id);
        break;
    case 2:
        (void)snprintf(text, bytes, "campaign n%u", id);
        break;
    case 3:
        (void)snprintf(text, bytes, "propose n%u v%u", id, other);
        break;
    case 4:
        (void)snprintf(text, bytes, id != other ? "cut n%u-n%u" : "heal", id, other);
        break;
    case 5:
        (void)snprintf(text, bytes, "delay m%llu 7ms", (unsigned long long)number);
        break;
    case 6:
        (void)snprintf(text, bytes,
                       id != other ? "break add before-process type=append,vote node=n%u skip=%u"
                                   : "break rm all",
                       id, other);
        break;
    case 7:
        raft_player_wake(player);
        (void)snprintf(text, bytes, raft_player_hit(player) != nullptr ? "thaw" : "freeze n%u", id);
        break;
    default:
        (void)snprintf(text, bytes, "%s m%llu", fates[id % 3], (unsigned long long)number);
        break;
    }
}

static void act(struct raft_player *player, struct raft_random *random)
{
    char text[100];
    char message[300];
    uint32_t present;
    uint64_t position = raft_player_position(player);
    switch (raft_random_below(random, 8)) {
    case 0:
        (void)raft_player_go(player, raft_random_below(random, position + 1));
        break;
    case 1:
        (void)raft_player_go(player, position > 0 ? position - 1 : 0);
        break;
    case 2: /* A search forwards that finds nothing takes long, so there are few. */
        (void)raft_player_seek(player, RAFT_PLAYER_ELECTION, raft_random_below(random, 12) == 0);
        break;
    case 3: {
        uint32_t count = raft_player_branches(player, &present);
        raft_player_switch(player, 1 + (uint32_t)raft_random_below(random, count));
        break;
    }
    case 4:
    case 5:
        (void)raft_player_go(player, position + raft_random_below(random, 300));
        break;
    default:
        if (raft_player_world(player) != nullptr) {
            choose_command(player, random, text, sizeof text);
            (void)raft_player_do(player, text, message, sizeof message); /* It may be refused. */
        }
        break;
    }
}

static void random_sessions_are_saved_as_stories(void **state)
{
    (void)state;
    struct seeds seeds = choose_seeds(SESSIONS_DEFAULT);
    for (uint64_t seed = seeds.first; seed < seeds.first + seeds.count; seed++) {
        char story[200];
        struct raft_random random;
        raft_random_seed(&random, seed);
        unsigned nodes = 3 + (unsigned)(seed % 3);
        if (seed % 2 == 0) {
            (void)snprintf(story, sizeof story, "seed %llu nodes=%u time=12000ms faults=all\n",
                           (unsigned long long)seed, nodes);
        } else {
            (void)snprintf(story, sizeof story,
                           "nodes %u seed=%llu loss=100 twice=50 late=50\nstart all\n", nodes,
                           (unsigned long long)seed);
        }
        struct raft_player *player = open_story(story);
        for (int i = 0; i < ACTS; i++) {
            act(player, &random);
        }
        uint64_t position = raft_player_position(player);
        uint64_t hash = hash_of(player);
        check_saved(player, story);
        (void)raft_player_go(player, position / 2);
        assert_true(raft_player_go(player, position));
        assert_true(hash_of(player) == hash);
        raft_player_close(&player);
    }
}

static void play_file(const char *folder, const char *name)
{
    char path[700];
    char *text = calloc(1, STORY_BYTES_MAX);
    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    assert_non_null(text);
    assert_true(fread(text, 1, STORY_BYTES_MAX - 1, file) > 0);
    (void)fclose(file); /* It was only read. */
    struct raft_player *player = open_story(text);
    uint64_t end = raft_player_end(player);
    uint64_t steps = read_number("STEPS", STEPS_DEFAULT);
    assert_true(raft_player_go(player, end < steps ? end : steps));
    check_saved(player, name);
    raft_player_close(&player);
    free(text);
}

static void every_story_of_the_project_can_be_played(void **state)
{
    (void)state;
    const char *folder = CHECKOUT "/tests/stories";
    int played = 0;
    DIR *stories = opendir(folder);
    assert_non_null(stories);
    for (struct dirent *entry = readdir(stories); entry != nullptr; entry = readdir(stories)) {
        if (strstr(entry->d_name, ".story") != nullptr) {
            play_file(folder, entry->d_name);
            played++;
        }
    }
    closedir(stories);
    assert_true(played > 50);
}

static void a_search_counts_only_later_events(void **state)
{
    char message[200] = "";
    struct raft_player *player = open_story("nodes 3 T=10s beat=3s\nstart all\n");
    (void)state;
    assert_true(raft_player_go(player, raft_player_end(player)));
    assert_int_equal(sim_until(player, "event candidate.*leader", message, sizeof message),
                     EXIT_DONE);
    uint64_t elected = raft_player_position(player);
    assert_int_equal(sim_until(player, "event candidate.*leader", message, sizeof message),
                     EXIT_FALSE);
    assert_int_equal(sim_until(player, "leader", message, sizeof message), EXIT_DONE);
    assert_string_equal(message, "");
    assert_int_equal(sim_until(player, "not up n4", message, sizeof message), EXIT_DONE);
    assert_non_null(strstr(message, "but there is no"));
    assert_int_equal(raft_player_position(player), elected);
    raft_player_close(&player);
}

static bool is_never(void *context)
{
    (void)context;
    return false;
}

/* The elections that a failed search has passed do not happen after another command. */
static void a_failed_search_leaves_no_marks(void **state)
{
    (void)state;
    char message[200];
    struct raft_player *player = open_story("nodes 3 T=5s beat=1s\nstart all\n");
    raft_player_begin(player);
    assert_false(raft_player_find(player, is_never, nullptr));
    assert_true(raft_player_do(player, "link loss=5% dup=5%", message, sizeof message));
    assert_non_null(strstr(message, "no link was specified"));
    assert_true(raft_player_do(player, "isolate all", message, sizeof message));
    assert_string_equal(message, "");
    assert_false(raft_player_seek(player, RAFT_PLAYER_ELECTION, true));
    raft_player_go_time(player, 60 * 1000 * 1000);
    assert_false(raft_player_seek(player, RAFT_PLAYER_ELECTION, false));
    raft_player_close(&player);
}

static void a_typed_word_keeps_its_characters(void **state)
{
    char *text = nullptr;
    size_t bytes = 0;
    (void)state;
    struct sim_line line = {.player = open_story(three), .out = open_memstream(&text, &bytes)};
    assert_true(raft_player_go(line.player, raft_player_end(line.player)));
    assert_int_equal(sim_line_run(&line, "put '\u2013' 'C:\\tmp'"), EXIT_DONE);
    assert_true(raft_player_save(line.player, line.out));
    assert_int_equal(fclose(line.out), 0);
    assert_non_null(strstr(text, "put '\u2013' 'C:\\tmp'\n"));
    free(text);
    raft_player_close(&line.player);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_position_is_reached_forwards_and_backwards),
        cmocka_unit_test(elections_and_commits_are_found_in_both_directions),
        cmocka_unit_test(comments_lead_through_a_story),
        cmocka_unit_test(another_command_makes_a_branch),
        cmocka_unit_test(a_breakpoint_ends_every_search),
        cmocka_unit_test(a_wrong_command_changes_nothing),
        cmocka_unit_test(a_story_that_cannot_be_played_is_refused),
        cmocka_unit_test(random_sessions_are_saved_as_stories),
        cmocka_unit_test(every_story_of_the_project_can_be_played),
        cmocka_unit_test(a_search_counts_only_later_events),
        cmocka_unit_test(a_failed_search_leaves_no_marks),
        cmocka_unit_test(a_typed_word_keeps_its_characters),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
