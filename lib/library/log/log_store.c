/* SPDX-License-Identifier: MIT
 *
 * The log in an LMDB table (table.h). A journal in front of it may have newer writes (store.h).
 * Entries are numbered records; all else is in named records, such as "state" for term and vote.
 * - The "summary" (rules.h) is what writes are checked against. Its `base` is the index before the
 *   first entry. raft_store_begin() copies it, raft_store_apply() stores a write and updates the
 *   copy, and raft_store_end() commits the transaction and makes the copy self->summary.
 * - The "mark" says how much of the journal is copied into the table; salt 0 = no mark.
 * - The "format" in the record "identity" depends on the features in use (record.h).
 */
#include "log/store.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/lock.h"
#include "log/directory.h"
#include "log/frame.h"
#include "log/image.h"

enum { OLD_ENTRIES_MAX = 16384 }; /* entries up to base that each transaction also removes */

static struct raft_store *cast_log(struct raft_log *log)
{
    return (struct raft_store *)log;
}

static enum raft_error put_record(struct raft_store *self, const char *name, void *record,
                                  size_t bytes)
{
    raft_record_set_hash(record, bytes);
    return raft_table_put(self->table, name, (struct raft_span){.data = record, .bytes = bytes});
}

static enum raft_error put_state(struct raft_store *self, const struct raft_log_summary *summary)
{
    struct raft_record_state state = {
        .term = summary->term,
        .commit = summary->commit,
        .boots = self->boots,
        .vote = summary->vote,
    };
    return put_record(self, "state", &state, sizeof state);
}

enum raft_error raft_store_put_snapshot(struct raft_store *self,
                                        const struct raft_log_summary *summary)
{
    struct raft_record_snapshot record = {
        .index = summary->snapshot.index,
        .term = summary->snapshot.term,
        .bytes = summary->snapshot.bytes,
        .checksum = summary->snapshot.checksum,
        .base = summary->base,
    };
    return put_record(self, "snapshot", &record, sizeof record);
}

static bool has_images_format(const struct raft_store *self)
{
    return self->has_images_format || self->is_upgrading;
}

/* Stores the identity with the lowest format (record.h) that describes the store, so that as many
 * older versions as possible can read it. RAFT_LOG_FORMAT is the oldest of these formats. */
enum raft_error raft_store_put_identity(struct raft_store *self)
{
    struct raft_record_identity record;
    raft_record_make_identity(&record, &self->identity);

    if (self->label.founding != 0 && has_images_format(self)) {
        record.format = self->has_lost ? RAFT_LOG_FORMAT_FOUNDED_LOST : RAFT_LOG_FORMAT_FOUNDED;
    } else if (self->has_lost || has_images_format(self)) {
        record.format = self->has_lost ? RAFT_LOG_FORMAT_LOST : RAFT_LOG_FORMAT_IMAGES;
    } else {
        record.format = self->mark.salt != 0 ? RAFT_LOG_FORMAT_JOURNAL : RAFT_LOG_FORMAT;
    }

    return put_record(self, "identity", &record, sizeof record);
}

/* Stores or removes the mark. In formats before RAFT_LOG_FORMAT_IMAGES that changes the format.
 * From that format on, the record "journal" always exists. */
static enum raft_error put_mark(struct raft_store *self)
{
    bool wants_mark = self->mark.salt != 0;
    enum raft_error error = RAFT_OK;

    if (wants_mark || has_images_format(self)) {
        error = put_record(self, "journal", &self->mark, sizeof self->mark);
    } else if (self->is_marked) {
        error = raft_table_remove(self->table, "journal");
    }

    bool is_format_new = wants_mark != self->is_marked && !has_images_format(self);
    return error == RAFT_OK && is_format_new ? raft_store_put_identity(self) : error;
}

/* Stores where the log ended before the disk lost entries; removes that once they are back. */
static enum raft_error put_lost(struct raft_store *self, const struct raft_log_summary *summary)
{
    struct raft_record_lost record = {.index = summary->lost.index, .term = summary->lost.term};
    enum raft_error error = RAFT_OK;

    self->has_lost = summary->lost.index != 0;
    if (self->has_lost) {
        error = raft_store_upgrade(self);
        if (error == RAFT_OK) {
            error = put_record(self, "lost", &record, sizeof record);
        }
    } else if (self->summary.lost.index != 0) {
        error = raft_table_remove(self->table, "lost");
    }

    bool is_format_new = self->has_lost != (self->summary.lost.index != 0);
    return error == RAFT_OK && is_format_new ? raft_store_put_identity(self) : error;
}

const char *raft_store_explain(const struct raft_store *self, enum raft_error error)
{
    bool is_full = error == RAFT_IO && raft_table_has_failed_for_space(self->table);
    return is_full ? RAFT_STORE_NO_SPACE : raft_error_text(error);
}

void raft_store_set_mark(struct raft_store *self, const struct raft_record_journal *mark)
{
    self->mark = *mark;
    self->is_mark_new = true;
}

/* Raises the store to RAFT_LOG_FORMAT_IMAGES within the open transaction. */
enum raft_error raft_store_upgrade(struct raft_store *self)
{
    struct raft_record_journal no_mark = {.version = RAFT_JOURNAL_VERSION};
    if (has_images_format(self)) {
        return RAFT_OK;
    }

    self->is_upgrading = true;
    enum raft_error error =
        self->is_marked ? RAFT_OK : put_record(self, "journal", &no_mark, sizeof no_mark);
    return error == RAFT_OK ? raft_store_put_identity(self) : error;
}

/* -- the start and end of a transaction ---------------------------------------------------------*/

enum raft_error raft_store_begin(struct raft_store *self, struct raft_log_summary *summary)
{
    raft_lock(&self->mutex);
    *summary = self->summary;
    self->appended = 0;

    enum raft_error error = self->lock_fd < 0 ? RAFT_PERMISSION : raft_table_begin(self->table);
    if (error != RAFT_OK) {
        raft_unlock(&self->mutex);
    }
    return error;
}

/* Removes some of the entries that a snapshot has replaced: more than the transaction adds. */
static enum raft_error remove_old_entries(struct raft_store *self,
                                          const struct raft_log_summary *summary)
{
    uint64_t count_max = OLD_ENTRIES_MAX + 2 * self->appended;
    uint64_t count = count_max; /* becomes the number of removed entries */

    if (!self->has_old_entries) {
        return RAFT_OK;
    }

    enum raft_error error = raft_table_drop_until(self->table, summary->base, &count);
    self->has_old_entries = error != RAFT_OK || count == count_max;
    return error;
}

enum raft_error raft_store_commit(struct raft_store *self, enum raft_error error)
{
    if (error == RAFT_OK) {
        error = raft_table_commit(self->table);
    } else {
        raft_table_abort(self->table);
    }

    self->has_images_format |= error == RAFT_OK && self->is_upgrading;
    self->has_old_entries |= error != RAFT_OK; /* An abort undoes remove_old_entries(). */
    self->is_upgrading = false;
    return error;
}

/* Stores the named records that each transaction ends with, and removes some old entries. */
static enum raft_error put_final_records(struct raft_store *self,
                                         const struct raft_log_summary *summary, bool writes_room)
{
    enum raft_error error = put_state(self, summary);
    if (error == RAFT_OK) {
        error = put_lost(self, summary);
    }

    /* Before the load, raft_store_label() only notes the label. */
    if (error == RAFT_OK && !self->is_loaded && self->label.folder != 0) {
        error = raft_store_put_label(self);
    }
    if (error == RAFT_OK && self->origin.next.files != 0) {
        error = put_record(self, "origin", &self->origin.next, sizeof self->origin.next);
    }
    if (error == RAFT_OK && writes_room) {
        struct raft_record_reserve record = {.zero = 0};
        error = put_record(self, "reserve", &record, sizeof record);
    }

    if (error == RAFT_OK && self->is_mark_new) {
        error = put_mark(self);
    }

    return error == RAFT_OK ? remove_old_entries(self, summary) : error;
}

enum raft_error raft_store_end(struct raft_store *self, const struct raft_log_summary *summary,
                               enum raft_error error)
{
    bool writes_room = self->had_snapshot_room && !self->is_room_stored;
    if (error == RAFT_OK) {
        error = put_final_records(self, summary, writes_room);
    }

    error = raft_store_commit(self, error);

    /* The state in memory follows only a transaction that is durable. */
    if (error == RAFT_OK) {
        self->is_room_stored |= writes_room;
        self->summary = *summary;
        self->is_marked = self->mark.salt != 0;
        if (!self->is_marked || summary->snapshot.index >= self->claimed) {
            self->claimed = 0; /* The journal has no newer snapshot whose image must be kept. */
        }
        self->is_mark_new = false;
        raft_origin_stored(&self->origin);
    }

    self->has_lost = self->summary.lost.index != 0; /* undoes put_lost() after an error */
    raft_unlock(&self->mutex);

    /* This takes the mutex itself. It gives the caller's next attempt a chance. */
    if (error == RAFT_FULL) {
        raft_store_free_space(self);
    }
    return error;
}

/* -- changes within a transaction ---------------------------------------------------------------*/

/* Finds the term of an entry in [base, last]; 0 for index 0. Entries up to self->obsolete are not
 * stored, because a later write of this transaction removes them. They count as having the expected
 * term, obsolete_term: their write was checked when it went into the journal. */
static enum raft_error find_term(struct raft_store *self, const struct raft_log_summary *summary,
                                 raft_index index, raft_term obsolete_term, raft_term *term)
{
    struct raft_span record = {0};
    struct raft_entry entry;
    *term = index == summary->snapshot.index ? summary->snapshot.term : 0;
    if (index == 0 || index == summary->snapshot.index) {
        return RAFT_OK;
    }

    if (index <= self->obsolete) {
        *term = obsolete_term;
        return RAFT_OK;
    }

    enum raft_error error = raft_table_get(self->table, index, &record);
    if (error == RAFT_OK) {
        error = raft_record_get_entry(record, index, &entry);
    }
    if (error == RAFT_OK) {
        *term = entry.term;
    }
    return error;
}

/* Removes the entries at the end of the log that a checked write discards. */
static enum raft_error truncate_log(struct raft_store *self, const struct raft_log_summary *summary,
                                    const struct raft_log_write *write)
{
    raft_index last = summary->last;

    /* Without keep_suffix, a leader's snapshot also discards the entries after it. The entries up
     * to the snapshot are removed later, by remove_old_entries(). */
    if (write->install != nullptr && !write->keep_suffix && write->install->index < last) {
        last = write->install->index;
    } else if (write->install == nullptr && raft_log_truncates(last, write)) {
        last = write->truncate - 1;
    }

    /* The entries up to `obsolete` were never stored, so there is nothing to remove. */
    last = MAX(last, self->obsolete);
    return last < summary->last ? raft_table_drop(self->table, summary->last - last) : RAFT_OK;
}

/* Stores the snapshot's record, and its image unless the store has it already. */
static enum raft_error store_snapshot(struct raft_store *self,
                                      const struct raft_log_summary *summary,
                                      const struct raft_log_write *write)
{
    self->has_old_entries = true;
    enum raft_error error = raft_store_put_snapshot(self, summary);
    return error == RAFT_OK && write->image != raft_log_frame_image_in_store
               ? raft_store_put_image(self, write->install, write->image)
               : error;
}

enum raft_error raft_store_apply(struct raft_store *self, struct raft_log_summary *summary,
                                 const struct raft_log_write *write)
{
    struct raft_log_summary former = *summary;
    raft_term needed_term = 0; /* of the one stored entry that the check of this write needs */
    raft_term obsolete_term = write->install != nullptr ? write->install->term : 0;
    enum raft_error error = find_term(self, summary, raft_log_summary_needed_index(summary, write),
                                      obsolete_term, &needed_term);
    if (error == RAFT_OK) {
        error = raft_log_summary_advance(summary, write, needed_term);
    }

    if (error == RAFT_OK) {
        error = truncate_log(self, &former, write);
    }

    if (error == RAFT_OK && write->install != nullptr) {
        error = store_snapshot(self, summary, write);
    }

    for (uint32_t i = 0; i < write->count && error == RAFT_OK; i++) {
        const struct raft_entry *entry = &write->entries[i];
        void *to = nullptr;
        if (entry->index <= self->obsolete) {
            continue;
        }

        self->appended++;
        error = raft_table_append(self->table, entry->index,
                                  sizeof(struct raft_record_head) + entry->bytes, &to);
        if (error == RAFT_OK) {
            raft_record_put_entry(to, entry);

            /* Version 0.1 would skip a larger entry, so it must refuse this store. */
            if (entry->bytes > RAFT_LOG_SMALL_ENTRY_BYTES) {
                error = raft_store_upgrade(self);
            }
        }
    }

    return error;
}

enum raft_error raft_store_compact(struct raft_store *self, struct raft_log_summary *summary,
                                   const struct raft_log_write *write, raft_index first)
{
    const struct raft_snapshot *snapshot = write->install;
    raft_term stored_term = 0;
    bool has_entry = snapshot->index > summary->base && snapshot->index <= summary->last;
    enum raft_error error =
        has_entry ? find_term(self, summary, snapshot->index, snapshot->term, &stored_term)
                  : RAFT_OK;

    if (error == RAFT_OK) {
        error = raft_log_summary_compact(summary, snapshot, first, stored_term);
    }
    return error == RAFT_OK ? store_snapshot(self, summary, write) : error;
}

/* -- the operations of log.h --------------------------------------------------------------------*/

/* Runs one transaction, and repeats it if the disk is full: raft_store_end() has then freed space.
 * If first is not nullptr, it is a compaction: writes[0] has the snapshot. */
static enum raft_error run_transaction(struct raft_store *self, const struct raft_log_write *writes,
                                       uint32_t count, const raft_index *first)
{
    enum raft_error error = RAFT_FULL;

    for (int attempt = 0; attempt < RAFT_STORE_ATTEMPTS && error == RAFT_FULL; attempt++) {
        struct raft_log_summary summary;
        error = raft_store_begin(self, &summary);
        if (error != RAFT_OK) {
            continue;
        }

        for (uint32_t i = 0; i < count && error == RAFT_OK; i++) {
            error = first != nullptr ? raft_store_compact(self, &summary, &writes[i], *first)
                                     : raft_store_apply(self, &summary, &writes[i]);
        }

        error = raft_store_end(self, &summary, error);
    }

    return error;
}

static enum raft_error write_log(struct raft_log *log, const struct raft_log_write *writes,
                                 uint32_t count)
{
    return run_transaction(cast_log(log), writes, count, nullptr);
}

static enum raft_error compact_log(struct raft_log *log, const struct raft_snapshot *snapshot,
                                   const void *image, raft_index first)
{
    const struct raft_log_write write = {.install = snapshot, .image = image};
    return run_transaction(cast_log(log), &write, 1, &first);
}

static enum raft_error prepare_image(struct raft_log *log, const struct raft_snapshot *snapshot,
                                     const void *image, uint64_t *done)
{
    return raft_store_prepare(cast_log(log), snapshot, image, done);
}

static enum raft_error read_image(struct raft_log *log, raft_index index, uint64_t offset,
                                  size_t bytes, void *buffer)
{
    const struct raft_store *self = cast_log(log);
    enum raft_error error = raft_log_summary_check_image(&self->summary, index, offset, bytes);
    return error == RAFT_OK ? raft_log_image_get(self->table, index, offset, bytes, buffer) : error;
}

/* After a crash, the page cache may be newer than the disk. Syncing it and one real commit make
 * sure that the state is durable and the store writable before the node answers anyone. */
static enum raft_error count_boot(struct raft_store *self)
{
    const struct raft_log_write empty_write = {.term = self->summary.term,
                                               .vote = self->summary.vote};
    enum raft_error error = raft_table_sync(self->table);
    self->boots++;
    return error == RAFT_OK ? write_log(&self->base, &empty_write, 1) : error;
}

static enum raft_error load_log(struct raft_log *log, struct raft_log_state *state)
{
    struct raft_store *self = cast_log(log);
    enum raft_error error = self->lock_fd >= 0 ? count_boot(self) : RAFT_OK;

    self->is_loaded = true;
    *state = (struct raft_log_state){.boots = self->boots, .fresh = self->is_fresh};
    raft_log_summary_to_state(&self->summary, state);
    return error;
}

enum raft_error raft_store_read_term(const struct raft_store *self, raft_index index,
                                     raft_term *term)
{
    struct raft_table_view *view;
    struct raft_entry entry = {.term = 0};

    enum raft_error error = raft_table_view_open(self->table, &view);
    if (error == RAFT_OK) {
        error = raft_store_read_entry(view, index, &entry);
    }

    *term = entry.term;
    raft_table_view_close(&view);
    return error;
}

enum raft_error raft_store_read(const struct raft_store *self, raft_index first, raft_index last,
                                size_t bytes_max, struct raft_entry *entries, uint32_t *count,
                                void *buffer)
{
    struct raft_table_view *view;
    uint32_t count_max = *count;
    size_t used = 0;
    *count = 0;

    enum raft_error error = raft_table_view_open(self->table, &view);
    for (raft_index index = first; error == RAFT_OK && index <= last && *count < count_max;
         index++) {
        struct raft_entry entry;
        error = raft_store_read_entry(view, index, &entry);
        if (error != RAFT_OK || !raft_log_copy_payload(&entry, buffer, bytes_max, &used)) {
            break;
        }

        entries[*count] = entry;
        (*count)++;
    }

    raft_table_view_close(&view);
    return error == RAFT_OK && *count == 0 ? RAFT_TOO_LARGE : error;
}

static enum raft_error read_log(struct raft_log *log, raft_index first, raft_index last,
                                size_t bytes_max, struct raft_entry *entries, uint32_t *count,
                                void *buffer)
{
    const struct raft_store *self = cast_log(log);
    enum raft_error error = raft_log_summary_check_range(&self->summary, first, &last);
    if (error != RAFT_OK || *count == 0) {
        *count = 0;
        return error != RAFT_OK ? error : RAFT_INVALID;
    }

    return raft_store_read(self, first, last, bytes_max, entries, count, buffer);
}

static enum raft_error read_runs(struct raft_log *log, raft_index from, struct raft_run *runs,
                                 uint32_t runs_max, uint32_t *count)
{
    const struct raft_store *self = cast_log(log);
    struct raft_table_view *view;
    *count = 0;

    enum raft_error error = raft_table_view_open(self->table, &view);
    raft_index index = from > self->summary.base ? from : self->summary.base + 1;
    for (; error == RAFT_OK && index <= self->summary.last; index++) {
        struct raft_entry entry;
        error = raft_store_read_entry(view, index, &entry);
        if (error == RAFT_OK) {
            error = raft_log_runs_add(runs, runs_max, count, index, entry.term);
        }
    }

    raft_table_view_close(&view);
    return error;
}

static enum raft_error list_configs(struct raft_log *log, raft_index after, raft_index *indexes,
                                    uint32_t indexes_max, uint32_t *count)
{
    const struct raft_store *self = cast_log(log);
    struct raft_table_view *view;
    *count = 0;

    enum raft_error error = raft_table_view_open(self->table, &view);
    raft_index index = after > self->summary.base ? after + 1 : self->summary.base + 1;
    for (; error == RAFT_OK && index <= self->summary.last; index++) {
        struct raft_entry entry;
        error = raft_store_read_entry(view, index, &entry);
        if (error == RAFT_OK && entry.type == RAFT_ENTRY_CONFIG) {
            raft_log_note_index(indexes, indexes_max, count, index);
        }
    }

    raft_table_view_close(&view);
    return error;
}

static void close_log(struct raft_log *log)
{
    struct raft_store *self = cast_log(log);
    raft_table_close(&self->table);
    raft_file_close(&self->origin.directory_fd);
    raft_directory_unlock(&self->lock_fd, self->lock_owner);

    int failed = pthread_mutex_destroy(&self->mutex);
    ASSERT(failed == 0);
    free(self);
}

const struct raft_log_ops raft_store_ops = {
    .version = RAFT_LOG_VERSION,
    .load = load_log,
    .write = write_log,
    .read = read_log,
    .runs = read_runs,
    .configs = list_configs,
    .compact = compact_log,
    .read_image = read_image,
    .close = close_log,
    .prepare = prepare_image,
    .label = raft_store_label,
};
