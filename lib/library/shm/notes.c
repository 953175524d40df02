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
#include "shm/node_notes.h"
#include "shm/owners.h"

/* The offsets are part of RAFT_SHM_ABI. They count in blocks of 64 large notes. */
#define AT(block, number) (((size_t)(block) * 64 + (number)) * LARGE)

enum { LARGE = RAFT_SHM_NOTE_BYTES, SMALL = 1024, NODES = RAFT_NODES_MAX, MANY = 4096 };

enum {
    CLIENTS = 0,
    NATIVE = 1 << RAFT_KIND_BUILT_IN | 1 << RAFT_KIND_EMBEDDED,
    STDIO = 1 << RAFT_KIND_STDIO,
    SERVERS = 1 << RAFT_KIND_SERVER | 1 << RAFT_KIND_CONNECTED | 1 << RAFT_KIND_APPLICATION,
    ALL = NATIVE | STDIO | SERVERS
};

const struct raft_shm_note_place raft_shm_note_places[RAFT_SHM_NOTE_KINDS] = {
    [RAFT_SHM_NOTE_PROVED] = {AT(0, 0), LARGE, RAFT_SHM_NOTE_CHECKS, STDIO | SERVERS},
    [RAFT_SHM_NOTE_FOUND] = {AT(1, 0), LARGE, RAFT_SHM_NOTE_CHECKS, ALL},
    [RAFT_SHM_NOTE_PASSED] = {AT(1, 9), LARGE, 1, ALL},
    [RAFT_SHM_NOTE_SITUATIONS] = {AT(1, 10), LARGE, 1, ALL},
    [RAFT_SHM_NOTE_OWNER] = {AT(1, 11), LARGE, 1, ALL},
    [RAFT_SHM_NOTE_DISK_CALLS] = {AT(1, 12), SMALL, NODES, ALL},
    [RAFT_SHM_NOTE_TOPOLOGY] = {AT(1, 20), LARGE, 1, ALL},
    [RAFT_SHM_NOTE_COMMAND] = {AT(1, 32), LARGE / 2, NODES, ALL},
    [RAFT_SHM_NOTE_CHECKED] = {AT(2, 0), LARGE, NODES, STDIO | SERVERS},
    [RAFT_SHM_NOTE_GROUP] = {AT(2, 63), LARGE, 1, SERVERS},
    [RAFT_SHM_NOTE_APPLIED] = {AT(3, 0), SMALL, MANY, STDIO | SERVERS},
    [RAFT_SHM_NOTE_PROBED] = {AT(7, 0), LARGE, NODES, SERVERS},
    [RAFT_SHM_NOTE_ENTRY] = {AT(8, 0), SMALL, MANY, STDIO},
    [RAFT_SHM_NOTE_LEADERSHIP] = {AT(8, 0), SMALL, MANY, SERVERS},
    [RAFT_SHM_NOTE_MISSED] = {AT(12, 0), LARGE, NODES, SERVERS},
    [RAFT_SHM_NOTE_CONTACTS] = {AT(12, 0), LARGE, NODES, CLIENTS},
    [RAFT_SHM_NOTE_IDLE_FAULTS] = {AT(12, 63), LARGE, 1, ALL},
    [RAFT_SHM_NOTE_CLOCK] = {AT(13, 0), LARGE, NODES, STDIO | SERVERS},
    [RAFT_SHM_NOTE_CONTRADICTED] = {AT(14, 0), LARGE, RAFT_SHM_CONTRADICTIONS, NATIVE},
    [RAFT_SHM_NOTE_DIALLED] = {AT(14, 0), LARGE, NODES, SERVERS},
    [RAFT_SHM_NOTE_PROGRESS] = {AT(15, 0), LARGE, NODES, STDIO},
    [RAFT_SHM_NOTE_ADVICE] = {AT(16, 0), LARGE, NODES, NATIVE},
    [RAFT_SHM_NOTE_COVERAGE] = {AT(17, 0), LARGE, NODES, STDIO},
    [RAFT_SHM_NOTE_DIGEST] = {AT(17, 0), LARGE, NODES, NATIVE},
    [RAFT_SHM_NOTE_SPACE] = {AT(18, 0), LARGE, NODES, NATIVE},
    [RAFT_SHM_NOTE_CAMPAIGN] = {AT(19, 0), LARGE, NODES, STDIO},
    [RAFT_SHM_NOTE_UNVERIFIED] = {AT(19, 0), LARGE, NODES, NATIVE},
    [RAFT_SHM_NOTE_NO_SNAPSHOT] = {AT(15, 0), LARGE, NODES, NATIVE},
    [RAFT_SHM_NOTE_PORT_CLAIMS] = {AT(16, 0), sizeof(struct raft_shm_claim), UINT32_MAX, SERVERS},
};

static size_t find_size(enum raft_shm_note_kind kind)
{
    return raft_shm_note_places[kind].bytes;
}

off_t raft_shm_note_offset(enum raft_shm_note_kind kind, uint64_t number)
{
    const struct raft_shm_note_place *place = &raft_shm_note_places[kind];
    return (off_t)(sizeof(struct raft_shm_table) + place->offset +
                   number % place->count * place->bytes);
}

/* shm->fd may be read-only, so the same file is opened again. */
static int open_for_writing(const struct raft_shm *shm)
{
    char path[32];
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", shm->fd);
    return shm->fd >= 0 ? open(path, O_WRONLY | O_CLOEXEC) : -1;
}

/* The bytes of a note may hold something else for another kind of node. Before the supervisor has
 * described the cluster, that kind is not known. */
static bool may_write(const struct raft_shm *shm, enum raft_shm_note_kind kind)
{
    struct raft_shm_cluster cluster;
    return !raft_shm_cluster_read(shm, &cluster) ||
           (raft_shm_note_places[kind].writers >> raft_kind_of(cluster.lacks) & 1) != 0;
}

bool raft_shm_note_write(const struct raft_shm *shm, enum raft_shm_note_kind kind, uint64_t number,
                         const char *text)
{
    uint64_t sum = raft_hash_bytes(RAFT_HASH_SEED, text, strlen(text));
    char note[RAFT_SHM_NOTE_BYTES];
    size_t bytes =
        sizeof sum + 1 + (size_t)snprintf(note + sizeof sum, sizeof note - sizeof sum, "%s", text);
    memcpy(note, &sum, sizeof sum);

    int fd = bytes <= find_size(kind) && may_write(shm, kind) ? open_for_writing(shm) : -1;
    bool is_written =
        fd >= 0 && pwrite(fd, note, bytes, raft_shm_note_offset(kind, number)) == (ssize_t)bytes;
    return fd >= 0 && close(fd) == 0 && is_written;
}

bool raft_shm_note_write_once(const struct raft_shm *shm, enum raft_shm_note_kind kind,
                              uint64_t number, const char *text)
{
    char earlier[RAFT_SHM_NOTE_BYTES];
    struct flock lock = {
        .l_type = F_WRLCK, .l_start = raft_shm_note_offset(kind, number), .l_len = 1};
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
    ssize_t got =
        preadv(shm->fd, parts, 2, raft_shm_note_offset(kind, number)) - (ssize_t)sizeof sum;
    text[got > 0 ? got : 0] = '\0';

    /* A note that was never written, or is being written, has a wrong checksum. */
    if (sum != raft_hash_bytes(RAFT_HASH_SEED, text, strlen(text))) {
        text[0] = '\0';
    }
    return strlen(text);
}

/* Only notes that exist are overwritten, because the others take no space. */
static void forget_notes(const struct raft_shm *shm, enum raft_shm_note_kind kind)
{
    char text[RAFT_SHM_NOTE_BYTES];
    for (uint32_t i = 0; i < raft_shm_note_places[kind].count; i++) {
        if (raft_shm_note_read(shm, kind, i, text) > 0) {
            /* It fails if another kind of node uses these bytes, which must then stay. */
            (void)raft_shm_note_write(shm, kind, i, "");
        }
    }
}

void raft_shm_notes_forget_data(const struct raft_shm *shm)
{
    static const enum raft_shm_note_kind kinds[] = {
        RAFT_SHM_NOTE_GROUP,      RAFT_SHM_NOTE_APPLIED,     RAFT_SHM_NOTE_PROBED,
        RAFT_SHM_NOTE_LEADERSHIP, RAFT_SHM_NOTE_ADVICE,      RAFT_SHM_NOTE_SPACE,
        RAFT_SHM_NOTE_UNVERIFIED, RAFT_SHM_NOTE_NO_SNAPSHOT, RAFT_SHM_NOTE_CONTRADICTED};
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        forget_notes(shm, kinds[i]);
    }
}

/* Version 0.7 keeps a short note at the start of the room. */
static off_t find_client_room(const struct raft_shm *shm, uint32_t slot)
{
    /* A node of an application is a client of the needed clusters, and has the note MISSED too. */
    struct raft_shm_service service;
    bool is_node = raft_shm_service_read(shm, slot, &service) && service.id != 0;

    return raft_shm_note_offset(is_node ? RAFT_SHM_NOTE_DIALLED : RAFT_SHM_NOTE_CONTACTS, slot) +
           RAFT_SHM_LINE;
}

void raft_shm_client_room_write(const struct raft_shm *shm, uint32_t slot, size_t offset,
                                const void *data, size_t bytes)
{
    int fd = open_for_writing(shm);
    ssize_t written = pwrite(fd, data, bytes, find_client_room(shm, slot) + (off_t)offset);
    (void)written; /* These bytes decide only warnings, and the share of a thin link. */
    raft_file_close(&fd);
}

void raft_shm_client_room_read(const struct raft_shm *shm, uint32_t slot, void *data, size_t bytes)
{
    ssize_t got = pread(shm->fd, data, bytes, find_client_room(shm, slot));
    size_t filled = got > 0 ? (size_t)got : 0;
    memset((char *)data + filled, 0, bytes - filled);
}
