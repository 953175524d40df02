/* SPDX-License-Identifier: MIT
 *
 * Copies the writes of the journal to the store: while the node runs, when it stops, and after a
 * crash.
 */
#ifndef RAFT_LOG_REPLAY_H
#define RAFT_LOG_REPLAY_H

#include "log/journal.h"
#include "log/store.h"

/* Copies the frames from the journal's tail to *end; the caller then moves the tail.
 * - With keeps_mark the store's mark (store.h) becomes this position, else the mark is removed.
 * - Entries up to `obsolete` are skipped, because a snapshot in these frames replaces them.
 * - After RAFT_FULL, *end is where the copy ended. A damaged frame gives RAFT_IO. */
enum raft_error raft_replay(struct raft_store *store, const struct raft_journal *journal,
                            struct raft_journal_place *end, raft_index obsolete, bool keeps_mark);

/* After a crash: opens the journal of a store with a mark, copies all frames and removes the mark.
 * If the disk has lost frames, a repairable store gets the frames before them and a record of the
 * loss; other stores give RAFT_CORRUPT. A loss of unknown size (damage.h) gives RAFT_CORRUPT unless
 * store->accepts_loss is set. */
enum raft_error raft_replay_all(struct raft_store *store, const char *directory, char *message,
                                size_t message_bytes);

#endif
