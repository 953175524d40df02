/* SPDX-License-Identifier: MIT
 *
 * Each fault that is printed parses back to itself, as a command and in a story. SEED and SEEDS in
 * the environment choose the seeds.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/duration.h"
#include "inject/disk_faults.h"
#include "inject/fault_make.h"
#include "run_commands.h"
#include "story/story.h"
#include "story/view.h"

enum { NODES = 7, ALL = (1 << NODES) - 1, TEXT_BYTES = 4096 };

static struct raft_random dice;
static struct raft_story story;
static struct raft_view view;
static unsigned long long seed;

static uint32_t draw(uint32_t bound)
{
    return (uint32_t)raft_random_below(&dice, bound);
}

static void play(const char *text)
{
    if (!raft_story_play_lines(&story, text)) {
        fail_msg("seed %llu: %s: %s", seed, text, story.why);
    }
}

static bool find_slots(void *context, const char *text, uint64_t *slots)
{
    struct raft_target target;
    assert_int_equal(raft_target_parse(text, context, nullptr, &target, nullptr, 0), RAFT_OK);
    *slots = target.later ? RAFT_FAULT_LATER_BIT : 0;
    for (uint32_t i = 0; i < target.count; i++) {
        *slots |= UINT64_C(1) << (target.ids[i] - 1);
    }
    return true;
}

static struct raft_fault make(const struct raft_fault_line *line)
{
    struct raft_fault_site site = {RAFT_FAULT_IN_NODES, .find = find_slots, .context = &view};
    struct raft_fault fault;
    memcpy(site.ids, view.faults.ids, sizeof site.ids);
    if (!raft_fault_line_make(&site, line, &fault)) {
        fail_msg("seed %llu: %s", seed, site.why);
    }
    fault.until = line->duration != 0 ? view.now + line->duration : 0;
    return fault;
}

static struct raft_fault read_command(const char *text)
{
    struct call call = {.command = &command_partition};
    struct raft_fault_line line;
    struct raft_words words;
    assert_true(raft_words_split(text, &(struct raft_words_rules){0}, &words, nullptr, 0));
    if (strcmp(words.words[0], "partition") != 0) {
        call.command = strcmp(words.words[0], "link") == 0 ? &command_link : &command_disk;
    }
    options_add(&call.options, call.command->options);
    assert_true(
        options_parse(&call.options, (int)words.count - 1, words.words + 1, false, nullptr, 0));
    call.argc = call.options.argc;
    call.argv = call.options.argv;
    fault_read(&call, &line);
    if (line.kind == RAFT_FAULT_PARTITION) {
        line.seed = options_number(&call.options, "seed", view.now ^ story.options.seed);
    }
    struct raft_fault fault = make(&line);
    options_free(&call.options);
    raft_words_finish(&words);
    return fault;
}

static struct raft_fault read_story(const char *text)
{
    play("disk all release\ndisk all space\nheal");
    play(text);
    struct raft_fault fault = story.sim->faults.list[0];
    for (uint32_t slot = 0; slot < NODES; slot++) {
        const struct raft_sim_disk *disk = &story.sim->processes[slot].disk;
        if (disk->held) {
            snprintf(fault.kind, sizeof fault.kind, "disk-hold");
            fault.row[slot] = UINT64_C(1) << slot;
            fault.until = disk->held_until != UINT64_MAX ? disk->held_until : 0;
        } else if (disk->full) {
            snprintf(fault.kind, sizeof fault.kind, "disk-full");
            fault.row[slot] = UINT64_C(1) << slot;
        }
    }
    return fault;
}

/* The lines together must do to the present nodes what the fault does. */
static void expect_fault(const char *lines, struct raft_fault (*read)(const char *),
                         const struct raft_fault *wanted)
{
    char copy[TEXT_BYTES];
    uint64_t rows[NODES] = {0};
    bool is_same = true;
    snprintf(copy, sizeof copy, "%s", lines);
    for (char *rest = copy; rest != nullptr && *rest != '\0';) {
        const struct raft_fault part = read(strsep(&rest, "\n"));
        is_same &= raft_fault_kind_of(&part) == raft_fault_kind_of(wanted) &&
                   part.until == wanted->until &&
                   memcmp(&part.link, &wanted->link, sizeof part.link) == 0;
        for (uint32_t slot = 0; slot < NODES; slot++) {
            rows[slot] |= part.row[slot];
        }
    }
    for (uint32_t slot = 0; slot < NODES; slot++) {
        is_same &= (rows[slot] & ALL) == (wanted->row[slot] & ALL);
    }
    if (!is_same) {
        fail_msg("seed %llu: %s is not %s", seed, lines, wanted->rule);
    }
}

static void expect_in_both(const char *lines, const struct raft_fault *fault)
{
    const char *refusal = raft_fault_refusal(raft_fault_kind_of(fault), RAFT_FAULT_IN_SIM_NODES);
    expect_fault(lines, read_command, fault);
    if (refusal == nullptr) {
        expect_fault(lines, read_story, fault);
        return;
    }
    assert_false(raft_story_play_lines(&story, lines));
    assert_non_null(strstr(story.why, refusal));
    story.why[0] = '\0';
}

/* The words are valid until the next call. "all" meets only single nodes at the other end of a
 * link, because with several it means more links in a story. */
static void draw_line(struct raft_fault_line *line)
{
    static char one[8];
    static char link[TEXT_BYTES];
    static struct raft_fault_nodes some;
    uint64_t slots = 1 + draw(ALL - 1);
    enum raft_partition shape = (enum raft_partition)draw(RAFT_PARTITION_COUNT);
    const char *sign =
        shape == RAFT_PARTITION_CUT || (shape != RAFT_PARTITION_ONE_WAY && draw(2) == 0) ? "-"
                                                                                         : ":";
    some = raft_fault_nodes(view.faults.ids, draw(2) == 0 ? slots : slots | RAFT_FAULT_LATER_BIT);
    snprintf(one, sizeof one, "n%d", 1 + __builtin_ctzll(~slots));
    snprintf(link, sizeof link, "%s%s%s", draw(3) == 0 ? "all" : some.text, sign, one);
    *line = (struct raft_fault_line){.duration = (raft_time)draw(2) * draw(10000000) * 1000,
                                     .adds = draw(2) == 0,
                                     .seed = view.now ^ story.options.seed};
    do {
        line->kind = (enum raft_fault_kind)draw(RAFT_FAULT_KINDS);
    } while (line->kind == RAFT_FAULT_CLOCK || /* Stories have no such fault. */
             (line->kind != RAFT_FAULT_PARTITION && raft_fault_row(line->kind)->stored == nullptr));
    if (line->kind == RAFT_FAULT_PARTITION) {
        const char *const arguments[RAFT_PARTITION_COUNT] = {
            [RAFT_PARTITION_ISOLATE] = some.text, [RAFT_PARTITION_GROUPS] = some.text,
            [RAFT_PARTITION_CUT] = link,          [RAFT_PARTITION_ONE_WAY] = link,
            [RAFT_PARTITION_BRIDGE] = one,        [RAFT_PARTITION_STAR] = one};
        line->words[0] = raft_partition_name(shape);
        line->words[1] = arguments[shape];
        line->count = arguments[shape] != nullptr ? 2 : 1;
    } else if (line->kind == RAFT_FAULT_LINK) {
        const char *const links[] = {link, one, "all"};
        line->words[line->count++] = links[draw(3)];
        for (int i = 0; i < 3; i++) {
            enum raft_link_quality quality = (enum raft_link_quality)draw(RAFT_LINK_QUALITY_COUNT);
            line->link.quality[quality] = 1 + (draw(raft_link_quality_max(quality)) >> draw(20));
        }
    } else {
        line->words[line->count++] = some.text;
        if (raft_fault_row(line->kind)->takes_time) {
            line->link.quality[RAFT_LINK_DELAY] = 1 + draw(RAFT_LINK_TIME_MAX);
        }
    }
}

static void a_printed_fault_is_read_back(void **state)
{
    uint64_t first = getenv("SEED") != nullptr ? strtoull(getenv("SEED"), nullptr, 10) : 1;
    uint64_t count = getenv("SEEDS") != nullptr ? strtoull(getenv("SEEDS"), nullptr, 10) : 1000;
    (void)state;
    for (seed = first; seed < first + count; seed++) {
        struct raft_fault_line line;
        char text[TEXT_BYTES];
        raft_random_seed(&dice, seed);
        draw_line(&line);
        struct raft_fault fault = make(&line);
        raft_fault_line_write(&line, text, sizeof text); /* as chaos prints it */
        expect_in_both(text, &fault);
        FILE *out = fmemopen(text, sizeof text, "w");
        assert_non_null(out);
        raft_fault_print(&fault, view.faults.ids, view.now, out); /* as sim --from does */
        assert_int_equal(fclose(out), 0);
        expect_in_both(text, &fault);
        fault.until = 0;
        expect_in_both(fault.rule, &fault); /* as faults -v does */
    }
}

static void each_fault_of_processes_plays_in_a_story(void **state)
{
    (void)state;
    for (enum raft_fault_kind kind = 0; kind < RAFT_FAULT_KINDS; kind++) {
        char text[TEXT_BYTES];
        if (raft_fault_row(kind)->scope == RAFT_FAULT_OF_PROCESSES &&
            raft_fault_refusal(kind, RAFT_FAULT_IN_SIM_NODES) == nullptr) {
            raft_fault_line_write(&(struct raft_fault_line){kind, .count = 1, .words = {"n2"}},
                                  text, sizeof text);
            play("resume n2\nstart n2\nexpect up n2");
            play(text);
            play("expect not up n2");
        }
    }
}

static void heal_warns_of_a_held_disk(void **state)
{
    (void)state;
    play("disk n2 hold\ncut n1-n3\nheal n1");
    assert_string_equal(story.warning, "");
    play("heal");
    assert_non_null(strstr(story.warning, "disk n2 release"));
}

static void a_story_warns_of_links_that_a_command_leaves_out(void **state)
{
    (void)state;
    play("link all n1 n2:all n1,n2-n2,n3 loss=1%");
    assert_string_equal(story.warning, "");
    play("link n1,n2 loss=1%");
    assert_non_null(strstr(story.warning, "among n1,n2"));
    play("link all:n3,n4 loss=1%");
    assert_non_null(strstr(story.warning, "among n3,n4"));
}

static void a_wrong_line_is_refused_with_its_reason(void **state)
{
    static const struct {
        const char *command;
        uint32_t count;
        const char *words[3];
        const char *why;
    } rows[] = {{"link", 0, {""}, "too few arguments"},
                {"link", RAFT_FAULT_WORDS_MAX + 1, {""}, "too many arguments"},
                {"link", 1, {"loss=1%"}, "missing link"},
                {"link", 1, {"n1"}, "missing impairment"},
                {"link", 2, {"n1", "luck=1"}, "unknown impairment \"luck\" (expected one of: "},
                {"link", 2, {"n1", "loss=x"}, "loss: expected "},
                {"link", 3, {"n1", "loss=1%", "loss=2%"}, "loss is given twice"},
                {"clock", 2, {"n1", "rate=1"}, "this would change nothing"},
                {"clock", 2, {"n1", "rate=21"}, "rate: expected "},
                {"clock", 2, {"n1", "offset=5"}, "offset: expected "},
                {"clock", 2, {"n1", "speed=2"}, "unknown setting"},
                {"clock", 2, {"n1", "+1s"}, "only a simulated clock"},
                {"clock", 2, {"rate=2", "offset=1h"}, "missing target"},
                {"clock", 3, {"n1", "rate=2", "rate=3"}, "rate is given twice"},
                {"disk", 2, {"n1", "melt"}, "expected one of "},
                {"disk", 2, {"n1", "partition"}, "expected one of "},
                {"disk", 2, {"n1", "full=1s"}, "expected one of "},
                {"disk", 2, {"n1", "sync"}, "sync takes effect immediately"},
                {"disk", 2, {"n1", "slow=x"}, "delay: expected "},
                {"disk", 2, {"n1", "delay=0ms"}, "delay=0ms would change nothing"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_fault_site site = {.place = RAFT_FAULT_IN_NODES};
        struct raft_fault_line line = {.duration = 1000};
        assert_false(
            raft_fault_line_read(&site, rows[i].command, rows[i].count, rows[i].words, &line));
        if (strncmp(site.why, rows[i].why, strlen(rows[i].why)) != 0) {
            fail_msg("expected \"%s\", got \"%s\"", rows[i].why, site.why);
        }
    }
}

static void a_printed_time_is_read_back(void **state)
{
    (void)state;
    raft_random_seed(&dice, 1);
    for (int i = 0; i < 1000; i++) {
        uint64_t us = raft_random_next(&dice) >> (1 + i % 63);
        uint64_t again = 0;
        assert_true(raft_duration_read(raft_duration_text(us).text, 0, &again));
        assert_int_equal(again, us);
    }
}

static int begin(void **state)
{
    (void)state;
    raft_story_init(&story);
    play("nodes 7\nrun for 1s");
    raft_story_view(story.sim, &view);
    return 0;
}

static int end(void **state)
{
    (void)state;
    raft_story_finish(&story);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_printed_fault_is_read_back, begin, end),
        cmocka_unit_test_setup_teardown(each_fault_of_processes_plays_in_a_story, begin, end),
        cmocka_unit_test_setup_teardown(heal_warns_of_a_held_disk, begin, end),
        cmocka_unit_test_setup_teardown(a_story_warns_of_links_that_a_command_leaves_out, begin,
                                        end),
        cmocka_unit_test(a_wrong_line_is_refused_with_its_reason),
        cmocka_unit_test(a_printed_time_is_read_back),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
