/* SPDX-License-Identifier: MIT */
/* Locks and syncs the directory of a store, and preallocates disk space. */
#include "log/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/forks.h"

enum { SPACE_STEP_BYTES = 1024 * 1024 }; /* allocated in advance, if there is room */

/* raft_directory_reserve_ahead() leaves an eighth of the file's size free, but at most 4 MiB. */
enum { LEFT_SHARE = 8, LEFT_BYTES_MAX = 4 * 1024 * 1024 };

bool raft_directory_is_recovering(const char *directory, char *text, size_t text_bytes)
{
    char mark[PATH_MAX];
    (void)snprintf(mark, sizeof mark, "%s/" RAFT_DIRECTORY_RECOVERING, directory);
    (void)snprintf(text, text_bytes,
                   "warning: --recover has not finished, so this node will not bootstrap a "
                   "cluster. Run --recover again, or delete %s",
                   mark);
    return access(mark, F_OK) == 0;
}

bool raft_directory_is_open_file(const char *directory)
{
    static const char prefix[] = "/proc/self/fd/";
    struct stat file;
    return strncmp(directory, prefix, sizeof prefix - 1) == 0 && stat(directory, &file) == 0 &&
           S_ISREG(file.st_mode);
}

enum raft_error raft_directory_lock(const char *directory, int *fd, char *message,
                                    size_t message_bytes)
{
    char path[4096];
    bool is_file = raft_directory_is_open_file(directory);
    int length = snprintf(path, sizeof path, "%s%s", directory, is_file ? "" : "/owner.lock");
    if (length < 0 || (size_t)length >= sizeof path) {
        snprintf(message, message_bytes, "log: the path of directory %.80s... is too long",
                 directory);
        return RAFT_INVALID;
    }

    *fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | (is_file ? 0 : O_NOFOLLOW), 0600);
    if (*fd >= 0 && flock(*fd, LOCK_EX | LOCK_NB) == 0) {
        raft_forks_add(*fd);
        return RAFT_OK;
    }

    int code = errno;
    raft_file_close(fd);
    if (code == EWOULDBLOCK) {
        snprintf(message, message_bytes, "log: %s is in use by another node or process", directory);
        return RAFT_BUSY;
    }

    if (code == ENOENT) { /* O_CREAT makes the file, so its directory is missing. */
        snprintf(message, message_bytes, "log: there is no data: the directory %s does not exist",
                 directory);
    } else {
        snprintf(message, message_bytes, "log: cannot lock %s: %s", path, strerror(code));
    }
    return raft_error_of_errno(code);
}

void raft_directory_unlock(int *fd, pid_t owner)
{
    if (*fd >= 0 && owner == getpid()) {
        (void)flock(*fd, LOCK_UN); /* If it fails, the last close() releases the lock. */
    }

    raft_forks_remove(*fd);
    raft_file_close(fd);
}

/* flock() cannot be queried, but each user of a store also has a record lock on LMDB's lock file.
 * Closing that file would release the record locks of this process. */
bool raft_directory_is_in_use(const char *directory)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/lock.mdb", directory);
    int fd = open(path, O_RDONLY | O_CLOEXEC);

    struct flock lock = {.l_type = F_WRLCK, .l_len = 1};
    bool is_locked = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    raft_file_close(&fd);
    return is_locked;
}

enum raft_error raft_directory_sync(const char *directory)
{
    int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return raft_error_of_errno(errno);
    }

    int result = fsync(fd);
    close(fd);
    return result == 0 ? RAFT_OK : RAFT_IO;
}

enum raft_error raft_directory_sync_parents(const char *directory)
{
    char path[PATH_MAX];
    struct stat inner;
    struct stat outer;
    size_t length = (size_t)snprintf(path, sizeof path, "%s", directory);
    enum raft_error error = stat(path, &inner) == 0 ? RAFT_OK : raft_error_of_errno(errno);

    while (error == RAFT_OK && length + sizeof "/.." <= sizeof path) {
        length += (size_t)snprintf(path + length, sizeof path - length, "/..");
        /* Ends at another file system, or at the root, which is its own parent. */
        if (stat(path, &outer) != 0 || outer.st_dev != inner.st_dev ||
            outer.st_ino == inner.st_ino) {
            break;
        }

        /* A directory that this user may not read cannot be synced, which is no error. */
        error = raft_directory_sync(path);
        if (error == RAFT_PERMISSION) {
            error = RAFT_OK;
        }
        inner = outer;
    }

    return error;
}

/* Returns whether the disk has fewer than `bytes` free; root may use the reserved blocks too.
 * Returns false if the file system reports no size. False promises nothing: only an allocation
 * does. */
static bool lacks_space(int fd, uint64_t bytes)
{
    struct statvfs disk;
    return fstatvfs(fd, &disk) == 0 && disk.f_blocks > 0 &&
           bytes > (uint64_t)(geteuid() == 0 ? disk.f_bfree : disk.f_bavail) * disk.f_frsize;
}

/* Returns 0 or errno. */
static int allocate_range(int fd, uint64_t from, uint64_t to)
{
    int result;
    do {
        result = fallocate(fd, 0, (off_t)from, (off_t)(to - from));
    } while (result != 0 && errno == EINTR);
    return result == 0 ? 0 : errno;
}

/* Finds the first blocks that the file has in [from, to). Both offsets are `to` if there are none.
 * Returns false if the file system does not tell. SEEK_HOLE would not do: it takes blocks that are
 * allocated and not yet written for a hole. */
static bool find_extent(int fd, uint64_t from, uint64_t to, uint64_t *begin, uint64_t *end)
{
    struct fiemap *map = raft_calloc(1, sizeof *map + sizeof map->fm_extents[0]);
    *map = (struct fiemap){.fm_start = from, .fm_length = to - from, .fm_extent_count = 1};
    bool is_known = ioctl(fd, FS_IOC_FIEMAP, map) == 0;

    *begin = to;
    *end = to;
    if (is_known && map->fm_mapped_extents > 0) {
        *begin = map->fm_extents[0].fe_logical;
        *end = *begin + map->fm_extents[0].fe_length;
    }

    free(map);
    return is_known;
}

/* Allocates only the parts of a range that have no blocks. Returns 0 or errno; ENOSPC also if these
 * parts are not known. */
static int allocate_holes(int fd, uint64_t from, uint64_t to)
{
    while (from < to) {
        uint64_t begin;
        uint64_t end;
        if (!find_extent(fd, from, to, &begin, &end) || end <= from) {
            return ENOSPC;
        }

        int code = begin > from ? allocate_range(fd, from, MIN(begin, to)) : 0;
        if (code != 0) {
            return code;
        }
        from = end;
    }
    return 0;
}

/* Returns 0 or errno. On ext4, a failed fallocate() keeps the blocks that it got, which fills the
 * disk. So this checks the free space first, and truncates the file after a failure. The caller
 * must be the only writer of the file. */
static int allocate_blocks(int fd, uint64_t from, uint64_t to)
{
    struct stat before;
    if (fstat(fd, &before) != 0) {
        return errno;
    }

    const uint64_t size = (uint64_t)before.st_size;
    bool grows = to > size;
    if (grows && lacks_space(fd, to - size)) {
        return ENOSPC;
    }

    /* XFS demands free space for the whole range, also where the file has its blocks already. */
    int code = allocate_range(fd, from, to);
    if ((code == ENOSPC || code == EDQUOT) && from < size) {
        code = allocate_holes(fd, from, MIN(to, size));
        if (code == 0 && grows) {
            code = allocate_range(fd, size, to);
        }
    }

    if (code != 0 && grows) {
        (void)!ftruncate(fd, before.st_size); /* If it fails, the file only stays larger. */
    }
    return code;
}

bool raft_directory_is_full(int fd, int code)
{
    /* LMDB reports a write that has stored only a part of its bytes as EIO. */
    return code == ENOSPC || code == EDQUOT || (code == EIO && lacks_space(fd, SPACE_STEP_BYTES));
}

/* For a file system without fallocate(): glibc then writes to each new block. With another C
 * library the file only gets its size, because LMDB does not write pages that a transaction has
 * freed again, and its file would look truncated. Returns 0 or errno. */
static int extend_file(int fd, uint64_t bytes)
{
    struct stat file;
    if (fstat(fd, &file) != 0) {
        return errno;
    }

    if ((uint64_t)file.st_size >= bytes) {
        return 0;
    }

    int code = posix_fallocate(fd, file.st_size, (off_t)bytes - file.st_size);
    if (code == EOPNOTSUPP || code == ENOSYS) {
        return ftruncate(fd, (off_t)bytes) == 0 ? 0 : errno;
    }

    if (code != 0) {
        (void)!ftruncate(fd, file.st_size); /* If it fails, the file only stays larger. */
    }
    return code;
}

uint64_t raft_directory_file_limit(void)
{
    struct rlimit limit;
    bool is_limited = getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
    return is_limited ? limit.rlim_cur : UINT64_MAX;
}

enum raft_error raft_directory_reserve(struct raft_directory_space *space, int fd, uint64_t bytes)
{
    if (bytes > space->bytes_max) {
        bytes = space->bytes_max;
    }

    const uint64_t limit = raft_directory_file_limit();

    /* A write beyond ulimit -f would raise SIGXFSZ. */
    if (bytes > limit) {
        return RAFT_FULL;
    }

    if (bytes <= space->bytes) {
        return RAFT_OK;
    }

    /* A step more than needed saves calls. If the disk lacks that step, the needed bytes may still
     * fit. */
    uint64_t wanted = bytes + SPACE_STEP_BYTES;
    wanted = MIN(wanted, space->bytes_max);
    wanted = MIN(wanted, limit);
    int code = allocate_blocks(fd, space->bytes, wanted);
    if ((code == ENOSPC || code == EDQUOT) && wanted > bytes) {
        wanted = bytes;
        code = allocate_blocks(fd, space->bytes, wanted);
    }

    if (code == EOPNOTSUPP || code == ENOSYS) {
        space->is_unsupported = true;
        code = extend_file(fd, wanted);
    }

    if (code != 0) {
        return raft_error_of_errno(code) == RAFT_FULL ? RAFT_FULL : RAFT_IO;
    }

    space->bytes = wanted;
    return RAFT_OK;
}

bool raft_directory_reserve_ahead(struct raft_directory_space *space, int fd, uint64_t bytes)
{
    struct stat file;
    if (bytes <= space->bytes) {
        return true;
    }

    if (bytes > space->bytes_max || fstat(fd, &file) != 0) {
        return false;
    }

    /* Only growth needs the check, which leaves some of the disk to other files. */
    uint64_t size = (uint64_t)file.st_size;
    if (bytes > size && lacks_space(fd, bytes - size + MIN(size / LEFT_SHARE, LEFT_BYTES_MAX))) {
        return false;
    }

    return raft_directory_reserve(space, fd, bytes) == RAFT_OK;
}

bool raft_directory_fill_holes(struct raft_directory_space *space, int fd, uint64_t *bytes)
{
    struct stat file;
    if (fstat(fd, &file) != 0 || (uint64_t)file.st_size > raft_directory_file_limit()) {
        return false;
    }

    if (space->is_unsupported) {
        return false;
    }

    /* Allocates the whole file. That takes new blocks only for its holes. */
    if (space->bytes < (uint64_t)file.st_size) {
        if (allocate_blocks(fd, 0, (uint64_t)file.st_size) != 0) {
            return false;
        }
        space->bytes = (uint64_t)file.st_size;
    }

    *bytes = space->bytes;
    return true;
}
