/* SPDX-License-Identifier: MIT
 *
 * Writes the image and the label of an LMDB log (store.h). Another thread than the log's may do
 * this, so each transaction holds the mutex. Also frees space when the disk is full, or when
 * the state has shrunk.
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

/* Under steady load the file holds up to three images, the entries between them, and the space that
 * is reserved for the next image. */
enum { USUAL_IMAGES = 6, USUAL_LOG_BYTES = 64 * 1024 * 1024 };
enum { TRIMMED_PIECES = 256 }; /* removed in one transaction of raft_store_trim() */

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
    raft_table_reserve(self->table, snapshot->bytes - *done); /* to see a full disk early */
    uint64_t end = *done + PART_BYTES;
    enum raft_error error = raft_store_upgrade(self);
    while (error == RAFT_OK && *done < snapshot->bytes && *done < end) {
        error = raft_log_image_put(self->table, snapshot, image, done);
    }
    return error == RAFT_OK
               ? remove_old_images(self, self->summary.snapshot.index, snapshot->index, &pieces)
               : error;
}

/* Advances *done if the part is stored. If the last attempt fails, the image is given up. */
static enum raft_error try_part(struct raft_store *self, const struct raft_snapshot *snapshot,
                                const void *image, uint64_t *done, bool is_last_attempt)
{
    raft_lock(&self->mutex);
    /* Pieces are named by their index, so these could replace an image that the log needs. */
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
    enum raft_error error = raft_store_upgrade(self);
    while (error == RAFT_OK && done < snapshot->bytes) {
        error = raft_log_image_put(self->table, snapshot, image, &done);
    }
    return error == RAFT_OK ? remove_old_images(self, snapshot->index, snapshot->index, &pieces)
                            : error;
}

/* Removes up to pieces_max old image pieces and a limited number of old entries. */
static enum raft_error remove_unneeded(struct raft_store *self, uint32_t pieces_max,
                                       bool *has_removed)
{
    uint32_t pieces = pieces_max;
    uint64_t entries = UINT16_MAX;
    enum raft_error error =
        remove_old_images(self, self->summary.snapshot.index, self->image.index, &pieces);
    if (error == RAFT_OK) {
        error = raft_table_drop_until(self->table, self->summary.base, &entries);
    }
    *has_removed = pieces > 0 || entries > 0;
    return error;
}

/* Commits remove_unneeded(). With pieces_max 0, commits a transaction that removes nothing. */
static enum raft_error commit_removal(struct raft_store *self, uint32_t pieces_max,
                                      bool *has_removed)
{
    enum raft_error error = raft_table_begin(self->table);
    if (error != RAFT_OK) {
        return error;
    }
    if (pieces_max > 0) {
        error = remove_unneeded(self, pieces_max, has_removed);
    }
    if (error == RAFT_OK) { /* Rewrites a record, so that the transaction is not empty. */
        error = raft_store_put_snapshot(self, &self->summary);
    }
    return raft_store_commit(self, error);
}

/* Commits twice, because LMDB reuses freed pages only from the second transaction after that. */
void raft_store_free_space(struct raft_store *self)
{
    bool has_removed;
    raft_lock(&self->mutex);
    raft_table_toggle_growth(self->table);
    if (commit_removal(self, REMOVED_PIECES, &has_removed) == RAFT_OK) {
        (void)commit_removal(self, 0, &has_removed); /* The caller tries again in any case. */
    }
    raft_unlock(&self->mutex);
}

bool raft_store_is_oversized(const struct raft_store *self, const struct raft_snapshot *snapshot)
{
    return raft_table_disk_bytes(self->table) > USUAL_IMAGES * snapshot->bytes + USUAL_LOG_BYTES;
}

/* The last transaction removes nothing, so the pages of all earlier ones are free. */
enum raft_error raft_store_trim(struct raft_store *self)
{
    enum raft_error error = RAFT_OK;
    bool has_removed = true;
    raft_lock(&self->mutex);
    while (error == RAFT_OK && has_removed) {
        error = commit_removal(self, TRIMMED_PIECES, &has_removed);
    }
    if (error == RAFT_OK) {
        raft_table_trim(self->table);
    }
    raft_unlock(&self->mutex);
    return error == RAFT_FULL ? RAFT_OK : error;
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
