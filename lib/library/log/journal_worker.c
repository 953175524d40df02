/* SPDX-License-Identifier: MIT */
#include "log/journal_worker.h"

#include "base/lock.h"
#include "log/frame.h"
#include "log/replay.h"

enum {
    SMALL_IMAGE_BYTES = 1024 * 1024,
    WRITES_BEFORE_RETRY = 4096 /* before the next attempt to make the file */
};

void raft_log_journal_break_if_fatal(struct raft_log_journal *self, enum raft_error error)
{
    self->is_broken = self->is_broken || (error != RAFT_OK && error != RAFT_FULL &&
                                          error != RAFT_INVALID && error != RAFT_PERMISSION);
}

void raft_log_journal_record_transaction(struct raft_log_journal *self)
{
    struct raft_store *store = self->store;
    raft_lock(&store->mutex); /* The transaction of another thread may not be durable yet. */
    raft_last_write_note_transaction(&self->last_write, store->origin.stored.files,
                                     raft_table_transaction(store->table));
    raft_unlock(&store->mutex);
}

static void make_file(void *context)
{
    struct raft_log_journal *self = context;
    self->task_error = raft_journal_create(self->directory, self->journal_bytes);
}

static void copy_frames(void *context)
{
    struct raft_log_journal *self = context;
    self->task_error = RAFT_OK;
    if (self->copy_end.seq != self->journal->tail.seq) {
        self->task_error =
            raft_replay(self->store, self->journal, &self->copy_end, self->copy_base, true);
    }

    if (self->is_trimming) {
        self->trim_error = self->task_error;
    }
    if (self->is_trimming && self->task_error == RAFT_OK) {
        self->trim_error =
            raft_store_trim(self->store, raft_log_journal_copy_room(self), self->folder);
    }
}

/* After a trim, data.mdb may be a new file. The file last_write names the files of the store, so it
 * is written again. */
static void finish_trim(struct raft_log_journal *self)
{
    raft_log_journal_break_if_fatal(self, self->trim_error);
    if (self->trim_error == RAFT_OK) {
        raft_log_journal_record_transaction(self);
    }
}

/* Takes over the result of the worker's task: opens the new file, or frees the copied frames. */
static enum raft_error finish_task(struct raft_log_journal *self)
{
    if (self->is_making) {
        self->is_making = false;

        /* The log works without a journal, so a failure only postpones it. */
        if (self->task_error != RAFT_OK ||
            raft_journal_open(self->directory, false, &self->journal) != RAFT_OK) {
            self->writes_left = WRITES_BEFORE_RETRY;
        } else {
            raft_folder_add_journal(self->folder, self->journal->fd);
            self->journal->folder = self->folder;
        }

        self->recent.journal = self->journal;
    }

    if (self->is_copying) {
        self->is_copying = false;
        if (self->is_trimming) {
            self->is_trimming = false;
            finish_trim(self);
        }

        if (self->task_error == RAFT_OK) {
            self->uncopied_bytes -= self->copy_bytes;
        }

        /* After RAFT_FULL, copy_end is where the copy has stopped. */
        if (self->task_error == RAFT_OK || self->task_error == RAFT_FULL) {
            self->journal->tail = self->copy_end;
            raft_recent_trim(&self->recent, self->copy_end.position);
        }

        raft_log_journal_break_if_fatal(self, self->task_error);

        /* The copy may have succeeded, and the trim after it may have broken the log. */
        return self->is_broken && self->task_error == RAFT_OK ? RAFT_IO : self->task_error;
    }

    return RAFT_OK;
}

static void start_copy(struct raft_log_journal *self)
{
    self->is_copying = true;
    self->copy_end = self->journal->head;
    self->copy_base = self->summary.base;
    self->copy_bytes = self->uncopied_bytes;
    self->images = 0;

    raft_worker_run(self->worker, copy_frames, self);
}

enum raft_error raft_log_journal_wait_for_store(struct raft_log_journal *self)
{
    if (self->is_copying) {
        raft_worker_wait(self->worker);
        return finish_task(self);
    }

    return RAFT_OK;
}

enum raft_error raft_log_journal_flush(struct raft_log_journal *self)
{
    enum raft_error error = raft_log_journal_wait_for_store(self);

    bool has_frames = self->is_active && self->journal->tail.seq != self->journal->head.seq;

    /* RAFT_FULL was the result of an earlier copy, and this one may succeed. */
    if (has_frames && (error == RAFT_OK || error == RAFT_FULL)) {
        start_copy(self);
        error = raft_log_journal_wait_for_store(self);
    }

    return error;
}

void raft_log_journal_trim(struct raft_log_journal *self)
{
    /* A log that only grew for a slow peer keeps its space, because it may soon need it again. */
    if (!self->may_be_oversized || !raft_store_is_oversized(self->store, &self->summary.snapshot)) {
        self->may_be_oversized = false;
        return;
    }

    if (!self->is_active) {
        self->trim_error =
            raft_store_trim(self->store, raft_log_journal_copy_room(self), self->folder);
        finish_trim(self);
        return;
    }

    (void)raft_log_journal_wait_for_store(self); /* After RAFT_FULL, the next copy may succeed. */
    if (!self->is_broken) {
        self->is_trimming = true;
        start_copy(self);
    }
}

void raft_log_journal_trim_if_shrunk(struct raft_log_journal *self,
                                     const struct raft_snapshot *former)
{
    if (former->bytes > SMALL_IMAGE_BYTES && self->summary.snapshot.bytes < former->bytes) {
        self->may_be_oversized = true;
    }

    self->may_be_oversized |= self->lacks_reserve;
    raft_log_journal_trim(self);
}

void raft_log_journal_count_uncopied(struct raft_log_journal *self,
                                     const struct raft_log_write *write)
{
    const struct raft_table *table = self->store->table;
    for (uint32_t i = 0; i < write->count; i++) {
        self->uncopied_bytes += raft_table_record_bytes(table, sizeof(struct raft_record_head) +
                                                                   write->entries[i].bytes);
    }

    if (write->install != nullptr && raft_log_frame_has_image(write->install, write->image)) {
        self->uncopied_bytes += raft_table_record_bytes(table, write->install->bytes);
    }
}

/* A copy is due when the journal is 3/4 full, or 5/8 right after a compaction, which leaves few
 * entries to copy. It is also due after a second large image, because the older one wastes
 * space. */
static bool is_copy_due(const struct raft_log_journal *self)
{
    const struct raft_journal *journal = self->journal;
    uint64_t used = journal->head.position - journal->tail.position;
    uint64_t used_max = self->is_compacted ? journal->bytes / 8 * 5 : journal->bytes / 4 * 3;
    return self->images > 1 || used > used_max;
}

void raft_log_journal_start_due_task(struct raft_log_journal *self)
{
    if (!raft_worker_is_idle(self->worker)) {
        return;
    }

    (void)finish_task(self); /* A full disk matters only when the journal is full, too. */

    const struct raft_journal *journal = self->journal;
    if (journal == nullptr && self->writes_left > 0 && --self->writes_left == 0) {
        self->is_making = true;
        raft_worker_run(self->worker, make_file, self);
    }

    if (journal != nullptr && self->is_active && !self->is_broken && is_copy_due(self)) {
        start_copy(self);
    }

    self->is_compacted = false;
}

/* Copies the journal, whose size in the store is only estimated, and removes what a snapshot has
 * replaced. An error only fails the next write. */
static void tidy_store(struct raft_log_journal *self)
{
    enum raft_error error = raft_log_journal_flush(self);
    if (error == RAFT_OK || error == RAFT_FULL) {
        raft_log_journal_break_if_fatal(self, raft_store_tidy(self->store));
    }
}

void raft_log_journal_reclaim_reserve(struct raft_log_journal *self)
{
    raft_log_journal_keep_reserve(self);
    if (self->lacks_reserve && !self->is_broken) {
        tidy_store(self);
        raft_log_journal_keep_reserve(self);
    }
}

bool raft_log_renew_reserve(struct raft_log *log)
{
    struct raft_log_journal *self = raft_log_journal_find(log);
    if (self == nullptr || self->store->lock_fd < 0) {
        return true;
    }

    if (raft_worker_is_idle(self->worker)) {
        (void)finish_task(self); /* A fatal error fails the next write. */
    }

    /* A compact copy that has found no room is tried again. */
    if (!self->is_broken && !self->is_copying && self->trim_error == RAFT_FULL) {
        self->trim_error = RAFT_OK;
        raft_log_journal_trim(self);
    }

    raft_log_journal_reclaim_reserve(self);
    return !self->lacks_reserve;
}
