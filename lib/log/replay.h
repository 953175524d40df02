/* SPDX-License-Identifier: MIT
 *
 * Copies the writes of the journal to the store: while the node runs, when it stops, and after a
 * crash.
 */
#ifndef RAFT_LOG_REPLAY_H
#define RAFT_LOG_REPLAY_H

#include "log/journal.h"
#include "log/store.h"

/* Copies the frames from the journal's tail to *end. The store then has the mark of that position,
 * or none without keeps_mark. After RAFT_FULL, *end is where the copy ended. The caller moves the
 * tail. The last frame leaves no entry up to `obsolete` in the log; they are not copied. Damage is
 * RAFT_IO. */
enum raft_error raft_replay(struct raft_store *store, const struct raft_journal *journal,
                            struct raft_journal_place *end, raft_index obsolete,
                            bool keeps_mark) RAFT_MUST_USE;

/* After a crash: opens the journal of a store with a mark, copies all its frames to the store and
 * removes the mark. If the disk has lost frames that were on it, a repairable store gets those
 * before them and a note of what is missing; any other one is RAFT_CORRUPT. So is a loss of
 * unknown size (damage.h), unless the store accepts it. */
enum raft_error raft_replay_all(struct raft_store *store, const char *directory, char *message,
                                size_t message_bytes) RAFT_MUST_USE;

#endif
