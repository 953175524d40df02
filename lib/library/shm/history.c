/* SPDX-License-Identifier: MIT */
/* Samples the commit index twice a second, in a ring. */
#include "shm/history.h"

#include "shm/layout.h"

enum { COLUMN, COMMIT }; /* the two words of a cell */

/* Returns the number of the present half second. A chart shows it as one column. */
static uint64_t read_column(const struct raft_shm *shm)
{
    return raft_shm_wall_stored(shm) / 1000000 / RAFT_SHM_HISTORY_MS;
}

/* A stale leader writes too, so a column keeps the higher index. If two write at the same moment,
 * the next write corrects it. */
void raft_shm_history_write(struct raft_shm *shm, uint64_t commit)
{
    uint64_t column = read_column(shm);
    raft_shm_word *cell = shm->table->history[column % RAFT_SHM_HISTORY];
    if (atomic_load_explicit(&cell[COLUMN], memory_order_relaxed) == column &&
        atomic_load_explicit(&cell[COMMIT], memory_order_relaxed) >= commit) {
        return;
    }

    /* The column is written last, so that a reader that finds it also finds its commit index. */
    atomic_store_explicit(&cell[COMMIT], commit, memory_order_relaxed);
    atomic_store_explicit(&cell[COLUMN], column, memory_order_release);
}

uint32_t raft_shm_history_read(const struct raft_shm *shm,
                               struct raft_shm_commit_sample list[RAFT_SHM_HISTORY])
{
    uint64_t now = read_column(shm);
    int64_t shift = (int64_t)shm->shift / 1000000 / RAFT_SHM_HISTORY_MS;
    uint32_t count = 0;

    for (uint64_t age = RAFT_SHM_HISTORY; age > 0; age--) {
        uint64_t column = now + 1 - age;
        const raft_shm_word *cell = shm->table->history[column % RAFT_SHM_HISTORY];
        if (atomic_load_explicit(&cell[COLUMN], memory_order_acquire) == column) {
            list[count++] = (struct raft_shm_commit_sample){
                column + (uint64_t)shift,
                atomic_load_explicit(&cell[COMMIT], memory_order_relaxed)};
        }
    }

    return count;
}
