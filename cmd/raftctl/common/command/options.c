/* SPDX-License-Identifier: MIT
 *
 * Parses options with getopt_long, and checks their values (options.h).
 */
#include "command/options.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/text.h"

/* The tables for getopt_long, built from the option rows. */
struct getopt_tables {
    char letters[2 * OPTIONS_MAX + 4];
    struct option longs[2 * OPTIONS_MAX + 1];
};

enum { JOINED_BYTES = 4096 };
enum { LONG_BASE = 256 }; /* getopt's value of row i is LONG_BASE + i */

static void make_tables(const struct options *options, bool stop_at_argument,
                        struct getopt_tables *tables);
static char **hide_numbers(int argc, char *const *argv);
static bool set_value(struct option_value *value, const char *text, char *message,
                      size_t message_bytes);
static bool explain_bad_option(struct options *options, int result, const char *word, char *message,
                               size_t message_bytes);

void options_add(struct options *options, const struct option_row *rows)
{
    for (; rows != nullptr && rows->kind != OPTION_END; rows++) {
        ASSERT(options->count < OPTIONS_MAX);
        options->values[options->count++] = (struct option_value){.row = rows};
    }
}

/* Returns the option that getopt has found: `code` is its letter, or LONG_BASE + its index. */
static struct option_value *find_by_code(struct options *options, int code)
{
    int i = code >= LONG_BASE ? code - LONG_BASE : 0;
    while (code < LONG_BASE && options->values[i].row->letter != code) {
        i++;
    }
    return &options->values[i];
}

/* Returns the last word that getopt has read, or "". Its words begin with the program's name, so
 * that is argv[optind - 2]. It is taken from argv, where negative numbers are intact. */
static const char *find_last_word(int argc, char *const *argv)
{
    return optind >= 2 && optind - 2 < argc ? argv[optind - 2] : "";
}

/* Stores what one call of getopt_long has returned. `word` is the last one that it has read. */
static bool take_result(struct options *options, int result, const char *word, const char *text,
                        char *message, size_t message_bytes)
{
    if (result == 1) { /* an argument, see make_tables() */
        options->argv[options->argc++] = word;
        return true;
    }

    /* The value is missing, and this option has a default for that. */
    if (result == ':' && find_by_code(options, optopt)->row->bare != nullptr) {
        struct option_value *value = find_by_code(options, optopt);
        value->given = true;
        value->text = value->row->bare;
        return true;
    }

    if (result == '?' || result == ':') {
        return explain_bad_option(options, result, word, message, message_bytes);
    }

    return set_value(find_by_code(options, result), text, message, message_bytes);
}

bool options_parse(struct options *options, int argc, char *const *argv, bool stop_at_argument,
                   char *message, size_t message_bytes)
{
    char **words = hide_numbers(argc, argv);
    options->argv = raft_calloc((size_t)argc + 1, sizeof *options->argv);
    options->argc = 0;
    optind = 0; /* Resets getopt. */
    opterr = 0;

    struct getopt_tables tables;
    make_tables(options, stop_at_argument, &tables);

    bool ok = true;
    while (ok) {
        int result = getopt_long(argc + 1, words, tables.letters, tables.longs, nullptr);
        if (result == -1) {
            break;
        }

        /* A value in a separate word may be a hidden negative number. */
        const char *word = find_last_word(argc, argv);
        bool is_value_separate = optarg != nullptr && optarg == words[optind - 1];
        ok = take_result(options, result, word, is_value_separate ? word : optarg, message,
                         message_bytes);
    }
    free(words);

    /* getopt stops at "--", or with stop_at_argument at the first argument. The rest are
     * arguments. */
    int before_stop = options->argc;
    for (int i = optind; ok && i <= argc; i++) {
        options->argv[options->argc++] = argv[i - 1];
    }

    options->has_dashes = strcmp(find_last_word(argc, argv), "--") == 0;
    options->plain = options->has_dashes ? before_stop : options->argc;
    return ok;
}

bool options_environment(struct options *options, char *message, size_t message_bytes)
{
    for (uint32_t i = 0; i < options->count; i++) {
        struct option_value *value = &options->values[i];
        const char *text = value->row->env == nullptr ? nullptr : getenv(value->row->env);
        if (value->given || text == nullptr || text[0] == 0) {
            continue;
        }

        if (value->row->kind == OPTION_FLAG && strcmp(text, "0") == 0) {
            continue;
        }

        if (value->row->kind == OPTION_FLAG && strcmp(text, "1") != 0) {
            snprintf(message, message_bytes, "%s in the environment: expected 1 or 0",
                     value->row->env);
            return false;
        }

        char why[200];
        if (!set_value(value, text, why, sizeof why)) {
            snprintf(message, message_bytes, "%s in the environment: %s", value->row->env, why);
            return false;
        }
        value->is_from_environment = true;
    }
    return true;
}

void options_free(struct options *options)
{
    free(options->argv);
    options->argv = nullptr;
    options->argc = 0;
}

static const struct option_value *find_value(const struct options *options, const char *name)
{
    uint32_t i = 0;
    while (i < options->count && strcmp(options->values[i].row->name, name) != 0) {
        i++;
    }
    ASSERT(i < options->count);
    return &options->values[i];
}

bool options_given(const struct options *options, const char *name)
{
    return find_value(options, name)->given;
}

bool options_typed(const struct options *options, const char *name)
{
    return options_given(options, name) && !find_value(options, name)->is_from_environment;
}

const char *options_text(const struct options *options, const char *name, const char *fallback)
{
    const struct option_value *value = find_value(options, name);
    return value->given ? value->text : fallback;
}

uint64_t options_number(const struct options *options, const char *name, uint64_t fallback)
{
    const struct option_value *value = find_value(options, name);
    return value->given ? value->number : fallback;
}

void options_set(struct options *options, const char *name, const char *text)
{
    struct option_value *value = &options->values[find_value(options, name) - options->values];
    ASSERT(value->row->kind == OPTION_TEXT);
    value->given = true;
    value->text = text;
}

bool options_duration(const char *text, uint64_t unit_ms, uint64_t *ms)
{
    const uint64_t us_max = UINT64_C(1000000000000000); /* 31 years: as ns it does not overflow. */
    uint64_t us;
    if (!raft_duration_read(text, unit_ms * 1000, &us) || strtod(text, nullptr) > 1e9) {
        return false;
    }
    *ms = (MIN(us, us_max) + 500) / 1000;
    return true;
}

/* The first character of `letters` sets getopt's mode. With "-" it returns each argument in order,
 * as option 1. With "+" it stops at the first argument. After ":" it returns ':' for a missing
 * value. */
static void make_tables(const struct options *options, bool stop_at_argument,
                        struct getopt_tables *tables)
{
    memset(tables, 0, sizeof *tables);
    size_t used = 0;
    uint32_t longs = 0;
    tables->letters[used++] = stop_at_argument ? '+' : '-';
    tables->letters[used++] = ':';

    for (uint32_t i = 0; i < options->count; i++) {
        const struct option_row *row = options->values[i].row;
        int takes = row->kind == OPTION_FLAG ? no_argument : required_argument;
        tables->longs[longs++] = (struct option){row->name, takes, nullptr, LONG_BASE + (int)i};
        if (row->also != nullptr) {
            tables->longs[longs++] = (struct option){row->also, takes, nullptr, LONG_BASE + (int)i};
        }

        if (row->letter != 0) {
            tables->letters[used++] = row->letter;
            if (takes == required_argument) {
                tables->letters[used++] = ':';
            }
        }
    }
}

/* A copy of the words for getopt, in which negative numbers do not look like options. */
static char **hide_numbers(int argc, char *const *argv)
{
    char **words = raft_calloc((size_t)argc + 2, sizeof *words);
    words[0] = "raftctl";
    for (int i = 0; i < argc; i++) {
        bool is_number = argv[i][0] == '-' && argv[i][1] >= '0' && argv[i][1] <= '9';
        words[i + 1] = is_number ? "0" : argv[i];
    }
    return words;
}

static bool is_choice(const char *choices, const char *text)
{
    size_t bytes = strlen(text);
    /* A text with a bar in it would match two choices at once. */
    while (choices != nullptr && bytes > 0 && strchr(text, '|') == nullptr) {
        if (strncmp(choices, text, bytes) == 0 && (choices[bytes] == '|' || choices[bytes] == 0)) {
            return true;
        }
        choices = strchr(choices, '|');
        if (choices != nullptr) {
            choices++;
        }
    }
    return false;
}

static bool refuse_count(const struct option_row *row, const char *text, char *message,
                         size_t message_bytes)
{
    if (row->max == 0 && text[0] != 0 && text[strspn(text, "0123456789")] == 0) {
        snprintf(message, message_bytes, "--%s: %s is too large: the maximum is %llu", row->name,
                 text, (unsigned long long)UINT64_MAX);
    } else if (row->max != 0) {
        snprintf(message, message_bytes, "--%s: \"%s\" is not a number from %llu to %llu",
                 row->name, text, (unsigned long long)row->min, (unsigned long long)row->max);
    } else if (row->metavar != nullptr && strcmp(row->metavar, "SEQ") == 0) {
        snprintf(message, message_bytes,
                 "--%s: \"%s\" is not a number; expected an event's sequence number, as printed by "
                 "raftctl events",
                 row->name, text);
    } else {
        snprintf(message, message_bytes, "--%s: \"%s\" is not a number", row->name, text);
    }
    return false;
}

/* Joins the values of an option that was given again, or refuses them. */
static bool join_or_refuse(const struct option_value *value, const char **text, char *message,
                           size_t message_bytes)
{
    static char joined[JOINED_BYTES]; /* of all options: the values keep pointers to it */
    static size_t used;

    if (value->row->repeated == OPTION_REFUSED) {
        snprintf(message, message_bytes, "--%s is given twice: \"%s\" and \"%s\"", value->row->name,
                 value->text, *text);
        return false;
    }

    char separator = value->row->repeated == OPTION_COLLECTED ? OPTION_SEPARATOR : ',';
    int bytes =
        snprintf(joined + used, sizeof joined - used, "%s%c%s", value->text, separator, *text);
    if (bytes < 0 || (size_t)bytes >= sizeof joined - used) {
        snprintf(message, message_bytes, "--%s: the list is too long", value->row->name);
        return false;
    }

    *text = joined + used;
    used += (size_t)bytes + 1;
    return true;
}

/* These three check value->text, and set value->number if the option has one. */
static bool read_choice(const struct option_value *value, char *message, size_t message_bytes)
{
    const struct option_row *row = value->row;
    if (row->choices == nullptr || is_choice(row->choices, value->text)) {
        return true;
    }

    snprintf(message, message_bytes, "--%s: \"%s\" is not one of %s", row->name, value->text,
             row->choices);
    return false;
}

static bool read_count(struct option_value *value, char *message, size_t message_bytes)
{
    const struct option_row *row = value->row;
    uint64_t max = row->max != 0 ? row->max : UINT64_MAX;
    if (!raft_text_number(value->text, &value->number) || value->number < row->min ||
        value->number > max) {
        return refuse_count(row, value->text, message, message_bytes);
    }
    return true;
}

static bool read_duration(struct option_value *value, char *message, size_t message_bytes)
{
    const char *name = value->row->name;
    bool is_seconds = value->row->kind == OPTION_SECONDS;
    const char *text = value->text;
    bool is_valid = options_duration(text, 1000, &value->number);
    if (is_valid && !is_seconds && text[strspn(text, "0123456789.")] == '\0') {
        snprintf(message, message_bytes, "--%s %s needs a unit: write %ss or %sms", name, text,
                 text, text);
        return false;
    }
    if (is_valid) {
        return true;
    }

    /* options_duration() refuses a number above 10^9. */
    if (strspn(value->text, "0123456789") > 9) {
        snprintf(message, message_bytes, "--%s: the duration %s is too long", name, value->text);
        return false;
    }

    snprintf(message, message_bytes, "--%s: \"%s\" is not a duration (500ms, 30s, 2m%s)", name,
             text, is_seconds ? "; a bare number is seconds" : "");
    return false;
}

static bool set_value(struct option_value *value, const char *text, char *message,
                      size_t message_bytes)
{
    const struct option_row *row = value->row;

    /* The same value given twice is neither joined nor refused. */
    bool is_second =
        value->given && row->repeated != OPTION_REPLACED && strcmp(value->text, text) != 0;
    if (is_second && !join_or_refuse(value, &text, message, message_bytes)) {
        return false;
    }

    value->given = true;
    value->text = text;

    switch (row->kind) {
    case OPTION_FLAG:
    case OPTION_END:
        return true;
    case OPTION_TEXT:
        return read_choice(value, message, message_bytes);
    case OPTION_COUNT:
        return read_count(value, message, message_bytes);
    case OPTION_SECONDS:
    case OPTION_TIME:
        return read_duration(value, message, message_bytes);
    }
    return false;
}

/* getopt_long() returns the same result for an ambiguous abbreviation as for an unknown option. */
static bool is_abbreviation(const struct options *options, const char *word)
{
    const char *name = word + strspn(word, "-");
    for (uint32_t i = 0; i < options->count; i++) {
        if (strncmp(options->values[i].row->name, name, strcspn(name, "=")) == 0) {
            return true;
        }
    }
    return false;
}

static bool explain_bad_option(struct options *options, int result, const char *word, char *message,
                               size_t message_bytes)
{
    if (result == ':') {
        const struct option_row *row = find_by_code(options, optopt)->row;
        snprintf(message, message_bytes, "--%s needs a value (%s)", row->name, row->metavar);
    } else if (optopt >= LONG_BASE) {
        snprintf(message, message_bytes, "--%s takes no value",
                 find_by_code(options, optopt)->row->name);
    } else if (optopt != 0) {
        options->has_unknown = true;
        snprintf(message, message_bytes, "unknown option -%c", optopt);
    } else {
        options->has_unknown = true;
        snprintf(message, message_bytes, "%s option %.*s",
                 is_abbreviation(options, word) ? "ambiguous" : "unknown", (int)strcspn(word, "="),
                 word);
    }
    return false;
}
