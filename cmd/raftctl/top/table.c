/* SPDX-License-Identifier: MIT */
#include "top/table.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "shm/history.h"
#include "top/source.h"

/* Finds the file that the path names now; false if there is none. */
static bool find_file(const struct raft_paths *paths, dev_t *device, ino_t *inode)
{
    char path[PATH_MAX];
    struct stat status;
    raft_paths_table(paths, path, sizeof path);
    if (stat(path, &status) != 0) {
        return false;
    }
    *device = status.st_dev;
    *inode = status.st_ino;
    return true;
}

enum raft_error top_table_open(struct top_table *table, const struct raft_paths *paths,
                               char *message, size_t message_bytes)
{
    char path[PATH_MAX];
    *table = (struct top_table){.paths = paths, .ahead = table->ahead, .cursor = {.next = 1}};
    raft_paths_table(paths, path, sizeof path);
    if (!find_file(paths, &table->device, &table->inode)) {
        snprintf(message, message_bytes, "cluster %s is not running; raftctl -c %s up starts it",
                 paths->name, paths->name);
        return RAFT_NOT_FOUND;
    }
    return raft_shm_open(path, false, &table->shm, message, message_bytes);
}

uint64_t top_table_time(const struct top_table *table)
{
    return table->shm != NULL ? raft_shm_wall(table->shm) : raft_clock_ns() + table->ahead;
}

void top_table_close(struct top_table *table)
{
    table->ahead = top_table_time(table) - raft_clock_ns();
    raft_shm_close(&table->shm);
}

bool top_table_is_current(const struct top_table *table)
{
    dev_t device = 0;
    ino_t inode = 0;
    return table->shm && find_file(table->paths, &device, &inode) && device == table->device &&
           inode == table->inode;
}

void top_table_check(struct top_table *table)
{
    if (top_table_is_current(table)) {
        return;
    }
    top_table_close(table);
    char message[256];
    if (top_table_open(table, table->paths, message, sizeof message) != RAFT_OK) {
        top_table_close(table); /* The screen shows that the cluster is down. */
    }
}

/* Adds the commits from before the dashboard was opened to the commit rate. */
static void read_history(const struct raft_shm *shm, struct top_model *model)
{
    uint64_t frozen_ms = model->frozen_total / 1000000; /* This time is left out of the graph. */
    struct raft_shm_commit_sample past[RAFT_SHM_HISTORY];
    uint32_t count = raft_shm_history_read(shm, past);
    for (uint32_t i = 0; i < count; i++) {
        top_rates_add(&model->rates, past[i].column * RAFT_SHM_HISTORY_MS - frozen_ms,
                      past[i].commit);
    }
}

bool top_table_read(struct top_table *table, struct top_model *model)
{
    if (table->shm) {
        table->bell = raft_shm_bell(table->shm);
        top_source_read(table->shm, &table->cursor, model);
        if (model->rates.column == 0) {
            read_history(table->shm, model);
        }
    }
    return table->shm != NULL;
}

/* Also true while an event has its number but is not written yet. */
bool top_table_has_changed(const struct top_table *table)
{
    return table->shm && (raft_shm_bell(table->shm) != table->bell ||
                          table->cursor.next <= raft_shm_seq(table->shm));
}
