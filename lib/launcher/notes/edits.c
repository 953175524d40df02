/* SPDX-License-Identifier: MIT */
/* Reads from the status table whether the cluster was edited, and what kind of nodes it has. */
#include "notes/edits.h"

#include "shm/cause.h"
#include "shm/node_kinds.h"

bool raft_note_edits_only_files(const struct raft_shm *shm)
{
    return raft_kinds[raft_shm_kind(shm)].is_foreign;
}

void raft_note_edits_mark(const struct raft_shm *shm, enum raft_live_check check,
                          struct raft_note_verdict *verdict)
{
    verdict->is_after_edit = raft_shm_is_edited(shm);
    if (verdict->is_after_edit && raft_note_edits_only_files(shm)) {
        verdict->is_after_edit = (RAFT_NOTE_CHECKS_OF_FILES >> check & 1) != 0;
        verdict->is_after_file_edit = verdict->is_after_edit;
    }
}
