/* SPDX-License-Identifier: MIT */
/* Reads entries and images of a log with a journal: new ones from the journal, others from LMDB. */
#include "log/image.h"
#include "log/log_journal.h"

enum raft_error raft_log_journal_read(struct raft_log *log, raft_index first, raft_index last,
                                      size_t bytes_max, struct raft_entry *entries, uint32_t *count,
                                      void *buffer)
{
    struct raft_log_journal *self = (struct raft_log_journal *)log;
    uint32_t count_max = *count;
    size_t used = 0;
    *count = 0;

    enum raft_error error = raft_log_summary_check_range(&self->summary, first, &last);
    if (error != RAFT_OK || count_max == 0) {
        return error != RAFT_OK ? error : RAFT_INVALID;
    }

    /* The store has the entries before recent.first. The entries of the journal are read only if
     * all wanted entries of the store have fitted, so that the result has no gap. */
    uint32_t from_store = 0;
    if (first < self->recent.first) {
        raft_index end = last < self->recent.first ? last : self->recent.first - 1;
        from_store = count_max;
        error = raft_store_read(self->store, first, end, bytes_max, entries, &from_store, buffer);
    }

    for (uint32_t i = 0; error == RAFT_OK && i < from_store; i++) {
        used += entries[i].bytes;
    }

    uint32_t from_journal = count_max - from_store;
    if (error == RAFT_OK && first + from_store >= self->recent.first) {
        error = raft_recent_read(&self->recent, first + from_store, last, bytes_max - used,
                                 entries + from_store, &from_journal,
                                 used == 0 ? buffer : (char *)buffer + used);
    } else {
        from_journal = 0;
    }

    *count = error == RAFT_OK ? from_store + from_journal : 0;
    return error == RAFT_OK && *count == 0 ? RAFT_TOO_LARGE : error;
}

enum raft_error raft_log_journal_read_image(struct raft_log *log, raft_index index, uint64_t offset,
                                            size_t bytes, void *buffer)
{
    const struct raft_log_journal *self = (struct raft_log_journal *)log;
    enum raft_error error = raft_log_summary_check_image(&self->summary, index, offset, bytes);
    if (error == RAFT_OK && index == self->recent.image) {
        return raft_journal_copy(self->journal, self->recent.image_position + offset, bytes,
                                 buffer);
    }

    return error == RAFT_OK ? raft_log_image_get(self->store->table, index, offset, bytes, buffer)
                            : error;
}
