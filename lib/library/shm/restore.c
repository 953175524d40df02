/* SPDX-License-Identifier: MIT */
/* Prepares the status table for nodes whose data has been replaced (run.h). */
#include "shm/layout.h"
#include "shm/notes.h"
#include "shm/run.h"

uint64_t raft_shm_restored(const struct raft_shm *shm)
{
    return atomic_load(&shm->table->restored);
}

void raft_shm_set_restored(struct raft_shm *shm, uint64_t seq)
{
    atomic_store(&shm->table->restored, seq);
}

/* Only notes that exist are overwritten, because the others take no space. */
static void forget_notes(const struct raft_shm *shm, enum raft_shm_note_kind kind)
{
    char text[RAFT_SHM_NOTE_BYTES];
    for (uint32_t i = 0; i < raft_shm_note_places[kind].count; i++) {
        if (raft_shm_note_read(shm, kind, i, text) > 0) {
            /* It fails if another kind of node uses these bytes, which must then stay. */
            (void)raft_shm_note_write(shm, kind, i, "");
        }
    }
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

    static const enum raft_shm_note_kind kinds[] = {
        RAFT_SHM_NOTE_GROUP,      RAFT_SHM_NOTE_APPLIED,    RAFT_SHM_NOTE_PROBED,
        RAFT_SHM_NOTE_LEADERSHIP, RAFT_SHM_NOTE_ADVICE,     RAFT_SHM_NOTE_SPACE,
        RAFT_SHM_NOTE_UNVERIFIED, RAFT_SHM_NOTE_NO_SNAPSHOT};
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        forget_notes(shm, kinds[i]);
    }
}
