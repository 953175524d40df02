/* SPDX-License-Identifier: MIT
 *
 * The directory of a store: locks it, reserves disk space before a write, and makes new files
 * durable.
 */
#ifndef RAFT_LOG_DIRECTORY_H
#define RAFT_LOG_DIRECTORY_H

#include <sys/types.h>

#include "log/log.h"

/* This file is in the directory while raftnode --recover runs, and after it failed. */
#define RAFT_DIRECTORY_RECOVERING "data.mdb.part"

/* Whether the directory has that file, so that its node must found no cluster. The text is a
 * warning for that case. */
bool raft_directory_is_recovering(const char *directory, char *text, size_t text_bytes);

/* Locks <directory>/owner.lock until the descriptor is closed. RAFT_BUSY: another process has the
 * lock. */
enum raft_error raft_directory_lock(const char *directory, int *fd, char *message,
                                    size_t message_bytes);

/* Closes that descriptor; -1 is allowed. The process that took the lock also releases it for its
 * children, which share it after a fork(). */
void raft_directory_unlock(int *fd, pid_t owner);

/* Returns whether another process has the store in this directory open. It takes no lock, so it
 * cannot disturb a node that starts. This process must not have that store open. */
bool raft_directory_is_in_use(const char *directory);

/* Makes the file names in the directory durable. */
enum raft_error raft_directory_sync(const char *directory);

/* Syncs all folders above the directory that are on its disk and that this user may read. */
enum raft_error raft_directory_sync_parents(const char *directory);

/* In place of a directory, a store may get /proc/self/fd/N of an open data file that nothing else
 * uses. It then has no other files, and locks this one. For writing, it must be is_temporary. */
bool raft_directory_is_open_file(const char *directory);

/* Returns the maximum size of a file (ulimit -f). A write beyond it raises SIGXFSZ. */
uint64_t raft_directory_file_limit(void);

/* Whether a write or sync of this file has failed with this errno because the disk is full. That
 * happens in spite of allocated blocks where the file system never overwrites them, as btrfs. */
bool raft_directory_is_full(int fd, int code);

/* How much of a file has disk space. */
struct raft_directory_space {
    uint64_t bytes;      /* allocated */
    uint64_t bytes_max;  /* upper limit */
    bool is_unsupported; /* the file system cannot reserve space */
};

/* Allocates disk space for the first `bytes` of a file, so that writing them cannot fail for lack
 * of space. RAFT_FULL: there is no room and nothing was written. */
enum raft_error raft_directory_reserve(struct raft_directory_space *space, int fd, uint64_t bytes);

/* The same for space that is not needed yet. It leaves a few megabytes of the disk to other files.
 * Returns whether the space is allocated. */
bool raft_directory_reserve_ahead(struct raft_directory_space *space, int fd, uint64_t bytes);

/* Allocates blocks for any holes in the file, and sets *bytes to the allocated size. Returns false
 * if that fails, or if the file is larger than ulimit -f allows. */
[[nodiscard]] bool raft_directory_fill_holes(struct raft_directory_space *space, int fd,
                                             uint64_t *bytes);

#endif
