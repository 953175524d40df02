/* SPDX-License-Identifier: MIT */
/* Stores "marks": samples of a node's log, state and votes, which `raftctl check` compares. There
 * is no lock. A reader skips a mark whose checksum is wrong, such as one that is being written. */
#include "base/assert.h"
#include "shm/layout.h"

/* Each level is a ring of the newest marks whose index is a multiple of its stride. So a higher
 * level reaches further back. */
static const raft_index strides[RAFT_SHM_MARK_LEVELS] = {1, 64, 4096};

/* Each field has its own odd factor, so the sum changes if any one field changes. */
static uint64_t compute_checksum(const struct raft_shm_mark *mark)
{
    return ((mark->index * 3 + mark->term) * 5 + mark->value) * 7 + mark->present + 1;
}

static void write_mark(struct raft_shm_mark_cell *cell, const struct raft_shm_mark *mark)
{
    uint64_t sum = compute_checksum(mark);

    atomic_store_explicit(&cell->sum, 0, memory_order_relaxed);
    atomic_thread_fence(memory_order_release);

    atomic_store_explicit(&cell->index, mark->index, memory_order_relaxed);
    atomic_store_explicit(&cell->term, mark->term, memory_order_relaxed);
    atomic_store_explicit(&cell->value, mark->value, memory_order_relaxed);
    atomic_store_explicit(&cell->present, mark->present, memory_order_relaxed);

    atomic_store_explicit(&cell->sum, sum, memory_order_release);
}

void raft_shm_mark_write(struct raft_shm *shm, uint32_t slot, enum raft_shm_mark_kind kind,
                         const struct raft_shm_mark *mark)
{
    ASSERT(shm->writable && slot < RAFT_NODES_MAX);
    struct raft_shm_mark_cell *cells = shm->table->marks[slot].marks[kind];
    for (uint32_t level = 0; level < RAFT_SHM_MARK_LEVELS; level++) {
        raft_index ordinal = mark->index / strides[level];
        if (mark->index % strides[level] != 0) {
            return; /* Then it is no multiple of a larger stride either. */
        }

        write_mark(&cells[level * RAFT_SHM_MARKS_PER_LEVEL + ordinal % RAFT_SHM_MARKS_PER_LEVEL],
                   mark);
    }
}

void raft_shm_marks_clear(struct raft_shm *shm, uint32_t slot, enum raft_shm_mark_kind kind,
                          raft_index first)
{
    ASSERT(shm->writable && slot < RAFT_NODES_MAX);
    const struct raft_shm_mark none = {.index = 0};
    struct raft_shm_mark_cell *cells = shm->table->marks[slot].marks[kind];
    for (uint32_t i = 0; i < RAFT_SHM_MARKS; i++) {
        if (atomic_load_explicit(&cells[i].index, memory_order_relaxed) >= first) {
            write_mark(&cells[i], &none);
        }
    }
}

uint32_t raft_shm_marks_read(const struct raft_shm *shm, uint32_t slot,
                             enum raft_shm_mark_kind kind,
                             struct raft_shm_mark marks[RAFT_SHM_MARKS])
{
    ASSERT(slot < RAFT_NODES_MAX);
    const struct raft_shm_mark_cell *cells = shm->table->marks[slot].marks[kind];
    uint32_t count = 0;

    for (uint32_t i = 0; i < RAFT_SHM_MARKS; i++) {
        uint64_t sum = atomic_load_explicit(&cells[i].sum, memory_order_acquire);
        struct raft_shm_mark mark = {
            .index = atomic_load_explicit(&cells[i].index, memory_order_relaxed),
            .term = atomic_load_explicit(&cells[i].term, memory_order_relaxed),
            .value = atomic_load_explicit(&cells[i].value, memory_order_relaxed),
            .present = atomic_load_explicit(&cells[i].present, memory_order_relaxed)};
        atomic_thread_fence(memory_order_acquire);

        if (mark.index != 0 && sum == compute_checksum(&mark)) {
            marks[count++] = mark;
        }
    }

    return count;
}

void raft_shm_marks_raise(const struct raft_shm *shm, uint32_t slot, struct raft_shm_mark *newest)
{
    struct raft_shm_mark marks[RAFT_SHM_MARKS];
    uint32_t count = raft_shm_marks_read(shm, slot, RAFT_SHM_MARK_APPLIED, marks);
    for (uint32_t i = 0; i < count; i++) {
        if (marks[i].index > newest->index && marks[i].term != 0) {
            *newest = marks[i];
        }
    }
}
