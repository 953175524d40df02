/* SPDX-License-Identifier: MIT
 *
 * Parses the words of a condition (condition.h) into a list of terms (condition_term.h). An
 * argument may hold several words. A parse_*() function returns false after it has written an error
 * message. An extension lets the caller add kinds of terms.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/text.h"
#include "view/condition_term.h"
#include "view/target.h"

enum { WORD_BYTES = RAFT_CONDITION_TEXT - 16 }; /* The text of a term also has its name. */

/* What follows the name of a term. */
enum follows {
    NOTHING,
    COMPARISON,
    DURATION_COMPARISON,
    NODE_COMPARISON,
    NODE,
    NODE_OR_NOTHING,
    NODE_VALUE,
    NODE_NUMBER,
    BREAKPOINT,
    TEXT,
    REGEX
};

static const struct {
    const char *name;
    enum follows follows;
} kinds[RAFT_CONDITION_KINDS] = {
#define X(kind, text, follows) [RAFT_CONDITION_##kind] = {text, follows},
    RAFT_CONDITION_TERMS(X)
#undef X
};

/* The position of the parser: an argument and a place in it. */
struct parser {
    int argc;
    const char *const *argv;
    int argument;
    const char *at;
    raft_condition_extension *extension; /* nullptr = none */
    struct raft_condition *condition;
    char *message;
    size_t message_bytes;
};

static bool parse_terms(struct parser *parser);

enum raft_error raft_condition_parse(int argc, const char *const *argv, uint64_t after,
                                     struct raft_condition **condition, char *message,
                                     size_t message_bytes)
{
    enum raft_error error =
        raft_condition_parse_with(nullptr, argc, argv, condition, message, message_bytes);
    if (error == RAFT_OK) {
        (*condition)->after = after;
    }
    return error;
}

enum raft_error raft_condition_parse_with(raft_condition_extension *extension, int argc,
                                          const char *const *argv,
                                          struct raft_condition **condition, char *message,
                                          size_t message_bytes)
{
    *condition = raft_calloc(1, sizeof **condition);
    (*condition)->deadline = UINT64_MAX;
    struct parser parser = {.argc = argc,
                            .argv = argv,
                            .at = argc > 0 ? argv[0] : nullptr,
                            .extension = extension,
                            .condition = *condition,
                            .message = message,
                            .message_bytes = message_bytes};

    if (!parse_terms(&parser)) {
        raft_condition_free(condition);
        return RAFT_INVALID;
    }
    return RAFT_OK;
}

void raft_condition_free(struct raft_condition **condition)
{
    if (*condition == nullptr) {
        return;
    }

    for (uint32_t i = 0; i < (*condition)->terms_count; i++) {
        if ((*condition)->terms[i].has_regex) {
            regfree(&(*condition)->terms[i].regex);
        }
    }

    free(*condition);
    *condition = nullptr;
}

static bool refuse(struct parser *parser, const char *what, const char *word)
{
    snprintf(parser->message, parser->message_bytes, "%s%s%s%s", what, word[0] ? " \"" : "", word,
             word[0] ? "\"" : "");
    return false;
}

static bool is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\n';
}

/* Moves to the next word; false at the end. */
static bool next_word(struct parser *parser)
{
    while (parser->argument < parser->argc) {
        parser->at += strspn(parser->at, " \t\n");
        if (*parser->at != 0) {
            return true;
        }
        parser->argument++;
        parser->at = parser->argument < parser->argc ? parser->argv[parser->argument] : nullptr;
    }
    return false;
}

/* Skips `&` or `|`, which may be doubled. */
static bool skip_symbol(struct parser *parser, char symbol)
{
    if (*parser->at != symbol) {
        return false;
    }
    parser->at += parser->at[1] == symbol ? 2 : 1;
    return true;
}

static size_t word_bytes(const char *at)
{
    return strcspn(at, " \t\n&|");
}

/* Copies the word at the position, and moves past it. False: there is none, or it is too long. */
static bool read_word(struct parser *parser, char *word, size_t bytes)
{
    size_t n = word_bytes(parser->at);
    if (n == 0 || n >= bytes) {
        return false;
    }

    memcpy(word, parser->at, n);
    word[n] = 0;
    parser->at += n;
    return true;
}

/* Appends the rest of a comparison that is written with spaces, as in "outage < 2s". */
static void complete_comparison(struct parser *parser, char *word, size_t bytes)
{
    struct parser ahead = *parser;
    while (next_word(&ahead)) {
        size_t used = strlen(word);
        bool lacks_value = strchr("=<>+", word[used - 1]) != nullptr;
        bool is_operator = strchr("=<>+", *ahead.at) != nullptr || strncmp(ahead.at, "!=", 2) == 0;

        /* In `leader=$unset healthy`, the next argument is not the missing value. */
        bool is_value = lacks_value && ahead.argument == parser->argument;
        if (!is_value && !is_operator) {
            return;
        }

        if (!read_word(&ahead, word + used, bytes - used)) {
            return;
        }
        *parser = ahead;
    }
}

static bool skip_not(struct parser *parser)
{
    if (strncmp(parser->at, "not", 3) == 0 && word_bytes(parser->at) == 3) {
        parser->at += 3;
        return true;
    }
    return false;
}

static bool find_kind(const char *word, size_t bytes, enum raft_condition_kind *kind)
{
    for (size_t i = 0; i < RAFT_CONDITION_KINDS; i++) {
        if (strlen(kinds[i].name) == bytes && strncmp(kinds[i].name, word, bytes) == 0) {
            *kind = (enum raft_condition_kind)i;
            return true;
        }
    }
    return false;
}

/* term>=7, commit+3: the rest of the word after the name. */
static bool parse_number(struct parser *parser, struct raft_condition_term *term, const char *rest)
{
    term->is_relative = term->kind == RAFT_CONDITION_COMMIT && rest[0] == '+';
    term->test = RAFT_BREAK_LEAST; /* >=, the test of commit+3 */
    size_t bytes = term->is_relative ? 1 : raft_compare_read(rest, &term->test);
    if (bytes == 0) {
        return refuse(parser, "expected a comparison such as >=7 in", term->text);
    }

    rest += bytes;
    bool is_huge = rest[0] != 0 && rest[strspn(rest, "0123456789")] == 0;
    return raft_text_number(rest, &term->number) ||
           refuse(parser, is_huge ? "the number is too large:" : "invalid number in", term->text);
}

/* outage<2s: the rest of the word after the name. */
static bool parse_duration(struct parser *parser, struct raft_condition_term *term,
                           const char *rest)
{
    /* A shell takes an unquoted < or > for a redirection. */
    size_t bytes = raft_compare_read(rest, &term->test);
    if (bytes == 0) {
        return refuse(parser, "expected a quoted comparison such as 'outage<2s' in", term->text);
    }

    if (term->kind == RAFT_CONDITION_OVERLAP && strcmp(rest + bytes, "0") == 0) {
        term->number = 0;
        return true;
    }

    return raft_duration_read(rest + bytes, 0, &term->number) ||
           refuse(parser, "expected a duration with a unit, such as 2s or 1500ms, in", term->text);
}

/* leader, leader=n3, leader!=n3; also with a node's name. */
static bool parse_leader(struct parser *parser, struct raft_condition_term *term, const char *rest)
{
    if (*rest == 0) {
        return true;
    }

    size_t bytes = raft_compare_read(rest, &term->test);
    rest += bytes;
    if (bytes == 0 || (term->test != RAFT_BREAK_EQUAL && term->test != RAFT_BREAK_DIFFERENT) ||
        (!raft_spec_is_node_name(rest) && raft_text_node(rest) == 0)) {
        return refuse(parser, "invalid node in", term->text);
    }

    term->id = raft_text_node(rest);
    if (term->id == 0) {
        raft_text_append(term->target, sizeof term->target, "%s", rest);
    }
    return true;
}

static bool check_target(struct parser *parser, const char *target)
{
    static const char *const random_words[] = {",follower,", ",minority,", ",majority,",
                                               "!follower,", "!minority,", "!majority,"};

    /* With a comma at both ends, each item of a target such as "n1,follower" is found as a whole
     * word. */
    char items[RAFT_CONDITION_TEXT] = "";
    raft_text_append(items, sizeof items, ",%s,", target);
    for (size_t i = 0; i < sizeof random_words / sizeof random_words[0]; i++) {
        if (strstr(items, random_words[i]) != nullptr) {
            return refuse(parser, "a condition cannot use a random target:", target);
        }
    }

    return raft_target_is_well_formed(target, nullptr) || refuse(parser, "not a node:", target);
}

/* Reads the name of a role or a substate. */
static bool parse_state(struct parser *parser, struct raft_condition_term *term, const char *value)
{
    bool is_role = term->kind == RAFT_CONDITION_STATE;
    for (uint32_t i = 0; i < (is_role ? RAFT_ROLE_LEADER + 1 : RAFT_SUBSTATE_COUNT); i++) {
        const char *name =
            is_role ? raft_role_name((enum raft_role)i) : raft_substate_name((enum raft_substate)i);
        if (strcmp(name, value) == 0) {
            term->number = i;
            return true;
        }
    }
    return refuse(parser,
                  is_role ? "unknown state (expected follower, candidate or leader):"
                          : "unknown substate:",
                  value);
}

static bool parse_node(struct parser *parser, struct raft_condition_term *term)
{
    char word[WORD_BYTES];
    if (!next_word(parser) || !read_word(parser, word, sizeof word)) {
        bool is_long = parser->at != nullptr && word_bytes(parser->at) > 0;
        return refuse(parser,
                      is_long ? "too many nodes (write a range like n1-n9):"
                              : "expected a node after",
                      term->text);
    }

    complete_comparison(parser, word, sizeof word);
    raft_text_append(term->text, sizeof term->text, " %s", word);

    /* The word is "n2=follower" for state and substate, and "n2>=7" for last. */
    if (kinds[term->kind].follows == NODE_VALUE) {
        char *value = strchr(word, '=');
        if (value == nullptr) {
            return refuse(parser, "needs NODE=NAME:", term->text);
        }
        *value++ = 0;
        if (!parse_state(parser, term, value)) {
            return false;
        }
    }

    if (kinds[term->kind].follows == NODE_NUMBER) {
        size_t name = strcspn(word, "=<>+"); /* A "!" ends the target only in "!=". */
        if (name > 0 && word[name - 1] == '!') {
            name--;
        }
        if (!parse_number(parser, term, word + name)) {
            return false;
        }
        word[name] = 0;
    }

    snprintf(term->target, sizeof term->target, "%s", word);
    return check_target(parser, word);
}

/* Returns the number of arguments of a term of the extension that begins here; 0 = none does. */
static int measure_extension(const struct parser *parser)
{
    bool begins = parser->extension != nullptr && parser->at == parser->argv[parser->argument];
    return begins
               ? parser->extension(parser->argc - parser->argument, parser->argv + parser->argument)
               : 0;
}

/* Is the next word a node, not another term? Without an extension, `leader` is a node here. */
static bool is_node_next(const struct parser *parser)
{
    struct parser ahead = *parser; /* next_word() moves it */
    char word[RAFT_CONDITION_TEXT];
    enum raft_condition_kind kind;
    if (!next_word(&ahead) || *ahead.at == '&' || *ahead.at == '|' ||
        measure_extension(&ahead) > 0 || skip_not(&ahead) ||
        !read_word(&ahead, word, sizeof word)) {
        return false;
    }

    complete_comparison(&ahead, word, sizeof word);

    /* Without a comparison, these are names that a node may have. */
    if (strcmp(word, "outage") == 0 || strcmp(word, "overlap") == 0 ||
        strcmp(word, "failovers") == 0 || strcmp(word, "version") == 0) {
        return true;
    }

    return !find_kind(word, strcspn(word, "=!<>+"), &kind) ||
           (parser->extension == nullptr && strcmp(word, "leader") == 0);
}

/* break, break=b1 */
static bool parse_break(struct parser *parser, struct raft_condition_term *term, const char *rest)
{
    bool has_id = rest[0] == '=' &&
                  raft_text_number(rest + (rest[1] == 'b' ? 2 : 1), &term->number) &&
                  term->number != 0;
    return *rest == 0 || has_id ||
           refuse(parser, "expected a breakpoint such as break=b1 in", term->text);
}

/* A regex that begins an argument takes all of it; within an argument it ends at " & " or " | ". */
static bool parse_regex(struct parser *parser, struct raft_condition_term *term)
{
    int argument = parser->argument;
    char regex[WORD_BYTES];
    if (!next_word(parser)) {
        return refuse(parser, "expected a regular expression after", term->text);
    }

    const char *end = parser->at + strlen(parser->at);
    for (const char *at = parser->at; parser->argument == argument && *at != 0; at++) {
        if (is_space(at[0]) && (at[1] == '&' || at[1] == '|') && is_space(at[2])) {
            end = at;
            break;
        }
    }

    size_t bytes = (size_t)(end - parser->at);
    if (bytes >= sizeof regex) {
        return refuse(parser, "the regular expression is too long after", term->text);
    }
    memcpy(regex, parser->at, bytes);
    regex[bytes] = 0;
    parser->at = end;
    raft_text_append(term->text, sizeof term->text, " %s", regex);

    int error = regcomp(&term->regex, regex, REG_EXTENDED | REG_NOSUB);
    if (error != 0) {
        char why[80];
        regerror(error, &term->regex, why, sizeof why);
        snprintf(parser->message, parser->message_bytes, "invalid regular expression \"%s\": %s",
                 regex, why);
        return false;
    }
    term->has_regex = true;
    return true;
}

static bool parse_term(struct parser *parser, struct raft_condition_term *term)
{
    int count = abs(measure_extension(parser)); /* It is negative for an incomplete term. */
    if (count > 0) {
        term->kind = RAFT_CONDITION_EXTENSION;
        term->first = parser->argument;
        term->end = term->first + count;
        parser->argument = term->end - 1;
        parser->at = strchr(parser->argv[parser->argument], 0);
        return true;
    }

    if (!read_word(parser, term->text, sizeof term->text)) {
        return refuse(parser, "a condition is missing before", parser->at);
    }

    size_t bytes = strcspn(term->text, "=!<>+");
    if (!find_kind(term->text, bytes, &term->kind)) {
        return refuse(parser, "unknown condition:", term->text);
    }

    /* A regular expression may begin with any character. */
    if (kinds[term->kind].follows != REGEX) {
        complete_comparison(parser, term->text, sizeof term->text);
    }

    const char *rest = term->text + bytes;
    switch (kinds[term->kind].follows) {
    case COMPARISON:
        return parse_number(parser, term, rest);
    case DURATION_COMPARISON:
        return parse_duration(parser, term, rest);
    case NODE_COMPARISON:
        return parse_leader(parser, term, rest);
    case NOTHING:
        return *rest == 0 || refuse(parser, "this condition takes no value:", term->text);
    case TEXT:
        return (rest[0] == '=' && rest[1] != 0 && rest[1] != '=') ||
               refuse(parser, "expected a value such as version=3.5.30 in", term->text);
    case BREAKPOINT:
        return parse_break(parser, term, rest);
    case NODE_OR_NOTHING:
    case NODE:
    case NODE_VALUE:
    case NODE_NUMBER:
        if (*rest != 0) {
            return refuse(parser, "expected a space before the node in", term->text);
        }
        return (term->kind == RAFT_CONDITION_FROZEN && !is_node_next(parser)) ||
               parse_node(parser, term);
    case REGEX:
        return *rest == 0 || strcmp(rest, "=") == 0
                   ? parse_regex(parser, term)
                   : refuse(parser, "expected a space before the regular expression in",
                            term->text);
    }
    return false;
}

static bool parse_terms(struct parser *parser)
{
    struct raft_condition *condition = parser->condition;
    bool expects_term = true;
    bool negated = false;
    enum raft_condition_join join = RAFT_CONDITION_CLAUSE; /* no & or | before the term */

    while (next_word(parser)) {
        bool is_and = skip_symbol(parser, '&');
        if (is_and || skip_symbol(parser, '|')) {
            if (expects_term) {
                return refuse(parser, "a condition is missing before", is_and ? "&" : "|");
            }
            join = is_and ? RAFT_CONDITION_AND : RAFT_CONDITION_OR;
            expects_term = true;
            continue;
        }

        if (skip_not(parser)) {
            negated = !negated;
            expects_term = true;
            continue;
        }

        if (condition->terms_count == (parser->extension != nullptr ? RAFT_CONDITION_EXTENDED_MAX
                                                                    : RAFT_CONDITION_TERMS_MAX)) {
            return refuse(parser, "too many conditions (32 at most)", "");
        }

        struct raft_condition_term *term = &condition->terms[condition->terms_count++];
        term->join = join;
        term->negated = negated;
        if (!parse_term(parser, term)) {
            return false;
        }

        join = RAFT_CONDITION_CLAUSE;
        negated = false;
        expects_term = false;
    }

    return !expects_term || refuse(parser, "a condition is missing at the end", "");
}
