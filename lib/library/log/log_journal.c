/* SPDX-License-Identifier: MIT
 *
 * An LMDB log (the "store") with a faster file in front of it, the "journal":
 * 1. A write becomes one "frame" of the journal, and returns after one fdatasync().
 * 2. A worker thread later copies the frames from the journal's `tail` to its `head` into the
 *    store, if possible when a snapshot has just made most of them obsolete (journal_worker.h).
 * 3. The newest entries are read from the journal (recent.h), all others from the store, also
 *    during a copy. Everything else that uses the store waits for the worker.
 *
 * A snapshot's bytes (its "image") go into the frame if they are few. Another thread writes a large
 * image to the store in advance (raft_log_prepare), so that its frame is small too.
 *
 * Very large writes, and large images that were not prepared, go "directly" to the store, after the
 * journal was copied there. All writes do so while there is no journal file. The worker makes it
 * only after some writes, so that a node starts quickly and an idle node needs no space; if there
 * is no space, the log works without it. The next direct write or load then makes the journal
 * "active".
 */
#include "log/log_journal.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/lock.h"
#include "base/random.h"
#include "base/stderr.h"
#include "log/frame.h"
#include "log/journal_worker.h"
#include "log/replay.h"

enum {
    JOURNAL_BYTES_DEFAULT = 16 * 1024 * 1024,
    WRITES_BEFORE_JOURNAL = 32 /* before the file is made */
};

static const struct raft_log_ops journal_ops;

static struct raft_log_journal *cast_log(struct raft_log *log)
{
    return (struct raft_log_journal *)log;
}

/* Returns the result of a write to the store, or RAFT_IO if its files were deleted (folder.h). */
static enum raft_error check_files(struct raft_log_journal *self, enum raft_error error)
{
    if (error == RAFT_OK && raft_folder_check_files(self->folder) != nullptr) {
        self->is_broken = true;
        return RAFT_IO;
    }
    return error;
}

/* -- writing ------------------------------------------------------------------------------------*/

/* Starts an unused journal. The store's next transaction writes the "mark": the place where the
 * journal begins (store.h). A store with a mark counts as a copy of a data folder (origin.h) unless
 * it has the file last_write, which names its newest write. So that file must be durable first. */
static enum raft_error prepare_journal_start(struct raft_log_journal *self)
{
    if (self->journal == nullptr || self->is_active) {
        return RAFT_OK;
    }

    enum raft_error error = raft_last_write_sync(&self->last_write);
    if (error != RAFT_OK) {
        raft_log_journal_break_if_fatal(self, error);
        return error;
    }

    raft_journal_start(self->journal, raft_random_system() | 1); /* the salt; never 0 */
    const struct raft_record_journal mark = {
        .version = RAFT_JOURNAL_VERSION,
        .salt = self->journal->salt,
        .seq = self->journal->head.seq,
        .position = self->journal->head.position,
    };

    raft_lock(&self->store->mutex); /* store_image.c may run on another thread. */
    raft_store_set_mark(self->store, &mark);
    raft_unlock(&self->store->mutex);

    return RAFT_OK;
}

/* Makes the prepared frame durable. summary is the state after it. */
static enum raft_error append_frame(struct raft_log_journal *self, size_t bytes,
                                    const struct raft_log_summary *summary, uint64_t *position)
{
    struct raft_journal *journal = self->journal;
    uint64_t seq = journal->head.seq;
    enum raft_error error = raft_journal_append(journal, bytes, position);

    /* last_write comes after the frame, because it must never name more than is durable. */
    return error == RAFT_OK
               ? raft_last_write_note_frame(&self->last_write, journal->salt, seq, summary)
               : error;
}

/* Call it with the result of a direct change. After a success, it takes over the store's summary
 * and activates the journal. */
static enum raft_error adopt_store_state(struct raft_log_journal *self, enum raft_error error)
{
    if (error == RAFT_OK) {
        bool is_writable = self->store->lock_fd >= 0;
        self->is_active = self->journal != nullptr && is_writable;
        self->summary = self->store->summary;
        raft_recent_clear(&self->recent, self->summary.last);
        raft_log_journal_record_transaction(self);
    }

    raft_log_journal_break_if_fatal(self, error);
    return error;
}

/* Empties an active journal, or starts an unused one, before a direct change of the store. */
static enum raft_error prepare_direct_change(struct raft_log_journal *self)
{
    enum raft_error error = raft_log_journal_flush(self);
    if (error == RAFT_OK && self->journal != nullptr && !self->is_active) {
        /* A data.mdb restored from before this point would ignore the journal. Renewing the store's
         * origin (origin.h) lets a later start notice such a restore. */
        error = raft_origin_renew_and_sync(&self->store->origin);
        raft_log_journal_break_if_fatal(self, error);
    }

    return error == RAFT_OK ? prepare_journal_start(self) : error;
}

static enum raft_error write_directly(struct raft_log_journal *self,
                                      const struct raft_log_write *writes, uint32_t count)
{
    enum raft_error error = prepare_direct_change(self);
    if (error == RAFT_OK) {
        error = adopt_store_state(self, raft_log_write(&self->store->base, writes, count));
    }
    return error;
}

/* Returns whether the snapshot can go into the journal: its image is small, or was prepared in the
 * store, which then keeps it. */
static bool claim_image(const struct raft_log_journal *self, const struct raft_snapshot *snapshot,
                        const void *image)
{
    return raft_log_frame_has_image(snapshot, image) || raft_store_claim(self->store, snapshot);
}

/* Returns the bytes of the frame; 0 if the writes must go to the store. */
static size_t frame_bytes_for(const struct raft_log_journal *self,
                              const struct raft_log_write *writes, uint32_t count)
{
    size_t bytes = raft_log_frame_bytes(writes, count) + sizeof(struct raft_log_frame_end);
    bool fits = self->is_active && raft_journal_is_large_enough(self->journal, bytes);

    /* A snapshot needs a direct write if it must be in the store at once, or if its image is large
     * and was not prepared. */
    for (uint32_t i = 0; i < count && fits; i++) {
        fits = writes[i].install == nullptr ||
               (!self->stores_snapshots && claim_image(self, writes[i].install, writes[i].image));
    }

    return fits ? bytes : 0;
}

static enum raft_error store_writes(struct raft_log *log, const struct raft_log_write *writes,
                                    uint32_t count)
{
    struct raft_log_journal *self = cast_log(log);
    struct raft_log_summary summary = self->summary;
    uint64_t position;

    /* This also takes over the result of a finished task, which may break the log. */
    raft_log_journal_start_due_task(self);
    if (self->is_broken) {
        return RAFT_IO;
    }

    size_t bytes = frame_bytes_for(self, writes, count);
    if (bytes == 0) {
        return check_files(self, write_directly(self, writes, count));
    }

    enum raft_error error = raft_log_journal_check(self, writes, count, &summary);

    /* Only a copy to the store frees the journal. */
    if (error == RAFT_OK && !raft_journal_has_room(self->journal, bytes)) {
        error = raft_log_journal_flush(self);
    }
    if (error != RAFT_OK) {
        return error;
    }

    void *frame = raft_journal_prepare(self->journal, bytes);
    raft_log_frame_put(frame, writes, count);
    raft_log_frame_put_end(frame, bytes, &summary);
    error = append_frame(self, bytes, &summary, &position);

    /* The state in memory changes only when the frame is durable. */
    if (error == RAFT_OK) {
        raft_recent_add(&self->recent, writes, count, position, position);
        self->summary = summary;
        for (uint32_t i = 0; i < count; i++) {
            raft_log_journal_count_uncopied(self, &writes[i]);
        }
    }

    raft_log_journal_break_if_fatal(self, error);
    return error;
}

static enum raft_error write_log(struct raft_log *log, const struct raft_log_write *writes,
                                 uint32_t count)
{
    struct raft_log_journal *self = cast_log(log);
    const struct raft_snapshot former = self->summary.snapshot;
    enum raft_error error = store_writes(log, writes, count);
    if (error == RAFT_OK && self->summary.snapshot.index != former.index) {
        raft_log_journal_trim_if_shrunk(self, &former);
    }

    if (error == RAFT_OK) {
        raft_log_journal_keep_reserve(self);
    }

    return error;
}

static enum raft_error append_compaction(struct raft_log_journal *self,
                                         const struct raft_snapshot *snapshot, const void *image,
                                         raft_index first)
{
    size_t used = raft_log_frame_compaction_bytes(snapshot, image);
    size_t bytes = used + sizeof(struct raft_log_frame_end);
    struct raft_log_summary summary = self->summary;
    uint64_t position;

    enum raft_error error = raft_log_journal_check_compaction(self, snapshot, first, &summary);
    if (error == RAFT_OK && !raft_journal_has_room(self->journal, bytes)) {
        error = raft_log_journal_flush(self);
    }
    if (error != RAFT_OK) {
        return error;
    }

    void *frame = raft_journal_prepare(self->journal, bytes);
    raft_log_frame_put_compaction(frame, snapshot, image, first);
    raft_log_frame_put_end(frame, bytes, &summary);
    error = append_frame(self, bytes, &summary, &position);

    if (error == RAFT_OK) {
        raft_recent_add_image(&self->recent, snapshot, image, position + used);
        self->summary = summary;
        raft_log_journal_count_uncopied(
            self, &(struct raft_log_write){.install = snapshot, .image = image});
        self->is_compacted = true;
        self->images += !raft_log_frame_has_image(snapshot, image); /* counts the large ones */
    }

    /* An app with its state on disk needs the snapshot in the store: see
     * raft_log_store_snapshots(). */
    if (error == RAFT_OK && self->stores_snapshots) {
        error = raft_log_journal_flush(self);
        if (error == RAFT_FULL) {
            error = RAFT_OK; /* It is durable in the journal. */
        }
    }

    raft_log_journal_break_if_fatal(self, error);
    return error;
}

struct raft_log_journal *raft_log_journal_find(struct raft_log *log)
{
    log = raft_log_codec_inner(log);
    return log->ops == &journal_ops ? cast_log(log) : nullptr;
}

void raft_log_store_snapshots(struct raft_log *log, bool at_once)
{
    struct raft_log_journal *self = raft_log_journal_find(log);
    if (self != nullptr) {
        self->stores_snapshots = at_once;
    }
}

struct raft_folder *raft_log_folder(struct raft_log *log)
{
    const struct raft_log_journal *self = raft_log_journal_find(log);
    return self != nullptr ? self->folder : nullptr;
}

const char *raft_log_explain(struct raft_log *log, enum raft_error error)
{
    const struct raft_log_journal *self = raft_log_journal_find(log);
    if (self == nullptr) {
        return raft_error_text(error);
    }

    const char *fault = raft_folder_fault(self->folder);
    if (fault != nullptr) {
        return fault;
    }

    if (self->journal != nullptr && self->journal->has_failed_for_space) {
        return RAFT_STORE_NO_SPACE;
    }
    return raft_store_explain(self->store, error);
}

static enum raft_error store_compaction(struct raft_log *log, const struct raft_snapshot *snapshot,
                                        const void *image, raft_index first)
{
    struct raft_log_journal *self = cast_log(log);
    size_t bytes = raft_log_frame_compaction_bytes(snapshot, image);

    /* A frame needs an active journal of sufficient size, and an image that is small or prepared.
     * The claim comes last, because it has an effect: the store then keeps the image. */
    if (!self->is_broken && self->is_active && raft_journal_is_large_enough(self->journal, bytes) &&
        claim_image(self, snapshot, image)) {
        return append_compaction(self, snapshot, image, first);
    }

    enum raft_error error = self->is_broken ? RAFT_IO : prepare_direct_change(self);
    if (error == RAFT_OK) {
        error = raft_log_compact(&self->store->base, snapshot, image, first);
    }

    return check_files(self, adopt_store_state(self, error));
}

static enum raft_error compact_log(struct raft_log *log, const struct raft_snapshot *snapshot,
                                   const void *image, raft_index first)
{
    const struct raft_snapshot former = cast_log(log)->summary.snapshot;
    enum raft_error error = store_compaction(log, snapshot, image, first);

    /* The next snapshot may follow without a write in between, and may need the pages of the image
     * that this one has replaced. */
    if (error == RAFT_OK) {
        raft_log_journal_trim_if_shrunk(cast_log(log), &former);
        raft_log_journal_reclaim_reserve(cast_log(log));
    }
    return error;
}

static enum raft_error prepare_image(struct raft_log *log, const struct raft_snapshot *snapshot,
                                     const void *image, uint64_t *done)
{
    /* A small image goes into the frame, so there is nothing to prepare. */
    if (raft_log_frame_has_image(snapshot, image)) {
        *done = snapshot->bytes;
        return RAFT_OK;
    }

    return raft_store_prepare(cast_log(log)->store, snapshot, image, done);
}

/* -- reading ------------------------------------------------------------------------------------*/

static enum raft_error load_log(struct raft_log *log, struct raft_log_state *state)
{
    struct raft_log_journal *self = cast_log(log);
    bool is_writable = self->store->lock_fd >= 0;

    enum raft_error error = raft_log_journal_flush(self);
    if (error == RAFT_OK && is_writable) {
        error = prepare_journal_start(self);
    }
    if (error == RAFT_OK) {
        error = raft_log_load(&self->store->base, state);
    }

    /* A reader cannot copy the journal, so its summary may be newer than that of the store. */
    if (!is_writable) {
        raft_log_summary_to_state(&self->summary, state);
        return error;
    }

    error = adopt_store_state(self, error);
    if (error == RAFT_OK) {
        raft_log_journal_trim(self);
        raft_log_journal_keep_reserve(self);
    }
    return error;
}

static enum raft_error read_runs(struct raft_log *log, raft_index from, struct raft_run *runs,
                                 uint32_t runs_max, uint32_t *count)
{
    struct raft_log_journal *self = cast_log(log);
    *count = 0;
    enum raft_error error = raft_log_journal_flush(self);
    if (error != RAFT_OK) {
        return error;
    }

    error = raft_log_runs(&self->store->base, from, runs, runs_max, count);
    return error == RAFT_OK ? raft_recent_runs(&self->recent, from, runs, runs_max, count) : error;
}

static enum raft_error list_configs(struct raft_log *log, raft_index after, raft_index *indexes,
                                    uint32_t indexes_max, uint32_t *count)
{
    struct raft_log_journal *self = cast_log(log);
    *count = 0;

    enum raft_error error = raft_log_journal_flush(self);
    if (error == RAFT_OK) {
        error = raft_log_configs(&self->store->base, after, indexes, indexes_max, count);
        raft_recent_configs(&self->recent, after, indexes, indexes_max, count);
    }
    return error;
}

static enum raft_error label_log(struct raft_log *log, struct raft_log_label *label)
{
    return raft_log_label(&cast_log(log)->store->base, label);
}

/* -- opening and closing ------------------------------------------------------------------------*/

/* Copies the journal to the store and removes the mark, so that older programs can open it. */
static void close_log(struct raft_log *log)
{
    struct raft_log_journal *self = cast_log(log);
    enum raft_error error = raft_log_journal_wait_for_store(self);
    raft_worker_free(&self->worker);

    /* A clean stop renews the origin, so that a data.mdb from before it counts as a copy
     * (origin.h). */
    if (self->is_active && !self->is_broken && error == RAFT_OK) {
        error = raft_origin_renew_and_sync(&self->store->origin);
    }
    if (self->is_active && !self->is_broken && error == RAFT_OK) {
        error = raft_replay(self->store, self->journal, &self->journal->head, self->summary.base,
                            false);
    }

    if (!self->is_broken && error == RAFT_IO) { /* After any error the next start tries again. */
        raft_stderr_print("warning: cannot copy the journal to data.mdb: the journal may be "
                          "damaged. Keep both files\n");
    }

    raft_last_write_close(&self->last_write);
    raft_journal_close(&self->journal);
    raft_folder_close(&self->folder);
    raft_recent_finish(&self->recent);

    log = &self->store->base;
    raft_log_close(&log);
    free(self);
}

static const struct raft_log_ops journal_ops = {
    .version = RAFT_LOG_VERSION,
    .load = load_log,
    .write = write_log,
    .read = raft_log_journal_read,
    .runs = read_runs,
    .configs = list_configs,
    .compact = compact_log,
    .read_image = raft_log_journal_read_image,
    .close = close_log,
    .prepare = prepare_image,
    .label = label_log,
};

struct raft_log_journal *raft_log_journal_make(struct raft_store *store,
                                               struct raft_journal *journal,
                                               const struct raft_log_lmdb_options *options)
{
    struct raft_log_journal *self = raft_calloc(1, sizeof *self);
    self->base.ops = &journal_ops;
    self->store = store;
    self->journal = journal;
    self->last_write.fd = -1;
    self->recent.journal = journal;
    self->summary = store->summary;

    raft_recent_clear(&self->recent, self->summary.last);

    /* The file is made later, when the program may have changed its directory. */
    if (options->directory[0] == '/' || realpath(options->directory, self->directory) == nullptr) {
        (void)snprintf(self->directory, sizeof self->directory, "%s", options->directory);
    }

    self->journal_bytes =
        options->journal_bytes != 0 ? options->journal_bytes : JOURNAL_BYTES_DEFAULT;
    self->writes_left = WRITES_BEFORE_JOURNAL;
    self->may_be_oversized = true;
    self->worker = raft_worker_create();
    return self;
}
