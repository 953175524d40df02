/* SPDX-License-Identifier: MIT
 *
 * Shortens the trace of a story. Nodes that flood each other cause a few lines thousands of times,
 * which would hide the steps before them.
 */
#include <string.h>

#include "base/hash.h"
#include "base/text.h"
#include "search/play.h"
#include "story/story.h"

enum { REPEATS_MAX = 20, TEXTS = 64, LINE_BYTES = 512 };

struct repeated_text {
    uint64_t hash;
    uint64_t count;
};

static struct repeats {
    const struct raft_story *story;
    void (*print)(void *context, const char *line); /* the story's own function */
    void *print_context;
    unsigned step;                     /* the line of the story that the texts belong to */
    struct repeated_text texts[TEXTS]; /* a ring of the newest different ones */
    size_t next;
} repeats;

/* Returns how often this step has had the text, this time included. */
static uint64_t count_text(const char *text)
{
    if (repeats.step != repeats.story->line) {
        repeats.step = repeats.story->line;
        memset(repeats.texts, 0, sizeof repeats.texts);
    }

    uint64_t hash = raft_hash_words(RAFT_HASH_SEED, text, strlen(text));
    for (size_t i = 0; i < TEXTS; i++) {
        if (repeats.texts[i].hash == hash) {
            return ++repeats.texts[i].count;
        }
    }

    repeats.texts[repeats.next] = (struct repeated_text){.hash = hash, .count = 1};
    repeats.next = (repeats.next + 1) % TEXTS;
    return 1;
}

/* A line is "[  875.004] n1 append refused to n3 after entry 4". Its time is not compared. */
static void print_unless_repeated(void *, const char *line)
{
    uint64_t count = count_text(line + strcspn(line, "]"));
    if (count < REPEATS_MAX) {
        repeats.print(repeats.print_context, line);
    } else if (count == REPEATS_MAX) {
        char last[LINE_BYTES] = "";
        raft_text_append(last, sizeof last, "%s (%d times in this step; --trace shows the rest)",
                         line, REPEATS_MAX);
        repeats.print(repeats.print_context, last);
    }
}

void raft_search_limit_repeats(struct raft_story *story)
{
    repeats = (struct repeats){
        .story = story, .print = story->options.line, .print_context = story->options.line_context};
    story->options.line = print_unless_repeated;
}
