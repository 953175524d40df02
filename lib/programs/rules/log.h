/* SPDX-License-Identifier: MIT
 *
 * The entries that a user's own program is known to have.
 *
 * The entries up to `base` are not kept: the program had them before we saw a message, or they were
 * too many. At most the term of the entry `base` is known.
 */
#ifndef RAFT_PROGRAM_LOG_H
#define RAFT_PROGRAM_LOG_H

#include "raft/types.h"

enum { RAFT_PROGRAM_LOG_ENTRIES = 100000, RAFT_PROGRAM_LOG_BYTES = 64 << 20 };

struct raft_program_log {
    raft_index base;
    raft_term base_term;        /* 0 = not known, or the term of an empty first entry */
    struct raft_entry *entries; /* from base + 1 on; their data is owned */
    size_t first;               /* the place of entry base + 1 */
    size_t end;                 /* the place after the last entry */
    size_t room;                /* capacity of `entries` */
    size_t bytes;               /* of the data of all entries */
};

void raft_program_log_finish(struct raft_program_log *log);

raft_index raft_program_log_last(const struct raft_program_log *log);
/* Returns nullptr for an entry that is not known. */
const struct raft_entry *raft_program_log_at(const struct raft_program_log *log, raft_index index);
/* Returns false if the entry's term is not known. */
bool raft_program_log_term(const struct raft_program_log *log, raft_index index, raft_term *term);

/* Copies the entry to the end; its index is last + 1. Forgets the oldest ones if there are too
 * many. Returns the copy. */
const struct raft_entry *raft_program_log_append(struct raft_program_log *log,
                                                 const struct raft_entry *entry);
/* Removes all entries from `first` on, which is greater than base. */
void raft_program_log_truncate(struct raft_program_log *log, raft_index first);
/* Forgets all entries. The log ends with `last`. */
void raft_program_log_reset(struct raft_program_log *log, struct raft_last last);

#endif
