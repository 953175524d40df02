/* SPDX-License-Identifier: MIT */
/* Identifies the files of a store, so that a copy of them is noticed. */
#include "log/origin.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hash.h"

static const char *const names[2] = {"origin.0", "origin.1"};

/* Returns 0 if a file is missing or cannot be examined. */
static uint64_t identify_files(const struct raft_origin *origin, uint64_t turn)
{
    const char *const files[2] = {"data.mdb", names[turn % 2]};
    uint64_t hash = RAFT_HASH_SEED;
    for (int i = 0; i < 2; i++) {
        struct statx about;
        if (statx(origin->directory_fd, files[i], 0, STATX_INO | STATX_BTIME, &about) != 0) {
            return 0;
        }
        hash = raft_hash_u64(hash, about.stx_ino);
        if ((about.stx_mask & STATX_BTIME) != 0) {
            hash = raft_hash_u64(hash, (uint64_t)about.stx_btime.tv_sec);
            hash = raft_hash_u64(hash, about.stx_btime.tv_nsec);
        }
    }
    return hash | 1;
}

bool raft_origin_is_copy(const struct raft_origin *origin)
{
    return origin->directory_fd >= 0 && origin->stored.files != 0 &&
           origin->stored.files != identify_files(origin, origin->stored.turn);
}

void raft_origin_renew(struct raft_origin *origin)
{
    uint64_t turn = origin->stored.turn + 1;
    origin->next = (struct raft_record_origin){.turn = turn};
    if (origin->directory_fd < 0) {
        return;
    }
    (void)unlinkat(origin->directory_fd, names[turn % 2], 0); /* It is there only after a crash. */
    int fd = openat(origin->directory_fd, names[turn % 2], O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                    0600);
    if (fd >= 0) {
        (void)close(fd); /* Nothing was written. */
        origin->next.files = identify_files(origin, turn);
    }
}

void raft_origin_stored(struct raft_origin *origin)
{
    if (origin->next.files != 0) {
        (void)unlinkat(origin->directory_fd, names[origin->stored.turn % 2], 0); /* if any */
        origin->stored = origin->next;
        origin->next.files = 0;
    }
}

uint64_t raft_folder_of_copy(uint64_t folder, uint64_t random)
{
    uint64_t change = random & (UINT32_MAX - 1); /* The lowest bit stays, so the id is never 0. */
    return folder ^ (change != 0 ? change : 2);
}
