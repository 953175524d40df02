/* SPDX-License-Identifier: MIT */
/* Finds the words in a rule, and replaces those of a client. */
#include "spec/recipe_rules.h"

#include <stdlib.h>
#include <string.h>

#include "base/buffer.h"
#include "base/text.h"
#include "serializer/base64.h"
#include "spec/recipe_placeholders.h"

/* A client's words have these indexes. The bit of a word is 1 << index % TEXTS. */
enum { TEXTS = RAFT_CLIENT_TEXTS, WORDS = 2 * TEXTS };

/* Returns the position after the escape sequence at `at`. */
static const char *skip_escape(const char *at)
{
    if (at[1] == 'Q') {
        const char *end = strstr(at, "\\E");
        return end != nullptr ? end + 2 : at + strlen(at);
    }
    if (at[1] == 0) {
        return at + 1;
    }

    bool takes_braces = strchr("gkopxNP", at[1]) != nullptr && at[2] == '{';
    return takes_braces ? at + 3 : at + 2;
}

/* Returns the next brace that may begin a word; nullptr = none. */
static const char *find_brace(const char *at)
{
    while ((at = strpbrk(at, "\\{")) != nullptr && *at == '\\') {
        at = skip_escape(at);
    }
    return at;
}

/* Returns the index of the client's word at `at`, or WORDS. */
static size_t read_client_word(const char *at)
{
    const struct raft_placeholder found = raft_recipe_placeholder_read(at, at);
    return found.kind == RAFT_WORD_OF_CLIENT ? found.word - RAFT_WORD_KEY : WORDS;
}

static bool is_allowed(const char *at, unsigned allowed)
{
    size_t index = read_client_word(at);
    if (index < WORDS) {
        return (allowed >> index % TEXTS & 1) != 0;
    }

    enum raft_word_kind kind = raft_recipe_placeholder_read(at, at).kind;
    if (kind == RAFT_WORD_OF_SETUP || kind == RAFT_WORD_OF_NODE || kind == RAFT_WORD_OF_CLUSTER) {
        return (allowed & RAFT_RECIPE_RULE_NODE) != 0;
    }

    /* {member.id} is a word in the steps for members, and text in all others. */
    return kind == RAFT_WORD_IS_TEXT || kind == RAFT_WORD_OF_MEMBER;
}

const char *raft_recipe_find_stray_word(const char *rule, unsigned allowed)
{
    const char *at = find_brace(rule);
    while (at != nullptr && is_allowed(at, allowed)) {
        at = find_brace(at + 1);
    }
    return at;
}

static void add_escaped(struct raft_buffer *rule, const struct raft_recipe_words *words,
                        size_t index)
{
    const struct raft_span texts[TEXTS] = {words->key, words->value, words->old};
    struct raft_span text = texts[index % TEXTS];
    char *encoded = index >= TEXTS ? raft_base64_text(text) : nullptr;
    if (encoded != nullptr) {
        text = (struct raft_span){encoded, strlen(encoded)};
    }

    for (size_t i = 0; i < text.bytes; i++) {
        char escape[sizeof "\\xff"];
        raft_text_format(escape, sizeof escape, "\\x%02x", ((const uint8_t *)text.data)[i]);
        raft_buffer_add(rule, escape, strlen(escape));
    }
    free(encoded);
}

/* Appends the rule with each word of a client replaced, or with a letter in its place if `words` is
 * nullptr. Returns whether it has such a word. */
static bool replace_words(struct raft_buffer *result, const char *rule,
                          const struct raft_recipe_words *words, bool is_path)
{
    const char *rest = rule;
    for (const char *at = find_brace(rule); at != nullptr; at = find_brace(at + 1)) {
        size_t index = read_client_word(at);
        if (index == WORDS) {
            continue;
        }

        raft_buffer_add(result, rest, (size_t)(at - rest));
        rest = at + raft_recipe_placeholder_read(at, at).bytes;

        if (words == nullptr) {
            raft_buffer_add(result, "x", 1);
        } else if (is_path) {
            add_escaped(result, words, index);
        } else { /* With the group, a quantifier applies to the whole text. */
            raft_buffer_add(result, "(?:", strlen("(?:"));
            add_escaped(result, words, index);
            raft_buffer_add(result, ")", 1);
        }
    }

    raft_buffer_add(result, rest, strlen(rest));
    return rest != rule;
}

char *raft_recipe_fill_rule(const struct raft_recipe_words *words, const char *rule, bool *is_path)
{
    struct raft_buffer outline = {0};
    bool has_word = replace_words(&outline, rule, nullptr, false);
    *is_path = raft_recipe_is_path(outline.data);
    free(outline.data);

    struct raft_buffer filled = {0};
    if (has_word) {
        (void)replace_words(&filled, rule, words, *is_path); /* The result is known. */
    }
    return filled.data;
}
