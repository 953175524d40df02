/* SPDX-License-Identifier: MIT */
/* Finds the relative paths in the arguments of a program, and prints them as full paths. */
#include "common/path_hint.h"

#include <ctype.h>
#include <glob.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>

#include "base/quote.h"
#include "base/words.h"
#include "spec/program.h"
#include "spec/recipe_placeholders.h"

enum { LINE_BYTES = 2 * RAFT_SPEC_PROGRAM_BYTES };

struct path_search {
    char base[PATH_MAX];  /* the directory to which the paths are relative */
    const char *errors;   /* must name a path; NULL = any path counts */
    char found[PATH_MAX]; /* the relative paths, for the user; "" = none */
};

static bool is_in_name(char letter)
{
    return isalnum((unsigned char)letter) || letter == '_';
}

/* A node has its own number in place of a placeholder, so only the text before that is compared. */
static bool is_named(const char *errors, const char *path)
{
    char start[PATH_MAX];
    raft_text_format(start, sizeof start, "%.*s", (int)strcspn(path, "{*"), path);
    size_t bytes = strlen(start);
    bool is_whole = path[bytes] == '\0';

    for (const char *at = errors; bytes > 0 && (at = strstr(at, start)) != NULL; at++) {
        bool begins = at == errors || !is_in_name(at[-1]);
        if (begins && (!is_whole || !is_in_name(at[bytes]))) {
            return true;
        }
    }
    return false;
}

/* Appends a text to a pattern of glob(), in which it matches only itself. */
static void add_literal(char pattern[LINE_BYTES], const char *text, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++) {
        append(pattern, LINE_BYTES, strchr("\\*?[", text[i]) != NULL ? "\\%c" : "%c", text[i]);
    }
}

/* Returns whether the path exists for some node. A * stays a wildcard, as in a class path. */
static bool exists(const char *base, const char *path)
{
    char pattern[LINE_BYTES] = "";
    add_literal(pattern, base, strlen(base));
    append(pattern, sizeof pattern, "/");

    bool has_name = false;
    for (const char *at = path; *at != '\0';) {
        const struct raft_placeholder word = raft_recipe_placeholder_read(path, at);
        if (word.kind == RAFT_WORD_OF_NODE) {
            append(pattern, sizeof pattern, "[0-9]*");
            at += word.bytes;
        } else if (*at == '*' && at > path) {
            append(pattern, sizeof pattern, "%c", *at++);
        } else {
            add_literal(pattern, at++, 1);
            has_name = true;
        }
    }

    glob_t paths;
    bool is_found = glob(pattern, GLOB_NOSORT, NULL, &paths) == 0;
    globfree(&paths);
    return is_found && has_name;
}

/* Appends a part of an argument to `word`, with the base if it is such a path. */
static void add_part(struct path_search *search, const char *part, char word[LINE_BYTES])
{
    bool is_path = part[0] != '/' && exists(search->base, part);
    if (!is_path || (search->errors != NULL && !is_named(search->errors, part))) {
        append(word, LINE_BYTES, "%s", part);
        return;
    }

    raft_text_join(search->found, sizeof search->found, " and ", "%s", raft_quote_word(part).text);
    if (strcmp(part, ".") == 0) {
        append(word, LINE_BYTES, "%s", search->base);
    } else {
        append(word, LINE_BYTES, "%s/%s", search->base,
               raft_text_starts_with(part, "./") ? part + 2 : part);
    }
}

/* A path may be the value in --conf=DIR, or an element of a list such as out:lib. */
static void add_argument(struct path_search *search, const char *argument, char line[LINE_BYTES])
{
    char word[LINE_BYTES] = "";
    char path[PATH_MAX];
    bool has_full_path = raft_spec_find_file(search->base, argument, path);

    for (const char *at = argument; *at != '\0' && !has_full_path;) {
        size_t bytes = strcspn(at, "=:");
        raft_text_format(path, sizeof path, "%.*s", (int)bytes, at);
        if (at[bytes] == '=') {
            append(word, sizeof word, "%s", path);
        } else {
            add_part(search, path, word);
        }

        at += bytes;
        if (*at != '\0') {
            append(word, sizeof word, "%c", *at++);
        }
    }

    append(line, LINE_BYTES, " %s", raft_quote_word(has_full_path ? argument : word).text);
}

/* Writes the words with a blank before each. Returns whether any has changed. */
static bool write_words(struct path_search *search, const char *const *words, size_t count,
                        char line[LINE_BYTES])
{
    line[0] = '\0';
    append(line, LINE_BYTES, " %s", raft_quote_word(words[0]).text);
    for (size_t i = 1; i < count; i++) {
        add_argument(search, words[i], line);
    }

    return search->found[0] != '\0';
}

/* A path that the errors name is the likely one. Another one may be meant for each node's data. */
static bool write_line(struct path_search *search, const char *const *words, size_t count,
                       char line[LINE_BYTES])
{
    /* `go run .` finds its module only from the working directory. */
    if (count == 0 || strcmp(words[0], "go") == 0) {
        return false;
    }
    if (write_words(search, words, count, line)) {
        return true;
    }

    search->errors = NULL;
    return write_words(search, words, count, line);
}

/* Writes the command as it was typed, up to the program. */
static void write_call(const struct call *call, char text[LINE_BYTES])
{
    const struct options *options = &call->options;
    raft_text_format(text, LINE_BYTES, "raftctl %s", call->command->name);
    for (int i = 0; i < options->plain; i++) {
        append(text, LINE_BYTES, " %s", raft_quote_word(options->argv[i]).text);
    }

    for (const struct option_value *value = options->values;
         value < options->values + options->count; value++) {
        if (!value->given || value->is_from_environment) {
            continue;
        }

        append(text, LINE_BYTES, " --%s", value->row->name);
        if (value->row->kind != OPTION_FLAG) {
            append(text, LINE_BYTES, " %s", raft_quote_word(value->text).text);
        }
    }

    append(text, LINE_BYTES, " --");
}

/* The paths of a recipe are relative to its file. */
static bool write_run(struct path_search *search, const char *file, const char *program,
                      char line[LINE_BYTES])
{
    char copy[PATH_MAX];
    raft_text_format(copy, sizeof copy, "%s", file);
    if (realpath(dirname(copy), search->base) == NULL) {
        return false;
    }

    struct raft_words words;
    char why[128];
    bool is_found =
        raft_words_split(program, &(struct raft_words_rules){0}, &words, why, sizeof why) &&
        write_line(search, (const char *const *)words.words, words.count, line);
    raft_words_finish(&words);
    return is_found;
}

bool path_hint_print(const struct call *call, const struct raft_spec *spec, const char *errors,
                     FILE *out)
{
    const struct options *options = &call->options;
    struct path_search search = {.errors = errors};
    char before[LINE_BYTES] = "run:";
    char line[LINE_BYTES];

    /* The nodes run in the user's directory already, or the command is not the user's. */
    if (options_given(options, "folder") || options_given(options, "like") ||
        (spec != NULL && spec->program_folder[0] != '\0')) {
        return false;
    }

    bool is_found = false;
    if (options_given(options, "file")) {
        is_found = spec != NULL &&
                   write_run(&search, options_text(options, "file", ""), spec->program, line);
    } else if (realpath(".", search.base) != NULL) {
        write_call(call, before);
        is_found = write_line(&search, options->argv + options->plain,
                              (size_t)(options->argc - options->plain), line);
    }

    if (is_found) {
        (void)fprintf(out,
                      "  hint: each node runs in its own directory; if it needs your %s, use the "
                      "full path:\n    %s%s\n",
                      search.found, before, line);
    }
    return is_found;
}
