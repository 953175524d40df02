/* SPDX-License-Identifier: MIT
 *
 * The image of a snapshot: a header with the entry's position and the configuration at that point,
 * then the client sessions, then the app's own image:
 *
 *     "RSNP" u32 | format u32 | index u64 | term u64 | config_index u64 |
 *     config bytes u32 | config | sessions bytes u64 | sessions | app
 *
 * All numbers are big-endian. Equal states may have different images (sessions_image.h).
 *
 * The digest of a program's state (node/digest.h) is the last note of the configuration
 * (raft/config.h), because that is the only place where older versions accept unknown bytes. They
 * copy the note into their own later snapshots, so it names the index for which it is valid.
 */
#ifndef RAFT_NODE_IMAGE_H
#define RAFT_NODE_IMAGE_H

#include "app/app.h"
#include "node/snapshot/failure.h"
#include "raft/config.h"
#include "raft/event.h"

/* An image that grows while it is written or received, with its checksum. */
struct raft_image_buffer {
    struct raft_app_sink sink; /* for the app */
    uint8_t *data;             /* owned */
    size_t bytes;
    size_t room; /* allocated bytes */
    uint64_t checksum;
    char failure[RAFT_SNAPSHOT_FAILURE_TEXT]; /* why the app has given it up; "" = it has not */
    bool is_dry;                              /* the sink only counts and compares the bytes */
    struct raft_span expected;                /* of a dry buffer; borrowed */
    bool differs;                             /* the bytes are not the beginning of `expected` */
};

struct raft_image {
    raft_index index;
    raft_term term;
    struct raft_config_at config; /* in force at index */
    struct raft_span metadata;    /* of this configuration */
    uint64_t digest;              /* of the app's state; 0 = none */
    struct raft_span sessions;
    struct raft_span app;
};

/* Makes an empty buffer. raft_image_buffer_finish() frees it, also if it is all zero. */
void raft_image_buffer_init(struct raft_image_buffer *buffer);
void raft_image_buffer_finish(struct raft_image_buffer *buffer);
/* Makes a buffer that keeps no bytes, and so need not be freed. Only its sink may write to it. */
void raft_image_buffer_init_dry(struct raft_image_buffer *buffer, struct raft_span expected);
/* Frees a part of a buffer that is no longer used. Returns false after the last part. */
bool raft_image_buffer_shrink(struct raft_image_buffer *buffer);
void raft_image_buffer_write(struct raft_image_buffer *buffer, struct raft_span bytes);
/* Returns room in an empty buffer for so many bytes, which the caller fills. The buffer does not
 * know their checksum. */
uint8_t *raft_image_buffer_fill(struct raft_image_buffer *buffer, size_t bytes);
/* For bytes that arrive out of order: write_at copies them to an offset at or after the end of the
 * buffer, and extend then moves the end over bytes that were copied so. */
void raft_image_buffer_write_at(struct raft_image_buffer *buffer, size_t offset,
                                struct raft_span bytes);
void raft_image_buffer_extend(struct raft_image_buffer *buffer, size_t bytes);

/* Describes the snapshot in a complete buffer: index, term, size and checksum. */
struct raft_snapshot raft_image_name(const struct raft_image_buffer *buffer, raft_index index,
                                     raft_term term);

/* Writes all that comes before the sessions. The caller appends these (image->sessions.bytes) and
 * the app's part. */
void raft_image_put_head(struct raft_image_buffer *buffer, const struct raft_image *image);

/* Returns the size of all that comes before the app's part, from the first bytes of an image; 0 if
 * they are malformed. */
uint64_t raft_image_head_bytes(struct raft_span begin);

/* Returns whether the first bytes of an image show that a later version has written it, or its
 * sessions, in a new format. That says something only if the image has its checksum. */
bool raft_image_is_newer(struct raft_span begin);

/* Splits an image into its parts, which borrow from bytes. Returns false if it is malformed. */
[[nodiscard]] bool raft_image_read(struct raft_span bytes, struct raft_image *image);

#endif
