/* SPDX-License-Identifier: MIT */
/* Splits a line into words, with the quotes and variables of a shell. The add_*() functions consume
 * a part of the line and add it to the present word. They return false after writing a message. */
#include "base/words.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/lookalike.h"

struct splitting {
    const char *at; /* the rest of the line */
    const struct raft_words_rules *rules;
    char *word; /* the present one */
    size_t used;
    size_t room;
    char *message;
    size_t message_bytes;
};

static bool add_word(struct splitting *splitting, bool is_rest);
static bool add_piece(struct splitting *splitting);
static bool add_plain(struct splitting *splitting);
static bool add_quoted(struct splitting *splitting);
static bool add_escaped(struct splitting *splitting);
static bool add_variable(struct splitting *splitting);
static void add_bytes(struct splitting *splitting, const char *bytes, size_t count);
static bool is_blank(char c);
static bool is_letter(char c);

bool raft_words_split(const char *line, const struct raft_words_rules *rules,
                      struct raft_words *words, char *message, size_t message_bytes)
{
    struct splitting splitting = {
        .at = line, .rules = rules, .message = message, .message_bytes = message_bytes};
    words->count = 0;

    for (;;) {
        /* Skips blanks, and a backslash that continues the line. YAML has made a blank of the line
         * end after it (is_folded). */
        while (is_blank(*splitting.at) || strncmp(splitting.at, "\\\n", 2) == 0 ||
               (rules->is_folded && strncmp(splitting.at, "\\ ", 2) == 0)) {
            splitting.at++;
        }

        if (*splitting.at == 0 || (*splitting.at == '#' && rules->has_comments)) {
            return true;
        }

        if (words->count == RAFT_WORDS_MAX) {
            snprintf(message, message_bytes, "more than %d words", RAFT_WORDS_MAX);
            return false;
        }

        const char *special =
            rules->value != nullptr ? "'\"\\$" : "'\"\\"; /* $ if it has variables */
        words->is_quoted[words->count] = strchr(special, *splitting.at) != nullptr;

        bool is_rest = words->count + 1 == rules->words_max;
        bool is_good = add_word(&splitting, is_rest);
        words->words[words->count++] = splitting.word;
        if (!is_good) {
            return false;
        }
    }
}

void raft_words_finish(struct raft_words *words)
{
    for (size_t i = 0; i < words->count; i++) {
        free(words->words[i]);
    }
    words->count = 0;
}

/* Reads one word into splitting->word. is_rest: it is the last one, so blanks do not end it. */
static bool add_word(struct splitting *splitting, bool is_rest)
{
    bool is_good = true;
    splitting->word = nullptr;
    splitting->used = splitting->room = 0;
    add_bytes(splitting, "", 0); /* Allocates an empty string. */

    while (is_good && *splitting->at != 0 && (is_rest || !is_blank(*splitting->at))) {
        is_good = add_piece(splitting);
    }
    return is_good;
}

static bool add_piece(struct splitting *splitting)
{
    switch (*splitting->at) {
    case '\'':
    case '"':
        return add_quoted(splitting);
    case '\\':
        return add_escaped(splitting);
    case '$':
        return add_variable(splitting);
    default:
        return add_plain(splitting);
    }
}

/* Adds one byte. Refuses a character that only looks like an ASCII one, such as a curly quote. */
static bool add_plain(struct splitting *splitting)
{
    const char *lookalike = raft_text_lookalike(splitting->at);
    if (lookalike != nullptr) {
        snprintf(splitting->message, splitting->message_bytes,
                 "%s; put the word in plain quotes if you mean that character", lookalike);
        return false;
    }

    add_bytes(splitting, splitting->at++, 1);
    return true;
}

static bool add_quoted(struct splitting *splitting)
{
    char quote = *splitting->at++;
    while (*splitting->at != quote) {
        bool is_good = true;
        if (*splitting->at == 0) {
            snprintf(splitting->message, splitting->message_bytes, "the quote %c is not closed",
                     quote);
            return false;
        }

        if (quote == '"' && *splitting->at == '\\') {
            is_good = add_escaped(splitting);
        } else if (quote == '"' && *splitting->at == '$') {
            is_good = add_variable(splitting);
        } else {
            add_bytes(splitting, splitting->at++, 1);
        }
        if (!is_good) {
            return false;
        }
    }

    splitting->at++;
    return true;
}

static bool add_escaped(struct splitting *splitting)
{
    if (splitting->at[1] == 0) {
        snprintf(splitting->message, splitting->message_bytes, "the line ends after a \\");
        return false;
    }

    add_bytes(splitting, splitting->at + 1, 1);
    splitting->at += 2;
    return true;
}

/* Adds the value of $NAME or ${NAME}; a $ before anything else is an ordinary character. */
static bool add_variable(struct splitting *splitting)
{
    bool has_brace = splitting->at[1] == '{';
    const char *start = splitting->at + (has_brace ? 2 : 1);
    const char *end = start;
    while (is_letter(*end) || (end > start && *end >= '0' && *end <= '9')) {
        end++;
    }

    if (splitting->rules->value == nullptr || (end == start && !has_brace)) {
        add_bytes(splitting, "$", 1);
        splitting->at++;
        return true;
    }

    char name[RAFT_WORDS_NAME_BYTES];
    snprintf(name, sizeof name, "%.*s", (int)(end - start), start);
    const char *value = splitting->rules->value(splitting->rules->context, name);
    if ((has_brace && *end != '}') || end == start) {
        snprintf(splitting->message, splitting->message_bytes, "${ needs a name: ${NAME}");
        return false;
    }

    if (value == nullptr) {
        snprintf(
            splitting->message, splitting->message_bytes,
            "$%s is not set: add let %s = COMMAND above this line, or write '$' for a literal $",
            name, name);
        return false;
    }

    add_bytes(splitting, value, strlen(value));
    splitting->at = end + (has_brace ? 1 : 0);
    return true;
}

static void add_bytes(struct splitting *splitting, const char *bytes, size_t count)
{
    splitting->word = raft_array_reserve(splitting->word, &splitting->room,
                                         splitting->used + count + 1, sizeof *splitting->word);
    memcpy(splitting->word + splitting->used, bytes, count);
    splitting->used += count;
    splitting->word[splitting->used] = 0;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\n';
}

static bool is_letter(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}
