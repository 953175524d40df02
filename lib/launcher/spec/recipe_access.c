/* SPDX-License-Identifier: MIT */
/* The key that keeps other users away from the gossip of a recipe's servers over UDP. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/random.h"
#include "base/text.h"
#include "serializer/base64.h"
#include "spec/recipe.h"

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
