/* SPDX-License-Identifier: MIT
 *
 * Maps the status table of a running cluster for the dashboard, and follows it across restarts.
 */
#include "top/table.h"

#include <limits.h>
#include <stdio.h>

#include "base/clock.h"
#include "shm/history.h"
#include "spec/running.h"
#include "top/source.h"

enum raft_error top_table_open(struct top_table *table, const struct raft_paths *paths,
                               char *message, size_t message_bytes)
{
    char path[PATH_MAX];
    *table = (struct top_table){.paths = paths, .ahead = table->ahead};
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

/* Without a table the time goes on from where it was: `ahead` is its offset from our clock. */
uint64_t top_table_time(const struct top_table *table)
{
    return table->shm != NULL ? raft_shm_wall(table->shm) : raft_clock_ns() + table->ahead;
}

void top_table_close(struct top_table *table)
{
    table->ahead = top_table_time(table) - raft_clock_ns();
    raft_archive_close(&table->archive);
    raft_shm_close(&table->shm);
}

bool top_table_is_current(const struct top_table *table)
{
    char path[PATH_MAX];
    struct stat file;
    raft_paths_table(table->paths, path, sizeof path);
    return table->shm && stat(path, &file) == 0 && file.st_dev == table->file.st_dev &&
           file.st_ino == table->file.st_ino;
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

/* Adds the commit index at the end of each half second since the last read. Without these, the
 * graph would rise and fall with the times of the reads. */
static void read_history(const struct raft_shm *shm, struct top_model *model)
{
    struct top_rates *rates = &model->rates;
    struct raft_shm_commit_sample past[RAFT_SHM_HISTORY];
    uint32_t count = raft_shm_history_read(shm, past);

    for (uint32_t i = 0; i < count; i++) {
        uint64_t ms = top_model_rates_ms(model, past[i].column * RAFT_SHM_HISTORY_MS * 1000000);
        /* A new or a stale leader may have written too low an index. */
        if (ms / TOP_RATES_MS >= rates->column && past[i].commit >= rates->commit &&
            past[i].commit <= model->view.commit) {
            top_rates_add(rates, ms, rates->commit); /* A gap before it has no commits. */
            top_rates_add(rates, ms, past[i].commit);
        }
    }
}

bool top_table_read(struct top_table *table, struct top_model *model)
{
    if (table->shm) {
        /* Read the bell before the table, so that a change in between causes another read. */
        table->bell = raft_shm_bell(table->shm);
        if (table->archive == NULL) {
            table->archive = raft_archive_open(&(struct raft_archive_source){
                .data = table->paths->data, .shm = table->shm, .skips_routine = true});
        }

        top_source_read(table->shm, table->archive, model);
        read_history(table->shm, model);
    }

    return table->shm != NULL;
}

/* Also true while an event has its number but is not written yet. */
bool top_table_has_changed(const struct top_table *table)
{
    return table->shm && (raft_shm_bell(table->shm) != table->bell || table->archive == NULL ||
                          raft_archive_cursor(table->archive).next <= raft_shm_seq(table->shm));
}
