/* SPDX-License-Identifier: MIT */
/* Finds the entries of the project that differ from a path only in the number of a node. */
#include "project/link_paths.h"

#include <glob.h>
#include <string.h>

#include "command/command.h"
#include "spec/recipe_placeholders.h"

enum { NAME_BYTES = RAFT_PROJECT_NAMES_BYTES, PATTERN_BYTES = 2 * PATH_MAX + 8 * NAME_BYTES };

bool link_paths_has(const struct link_paths *paths, const char *path)
{
    for (uint32_t i = 0; i < paths->count; i++) {
        if (strcmp(paths->list[i], path) == 0) {
            return true;
        }
    }
    return false;
}

static void add_path(struct link_paths *paths, const char *path)
{
    bool fits = paths->count < LINK_PATHS_MAX && strlen(path) < LINK_PATH_BYTES;
    if (fits && !link_paths_has(paths, path)) {
        memcpy(paths->list[paths->count++], path, strlen(path) + 1);
    }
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

void link_paths_add_matches(const char *project, const char *path, struct link_paths *paths)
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
