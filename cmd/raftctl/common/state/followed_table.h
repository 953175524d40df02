/* SPDX-License-Identifier: MIT
 *
 * The status table of a cluster, for the commands that watch it across restarts: `top` and `web`.
 */
#ifndef RAFTCTL_FOLLOWED_TABLE_H
#define RAFTCTL_FOLLOWED_TABLE_H

#include <sys/stat.h>

#include "archive/archive.h"
#include "spec/paths.h"

struct followed_table {
    const struct raft_paths *paths;
    struct raft_shm *shm; /* nullptr = not there */
    struct stat file;     /* that is mapped */
    uint64_t ahead;       /* raft_shm_wall() minus raft_clock_ns() when the table was closed */
    struct raft_archive *archive; /* its reader opens it; nullptr = the table was not read yet */
};

enum raft_error followed_table_open(struct followed_table *table, const struct raft_paths *paths,
                                    char *message, size_t message_bytes);
void followed_table_close(struct followed_table *table);

/* Is the table mapped, and still the file that the path names? */
bool followed_table_is_current(const struct followed_table *table);
/* Unmaps the table if its file was removed or replaced, and maps the new one. */
void followed_table_check(struct followed_table *table);

/* Returns raft_shm_wall(), which goes on when the table is gone. */
uint64_t followed_table_time(const struct followed_table *table);

#endif
