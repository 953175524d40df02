/* SPDX-License-Identifier: MIT
 *
 * Options of a command: "count=3", or as for raftctl "--count 3" and "-n 3".
 *
 * Each command lists its options in a text such as "-n:count= all=1 fresh". There, "count=" takes a
 * value. "all=1" and "fresh" take none, and may be written --all and --fresh. "-n:" gives the short
 * form of the option after it. A list that begins with ".." allows any other word too. If it is
 * only "..", the words of the line are left as they are.
 */
#include <ctype.h>
#include <string.h>

#include "story/story.h"

static const char any_words[] = "..";

struct option {
    char letter;      /* 0 = none */
    const char *text; /* "count=" in the list; not ended by a NUL */
    size_t bytes;
};

/* Reads the next option of a command's list and moves *list behind it. Returns false at the end. */
static bool next_option(const char **list, struct option *option)
{
    const char *at = *list + strspn(*list, " ");
    option->letter = at[0] == '-' ? at[1] : '\0';
    option->text = at[0] == '-' ? at + strlen("-n:") : at;
    option->bytes = strcspn(option->text, " ");
    *list = option->text + option->bytes;
    return option->bytes > 0;
}

static bool takes_value(const struct option *option)
{
    return option->text[option->bytes - 1] == '=';
}

/* Finds "--count", "--count=3" or "-n". */
static bool find_option(const char *options, const char *word, struct option *option)
{
    bool is_long = word[1] == '-';
    size_t bytes = strcspn(word + 2, "=");

    while (next_option(&options, option)) {
        size_t name_bytes = strcspn(option->text, "= ");
        bool has_name = name_bytes == bytes && strncmp(word + 2, option->text, bytes) == 0;
        if (is_long ? has_name : option->letter == word[1]) {
            return true;
        }
    }
    return false;
}

static bool refuse_option(struct raft_story *story, const char *word, const char *usage)
{
    static const char *const waiting_options[] = {"--timeout", "-t", "--yes", "-y", "--wait", "-w"};
    for (size_t i = 0; i < sizeof waiting_options / sizeof waiting_options[0]; i++) {
        if (strncmp(word, waiting_options[i], strlen(waiting_options[i])) == 0) {
            return raft_story_fail(
                story, "omit %s: commands in a simulated cluster never wait or prompt", word);
        }
    }

    return raft_story_fail(story, "the simulator has no option %s here; usage: %s", word, usage);
}

/* "--count 3", "--count=3", "-n 3", "-n3" */
static bool is_option(const char *word)
{
    return word[0] == '-' && (word[1] == '-' || isalpha((unsigned char)word[1]));
}

/* The signal of `kill -9 n3` and `kill -TERM n3` is an option without a name. */
static bool is_signal(const char *options, const char *word)
{
    return strstr(options, "signal=") != nullptr && word[0] == '-' &&
           (isdigit((unsigned char)word[1]) || isupper((unsigned char)word[1]));
}

/* Adds "count=3" to the options of the line. */
static bool add_option(struct raft_story *story, const struct option *option, const char *value)
{
    size_t room = sizeof story->options_text - story->options_used;
    char *text = story->options_text + story->options_used;
    int bytes = snprintf(text, room, "%.*s%s", (int)option->bytes, option->text, value);
    if (bytes < 0 || (size_t)bytes >= room) {
        return raft_story_fail(story, "the line is too long");
    }

    story->options_used += (size_t)bytes + 1;
    story->arranged[story->words_count + story->options_count++] = text;
    return true;
}

/* Reads the option at word *at, and moves *at to its last word. */
static bool read_option(struct raft_story *story, const struct option *option, unsigned *at)
{
    const char *word = story->words[*at];
    /* The n of "-n3", or the = of "--count=3"; nullptr = the word has no value. */
    const char *before_value = word[2] != '\0' ? word + 1 : nullptr;
    if (word[1] == '-') {
        before_value = strchr(word, '=');
    }

    if (!takes_value(option)) {
        return before_value == nullptr ? add_option(story, option, "")
                                       : raft_story_fail(story, "%s takes no value", word);
    }

    if (before_value != nullptr) {
        return add_option(story, option, before_value + 1);
    }
    return *at + 1 < story->words_count ? add_option(story, option, story->words[++*at])
                                        : raft_story_fail(story, "%s needs a value", word);
}

/* Puts the plain words first and the options behind them. Until the number of plain words is known,
 * the options wait in `arranged` from index words_count on. */
bool raft_story_arrange(struct raft_story *story, const char *options, const char *usage)
{
    static const struct option signal = {.text = "signal=", .bytes = 7};
    unsigned plain = 0;
    story->options_count = 0;
    story->options_used = 0;

    if (strcmp(options, any_words) == 0) {
        return true;
    }

    for (unsigned i = 0; i < story->words_count; i++) {
        struct option option;
        char *word = story->words[i];
        bool good = true;

        /* A quoted word is never an option, so a value may begin with "-". */
        if (!story->split.is_quoted[i] && is_signal(options, word)) {
            good = add_option(story, &signal, word + 1);
        } else if (story->split.is_quoted[i] || !is_option(word)) {
            story->arranged[plain++] = word;
        } else {
            good = find_option(options, word, &option) ? read_option(story, &option, &i)
                                                       : refuse_option(story, word, usage);
        }

        if (!good) {
            return false;
        }
    }

    memmove(story->arranged + plain, story->arranged + story->words_count,
            story->options_count * sizeof story->arranged[0]);
    story->words = story->arranged;
    story->words_count = plain + story->options_count;
    return true;
}

/* Returns the length of the option that a word begins with, = included; 0 = it is no option. */
static size_t measure_option(const char *word, const char *options)
{
    struct option option;
    while (next_option(&options, &option)) {
        if (strncmp(word, option.text, option.bytes) == 0 &&
            (takes_value(&option) || word[option.bytes] == '\0')) {
            return option.bytes;
        }
    }
    return 0;
}

/* Fails the story if a word from `first` on is no option, or repeats one. */
bool raft_story_options(struct raft_story *story, unsigned first, const char *options,
                        const char *usage)
{
    if (strncmp(options, any_words, strlen(any_words)) == 0) {
        return true;
    }

    for (unsigned i = first; i < story->words_count; i++) {
        const char *word = story->words[i];
        size_t bytes = measure_option(word, options);
        if (bytes == 0) {
            return raft_story_fail(story, "unexpected argument \"%s\"; usage: %s", word, usage);
        }

        for (unsigned k = first; k < i; k++) {
            if (strncmp(story->words[k], word, bytes) == 0 &&
                measure_option(story->words[k], options) == bytes) {
                return raft_story_fail(story, "option given twice: %.*s", (int)bytes, word);
            }
        }
    }
    return true;
}
