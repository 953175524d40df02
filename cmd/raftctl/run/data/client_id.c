/* SPDX-License-Identifier: MIT
 *
 * Keeps client ids and their sequence numbers in the file `clients`. A "slot" is here one record of
 * this file, with one client. A command locks the first free slot, reserves a block of its numbers
 * on disk, and then uses them. Without a slot it uses a random id once.
 */
#include "data/client_id.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/hash.h"
#include "base/random.h"

enum { SLOTS = 64 };

/* Sequence numbers reserved for each raftctl: `load` and `bench` use one for each request. */
#define SEQS_PER_COMMAND (UINT64_C(1) << 40)

/* A slot of the file; an unused one is all zeros. */
struct slot {
    uint64_t hash; /* over the rest */
    uint8_t client[16];
    uint64_t seq; /* the last number that was given out */
};

static_assert(sizeof(struct slot) == 32, "no padding");

static uint64_t hash_slot(const struct slot *slot)
{
    uint64_t hash = raft_hash_bytes(RAFT_HASH_SEED, slot->client, sizeof slot->client);
    return raft_hash_u64(hash, slot->seq);
}

void client_id_make(struct client_id *id)
{
    const uint64_t random[] = {raft_random_system(), raft_random_system()};
    *id = (struct client_id){.seq = 1, .fd = -1};
    memcpy(id->client, random, sizeof id->client);
}

/* Locks a free slot. Returns its index, or SLOTS if there is none. */
static unsigned lock_slot(int fd)
{
    unsigned number = 0;
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_len = sizeof(struct slot)};
    while (number < SLOTS && fcntl(fd, F_SETLK, &lock) != 0) {
        number++;
        lock.l_start = (off_t)(number * sizeof(struct slot));
    }
    return number;
}

/* Reads a slot; false if it is unused or damaged. Warns if it is damaged. */
static bool read_slot(const struct call *call, int fd, const char *path, unsigned number,
                      struct slot *slot)
{
    static const struct slot unused;
    ssize_t bytes = pread(fd, slot, sizeof *slot, (off_t)(number * sizeof *slot));
    bool is_valid = bytes == (ssize_t)sizeof *slot && slot->hash == hash_slot(slot);
    bool is_unused =
        bytes == 0 || (bytes == (ssize_t)sizeof *slot && memcmp(slot, &unused, sizeof unused) == 0);

    if (!is_valid && !is_unused) {
        (void)complain(call, EXIT_DONE, "%s is damaged at slot %u; continuing as a new client",
                       path, number);
    }
    return is_valid;
}

/* Reserves the next sequence numbers of a slot for this command. False: they are not on disk. */
static bool advance_slot(int fd, unsigned number, struct slot *slot)
{
    slot->seq += SEQS_PER_COMMAND;
    slot->hash = hash_slot(slot);
    off_t at = (off_t)(number * sizeof *slot);
    return pwrite(fd, slot, sizeof *slot, at) == (ssize_t)sizeof *slot && fdatasync(fd) == 0;
}

void client_id_give_to_owner(int fd, const char *folder)
{
    struct stat owner;
    struct stat file_status;
    if (geteuid() == 0 && stat(folder, &owner) == 0 && fstat(fd, &file_status) == 0 &&
        file_status.st_uid != owner.st_uid) {
        (void)!fchown(fd, owner.st_uid, owner.st_gid); /* If it fails, the owner gets warnings. */
    }
}

void client_id_take(const struct call *call, struct client_id *id)
{
    char path[PATH_MAX + 16];
    struct slot slot;
    client_id_make(id); /* used if the slot needs a new client */

    raft_paths_clients(&call->paths, path, sizeof path);
    id->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (id->fd >= 0) {
        client_id_give_to_owner(id->fd, call->paths.data);
    }

    unsigned number = id->fd >= 0 ? lock_slot(id->fd) : 0;
    bool has_slot = id->fd >= 0 && number < SLOTS;

    /* A slot keeps its client if it is valid and has another block of numbers. */
    bool has_numbers_left = has_slot && read_slot(call, id->fd, path, number, &slot) &&
                            slot.seq <= INT64_MAX - SEQS_PER_COMMAND;
    if (has_slot && !has_numbers_left) { /* The slot gets a new client. */
        slot.seq = 0;
        memcpy(slot.client, id->client, sizeof slot.client);
    }

    /* The numbers are on disk before they are used, so none is used twice after a power failure. */
    if (has_slot && advance_slot(id->fd, number, &slot)) {
        memcpy(id->client, slot.client, sizeof id->client);
        id->seq = slot.seq - SEQS_PER_COMMAND + 1;
        return;
    }

    bool are_all_slots_busy = number == SLOTS; /* That needs no warning. */
    if (!are_all_slots_busy) {
        (void)complain(call, EXIT_DONE, "cannot store a client id in %s: %s; using a temporary id",
                       path, strerror(errno));
    }

    client_id_release(id);
    client_id_make(id); /* Another id: a failed write may have stored the one made above. */
}

void client_id_release(struct client_id *id)
{
    raft_file_close(&id->fd); /* gives up the lock; what it wrote is on disk */
}
