/* SPDX-License-Identifier: MIT
 *
 * Shrinks a failing story: leaves out shorter and shorter spans of steps, then simplifies single
 * steps. Keeps each edit after which the story still fails, and repeats this until nothing changes.
 *
 * Example: "elect n2 voters=n3", "heal", "run for 5ms", "run for 7ms" may become "elect n2",
 * "run for 12ms". Lines count from 0 here.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/hash.h"
#include "base/text.h"
#include "hunt/hunt.h"

enum { HEAD_LINES = 2 }; /* `nodes ..` and `start all`, which are never left out */
enum { RUNS_DEFAULT = 1000, LINE_BYTES = 512 };
enum { FEW_STEPS = 10, SEED_ROUNDS = 3 }; /* A story with more steps is tried with other seeds. */
enum { SHORT_LINES = 24 }; /* Up to this length, the spans that are left out overlap. */

struct shrinker {
    struct raft_hunt_shrink *shrink;
    char *story; /* the smallest one that fails; each line ends with \n; owned */
    uint32_t lines;
    bool changes_seed; /* each try gets another seed */
    uint64_t *passed;  /* hashes of stories that do not fail */
    size_t passed_count;
    size_t passed_capacity;
};

static const char *find_line(const char *story, uint32_t line)
{
    for (; line > 0; line--) {
        story = strchr(story, '\n') + 1;
    }
    return story;
}

static uint32_t count_lines(const char *story)
{
    uint32_t lines = 0;
    for (const char *at = story; *at != '\0'; at++) {
        if (*at == '\n') {
            lines++;
        }
    }
    return lines;
}

/* -- one edit ---------------------------------------------------------------------------------- */

/* Returns a copy in which `text` replaces `count` lines from `first` on. The caller frees it. */
static char *replace_lines(const char *story, uint32_t first, uint32_t count, const char *text)
{
    const char *cut = find_line(story, first);
    size_t bytes = strlen(story) + strlen(text) + 1;
    char *copy = raft_malloc(bytes);
    (void)snprintf(copy, bytes, "%.*s%s%s", (int)(cut - story), story, text, find_line(cut, count));
    return copy;
}

/* Replaces the last digit of the seed in "nodes 3 seed=45". */
static void change_seed(char *story, uint32_t digit)
{
    char *seed = strstr(story, " seed=");
    if (seed == nullptr) {
        return;
    }

    char *digits = seed + strlen(" seed=");
    char *last = digits + strspn(digits, "0123456789") - 1;
    *last = (char)('0' + digit);
}

static bool has_passed(const struct shrinker *shrinker, uint64_t hash)
{
    for (size_t i = 0; i < shrinker->passed_count; i++) {
        if (shrinker->passed[i] == hash) {
            return true;
        }
    }
    return false;
}

/* Plays a story if a run is left. */
static bool still_fails(struct shrinker *shrinker, const char *story)
{
    struct raft_hunt_shrink *shrink = shrinker->shrink;
    uint32_t runs_max = shrink->runs_max != 0 ? shrink->runs_max : RUNS_DEFAULT;
    if (shrink->runs >= runs_max) {
        shrink->is_exhausted = true;
        return false;
    }

    /* Different edits often give the same story, and a run of a program is slow. */
    uint64_t hash = raft_hash_words(RAFT_HASH_SEED, story, strlen(story));
    if (has_passed(shrinker, hash)) {
        return false;
    }

    shrink->runs++;
    if (shrink->fails(shrink->context, story)) {
        return true;
    }

    shrinker->passed = raft_array_reserve(shrinker->passed, &shrinker->passed_capacity,
                                          shrinker->passed_count + 1, sizeof hash);
    shrinker->passed[shrinker->passed_count++] = hash;
    return false;
}

/* Replaces `count` lines from `first` on by a text of whole lines. Keeps the new story, and returns
 * true, if it fails. */
static bool try_edit(struct shrinker *shrinker, uint32_t first, uint32_t count, const char *text)
{
    char *story = replace_lines(shrinker->story, first, count, text);
    if (shrinker->changes_seed) {
        change_seed(story, shrinker->shrink->runs % 10);
    }

    if (!still_fails(shrinker, story)) {
        free(story);
        return false;
    }

    free(shrinker->story);
    shrinker->story = story;
    shrinker->lines = count_lines(story);
    return true;
}

/* The same, to leave out the lines [first, end). */
static bool try_without(struct shrinker *shrinker, uint32_t first, uint32_t end)
{
    return try_edit(shrinker, first, end - first, "");
}

/* -- fewer steps ------------------------------------------------------------------------------- */

/* After `verify` the cluster works, so the steps after it often fail alone. */
static void keep_last_round(struct shrinker *shrinker)
{
    /* The last line is skipped: it is the check that has failed. */
    for (uint32_t line = shrinker->lines - 2; line > HEAD_LINES; line--) {
        if (raft_text_starts_with(find_line(shrinker->story, line), "verify")) {
            (void)try_without(shrinker, HEAD_LINES, line);
            return;
        }
    }
}

/* Tries the three edits that save the most runs. What they miss, leave_out() finds later. */
static void try_large_cuts(struct shrinker *shrinker)
{
    /* The lines after the failure were not played. */
    uint32_t played = shrinker->shrink->played;
    if (played >= HEAD_LINES && played < shrinker->lines) {
        (void)try_without(shrinker, played, shrinker->lines);
    }

    /* A plain mistake often needs only the last step. */
    if (shrinker->lines > HEAD_LINES + 1) {
        (void)try_without(shrinker, HEAD_LINES, shrinker->lines - 1);
    }

    keep_last_round(shrinker);
}

static void leave_out_spans(struct shrinker *shrinker, uint32_t size)
{
    /* In a short story the spans overlap: a step often has no effect without its neighbour. */
    uint32_t stride = shrinker->lines > SHORT_LINES ? size : (size + 2) / 3;

    uint32_t first = HEAD_LINES;
    while (first + size <= shrinker->lines) {
        /* After a success the later steps have moved up, so the same place is tried again. */
        if (!try_without(shrinker, first, first + size)) {
            first += stride;
        }
    }
}

/* Tries to leave out spans of steps. Returns true if the story has become shorter. */
static bool leave_out(struct shrinker *shrinker)
{
    uint32_t before = shrinker->lines;

    /* A story of 40 steps gets the sizes 20, 10, 5, 2, 1; one of 32 gets 16, 8, 4, 3, 2, 1. */
    uint32_t size = (before - HEAD_LINES + 1) / 2;
    while (size > 0) {
        leave_out_spans(shrinker, size);
        size = size > 4 ? size / 2 : size - 1;
    }

    return shrinker->lines < before;
}

/* -- plainer steps ----------------------------------------------------------------------------- */

/* Reads "run for 5ms". */
static bool read_wait(const char *line, uint64_t *ms)
{
    if (!raft_text_starts_with(line, "run for ")) {
        return false;
    }

    const char *at = line + strlen("run for ");
    return raft_text_digits(&at, ms) && raft_text_starts_with(at, "ms\n");
}

/* Returns true if this line and the next one were waits, and have become one. */
static bool join_waits(struct shrinker *shrinker, uint32_t place)
{
    const char *line = find_line(shrinker->story, place);
    uint64_t first_ms = 0;
    uint64_t second_ms = 0;
    if (!read_wait(line, &first_ms) || !read_wait(find_line(line, 1), &second_ms)) {
        return false;
    }

    char joined[LINE_BYTES];
    (void)snprintf(joined, sizeof joined, "run for %" PRIu64 "ms\n", first_ms + second_ms);
    return try_edit(shrinker, place, 2, joined);
}

/* Returns true if an option was left out: "ask n1 write key=3" has become "ask n1 write". */
static bool drop_option(struct shrinker *shrinker, uint32_t place)
{
    static const char *const optional[] = {
        " key=",     " count=",  " voters=", " within=", " keep=",
        " loss=",    " dup=",    " jitter=", " batch=",  " inflight=",
        " stagger=", " --skip=", " --torn",  " --power", " service="};
    const char *line = find_line(shrinker->story, place);
    const char *end = strchr(line, '\n');

    /* The options of a breakpoint are filters. Without one it would hit more messages. */
    if (raft_text_starts_with(line, "break ")) {
        return false;
    }

    for (size_t i = 0; i < sizeof optional / sizeof optional[0]; i++) {
        const char *option = strstr(line, optional[i]);
        if (option == nullptr || option >= end) {
            continue;
        }

        char plainer[LINE_BYTES + 1]; /* with the line end */
        const char *rest = option + 1 + strcspn(option + 1, " \n");
        (void)snprintf(plainer, LINE_BYTES, "%.*s%.*s", (int)(option - line), line,
                       (int)(end - rest), rest);
        raft_text_append(plainer, sizeof plainer, "\n");
        if (try_edit(shrinker, place, 1, plainer)) {
            return true;
        }
    }

    return false;
}

/* Simplifies each line, also those of the head. Returns true if the story has changed. */
static bool simplify(struct shrinker *shrinker)
{
    bool has_changed = false;
    for (uint32_t place = 0; place < shrinker->lines; place++) {
        while (join_waits(shrinker, place) || drop_option(shrinker, place)) {
            has_changed = true;
        }
    }
    return has_changed;
}

/* -- the whole search -------------------------------------------------------------------------- */

static void shrink_until_stable(struct shrinker *shrinker)
{
    bool has_changed = true;
    while (has_changed) {
        has_changed = leave_out(shrinker);
        has_changed |= simplify(shrinker);
    }
}

/* Returns a copy whose last line has a line end too. The caller frees it. */
static char *copy_story(const char *story)
{
    size_t bytes = strlen(story);
    bool lacks_end = bytes > 0 && story[bytes - 1] != '\n';

    char *copy = raft_malloc(bytes + 2);
    (void)snprintf(copy, bytes + 2, "%s%s", story, lacks_end ? "\n" : "");
    return copy;
}

char *raft_hunt_shrink(struct raft_hunt_shrink *shrink, const char *story)
{
    struct shrinker shrinker = {.shrink = shrink, .story = copy_story(story)};
    shrinker.lines = count_lines(shrinker.story);
    ASSERT(shrinker.lines >= HEAD_LINES);
    shrink->runs = 0;
    shrink->is_exhausted = false;
    shrink->steps_before = shrinker.lines - HEAD_LINES;

    try_large_cuts(&shrinker);
    shrink_until_stable(&shrinker);

    /* On bad links, removing a needless step changes which packets are lost, so the step seems
     * needed. If many steps remain, further rounds try other seeds. */
    shrinker.changes_seed = true;
    for (int round = 0; round < SEED_ROUNDS && shrinker.lines > HEAD_LINES + FEW_STEPS; round++) {
        shrink_until_stable(&shrinker);
    }

    shrink->steps = shrinker.lines - HEAD_LINES;
    free(shrinker.passed);
    return shrinker.story;
}

/* -- a story from a file ----------------------------------------------------------------------- */

/* Writes the line with another seed, or with an added one. */
static void write_head(FILE *out, const char *line, uint64_t seed)
{
    const char *option = strstr(line, " seed=");
    if (option == nullptr) {
        option = line + strlen(line);
    }

    const char *rest = *option != '\0' ? strchrnul(option + 1, ' ') : option;
    (void)fprintf(out, "%.*s seed=%" PRIu64 "%s\n", (int)(option - line), line, seed, rest);
}

/* Returns the command in a line, which it changes; "" = there is none. */
static char *find_command(char *line)
{
    char *command = line + strspn(line, " \t");
    size_t bytes = *command == '[' || *command == '#' ? 0 : strlen(command);
    while (bytes > 0 && strchr(" \t\r", command[bytes - 1]) != nullptr) {
        bytes--;
    }

    command[bytes] = '\0';
    return command;
}

char *raft_hunt_strip(const char *story, uint64_t seed)
{
    char *stripped = nullptr;
    size_t bytes = 0;
    FILE *out = open_memstream(&stripped, &bytes);
    ASSERT(out != nullptr);

    char *copy = raft_strdup(story);
    uint32_t lines = 0;
    for (char *rest = copy; rest != nullptr;) {
        const char *command = find_command(strsep(&rest, "\n"));
        if (*command == '\0') {
            continue;
        }

        if (lines++ == 0) {
            write_head(out, command, seed);
        } else {
            (void)fprintf(out, "%s\n", command); /* fclose() reports an error. */
        }
    }
    free(copy);

    int closed = fclose(out);
    ASSERT(closed == 0);
    if (lines < HEAD_LINES || !raft_text_starts_with(stripped, "nodes ")) {
        free(stripped);
        return nullptr;
    }
    return stripped;
}
