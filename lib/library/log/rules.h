/* SPDX-License-Identifier: MIT
 *
 * Checks writes against the rules of log.h, for all adapters.
 *
 * A summary is the part of a log's state that the rules need. raft_log_summary_advance() checks one
 * write against it and updates it. It touches no storage: an adapter first checks a whole batch,
 * then writes. Only a bug of the host breaks a rule.
 */
#ifndef RAFT_LOG_RULES_H
#define RAFT_LOG_RULES_H

#include "log/log.h"

struct raft_log_summary {
    raft_term term;
    raft_id vote;
    raft_index commit;
    raft_index base;     /* the entry before the first one; 0 = none was removed */
    raft_index last;     /* base if there are no entries */
    raft_term last_term; /* of the entry at last; 0 = none */
    struct raft_snapshot snapshot;
    struct raft_last lost; /* as in raft_log_state */
};

/* Copies the part of a state that a summary has. */
void raft_log_summary_to_state(const struct raft_log_summary *summary,
                               struct raft_log_state *state);

/* Records that the disk has lost the entries after summary->last, up to `last`. */
void raft_log_summary_note_loss(struct raft_log_summary *summary, struct raft_last last);

/* Merges the stored label into *wanted, as raft_log_label() says. Returns whether they differ. */
bool raft_log_label_merge(const struct raft_log_label *stored, struct raft_log_label *wanted);

/* log_memory.c: whether this log ends with its process. */
bool raft_log_is_memory(const struct raft_log *log);

bool raft_log_is_entry_type(uint32_t type);
bool raft_log_is_same_snapshot(const struct raft_snapshot *one, const struct raft_snapshot *other);

/* Whether this write removes entries from a log that ends at last. */
bool raft_log_truncates(raft_index last, const struct raft_log_write *write);

/* Returns the entry whose term raft_log_summary_advance() needs for this write; 0 = none. */
raft_index raft_log_summary_needed_index(const struct raft_log_summary *summary,
                                         const struct raft_log_write *write);

/* Applies a write to the summary, or returns RAFT_INVALID and changes nothing. needed_term is the
 * term of the entry that raft_log_summary_needed_index() returned. */
enum raft_error raft_log_summary_advance(struct raft_log_summary *summary,
                                         const struct raft_log_write *write, raft_term needed_term);

/* Applies a compaction to the summary, or returns RAFT_INVALID and changes nothing. stored is the
 * term of the log's entry at snapshot->index; 0 = none. */
enum raft_error raft_log_summary_compact(struct raft_log_summary *summary,
                                         const struct raft_snapshot *snapshot, raft_index first,
                                         raft_term stored);

/* Appends an index to a list; a full list drops its first one. */
void raft_log_note_index(raft_index *indexes, uint32_t indexes_max, uint32_t *count,
                         raft_index index);

/* Checks whether [first, last] can be read, and cuts *last to the log's last. */
enum raft_error raft_log_summary_check_range(const struct raft_log_summary *summary,
                                             raft_index first, raft_index *last);

/* Copies the payload to buffer + *used, and updates the entry and *used. Returns false and changes
 * nothing if the buffer would get more than bytes_max. */
bool raft_log_copy_payload(struct raft_entry *entry, void *buffer, size_t bytes_max, size_t *used);

/* Looks for the term of an entry in the first `count` writes of a batch; the newest one counts. */
bool raft_log_writes_find_term(const struct raft_log_write *writes, uint32_t count,
                               raft_index index, raft_term *term);

/* Appends a run that begins at index, unless the last run has this term. RAFT_LIMIT: no room. */
enum raft_error raft_log_runs_add(struct raft_run *runs, uint32_t runs_max, uint32_t *count,
                                  raft_index index, raft_term term);

/* Checks whether this part of the image at index can be read. */
enum raft_error raft_log_summary_check_image(const struct raft_log_summary *summary,
                                             raft_index index, uint64_t offset, size_t bytes);

#endif
