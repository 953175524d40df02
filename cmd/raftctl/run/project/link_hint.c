/* SPDX-License-Identifier: MIT */
/* Collects the entries of the project that nodes have missed, and suggests them (link_hint.h). */
#include "project/link_hint.h"

#include <ctype.h>
#include <glob.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/quote.h"
#include "base/words.h"
#include "project/path_hint.h"
#include "spec/recipe_placeholders.h"

enum { NAME_BYTES = RAFT_PROJECT_NAMES_BYTES, PATTERN_BYTES = 2 * PATH_MAX + 8 * NAME_BYTES };

/* The names of a recipe are relative to its file. That of a stored cluster is in no project. */
static void find_project(const struct link_hint *hint, char folder[PATH_MAX])
{
    char file[PATH_MAX];
    raft_text_format(file, sizeof file, "%s", options_text(&hint->call->options, "file", "."));

    if (hint->spec != nullptr && hint->spec->project_links.names[0] != 0) {
        raft_text_format(folder, PATH_MAX, "%s", hint->spec->project_links.folder);
    } else {
        bool is_stored = strcmp(basename(file), "cluster.json") == 0;
        raft_text_format(folder, PATH_MAX, "%s", is_stored ? "." : dirname(file));
    }
}

void link_hint_init(struct link_hint *hint, const struct call *call, const struct raft_spec *spec)
{
    memset(hint, 0, sizeof *hint);
    hint->call = call;
    hint->spec = spec;
    if (!path_hint_applies(call, spec)) {
        return;
    }

    char folder[PATH_MAX];
    find_project(hint, folder);
    if (realpath(folder, hint->project) == nullptr) {
        hint->project[0] = 0;
    }
}

/* -- paths ------------------------------------------------------------------------------------- */

static bool has_path(const struct link_hint_paths *paths, const char *path)
{
    for (uint32_t i = 0; i < paths->count; i++) {
        if (strcmp(paths->list[i], path) == 0) {
            return true;
        }
    }
    return false;
}

static void add_path(struct link_hint_paths *paths, const char *path)
{
    bool fits = paths->count < LINK_HINT_PATHS && strlen(path) < LINK_HINT_PATH_BYTES;
    if (fits && !has_path(paths, path)) {
        memcpy(paths->list[paths->count++], path, strlen(path) + 1);
    }
}

static bool exists(const char *folder, const char *name)
{
    char path[PATH_MAX];
    struct stat about;
    raft_text_format(path, sizeof path, "%s/%s", folder, name);
    return lstat(path, &about) == 0;
}

static void add_literal(char pattern[PATTERN_BYTES], char letter)
{
    append(pattern, PATTERN_BYTES, strchr("\\*?[", letter) != nullptr ? "\\%c" : "%c", letter);
}

/* The nodes differ only in numbers. So if n1 needs node1.json, the others need their own. */
static void write_pattern(const char *project, const char *name, char pattern[PATTERN_BYTES])
{
    pattern[0] = 0;
    for (const char *at = project; *at != 0; at++) {
        add_literal(pattern, *at);
    }
    append(pattern, PATTERN_BYTES, "/");

    for (const char *at = name; *at != 0;) {
        const struct raft_placeholder word = raft_recipe_placeholder_read(name, at);
        size_t bytes = word.kind == RAFT_WORD_OF_NODE ? word.bytes : strspn(at, "0123456789");
        if (bytes > 0) {
            append(pattern, PATTERN_BYTES, "[0-9]*");
            at += bytes;
        } else {
            add_literal(pattern, *at++);
        }
    }
}

/* The pattern [0-9]* also matches letters after the first digit, which this excludes. */
static bool differs_in_numbers(const char *path, const char *name)
{
    while (*name != 0) {
        const struct raft_placeholder word = raft_recipe_placeholder_read(name, name);
        size_t bytes = word.kind == RAFT_WORD_OF_NODE ? word.bytes : strspn(name, "0123456789");
        if (bytes > 0) {
            path += strspn(path, "0123456789");
            name += bytes;
        } else if (*path++ != *name++) {
            return false;
        }
    }
    return *path == 0;
}

/* Adds the entries of the project that this path stands for, for any node. */
static void add_matches(const char *project, const char *path, struct link_hint_paths *paths)
{
    char name[NAME_BYTES];
    char pattern[PATTERN_BYTES];
    if (!raft_project_links_clean(path, name)) {
        return;
    }
    write_pattern(project, name, pattern);

    glob_t found;
    if (glob(pattern, 0, nullptr, &found) == 0) {
        for (size_t i = 0; i < found.gl_pathc; i++) {
            const char *match = found.gl_pathv[i] + strlen(project) + 1;
            if (differs_in_numbers(match, name)) {
                add_path(paths, match);
            }
        }
    }
    globfree(&found);
}

/* Notes a path and the directories above it. The project may have the files of more nodes than have
 * started. */
static void note_write(struct link_hint *hint, const char *path)
{
    char name[NAME_BYTES];
    if (!raft_project_links_clean(path, name)) {
        return;
    }

    for (char *end = name + strlen(name); end != nullptr; end = strrchr(name, '/')) {
        *end = 0;
        add_matches(hint->project, name, &hint->written);
    }
}

void link_hint_note(void *context, const char *path, bool is_write)
{
    struct link_hint *hint = context;
    if (hint->project[0] == 0) {
        return;
    }

    if (is_write) {
        note_write(hint, path);
    } else if (exists(hint->project, path)) {
        add_matches(hint->project, path, &hint->missed);
    }
}

/* -- errors and the command line --------------------------------------------------------------- */

/* An error may name a file by its full path in the directory of a node. */
static const char *skip_node_folder(const struct link_hint *hint, const char *word)
{
    for (uint32_t i = 0; hint->has_folders && i < hint->spec->nodes_count; i++) {
        char folder[PATH_MAX];
        raft_paths_node_data(&hint->call->paths, hint->spec->nodes[i].id, folder, sizeof folder);
        if (raft_text_starts_with(word, folder) && word[strlen(folder)] == '/') {
            return word + strlen(folder) + 1;
        }
    }
    return word;
}

/* Python lists a directory instead of looking for a module's file, and its error names the module.
 */
static void add_module(const struct link_hint *hint, const char *word,
                       struct link_hint_paths *paths)
{
    char file[NAME_BYTES];
    raft_text_format(file, sizeof file, "%s.py", word);
    add_matches(hint->project, file, paths);
}

/* Indented lines belong to a stack trace, and quote the program's source. */
static void add_errors(const struct link_hint *hint, const char *errors,
                       struct link_hint_paths *paths)
{
    char *copy = raft_strdup(errors);
    for (char *lines = copy, *line; (line = strsep(&lines, "\n")) != nullptr;) {
        if (isspace((unsigned char)line[0])) {
            continue;
        }

        bool names_module = strstr(line, "No module named ") != nullptr;
        for (const char *word; (word = strsep(&line, " \t'\"`:;,=()[]{}")) != nullptr;) {
            add_matches(hint->project, skip_node_folder(hint, word), paths);
            if (names_module) {
                add_module(hint, word, paths);
            }
        }
    }
    free(copy);
}

/* A path may be the value in --conf=DIR, or an element of a list such as out:lib. */
static void add_argument(const struct link_hint *hint, const char *argument,
                         struct link_hint_paths *paths)
{
    const char *equals = strchr(argument, '=');
    char *copy = raft_strdup(equals != nullptr ? equals + 1 : argument);
    for (char *rest = copy, *part; (part = strsep(&rest, ":")) != nullptr;) {
        part[strcspn(part, "*")] = 0;
        add_matches(hint->project, part, paths);
    }
    free(copy);
}

/* The stored line is read, in which an argument that is a file has its full path already. */
static void add_command_line(const struct link_hint *hint, struct link_hint_paths *paths)
{
    struct raft_words words;
    if (path_hint_split_program(hint->call, hint->spec, &words)) {
        for (size_t i = 1; i < words.count; i++) {
            add_argument(hint, words.words[i], paths);
        }
    }
    raft_words_finish(&words);
}

/* -- the hint ---------------------------------------------------------------------------------- */

static bool may_be_written(const struct link_hint *hint, const char *path)
{
    if (hint->written.count == LINK_HINT_PATHS || has_path(&hint->written, path)) {
        return true;
    }

    for (uint32_t i = 0; hint->has_folders && i < hint->spec->nodes_count; i++) {
        char folder[PATH_MAX];
        raft_paths_node_data(&hint->call->paths, hint->spec->nodes[i].id, folder, sizeof folder);
        if (exists(folder, path)) {
            return true;
        }
    }
    return false;
}

/* Adds those of the paths that may be linked. Returns whether any is new. */
static bool add_links(const struct link_hint *hint, const struct link_hint_paths *paths,
                      struct raft_project_links *links)
{
    bool has_new = false;
    for (uint32_t i = 0; i < paths->count; i++) {
        const char *path = paths->list[i];
        char why[128];
        if (strchr(path, ',') == nullptr && !may_be_written(hint, path) &&
            !raft_project_links_cover(links, path)) {
            has_new |= raft_project_links_add(links, hint->project, path, why, sizeof why);
        }
    }
    return has_new;
}

static struct raft_project_links copy_links(const struct link_hint *hint)
{
    return hint->spec != nullptr ? hint->spec->project_links
                                 : (struct raft_project_links){.names = ""};
}

bool link_hint_has_missed(const struct link_hint *hint)
{
    struct raft_project_links links = copy_links(hint);
    return add_links(hint, &hint->missed, &links);
}

static bool choose_links(const struct link_hint *hint, const char *errors,
                         struct raft_project_links *links)
{
    struct link_hint_paths *paths = raft_malloc(sizeof *paths);
    *paths = hint->missed;
    add_errors(hint, errors, paths);
    bool is_found = add_links(hint, paths, links);

    /* An argument is a weaker sign: it may name a directory for the data of each node. */
    if (!is_found) {
        paths->count = 0;
        add_command_line(hint, paths);
        is_found = add_links(hint, paths, links);
    }

    free(paths);
    return is_found;
}

bool link_hint_print(const struct link_hint *hint, const char *errors, const char *flags, FILE *out)
{
    struct raft_project_links links = copy_links(hint);
    if (hint->project[0] == 0 || !choose_links(hint, errors, &links)) {
        return false;
    }

    (void)fputs("  hint: each node runs in its own directory, without the files of your project. "
                "Link those that it needs, but only if the nodes merely read them:\n    ",
                out);

    /* The option takes names that are relative to the working directory. */
    if (raft_file_is_same(hint->project, ".")) {
        path_hint_print_call(hint->call, "link", links.names, flags, out);
    } else {
        char *quoted = raft_json_quote(links.names, strlen(links.names));
        (void)fputs("link: ", out);
        raft_text_print(out, quoted);
        (void)fputs("  # in the recipe\n", out);
        free(quoted);
    }
    return true;
}
