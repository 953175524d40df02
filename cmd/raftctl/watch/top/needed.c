/* SPDX-License-Identifier: MIT */
/* Reads only the view and the events of each needed cluster, and asks none of its nodes. */
#include "top/needed.h"

#include <stdlib.h>

#include "base/assert.h"
#include "spec/needs.h"
#include "top/source.h"

void top_needed_open(struct top_needed *needed, const struct raft_paths *paths,
                     const struct raft_spec *spec, struct top_model *model)
{
    static struct raft_spec other; /* too large for a stack */
    top_needed_close(needed);

    for (uint32_t i = 0; i < spec->needs_count; i++) {
        char unused[256];
        if (raft_needs_read(paths, spec, i, &other, unused, sizeof unused) != RAFT_OK) {
            continue;
        }

        struct top_need *need = &needed->list[needed->count];
        raft_needs_paths(paths, spec->needs[i].cluster, &need->paths);
        need->table = (struct followed_table){.paths = &need->paths};
        need->model = raft_calloc(1, sizeof *need->model);
        top_model_init(need->model, spec->needs[i].name, true);
        model->needed[needed->count++] = need->model;
    }

    model->needed_count = needed->count;
}

void top_needed_close(struct top_needed *needed)
{
    for (struct top_need *need = needed->list; need < needed->list + needed->count; need++) {
        followed_table_close(&need->table);
        top_model_forget(need->model);
        free(need->model);
    }

    needed->count = 0;
}

static void read_need(struct top_need *need)
{
    struct followed_table *table = &need->table;
    followed_table_check(table);
    if (table->shm == nullptr) {
        top_model_vanish(need->model, followed_table_time(table));
        return;
    }

    if (table->archive == nullptr) {
        top_model_begin_run(need->model);
        table->archive = raft_archive_open(&(struct raft_archive_source){
            .data = need->paths.data, .shm = table->shm, .skips_routine = true});
    }

    need->bell = raft_shm_bell(table->shm);
    top_source_read(table->shm, table->archive, need->model);
    top_model_update(need->model, followed_table_time(table));
}

void top_needed_read(struct top_needed *needed)
{
    for (uint32_t i = 0; i < needed->count; i++) {
        read_need(&needed->list[i]);
    }
}

bool top_needed_has_changed(const struct top_needed *needed)
{
    for (const struct top_need *need = needed->list; need < needed->list + needed->count; need++) {
        if (need->table.shm != nullptr && raft_shm_bell(need->table.shm) != need->bell) {
            return true;
        }
    }

    return false;
}
