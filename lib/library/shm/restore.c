/* SPDX-License-Identifier: MIT */
/* Prepares the status table for nodes whose data has been replaced (run.h). */
#include "shm/layout.h"
#include "shm/run.h"

uint64_t raft_shm_restored(const struct raft_shm *shm)
{
    return atomic_load(&shm->table->restored);
}

void raft_shm_set_restored(struct raft_shm *shm, uint64_t seq)
{
    atomic_store(&shm->table->restored, seq);
}

void raft_shm_forget_data(struct raft_shm *shm)
{
    static const struct raft_shm_node no_node;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        struct raft_shm_node_cell *cell = &shm->table->nodes[slot];
        if (!raft_shm_node_read(shm, slot, &(struct raft_shm_node){})) {
            continue;
        }

        for (uint32_t kind = 0; kind < RAFT_SHM_MARK_KINDS; kind++) {
            raft_shm_marks_clear(shm, slot, (enum raft_shm_mark_kind)kind, 1);
        }
        raft_shm_pair_write(&cell->pair, cell->words[0], &no_node, sizeof no_node, false);
    }

    raft_shm_notes_forget_data(shm);
}
