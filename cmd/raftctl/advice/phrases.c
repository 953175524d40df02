/* SPDX-License-Identifier: MIT */
#include "advice/phrases.h"

#include <string.h>

#include "advice/lookup.h"

enum { CAPTURES_MAX = 3, PATTERN_WORD_BYTES = 512, PHRASE_COST = 1 };

struct match {
    struct draft rest; /* the draft without the words that have matched */
    int at;            /* where the translation goes */
    int captures_count;
    char captures[CAPTURES_MAX][DRAFT_WORD_BYTES];
};

static bool read_node(const struct draft *draft, const char *word, char target[DRAFT_WORD_BYTES])
{
    if (lookup_is_number(word)) {
        return false;
    }
    if (lookup_is_target(draft, word, false)) {
        return true;
    }
    return lookup_respell_target(word, target) && lookup_is_target(draft, target, false);
}

/* Writes the word into `capture` as a translation uses it. */
static bool is_of_class(const struct draft *draft, const char *class, const char *word,
                        char capture[DRAFT_WORD_BYTES])
{
    raft_text_format(capture, DRAFT_WORD_BYTES, "%s", word);
    if (strcmp(class, "%node") == 0) {
        return read_node(draft, word, capture);
    }
    if (strcmp(class, "%cluster") == 0) {
        return lookup_is_cluster(word);
    }
    if (strcmp(class, "%recipe") == 0) {
        return lookup_is_recipe(word);
    }
    if (strcmp(class, "%command") == 0) {
        return command_find(word) != NULL;
    }
    if (strcmp(class, "%file") == 0) {
        return lookup_is_file(word);
    }
    if (strcmp(class, "%glob") == 0) {
        size_t bytes = strcspn(capture, "* ");
        capture[bytes] = '\0';
        return bytes > 0 && strcmp(word + bytes, "*") == 0;
    }
    if (strcmp(class, "%number") == 0) {
        return lookup_is_number(word);
    }
    if (strcmp(class, "%time") == 0) {
        return lookup_is_duration(word);
    }

    /* A blank would split the word in the translation. */
    return word[0] != '-' && word[0] != '\0' && strchr(word, ' ') == NULL;
}

static bool match_word(const char *wanted, const char *word, struct match *match)
{
    if (wanted[0] != '%') {
        return draft_is_listed(wanted, word);
    }
    return match->captures_count < CAPTURES_MAX &&
           is_of_class(&match->rest, wanted, word, match->captures[match->captures_count++]);
}

/* Returns the position of the first word from `at` on that is no option. */
static int skip_options(const struct draft *draft, int at)
{
    while (at < draft_end(draft) && draft->words[at][0] == '-') {
        at++;
    }
    return at;
}

/* An option and the word after it count as no argument, because that word may be its value. */
static bool has_argument(const struct draft *draft)
{
    for (int i = 0; i < draft->count; i++) {
        bool may_be_value = i > 0 && draft->words[i - 1][0] == '-';
        if (draft->words[i][0] != '-' && !may_be_value) {
            return true;
        }
    }
    return false;
}

static bool match_phrase(const struct phrase *phrase, const struct draft *draft, int start,
                         struct match *match)
{
    struct draft *rest = &match->rest;
    *rest = *draft;
    match->at = start;
    match->captures_count = 0;

    int at = start;
    for (const char *next = phrase->pattern; *next != '\0'; next += strspn(next, " ")) {
        char wanted[PATTERN_WORD_BYTES];
        size_t bytes = strcspn(next, " ");
        snprintf(wanted, sizeof wanted, "%.*s", (int)bytes, next);

        if (strcmp(wanted, ".") == 0) {
            return !has_argument(rest);
        }
        if (strcmp(wanted, "...") == 0) {
            rest->count = start;
            return true;
        }

        if (phrase->commands == NULL && next != phrase->pattern && wanted[0] != '-') {
            at = skip_options(rest, at);
        }
        if (at >= draft_end(rest) || !match_word(wanted, rest->words[at], match)) {
            return false;
        }
        draft_remove(rest, at, 1);
        next += bytes;
    }
    return true;
}

/* Writes the first `bytes` of a translation, with the captured words in place of $1 to $3. */
static void fill_in(const char *translation, size_t bytes, const struct match *match,
                    char text[DRAFT_TEXT])
{
    text[0] = '\0';
    for (size_t i = 0; i < bytes; i++) {
        if (translation[i] == '$') {
            append(text, DRAFT_TEXT, "%s", match->captures[translation[++i] - '1']);
        } else {
            append(text, DRAFT_TEXT, "%c", translation[i]);
        }
    }
}

static void offer_translations(const struct phrase *phrase, struct match *match,
                               const struct draft_sink *sink)
{
    if (strchr(phrase->translation, '|') != NULL) {
        match->rest.phrase = phrase;
    }
    if (phrase->note != NULL) {
        match->rest.note = phrase->note;
    }

    for (const char *next = phrase->translation;; next++) {
        char text[DRAFT_TEXT];
        size_t bytes = strcspn(next, "|");
        fill_in(next, bytes, match, text);
        draft_offer(sink, &match->rest, match->at, 0, text, PHRASE_COST);

        next += bytes;
        if (*next == '\0') {
            return;
        }
    }
}

static bool applies_to(const struct phrase *phrase, const struct command *command)
{
    return command != NULL &&
           (strcmp(phrase->commands, "*") == 0 || draft_is_listed(phrase->commands, command->name));
}

void phrases_translate(const struct draft *draft, const struct draft_sink *sink)
{
    const struct command *command = draft_command(draft);
    struct match match;

    for (const struct phrase *phrase = phrases; phrase < phrases + phrases_count; phrase++) {
        if (phrase->commands == NULL) {
            if (match_phrase(phrase, draft, 0, &match)) {
                offer_translations(phrase, &match, sink);
            }
            continue;
        }

        for (int at = 1; at < draft_end(draft) && applies_to(phrase, command); at++) {
            if (match_phrase(phrase, draft, at, &match)) {
                offer_translations(phrase, &match, sink);
            }
        }
    }
}
