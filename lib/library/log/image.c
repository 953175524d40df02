/* SPDX-License-Identifier: MIT
 *
 * Stores the bytes of a snapshot (its image) in a table and reads them back. Each piece is a record
 * whose name has the index of the snapshot and the number of the piece.
 */
#include "log/image.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The first format had one image, without an index. Its names sort before all others. */
#define OLD_PREFIX "image."
#define PREFIX     "image:"

static void name_piece(char name[RAFT_TABLE_NAME_BYTES], raft_index index, uint64_t piece)
{
    (void)snprintf(name, RAFT_TABLE_NAME_BYTES, PREFIX "%016" PRIx64 ".%08" PRIx64, index, piece);
}

static void name_old_piece(char name[RAFT_TABLE_NAME_BYTES], uint64_t piece)
{
    (void)snprintf(name, RAFT_TABLE_NAME_BYTES, OLD_PREFIX "%016" PRIx64, piece);
}

enum raft_error raft_log_image_put(struct raft_table *table, const struct raft_snapshot *snapshot,
                                   const void *image, uint64_t *offset)
{
    char name[RAFT_TABLE_NAME_BYTES];
    uint64_t rest = snapshot->bytes - *offset;
    struct raft_span piece = {(const char *)image + *offset,
                              rest < RAFT_IMAGE_PIECE_BYTES ? rest : RAFT_IMAGE_PIECE_BYTES};

    name_piece(name, snapshot->index, *offset / RAFT_IMAGE_PIECE_BYTES);
    *offset += piece.bytes;
    return raft_table_put(table, name, piece);
}

/* Returns whether the record is a piece of an image. Sets *index to that of its snapshot, or to 0
 * for the old format. */
static bool read_name(const char *name, raft_index *index)
{
    const size_t bytes = strlen(PREFIX);
    bool is_new = strncmp(name, PREFIX, bytes) == 0;
    *index = is_new ? strtoull(name + bytes, nullptr, 16) : 0;
    return is_new || strncmp(name, OLD_PREFIX, strlen(OLD_PREFIX)) == 0;
}

/* The image at index has the old format if it has no first piece with a new name. raft_table_find()
 * replaces a name by the first stored one that is not below it. */
static enum raft_error has_old_names(struct raft_table *table, raft_index index, bool *old)
{
    char name[RAFT_TABLE_NAME_BYTES];
    char found[RAFT_TABLE_NAME_BYTES];

    name_piece(name, index, 0);
    memcpy(found, name, sizeof found);
    enum raft_error error = raft_table_find(table, found);
    *old = index > 0 && strcmp(name, found) != 0;
    return error;
}

enum raft_error raft_log_image_prune(struct raft_table *table, raft_index stored,
                                     raft_index claimed, raft_index written, uint32_t *pieces)
{
    char name[RAFT_TABLE_NAME_BYTES] = OLD_PREFIX;
    uint32_t pieces_max = *pieces;
    raft_index index;
    bool has_old = false;
    *pieces = 0;

    enum raft_error error = has_old_names(table, stored, &has_old);
    if (error != RAFT_OK) {
        return error;
    }

    error = raft_table_find(table, name);

    /* The pieces are visited in the order of their names, up to the first record that is no
     * piece. */
    while (error == RAFT_OK && *pieces < pieces_max && read_name(name, &index)) {
        /* An image stays if it is the stored one, if the journal may refer to it (claimed), or if
         * it is being written. An image of the old format has index 0 here, and stays if it is the
         * stored one. */
        bool is_claimed = index > stored && index <= claimed;
        bool is_needed = index == stored || is_claimed || index == written;
        bool is_kept = index == 0 ? has_old : is_needed;

        if (is_kept) { /* Continues after this image. */
            name_piece(name, index + 1, 0);
        } else {
            error = raft_table_remove(table, name);
            ++*pieces;
        }

        if (error == RAFT_OK) {
            error = raft_table_find(table, name);
        }
    }

    return error;
}

/* Copies the part of [offset, offset + bytes) that one record contains; sets *copied. */
static enum raft_error get_piece(struct raft_table_view *view, raft_index index, uint64_t offset,
                                 size_t bytes, void *buffer, size_t *copied)
{
    struct raft_span piece = {0};
    char name[RAFT_TABLE_NAME_BYTES];
    size_t skip = offset % RAFT_IMAGE_PIECE_BYTES;

    name_piece(name, index, offset / RAFT_IMAGE_PIECE_BYTES);
    enum raft_error error = raft_table_view_named(view, name, &piece);
    if (error == RAFT_CORRUPT) { /* The record is missing: tries the old format. */
        name_old_piece(name, offset / RAFT_IMAGE_PIECE_BYTES);
        error = raft_table_view_named(view, name, &piece);
    }

    if (error != RAFT_OK || piece.bytes <= skip) {
        return error == RAFT_OK ? RAFT_CORRUPT : error;
    }

    *copied = piece.bytes - skip < bytes ? piece.bytes - skip : bytes;
    memcpy(buffer, (const char *)piece.data + skip, *copied);
    return RAFT_OK;
}

enum raft_error raft_log_image_get(struct raft_table *table, raft_index index, uint64_t offset,
                                   size_t bytes, void *buffer)
{
    struct raft_table_view *view;
    enum raft_error error = raft_table_view_open(table, &view);

    size_t copied = 0;
    for (size_t done = 0; done < bytes && error == RAFT_OK; done += copied) {
        error = get_piece(view, index, offset + done, bytes - done, (char *)buffer + done, &copied);
    }

    raft_table_view_close(&view);
    return error;
}
