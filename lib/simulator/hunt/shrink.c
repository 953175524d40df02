/* SPDX-License-Identifier: MIT
 *
 * Shrinks a failing story: leaves out shorter and shorter spans of steps, then simplifies single
 * steps. Keeps each edit after which the story still fails, and repeats this until nothing changes.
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
    uint32_t round;   /* of SEED_ROUNDS; from 1 on, each try gets another seed */
    uint64_t *passed; /* hashes of stories that do not fail */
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

/* Replaces `count` lines from `first` on by one line, or by none if that is NULL. Keeps the new
 * story if it fails. */
static bool try_edit(struct shrinker *shrinker, uint32_t first, uint32_t count, const char *line)
{
    struct raft_hunt_shrink *shrink = shrinker->shrink;
    const char *cut = find_line(shrinker->story, first);
    size_t bytes = strlen(shrinker->story) + LINE_BYTES + 2;
    char *story = raft_malloc(bytes);
    (void)snprintf(story, bytes, "%.*s%s%s%s", (int)(cut - shrinker->story), shrinker->story,
                   line != NULL ? line : "", line != NULL ? "\n" : "", find_line(cut, count));
    char *seed = shrinker->round > 0 ? strstr(story, " seed=") : NULL;
    if (seed != NULL) { /* Replaces the last digit of the seed. */
        char *digits = strchr(seed, '=') + 1;
        *(digits + strspn(digits, "0123456789") - 1) = (char)('0' + shrink->runs % 10);
    }
    uint64_t hash = raft_hash_words(RAFT_HASH_SEED, story, strlen(story));
    bool should_play = shrink->runs < (shrink->runs_max != 0 ? shrink->runs_max : RUNS_DEFAULT);
    for (size_t i = 0; i < shrinker->passed_count; i++) {
        should_play &= shrinker->passed[i] != hash;
    }
    shrink->runs += should_play;
    if (should_play && shrink->fails(shrink->context, story)) {
        free(shrinker->story);
        shrinker->story = story;
        shrinker->lines -= count - (line != NULL);
        return true;
    }
    if (should_play) {
        shrinker->passed = raft_array_reserve(shrinker->passed, &shrinker->passed_capacity,
                                              shrinker->passed_count + 1, sizeof hash);
        shrinker->passed[shrinker->passed_count++] = hash;
    }
    free(story);
    return false;
}

/* Tries to leave out spans of steps, from half of the story down to one step. Returns true if the
 * story has become shorter. In a short story the spans overlap, because a step often has no effect
 * without its neighbour. */
static bool leave_out(struct shrinker *shrinker)
{
    uint32_t before = shrinker->lines;
    for (uint32_t size = (before - HEAD_LINES + 1) / 2; size > 0;
         size = size > 4 ? size / 2 : size - 1) {
        uint32_t stride = shrinker->lines > SHORT_LINES ? size : (size + 2) / 3;
        for (uint32_t first = HEAD_LINES; first + size <= shrinker->lines;) {
            if (!try_edit(shrinker, first, size, NULL)) { /* Otherwise later steps move up. */
                first += stride;
            }
        }
    }
    return shrinker->lines < before;
}

/* After `verify all` the nodes are equal, so the steps after it often fail alone. Trying that first
 * saves many runs of a long story. */
static void keep_last_round(struct shrinker *shrinker)
{
    static const char check[] = "verify all\n";
    for (uint32_t end = shrinker->lines - 1; end > HEAD_LINES + 1; end--) {
        if (strncmp(find_line(shrinker->story, end - 1), check, strlen(check)) == 0) {
            (void)try_edit(shrinker, HEAD_LINES, end - 1 - HEAD_LINES, NULL);
            return;
        }
    }
}

/* Reads "run for 5ms". */
static bool read_wait(const char *line, uint64_t *ms)
{
    static const char words[] = "run for ";
    const char *at = strncmp(line, words, sizeof words - 1) == 0 ? line + sizeof words - 1 : "";
    return raft_text_digits(&at, ms) && strncmp(at, "ms\n", 3) == 0;
}

/* Joins two waits, or leaves out an option. Returns true if the story has changed. */
static bool simplify(struct shrinker *shrinker, uint32_t place)
{
    const char *line = find_line(shrinker->story, place);
    int bytes = (int)strcspn(line, "\n");
    char plainer[LINE_BYTES];
    uint64_t ms = 0;
    uint64_t more = 0;
    if (read_wait(line, &ms) && read_wait(line + bytes + 1, &more)) {
        (void)snprintf(plainer, sizeof plainer, "run for %" PRIu64 "ms", ms + more);
        return try_edit(shrinker, place, 2, plainer);
    }
    /* Only these options may be left out, and none from a `break` line. */
    static const char *const options[] = {
        " key=",     " count=",  " voters=", " within=", " keep=",
        " loss=",    " dup=",    " jitter=", " batch=",  " inflight=",
        " stagger=", " --skip=", " --torn",  " --power", " service="};
    for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
        const char *option = strstr(line, options[i]);
        if (option == NULL || option >= line + bytes || strncmp(line, "break ", 6) == 0) {
            continue;
        }
        const char *rest = option + 1 + strcspn(option + 1, " \n");
        (void)snprintf(plainer, sizeof plainer, "%.*s%.*s", (int)(option - line), line,
                       (int)(line + bytes - rest), rest);
        if (try_edit(shrinker, place, 1, plainer)) {
            return true;
        }
    }
    return false;
}

char *raft_hunt_shrink(struct raft_hunt_shrink *shrink, const char *story)
{
    size_t bytes = strlen(story);
    struct shrinker shrinker = {.shrink = shrink, .story = raft_malloc(bytes + 2)};
    (void)snprintf(shrinker.story, bytes + 2, "%s%s", story,
                   bytes > 0 && story[bytes - 1] != '\n' ? "\n" : "");
    for (const char *at = shrinker.story; *at != '\0'; at++) {
        if (*at == '\n') {
            shrinker.lines++;
        }
    }
    ASSERT(shrinker.lines >= HEAD_LINES);
    shrink->runs = 0;
    shrink->steps_before = shrinker.lines - HEAD_LINES;
    if (shrink->played >= HEAD_LINES && shrink->played < shrinker.lines) {
        /* Drops the lines after the failure. If that does not work, leave_out() tries again. */
        (void)try_edit(&shrinker, shrink->played, shrinker.lines - shrink->played, NULL);
    }
    if (shrinker.lines > HEAD_LINES + 1) { /* A plain mistake often needs only the last step. */
        (void)try_edit(&shrinker, HEAD_LINES, shrinker.lines - HEAD_LINES - 1, NULL);
    }
    keep_last_round(&shrinker);
    /* On bad links, removing a needless step changes which packets are lost, so the step seems
     * needed. If many steps remain, further rounds try other seeds. */
    bool has_changed = true;
    while (has_changed ||
           (shrinker.lines > HEAD_LINES + FEW_STEPS && shrinker.round++ < SEED_ROUNDS)) {
        has_changed = leave_out(&shrinker);
        for (uint32_t place = 0; place < shrinker.lines; place++) {
            while (simplify(&shrinker, place)) {
                has_changed = true;
            }
        }
    }
    shrink->steps = shrinker.lines - HEAD_LINES;
    free(shrinker.passed);
    return shrinker.story;
}
