/* SPDX-License-Identifier: MIT
 *
 * The lock, the pending cut and the count of cuts of a real node. They are in its undo folder.
 */
#include "disk/power.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "disk/ended.h"
#include "disk/record.h"

static const char pending_mark[] = "pending";
static const char torn_mark[] = "torn";  /* The pending cut keeps some sectors. */
static const char count_file[] = "cuts"; /* Its size is the count. */

bool raft_power_lock(const struct raft_disk *disk, uint32_t wait_ms)
{
    uint64_t deadline = raft_clock_ms() + wait_ms;
    while (flock(disk->undo_at, LOCK_EX | LOCK_NB) != 0) {
        if (errno != EWOULDBLOCK || raft_clock_ms() >= deadline) {
            return false;
        }
        (void)poll(nullptr, 0, 1); /* flock() has no timeout. */
    }
    return true;
}

static bool set_mark(const struct raft_disk *disk, const char *name, bool is_set)
{
    if (is_set) {
        return mknodat(disk->undo_at, name, S_IFREG | 0600, 0) == 0 || errno == EEXIST;
    }
    return unlinkat(disk->undo_at, name, 0) == 0 || errno == ENOENT;
}

bool raft_power_request(const struct raft_disk *disk, bool is_torn)
{
    /* The mark `torn` comes first, so that it is right whenever a cut is pending. */
    return set_mark(disk, torn_mark, is_torn) && set_mark(disk, pending_mark, true);
}

bool raft_power_is_pending(const struct raft_disk *disk)
{
    return faccessat(disk->undo_at, pending_mark, F_OK, 0) == 0;
}

static bool count_cut(const struct raft_disk *disk)
{
    int file = openat(disk->undo_at, count_file, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    bool is_counted = file >= 0 && ftruncate(file, lseek(file, 0, SEEK_END) + 1) == 0;
    raft_file_close(&file);
    return is_counted;
}

bool raft_power_cut(const struct raft_disk *disk, const char *folder, bool is_server,
                    struct raft_disk_loss *loss)
{
    char path[RAFT_DISK_PATH];
    raft_text_format(path, sizeof path, "%s" RAFT_DISK_ENDED, folder);

    /* A folder that a user has edited keeps its old hash, so that the edit is still noticed after
     * the cut. */
    int end_file = raft_disk_is_edited(folder, is_server)
                       ? -1
                       : open(path, O_WRONLY | O_TRUNC | O_NOFOLLOW | O_CLOEXEC);

    struct raft_random random;
    raft_random_seed(&random, raft_random_system());
    bool is_torn = faccessat(disk->undo_at, torn_mark, F_OK, 0) == 0;

    /* The mark is removed last. If this process is killed before, the cut stays pending. */
    bool is_cut = count_cut(disk) && raft_disk_unseal(disk) &&
                  raft_disk_cut(disk, is_torn ? &random : nullptr, loss) &&
                  unlinkat(disk->undo_at, pending_mark, 0) == 0;

    if (is_cut && end_file >= 0) {
        raft_disk_write_end(end_file, folder, is_server);
    }
    raft_file_close(&end_file);
    return is_cut;
}

uint64_t raft_power_count(const char *folder)
{
    char path[RAFT_DISK_PATH];
    struct stat about;
    raft_text_format(path, sizeof path, "%s" RAFT_DISK_UNDO "/%s", folder, count_file);
    return stat(path, &about) == 0 ? (uint64_t)about.st_size : 0;
}

bool raft_power_sync(const char *folder)
{
    char path[RAFT_DISK_PATH];
    raft_text_format(path, sizeof path, "%s" RAFT_DISK_UNDO, folder);
    struct raft_disk disk = {
        .undo = ".", .undo_at = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
    bool is_synced = disk.undo_at >= 0 ? raft_disk_sync(&disk) : errno == ENOENT;
    raft_disk_close(&disk);
    return is_synced;
}
