/* SPDX-License-Identifier: MIT
 *
 * Writes and deletes undo records as a node makes system calls (model.h). It finds the file of a
 * descriptor in /proc at each call, so it need not follow open(), dup() and fork().
 */
#include "disk/model.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include "disk/record.h"

/* CALL(name, ..) makes a system call; missing arguments are 0. */
#define CALL(...) CALL_5(__VA_ARGS__, 0, 0, 0, 0, 0)
#define CALL_5(name, a, b, c, d, e, ...)                                                           \
    raft_disk_system(SYS_##name, (long[6]){(long)(a), (long)(b), (long)(c), (long)(d), (long)(e)})

enum { PAGE = RAFT_DISK_PAGE, PROC_PATH = 64 };

enum call_kind { OTHER, WRITES, COPIES, SYNCS_FILE, SYNCS_ALL, REMOVES, REMOVES_AT, HIDES_SYNCS };

/* The last column is the argument with the descriptor, or with the name that is removed. */
#ifdef __x86_64__
#define CALLS(X)                                                                                   \
    X(write, WRITES, 0)                                                                            \
    X(writev, WRITES, 0)                                                                           \
    X(pwrite64, WRITES, 0)                                                                         \
    X(pwritev, WRITES, 0)                                                                          \
    X(pwritev2, WRITES, 0)                                                                         \
    X(ftruncate, WRITES, 0)                                                                        \
    X(fallocate, WRITES, 0)                                                                        \
    X(sendfile, COPIES, 0)                                                                         \
    X(splice, COPIES, 2)                                                                           \
    X(copy_file_range, COPIES, 2)                                                                  \
    X(fsync, SYNCS_FILE, 0)                                                                        \
    X(fdatasync, SYNCS_FILE, 0)                                                                    \
    X(sync_file_range, SYNCS_FILE, 0)                                                              \
    X(sync, SYNCS_ALL, 0)                                                                          \
    X(syncfs, SYNCS_ALL, 0)                                                                        \
    X(msync, SYNCS_ALL, 0)                                                                         \
    X(truncate, REMOVES, 0)                                                                        \
    X(unlink, REMOVES, 0)                                                                          \
    X(rename, REMOVES, 1)                                                                          \
    X(unlinkat, REMOVES_AT, 1)                                                                     \
    X(renameat, REMOVES_AT, 3)                                                                     \
    X(renameat2, REMOVES_AT, 3)                                                                    \
    X(io_submit, HIDES_SYNCS, 0)
#else
#define CALLS(X)
#endif

#define X(name, kind, argument) SYS_##name,
const short raft_disk_calls[] = {CALLS(X)(-1)};
#undef X

#define X(name, kind, argument) {kind, argument},
static const struct disk_use {
    enum call_kind kind;
    int argument;
} uses[] = {CALLS(X){OTHER, 0}};
#undef X

/* The file of a descriptor. */
struct disk_file {
    char path[PROC_PATH];
    struct statx about;
    long position;
    long flags; /* of open() */
};

static struct disk_use find_use(const struct raft_disk_call *call)
{
    int i = 0;
    while (raft_disk_calls[i] >= 0 && raft_disk_calls[i] != call->number) {
        i++;
    }
    return uses[i];
}

/* -- names. These functions write at `to`, and return the new end. ----------------------------- */

static char *add_text(char *to, const char *text)
{
    while ((*to = *text++) != 0) {
        to++;
    }
    return to;
}

static char *add_number(char *to, uint64_t number)
{
    char digits[24] = "";
    char *first = digits + sizeof digits - 1;
    do {
        *--first = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    return add_text(to, first);
}

static char *add_proc(char *to, long thread, const char *part, int fd)
{
    to = add_text(to, "/proc/");
    to = thread != 0 ? add_number(to, (uint64_t)thread) : add_text(to, "self");
    return fd == AT_FDCWD ? add_text(to, "/cwd") : add_number(add_text(to, part), (unsigned)fd);
}

void raft_disk_name(const struct raft_disk *disk, char letter, const struct statx *file,
                    char path[RAFT_DISK_PATH])
{
    char *end = add_text(add_text(path, disk->undo), (char[]){'/', letter, 0});
    add_number(add_text(add_number(end, file->stx_ino), "-"), file->stx_btime.tv_nsec);
}

/* -- the files of a call ----------------------------------------------------------------------- */

static long read_status(const char *path, int flags, struct statx *about)
{
    *about = (struct statx){0};
    return CALL(statx, AT_FDCWD, path, flags,
                STATX_TYPE | STATX_NLINK | STATX_INO | STATX_SIZE | STATX_BTIME, about);
}

static long read_memory(const struct raft_disk_call *call, long from, void *to, long bytes)
{
    const long parts[] = {(long)to, bytes, from, bytes};
    long thread = call->thread != 0 ? call->thread : CALL(getpid, 0);
    return CALL(process_vm_readv, thread, parts, 1, parts + 2, 1);
}

static long next_number(const char **text, int base)
{
    long number = 0;
    while (**text != 0 && (**text < '0' || **text > '9')) {
        ++*text;
    }
    for (; **text >= '0' && **text <= '9'; ++*text) {
        number = number * base + (**text - '0');
    }
    return number;
}

/* A closed descriptor gives the mode 0. False: the process hides it (PR_SET_DUMPABLE). */
static bool find_file(const struct raft_disk_call *call, struct disk_file *file)
{
    struct disk_use use = find_use(call);
    int fd = (int)call->arguments[use.argument];
    file->position = file->flags = 0;
    add_proc(file->path, call->thread, "/fd/", fd);
    long error = read_status(file->path, 0, &file->about);
    if (!S_ISREG(file->about.stx_mode) || use.kind == SYNCS_FILE) {
        return error == 0 || error == -ENOENT;
    }
    char path[PROC_PATH];
    char info[64] = ""; /* "pos: 12 flags: 0100002" */
    const char *text = info;
    add_proc(path, call->thread, "/fdinfo/", fd);
    long source = CALL(openat, AT_FDCWD, path, O_RDONLY);
    bool is_read = CALL(read, source, info, sizeof info - 1) > 0;
    CALL(close, source);
    file->position = next_number(&text, 10);
    file->flags = next_number(&text, 8);
    long more = call->number == SYS_pwritev2 ? call->arguments[5] : 0;
    if ((more & (RWF_DSYNC | RWF_SYNC)) != 0) {
        file->flags |= O_DSYNC;
    }
    if ((more & RWF_APPEND) != 0) {
        file->flags |= O_APPEND;
    }
    return is_read;
}

static bool is_inside(const struct raft_disk *disk, const struct disk_file *file)
{
    char real[PATH_MAX] = "";
    CALL(readlinkat, AT_FDCWD, file->path, real, sizeof real - 1);
    int same = 0;
    while (real[same] != 0 && real[same] == disk->folder[same]) {
        same++;
    }
    return disk->folder[same] == 0 && (real[same] == 0 || real[same] == '/');
}

/* Returns how many bytes a call writes, and sets *from to their offset. */
static unsigned long find_range(const struct raft_disk_call *call, const struct disk_file *file,
                                long *from)
{
    const long *a = call->arguments;
    bool has_offset = call->number != SYS_write && call->number != SYS_writev && a[3] >= 0;
    *from = has_offset ? a[3] : file->position;
    if (call->number == SYS_ftruncate || call->number == SYS_fallocate ||
        (file->flags & O_APPEND) != 0) {
        return 0; /* Only the size changes. */
    }
    if (call->number == SYS_write || call->number == SYS_pwrite64) {
        return (unsigned long)a[2];
    }
    unsigned long bytes = 0;
    for (long i = 0; i < (int)a[2] && i < UIO_MAXIOV; i++) {
        struct iovec part = {0};
        read_memory(call, a[1] + i * (long)sizeof part, &part, sizeof part);
        bytes += part.iov_len;
    }
    return bytes;
}

/* -- records ----------------------------------------------------------------------------------- */

static bool delete_path(const struct raft_disk *disk, const char *path)
{
    long error = CALL(unlinkat, disk->undo_at, path);
    return error == 0 || error == -ENOENT;
}

static bool delete_record(const struct raft_disk *disk, const struct statx *about)
{
    char path[RAFT_DISK_PATH];
    raft_disk_name(disk, RAFT_DISK_RECORD, about, path);
    return delete_path(disk, path);
}

/* An empty record counts as none. It saves the next write the cost of a new inode. */
static bool empty_record(const struct raft_disk *disk, const struct statx *about)
{
    char path[RAFT_DISK_PATH];
    raft_disk_name(disk, RAFT_DISK_RECORD, about, path);
    long record = CALL(openat, disk->undo_at, path, O_WRONLY | O_TRUNC | O_NOFOLLOW);
    if (record < 0) {
        return delete_path(disk, path);
    }
    CALL(close, record);
    return true;
}

/* Copies the pages [first, end) of the file into the record, unless it has them. */
static bool save_pages(const struct disk_file *file, long record, long first, long end, long least)
{
    long data = CALL(openat, AT_FDCWD, file->path, O_RDONLY);
    bool is_saved = true;
    for (long page = first; is_saved && page < end; page++) {
        struct raft_disk_slot slot = {.is_saved = false};
        long at = raft_disk_slot_offset(page);
        CALL(pread64, record, &slot.is_saved, 1, at + PAGE);
        if (!slot.is_saved) {
            long needed = MIN(least - page * PAGE, PAGE);
            slot.is_saved = true;
            is_saved = CALL(pread64, data, slot.page, PAGE, page * PAGE) >= needed &&
                       CALL(pwrite64, record, &slot, sizeof slot, at) == sizeof slot;
        }
    }
    CALL(close, data);
    return is_saved;
}

/* Adds to the file's record what the call will change. False: the record is incomplete. */
static bool save_former(const struct raft_disk *disk, const struct raft_disk_call *call,
                        const struct disk_file *file)
{
    char path[RAFT_DISK_PATH];
    struct raft_disk_head head = {.least_bytes = LONG_MAX, .first_page = LONG_MAX};
    long from;
    unsigned long bytes = find_range(call, file, &from);
    raft_disk_name(disk, RAFT_DISK_RECORD, &file->about, path);
    long record = CALL(openat, disk->undo_at, path, O_RDWR | O_CREAT | O_NOFOLLOW, 0600);
    bool is_saved = CALL(pread64, record, &head, sizeof head, 0) >= 0;
    head.least_bytes = MIN(head.least_bytes, (long)file->about.stx_size);
    if (is_saved && bytes > 0 && from < head.least_bytes) {
        long last = from + (long)MIN(bytes, (unsigned long)(head.least_bytes - from)) - 1;
        head.first_page = MIN(head.first_page, from / PAGE);
        head.end_page = MAX(head.end_page, last / PAGE + 1);
        is_saved = save_pages(file, record, from / PAGE, last / PAGE + 1, head.least_bytes);
    }
    is_saved = is_saved && CALL(pwrite64, record, &head, sizeof head, 0) == sizeof head;
    CALL(close, record);
    return is_saved;
}

static bool enter_write(const struct raft_disk *disk, const struct raft_disk_call *call,
                        const struct disk_file *file)
{
    char mark[RAFT_DISK_PATH];
    if (!S_ISREG(file->about.stx_mode) || file->about.stx_nlink == 0) {
        return true;
    }
    raft_disk_name(disk, RAFT_DISK_KEEP, &file->about, mark);
    if (CALL(faccessat, disk->undo_at, mark, F_OK) == 0) {
        return true;
    }
    /* A synchronous write is durable at its end, which we do not see. So its file is kept from now
     * on. That holds outside the folder too, because the file may have another name inside. */
    bool moves_data =
        call->number == SYS_fallocate && ((int)call->arguments[1] & ~FALLOC_FL_KEEP_SIZE) != 0;
    if ((file->flags & (O_DSYNC | O_DIRECT)) != 0 || moves_data || find_use(call).kind == COPIES) {
        return CALL(mknodat, disk->undo_at, mark, S_IFREG | 0600) == 0 &&
               delete_record(disk, &file->about);
    }
    return (is_inside(disk, file) && save_former(disk, call, file)) ||
           delete_record(disk, &file->about);
}

/* Deletes the record of a file that loses its name, because its inode may be used again. */
static bool enter_removal(const struct raft_disk *disk, const struct raft_disk_call *call,
                          struct disk_use use)
{
    char name[PATH_MAX] = "";
    char path[PROC_PATH + PATH_MAX];
    struct statx about;
    int at = use.kind == REMOVES_AT ? (int)call->arguments[use.argument - 1] : AT_FDCWD;
    read_memory(call, call->arguments[use.argument], name, sizeof name - 1);
    add_text(*name == '/' ? path : add_text(add_proc(path, call->thread, "/fd/", at), "/"), name);
    int flags = call->number == SYS_truncate ? 0 : AT_SYMLINK_NOFOLLOW;
    return read_status(path, flags, &about) != 0 || delete_record(disk, &about);
}

bool raft_disk_is_sync(const struct raft_disk *disk, const struct raft_disk_call *call)
{
    struct disk_file file;
    enum call_kind kind = find_use(call).kind;
    if (kind == SYNCS_ALL) {
        return call->number != SYS_msync || (call->arguments[2] & MS_SYNC) != 0;
    }
    return (kind == SYNCS_FILE || kind == WRITES || kind == COPIES) && find_file(call, &file) &&
           (kind == SYNCS_FILE || (file.flags & O_DSYNC) != 0) && is_inside(disk, &file);
}

bool raft_disk_enter(const struct raft_disk *disk, const struct raft_disk_call *call)
{
    struct disk_file file;
    struct disk_use use = find_use(call);
    switch (use.kind) {
    case WRITES:
    case COPIES:
        return find_file(call, &file) && enter_write(disk, call, &file);
    case SYNCS_FILE:
        return find_file(call, &file) && empty_record(disk, &file.about);
    case SYNCS_ALL:
        return raft_disk_sync(disk);
    case REMOVES:
    case REMOVES_AT:
        return enter_removal(disk, call, use);
    case HIDES_SYNCS:
        return false;
    case OTHER:
        break;
    }
    return true;
}

bool raft_disk_delete(const struct raft_disk *disk, char letter)
{
    _Alignas(struct dirent64) char entries[2048] = "";
    char path[RAFT_DISK_PATH];
    char *name = add_text(add_text(path, disk->undo), "/");
    long folder = CALL(openat, disk->undo_at, path, O_RDONLY | O_DIRECTORY);
    bool is_deleted = true;
    long bytes;
    while ((bytes = CALL(getdents64, folder, entries, sizeof entries / 2)) > 0) {
        for (long at = 0; at < bytes;) {
            const struct dirent64 *entry = (const void *)(entries + at);
            add_text(name, entry->d_name);
            is_deleted &= *name != letter || delete_path(disk, path);
            at += entry->d_reclen;
        }
    }
    CALL(close, folder);
    return is_deleted && (bytes == 0 || folder == -ENOENT);
}

bool raft_disk_sync(const struct raft_disk *disk)
{
    return raft_disk_delete(disk, RAFT_DISK_RECORD);
}
