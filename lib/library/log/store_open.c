/* SPDX-License-Identifier: MIT
 *
 * Opens an LMDB log: makes a new store, or reads and checks the state of an old one.
 *
 * A store has a "mark" while its newest writes are in the journal (store.h). Several functions
 * write their message "cannot .." in any case; the caller uses it only after an error.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/lock.h"
#include "base/random.h"
#include "log/directory.h"
#include "log/store.h"

/* Until the first start has succeeded, the directory and the folders above it may be new too. */
static enum raft_error sync_directories(const struct raft_store *self, const char *directory)
{
    enum raft_error error = raft_directory_sync(directory);
    return error == RAFT_OK && self->boots == 0 ? raft_directory_sync_parents(directory) : error;
}

/* The first transaction is already open and the mutex is held; raft_store_end() ends both. */
static enum raft_error create_store(struct raft_store *self,
                                    const struct raft_log_lmdb_options *options, char *message,
                                    size_t message_bytes)
{
    struct raft_log_summary summary = self->summary;
    self->is_fresh = true;
    raft_origin_renew(&self->origin);

    enum raft_error error = raft_store_put_identity(self);
    if (error == RAFT_OK) {
        error = raft_store_put_snapshot(self, &summary);
    }
    if (error == RAFT_OK && options->seed != nullptr) {
        error = raft_store_apply(self, &summary, &options->seed->write);
    }

    error = raft_store_end(self, &summary, error);

    if (error == RAFT_OK && !raft_directory_is_open_file(options->directory)) {
        error = sync_directories(self, options->directory);
    }
    if (error == RAFT_OK && options->seed != nullptr) {
        options->seed->written = true;
    }

    snprintf(message, message_bytes, "log: cannot create the store in %s: %s", options->directory,
             raft_store_explain(self, error));
    return error;
}

enum raft_error raft_store_read_entry(struct raft_table_view *view, raft_index index,
                                      struct raft_entry *entry)
{
    struct raft_span record = {0};
    enum raft_error error = raft_table_view_get(view, index, &record);
    return error == RAFT_OK ? raft_record_get_entry(record, index, entry) : error;
}

/* Finds the last entry. The entries must be [base + 1, last] without a gap, and commit <= last. */
static enum raft_error read_log_end(struct raft_store *self, struct raft_table_view *view)
{
    struct raft_log_summary *summary = &self->summary;
    uint64_t count = 0;
    struct raft_entry entry = {.term = summary->snapshot.term};

    enum raft_error error = raft_table_view_measure(view, summary->base, &count, &summary->last);
    if (error != RAFT_OK) {
        return error;
    }

    self->has_old_entries = true; /* `count` leaves out the entries up to base; some may be left. */
    if (count == 0) {
        summary->last = summary->base;
    }

    /* The entries must have no gap, and base <= snapshot <= commit <= last must hold: only a
     * snapshot replaces entries, and it contains only committed ones. */
    if (summary->last < summary->base || count != summary->last - summary->base ||
        summary->commit > summary->last || summary->snapshot.index < summary->base ||
        summary->snapshot.index > summary->commit) {
        return RAFT_CORRUPT;
    }

    if (count > 0) {
        error = raft_store_read_entry(view, summary->last, &entry);
    }
    summary->last_term = entry.term;
    return error;
}

static enum raft_error read_record(struct raft_table_view *view, const char *name, void *record,
                                   size_t bytes)
{
    struct raft_span stored = {0};
    enum raft_error error = raft_table_view_named(view, name, &stored);
    return error == RAFT_OK ? raft_record_open(stored, record, bytes) : error;
}

static enum raft_error read_snapshot(struct raft_store *self, struct raft_table_view *view)
{
    struct raft_record_snapshot record;
    enum raft_error error = read_record(view, "snapshot", &record, sizeof record);
    if (error == RAFT_OK) {
        self->summary.base = record.base;
        self->summary.snapshot.index = record.index;
        self->summary.snapshot.term = record.term;
        self->summary.snapshot.bytes = record.bytes;
        self->summary.snapshot.checksum = record.checksum;
    }
    return error;
}

static enum raft_error read_lost_entries(struct raft_store *self, struct raft_table_view *view)
{
    struct raft_record_lost record;
    enum raft_error error = read_record(view, "lost", &record, sizeof record);
    if (error == RAFT_OK) {
        self->summary.lost = (struct raft_last){.index = record.index, .term = record.term};
    }
    return error;
}

/* Reads the label: the ids of the folder and of the cluster's founding. In formats before
 * RAFT_LOG_FORMAT_FOUNDED it may be missing; the store then gets a new one. */
static enum raft_error read_label(struct raft_store *self, struct raft_table_view *view,
                                  uint64_t format)
{
    struct raft_record_label record;
    enum raft_error error = read_record(view, "label", &record, sizeof record);
    if (error == RAFT_OK) {
        self->label = record.label;
    }
    return format >= RAFT_LOG_FORMAT_FOUNDED ? error : RAFT_OK;
}

/* Reads the origin (origin.h). If it shows a copy, gives the store another folder id, which becomes
 * durable together with the new origin. Stores of earlier versions have no origin. */
static enum raft_error relabel_if_copy(struct raft_store *self, struct raft_table_view *view,
                                       const char *directory)
{
    struct raft_span bytes = {0};
    if (raft_table_view_named(view, "origin", &bytes) != RAFT_OK) {
        return RAFT_OK;
    }

    enum raft_error error =
        raft_record_open(bytes, &self->origin.stored, sizeof self->origin.stored);
    if (error == RAFT_OK && self->label.folder != 0 &&
        raft_origin_is_copy(&self->origin, &self->last_write, self->is_marked,
                            raft_table_transaction(self->table))) {
        self->label.folder = raft_folder_of_copy(self->label.folder, raft_random_system());
    }

    /* The files of a running node are copied one by one, so last_write may name frames that were
     * written after the journal was copied. That is no damage: any copy may lack newer writes. */
    if (error == RAFT_OK && raft_origin_has_other_files(&self->origin.stored, directory)) {
        self->last_write.record.salt = 0;
    }
    return error;
}

static enum raft_error read_journal_mark(struct raft_store *self, struct raft_table_view *view,
                                         char *message, size_t message_bytes)
{
    struct raft_span bytes = {0};
    enum raft_error error = raft_table_view_named(view, "journal", &bytes);
    if (error != RAFT_OK) {
        return error;
    }

    error = raft_record_open(bytes, &self->mark, sizeof self->mark);

    /* The format of a journal that is not in use does not matter. */
    bool is_unused = error == RAFT_OK && self->mark.salt == 0;
    uint64_t format = raft_record_find_format(bytes);
    if (format > RAFT_JOURNAL_VERSION && !is_unused) {
        snprintf(message, message_bytes,
                 "log: the journal has format %" PRIu64 ", which is newer than this version reads",
                 format);
        return RAFT_VERSION;
    }
    return error;
}

/* Checks the owner, and reads the format, the label and the journal's mark. Takes the owner from
 * the store, because a read-only open need not name one. */
static enum raft_error read_identity(struct raft_store *self, struct raft_table_view *view,
                                     char *message, size_t message_bytes)
{
    struct raft_record_identity record = {.format = 0};
    struct raft_span bytes = {0};

    enum raft_error error = raft_table_view_named(view, "identity", &bytes);
    if (error == RAFT_OK) {
        error = raft_record_check_identity(bytes, &self->identity, message, message_bytes);
    }
    if (error == RAFT_OK) {
        error = raft_record_open(bytes, &record, sizeof record);
    }
    if (error == RAFT_OK) {
        error = read_label(self, view, record.format);
    }
    if (error != RAFT_OK) {
        return error;
    }

    self->identity = (struct raft_log_identity){
        .cluster = record.cluster, .node = record.node, .records = record.records};
    if (record.format == RAFT_LOG_FORMAT) { /* The oldest format has no journal. */
        return RAFT_OK;
    }

    self->has_images_format = record.format >= RAFT_LOG_FORMAT_IMAGES;
    self->has_lost =
        record.format == RAFT_LOG_FORMAT_LOST || record.format == RAFT_LOG_FORMAT_FOUNDED_LOST;

    error = read_journal_mark(self, view, message, message_bytes);
    self->is_marked = self->mark.salt != 0;
    /* Until the journal is copied into the store, it may contain a snapshot of any index. */
    self->claimed = self->is_marked ? RAFT_INDEX_MAX : 0;
    return error;
}

bool raft_store_is_mark_current(struct raft_store *self, const char *directory)
{
    struct raft_table_view *view;
    struct raft_span bytes = {0};
    bool is_same = raft_table_view_open(self->table, &view) == RAFT_OK &&
                   raft_table_view_named(view, "journal", &bytes) == RAFT_OK &&
                   bytes.bytes == sizeof self->mark &&
                   memcmp(bytes.data, &self->mark, sizeof self->mark) == 0;
    raft_table_view_close(&view);
    return is_same && !raft_table_is_replaced(self->table, directory);
}

static enum raft_error read_store(struct raft_store *self, struct raft_table_view *view,
                                  const struct raft_log_lmdb_options *options, char *message,
                                  size_t message_bytes)
{
    struct raft_record_state state;

    enum raft_error error = read_identity(self, view, message, message_bytes);

    /* read_identity() has written a better message for these two errors. */
    if (error == RAFT_FOREIGN || error == RAFT_VERSION) {
        return error;
    }

    if (error == RAFT_OK) {
        error = read_record(view, "state", &state, sizeof state);
    }
    if (error == RAFT_OK) {
        self->summary.term = state.term;
        self->summary.vote = state.vote;
        self->summary.commit = state.commit;
        self->boots = state.boots;
        error = read_snapshot(self, view);
    }

    if (error == RAFT_OK) {
        error = relabel_if_copy(self, view, options->directory);
    }
    if (error == RAFT_OK && self->has_lost) {
        error = read_lost_entries(self, view);
    }

    if (error == RAFT_OK) {
        struct raft_record_reserve reserve;

        /* The record is optional, so a failure to read it is no error. */
        self->is_room_stored = read_record(view, "reserve", &reserve, sizeof reserve) == RAFT_OK;
        self->had_snapshot_room = self->is_room_stored;
        error = read_log_end(self, view);
    }

    snprintf(message, message_bytes, "log: cannot read the store in %s: %s", options->directory,
             raft_error_text(error));
    return error;
}

/* The last process may have been killed after it made the store or its journal, and before it
 * synced the directory. */
static enum raft_error renew_origin_and_sync(struct raft_store *self, const char *directory,
                                             char *message, size_t message_bytes)
{
    raft_origin_renew(&self->origin);

    enum raft_error error = sync_directories(self, directory);
    if (error == RAFT_OK) {
        error = raft_store_prepare_file(self);
    }

    snprintf(message, message_bytes, "log: cannot sync the directory %s: %s", directory,
             raft_error_text(error));
    return error;
}

/* Refuses an empty or missing data.mdb if last_write shows that it had data. If both data.mdb and
 * the journal are missing, someone has emptied the folder, which is allowed. */
static enum raft_error check_data_file(const struct raft_store *self, const char *directory,
                                       char *message, size_t message_bytes)
{
    struct stat status;
    int fd = self->origin.directory_fd;
    if (fd < 0 || self->last_write.record.transaction == 0) {
        return RAFT_OK;
    }

    bool is_missing = fstatat(fd, "data.mdb", &status, 0) != 0;
    bool has_only_journal = is_missing && errno == ENOENT && faccessat(fd, "journal", F_OK, 0) == 0;
    bool is_empty = !is_missing && status.st_size <= 0;
    if (!has_only_journal && !is_empty) {
        return RAFT_OK;
    }

    snprintf(message, message_bytes,
             "log: %s/data.mdb is %s, but the directory contains other log files. To start without "
             "data, move the whole directory away",
             directory, is_missing ? "missing" : "empty");
    return RAFT_CORRUPT;
}

static enum raft_error open_store(struct raft_store *self,
                                  const struct raft_log_lmdb_options *options, char *message,
                                  size_t message_bytes)
{
    struct raft_table_options table_options = {
        .directory = options->directory,
        .map_bytes = options->map_bytes,
        .read_only = options->read_only,
    };
    struct raft_table_view *view;
    enum raft_error error = RAFT_OK;

    if (!options->read_only) {
        error = raft_directory_lock(options->directory, &self->lock_fd, message, message_bytes);
    }

    if (error == RAFT_OK && !options->read_only && !options->is_temporary) {
        self->origin.directory_fd = open(options->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        error = self->origin.directory_fd < 0 ? raft_error_of_errno(errno) : RAFT_OK;
        snprintf(message, message_bytes, "log: cannot open %s: %s", options->directory,
                 raft_error_text(error));
    }

    /* Reads last_write first. A running node writes it last, so it is then never newer than the
     * store and the journal that are read afterwards. */
    raft_last_write_read(options->directory, &self->last_write);
    if (error == RAFT_OK) {
        error = check_data_file(self, options->directory, message, message_bytes);
    }
    if (error != RAFT_OK) {
        return error;
    }

    raft_lock(&self->mutex); /* before the lock of LMDB's write transaction, as everywhere */
    error = raft_table_open(&table_options, &self->table, message, message_bytes);
    if (error == RAFT_OK && raft_table_is_new(self->table)) {
        return create_store(self, options, message, message_bytes);
    }
    raft_unlock(&self->mutex);

    if (error != RAFT_OK) {
        return error;
    }

    error = raft_table_view_open(self->table, &view);
    if (error == RAFT_OK) {
        error = read_store(self, view, options, message, message_bytes);
    }
    raft_table_view_close(&view);

    return error == RAFT_OK && !options->read_only
               ? renew_origin_and_sync(self, options->directory, message, message_bytes)
               : error;
}

enum raft_error raft_store_open(const struct raft_log_lmdb_options *options,
                                struct raft_store **store, char *message, size_t message_bytes)
{
    struct raft_store *self = raft_calloc(1, sizeof *self);
    *store = nullptr;
    self->base.ops = &raft_store_ops;
    self->lock_fd = -1;
    self->lock_owner = getpid();
    self->origin.directory_fd = -1;

    int failed = pthread_mutex_init(&self->mutex, nullptr);
    ASSERT(failed == 0);

    self->identity = options->identity;
    self->repairable = options->repairable;

    enum raft_error error = open_store(self, options, message, message_bytes);
    if (error == RAFT_OK) {
        *store = self;
    } else {
        struct raft_log *log = &self->base;
        raft_log_close(&log);
    }
    return error;
}
