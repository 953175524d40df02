/* SPDX-License-Identifier: MIT
 *
 * The state of a log with a journal, for log_journal.c, journal_*.c and log_open.c. Writes go to
 * the journal (journal.h) first; a worker thread later copies them to the LMDB store (store.h).
 */
#ifndef RAFT_LOG_LOG_JOURNAL_H
#define RAFT_LOG_LOG_JOURNAL_H

#include <limits.h>
#include <stdatomic.h>

#include "log/folder.h"
#include "log/journal.h"
#include "log/recent.h"
#include "log/store.h"
#include "log/worker.h"

struct raft_log_journal {
    struct raft_log base;
    struct raft_store *store;
    struct raft_journal *journal; /* nullptr = no file */
    struct raft_folder *folder;   /* nullptr = read only */
    struct raft_last_write last_write;
    bool is_active; /* the journal is in use: the store has its mark (store.h) */
    bool is_broken; /* the outcome of a write is unknown: refuse all others */
    struct raft_log_summary summary;
    struct raft_recent recent;
    char directory[PATH_MAX];
    uint64_t journal_bytes;
    uint32_t writes_left; /* until the file is made */
    struct raft_worker *worker;
    bool is_making;  /* the worker's task is to make the file */
    bool is_copying; /* the worker's task is to copy up to copy_end */
    struct raft_journal_place copy_end;
    bool is_trimming;           /* the worker's task is to copy, and then to give disk space back */
    enum raft_error trim_error; /* RAFT_FULL: it is tried again */
    raft_index copy_base;       /* summary.base at copy_end */
    uint32_t images;            /* compactions with a large image since the last copy */
    bool is_compacted;          /* by the last write */
    bool may_be_oversized;      /* the store: after the open, and after the state has shrunk */
    bool stores_snapshots;      /* at once: see raft_log_store_snapshots() */
    enum raft_error task_error;
    uint64_t uncopied_bytes;         /* that the frames of the journal will take in the store */
    uint64_t copy_bytes;             /* of these, up to copy_end */
    _Atomic uint64_t app_bytes;      /* see raft_log_set_reserve() */
    _Atomic uint64_t snapshot_bytes; /* see raft_log_set_snapshot_room(); 0 = none is wanted */
    atomic_bool is_state_loaded;     /* snapshot_bytes is that of the whole state */
    atomic_bool lacks_snapshot_room; /* it goes on with app_bytes instead */
    bool lacks_reserve;
};

/* Makes a log from an open store without a mark, and takes over both. The journal may be nullptr.
 */
struct raft_log_journal *raft_log_journal_make(struct raft_store *store,
                                               struct raft_journal *journal,
                                               const struct raft_log_lmdb_options *options);

/* Opens any node's log for reading, and sets *identity to its owner. The content stays fixed even
 * if the node truncates or compacts its log; the node cannot reuse that space until this log is
 * closed. *is_checked is false if a loss of the newest writes would go unnoticed (last_write.h). */
enum raft_error raft_log_open_fixed(const char *directory, struct raft_log **log,
                                    struct raft_log_identity *identity, bool *is_checked,
                                    char *message, size_t message_bytes);

/* Checks writes against the rules and updates the summary. */
enum raft_error raft_log_journal_check(struct raft_log_journal *self,
                                       const struct raft_log_write *writes, uint32_t count,
                                       struct raft_log_summary *summary);

/* Checks a compaction against the rules and updates the summary. */
enum raft_error raft_log_journal_check_compaction(struct raft_log_journal *self,
                                                  const struct raft_snapshot *snapshot,
                                                  raft_index first,
                                                  struct raft_log_summary *summary);

/* raft_log_read() and raft_log_read_image() of this log. */
enum raft_error raft_log_journal_read(struct raft_log *log, raft_index first, raft_index last,
                                      size_t bytes_max, struct raft_entry *entries, uint32_t *count,
                                      void *buffer);
enum raft_error raft_log_journal_read_image(struct raft_log *log, raft_index index, uint64_t offset,
                                            size_t bytes, void *buffer);

/* With at_once, a snapshot is in the store when its write returns, so that a damaged journal cannot
 * lose it. An app on disk needs this (node/snapshot/durable_app.c). It has no effect on other logs.
 */
void raft_log_store_snapshots(struct raft_log *log, bool at_once);

/* The "reserve" is disk space in data.mdb for the journal's frames and for more writes, with which
 * the app can shrink its state. Each write allocates what is missing. If that fails, the writes
 * still succeed and use the reserve up, so the node should accept only those that free space.
 *
 * set_reserve() adds what the app needs; any thread may call it. renew_reserve() frees what it can
 * and tries again, which may take a few disk syncs. It must be called also while nothing is
 * written, and returns whether the reserve is complete. Other logs never lack a reserve. */
void raft_log_set_reserve(struct raft_log *log, uint64_t app_bytes);
bool raft_log_lacks_reserve(struct raft_log *log);
bool raft_log_renew_reserve(struct raft_log *log);

/* With set_snapshot_room(), the reserve has room for a snapshot of this size in place of app_bytes.
 * `is_loaded` is false while the node still reads its state, and the size may be too low.
 *
 * A store that has never had this room, as one of an older version, must not refuse writes for the
 * lack of it. It keeps app_bytes, and lacks_snapshot_room() is true. Any thread may call both. */
void raft_log_set_snapshot_room(struct raft_log *log, uint64_t bytes, bool is_loaded);
bool raft_log_lacks_snapshot_room(struct raft_log *log);

/* Returns the size of the memory map of data.mdb if the reserve lacks room there, and not on the
 * disk; else 0. Any thread may call it. */
uint64_t raft_log_short_map_bytes(struct raft_log *log);

/* Returns the cause of an error after which the log writes nothing more. */
const char *raft_log_explain(struct raft_log *log, enum raft_error error);

/* For log_journal.c and journal_*.c. find() returns nullptr for a log without a journal.
 * keep_reserve() allocates what is missing of the reserve, and sets lacks_reserve. copy_room()
 * returns the part of the reserve that a compact copy of data.mdb must have from its start. */
struct raft_log_journal *raft_log_journal_find(struct raft_log *log);
void raft_log_journal_keep_reserve(struct raft_log_journal *self);
uint64_t raft_log_journal_copy_room(const struct raft_log_journal *self);

#endif
