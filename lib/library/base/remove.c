/* SPDX-License-Identifier: MIT */
/* Walks a tree depth first, so that each directory is empty when it is deleted. */
#include "base/remove.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>

enum { OPEN_FOLDERS = 8 };

/* nftw() passes no context. */
static thread_local struct {
    bool keeps_top;
    int error; /* the first one */
} walk;

/* Another process may delete the same files. */
static void note_error(void)
{
    if (walk.error == 0 && errno != ENOENT) {
        walk.error = errno;
    }
}

static int remove_entry(const char *path, const struct stat *, int, struct FTW *place)
{
    bool is_kept = place->level == 0 && walk.keeps_top;
    if (!is_kept && remove(path) != 0) {
        note_error();
    }
    return 0;
}

static bool remove_all(const char *path, bool keeps_top)
{
    walk.keeps_top = keeps_top;
    walk.error = 0;
    if (nftw(path, remove_entry, OPEN_FOLDERS, FTW_DEPTH | FTW_PHYS | FTW_MOUNT) != 0) {
        note_error();
    }

    errno = walk.error;
    return walk.error == 0;
}

bool raft_remove_tree(const char *path)
{
    return remove_all(path, false);
}

bool raft_remove_contents(const char *path)
{
    return remove_all(path, true);
}
