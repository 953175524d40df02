/* SPDX-License-Identifier: MIT
 *
 * A set of clean paths that exist in the user's project, for the hint about --link.
 */
#ifndef RAFTCTL_LINK_PATHS_H
#define RAFTCTL_LINK_PATHS_H

#include <stdint.h>

enum { LINK_PATHS_MAX = 128, LINK_PATH_BYTES = 256 };

struct link_paths {
    uint32_t count;
    char list[LINK_PATHS_MAX][LINK_PATH_BYTES];
};

bool link_paths_has(const struct link_paths *paths, const char *path);

/* Adds the entries of the project that this path stands for, for any node. */
void link_paths_add_matches(const char *project, const char *path, struct link_paths *paths);

#endif
