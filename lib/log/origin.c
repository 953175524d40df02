/* SPDX-License-Identifier: MIT */
/* Detects a copied store by the inodes of data.mdb and of an empty file, which a copy cannot keep.
 * The empty file has two names, used in turn. It is replaced in three steps: renew() makes the next
 * one, a transaction stores its record, and stored() removes the old one. See origin.h.
 * `last_write` is a file that names the newest write. is_marked: the store's journal was in use. */
#include "log/origin.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hash.h"

enum { NO_FILES = 2 }; /* In place of a hash. Real ones are odd, so the store counts as a copy. */
enum { WANTED_FIELDS = STATX_BASIC_STATS | STATX_BTIME };

static const char *const empty_names[2] = {"origin.0", RAFT_ORIGIN_FIRST};

static uint64_t to_nanoseconds(struct statx_timestamp time)
{
    return (uint64_t)time.tv_sec * 1000000000 + time.tv_nsec;
}

/* Describes data.mdb and the empty file of this turn. The result's `files` is 0 if a file is
 * missing or cannot be examined. */
static struct raft_record_origin make_record(const struct raft_origin *origin, uint64_t turn)
{
    const char *const files[2] = {"data.mdb", empty_names[turn % 2]};
    struct raft_record_origin found = {.turn = turn};
    struct statx status;
    uint64_t hash = RAFT_HASH_SEED;
    for (int i = 0; i < 2; i++) {
        if (statx(origin->directory_fd, files[i], 0, WANTED_FIELDS, &status) != 0) {
            return found;
        }
        hash = raft_hash_u64(hash, status.stx_ino);
        if ((status.stx_mask & STATX_BTIME) != 0) {
            hash = raft_hash_u64(hash, to_nanoseconds(status.stx_btime));
        }
    }
    found.files = hash | 1; /* `status` is now that of the empty file. */
    found.access = raft_hash_u64(raft_hash_u64(status.stx_mode, status.stx_nlink),
                                 (uint64_t)status.stx_uid << 32 | status.stx_gid);
    found.changed = to_nanoseconds(status.stx_ctime);
    return found;
}

/* Returns whether a backup from the last run was written into the present files, which changes
 * their ctimes. A ctime counts only if owner and mode are unchanged: chown and chmod change it too,
 * and Kubernetes runs both at each start. */
static bool is_restored_in_place(const struct raft_record_origin *stored,
                                 const struct raft_record_origin *found,
                                 const struct raft_last_write_found *last_write, bool is_marked)
{
    const struct raft_last_write_record *last = &last_write->record;
    bool has_last_write = last->files == stored->files;
    bool is_unclosed = has_last_write && !last->is_closed;
    bool is_ctime_usable = found->access == stored->access;
    if (is_unclosed &&
        (last_write->is_overwritten || (is_ctime_usable && last_write->is_touched))) {
        return true; /* last_write itself was overwritten */
    }
    /* A change of the empty file proves nothing if the node has written its log afterwards. */
    bool was_written_later = has_last_write && last->time > found->changed + RAFT_LAST_WRITE_NS_MAX;
    bool has_changed = is_ctime_usable && found->changed != stored->changed;
    return (is_marked || is_unclosed) && has_changed && !was_written_later;
}

bool raft_origin_is_copy(const struct raft_origin *origin,
                         const struct raft_last_write_found *last_write, bool is_marked,
                         uint64_t transaction)
{
    const struct raft_record_origin *stored = &origin->stored;
    if (origin->directory_fd < 0 || stored->files == 0) {
        return false;
    }
    const struct raft_record_origin found = make_record(origin, stored->turn);
    const struct raft_last_write_record *last = &last_write->record;
    bool has_other_files = found.files != stored->files;
    bool is_data_outdated = last->files == stored->files && last->transaction > transaction;
    return has_other_files || is_data_outdated ||
           raft_origin_lacks_last_write(origin, last_write, is_marked) ||
           is_restored_in_place(stored, &found, last_write, is_marked);
}

void raft_origin_renew(struct raft_origin *origin)
{
    uint64_t turn = origin->stored.turn + 1;
    origin->next.files = 0;
    if (origin->directory_fd < 0) {
        origin->next = (struct raft_record_origin){.files = NO_FILES};
        return;
    }
    const char *name = empty_names[turn % 2];
    (void)unlinkat(origin->directory_fd, name, 0); /* It is there only after a crash. */
    int fd = openat(origin->directory_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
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
        (void)unlinkat(origin->directory_fd, empty_names[origin->stored.turn % 2], 0); /* if any */
        origin->stored = origin->next;
        origin->next.files = 0;
    }
}

uint64_t raft_folder_of_copy(uint64_t folder, uint64_t random)
{
    uint64_t change = random & (UINT32_MAX - 1); /* The lowest bit stays, so the id is never 0. */
    return folder ^ (change != 0 ? change : 2);  /* It must differ from `folder`. */
}
