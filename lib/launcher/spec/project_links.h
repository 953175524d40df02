/* SPDX-License-Identifier: MIT
 *
 * The files and directories of the user's project that each node finds in its own directory, as
 * symbolic links: the option --link, and the field `link` of a cluster file.
 *
 * All nodes share what a link points to, so links are for reading. Whatever empties a node's
 * directory or cuts its power must not follow them.
 */
#ifndef RAFT_SPEC_PROJECT_LINKS_H
#define RAFT_SPEC_PROJECT_LINKS_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

enum { RAFT_PROJECT_LINKS_MAX = 64, RAFT_PROJECT_NAMES_BYTES = 1024 };

/* All zeros has no links. */
struct raft_project_links {
    char folder[PATH_MAX];                /* of the project, absolute */
    char names[RAFT_PROJECT_NAMES_BYTES]; /* relative paths, with commas; none is inside another */
};

/* Adds a list of names with commas between them, which are relative to `folder`. A directory
 * replaces the names inside it. False: `why` names the first one that cannot be linked. */
bool raft_project_links_add(struct raft_project_links *links, const char *folder, const char *names,
                            char *why, size_t why_bytes);

/* Copies the first name of a list, and moves *names behind it. False: the list has ended. */
bool raft_project_links_next(const char **names, char name[RAFT_PROJECT_NAMES_BYTES]);

/* Writes a path without "." and needless slashes. False: it is too long, or it is not inside the
 * directory to which it is relative. */
bool raft_project_links_clean(const char *path, char name[RAFT_PROJECT_NAMES_BYTES]);

/* Returns whether a clean path is one of the names, or lies inside one. */
bool raft_project_links_cover(const struct raft_project_links *links, const char *path);

/* Creates the links that a node's directory lacks. An entry that exists there stays as it is.
 * False: `why` says what has failed. */
[[nodiscard]] bool raft_project_links_make(const struct raft_project_links *links,
                                           const char *node_folder, char *why, size_t why_bytes);

/* A hash of the sizes and dates of what each link points to. */
struct raft_project_state {
    uint64_t hashes[RAFT_PROJECT_LINKS_MAX];
};
struct raft_project_state raft_project_links_survey(const struct raft_project_links *links);

/* Writes the first name whose files have changed since that survey. False: there is none. */
bool raft_project_links_find_change(const struct raft_project_links *links,
                                    const struct raft_project_state *before,
                                    char name[RAFT_PROJECT_NAMES_BYTES]);

#endif
