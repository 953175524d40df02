/* SPDX-License-Identifier: MIT
 *
 * Encodes a batch of writes as the body of a frame of the journal (journal.h). The layout is:
 *
 *     for each write:  raft_log_frame_write
 *                      raft_log_frame_snapshot, if it installs one
 *                      raft_log_frame_entry and payload, for each entry
 *                      the snapshot's bytes (its image), if they are few
 *     at the end:      raft_log_frame_end
 *
 * Numbers are in the machine's own byte order, as in record.h. Payloads are borrowed in both
 * directions.
 */
#ifndef RAFT_LOG_FRAME_H
#define RAFT_LOG_FRAME_H

#include "base/reader.h"
#include "log/log.h"
#include "log/rules.h"

enum raft_log_frame_flag {
    RAFT_LOG_FRAME_EDITED = 1,
    RAFT_LOG_FRAME_INSTALLS = 2,     /* a raft_log_frame_snapshot follows */
    RAFT_LOG_FRAME_KEEPS_SUFFIX = 4, /* only with INSTALLS */
    RAFT_LOG_FRAME_HAS_IMAGE = 8     /* only with INSTALLS: the image follows the entries */
};

/* Larger images are in the store. */
enum { RAFT_LOG_FRAME_IMAGE_MAX = 64 * 1024 };

/* The header of a write. */
struct raft_log_frame_write {
    uint64_t term;
    uint64_t commit;
    uint64_t truncate; /* 0 = none */
    uint64_t first;    /* index of the first entry */
    uint32_t vote;
    uint32_t count; /* entries */
    uint32_t flags;
    uint32_t zero; /* no padding */
};

struct raft_log_frame_snapshot {
    uint64_t index;
    uint64_t term;
    uint64_t bytes;
    uint64_t checksum;
    uint64_t first; /* of a compaction: where the log begins; else 0 */
};

/* The header of an entry's payload. */
struct raft_log_frame_entry {
    uint64_t term;
    uint32_t type;
    uint32_t bytes; /* of the payload */
};

/* The node's state after the frame. If an earlier frame is damaged, this still says what the node
 * has promised. */
struct raft_log_frame_end {
    uint64_t term;
    uint64_t last; /* index of the log's last entry */
    uint64_t last_term;
    uint32_t vote;
    uint32_t zero; /* no padding */
};

static_assert(sizeof(struct raft_log_frame_end) == 32, "shorter than any write");
static_assert(sizeof(struct raft_log_frame_write) == 48, "no padding");
static_assert(sizeof(struct raft_log_frame_snapshot) == 40, "no padding");
static_assert(sizeof(struct raft_log_frame_entry) == 16, "no padding");

/* Returns the bytes that raft_log_frame_put() writes. */
size_t raft_log_frame_bytes(const struct raft_log_write *writes, uint32_t count);

/* Encodes the writes. Images above RAFT_LOG_FRAME_IMAGE_MAX must be in the store already. */
void raft_log_frame_put(void *to, const struct raft_log_write *writes, uint32_t count);

/* A compaction is a frame of its own. */
size_t raft_log_frame_compaction_bytes(const struct raft_snapshot *snapshot, const void *image);
void raft_log_frame_put_compaction(void *to, const struct raft_snapshot *snapshot,
                                   const void *image, raft_index first);

/* Writes a raft_log_frame_end into the last bytes of a frame; `bytes` includes it. */
void raft_log_frame_put_end(void *frame, size_t bytes, const struct raft_log_summary *summary);

struct raft_log_frame_reader {
    struct raft_reader reader;
    struct raft_entry *entries;    /* of the last write; owned */
    size_t room;                   /* of entries */
    struct raft_snapshot snapshot; /* of the last write */
    raft_index first; /* not 0: the last write is a compaction, and the log begins here */
    struct raft_log_frame_end
        end; /* after the last write; term 0 = none: an older program wrote it */
};

/* A sentinel: write->image of a decoded write points here if the image is in the store. */
extern const char raft_log_frame_image_in_store[1];

/* Whether a frame contains this image. */
static inline bool raft_log_frame_has_image(const struct raft_snapshot *snapshot, const void *image)
{
    return snapshot->bytes <= RAFT_LOG_FRAME_IMAGE_MAX && image != raft_log_frame_image_in_store;
}

void raft_log_frame_reader_init(struct raft_log_frame_reader *reader, struct raft_span body);
void raft_log_frame_reader_finish(struct raft_log_frame_reader *reader);

/* Reads the next write, which is valid until the next call. RAFT_NOT_FOUND: there is none.
 * RAFT_CORRUPT: these are not the bytes of a write. */
enum raft_error raft_log_frame_next(struct raft_log_frame_reader *reader,
                                    struct raft_log_write *write);

#endif
