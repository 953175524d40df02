/* SPDX-License-Identifier: MIT */
/* What keeps other users away from a recipe's servers: the door, and the key of gossip over UDP. */
#include "spec/recipe_access.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/random.h"
#include "base/text.h"
#include "serializer/base64.h"

bool raft_recipe_has_open_variable(void)
{
    const char *value = getenv(RAFT_OPEN_VARIABLE);
    return value != nullptr && strcmp(value, "1") == 0;
}

bool raft_recipe_needs_door(const struct raft_recipe *recipe, const struct raft_spec *spec)
{
    return raft_recipe_admits_only_owner(recipe, spec) && !raft_recipe_has_open_variable();
}

bool raft_recipe_make_gossip_key(const char *node_folder, char path[PATH_MAX])
{
    raft_recipe_shared_path(node_folder, RAFT_RECIPE_GOSSIP_KEY, path);
    if (access(path, F_OK) == 0) {
        return true;
    }

    uint64_t key[4];
    char text[2 * sizeof key];
    for (size_t i = 0; i < sizeof key / sizeof key[0]; i++) {
        key[i] = raft_random_system();
    }
    raft_base64_put((struct raft_span){key, sizeof key}, text);

    char draft[PATH_MAX];
    raft_text_format(draft, sizeof draft, "%s.%d", path, getpid());
    raft_file_make_parents(path, 0700);
    if (!raft_file_replace(draft, (struct raft_span){text, strlen(text)},
                           RAFT_FILE_DURABLE | RAFT_FILE_SECRET)) {
        return false;
    }

    /* The nodes start at the same time, and the first link wins. */
    bool is_made = link(draft, path) == 0 || errno == EEXIST;
    return unlink(draft) == 0 && is_made;
}
