/* SPDX-License-Identifier: MIT
 *
 * Shows the system calls of a life to the model of its disk (disk/model.h), and stops before those
 * that change a file, so that the driver can crash it there. A "life" is one process of a node
 * (driver.c). Syncs are answered here without the kernel, except msync() and synchronous writes.
 *
 * On a slow disk, each sync and each synchronous write begins an "access" (virtual/virtual.h). Its
 * thread waits until the driver ends that access, and only then does the call take effect. A sync
 * covers what was written before its access began.
 *
 * The driver may also plan that one call fails.
 */
#include <fcntl.h>
#include <stdckdint.h>
#include <sys/stat.h>

#include "disk/model.h"
#include "shim.h"

enum call_object : uint8_t { DESCRIPTOR, PATH, MEMORY, ALL_FILES };

static const struct changing_call {
    enum raft_file_call call;
    enum call_object object;
    uint8_t argument; /* that has the object */
    uint8_t new_name; /* the argument with a second path; 0 = none */
} changing_calls[] = {
    [SYS_open] = {RAFT_FILE_OPEN, PATH, 0, 0},
    [SYS_creat] = {RAFT_FILE_OPEN, PATH, 0, 0},
    [SYS_mknod] = {RAFT_FILE_OPEN, PATH, 0, 0},
    [SYS_openat] = {RAFT_FILE_OPEN, PATH, 1, 0},
    [SYS_mknodat] = {RAFT_FILE_OPEN, PATH, 1, 0},
    [SYS_write] = {RAFT_FILE_WRITE, DESCRIPTOR, 0, 0},
    [SYS_writev] = {RAFT_FILE_WRITE, DESCRIPTOR, 0, 0},
    [SYS_pwrite64] = {RAFT_FILE_WRITE, DESCRIPTOR, 0, 0},
    [SYS_pwritev] = {RAFT_FILE_WRITE, DESCRIPTOR, 0, 0},
    [SYS_pwritev2] = {RAFT_FILE_WRITE, DESCRIPTOR, 0, 0},
    [SYS_sendfile] = {RAFT_FILE_WRITE, DESCRIPTOR, 0, 0},
    [SYS_fsetxattr] = {RAFT_FILE_WRITE, DESCRIPTOR, 0, 0},
    [SYS_splice] = {RAFT_FILE_WRITE, DESCRIPTOR, 2, 0},
    [SYS_copy_file_range] = {RAFT_FILE_WRITE, DESCRIPTOR, 2, 0},
    [SYS_setxattr] = {RAFT_FILE_WRITE, PATH, 0, 0},
    [SYS_lsetxattr] = {RAFT_FILE_WRITE, PATH, 0, 0},
    [SYS_ftruncate] = {RAFT_FILE_TRUNCATE, DESCRIPTOR, 0, 0},
    [SYS_fallocate] = {RAFT_FILE_TRUNCATE, DESCRIPTOR, 0, 0},
    [SYS_truncate] = {RAFT_FILE_TRUNCATE, PATH, 0, 0},
    [SYS_fsync] = {RAFT_FILE_SYNC, DESCRIPTOR, 0, 0},
    [SYS_fdatasync] = {RAFT_FILE_SYNC, DESCRIPTOR, 0, 0},
    [SYS_sync_file_range] = {RAFT_FILE_SYNC, DESCRIPTOR, 0, 0},
    [SYS_sync] = {RAFT_FILE_SYNC, ALL_FILES, 0, 0},
    [SYS_syncfs] = {RAFT_FILE_SYNC, ALL_FILES, 0, 0},
    [SYS_msync] = {RAFT_FILE_SYNC, MEMORY, 0, 0},
    [SYS_rename] = {RAFT_FILE_RENAME, PATH, 0, 1},
    [SYS_renameat] = {RAFT_FILE_RENAME, PATH, 1, 3},
    [SYS_renameat2] = {RAFT_FILE_RENAME, PATH, 1, 3},
    [SYS_link] = {RAFT_FILE_LINK, PATH, 0, 1},
    [SYS_symlink] = {RAFT_FILE_LINK, PATH, 0, 1},
    [SYS_linkat] = {RAFT_FILE_LINK, PATH, 1, 3},
    [SYS_symlinkat] = {RAFT_FILE_LINK, PATH, 0, 2},
    [SYS_unlink] = {RAFT_FILE_UNLINK, PATH, 0, 0},
    [SYS_rmdir] = {RAFT_FILE_UNLINK, PATH, 0, 0},
    [SYS_unlinkat] = {RAFT_FILE_UNLINK, PATH, 1, 0},
    [SYS_mkdir] = {RAFT_FILE_MKDIR, PATH, 0, 0},
    [SYS_mkdirat] = {RAFT_FILE_MKDIR, PATH, 1, 0},
};

static struct raft_disk_pending pending; /* by access */
static struct raft_disk disk;

long raft_disk_system(long number, const long arguments[6])
{
    const long *a = arguments;
    return gate(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}

long raft_disk_memory_page(void)
{
    return page_bytes;
}

void disk_begin(const char *folder)
{
    disk.undo_at = AT_FDCWD; /* The program could close a descriptor. */
    disk.pending = &pending;
    copy_text(disk.folder, sizeof disk.folder, folder);
    copy_text(disk.undo, sizeof disk.undo - sizeof RAFT_DISK_UNDO, folder);
    copy_text(disk.undo + strlen(disk.undo), sizeof RAFT_DISK_UNDO, RAFT_DISK_UNDO);
}

static struct raft_disk_call describe_call(long number, const union shim_word *a)
{
    return (struct raft_disk_call){0, number, {a[0].n, a[1].n, a[2].n, a[3].n, a[4].n, a[5].n}};
}

bool is_durable_call(long number, const union shim_word *a)
{
    const struct raft_disk_call call = describe_call(number, a);
    return raft_disk_is_sync(&disk, &call);
}

/* Copies a path without the node's folder. False: it is elsewhere, such as /dev/null. */
static bool copy_name(char name[RAFT_DISK_CHANGE_NAME], const char *path)
{
    if (path == nullptr) {
        return false;
    }

    const char *rest = *path == '/' ? skip_prefix(path, disk.folder) : path;
    if (rest == nullptr) {
        copy_text(name, RAFT_DISK_CHANGE_NAME, "a file");
        return false;
    }

    while (*rest == '/' || skip_prefix(rest, "./") != nullptr) {
        rest++;
    }
    copy_text(name, RAFT_DISK_CHANGE_NAME, *rest != 0 ? rest : "the folder");
    return true;
}

/* False: the call changes no file of the node. */
static bool find_change(long number, const union shim_word *a, struct raft_disk_change *change)
{
    if ((size_t)number >= sizeof changing_calls / sizeof *changing_calls ||
        changing_calls[number].call == RAFT_FILE_NO_CALL) {
        return false;
    }

    const struct changing_call *row = &changing_calls[number];
    const union shim_word *object = a + row->argument;
    *change = (struct raft_disk_change){row->call, .truncates = number == SYS_creat};

    if (number == SYS_open || number == SYS_openat) {
        change->truncates = (object[1].i & O_TRUNC) != 0;
        return (object[1].i & (O_CREAT | O_TRUNC)) != 0 && copy_name(change->name, object->p);
    }

    if (row->object == PATH) {
        bool is_inside = copy_name(change->name, object->p);
        return row->new_name != 0 ? copy_name(change->new_name, a[row->new_name].p) : is_inside;
    }

    if (row->object == DESCRIPTOR) {
        char real[PATH_MAX];
        find_real_path(object->fd, real);
        return *real == '/' && copy_name(change->name, real);
    }

    return copy_name(change->name, row->object == MEMORY ? "mapped memory" : "all files");
}

/* Returns the result of a sync without making it, or NOT_OURS. sync_file_range() without flags only
 * checks the descriptor. */
static long answer_sync(long number, const union shim_word *a)
{
    long error;
    switch (number) {
    case SYS_sync: return 0;
    case SYS_sync_file_range: return REAL(sync_file_range, a[0].fd, a[1].n, a[2].n, 0);
    case SYS_syncfs: return REAL(sync_file_range, a[0].fd) == -EBADF ? -EBADF : 0;
    case SYS_fsync:
    case SYS_fdatasync:
        error = REAL(sync_file_range, a[0].fd);
        if (error == -ESPIPE) {
            return -EINVAL;
        }
        return error == -EBADF ? error : 0;
    default: return NOT_OURS;
    }
}

/* Answers fallocate() with a hole, or returns NOT_OURS. In memory, real blocks would be filled with
 * zeros, which takes etcd longer than all the rest of its start. */
static long allocate_sparsely(const union shim_word *a)
{
    struct stat about = {0};
    long end;
    bool keeps_size = a[1].i == FALLOC_FL_KEEP_SIZE;
    if ((a[1].i != 0 && !keeps_size) || a[2].n < 0 || a[3].n <= 0 ||
        ckd_add(&end, a[2].n, a[3].n) || REAL(fstat, a[0].fd, &about) < 0 ||
        !S_ISREG(about.st_mode) || (REAL(fcntl, a[0].fd, F_GETFL) & O_ACCMODE) == O_RDONLY) {
        return NOT_OURS;
    }

    if (keeps_size || end <= about.st_size) {
        return 0;
    }
    return REAL(ftruncate, a[0].fd, end) == 0 ? 0 : NOT_OURS;
}

/* -- slow disks -------------------------------------------------------------------------------- */

static uint64_t accesses_ended; /* as last seen in the channel */

uint64_t begin_access(long number, const union shim_word *a)
{
    struct raft_disk_change change;
    if (!channel->is_disk_slow || !find_change(number, a, &change)) {
        return 0;
    }

    const struct raft_disk_call call = describe_call(number, a);
    uint64_t access = ++channel->accesses_begun;
    raft_disk_begin_wait(&disk, &call, (long)access);
    channel->moment.waiting = change;
    return access;
}

bool has_access_ended(uint64_t access)
{
    return access <= accesses_ended;
}

void end_accesses(void)
{
    if (channel->accesses_ended == accesses_ended) {
        return;
    }

    accesses_ended = channel->accesses_ended;
    if (accesses_ended == channel->accesses_begun) {
        channel->moment.waiting.call = RAFT_FILE_NO_CALL;
    }

    complete_requests();
    wake_disk_waiters();
}

/* Returns whether a call that changes a file returns only when the disk has done its work. */
static bool waits_for_disk(long number, const union shim_word *a, enum raft_file_call kind)
{
    switch (number) {
    case SYS_msync: return (a[2].i & MS_SYNC) != 0;
    case SYS_sync_file_range: return (a[3].i & ~SYNC_FILE_RANGE_WRITE) != 0;
    default: return kind == RAFT_FILE_SYNC || is_durable_call(number, a);
    }
}

static void await_access(uint64_t access)
{
    while (!has_access_ended(access) && !owes_stacks) {
        block(ON_DISK, NEVER);
    }
}

/* -- disk errors ------------------------------------------------------------------------------- */

/* A synchronous write counts as a write and as a sync. sync() has no result, and calls that
 * guarantee nothing, such as sync_file_range(), need not be checked by a correct program. */
static bool can_fail(long number, const union shim_word *a, enum raft_file_call kind)
{
    if (channel->failing_call == RAFT_FILE_WRITE) {
        return kind == RAFT_FILE_WRITE;
    }
    return number != SYS_sync && is_durable_call(number, a);
}

/* Counts the call towards the planned error. Returns whether it is the one that fails. */
static bool is_failing(long number, const union shim_word *a)
{
    struct raft_disk_change change;
    if (!is_life || channel->failing_call == RAFT_FILE_NO_CALL) {
        return false;
    }
    if (!find_change(number, a, &change) || !can_fail(number, a, change.call)) {
        return false;
    }

    if (channel->failing_skip > 0) {
        channel->failing_skip--;
        return false;
    }

    channel->failing_call = RAFT_FILE_NO_CALL;
    channel->failed = change;

    /* The program may loop without end from here on, which must not use up the run's calls. */
    channel->calls_at_error = channel->calls_left;
    channel->calls_left = RAFT_CHANNEL_CALLS_AFTER_ERROR;
    return true;
}

/* -- calls ------------------------------------------------------------------------------------- */

long make_disk_call(long number, const union shim_word *a, uint64_t access)
{
    const struct raft_disk_call call = describe_call(number, a);
    long result = is_failing(number, a) ? -EIO : answer_sync(number, a);

    /* A sync that has failed makes nothing durable, so the model must not see it. */
    if (is_life && !channel->is_blind && (result == NOT_OURS || result == 0)) {
        channel->has_synced = channel->has_synced || raft_disk_is_sync(&disk, &call);
        channel->is_blind = !raft_disk_end_wait(&disk, &call, (long)access);
    }
    raft_disk_cancel_wait(&disk, (long)access);

    if (number == SYS_fallocate) {
        result = allocate_sparsely(a);
    }
    return result != NOT_OURS ? result : call_kernel(number, a);
}

long disk_call(long number, const union shim_word *a)
{
    struct raft_disk_change change;
    if (!is_life || !find_change(number, a, &change)) {
        return make_disk_call(number, a, 0);
    }

    if (change.call == RAFT_FILE_SYNC) {
        make_buffered_writes();
    }

    uint64_t access = 0;
    if (channel->is_disk_slow && waits_for_disk(number, a, change.call)) {
        access = begin_access(number, a);
        await_access(access);
    }

    /* The driver may crash the program here, before the call has any effect. */
    before_file_change(&change);

    long result = make_disk_call(number, a, access);
    if (result >= 0) {
        channel->moment.last = change;
        channel->has_written |= change.call == RAFT_FILE_WRITE || number == SYS_msync;

        /* A sync that guarantees nothing counts too: the program relies on it. */
        channel->has_synced = channel->has_synced || change.call == RAFT_FILE_SYNC;
    }
    return result;
}
