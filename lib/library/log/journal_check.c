/* SPDX-License-Identifier: MIT
 * Checks writes against the rules of the log (rules.h) before they go into the journal. The rules
 * need the terms of earlier entries, which are in the same batch, in the journal or in the store.
 */
#include "log/log_journal.h"

/* Returns the term of an entry after the first `done` writes. */
static enum raft_error find_term(struct raft_log_journal *self, const struct raft_log_write *writes,
                                 uint32_t done, raft_index index, raft_term *term)
{
    *term = index == self->summary.snapshot.index ? self->summary.snapshot.term : 0;

    /* Index 0 means that no term is needed. The entry of the snapshot may be gone from the log. */
    if (index == 0 || index == self->summary.snapshot.index) {
        return RAFT_OK;
    }

    /* The newest source counts, because a write may have replaced the entry: first the batch, then
     * the journal, then the store. */
    if (raft_log_writes_find_term(writes, done, index, term)) {
        return RAFT_OK;
    }

    if (index >= self->recent.first) {
        *term = raft_recent_find(&self->recent, index)->term;
        return RAFT_OK;
    }

    return raft_store_read_term(self->store, index, term);
}

enum raft_error raft_log_journal_check(struct raft_log_journal *self,
                                       const struct raft_log_write *writes, uint32_t count,
                                       struct raft_log_summary *summary)
{
    enum raft_error error = RAFT_OK;
    for (uint32_t i = 0; i < count && error == RAFT_OK; i++) {
        raft_term needed_term = 0;
        error = find_term(self, writes, i, raft_log_summary_needed_index(summary, &writes[i]),
                          &needed_term);
        if (error == RAFT_OK) {
            error = raft_log_summary_advance(summary, &writes[i], needed_term);
        }
    }
    return error;
}

enum raft_error raft_log_journal_check_compaction(struct raft_log_journal *self,
                                                  const struct raft_snapshot *snapshot,
                                                  raft_index first,
                                                  struct raft_log_summary *summary)
{
    raft_term stored_term = 0;
    bool has_entry = snapshot->index > summary->base && snapshot->index <= summary->last;
    enum raft_error error =
        has_entry ? find_term(self, nullptr, 0, snapshot->index, &stored_term) : RAFT_OK;

    return error == RAFT_OK ? raft_log_summary_compact(summary, snapshot, first, stored_term)
                            : error;
}
