/* SPDX-License-Identifier: MIT
 *
 * Stores the bytes of a snapshot (its image) in a table, as named records (pieces) of equal size.
 *
 * The names contain the snapshot's index, so that a new image is written beside the old one, in as
 * many transactions as it takes. The caller checks the checksum.
 */
#ifndef RAFT_LOG_IMAGE_H
#define RAFT_LOG_IMAGE_H

#include "log/table.h"

enum { RAFT_IMAGE_PIECE_BYTES = 256 * 1024 };

/* Stores the next piece of an image within a write transaction. *offset is a multiple of
 * RAFT_IMAGE_PIECE_BYTES, and moves to the end of the piece. */
enum raft_error raft_log_image_put(struct raft_table *table, const struct raft_snapshot *snapshot,
                                   const void *image, uint64_t *offset);

/* Removes at most *pieces records of unneeded images, within a write transaction; *pieces becomes
 * their number. The image of the stored snapshot stays, the newer ones up to `claimed`, which the
 * journal may need, and the one that is being written. */
enum raft_error raft_log_image_prune(struct raft_table *table, raft_index stored,
                                     raft_index claimed, raft_index written, uint32_t *pieces);

/* Copies a part of the image of the snapshot at index into buffer. */
enum raft_error raft_log_image_get(struct raft_table *table, raft_index index, uint64_t offset,
                                   size_t bytes, void *buffer);

#endif
