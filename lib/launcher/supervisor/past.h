/* SPDX-License-Identifier: MIT
 *
 * Tells each new process of a user's Raft what was committed before it. Only messages show the log
 * of such a node, and the adapter that has read them ends with the program.
 *
 * The supervisor remembers the newest committed entry, and leaves it as a mark in the slot of each
 * node that starts. The new process compares it with the entry that it commits at that index
 * (adapter_follow_past()), so the check does not depend on when the status table is read.
 *
 * The table ends with `down`. Within a test, the ledger passes that entry and the nodes' promises
 * on to the next run, which uses them only if the nodes still have the same files and commands.
 */
#ifndef RAFT_SUPERVISOR_PAST_H
#define RAFT_SUPERVISOR_PAST_H

#include "ledger/ledger.h"
#include "shm/marks.h"
#include "supervisor/supervisor_state.h"

struct raft_past {
    struct raft_shm_mark committed; /* index 0 = none */
    raft_index unproved; /* an entry that may have been committed before a restart; 0 = none */
    uint64_t restored;   /* raft_shm_restored() when these were read */
};

/* Call it before a process starts in this slot. */
void raft_past_pass_on(struct raft_past *past, const struct raft_supervisor *supervisor,
                       uint32_t slot);

/* Returns the index of an entry whose survival of a restart could not be checked, or 0. */
raft_index raft_past_find_unseen(const struct raft_past *past,
                                 const struct raft_supervisor *supervisor);

/* Writes the end of a run to the test's ledger at this path. */
void raft_past_store(struct raft_past *past, const struct raft_supervisor *supervisor,
                     const char *path);

/* Reads that before the first node starts. Returns false if the test has had an earlier run of the
 * cluster, with which this one cannot be compared. */
[[nodiscard]] bool raft_past_load(struct raft_past *past, const struct raft_supervisor *supervisor,
                                  const struct raft_ledger *ledger);

#endif
