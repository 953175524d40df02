/* SPDX-License-Identifier: MIT
 *
 * The background work of a log with a journal (log_journal.c): making the journal's file, copying
 * its frames into the store, and giving disk space back.
 *
 * The worker thread runs one task at a time. The thread that writes the log calls these functions,
 * which start the tasks and take over their results.
 */
#ifndef RAFT_LOG_JOURNAL_WORKER_H
#define RAFT_LOG_JOURNAL_WORKER_H

#include "log/log_journal.h"

/* After FULL, INVALID and PERMISSION nothing was written. Any other error ends all writing. */
void raft_log_journal_break_if_fatal(struct raft_log_journal *self, enum raft_error error);

/* Writes the number of the store's newest transaction to the file last_write. */
void raft_log_journal_record_transaction(struct raft_log_journal *self);

/* Waits until the store can be used. */
enum raft_error raft_log_journal_wait_for_store(struct raft_log_journal *self);

/* Copies all frames, so that the store has the whole log. */
enum raft_error raft_log_journal_flush(struct raft_log_journal *self);

/* Gives disk space back if the file is too large. An error only fails the next write. */
void raft_log_journal_trim(struct raft_log_journal *self);

/* Call it after a new snapshot. The trim begins at once, because no further write may come. */
void raft_log_journal_trim_if_shrunk(struct raft_log_journal *self,
                                     const struct raft_snapshot *former);

/* Counts what a write in the journal will take in the store. */
void raft_log_journal_count_uncopied(struct raft_log_journal *self,
                                     const struct raft_log_write *write);

/* Lets the worker copy when that is due, or make the file after some writes. */
void raft_log_journal_start_due_task(struct raft_log_journal *self);

/* Allocates what is missing of the reserve. The size of the frames is only estimated, and old
 * images may be left, so the reserve counts as lacking only after the store was tidied. */
void raft_log_journal_reclaim_reserve(struct raft_log_journal *self);

#endif
