/* SPDX-License-Identifier: MIT
 *
 * Finds out after a crash whether the journal has lost frames that were durable.
 * A frame is one batch of writes in the journal (journal.h). The frame after the last readable one
 * may be missing only because its write was interrupted. The journal is damaged if a later frame is
 * valid, if the file last_write names the missing frame, or if all earlier frames are missing too.
 */
#ifndef RAFT_LOG_DAMAGE_H
#define RAFT_LOG_DAMAGE_H

#include "log/journal.h"
#include "log/store.h"

enum raft_damage {
    RAFT_DAMAGE_NONE,
    RAFT_DAMAGE_KNOWN,  /* the state after the newest lost frame is known */
    RAFT_DAMAGE_UNKNOWN /* any number of entries and votes may be lost */
};

/* Call it when reader->next is the first frame that cannot be read. With RAFT_DAMAGE_KNOWN, summary
 * gets the newest term and vote, and the index and term at which the log had ended. */
enum raft_error raft_damage_find(const struct raft_store *store, struct raft_journal_reader *reader,
                                 struct raft_log_summary *summary, enum raft_damage *damage);

#endif
