/* SPDX-License-Identifier: MIT */
/* Corrects the arguments of a program, and prints the command with them (path_hint.h). */
#include "project/path_hint.h"

#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/quote.h"
#include "spec/program.h"

enum { LINE_BYTES = 2 * RAFT_SPEC_PROGRAM_BYTES };

struct path_search {
    char base[PATH_MAX];  /* the directory to which the paths are relative */
    char found[PATH_MAX]; /* the relative paths, for the user; "" = none */
};

/* A placeholder or a wildcard may stand for the name of a file, so only its directory is tried. */
static bool needs_full_path(const char *base, const char *path)
{
    char name[RAFT_PROJECT_NAMES_BYTES];
    if (path[0] != '.' || raft_project_links_clean(path, name)) {
        return false;
    }

    char whole[PATH_MAX];
    raft_text_format(whole, sizeof whole, "%s/%s", base, path);
    char *open_end = strpbrk(whole + strlen(base), "{*");
    if (open_end != nullptr) {
        *open_end = '\0';
        *strrchr(whole, '/') = '\0';
    }
    return access(whole, F_OK) == 0;
}

/* Appends a part of an argument to `word`, with the base if it is such a path. */
static void add_part(struct path_search *search, const char *part, char word[LINE_BYTES])
{
    if (!needs_full_path(search->base, part)) {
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
static bool write_line(struct path_search *search, const char *const *words, size_t count,
                       char line[LINE_BYTES])
{
    /* `go run .` finds its module only from the working directory. */
    if (count == 0 || strcmp(words[0], "go") == 0) {
        return false;
    }

    raft_text_format(line, LINE_BYTES, " %s", raft_quote_word(words[0]).text);
    for (size_t i = 1; i < count; i++) {
        add_argument(search, words[i], line);
    }
    return search->found[0] != '\0';
}

/* Writes the command as it was typed, up to its `--`, and without the option `omitted`. */
static void write_call(const struct call *call, const char *omitted, char text[LINE_BYTES])
{
    const struct options *options = &call->options;
    raft_text_format(text, LINE_BYTES, "raftctl %s", call->command->name);
    for (int i = 0; i < options->plain; i++) {
        append(text, LINE_BYTES, " %s", raft_quote_word(options->argv[i]).text);
    }

    for (const struct option_value *value = options->values;
         value < options->values + options->count; value++) {
        if (!value->given || value->is_from_environment || strcmp(value->row->name, omitted) == 0) {
            continue;
        }

        append(text, LINE_BYTES, " --%s", value->row->name);
        if (value->row->kind != OPTION_FLAG) {
            append(text, LINE_BYTES, " %s", raft_quote_word(value->text).text);
        }
    }
}

void path_hint_print_call(const struct call *call, const char *option, const char *value,
                          const char *flags, FILE *out)
{
    const struct options *options = &call->options;
    char line[LINE_BYTES];
    write_call(call, option, line);
    append(line, sizeof line, "%s --%s %s", flags, option, raft_quote_word(value).text);

    for (int i = options->plain; i < options->argc; i++) {
        append(line, sizeof line, "%s %s", i == options->plain ? " --" : "",
               raft_quote_word(options->argv[i]).text);
    }

    raft_text_print(out, line);
    (void)fputc('\n', out);
}

bool path_hint_applies(const struct call *call, const struct raft_spec *spec)
{
    const struct options *options = &call->options;
    if (options_given(options, "like") || options_given(options, "lab")) {
        return false;
    }
    return !options_given(options, "folder") &&
           (spec == nullptr || spec->program_folder[0] == '\0');
}

bool path_hint_split_program(const struct call *call, const struct raft_spec *spec,
                             struct raft_words *words)
{
    const struct options *options = &call->options;
    char line[RAFT_SPEC_PROGRAM_BYTES] = "";
    char why[128];
    *words = (struct raft_words){.count = 0};

    if (spec == nullptr && raft_spec_program_make((char *const *)options->argv + options->plain,
                                                  (size_t)(options->argc - options->plain), ".",
                                                  line, why, sizeof why) != RAFT_OK) {
        return false;
    }
    return raft_words_split(spec != nullptr ? spec->program : line, &(struct raft_words_rules){0},
                            words, why, sizeof why);
}

/* The paths of a recipe are relative to its file. */
static bool write_run(struct path_search *search, const char *file, const char *program,
                      char line[LINE_BYTES])
{
    char copy[PATH_MAX];
    raft_text_format(copy, sizeof copy, "%s", file);
    if (realpath(dirname(copy), search->base) == nullptr) {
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

bool path_hint_print(const struct call *call, const struct raft_spec *spec, FILE *out)
{
    const struct options *options = &call->options;
    struct path_search search = {.found = ""};
    char before[LINE_BYTES] = "run:";
    char line[LINE_BYTES];

    if (!path_hint_applies(call, spec)) {
        return false;
    }

    bool is_found = false;
    if (options_given(options, "file")) {
        is_found = spec != nullptr &&
                   write_run(&search, options_text(options, "file", ""), spec->program, line);
    } else if (realpath(".", search.base) != nullptr) {
        write_call(call, "", before);
        append(before, sizeof before, " --");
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

bool path_hint_print_placeholder(const struct call *call, const struct raft_spec *spec, FILE *out)
{
    const struct options *options = &call->options;
    if (spec != nullptr && raft_spec_has_recipe(spec)) {
        return false;
    }

    const char *word = spec != nullptr ? raft_recipe_find_node_word(spec->program) : nullptr;
    for (int i = options->plain; spec == nullptr && word == nullptr && i < options->argc; i++) {
        word = raft_recipe_find_node_word(options->argv[i]);
    }
    if (word == nullptr) {
        return false;
    }

    (void)fprintf(
        out, "  hint: %s was not replaced, because the command is treated as a stdio node. ", word);
    if (options->argc == options->plain || call->starts_test) {
        (void)fputs("For a socket server, use the field run instead of program.\n", out);
        return true;
    }

    (void)fputs("If it is a socket server, run:\n    ", out);
    path_hint_print_call(call, "each", "{host}:{port}", "", out);
    return true;
}
