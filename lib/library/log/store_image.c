/* SPDX-License-Identifier: MIT
 *
 * Writes the image and the label of an LMDB log (store.h). Another thread than the log's may do
 * this, so each transaction holds the mutex.
 *
 * An "image" is the bytes of a snapshot. It is stored in records of equal size, the "pieces"
 * (image.h). A large one is stored in steps, so that other writers never wait long:
 * 1. Each raft_store_prepare() writes one "part", two pieces, beside the old image. self->image
 *    says whose image that is; index 0 = none, which gives it up.
 * 2. After the last part the image is "prepared". raft_store_claim() then protects it from removal,
 *    because the journal is about to refer to it.
 * 3. The transaction that stores the snapshot does not write its image again.
 *
 * raft_store_upgrade() raises the format of the store, which images and a founding id need.
 */
#include "base/lock.h"
#include "log/image.h"
#include "log/store.h"

enum {
    PART_BYTES = 2 * RAFT_IMAGE_PIECE_BYTES, /* in one transaction */
    REMOVED_PIECES = 8                       /* removed in one transaction */
};

static bool is_read_only(const struct raft_store *self)
{
    return self->lock_fd < 0;
}

/* Removes up to *pieces pieces of images. Keeps the images with these two snapshot indexes, and
 * those that the journal may need (self->claimed). */
static enum raft_error remove_old_images(struct raft_store *self, raft_index stored,
                                         raft_index written, uint32_t *pieces)
{
    return raft_log_image_prune(self->table, stored, self->claimed, written, pieces);
}

/* Stores the next PART_BYTES of the image, and removes some pieces of old images. */
static enum raft_error put_part(struct raft_store *self, const struct raft_snapshot *snapshot,
                                const void *image, uint64_t *done)
{
    uint32_t pieces = REMOVED_PIECES;
    raft_table_reserve_later(self->table, snapshot->bytes - *done); /* to see a full disk early */

    uint64_t end = *done + PART_BYTES;
    enum raft_error error = raft_store_upgrade(self);
    while (error == RAFT_OK && *done < snapshot->bytes && *done < end) {
        error = raft_log_image_put(self->table, snapshot, image, done);
    }

    return error == RAFT_OK
               ? remove_old_images(self, self->summary.snapshot.index, snapshot->index, &pieces)
               : error;
}

/* Publishes how much of self->image is stored. The reader must not wait for the mutex, which is
 * held during a sync. If it sees only one of the two changes, it errs for one write. */
static void note_progress(struct raft_store *self, uint64_t done)
{
    self->progress.bytes = done;
    self->progress.index = self->image.index;
}

uint64_t raft_store_count_prepared(const struct raft_store *self, raft_index stored)
{
    return self->progress.index > stored ? self->progress.bytes : 0;
}

/* Advances *done if the part is stored. If the last attempt fails, the image is given up. */
static enum raft_error try_part(struct raft_store *self, const struct raft_snapshot *snapshot,
                                const void *image, uint64_t *done, bool is_last_attempt)
{
    raft_lock(&self->mutex);
    /* An image that is not newer is skipped. Pieces are named by the snapshot's index, so its
     * pieces could replace those of an image that the log needs. */
    bool is_new = snapshot->index > self->summary.snapshot.index && snapshot->index > self->claimed;
    if (!is_new && !is_read_only(self)) {
        *done = snapshot->bytes;
        raft_unlock(&self->mutex);
        return RAFT_OK;
    }

    if (!raft_log_is_same_snapshot(&self->image, snapshot)) {
        *done = 0; /* Starts again: pieces from earlier calls may have been removed. */
        self->image = *snapshot;
    }

    /* *done advances only after the commit, so that a failed part is written again. */
    uint64_t end = *done;
    enum raft_error error = is_read_only(self) ? RAFT_PERMISSION : raft_table_begin(self->table);
    if (error == RAFT_OK) {
        error = raft_store_commit(self, put_part(self, snapshot, image, &end));
    }

    self->is_image_whole = error == RAFT_OK && end == snapshot->bytes;
    if (error == RAFT_OK) {
        *done = end;
    } else if (error != RAFT_FULL || is_last_attempt) {
        self->image.index = 0;
    }

    note_progress(self, *done);
    raft_unlock(&self->mutex);
    return error;
}

enum raft_error raft_store_prepare(struct raft_store *self, const struct raft_snapshot *snapshot,
                                   const void *image, uint64_t *done)
{
    /* After RAFT_FULL, raft_store_free_space() switches whether the file may grow. A later part
     * gets one attempt in each mode. Freeing space grows the file a little, so with a third attempt
     * an image that does not fit would fill the disk. */
    const int attempts = *done == 0 ? RAFT_STORE_ATTEMPTS : 2;

    enum raft_error error = RAFT_FULL;
    for (int attempt = 1; attempt <= attempts && error == RAFT_FULL; attempt++) {
        error = try_part(self, snapshot, image, done, attempt == attempts);
        if (error == RAFT_FULL) {
            raft_store_free_space(self);
        }
    }
    return error;
}

static bool is_prepared(const struct raft_store *self, const struct raft_snapshot *snapshot)
{
    return self->is_image_whole && raft_log_is_same_snapshot(&self->image, snapshot);
}

bool raft_store_claim(struct raft_store *self, const struct raft_snapshot *snapshot)
{
    raft_lock(&self->mutex);
    bool is_whole = is_prepared(self, snapshot);
    if (is_whole && snapshot->index > self->claimed) { /* The log refuses an older snapshot. */
        self->claimed = snapshot->index;
    }
    raft_unlock(&self->mutex);
    return is_whole;
}

enum raft_error raft_store_put_image(struct raft_store *self, const struct raft_snapshot *snapshot,
                                     const void *image)
{
    uint64_t done = 0;
    uint32_t pieces = UINT32_MAX;
    if (is_prepared(self, snapshot)) {
        return RAFT_OK;
    }

    self->image.index = 0; /* gives up any prepared image */
    note_progress(self, 0);

    enum raft_error error = raft_store_upgrade(self);
    while (error == RAFT_OK && done < snapshot->bytes) {
        error = raft_log_image_put(self->table, snapshot, image, &done);
    }

    return error == RAFT_OK ? remove_old_images(self, snapshot->index, snapshot->index, &pieces)
                            : error;
}

/* -- the label ----------------------------------------------------------------------------------*/

/* The label has the ids of the data folder and of the cluster's bootstrap (founding). It bypasses
 * the journal. */
enum raft_error raft_store_put_label(struct raft_store *self)
{
    struct raft_record_label record = {.label = self->label};
    raft_record_set_hash(&record, sizeof record);
    enum raft_error error =
        raft_table_put(self->table, "label", (struct raft_span){&record, sizeof record});
    if (error != RAFT_OK || self->label.founding == 0) {
        return error;
    }

    error = raft_store_upgrade(self);
    return error == RAFT_OK ? raft_store_put_identity(self) : error;
}

enum raft_error raft_store_label(struct raft_log *log, struct raft_log_label *label)
{
    struct raft_store *self = (struct raft_store *)log;
    enum raft_error error = RAFT_OK;

    raft_lock(&self->mutex);
    const struct raft_log_label former = self->label;
    uint64_t wanted = label->folder;
    bool is_new = raft_log_label_merge(&former, label);
    if (self->is_loaded && wanted != former.folder &&
        raft_folder_is_related(wanted, former.folder)) {
        label->folder = wanted; /* A copied folder may take the id of its original. */
        is_new = true;
    }

    self->label = *label;
    if (is_new && is_read_only(self)) {
        error = RAFT_PERMISSION;
    } else if (is_new && self->is_loaded) { /* Else the load stores it. */
        error = raft_table_begin(self->table);
        if (error == RAFT_OK) {
            error = raft_store_commit(self, raft_store_put_label(self));
        }
    }

    if (error != RAFT_OK) {
        self->label = former;
    }

    raft_unlock(&self->mutex);

    if (error == RAFT_FULL) {
        raft_store_free_space(self);
    }
    return error;
}
