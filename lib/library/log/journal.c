/* SPDX-License-Identifier: MIT */
/* Appends checksummed frames to a ring file, and reads them back. A "frame" is one atomic write: a
 * header and a body, padded to whole blocks. `seq` numbers the frames. A "position" counts all
 * bytes since the ring was started, so the offset in the file is the position modulo its size. The
 * "salt" is a random number in each checksum, so that frames of an earlier start are not valid. */
#include "log/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/hash.h"
#include "log/directory.h"
#include "log/folder.h"

enum { BLOCK = RAFT_JOURNAL_BLOCK_BYTES, SYNC_BYTES = 256 * 1024 };

/* The size of the writes that fill a new file. The kernel may cache the file in units of this size,
 * and it visits all blocks of a unit for each frame. So larger writes slow down every sync. Smaller
 * ones slow down large frames. */
enum { ZEROS_BYTES = 32 * 1024 };

/* A frame takes at most a quarter of the ring: a larger one leaves too much unused at the end. */
enum { SHARE_MAX = 4 };

/* A new file is made only if the free space of the disk is so many times its size. */
enum { SPARE_FILES = 4 };

/* The rate limit for checking the files (folder.h): a burst, then one check each CHECK_MS. */
enum { CHECKS_AT_ONCE = 50, CHECK_MS = 10 };

/* The header of a frame; its body follows. */
struct frame_head {
    uint64_t hash; /* over salt, the rest and the body */
    uint64_t seq;
    uint64_t position;
    uint64_t bytes; /* of the body */
};

static_assert(sizeof(struct frame_head) == 32, "no padding");

static uint64_t hash_frame(uint64_t salt, const struct frame_head *head, const void *body)
{
    uint64_t hash = raft_hash_words(salt, &head->seq, sizeof *head - sizeof head->hash);
    return raft_hash_words(hash, body, head->bytes);
}

/* The bytes that a frame takes in the file. */
static uint64_t frame_size(size_t body_bytes)
{
    uint64_t blocks = (sizeof(struct frame_head) + body_bytes + BLOCK - 1) / BLOCK;
    return blocks * BLOCK;
}

/* Rounds a position up to the next one at offset 0 of the file. */
static uint64_t find_next_wrap(const struct raft_journal *journal, uint64_t position)
{
    return (position + journal->bytes - 1) / journal->bytes * journal->bytes;
}

/* -- the file -----------------------------------------------------------------------------------*/

static enum raft_error translate_errno(int number)
{
    return raft_error_of_errno(number) == RAFT_FULL ? RAFT_FULL : RAFT_IO;
}

static enum raft_error write_all(int fd, const void *from, size_t bytes, uint64_t offset)
{
    for (size_t done = 0; done < bytes;) {
        ssize_t written =
            pwrite(fd, (const char *)from + done, bytes - done, (off_t)(offset + done));
        if (written < 0 && errno != EINTR) {
            return translate_errno(errno);
        }
        if (written > 0) {
            done += (size_t)written;
        }
    }

    return RAFT_OK;
}

static enum raft_error read_all(int fd, void *to, size_t bytes, uint64_t offset)
{
    for (size_t done = 0; done < bytes;) {
        ssize_t got = pread(fd, (char *)to + done, bytes - done, (off_t)(offset + done));
        if (got == 0) {
            return RAFT_CORRUPT; /* The file has become shorter. */
        }
        if (got < 0 && errno != EINTR) {
            return RAFT_IO;
        }
        if (got > 0) {
            done += (size_t)got;
        }
    }

    return RAFT_OK;
}

static bool make_path(const char *directory, const char *name, char path[PATH_MAX])
{
    int length = snprintf(path, PATH_MAX, "%s/%s", directory, name);
    return length > 0 && length < PATH_MAX;
}

/* Fills the file with zeros. Returns RAFT_FULL if too little space would remain for the store.
 * Syncs after each SYNC_BYTES, so that no other sync has to wait for the whole file. */
static enum raft_error fill_file(int fd, uint64_t bytes)
{
    struct statvfs space;
    if (bytes > raft_directory_file_limit() || fstatvfs(fd, &space) != 0 ||
        space.f_bavail < SPARE_FILES * bytes / space.f_frsize) {
        return RAFT_FULL;
    }

    void *zeros = calloc(1, ZEROS_BYTES);
    enum raft_error error = zeros == nullptr ? RAFT_MEMORY : RAFT_OK;
    for (uint64_t done = 0; done < bytes && error == RAFT_OK; done += ZEROS_BYTES) {
        uint64_t rest = bytes - done;
        error = write_all(fd, zeros, rest < ZEROS_BYTES ? rest : ZEROS_BYTES, done);
        bool must_sync = rest <= ZEROS_BYTES || (done + ZEROS_BYTES) % SYNC_BYTES == 0;
        if (error == RAFT_OK && must_sync && fsync(fd) != 0) {
            error = RAFT_IO;
        }
    }

    free(zeros);
    return error;
}

enum raft_error raft_journal_create(const char *directory, uint64_t bytes)
{
    char path[PATH_MAX];
    char unfinished[PATH_MAX];
    if (!make_path(directory, "journal", path) ||
        !make_path(directory, "journal.new", unfinished)) {
        return RAFT_INVALID;
    }

    int fd = open(unfinished, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return translate_errno(errno);
    }

    enum raft_error error = fill_file(fd, (bytes + BLOCK - 1) / BLOCK * BLOCK);
    (void)close(fd); /* It is synced, or removed. */

    /* The file gets its name only when it is complete, so a crash leaves no partial journal. */
    if (error != RAFT_OK || rename(unfinished, path) != 0) {
        (void)unlink(unfinished); /* The next attempt replaces it. */
        return error != RAFT_OK ? error : RAFT_IO;
    }
    return raft_directory_sync(directory);
}

enum raft_error raft_journal_set_aside(const char *directory)
{
    char path[PATH_MAX];
    char damaged[PATH_MAX];
    if (!make_path(directory, "journal", path) ||
        !make_path(directory, "journal.damaged", damaged)) {
        return RAFT_INVALID;
    }

    return rename(path, damaged) == 0 ? raft_directory_sync(directory) : translate_errno(errno);
}

enum raft_error raft_journal_open(const char *directory, bool read_only,
                                  struct raft_journal **journal)
{
    char path[PATH_MAX];
    struct stat status;
    bool has_name = make_path(directory, "journal", path);
    struct raft_journal *self = has_name ? calloc(1, sizeof *self) : nullptr;
    enum raft_error error = RAFT_OK;
    *journal = self;
    if (self == nullptr) {
        return has_name ? RAFT_MEMORY : RAFT_INVALID;
    }

    self->fd = open(path, (read_only ? O_RDONLY : O_RDWR) | O_CLOEXEC | O_NOFOLLOW);
    if (self->fd < 0 || fstat(self->fd, &status) != 0) {
        error = errno == ENOENT || errno == ENOTDIR ? RAFT_NOT_FOUND : RAFT_IO;
    } else if (!S_ISREG(status.st_mode) || status.st_size < BLOCK || status.st_size % BLOCK != 0) {
        error = RAFT_CORRUPT;
    } else {
        self->bytes = (uint64_t)status.st_size;
    }

    /* A reader works on a copy, because a running node overwrites the file. */
    if (error == RAFT_OK && read_only) {
        self->copy = malloc(self->bytes);
        error =
            self->copy == nullptr ? RAFT_MEMORY : read_all(self->fd, self->copy, self->bytes, 0);
    }

    if (error != RAFT_OK) {
        raft_journal_close(journal);
    }

    return error;
}

void raft_journal_close(struct raft_journal **journal)
{
    struct raft_journal *old = *journal;
    if (old == nullptr) {
        return;
    }

    raft_file_close(&old->fd); /* Frames were synced when they were written. */
    free(old->copy);
    free(old->buffer);
    free(old);
    *journal = nullptr;
}

enum raft_error raft_journal_copy(const struct raft_journal *journal, uint64_t position,
                                  size_t bytes, void *to)
{
    uint64_t offset = position % journal->bytes;
    if (bytes > journal->bytes - offset) {
        return RAFT_CORRUPT;
    }

    if (journal->copy == nullptr) {
        return read_all(journal->fd, to, bytes, offset);
    }

    if (bytes > 0) { /* `to` may be nullptr for an empty entry. */
        memcpy(to, journal->copy + offset, bytes);
    }
    return RAFT_OK;
}

/* -- writing ------------------------------------------------------------------------------------*/

void raft_journal_start(struct raft_journal *journal, uint64_t salt)
{
    journal->salt = salt;
    journal->head = (struct raft_journal_place){.seq = 1};
    journal->tail = journal->head;
}

/* Returns the position of the next frame, which does not cross the end of the file. */
static uint64_t place_frame(const struct raft_journal *journal, uint64_t frame_bytes)
{
    uint64_t position = journal->head.position;
    uint64_t left = journal->bytes - position % journal->bytes;
    return frame_bytes <= left ? position : find_next_wrap(journal, position);
}

bool raft_journal_has_room(const struct raft_journal *journal, size_t bytes)
{
    uint64_t frame_bytes = frame_size(bytes);
    return place_frame(journal, frame_bytes) + frame_bytes - journal->tail.position <=
           journal->bytes;
}

bool raft_journal_is_large_enough(const struct raft_journal *journal, size_t bytes)
{
    return frame_size(bytes) <= journal->bytes / SHARE_MAX;
}

void *raft_journal_prepare(struct raft_journal *journal, size_t bytes)
{
    journal->buffer =
        raft_array_reserve(journal->buffer, &journal->buffer_bytes, frame_size(bytes), 1);
    return journal->buffer + sizeof(struct frame_head);
}

/* A check of the files takes 6 % of the time of a write, so a busy journal skips most of them. Each
 * check moves checked_ms ahead by CHECK_MS. While it is too far ahead, checks are skipped. */
static bool are_files_in_place(struct raft_journal *journal)
{
    uint64_t now = raft_clock_ms();
    if (journal->checked_ms > now + (uint64_t)CHECKS_AT_ONCE * CHECK_MS) {
        return true;
    }

    journal->checked_ms = (journal->checked_ms > now ? journal->checked_ms : now) + CHECK_MS;
    if (raft_folder_check_files(journal->folder) == nullptr) {
        return true;
    }

    /* Lifts the rate limit, so that the next frame is checked too. */
    journal->checked_ms = 0;
    return false;
}

enum raft_error raft_journal_append(struct raft_journal *journal, size_t bytes, uint64_t *body)
{
    uint64_t frame_bytes = frame_size(bytes);
    uint64_t position = place_frame(journal, frame_bytes);
    struct frame_head head = {.seq = journal->head.seq, .position = position, .bytes = bytes};
    ASSERT(frame_bytes <= journal->buffer_bytes && raft_journal_has_room(journal, bytes));

    head.hash = hash_frame(journal->salt, &head, journal->buffer + sizeof head);
    memcpy(journal->buffer, &head, sizeof head);
    memset(journal->buffer + sizeof head + bytes, 0, frame_bytes - sizeof head - bytes);

    enum raft_error error =
        write_all(journal->fd, journal->buffer, frame_bytes, position % journal->bytes);

    /* A failed sync is never RAFT_FULL, because the frame may be on the disk in spite of it. */
    if (error == RAFT_OK && fdatasync(journal->fd) != 0) {
        journal->has_failed_for_space = raft_directory_is_full(journal->fd, errno);
        error = RAFT_IO;
    }

    /* A write to a deleted file succeeds, and so does its sync (folder.h). */
    if (error == RAFT_OK && !are_files_in_place(journal)) {
        error = RAFT_IO;
    }

    if (error == RAFT_OK) {
        *body = position + sizeof head;
        journal->head = (struct raft_journal_place){head.seq + 1, position + frame_bytes};
    }
    return error;
}

/* -- reading ------------------------------------------------------------------------------------*/

void raft_journal_reader_finish(struct raft_journal_reader *reader)
{
    free(reader->buffer);
    *reader = (struct raft_journal_reader){.journal = nullptr};
}

/* Reads the frame at a position. RAFT_NOT_FOUND: there is no valid one with seq in this range. */
static enum raft_error read_frame(struct raft_journal_reader *reader, uint64_t position,
                                  uint64_t seq_min, uint64_t seq_max, struct frame_head *head)
{
    const struct raft_journal *journal = reader->journal;
    uint64_t left = journal->bytes - position % journal->bytes;
    reader->buffer = raft_array_reserve(reader->buffer, &reader->room, BLOCK, 1);
    enum raft_error error = raft_journal_copy(journal, position, BLOCK, reader->buffer);
    if (error != RAFT_OK) {
        return error;
    }

    memcpy(head, reader->buffer, sizeof *head);

    /* The number and the position rule out the frames of earlier rounds of the ring. The size is
     * checked because the checksum is not yet known to be right, and no frame crosses the end of
     * the file. */
    if (head->seq < seq_min || head->seq > seq_max || head->position != position ||
        head->bytes > left - sizeof *head) {
        return RAFT_NOT_FOUND;
    }

    uint64_t frame_bytes = frame_size(head->bytes);
    if (frame_bytes > BLOCK) {
        reader->buffer = raft_array_reserve(reader->buffer, &reader->room, frame_bytes, 1);
        error = raft_journal_copy(journal, position + BLOCK, frame_bytes - BLOCK,
                                  reader->buffer + BLOCK);
    }
    if (error != RAFT_OK) {
        return error;
    }

    uint64_t hash = hash_frame(journal->salt, head, reader->buffer + sizeof *head);
    return hash == head->hash ? RAFT_OK : RAFT_NOT_FOUND;
}

enum raft_error raft_journal_next(struct raft_journal_reader *reader, struct raft_span *body,
                                  uint64_t *position)
{
    struct frame_head head;
    uint64_t seq = reader->next.seq;
    uint64_t at = reader->next.position;
    enum raft_error error = read_frame(reader, at, seq, seq, &head);
    if (error == RAFT_NOT_FOUND && at % reader->journal->bytes != 0) {
        at = find_next_wrap(reader->journal, at); /* It did not fit at the end of the file. */
        error = read_frame(reader, at, seq, seq, &head);
    }

    if (error == RAFT_OK) {
        *body = (struct raft_span){reader->buffer + sizeof head, head.bytes};
        *position = at + sizeof head;
        reader->next = (struct raft_journal_place){seq + 1, at + frame_size(head.bytes)};
    }

    return error;
}

enum raft_error raft_journal_read(struct raft_journal_reader *reader, uint64_t position,
                                  struct raft_span *body)
{
    struct frame_head head = {.bytes = 0};
    enum raft_error error = read_frame(reader, position - sizeof head, 1, UINT64_MAX, &head);
    if (error == RAFT_OK) {
        *body = (struct raft_span){reader->buffer + sizeof head, head.bytes};
    }
    return error;
}

enum raft_error raft_journal_find_later(struct raft_journal_reader *reader)
{
    const struct raft_journal_place missing = reader->next;
    const uint64_t blocks = reader->journal->bytes / BLOCK;
    enum raft_error error = RAFT_NOT_FOUND;

    /* The size of the missing frame is not known, so each block is tried. A frame takes at least
     * one block, which bounds the numbers of later frames. */
    for (uint64_t i = 0; i < blocks && error == RAFT_NOT_FOUND; i++) {
        struct frame_head head;
        error = read_frame(reader, missing.position + i * BLOCK, missing.seq + 1,
                           missing.seq + blocks, &head);
        if (error == RAFT_OK) {
            reader->next = (struct raft_journal_place){head.seq, head.position};
        }
    }

    return error;
}

enum raft_error raft_journal_find_any(struct raft_journal_reader *reader)
{
    const struct raft_journal *journal = reader->journal;
    enum raft_error error = RAFT_NOT_FOUND;
    for (uint64_t offset = 0; offset < journal->bytes && error == RAFT_NOT_FOUND; offset += BLOCK) {
        struct frame_head head;
        error = raft_journal_copy(journal, offset, sizeof head, &head);
        if (error == RAFT_OK) {
            /* The round of the ring is not known, so the position is taken from the header. It must
             * fit the offset. */
            error = head.position % journal->bytes != offset
                        ? RAFT_NOT_FOUND
                        : read_frame(reader, head.position, 1, UINT64_MAX, &head);
        }
    }

    return error;
}
