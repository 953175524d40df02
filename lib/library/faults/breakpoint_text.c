/* SPDX-License-Identifier: MIT
 *
 * Parses the parts of a breakpoint: the point where it hits ("role=leader"), its action, its
 * message types, and its condition. A raft_break_term is one comparison of that condition, not a
 * term of Raft. Each error message names the wrong word and what is possible.
 */
#include <stdio.h>
#include <string.h>

#include "base/lookalike.h"
#include "base/text.h"
#include "faults/breakpoint.h"
#include "faults/compare.h"
#include "faults/link.h"

/* What the value of a point or field is. */
enum kind { NONE, ROLE, SUBSTATE, NUMBER, NODE };

enum { WORD_BYTES = 64, NUMBER_DIGITS_MAX = 19, TYPES_END = RAFT_BREAK_OTHER + 1 };

/* The names and kinds, by the values of their enums. */
#define X(name, text) text,
static const char *const actions[] = {RAFT_BREAK_ACTIONS(X)};
static const char *const fields[] = {RAFT_BREAK_FIELDS(X)};
static const char *const roles[] = {RAFT_ROLES(X)};
static const char *const substates[] = {RAFT_SUBSTATES(X)};
#undef X
#define X(name, number, text) [number] = text,
static const char *const types[TYPES_END] = {RAFT_MESSAGES(X) RAFT_BREAK_TYPES(X)};
#undef X
#define X(name, text, kind) text,
static const char *const points[] = {RAFT_POINTS(X)};
#undef X
#define X(name, text, kind) kind,
static const enum kind point_kinds[] = {RAFT_POINTS(X)};
#undef X

static const enum kind field_kinds[RAFT_BREAK_FIELD_COUNT] = {
    [RAFT_BREAK_FIELD_TERM] = NUMBER,       [RAFT_BREAK_FIELD_ROLE] = ROLE,
    [RAFT_BREAK_FIELD_SUBSTATE] = SUBSTATE, [RAFT_BREAK_FIELD_COMMIT] = NUMBER,
    [RAFT_BREAK_FIELD_APPLIED] = NUMBER,    [RAFT_BREAK_FIELD_LAST] = NUMBER,
    [RAFT_BREAK_FIELD_LEADER] = NODE,
};

/* Where the reason of a refusal goes. */
struct error_text {
    char *text;
    size_t bytes;
};

/* Writes the reason, and returns RAFT_INVALID. */
#define REFUSE(why, ...) raft_text_fail((why)->text, (why)->bytes, RAFT_INVALID, __VA_ARGS__)

struct word_set {
    const char *what;         /* the kind of word, for error messages */
    uint32_t end;             /* the highest value plus 1 */
    const char *const *names; /* by value; nullptr = there is no such value */
};

static const struct word_set point_words = {"point", RAFT_POINT_COUNT, points};
static const struct word_set action_words = {"action", RAFT_BREAK_ACTION_COUNT, actions};
static const struct word_set field_words = {"field", RAFT_BREAK_FIELD_COUNT, fields};
static const struct word_set role_words = {"role", RAFT_ROLE_LEADER + 1, roles};
static const struct word_set substate_words = {"substate", RAFT_SUBSTATE_COUNT, substates};
static const struct word_set type_words = {"message type", TYPES_END, types};

static enum raft_error read_value(enum kind kind, const char *word, uint64_t *value,
                                  const struct error_text *why);
static enum raft_error read_comparison(struct raft_break_term *term, const char **at,
                                       const struct error_text *why);
static enum raft_error find_word(const struct word_set *words, const char *word, uint32_t *value,
                                 const struct error_text *why);
static void scan_word(const char **at, const char *ends, char word[WORD_BYTES]);

const char *raft_point_name(enum raft_point point)
{
    return (uint32_t)point < RAFT_POINT_COUNT ? points[point] : "unknown";
}

const char *raft_break_action_name(enum raft_break_action action)
{
    return (uint32_t)action < RAFT_BREAK_ACTION_COUNT ? actions[action] : "unknown";
}

const char *raft_break_type_name(uint32_t type)
{
    return type < TYPES_END && types[type] != nullptr ? types[type] : "unknown";
}

enum raft_error raft_break_read_point(struct raft_break *breakpoint, const char *text,
                                      char *message, size_t message_bytes)
{
    const struct error_text why = {message, message_bytes};
    const char *at = text;
    char word[WORD_BYTES];
    uint32_t point = 0;
    uint64_t value = 0;

    /* The text is a point, maybe with a value: "before-send" or "role=leader". */
    scan_word(&at, "=<>! ", word);
    if (find_word(&point_words, word, &point, &why) != RAFT_OK) {
        return RAFT_INVALID;
    }

    bool has_value = *at != '\0';
    if (has_value && point_kinds[point] == NONE) {
        return REFUSE(&why, "point %s takes no value, but got \"%s\"", word, at);
    }
    if (has_value && (*at != '=' || at[1] == '\0')) {
        return REFUSE(&why, "point %s can only be followed by = and a value, not \"%s\"", word, at);
    }
    if (has_value && read_value(point_kinds[point], at + 1, &value, &why) != RAFT_OK) {
        return RAFT_INVALID;
    }

    breakpoint->point = point;
    breakpoint->value = value;
    breakpoint->has_value = has_value;
    return RAFT_OK;
}

enum raft_error raft_break_read_action(struct raft_break *breakpoint, const char *text,
                                       char *message, size_t message_bytes)
{
    const struct error_text why = {message, message_bytes};
    const char *at = text;
    char word[WORD_BYTES];
    uint32_t action = 0;
    struct raft_link link = {.quality = {0}};

    /* The text is an action, and only a delay has a value: "drop" or "delay=20ms". */
    scan_word(&at, "= ", word);
    if (find_word(&action_words, word, &action, &why) != RAFT_OK) {
        return RAFT_INVALID;
    }

    if (action != RAFT_BREAK_DELAY && *at != '\0') {
        return REFUSE(&why, "action %s takes no value, but got \"%s\"", word, at);
    }
    if (action == RAFT_BREAK_DELAY &&
        (*at != '=' || !raft_link_read(&link, RAFT_LINK_DELAY, at + 1) ||
         link.quality[RAFT_LINK_DELAY] == 0)) {
        return REFUSE(&why, "\"%s\": delay requires a duration of up to 60s, as in delay=20ms",
                      text);
    }

    breakpoint->action = action;
    breakpoint->delay_us = link.quality[RAFT_LINK_DELAY];
    return RAFT_OK;
}

enum raft_error raft_break_read_types(struct raft_break *breakpoint, const char *text,
                                      char *message, size_t message_bytes)
{
    const struct error_text why = {message, message_bytes};
    const char *at = text;
    uint64_t mask = 0;

    /* The text is a list such as "append, vote". */
    do {
        char word[WORD_BYTES];
        uint32_t type = 0;
        at += strspn(at, " ");
        scan_word(&at, ", ", word);
        if (find_word(&type_words, word, &type, &why) != RAFT_OK) {
            return RAFT_INVALID;
        }
        mask |= UINT64_C(1) << type;
        at += strspn(at, " ");
    } while (*at++ == ',');

    if (at[-1] != '\0') { /* the character that ended the list */
        return REFUSE(&why, "message types are separated by commas, as in append,vote");
    }

    breakpoint->types = mask;
    return RAFT_OK;
}

enum raft_error raft_break_read_terms(struct raft_break *breakpoint, const char *text,
                                      char *message, size_t message_bytes)
{
    const struct error_text why = {message, message_bytes};
    struct raft_break_term terms[RAFT_BREAK_TERMS_MAX] = {{0}};
    const char *at = text;
    uint32_t count = 0;

    /* The text is a condition such as "term>3 & role=leader". */
    do {
        if (count == RAFT_BREAK_TERMS_MAX) {
            return REFUSE(&why, "a condition can have at most %d parts", RAFT_BREAK_TERMS_MAX);
        }
        if (read_comparison(&terms[count++], &at, &why) != RAFT_OK) {
            return RAFT_INVALID;
        }
        if (at[0] == '&' && at[1] == '&') {
            at++; /* && is the same as &. */
        }
    } while (*at++ == '&');

    if (at[-1] != '\0') {
        return REFUSE(&why, "the parts of a condition are joined with &, not \"%s\"", at - 1);
    }

    memcpy(breakpoint->terms, terms, sizeof terms);
    breakpoint->terms_count = count;
    return RAFT_OK;
}

/* Reads "term > 3" and the blanks around it. */
static enum raft_error read_comparison(struct raft_break_term *term, const char **at,
                                       const struct error_text *why)
{
    char word[WORD_BYTES];
    char value[WORD_BYTES];

    *at += strspn(*at, " ");
    scan_word(at, "=<>!&| ", word);
    if (find_word(&field_words, word, &term->field, why) != RAFT_OK) {
        return RAFT_INVALID;
    }

    *at += strspn(*at, " ");
    enum raft_break_test test = RAFT_BREAK_EQUAL;
    enum kind kind = field_kinds[term->field];
    size_t bytes = raft_compare_read(*at, &test);
    if (bytes == 0) {
        return REFUSE(why, "%s needs a comparison: = != < <= > >=, as in term>3", word);
    }

    if (kind != NUMBER && test != RAFT_BREAK_EQUAL && test != RAFT_BREAK_DIFFERENT) {
        return REFUSE(why, "%s can only be compared with = or !=, not %.*s", word, (int)bytes, *at);
    }

    term->test = test;
    *at += bytes;

    *at += strspn(*at, " ");
    scan_word(at, "&| ", value);
    *at += strspn(*at, " ");
    return read_value(kind, value, &term->value, why);
}

static enum raft_error read_value(enum kind kind, const char *word, uint64_t *value,
                                  const struct error_text *why)
{
    uint32_t found = 0;
    switch (kind) {
    case ROLE:
    case SUBSTATE:
        if (find_word(kind == ROLE ? &role_words : &substate_words, word, &found, why) != RAFT_OK) {
            return RAFT_INVALID;
        }
        *value = found;
        return RAFT_OK;
    case NODE:
        *value = raft_text_node(word);
        return *value != 0 || strcmp(word, "none") == 0
                   ? RAFT_OK
                   : REFUSE(why, "\"%s\" is not a node: expected a name such as n1, or none", word);
    case NUMBER:
        return strlen(word) <= NUMBER_DIGITS_MAX && raft_text_number(word, value)
                   ? RAFT_OK
                   : REFUSE(why, "\"%s\" is not a whole number of at most 19 digits", word);
    case NONE:
        break;
    }
    return RAFT_INVALID;
}

/* -- words --------------------------------------------------------------------------------------*/

/* Moves *at to one of `ends` and copies the text before it. A truncated word matches no name. */
static void scan_word(const char **at, const char *ends, char word[WORD_BYTES])
{
    size_t bytes = strcspn(*at, ends);
    (void)snprintf(word, WORD_BYTES, "%.*s", (int)(bytes < WORD_BYTES ? bytes : WORD_BYTES), *at);
    *at += bytes;
}

/* Names the word that was most likely meant, or all that are possible. */
static enum raft_error refuse_word(const struct word_set *words, const char *word,
                                   const struct error_text *why)
{
    char all[320] = "";
    const char *nearest = nullptr;
    const char *lookalike = raft_text_find_lookalike(word); /* a character that only looks ASCII */
    size_t distance_limit = strlen(word) > 3 ? 3 : 2;       /* A suggestion must be nearer. */

    for (uint32_t value = 0; value < words->end; value++) {
        const char *name = words->names[value];
        size_t distance = name != nullptr ? raft_text_mistakes(word, name) : distance_limit;
        if (distance < distance_limit) {
            distance_limit = distance;
            nearest = name;
        }
        if (name != nullptr) {
            raft_text_join(all, sizeof all, ", ", "%s", name);
        }
    }

    if (lookalike != nullptr) {
        return REFUSE(why, "unknown %s \"%s\": %s", words->what, word, lookalike);
    }
    if (nearest != nullptr) {
        return REFUSE(why, "unknown %s \"%s\"; did you mean %s?", words->what, word, nearest);
    }
    if (word[0] == '\0') {
        return REFUSE(why, "the %s is missing; expected one of %s", words->what, all);
    }
    return REFUSE(why, "unknown %s \"%s\"; expected one of %s", words->what, word, all);
}

static enum raft_error find_word(const struct word_set *words, const char *word, uint32_t *value,
                                 const struct error_text *why)
{
    for (uint32_t i = 0; i < words->end; i++) {
        const char *name = words->names[i];
        if (name != nullptr && strcmp(name, word) == 0) {
            *value = i;
            return RAFT_OK;
        }
    }
    return refuse_word(words, word, why);
}
