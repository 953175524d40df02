/* SPDX-License-Identifier: MIT
 *
 * The stored form of a run: a series of frames. Each is the msgpack array
 *
 *   [kind, seq, time, checksum, payload]
 *
 * seq is that of the frame's event, or else of the event before the frame. The payload is a binary
 * with one or more maps of named fields. Fields that are 0 are left out. A reader skips fields and
 * kinds that it does not know, so only a change of meaning needs a new version.
 */
#ifndef RAFT_ARCHIVE_FORMAT_H
#define RAFT_ARCHIVE_FORMAT_H

#include "archive/archive.h"

/* These numbers are stored. */
enum raft_archive_frame_kind {
    RAFT_ARCHIVE_FRAME_HEAD,    /* begins a segment; a struct raft_archive_head */
    RAFT_ARCHIVE_FRAME_EVENT,   /* a struct raft_shm_event */
    RAFT_ARCHIVE_FRAME_ROUTINE, /* the same, for a substate or pre-vote that shows nothing new */
    RAFT_ARCHIVE_FRAME_GAP,     /* a struct raft_archive_gap */
    RAFT_ARCHIVE_FRAME_STATE,   /* a struct raft_archive_state */
    RAFT_ARCHIVE_FRAME_COMMIT,  /* a raft_index */
    RAFT_ARCHIVE_FRAME_END      /* the checks of a struct raft_archive_end */
};

enum { RAFT_ARCHIVE_VERSION = 1 };

struct raft_archive_head {
    uint32_t version;
};

struct raft_archive_frame {
    uint32_t kind;
    uint64_t seq;
    uint64_t real; /* without raft_shm_wall_shift() */
    struct raft_span payload;
};

/* Bytes that grow. The owner frees `data`. */
struct raft_archive_buffer {
    uint8_t *data;
    size_t bytes;
    size_t room;
};

/* Appends a frame with its payload as it is. */
void raft_archive_put_frame(struct raft_archive_buffer *to, const struct raft_archive_frame *frame);

/* Appends a frame whose payload is made from `object`, which has the type of the frame's kind. */
void raft_archive_encode(struct raft_archive_buffer *to, struct raft_archive_frame frame,
                         const void *object);

/* Finds the next intact frame from *offset on, and moves *offset past it. Sets *has_skipped if
 * there were other bytes before it. False: there is none, or the segment is of a later version. */
bool raft_archive_take_frame(const struct raft_archive_buffer *from, size_t *offset,
                             struct raft_archive_frame *frame, bool *has_skipped);

/* Returns whether a later version has written this segment in a new format. */
bool raft_archive_has_newer_head(const struct raft_archive_buffer *segment);

/* Fills an object of the type of the frame's kind. False: the payload is malformed. */
[[nodiscard]] bool raft_archive_decode(const struct raft_archive_frame *frame, void *object);

#endif
