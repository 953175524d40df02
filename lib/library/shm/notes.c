/* SPDX-License-Identifier: MIT */
/* Stores "notes" in the file of the status table, after the table: texts such as the result of a
 * safety check, or the advice of a node. Its kind and a number give each note a fixed offset. */
#include "shm/notes.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/file.h"
#include "base/hash.h"
#include "shm/layout.h"

enum { SLOTS = 64 }; /* notes of each kind; the small kinds have RAFT_SHM_NOTE_SMALL_SLOTS */

_Static_assert((int)RAFT_NODES_MAX < (int)SLOTS, "one number is free after those of the nodes");

/* Returns the room for one note, which is an 8-byte checksum, the text and a NUL. */
static size_t find_size(enum raft_shm_note_kind kind)
{
    bool is_small = kind == RAFT_SHM_NOTE_APPLIED || kind == RAFT_SHM_NOTE_ENTRY;
    return is_small ? RAFT_SHM_NOTE_SMALL_BYTES : RAFT_SHM_NOTE_BYTES;
}

static off_t find_offset(enum raft_shm_note_kind kind, uint64_t number)
{
    size_t first = sizeof(struct raft_shm_table) + (size_t)kind * SLOTS * RAFT_SHM_NOTE_BYTES;
    number %= find_size(kind) == RAFT_SHM_NOTE_SMALL_BYTES ? RAFT_SHM_NOTE_SMALL_SLOTS : SLOTS;
    return (off_t)(first + number * find_size(kind));
}

/* shm->fd may be read-only, so the same file is opened again. */
static int open_for_writing(const struct raft_shm *shm)
{
    char path[32];
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", shm->fd);
    return shm->fd >= 0 ? open(path, O_WRONLY | O_CLOEXEC) : -1;
}

bool raft_shm_note_write(const struct raft_shm *shm, enum raft_shm_note_kind kind, uint64_t number,
                         const char *text)
{
    uint64_t sum = raft_hash_bytes(RAFT_HASH_SEED, text, strlen(text));
    char note[RAFT_SHM_NOTE_BYTES];
    size_t bytes =
        sizeof sum + 1 + (size_t)snprintf(note + sizeof sum, sizeof note - sizeof sum, "%s", text);
    memcpy(note, &sum, sizeof sum);

    int fd = bytes <= find_size(kind) ? open_for_writing(shm) : -1;
    bool is_written =
        fd >= 0 && pwrite(fd, note, bytes, find_offset(kind, number)) == (ssize_t)bytes;
    return fd >= 0 && close(fd) == 0 && is_written;
}

bool raft_shm_note_write_once(const struct raft_shm *shm, enum raft_shm_note_kind kind,
                              uint64_t number, const char *text)
{
    char earlier[RAFT_SHM_NOTE_BYTES];
    struct flock lock = {.l_type = F_WRLCK, .l_start = find_offset(kind, number), .l_len = 1};
    int fd = open_for_writing(shm);
    if (fd < 0) {
        return false;
    }

    /* A file system without locks still gets the note. */
    while (fcntl(fd, F_OFD_SETLKW, &lock) != 0 && errno == EINTR) {
    }

    bool has_note = raft_shm_note_read(shm, kind, number, earlier) > 0 ||
                    raft_shm_note_write(shm, kind, number, text);
    return close(fd) == 0 && has_note;
}

size_t raft_shm_note_read(const struct raft_shm *shm, enum raft_shm_note_kind kind, uint64_t number,
                          char text[RAFT_SHM_NOTE_BYTES])
{
    uint64_t sum = 0;
    const struct iovec parts[] = {{&sum, sizeof sum}, {text, find_size(kind) - sizeof sum}};
    ssize_t got = preadv(shm->fd, parts, 2, find_offset(kind, number)) - (ssize_t)sizeof sum;
    text[got > 0 ? got : 0] = '\0';

    /* A note that was never written, or is being written, has a wrong checksum. */
    return sum == raft_hash_bytes(RAFT_HASH_SEED, text, strlen(text)) ? strlen(text) : 0;
}

/* Version 0.7 keeps a short note at the start of the room. */
static off_t find_client_room(uint32_t slot)
{
    return find_offset(RAFT_SHM_NOTE_MISSED, slot) + RAFT_SHM_LINE;
}

void raft_shm_client_room_write(const struct raft_shm *shm, uint32_t slot, size_t offset,
                                const void *data, size_t bytes)
{
    int fd = open_for_writing(shm);
    ssize_t written = pwrite(fd, data, bytes, find_client_room(slot) + (off_t)offset);
    (void)written; /* These bytes decide only warnings. */
    raft_file_close(&fd);
}

void raft_shm_client_room_read(const struct raft_shm *shm, uint32_t slot, void *data, size_t bytes)
{
    ssize_t got = pread(shm->fd, data, bytes, find_client_room(slot));
    size_t filled = got > 0 ? (size_t)got : 0;
    memset((char *)data + filled, 0, bytes - filled);
}
