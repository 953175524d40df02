/* SPDX-License-Identifier: MIT */
#include "advice/phrases.h"

#include <string.h>

#include "advice/lookup.h"

enum { CAPTURES_MAX = 3, PHRASE_COST = 1 };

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
    if (lookup_is_target(draft, word)) {
        return true;
    }
    return lookup_respell_target(word, target) && lookup_is_target(draft, target);
}

/* In "remove membr" or "delete n9", the user has not named a key. */
static bool is_key(const struct draft *draft, const char *word)
{
    char other[DRAFT_WORD_BYTES];
    if (raft_text_node(word) != 0 || lookup_is_target(draft, word) ||
        lookup_respell_target(word, other)) {
        return false;
    }
    if (lookup_is_cluster(word) || lookup_is_file(word) || strchr(word, '*') != nullptr) {
        return false;
    }

    /* A short key is one mistake away from some noun by chance. */
    size_t mistakes_max = strlen(word) > 3 ? 1 : 0;
    for (uint32_t i = 0; i < commands_count; i++) {
        if (raft_text_mistakes(word, commands[i]->name) <= mistakes_max) {
            return false;
        }
    }
    for (const char *nouns = phrase_nouns; draft_next_listed(&nouns, other);) {
        if (raft_text_mistakes(word, other) <= mistakes_max) {
            return false;
        }
    }
    return true;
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
        return command_find(word) != nullptr;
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
    if (strcmp(class, "%count") == 0) {
        raft_text_format(capture, DRAFT_WORD_BYTES, "%s", word + strspn(word, "-"));
        return word[0] == '-' && lookup_is_number(word + 1);
    }
    if (strcmp(class, "%key") == 0 && !is_key(draft, word)) {
        return false;
    }
    if (strcmp(class, "%time") == 0) {
        return lookup_is_duration(word);
    }

    /* A blank would split the word in the translation. */
    return word[0] != '-' && word[0] != '\0' && strchr(word, ' ') == nullptr;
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
    /* Most rows fail at their first word, which spares the copy of the draft. */
    if (phrase->pattern[0] != '%' && strstr(phrase->pattern, draft->words[start]) == nullptr) {
        return false;
    }

    struct draft *rest = &match->rest;
    *rest = *draft;
    match->at = start;
    match->captures_count = 0;

    int at = start;
    for (const char *next = phrase->pattern; *next != '\0'; next += strspn(next, " ")) {
        char wanted[PHRASE_LIST_BYTES];
        size_t bytes = strcspn(next, " ");
        snprintf(wanted, sizeof wanted, "%.*s", (int)bytes, next);

        if (strcmp(wanted, ".") == 0) {
            return !has_argument(rest);
        }
        if (strcmp(wanted, "...") == 0) {
            rest->count = match->at = 0;
            return true;
        }

        bool is_option = wanted[0] == '-' || strcmp(wanted, "%count") == 0;
        if (phrase->commands == nullptr && next != phrase->pattern && !is_option) {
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
    if (strchr(phrase->translation, '|') != nullptr) {
        match->rest.choice = phrase;
    }
    draft_add_note(&match->rest, phrase->note);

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
    return command != nullptr &&
           (strcmp(phrase->commands, "*") == 0 || draft_is_listed(phrase->commands, command->name));
}

void phrases_translate(const struct draft *draft, const struct draft_sink *sink)
{
    const struct command *command = draft_command(draft);
    struct match match;

    for (const struct phrase *phrase = phrases; phrase < phrases + phrases_count; phrase++) {
        /* At the start of a line, "down" is the command and not the target. */
        if (phrase->commands == nullptr && command != nullptr &&
            raft_text_starts_with(phrase->pattern, "%node")) {
            continue;
        }

        if (phrase->commands == nullptr) {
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

void phrase_first_words(const struct phrase *phrase, char list[PHRASE_LIST_BYTES])
{
    bool has_words = phrase->commands == nullptr && phrase->pattern[0] != '%';
    int bytes = has_words ? (int)strcspn(phrase->pattern, " ") : 0;
    snprintf(list, PHRASE_LIST_BYTES, "%.*s", bytes, phrase->pattern);
}

const char *phrases_synonym(const char *word)
{
    static char text[DRAFT_TEXT];
    for (const struct phrase *phrase = phrases; phrase < phrases + phrases_count; phrase++) {
        char list[PHRASE_LIST_BYTES];
        phrase_first_words(phrase, list);
        bool is_alone =
            strspn(phrase->pattern + strlen(list), " .") == strlen(phrase->pattern + strlen(list));
        bool is_exact = phrase->note == nullptr && phrase->translation[0] != '\0';
        if (is_alone && is_exact && draft_is_listed(list, word)) {
            const char *other = strstr(phrase->translation, " | ");
            size_t bytes = other != nullptr ? (size_t)(other - phrase->translation)
                                            : strlen(phrase->translation);
            snprintf(text, sizeof text, "%.*s", (int)bytes, phrase->translation);
            return text;
        }
    }
    return nullptr;
}
