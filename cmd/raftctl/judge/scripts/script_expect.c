/* SPDX-License-Identifier: MIT
 *
 * The `expect` lines of a script: they check the output and exit code of the last command. If
 * `seen` is nullptr, only the syntax of the line is checked.
 */
#include <inttypes.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "scripts/script.h"

/* TEXT, ~REGEX or =TEXT. */
struct pattern {
    char kind; /* ' ' contains, '~' matches, '=' equals */
    const char *text;
    regex_t regex; /* of ~ */
};

/* A parsed expect line. */
struct script_expectation {
    bool counts_lines; /* it begins with "N times" */
    uint64_t times;
    struct pattern pattern;
};

static bool read_pattern(const struct raft_words *words, size_t at, struct pattern *pattern,
                         char *message, size_t message_bytes)
{
    const char *word = words->words[at];

    /* Quotes make a leading ~ or = plain text. */
    bool has_kind = !words->is_quoted[at] && (word[0] == '~' || word[0] == '=');
    pattern->kind = has_kind ? word[0] : ' ';
    pattern->text = word + (has_kind ? 1 : 0);

    if (pattern->kind == ' ' && word[0] == 0) {
        snprintf(message, message_bytes,
                 "an empty string matches any output; use expect = to require empty output");
        return false;
    }

    if (pattern->kind != '~') {
        return true;
    }

    int error = regcomp(&pattern->regex, pattern->text, REG_EXTENDED | REG_NOSUB | REG_NEWLINE);
    if (error != 0) {
        char why[128];
        regerror(error, &pattern->regex, why, sizeof why);
        snprintf(message, message_bytes, "invalid regular expression \"%s\": %s", pattern->text,
                 why);
        return false;
    }
    return true;
}

static bool read_expectation(const struct raft_words *words, struct script_expectation *expectation,
                             char *message, size_t message_bytes)
{
    size_t at = 1;
    *expectation = (struct script_expectation){0};

    /* Example: expect 2 times ~leader */
    if (words->count > 2 && raft_text_number(words->words[1], &expectation->times) &&
        strcmp(words->words[2], "times") == 0) {
        expectation->counts_lines = true;
        at = 3;
    }

    if (words->count != at + 1) {
        snprintf(message, message_bytes,
                 words->count > at + 1
                     ? "expect takes one argument; quote text that contains spaces"
                     : "expect needs TEXT, ~REGEX, =TEXT or exit N");
        return false;
    }

    return read_pattern(words, at, &expectation->pattern, message, message_bytes);
}

static bool matches(const struct pattern *pattern, const char *text)
{
    switch (pattern->kind) {
    case '~':
        return regexec(&pattern->regex, text, 0, nullptr, 0) == 0;
    case '=':
        return strcmp(pattern->text, text) == 0;
    default:
        return strstr(text, pattern->text) != nullptr;
    }
}

/* Copies the output as a C string: zero bytes become blanks, and a final newline is removed. */
static char *copy_output(const struct script_seen *seen)
{
    char *text = raft_malloc(seen->bytes + 1);
    for (size_t i = 0; i < seen->bytes; i++) {
        text[i] = seen->output[i] == 0 ? ' ' : seen->output[i];
    }

    size_t bytes = seen->bytes;
    if (bytes > 0 && text[bytes - 1] == '\n') {
        bytes--;
    }
    text[bytes] = 0;
    return text;
}

static uint64_t count_lines(const struct pattern *pattern, char *text)
{
    uint64_t count = 0;
    while (text != nullptr) {
        if (matches(pattern, strsep(&text, "\n"))) {
            count++;
        }
    }
    return count;
}

/* Returns the verb for a kind of pattern, as in "2 lines match" and "1 line matches". */
static const char *name_relation(char kind, bool is_singular)
{
    static const char *const verbs[][2] = {
        {"match", "matches"}, {"equal", "equals"}, {"contain", "contains"}};
    size_t row = 2;
    if (kind == '~') {
        row = 0;
    } else if (kind == '=') {
        row = 1;
    }
    return verbs[row][is_singular];
}

/* Returns whether the expectation holds. Always writes the message, for the case that it fails. */
static bool judge(const struct script_expectation *expectation, const struct script_seen *seen,
                  char *message, size_t message_bytes)
{
    char wanted[160];
    raft_text_escape(
        (struct raft_span){expectation->pattern.text, strlen(expectation->pattern.text)}, wanted,
        sizeof wanted);

    char *text = copy_output(seen);
    bool holds = false;
    if (expectation->counts_lines) {
        /* An empty output has no lines, not one empty line. */
        uint64_t count = text[0] == 0 ? 0 : count_lines(&expectation->pattern, text);
        holds = count == expectation->times;
        snprintf(message, message_bytes, "%" PRIu64 " line%s %s \"%s\"", count, raft_plural(count),
                 name_relation(expectation->pattern.kind, count == 1), wanted);
    } else {
        holds = matches(&expectation->pattern, text);
        snprintf(message, message_bytes, "the output does not %s \"%s\"",
                 name_relation(expectation->pattern.kind, false), wanted);
    }

    free(text);

    /* The part that is missing could hold a match, or change the count. */
    if (seen->is_cut && (expectation->counts_lines || !holds)) {
        snprintf(message, message_bytes,
                 "the result is not known, because only 64 MiB of the output are kept; make the "
                 "command print less");
        return false;
    }
    return holds;
}

/* expect exit N .. */
static bool expect_exit(const struct raft_words *words, const struct script_seen *seen,
                        char *message, size_t message_bytes)
{
    bool holds = false;
    for (size_t i = 2; i < words->count; i++) {
        uint64_t code = 0;
        if (!raft_text_number(words->words[i], &code) || code > 255) {
            snprintf(message, message_bytes,
                     "invalid exit code \"%s\" (see raftctl help exit-codes)", words->words[i]);
            return false;
        }
        holds = holds || (seen != nullptr && seen->exit == (int)code);
    }

    if (words->count < 3) {
        snprintf(message, message_bytes, "expect exit requires at least one exit code");
        return false;
    }

    if (seen != nullptr && !holds) {
        snprintf(message, message_bytes, "the exit code is %d", seen->exit);
    }
    return holds || seen == nullptr;
}

bool script_expects_exit(const struct raft_words *words)
{
    return words->count > 1 && !words->is_quoted[1] && strcmp(words->words[1], "exit") == 0;
}

bool script_expect(const struct raft_words *words, const struct script_seen *seen, char *message,
                   size_t message_bytes)
{
    struct script_expectation expectation;
    if (script_expects_exit(words)) {
        return expect_exit(words, seen, message, message_bytes);
    }

    if (!read_expectation(words, &expectation, message, message_bytes)) {
        return false;
    }

    bool holds = seen == nullptr || judge(&expectation, seen, message, message_bytes);
    if (expectation.pattern.kind == '~') {
        regfree(&expectation.pattern.regex);
    }
    return holds;
}
