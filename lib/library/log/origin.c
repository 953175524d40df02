/* SPDX-License-Identifier: MIT
 *
 * Detects that a store is a copy. origin.h has the idea. The evidence is in three places:
 * - The "origin record" in the store. Its field `files` is a hash of the inodes and birth times of
 *   data.mdb and of an empty file beside it. No copy can keep those.
 * - The ctime of the empty file, which changes if a backup is written over it.
 * - The file last_write, which describes the newest durable write (last_write.h).
 *
 * The empty file is replaced from time to time, so that an older origin record does not fit it any
 * more. The record's field `turn` counts the replacements, and selects one of two names. The steps
 * are: raft_origin_renew() makes the next file and origin->next; a transaction stores that record;
 * raft_origin_stored() removes the old file.
 *
 * is_marked means that the store's journal is in use: the store was not closed (store.h).
 */
#include "log/origin.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/hash.h"

/* The `files` of a store that has no directory to examine, such as a temporary one. Real hashes are
 * odd, so this never fits, and the store counts as a copy when it is opened in a folder. */
enum { NO_FILES = 2 };
enum { WANTED_FIELDS = STATX_BASIC_STATS | STATX_BTIME };

static const char *const empty_names[2] = {"origin.0", RAFT_ORIGIN_FIRST};

static uint64_t to_nanoseconds(struct statx_timestamp time)
{
    return (uint64_t)time.tv_sec * 1000000000 + time.tv_nsec;
}

/* Returns the origin record that fits this data file and the empty file that `turn` selects.
 * Its `files` is 0 if a file is missing or cannot be examined. */
static struct raft_record_origin examine_files(int directory_fd, const char *data, uint64_t turn)
{
    const char *const files[2] = {data, empty_names[turn % 2]};
    struct raft_record_origin found = {.turn = turn};
    struct statx status;
    uint64_t hash = RAFT_HASH_SEED;

    for (int i = 0; i < 2; i++) {
        if (statx(directory_fd, files[i], 0, WANTED_FIELDS, &status) != 0) {
            return found;
        }
        hash = raft_hash_u64(hash, status.stx_ino);
        if ((status.stx_mask & STATX_BTIME) != 0) {
            hash = raft_hash_u64(hash, to_nanoseconds(status.stx_btime));
        }
    }

    found.files = hash | 1; /* odd, so neither 0 nor NO_FILES */

    /* The loop has left the status of the empty file. */
    found.access = raft_hash_u64(raft_hash_u64(status.stx_mode, status.stx_nlink),
                                 (uint64_t)status.stx_uid << 32 | status.stx_gid);
    found.changed = to_nanoseconds(status.stx_ctime);
    return found;
}

/* Returns whether a backup from the last run was written into the present files. That keeps their
 * inodes, but changes their ctimes. A ctime counts only if owner and mode are unchanged: chown and
 * chmod change it too, and Kubernetes runs both at each start. */
static bool is_restored_in_place(const struct raft_record_origin *stored,
                                 const struct raft_record_origin *found,
                                 const struct raft_last_write_found *last_write, bool is_marked)
{
    const struct raft_last_write_record *last = &last_write->record;
    bool is_of_these_files = last->files == stored->files;
    bool is_unclosed = is_of_these_files && !last->is_closed;
    bool is_ctime_usable = found->access == stored->access;

    /* The node writes last_write by itself. Other timestamps show that a tool has written it. */
    bool is_last_write_restored =
        last_write->is_overwritten || (is_ctime_usable && last_write->is_touched);
    if (is_unclosed && is_last_write_restored) {
        return true;
    }

    /* A change of the empty file proves nothing if the node has written its log afterwards. */
    bool was_written_later =
        is_of_these_files && last->time > found->changed + RAFT_LAST_WRITE_NS_MAX;
    bool is_empty_file_touched = is_ctime_usable && found->changed != stored->changed;
    return (is_marked || is_unclosed) && is_empty_file_touched && !was_written_later;
}

bool raft_origin_is_copy(const struct raft_origin *origin,
                         const struct raft_last_write_found *last_write, bool is_marked,
                         uint64_t transaction)
{
    const struct raft_record_origin *stored = &origin->stored;
    if (origin->directory_fd < 0 || stored->files == 0) {
        return false;
    }

    const struct raft_record_origin found =
        examine_files(origin->directory_fd, "data.mdb", stored->turn);
    const struct raft_last_write_record *last = &last_write->record;
    bool has_other_files = found.files != stored->files;
    bool is_data_outdated = last->files == stored->files && last->transaction > transaction;

    /* Each of these shows a copy: the inodes differ, data.mdb is older than last_write says, a
     * running store has no last_write, or a backup was written over the files. */
    return has_other_files || is_data_outdated ||
           raft_origin_lacks_last_write(origin, last_write, is_marked) ||
           is_restored_in_place(stored, &found, last_write, is_marked);
}

bool raft_origin_has_other_files(const struct raft_record_origin *stored, const char *directory)
{
    int fd = open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
    bool has_other = fd >= 0 && examine_files(fd, "data.mdb", stored->turn).files != stored->files;
    raft_file_close(&fd);
    return has_other;
}

void raft_origin_renew(struct raft_origin *origin)
{
    uint64_t turn = origin->stored.turn + 1;
    origin->next.files = 0; /* no new record, unless the file can be made */
    if (origin->directory_fd < 0) {
        origin->next = (struct raft_record_origin){.files = NO_FILES};
        return;
    }

    const char *name = empty_names[turn % 2];
    (void)unlinkat(origin->directory_fd, name, 0); /* It is there only after a crash. */
    int fd = openat(origin->directory_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd >= 0) {
        (void)close(fd); /* Nothing was written. */
        origin->next = examine_files(origin->directory_fd, "data.mdb", turn);
    }
}

enum raft_error raft_origin_renew_and_sync(struct raft_origin *origin)
{
    raft_origin_renew(origin);
    bool has_file = origin->directory_fd >= 0 && origin->next.files != 0;
    return !has_file || fsync(origin->directory_fd) == 0 ? RAFT_OK : RAFT_IO;
}

struct raft_record_origin raft_origin_of_file(const struct raft_origin *origin, const char *name)
{
    return examine_files(origin->directory_fd, name, origin->next.turn);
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
