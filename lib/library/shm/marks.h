/* SPDX-License-Identifier: MIT
 *
 * A mark is a sample of a node's log, state or votes. Other programs use marks to compare the nodes
 * (live/live.h). Of each kind the table keeps three levels: the last 16 marks, the last 16 whose
 * index is a multiple of 64, and the last 16 whose index is a multiple of 4096.
 */
#ifndef RAFT_SHM_MARKS_H
#define RAFT_SHM_MARKS_H

#include "shm/shm.h"

enum raft_shm_mark_kind {
    RAFT_SHM_MARK_ENTRY,   /* the entry was appended; value is a hash of it */
    RAFT_SHM_MARK_APPLIED, /* the entry was applied; value is the digest of the state after it */
    RAFT_SHM_MARK_VOTE /* index is a term, value the candidate that was told of this node's vote */
};

enum { RAFT_SHM_MARK_KINDS = 3, RAFT_SHM_MARK_LEVELS = 3, RAFT_SHM_MARKS_PER_LEVEL = 16 };
enum { RAFT_SHM_MARKS = RAFT_SHM_MARK_LEVELS * RAFT_SHM_MARKS_PER_LEVEL };

struct raft_shm_mark {
    raft_index index;
    raft_term term;
    uint64_t value;
    raft_term present; /* the node's own term when it made the mark */
};

/* Written by the node. */
void raft_shm_mark_write(struct raft_shm *shm, uint32_t slot, enum raft_shm_mark_kind kind,
                         const struct raft_shm_mark *mark);
/* Removes the marks of entries from `first` on, which have left the log. */
void raft_shm_marks_clear(struct raft_shm *shm, uint32_t slot, enum raft_shm_mark_kind kind,
                          raft_index first);
/* Returns how many were copied, at most RAFT_SHM_MARKS. */
uint32_t raft_shm_marks_read(const struct raft_shm *shm, uint32_t slot,
                             enum raft_shm_mark_kind kind,
                             struct raft_shm_mark marks[RAFT_SHM_MARKS]);
/* Replaces *newest with the slot's last applied entry of a known term, if its index is higher. */
void raft_shm_marks_raise(const struct raft_shm *shm, uint32_t slot, struct raft_shm_mark *newest);

#endif
