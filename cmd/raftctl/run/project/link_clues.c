/* SPDX-License-Identifier: MIT */
#include "project/link_clues.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/words.h"
#include "project/path_hint.h"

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
static void add_module(const struct link_hint *hint, const char *word, struct link_paths *paths)
{
    char file[RAFT_PROJECT_NAMES_BYTES];
    raft_text_format(file, sizeof file, "%s.py", word);
    link_paths_add_matches(hint->project, file, paths);
}

/* Indented lines belong to a stack trace, and quote the program's source. */
void link_clues_add_errors(const struct link_hint *hint, const char *errors,
                           struct link_paths *paths)
{
    char *copy = raft_strdup(errors);
    for (char *lines = copy, *line; (line = strsep(&lines, "\n")) != nullptr;) {
        if (isspace((unsigned char)line[0])) {
            continue;
        }

        bool names_module = strstr(line, "No module named ") != nullptr;
        for (const char *word; (word = strsep(&line, " \t'\"`:;,=()[]{}")) != nullptr;) {
            link_paths_add_matches(hint->project, skip_node_folder(hint, word), paths);
            if (names_module) {
                add_module(hint, word, paths);
            }
        }
    }
    free(copy);
}

/* A path may be the value in --conf=DIR, or an element of a list such as out:lib. */
static void add_argument(const struct link_hint *hint, const char *argument,
                         struct link_paths *paths)
{
    const char *equals = strchr(argument, '=');
    char *copy = raft_strdup(equals != nullptr ? equals + 1 : argument);
    for (char *rest = copy, *part; (part = strsep(&rest, ":")) != nullptr;) {
        part[strcspn(part, "*")] = 0;
        link_paths_add_matches(hint->project, part, paths);
    }
    free(copy);
}

/* The stored line is read, in which an argument that is a file has its full path already. */
void link_clues_add_command_line(const struct link_hint *hint, struct link_paths *paths)
{
    struct raft_words words;
    if (path_hint_split_program(hint->call, hint->spec, &words)) {
        for (size_t i = 1; i < words.count; i++) {
            add_argument(hint, words.words[i], paths);
        }
    }
    raft_words_finish(&words);
}
