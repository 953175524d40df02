/* SPDX-License-Identifier: MIT
 *
 * Deletes directory trees. No symbolic link is followed, and no mounted file system is entered.
 * After an error the other entries are still deleted.
 */
#ifndef RAFT_BASE_REMOVE_H
#define RAFT_BASE_REMOVE_H

/* Deletes a file, or a directory with all its contents. A path that does not exist counts as
 * deleted. False: errno has the first error. */
[[nodiscard]] bool raft_remove_tree(const char *path);

/* The same, but keeps the directory itself. */
[[nodiscard]] bool raft_remove_contents(const char *path);

#endif
