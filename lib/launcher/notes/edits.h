/* SPDX-License-Identifier: MIT
 *
 * Says which failures of the checks (live/live.h) an edit by hand can explain.
 */
#ifndef RAFT_NOTES_EDITS_H
#define RAFT_NOTES_EDITS_H

#include "notes/verdict.h"

/* With other files, a node may have forgotten its term, its vote and its entries. The other checks
 * compare only the states of one process. */
enum {
    RAFT_NOTE_CHECKS_OF_FILES = 1 << RAFT_LIVE_ELECTION | 1 << RAFT_LIVE_VOTES |
                                1 << RAFT_LIVE_LOG_MATCHING | 1 << RAFT_LIVE_COMPLETENESS |
                                1 << RAFT_LIVE_STATE_MACHINE | 1 << RAFT_LIVE_PROMISES
};

/* Only our own Raft can be edited while it runs, with `poke`, which may break every rule. */
bool raft_note_edits_only_files(const struct raft_shm *shm);

/* Notes in a new verdict of this check whether an edit may be its cause. */
void raft_note_edits_mark(const struct raft_shm *shm, enum raft_live_check check,
                          struct raft_note_verdict *verdict);

#endif
