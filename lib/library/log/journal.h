/* SPDX-License-Identifier: MIT
 *
 * The journal: a write-ahead file that is used as a ring. Each append adds one checksummed frame.
 *
 * The file is allocated and filled with zeros before its first use, so that one fdatasync() makes a
 * frame durable: no block and no size changes. A frame begins at a block and never shares one with
 * another frame, so that a torn write cannot damage an older frame. Frames have consecutive
 * numbers. A frame is written after the previous one is on disk. So only the write of the newest
 * one can have been interrupted; see damage.h.
 *
 * A position counts all bytes since the ring was started; position % bytes is the offset in the
 * file. The checksum covers the salt, which is random for each start: so neither an old frame nor a
 * client's data can be mistaken for a valid frame.
 */
#ifndef RAFT_LOG_JOURNAL_H
#define RAFT_LOG_JOURNAL_H

#include "base/span.h"
#include "log/log.h"

enum { RAFT_JOURNAL_BLOCK_BYTES = 4096 };

/* Where a frame is, or will be. */
struct raft_journal_place {
    uint64_t seq;
    uint64_t position;
};

struct raft_folder;

struct raft_journal {
    int fd;
    uint64_t bytes; /* size of the ring */
    uint64_t salt;
    struct raft_journal_place head; /* of the next frame */
    struct raft_journal_place tail; /* of the oldest frame that is still needed */
    uint8_t *buffer;                /* the next frame */
    size_t buffer_bytes;
    uint8_t *copy;              /* read only: the content of the file */
    struct raft_folder *folder; /* borrowed: checked with the frames (folder.h); nullptr = none */
    uint64_t checked_ms;        /* rate limit of these checks: see are_files_in_place() */
    bool has_failed_for_space;  /* the sync of a frame has found the disk full */
};

/* Makes a new file for a journal, or replaces it. Its size is rounded up to whole blocks. */
enum raft_error raft_journal_create(const char *directory, uint64_t bytes);

/* Renames a file that has lost frames to journal.damaged, for a person who wants to look at it. */
enum raft_error raft_journal_set_aside(const char *directory);

/* Opens the file. With read_only, it is copied to memory. RAFT_NOT_FOUND: there is none. */
enum raft_error raft_journal_open(const char *directory, bool read_only,
                                  struct raft_journal **journal);

/* *journal becomes nullptr; nullptr is allowed. */
void raft_journal_close(struct raft_journal **journal);

/* Begins an empty ring. */
void raft_journal_start(struct raft_journal *journal, uint64_t salt);

/* Whether a frame with a body of this size fits into the free part of the ring. */
bool raft_journal_has_room(const struct raft_journal *journal, size_t bytes);
/* Whether such a frame is small enough for this journal at all. */
bool raft_journal_is_large_enough(const struct raft_journal *journal, size_t bytes);

/* Returns the memory for the body of the next frame. */
void *raft_journal_prepare(struct raft_journal *journal, size_t bytes);

/* Writes the prepared frame and makes it durable. *body becomes the position of its body. After
 * RAFT_FULL the frame does not exist. */
enum raft_error raft_journal_append(struct raft_journal *journal, size_t bytes, uint64_t *body);

/* Copies bytes of the file, without checking a checksum. */
enum raft_error raft_journal_copy(const struct raft_journal *journal, uint64_t position,
                                  size_t bytes, void *to);

/* Reads frames in order, also while others are appended. */
struct raft_journal_reader {
    const struct raft_journal *journal;
    struct raft_journal_place next;
    uint8_t *buffer; /* owned */
    size_t room;
};

void raft_journal_reader_finish(struct raft_journal_reader *reader);

/* Reads the next frame; body is valid until the next call, and *position is where it begins.
 * RAFT_NOT_FOUND: there is no valid frame. */
enum raft_error raft_journal_next(struct raft_journal_reader *reader, struct raft_span *body,
                                  uint64_t *position);

/* Reads the frame whose body begins at a position; body is valid until the next call.
 * RAFT_NOT_FOUND: it is damaged. */
enum raft_error raft_journal_read(struct raft_journal_reader *reader, uint64_t position,
                                  struct raft_span *body);

/* Moves the reader from a missing frame to the first valid one after it. RAFT_NOT_FOUND: there is
 * none. */
enum raft_error raft_journal_find_later(struct raft_journal_reader *reader);

/* RAFT_NOT_FOUND: the file has no valid frame at all, not even an old one. */
enum raft_error raft_journal_find_any(struct raft_journal_reader *reader);

#endif
