/* SPDX-License-Identifier: MIT */
/* Identifies the files of a store, so that a copy of them is noticed. */
#include "log/origin.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hash.h"

enum { NO_FILES = 2 }; /* The hash of real files is odd, so a store with this is always a copy. */

static const char *const names[2] = {"origin.0", RAFT_ORIGIN_FIRST};

static uint64_t to_nanoseconds(struct statx_timestamp time)
{
    return (uint64_t)time.tv_sec * 1000000000 + time.tv_nsec;
}

/* Describes data.mdb and the empty file of this turn. The result's `files` is 0 if a file is
 * missing or cannot be examined. */
static struct raft_record_origin make_record(const struct raft_origin *origin, uint64_t turn)
{
    const char *const files[2] = {"data.mdb", names[turn % 2]};
    struct raft_record_origin found = {.turn = turn};
    struct statx status;
    uint64_t hash = RAFT_HASH_SEED;
    for (int i = 0; i < 2; i++) {
        if (statx(origin->directory_fd, files[i], 0, STATX_BASIC_STATS | STATX_BTIME, &status) !=
            0) {
            return found;
        }
        hash = raft_hash_u64(hash, status.stx_ino);
        if ((status.stx_mask & STATX_BTIME) != 0) {
            hash = raft_hash_u64(hash, to_nanoseconds(status.stx_btime));
        }
    }
    found.files = hash | 1;
    found.access = raft_hash_u64(raft_hash_u64(status.stx_mode, status.stx_nlink),
                                 (uint64_t)status.stx_uid << 32 | status.stx_gid);
    found.changed = to_nanoseconds(status.stx_ctime);
    return found;
}

/* Restoring a backup in place changes the ctime of the empty file. The ctime proves nothing if the
 * mode or owner has changed too (Kubernetes runs chown and chmod at each start), or if the log was
 * written after the change. */
bool raft_origin_is_copy(const struct raft_origin *origin,
                         const struct raft_last_write_found *last_write, bool is_marked,
                         uint64_t transaction)
{
    const struct raft_record_origin *stored = &origin->stored;
    if (origin->directory_fd < 0 || stored->files == 0) {
        return false;
    }
    const struct raft_record_origin found = make_record(origin, stored->turn);
    const struct raft_last_write_record *noted = &last_write->record;
    bool has_last_write = noted->files == stored->files;
    if (found.files != stored->files || (has_last_write && noted->transaction > transaction)) {
        return true; /* other files, or data.mdb is older than the last write */
    }
    if (raft_origin_lacks_last_write(origin, last_write, is_marked)) {
        return true;
    }
    bool is_ctime_usable = found.access == stored->access;
    if (has_last_write && !noted->is_closed &&
        (last_write->is_overwritten || (is_ctime_usable && last_write->is_touched))) {
        return true; /* last_write itself was overwritten */
    }
    bool was_open = is_marked || (has_last_write && !noted->is_closed);
    bool was_written_after_change =
        has_last_write && noted->time > found.changed + RAFT_LAST_WRITE_NS_MAX;
    return was_open && is_ctime_usable && found.changed != stored->changed &&
           !was_written_after_change;
}

void raft_origin_renew(struct raft_origin *origin)
{
    uint64_t turn = origin->stored.turn + 1;
    origin->next.files = 0;
    if (origin->directory_fd < 0) {
        origin->next = (struct raft_record_origin){.files = NO_FILES};
        return;
    }
    (void)unlinkat(origin->directory_fd, names[turn % 2], 0); /* It is there only after a crash. */
    int fd = openat(origin->directory_fd, names[turn % 2], O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                    0600);
    if (fd >= 0) {
        (void)close(fd); /* Nothing was written. */
        origin->next = make_record(origin, turn);
    }
}

enum raft_error raft_origin_renew_and_sync(struct raft_origin *origin)
{
    raft_origin_renew(origin);
    bool has_file = origin->directory_fd >= 0 && origin->next.files != 0;
    return !has_file || fsync(origin->directory_fd) == 0 ? RAFT_OK : RAFT_IO;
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
