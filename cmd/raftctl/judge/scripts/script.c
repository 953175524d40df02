/* SPDX-License-Identifier: MIT */
/* Parses a script of `raftctl run` into its lines. */
#include "scripts/script.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/quote.h"
#include "base/text.h"

/* The state of the parser. */
struct parsing {
    struct script *script;
    const char *path;                      /* as it was typed */
    struct script_variables variables;     /* those defined so far; each has the dummy value "0" */
    struct raft_words words;               /* of the present line */
    struct script_line line;               /* likewise */
    size_t open_repeats[SCRIPT_DEPTH_MAX]; /* indexes of the repeat lines that have no end yet */
    size_t depth;
    bool has_command; /* a command came before, so `expect` is allowed */
    char *message;
    size_t message_bytes;
};

[[gnu::format(printf, 2, 3)]]
static bool fail(struct parsing *parsing, const char *format, ...);

static bool fail(struct parsing *parsing, const char *format, ...)
{
    va_list arguments;
    int used = snprintf(parsing->message, parsing->message_bytes, "%s:%u: ", parsing->script->file,
                        parsing->line.number);
    if (used > 0 && (size_t)used < parsing->message_bytes) {
        va_start(arguments, format);
        vsnprintf(parsing->message + used, parsing->message_bytes - (size_t)used, format,
                  arguments);
        va_end(arguments);
    }
    return false;
}

static bool is_word(const struct parsing *parsing, size_t i, const char *word)
{
    return i < parsing->words.count && !parsing->words.is_quoted[i] &&
           strcmp(parsing->words.words[i], word) == 0;
}

static bool is_name(const char *text)
{
    size_t bytes = strspn(text, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_");
    bool begins_with_digit = text[0] >= '0' && text[0] <= '9';
    return bytes > 0 && bytes < SCRIPT_NAME_BYTES && text[bytes] == 0 && !begins_with_digit;
}

/* Returns true for the commands with which a story, a script of `raftctl sim`, begins. */
static bool begins_story(const char *name)
{
    return strcmp(name, "nodes") == 0 || strcmp(name, "stepwise") == 0 ||
           strcmp(name, "seed") == 0 || strcmp(name, "replay") == 0;
}

static bool check_command(struct parsing *parsing)
{
    size_t first = parsing->line.first;
    size_t at = first + (size_t)command_find_word((int)(parsing->words.count - first),
                                                  parsing->words.words + first);
    if (at >= parsing->words.count) {
        return fail(parsing, "a command is missing");
    }

    const char *name = parsing->words.words[at];
    const struct command *command = command_find(name);
    if (begins_story(name)) {
        return fail(parsing,
                    "this is a story for a simulated cluster; run it with: raftctl sim --story %s",
                    raft_quote_word(parsing->path).text);
    }

    if (command == nullptr) {
        char advice[64];
        command_describe_unknown(name, advice, sizeof advice);
        return fail(parsing, "unknown command \"%s\"%s", name, advice);
    }

    if ((command->flags & (COMMAND_HIDDEN | COMMAND_NO_SCRIPT)) != 0) {
        return fail(parsing, "%s cannot be used in a script", name);
    }

    parsing->line.command = command;
    parsing->line.prints_value = strcmp(name, "get") == 0 || strcmp(name, "queue") == 0;
    parsing->line.runs_program = strcmp(name, "exec") == 0;
    parsing->has_command = true;
    return true;
}

/* Parses a line of the form: [let NAME =] [!] [raftctl] COMMAND .. */
static bool parse_command(struct parsing *parsing)
{
    size_t at = 0;
    bool is_let = is_word(parsing, 0, "let");
    parsing->line.kind = SCRIPT_COMMAND;

    if (is_let && (parsing->words.count < 4 || !is_word(parsing, 2, "=") ||
                   !is_name(parsing->words.words[1]))) {
        return fail(parsing, "invalid let: expected let NAME = COMMAND...");
    }

    if (is_let) {
        at += 3;
    }
    parsing->line.shall_fail = is_word(parsing, at, "!");
    if (parsing->line.shall_fail) {
        at++;
    }
    if (is_word(parsing, at, "raftctl")) {
        at++;
    }

    parsing->line.first = at;
    if (!check_command(parsing)) {
        return false;
    }

    /* The variable is defined from the next line on. Its real value is known only when the line
     * runs. */
    if (is_let) {
        snprintf(parsing->line.name, sizeof parsing->line.name, "%s", parsing->words.words[1]);
        script_set(&parsing->variables, parsing->line.name, "0");
    }
    return true;
}

/* Does the present line use a variable? Such a line fails to split if no variable is defined. */
static bool has_variable(const struct parsing *parsing)
{
    char why[200];
    struct raft_words words;
    bool is_split =
        script_split(parsing->line.text, &(struct script_variables){0}, &words, why, sizeof why);
    raft_words_finish(&words);
    return !is_split;
}

static bool parse_expect(struct parsing *parsing)
{
    char why[200];
    char *last = parsing->words.words[parsing->words.count - 1];
    if (last[0] == '~' && has_variable(parsing)) { /* ~ begins a regular expression. */
        last[1] = '\0'; /* It is not checked, because its variables have only dummy values here. */
    }

    parsing->line.kind = SCRIPT_EXPECT;
    if (!parsing->has_command) {
        return fail(parsing, "expect must follow a command");
    }

    /* Only expectations may lie between the command and this line. */
    struct script_line *lines = parsing->script->lines;
    size_t at = parsing->script->count - 1;
    while (lines[at].kind == SCRIPT_EXPECT) {
        at--;
    }
    lines[at].has_expected_exit |= script_expects_exit(&parsing->words);

    return script_expect(&parsing->words, nullptr, why, sizeof why) || fail(parsing, "%s", why);
}

bool script_read_rounds(const struct raft_words *words, uint64_t *rounds, char *message,
                        size_t message_bytes)
{
    snprintf(message, message_bytes, "repeat takes a number from 1 to %d", SCRIPT_ROUNDS_MAX);
    return words->count == 2 && raft_text_number(words->words[1], rounds) && *rounds >= 1 &&
           *rounds <= SCRIPT_ROUNDS_MAX;
}

static bool parse_repeat(struct parsing *parsing)
{
    char why[200];
    bool is_known_only_at_run = parsing->words.count == 2 && has_variable(parsing);
    parsing->line.kind = SCRIPT_REPEAT;

    if (!is_known_only_at_run &&
        !script_read_rounds(&parsing->words, &parsing->line.rounds, why, sizeof why)) {
        return fail(parsing, "%s", why);
    }

    if (parsing->depth == SCRIPT_DEPTH_MAX) {
        return fail(parsing, "more than %d nested repeats", SCRIPT_DEPTH_MAX);
    }

    parsing->open_repeats[parsing->depth++] = parsing->script->count;
    return true;
}

static bool parse_end(struct parsing *parsing)
{
    parsing->line.kind = SCRIPT_END;
    if (parsing->words.count != 1 || parsing->depth == 0) {
        return fail(parsing,
                    parsing->depth == 0 ? "end has no matching repeat" : "end takes no arguments");
    }

    parsing->line.matching_line = parsing->open_repeats[--parsing->depth];
    parsing->script->lines[parsing->line.matching_line].matching_line = parsing->script->count;
    return true;
}

/* Parses the present line, which has at least one word. */
static bool parse_words(struct parsing *parsing)
{
    if (is_word(parsing, 0, "expect")) {
        return parse_expect(parsing);
    }
    if (is_word(parsing, 0, "repeat")) {
        return parse_repeat(parsing);
    }
    return is_word(parsing, 0, "end") ? parse_end(parsing) : parse_command(parsing);
}

static void append_line(struct parsing *parsing)
{
    struct script *script = parsing->script;
    script->lines =
        raft_array_reserve(script->lines, &script->room, script->count + 1, sizeof *script->lines);
    script->lines[script->count++] = parsing->line;
}

/* Takes ownership of text. */
static bool parse_line(struct parsing *parsing, char *text)
{
    char why[200];
    bool is_good = script_split(text, &parsing->variables, &parsing->words, why, sizeof why) ||
                   fail(parsing, "%s", why);

    parsing->line = (struct script_line){.number = parsing->line.number, .text = text};
    if (is_good && parsing->words.count > 0) {
        is_good = parse_words(parsing);
    }

    if (is_good && parsing->words.count > 0) {
        append_line(parsing);
    } else {
        free(parsing->line.text);
    }

    raft_words_finish(&parsing->words);
    return is_good;
}

/* Returns an allocated copy of the line, without the blanks at both ends. */
static char *copy_line(const char *start, size_t bytes)
{
    while (bytes > 0 && strchr(" \t", start[bytes - 1]) != nullptr) {
        bytes--;
    }
    while (bytes > 0 && (*start == ' ' || *start == '\t')) {
        start++;
        bytes--;
    }

    char *line = strndup(start, bytes);
    ASSERT(line != nullptr);
    return line;
}

static bool parse_all(struct parsing *parsing, const char *text, size_t bytes)
{
    const char *end = text + bytes;

    /* The variables that each script has. */
    script_set(&parsing->variables, "seq", "0");
    script_set(&parsing->variables, "round", "0");
    script_set(&parsing->variables, "run", "0");

    for (parsing->line.number = 1; text < end; parsing->line.number++) {
        const char *stop = memchr(text, '\n', (size_t)(end - text));
        size_t length = (size_t)((stop != nullptr ? stop : end) - text);
        if (memchr(text, 0, length) != nullptr) {
            return fail(parsing, "unexpected NUL byte; a script must be a text file");
        }

        if (!parse_line(parsing, copy_line(text, length))) {
            return false;
        }
        text += length + 1;
    }

    if (parsing->depth > 0) {
        parsing->line.number =
            parsing->script->lines[parsing->open_repeats[parsing->depth - 1]].number;
        return fail(parsing, "this repeat has no matching end");
    }

    if (!parsing->has_command) { /* An error: it may be a wrong file, or a pipe has broken. */
        snprintf(parsing->message, parsing->message_bytes, "%s: the script contains no commands",
                 parsing->script->file);
    }
    return parsing->has_command;
}

bool script_parse(const char *file, const char *text, size_t bytes, struct script *script,
                  char *message, size_t message_bytes)
{
    struct parsing parsing = {
        .script = script, .path = file, .message = message, .message_bytes = message_bytes};
    *script = (struct script){.file = strcmp(file, "-") == 0 ? "stdin" : file};
    bool is_good = parse_all(&parsing, text, bytes);
    script_variables_finish(&parsing.variables);
    return is_good;
}

void script_finish(struct script *script)
{
    for (size_t i = 0; i < script->count; i++) {
        free(script->lines[i].text);
    }
    free(script->lines);
    *script = (struct script){0};
}
