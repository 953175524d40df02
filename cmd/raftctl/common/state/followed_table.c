/* SPDX-License-Identifier: MIT
 *
 * Maps the status table of a running cluster, and follows it across restarts.
 */
#include "state/followed_table.h"

#include <limits.h>
#include <stdio.h>

#include "base/clock.h"
#include "spec/running.h"

enum raft_error followed_table_open(struct followed_table *table, const struct raft_paths *paths,
                                    char *message, size_t message_bytes)
{
    char path[PATH_MAX];
    *table = (struct followed_table){.paths = paths, .ahead = table->ahead};
    raft_paths_table(paths, path, sizeof path);
    if (stat(path, &table->file) != 0) {
        snprintf(message, message_bytes,
                 raft_running_is_connected(paths)
                     ? "cluster %s is not connected; reconnect with: raftctl -c %s connect FILE"
                     : "cluster %s is not running; start it with: raftctl -c %s up",
                 paths->name, paths->name);
        return RAFT_NOT_FOUND;
    }

    return raft_shm_open(path, false, &table->shm, message, message_bytes);
}

/* Without a table the time continues from its last value: `ahead` is its offset from our clock. */
uint64_t followed_table_time(const struct followed_table *table)
{
    return table->shm != nullptr ? raft_shm_wall(table->shm) : raft_clock_ns() + table->ahead;
}

void followed_table_close(struct followed_table *table)
{
    table->ahead = followed_table_time(table) - raft_clock_ns();
    raft_archive_close(&table->archive);
    raft_shm_close(&table->shm);
}

bool followed_table_is_current(const struct followed_table *table)
{
    char path[PATH_MAX];
    struct stat file;
    raft_paths_table(table->paths, path, sizeof path);
    return table->shm && stat(path, &file) == 0 && file.st_dev == table->file.st_dev &&
           file.st_ino == table->file.st_ino;
}

void followed_table_check(struct followed_table *table)
{
    if (followed_table_is_current(table)) {
        return;
    }

    followed_table_close(table);
    char message[256];
    if (followed_table_open(table, table->paths, message, sizeof message) != RAFT_OK) {
        followed_table_close(table); /* The cluster is down. */
    }
}
