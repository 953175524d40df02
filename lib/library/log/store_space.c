/* SPDX-License-Identifier: MIT
 *
 * Frees space in a store when the disk is full, and gives space back when the state has shrunk.
 *
 * To give space back, a compact copy replaces data.mdb:
 * 1. The copy is written and synced. No transaction runs meanwhile, so it has all that is durable.
 * 2. It gets an origin record for its own inode, or it would count as a restored backup (origin.h).
 * 3. It is renamed, and the directory is synced before the next transaction.
 * After a crash at any step, data.mdb is one of two files with the same log and the same mark, and
 * the empty file of its origin record exists.
 */
#include "base/lock.h"
#include "log/image.h"
#include "log/store.h"

enum {
    FREED_PIECES = 8,   /* of old images, removed by raft_store_free_space() */
    TIDIED_PIECES = 256 /* removed in one transaction of raft_store_tidy() */
};

/* Under steady load the file holds up to three images, the entries between them, and the space that
 * is reserved for the next image. */
enum { USUAL_IMAGES = 6, USUAL_LOG_BYTES = 64 * 1024 * 1024 };

enum { GAIN_BYTES_MIN = 16 * 1024 * 1024 }; /* a copy must save its own size and so much more */

/* Removes up to pieces_max old image pieces and a limited number of old entries. */
static enum raft_error remove_unneeded(struct raft_store *self, uint32_t pieces_max,
                                       bool *has_removed)
{
    uint32_t pieces = pieces_max;
    uint64_t entries = UINT16_MAX;
    enum raft_error error = raft_log_image_prune(self->table, self->summary.snapshot.index,
                                                 self->claimed, self->image.index, &pieces);
    if (error == RAFT_OK) {
        error = raft_table_drop_until(self->table, self->summary.base, &entries);
    }

    *has_removed = pieces > 0 || entries > 0;
    return error;
}

/* Commits remove_unneeded(). With pieces_max 0, commits a transaction that removes nothing. */
static enum raft_error commit_removal(struct raft_store *self, uint32_t pieces_max)
{
    bool has_removed;
    enum raft_error error = raft_table_begin(self->table);
    if (error != RAFT_OK) {
        return error;
    }

    if (pieces_max > 0) {
        error = remove_unneeded(self, pieces_max, &has_removed);
    }

    if (error == RAFT_OK) { /* Rewrites a record, so that the transaction is not empty. */
        error = raft_store_put_snapshot(self, &self->summary);
    }

    return raft_store_commit(self, error);
}

/* Commits twice, because LMDB reuses freed pages only from the second transaction after that. */
void raft_store_free_space(struct raft_store *self)
{
    raft_lock(&self->mutex);
    raft_table_toggle_growth(self->table);
    if (commit_removal(self, FREED_PIECES) == RAFT_OK) {
        (void)commit_removal(self, 0); /* The caller tries again in any case. */
    }
    raft_unlock(&self->mutex);
}

/* One transaction of raft_store_tidy(). It writes nothing if there is nothing to remove. */
static enum raft_error tidy_part(struct raft_store *self, bool *has_removed)
{
    raft_lock(&self->mutex);
    enum raft_error error = raft_table_begin(self->table);
    if (error == RAFT_OK) {
        error = remove_unneeded(self, TIDIED_PIECES, has_removed);
        if (error == RAFT_OK && !*has_removed) {
            raft_table_abort(self->table);
        } else {
            error = raft_store_commit(self, error);
        }
    }

    raft_unlock(&self->mutex);
    return error;
}

enum raft_error raft_store_tidy(struct raft_store *self)
{
    int attempts = RAFT_STORE_ATTEMPTS;
    for (;;) {
        bool has_removed = false;
        enum raft_error error = tidy_part(self, &has_removed);
        if (error == RAFT_FULL && --attempts > 0) {
            raft_store_free_space(self);
        } else if (error != RAFT_OK || !has_removed) {
            return error;
        }
    }
}

bool raft_store_is_oversized(const struct raft_store *self, const struct raft_snapshot *snapshot)
{
    return raft_table_measure(self->table).file > USUAL_IMAGES * snapshot->bytes + USUAL_LOG_BYTES;
}

/* Stores the origin in the copy, together with the label: if the open has found the store to be a
 * restored backup, its new folder id is not durable yet, and the new origin removes the evidence.
 */
static enum raft_error put_origin(const struct raft_store *self, struct raft_table *copy,
                                  struct raft_record_origin *origin)
{
    struct raft_record_label label = {.label = self->label};
    raft_record_set_hash(&label, sizeof label);
    raft_record_set_hash(origin, sizeof *origin);

    enum raft_error error = raft_table_begin(copy);
    if (error != RAFT_OK) {
        return error;
    }

    error = raft_table_put(copy, "origin", (struct raft_span){origin, sizeof *origin});
    if (error == RAFT_OK && self->label.folder != 0) {
        error = raft_table_put(copy, "label", (struct raft_span){&label, sizeof label});
    }
    return error == RAFT_OK ? raft_table_commit(copy) : error;
}

/* Steps 2 and 3. RAFT_BUSY and RAFT_FULL leave the store as it is. */
static enum raft_error adopt_copy(struct raft_store *self, struct raft_table *copy,
                                  struct raft_folder *folder)
{
    struct raft_record_origin origin = raft_origin_of_file(&self->origin, RAFT_TABLE_COPY);

    /* Without an origin record of its own, the copy would count as a restored backup. */
    if (self->origin.next.files == 0 || origin.files == 0) {
        return RAFT_BUSY;
    }

    enum raft_error error = put_origin(self, copy, &origin);
    if (error != RAFT_OK) {
        return error == RAFT_FULL ? RAFT_FULL : RAFT_BUSY;
    }

    error = raft_table_replace(self->table, copy, self->origin.directory_fd, folder);
    if (error == RAFT_OK) {
        self->origin.next = origin;
        raft_origin_stored(&self->origin);
    }
    return error;
}

/* The caller holds the mutex. A copy that fails for another reason than a full disk is no error. */
static enum raft_error replace_file(struct raft_store *self, uint64_t room,
                                    struct raft_folder *folder)
{
    struct raft_table *copy = nullptr;
    const bool is_renewed = self->origin.next.files != 0; /* by the open */

    enum raft_error error = raft_table_copy(self->table, self->origin.directory_fd, room, &copy);
    if (error == RAFT_OK && !raft_table_keep_room(copy, room, 0)) {
        error = RAFT_FULL;
    }
    if (error != RAFT_OK) {
        raft_table_drop_copy(self->origin.directory_fd, &copy);
        return error == RAFT_FULL ? RAFT_FULL : RAFT_OK;
    }

    if (!is_renewed) {
        error = raft_origin_renew_and_sync(&self->origin);
    }
    if (error == RAFT_OK) {
        error = adopt_copy(self, copy, folder);
    }

    /* The next origin was made only for the copy. If the copy is not used, no transaction stores
     * it. */
    if (!is_renewed) {
        self->origin.next.files = 0;
    }

    raft_table_drop_copy(self->origin.directory_fd, &copy);
    return error == RAFT_BUSY ? RAFT_OK : error;
}

enum raft_error raft_store_trim(struct raft_store *self, uint64_t room, struct raft_folder *folder)
{
    enum raft_error error = raft_store_tidy(self);
    if (error != RAFT_OK || self->origin.directory_fd < 0) {
        return error;
    }

    raft_lock(&self->mutex);
    struct raft_table_size size = raft_table_measure(self->table);

    if (size.file > 2 * size.used + GAIN_BYTES_MIN) {
        error = replace_file(self, room, folder);
    }

    raft_unlock(&self->mutex);
    return error;
}

enum raft_error raft_store_prepare_file(struct raft_store *self)
{
    struct raft_table *none = nullptr;
    enum raft_error error = RAFT_OK;
    if (self->origin.directory_fd < 0) {
        return RAFT_OK;
    }

    raft_table_drop_copy(self->origin.directory_fd, &none);

    raft_lock(&self->mutex);
    struct raft_table_size size = raft_table_measure(self->table);

    /* Version 0.5 made files with large holes, and a commit would have to allocate them all. */
    if (size.file > size.allocated + size.used + GAIN_BYTES_MIN) {
        error = replace_file(self, 0, nullptr);
    }
    raft_unlock(&self->mutex);

    return error == RAFT_FULL ? RAFT_OK : error; /* The first commit reports a full disk. */
}
