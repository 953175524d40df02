/* SPDX-License-Identifier: MIT
 *
 * Short files that the programs or the kernel write. Files that people write are read by input.h.
 */
#ifndef RAFT_BASE_FILE_H
#define RAFT_BASE_FILE_H

#include <dirent.h>
#include <linux/limits.h>
#include <sys/types.h>

#include "base/span.h"

/* Reads less than `bytes` and adds a NUL byte. Returns the length; 0 if the file is empty or cannot
 * be read. Allocates no memory, so it is safe after fork(). */
size_t raft_file_read(const char *path, char *text, size_t bytes);

/* Returns whether both paths exist and lead to the same file or folder. */
bool raft_file_is_same(const char *one, const char *other);

/* Closes a descriptor, unless it is negative, and sets it to -1. It ignores an error and keeps
 * errno, so written data must be synced or checked first. */
void raft_file_close(int *fd);

/* Returns the next name in a folder. After the last one it closes the folder and returns nullptr. A
 * folder that is nullptr has no names. */
const char *raft_file_next(DIR **folder);

/* How raft_file_make_folder() treats the folders that it creates, and what it reports. */
struct raft_file_making {
    mode_t mode;
    void (*adjust_parent)(
        const char *folder); /* is called for each new parent; nullptr = nothing */
    char failed[PATH_MAX];   /* gets the folder that could not be created */
};

/* Creates a folder and its missing parents, like mkdir -p. False: errno has the reason. */
[[nodiscard]] bool raft_file_make_folder(const char *path, struct raft_file_making *making);

/* Creates the folder that contains `path` in the same way. A failure shows when `path` is used. */
void raft_file_make_parents(const char *path, mode_t mode);

enum raft_file_flags {
    RAFT_FILE_DURABLE = 1, /* syncs the file, and then its folder */
    RAFT_FILE_SECRET = 2   /* only the user can read it */
};

/* Writes PATH.new and renames it to PATH, so that a reader never sees a part of it. False: errno
 * has the reason. */
[[nodiscard]] bool raft_file_replace(const char *path, struct raft_span content, unsigned flags);

#endif
