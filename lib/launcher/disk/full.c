/* SPDX-License-Identifier: MIT */
/* Decides which calls of a node find its disk full, and what statfs() tells it. */
#include "disk/full.h"

#include <fcntl.h>
#include <fts.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "disk/calls.h"
#include "disk/record.h"
#include "disk/system.h"

#define BLOCK ((uint64_t)RAFT_DISK_PAGE)

enum { EXTENTS = 64 }; /* listed in one call */

struct need {
    const struct raft_disk_call *call;
    uint64_t bytes;
};

/* -- the size of the disk -----------------------------------------------------------------------*/

uint64_t raft_full_disk_measure(const char *path)
{
    char folder[PATH_MAX];
    uint64_t bytes = 0;
    raft_text_format(folder, sizeof folder, "%s", path);
    FTS *tree = fts_open((char *[]){folder, nullptr}, FTS_PHYSICAL | FTS_NOCHDIR, nullptr);
    if (tree == nullptr) {
        return 0;
    }

    for (const FTSENT *entry; (entry = fts_read(tree)) != nullptr;) {
        const struct stat *file = entry->fts_statp;

        /* The blocks of a file with several names count once in all. */
        if (entry->fts_info == FTS_F && file->st_nlink > 0) {
            bytes += (uint64_t)file->st_blocks * S_BLKSIZE / file->st_nlink;
        }
    }

    (void)fts_close(tree); /* It has only read. */
    return bytes;
}

static uint64_t count_free_bytes(const struct raft_full_disk *full, const struct raft_disk *disk)
{
    uint64_t used = raft_full_disk_measure(disk->folder);
    return full->bytes - MIN(full->bytes, used);
}

void raft_full_disk_begin(struct raft_full_disk *full, const struct raft_disk *disk, uint64_t since)
{
    char path[RAFT_DISK_PATH];
    if (full->is_measured && full->since == since) {
        return;
    }

    raft_text_format(path, sizeof path, "%s/" RAFT_DISK_SIZE, disk->undo);
    int fd = openat(disk->undo_at, path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    /* An earlier process of the node may have measured the folder for the same fault. */
    if (read(fd, full, sizeof *full) != (ssize_t)sizeof *full || full->since != since) {
        *full = (struct raft_full_disk){true, since, raft_full_disk_measure(disk->folder)};
        (void)!pwrite(fd, full, sizeof *full, 0); /* Without it, the next process measures again. */
    }

    raft_file_close(&fd);
}

/* -- the blocks that a call needs ---------------------------------------------------------------*/

/* Subtracts the extents in [from, end) from *holes. They include blocks that are only reserved.
 * False: the file system does not list extents. */
static bool subtract_extents(int fd, uint64_t from, uint64_t end, uint64_t *holes)
{
    union {
        struct fiemap map;
        char bytes[sizeof(struct fiemap) + EXTENTS * sizeof(struct fiemap_extent)];
    } list;
    while (from < end) {
        memset(&list, 0, sizeof list);
        list.map.fm_start = from;
        list.map.fm_length = end - from;
        list.map.fm_extent_count = EXTENTS;

        if (ioctl(fd, FS_IOC_FIEMAP, &list.map) != 0) {
            return false;
        }

        for (uint32_t i = 0; i < list.map.fm_mapped_extents; i++) {
            const struct fiemap_extent *extent = &list.map.fm_extents[i];
            uint64_t first = MAX(from, extent->fe_logical);
            from = MIN(end, extent->fe_logical + extent->fe_length);
            *holes -= from - MIN(from, first);
        }

        if (list.map.fm_mapped_extents < EXTENTS) {
            break;
        }
    }
    return true;
}

/* For tmpfs. lseek() takes reserved blocks for holes, so the result is limited to the bytes that
 * the whole file lacks. */
static uint64_t seek_holes(int fd, uint64_t from, uint64_t end)
{
    struct stat file;
    uint64_t holes = end - from;
    for (off_t at = lseek(fd, (off_t)from, SEEK_DATA); at >= 0 && (uint64_t)at < end;
         at = lseek(fd, at, SEEK_DATA)) {
        off_t hole = lseek(fd, at, SEEK_HOLE);
        if (hole <= at) {
            break;
        }
        holes -= MIN(end, roundup((uint64_t)hole, BLOCK)) - (uint64_t)at;
        at = (off_t)roundup((uint64_t)hole, BLOCK);
    }

    if (fstat(fd, &file) != 0) {
        return holes;
    }
    uint64_t size = MAX(end, roundup((uint64_t)file.st_size, BLOCK));
    return MIN(holes, size - MIN(size, (uint64_t)file.st_blocks * S_BLKSIZE));
}

static uint64_t count_hole_bytes(const char *path, uint64_t from, uint64_t end)
{
    from -= from % BLOCK;
    end = roundup(end, BLOCK);
    uint64_t holes = end - from;

    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return 0; /* The call succeeds, as for any file that cannot be seen. */
    }

    if (!subtract_extents(fd, from, end, &holes)) {
        holes = seek_holes(fd, from, end);
    }
    raft_file_close(&fd);
    return holes;
}

static bool add_need(const struct raft_disk *, const struct raft_disk_effect *effect, void *context)
{
    struct need *need = context;
    const long *a = need->call->arguments;
    long number = need->call->number;
    long from = effect->from;
    long end = effect->end;

    if (!effect->is_inside ||
        (effect->kind != RAFT_DISK_WRITES && effect->kind != RAFT_DISK_WRITES_SYNCED)) {
        return true;
    }

    if (number == SYS_fallocate) {
        bool is_valid = a[2] >= 0 && a[3] > 0 && a[3] <= LONG_MAX - a[2];
        from = a[2];
        end = is_valid && (a[1] & FALLOC_FL_PUNCH_HOLE) == 0 ? a[2] + a[3] : from;
    } else if (number == SYS_sendfile || number == SYS_splice || number == SYS_copy_file_range) {
        end = MIN(end - from, 1) + from; /* Their length is only an upper limit. */
    }

    if (from < end) {
        need->bytes += count_hole_bytes(effect->path, (uint64_t)from, (uint64_t)end);
    }
    return true;
}

bool raft_full_disk_refuses(const struct raft_full_disk *full, const struct raft_disk *disk,
                            const struct raft_disk_call *call)
{
    struct need need = {.call = call};
    (void)raft_disk_visit_effects(disk, call, add_need, &need); /* A hidden call succeeds. */
    return need.bytes > 0 && need.bytes > count_free_bytes(full, disk);
}

/* -- statfs -------------------------------------------------------------------------------------*/

/* Finds the real path of the call's first argument. */
static bool find_path(const struct raft_disk_call *call, char real[PATH_MAX])
{
    char name[PATH_MAX] = "";
    char path[PATH_MAX + 64];
    const long parts[] = {(long)name, sizeof name - 1, call->arguments[0], sizeof name - 1};

    if (call->number == SYS_fstatfs) {
        raft_text_format(path, sizeof path, "/proc/%ld/fd/%d", call->thread,
                         (int)call->arguments[0]);
    } else if (CALL(process_vm_readv, call->thread, parts, 1, parts + 2, 1) <= 0 || name[0] == 0) {
        return false;
    } else {
        raft_text_format(path, sizeof path, "/proc/%ld/%s/%s", call->thread,
                         name[0] == '/' ? "root" : "cwd", name);
    }

    return realpath(path, real) != nullptr;
}

bool raft_full_disk_answers(const struct raft_full_disk *full, const struct raft_disk *disk,
                            const struct raft_disk_call *call)
{
    char real[PATH_MAX];
    struct statfs result;
    if ((call->number != SYS_statfs && call->number != SYS_fstatfs) || !find_path(call, real)) {
        return false;
    }

    const char *rest = after_prefix(real, disk->folder);
    if (rest == nullptr || (*rest != 0 && *rest != '/') || statfs(real, &result) != 0 ||
        result.f_frsize <= 0) {
        return false;
    }

    uint64_t blocks = count_free_bytes(full, disk) / (uint64_t)result.f_frsize;
    result.f_bavail = MIN(result.f_bavail, blocks);
    result.f_bfree = result.f_bavail;

    const long parts[] = {(long)&result, sizeof result, call->arguments[1], sizeof result};
    return CALL(process_vm_writev, call->thread, parts, 1, parts + 2, 1) == (long)sizeof result;
}
