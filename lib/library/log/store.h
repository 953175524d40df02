/* SPDX-License-Identifier: MIT
 *
 * The LMDB store behind the journal. A transaction can also store a "mark": the position up to
 * which the journal has been copied. A store with a mark has its newest writes in the journal.
 *
 * The mark changes the store's format number, so that a program that does not know the journal
 * refuses the store. A store that was closed has no mark.
 * A snapshot can be large, so the work is split. store_image.c writes its bytes (the image) beside
 * the old image in many transactions, also from another thread. Later transactions remove the
 * entries that the snapshot replaces, some at a time.
 */
#ifndef RAFT_LOG_STORE_H
#define RAFT_LOG_STORE_H

#include <pthread.h>
#include <stdatomic.h>

#include "log/last_write.h"
#include "log/log.h"
#include "log/origin.h"
#include "log/record.h"
#include "log/rules.h"
#include "log/table.h"

struct raft_store {
    struct raft_log base;
    struct raft_table *table;
    int lock_fd;                     /* -1 = read only */
    pid_t lock_owner;                /* the process that has opened the store */
    struct raft_log_summary summary; /* what is durable */
    uint64_t boots;
    struct raft_log_identity identity;
    struct raft_log_label label;
    struct raft_origin origin;
    struct raft_last_write_found last_write;
    bool is_fresh;
    bool is_loaded;
    struct raft_record_journal mark; /* salt 0 = none */
    bool is_marked;                  /* the table has a mark */
    bool is_mark_new;                /* the next commit writes `mark` */
    pthread_mutex_t mutex;           /* held during a transaction; guards all but `mark` */
    bool has_images_format;          /* RAFT_LOG_FORMAT_IMAGES is in the table */
    bool is_upgrading;               /* the open transaction writes this format */
    bool has_lost;                   /* RAFT_LOG_FORMAT_LOST is in the table, or being written */
    struct raft_snapshot image;      /* of raft_store_prepare(); index 0 = none */
    bool is_image_whole;
    struct {
        _Atomic raft_index index; /* of `image` */
        _Atomic uint64_t bytes;   /* that are stored of it */
    } progress;
    atomic_bool had_snapshot_room; /* its reserve has had room for a snapshot (log_journal.h) */
    bool is_room_stored;           /* the table has the record that says so */
    bool repairable;               /* as in the options */
    bool has_damage;               /* the journal has lost frames, which was accepted */
    bool has_unknown_loss;         /* RAFT_DAMAGE_UNKNOWN, or the journal cannot be opened */
    bool accepts_loss;             /* also a loss of unknown size: raft_log_accept_loss() */
    raft_index claimed;            /* no snapshot that only the journal has is newer; 0 = none */
    uint64_t appended;             /* entries in the open transaction */
    raft_index obsolete;  /* in this transaction: a later write removes the entries up to here */
    bool has_old_entries; /* entries up to base may still be in the table */
};

/* Opens or makes the store and leaves the journal alone. */
enum raft_error raft_store_open(const struct raft_log_lmdb_options *options,
                                struct raft_store **store, char *message, size_t message_bytes);

/* Returns the text of an error of this store, with its cause if the disk was full. */
const char *raft_store_explain(const struct raft_store *store, enum raft_error error);
#define RAFT_STORE_NO_SPACE "no space left on its disk, where even overwriting a file needs some"

/* The next transaction stores this mark; salt 0 removes it. */
void raft_store_set_mark(struct raft_store *store, const struct raft_record_journal *mark);

/* Returns whether the store in this directory still has the mark that was read at the open. */
bool raft_store_is_mark_current(struct raft_store *store, const char *directory);

/* Begins a transaction. summary becomes what is durable. */
enum raft_error raft_store_begin(struct raft_store *store, struct raft_log_summary *summary);

/* Applies one write within the transaction and updates the summary. */
enum raft_error raft_store_apply(struct raft_store *store, struct raft_log_summary *summary,
                                 const struct raft_log_write *write);

/* Applies a compaction within the transaction and updates the summary. write has only the snapshot
 * and its image. */
enum raft_error raft_store_compact(struct raft_store *store, struct raft_log_summary *summary,
                                   const struct raft_log_write *write, raft_index first);

/* Commits the transaction; after an error, aborts it and returns that error. */
enum raft_error raft_store_end(struct raft_store *store, const struct raft_log_summary *summary,
                               enum raft_error error);

/* Reads an entry, which borrows from the view. */
enum raft_error raft_store_read_entry(struct raft_table_view *view, raft_index index,
                                      struct raft_entry *entry);

/* Like raft_log_read() for entries that exist. This function and the next one may be called while
 * another thread writes. */
enum raft_error raft_store_read(const struct raft_store *store, raft_index first, raft_index last,
                                size_t bytes_max, struct raft_entry *entries, uint32_t *count,
                                void *buffer);

/* Returns the term of an entry. */
enum raft_error raft_store_read_term(const struct raft_store *store, raft_index index,
                                     raft_term *term);

/* store_image.c: stores the next part of an image in a transaction of its own, also while another
 * thread uses the store. *done begins with 0 and ends with snapshot->bytes. */
enum raft_error raft_store_prepare(struct raft_store *store, const struct raft_snapshot *snapshot,
                                   const void *image, uint64_t *done);

/* Returns the bytes that raft_store_prepare() has stored for a snapshot after the index `stored`.
 * Any thread may call it, and it does not wait. */
uint64_t raft_store_count_prepared(const struct raft_store *store, raft_index stored);

/* Whether the image was stored by raft_store_prepare(). If so, it is kept for the journal, which is
 * about to contain the snapshot. */
[[nodiscard]] bool raft_store_claim(struct raft_store *store, const struct raft_snapshot *snapshot);

/* Stores a whole image within the transaction, unless it is prepared, and removes all others. */
enum raft_error raft_store_put_image(struct raft_store *store, const struct raft_snapshot *snapshot,
                                     const void *image);

/* The first implements raft_log_label(). The second stores the label in an open transaction. */
enum raft_error raft_store_label(struct raft_log *log, struct raft_log_label *label);
enum raft_error raft_store_put_label(struct raft_store *store);

/* store_space.c. After RAFT_FULL: removes data that is no longer needed, and switches between
 * growing the file and using only its present space (raft_table_toggle_growth). */
void raft_store_free_space(struct raft_store *store);

/* Whether the file takes far more disk space than a log with this snapshot needs. */
bool raft_store_is_oversized(const struct raft_store *store, const struct raft_snapshot *snapshot);

/* Removes all data that is no longer needed. */
enum raft_error raft_store_tidy(struct raft_store *store);

/* Does the same. If most of the file is unused then, replaces it by a compact copy with room for
 * so many more bytes. After RAFT_FULL the old file is in use. folder may be nullptr. */
enum raft_error raft_store_trim(struct raft_store *store, uint64_t room,
                                struct raft_folder *folder);

/* Call it before the first transaction. Removes a copy that a crash has left. Replaces a file with
 * large holes, as version 0.5 made them: a commit would have to allocate them all. */
enum raft_error raft_store_prepare_file(struct raft_store *store);

/* A write fails with RAFT_FULL only after so many attempts, each with raft_store_free_space(). */
enum { RAFT_STORE_ATTEMPTS = 3 };

/* Shared by log_store.c and store_*.c. */
enum raft_error raft_store_upgrade(struct raft_store *store);
enum raft_error raft_store_commit(struct raft_store *store, enum raft_error error);
enum raft_error raft_store_put_identity(struct raft_store *store);
enum raft_error raft_store_put_snapshot(struct raft_store *store,
                                        const struct raft_log_summary *summary);
extern const struct raft_log_ops raft_store_ops;

#endif
