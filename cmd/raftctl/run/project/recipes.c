/* SPDX-License-Identifier: MIT */
/* Lists the installed recipes. */
#include "project/recipes.h"

#include <dirent.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "children/node_program.h"
#include "spec/paths.h"

bool recipes_find(const char *name, char path[PATH_MAX])
{
    char relative[96];
    char installed[PATH_MAX];
    raft_text_format(relative, sizeof relative, RAFT_RECIPE_BUNDLED "/%.32s.yaml", name);
    return raft_paths_is_name(name) && find_installed(relative, installed, sizeof installed) &&
           realpath(installed, path) != nullptr;
}

void recipes_list(const char *joint, char text[RECIPES_TEXT])
{
    char folder[PATH_MAX];
    struct dirent **entries = nullptr;
    int count = find_installed(RAFT_RECIPE_BUNDLED, folder, sizeof folder)
                    ? scandir(folder, &entries, nullptr, alphasort)
                    : -1;

    text[0] = '\0';
    for (int i = 0; i < count; i++) {
        char *name = entries[i]->d_name;
        char *suffix = strrchr(name, '.');
        if (suffix != nullptr && strcmp(suffix, ".yaml") == 0) {
            *suffix = '\0';
            if (raft_paths_is_name(name)) {
                raft_text_join(text, RECIPES_TEXT, joint, "%s", name);
            }
        }
        free(entries[i]);
    }
    free(entries);
}

const struct raft_recipe *recipes_read_stored(const struct call *call)
{
    static struct raft_spec spec; /* Both are too large for a stack. */
    static struct raft_recipe recipe;
    char why[512];

    must(call_spec(call, &spec));
    must_succeed(call, raft_recipe_read(&spec, "recipe", &recipe, why, sizeof why), why);
    return &recipe;
}
