/* SPDX-License-Identifier: MIT
 *
 * An index in memory of the newest entries of a log, [first, last], which are in the journal
 * (journal.h) and not yet in the LMDB store. Their payloads are read from the journal's file.
 */
#ifndef RAFT_LOG_RECENT_H
#define RAFT_LOG_RECENT_H

#include "log/journal.h"
#include "log/log.h"

/* Where an entry is. */
struct raft_recent_entry {
    uint64_t position; /* of its payload in the journal */
    uint64_t frame;    /* position of the body of its frame */
    raft_term term;
    uint32_t bytes;
    uint32_t type;
};

struct raft_recent {
    const struct raft_journal *journal; /* borrowed */
    raft_index first;                   /* last + 1 if there are none */
    raft_index last;                    /* of the log */
    struct raft_recent_entry *ring;     /* the entry of index i is ring[i % room] */
    uint64_t room;                      /* a power of 2, or 0 */
    raft_index image; /* the snapshot whose image is only in the journal; 0 = none */
    uint64_t image_position;
    struct raft_journal_reader reader; /* has the last frame that was read */
    struct raft_span body;             /* of this frame */
    uint64_t frame;                    /* its position; 0 = none */
};

/* Forgets all entries of a log that ends at last. */
void raft_recent_clear(struct raft_recent *recent, raft_index last);
void raft_recent_finish(struct raft_recent *recent);

/* Adds writes that were checked. position is that of their bytes in the journal, in the frame whose
 * body begins at `frame`. */
void raft_recent_add(struct raft_recent *recent, const struct raft_log_write *writes,
                     uint32_t count, uint64_t position, uint64_t frame);

/* Notes where a snapshot's image is, if the journal has it. end is the position after the image. */
void raft_recent_add_image(struct raft_recent *recent, const struct raft_snapshot *snapshot,
                           const void *image, uint64_t end);

/* Forgets what is before a position: the store has it. */
void raft_recent_trim(struct raft_recent *recent, uint64_t position);

/* Returns an entry of [first, last]. */
const struct raft_recent_entry *raft_recent_find(const struct raft_recent *recent,
                                                 raft_index index);

/* Like raft_log_read() for a part of [first, last], but reads no entry if the first one does not
 * fit. */
enum raft_error raft_recent_read(struct raft_recent *recent, raft_index first, raft_index last,
                                 size_t bytes_max, struct raft_entry *entries, uint32_t *count,
                                 void *buffer);

/* These add the recent entries to the store's result of raft_log_runs() or raft_log_configs(). */
enum raft_error raft_recent_runs(const struct raft_recent *recent, raft_index from,
                                 struct raft_run *runs, uint32_t runs_max, uint32_t *count);
void raft_recent_configs(const struct raft_recent *recent, raft_index after, raft_index *indexes,
                         uint32_t indexes_max, uint32_t *count);

#endif
