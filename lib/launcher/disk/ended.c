/* SPDX-License-Identifier: MIT
 *
 * Writes and compares the hash of a node's folder.
 */
#include "disk/ended.h"

#include <fts.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/hash.h"

static bool is_later(struct timespec a, struct timespec b)
{
    return a.tv_sec != b.tv_sec ? a.tv_sec > b.tv_sec : a.tv_nsec > b.tv_nsec;
}

/* Returns the hash of the folder. *newest gets its latest ctime. */
static uint64_t hash_folder(const char *folder, bool is_server, struct timespec *newest)
{
    char *roots[] = {(char *)folder, nullptr};
    uint64_t sum = 0; /* The order of the entries must not matter. */
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, nullptr);

    for (FTSENT *entry; walk != nullptr && (entry = fts_read(walk)) != nullptr;) {
        const struct stat *file = entry->fts_info != FTS_NS ? entry->fts_statp : &(struct stat){0};
        const char *name = entry->fts_path + strlen(roots[0]);
        const int64_t facts[] = {(int64_t)file->st_ino, file->st_size, file->st_mtim.tv_sec,
                                 file->st_mtim.tv_nsec};
        uint64_t hash = raft_hash_bytes(RAFT_HASH_SEED, name, strlen(name));
        bool has_facts = is_server || !S_ISDIR(file->st_mode);
        sum += raft_hash_bytes(hash, facts, has_facts ? sizeof facts : 0);
        if (is_later(file->st_ctim, *newest)) {
            *newest = file->st_ctim;
        }
    }

    if (walk != nullptr) {
        fts_close(walk);
    }
    return sum;
}

uint64_t raft_disk_hash_folder(const char *folder)
{
    return hash_folder(folder, true, &(struct timespec){0});
}

bool raft_disk_is_edited(const char *folder, bool is_server)
{
    char path[PATH_MAX];
    struct stat end;
    struct timespec newest = {0};
    char stored[sizeof(uint64_t) + 1];
    (void)snprintf(path, sizeof path, "%s" RAFT_DISK_ENDED, folder);

    /* A missing or empty file means that the program has not ended, so there is nothing to
     * compare. */
    if (stat(path, &end) != 0 || end.st_size == 0) {
        return false;
    }

    uint64_t hash = hash_folder(folder, is_server, &newest);

    /* On a full disk no hash was stored. Then any change after the end counts as an edit. */
    return raft_file_read(path, stored, sizeof stored) == sizeof hash
               ? memcmp(stored, &hash, sizeof hash) != 0
               : is_later(newest, end.st_ctim);
}

void raft_disk_write_end(int file, const char *folder, bool is_server)
{
    uint64_t hash = hash_folder(folder, is_server, &(struct timespec){0});
    if (pwrite(file, &hash, sizeof hash, 0) != (ssize_t)sizeof hash) {
        (void)!ftruncate(file, 1); /* It needs no free block. */
    }
}
