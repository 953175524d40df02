/* SPDX-License-Identifier: MIT */
/* Detects that the files of an open store were deleted, moved or unmounted. A write to a deleted
 * file succeeds, so only a lookup of its path shows that the next start would not find it. A
 * "fault" is the sentence that says what has happened. The first fault stays for good. */
#include "log/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/lock.h"

/* No other file gets this identity while the file is open. */
struct identity {
    dev_t device;
    uint64_t inode;
};

struct raft_folder {
    int fd;
    int base_fd;         /* where a relative path begins: the program may change its directory */
    char path[PATH_MAX]; /* as it was given */
    char path_via_parent[NAME_MAX + 4]; /* "../NAME", used instead of path; "" = none */
    bool had_root;                      /* at the open, ".." led to the root directory */
    pthread_mutex_t mutex;              /* guards `data`, and the name of that file */
    struct identity data;
    struct identity journal;
    atomic_bool has_journal;
    _Atomic(const char *) fault; /* the sentence of the first failed check; nullptr = none */
};

/* The result of a lookup: a path leads to the known file, to another file, or to no file. With
 * UNKNOWN, the lookup has failed for a reason that says nothing about the file. */
enum comparison { SAME, OTHER, UNREACHABLE, UNKNOWN };

static const char unmounted[] = "its data folder was unmounted while the node ran";

/* Returns 0 or errno. The name "" means fd itself. Unlike stat(), it does not ask for the file's
 * times: since Linux 6.13, that makes the next write change the inode. */
static int identify(int fd, const char *name, struct identity *identity)
{
    struct statx status;
    if (statx(fd, name, AT_EMPTY_PATH, STATX_INO, &status) != 0) {
        return errno;
    }

    *identity =
        (struct identity){makedev(status.stx_dev_major, status.stx_dev_minor), status.stx_ino};
    return 0;
}

static enum comparison compare(int fd, const char *name, const struct identity *known)
{
    struct identity found = {0};
    switch (identify(fd, name, &found)) {
    case 0:
        return found.device == known->device && found.inode == known->inode ? SAME : OTHER;
    case ENOENT:
    case ENOTDIR:
    case EIO:
    case ESTALE:
    case ENOTCONN:
        return UNREACHABLE;
    default: /* For example, the program has given up its privileges. */
        return UNKNOWN;
    }
}

/* Follows ".." to the top, and compares that with "/". After a lazy unmount they differ. */
static enum comparison compare_top_with_root(int fd)
{
    char path[PATH_MAX] = "..";
    struct identity top = {0};
    for (size_t end = 2; end + sizeof "/.." <= sizeof path; end += 3) {
        if (identify(fd, path, &top) != 0) {
            return UNKNOWN;
        }

        memcpy(path + end, "/..", sizeof "/..");
        if (compare(fd, path, &top) == SAME) { /* Only the top is its own parent. */
            return compare(AT_FDCWD, "/", &top);
        }
    }

    return UNKNOWN;
}

enum raft_error raft_folder_open(const char *path, struct raft_folder **folder)
{
    struct raft_folder *self = raft_calloc(1, sizeof *self);
    *folder = self;
    int failed = pthread_mutex_init(&self->mutex, nullptr);
    ASSERT(failed == 0);

    (void)snprintf(self->path, sizeof self->path, "%s", path);
    self->base_fd = path[0] == '/' ? AT_FDCWD : open(".", O_PATH | O_CLOEXEC);
    self->fd = self->base_fd == -1 ? -1 : open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int code = self->fd < 0 ? errno : identify(self->fd, "data.mdb", &self->data);
    if (code != 0) {
        raft_folder_close(folder);
        return raft_error_of_errno(code);
    }

    self->had_root = compare_top_with_root(self->fd) == SAME;
    return RAFT_OK;
}

void raft_folder_close(struct raft_folder **folder)
{
    if (*folder != nullptr) {
        raft_file_close(&(*folder)->fd);
        raft_file_close(&(*folder)->base_fd); /* AT_FDCWD is negative */
        int failed = pthread_mutex_destroy(&(*folder)->mutex);
        ASSERT(failed == 0);
    }

    free(*folder);
    *folder = nullptr;
}

void raft_folder_add_journal(struct raft_folder *folder, int fd)
{
    folder->has_journal = identify(fd, "", &folder->journal) == 0;
}

int raft_folder_open_lock(const struct raft_folder *folder)
{
    return folder != nullptr ? openat(folder->fd, "owner.lock", O_RDWR | O_CLOEXEC | O_NOFOLLOW)
                             : -1;
}

void raft_folder_follow_parent(struct raft_folder *folder)
{
    char real[PATH_MAX]; /* The path may end in a link. */
    if (realpath(folder->path, real) != nullptr) {
        (void)snprintf(folder->path_via_parent, sizeof folder->path_via_parent, "..%.*s",
                       NAME_MAX + 1, strrchr(real, '/'));
    }
}

static const char *keep_first_fault(struct raft_folder *folder, const char *fault)
{
    const char *none = nullptr;
    (void)atomic_compare_exchange_strong(&folder->fault, &none, fault);
    return folder->fault;
}

const char *raft_folder_fault(const struct raft_folder *folder)
{
    return folder != nullptr ? folder->fault : nullptr;
}

static bool is_gone(int fd, const char *name, const struct identity *file)
{
    enum comparison comparison = compare(fd, name, file);
    return comparison != SAME && comparison != UNKNOWN;
}

static bool is_unmounted(const struct raft_folder *folder)
{
    return folder->had_root && compare_top_with_root(folder->fd) == OTHER;
}

/* Looks for a file as the next start would. Returns why it is not there; nullptr = it is. */
static const char *check_file(const struct raft_folder *folder, const char *name,
                              const struct identity *file, const char *deleted_text)
{
    char path[PATH_MAX + NAME_MAX];
    bool is_via_parent = folder->path_via_parent[0] != '\0';
    (void)snprintf(path, sizeof path, "%s/%s",
                   is_via_parent ? folder->path_via_parent : folder->path, name);

    enum comparison comparison = compare(is_via_parent ? folder->fd : folder->base_fd, path, file);
    if (comparison == SAME) {
        return nullptr;
    }

    if (is_gone(folder->fd, name, file)) { /* also from the open folder, wherever that is */
        return deleted_text;
    }

    /* A lookup that tells nothing is no proof of a fault. */
    if (comparison == UNKNOWN) {
        return nullptr;
    }

    return is_unmounted(folder) ? unmounted
                                : "its data folder was moved away, or hidden by a mount";
}

const char *raft_folder_check_files(struct raft_folder *folder)
{
    if (folder == nullptr) {
        return nullptr;
    }

    raft_lock(&folder->mutex);
    const char *fault = check_file(folder, "data.mdb", &folder->data,
                                   "its data folder or data.mdb in it was deleted or replaced");
    raft_unlock(&folder->mutex);

    if (fault == nullptr && folder->has_journal) {
        fault = check_file(folder, "journal", &folder->journal,
                           "its data folder or the journal in it was deleted or replaced");
    }

    return fault != nullptr ? keep_first_fault(folder, fault) : raft_folder_fault(folder);
}

bool raft_folder_replace_data(struct raft_folder *folder, int directory_fd, const char *name)
{
    struct identity data;
    if (folder == nullptr) {
        return renameat(directory_fd, name, directory_fd, "data.mdb") == 0;
    }

    if (raft_folder_check_files(folder) != nullptr || identify(directory_fd, name, &data) != 0) {
        return false;
    }

    /* Under the mutex, no check sees the new file while it still expects the old one. */
    raft_lock(&folder->mutex);
    bool is_renamed = renameat(directory_fd, name, directory_fd, "data.mdb") == 0;
    if (is_renamed) {
        folder->data = data;
    }
    raft_unlock(&folder->mutex);

    return is_renamed;
}

const char *raft_folder_check(struct raft_folder *folder)
{
    if (folder == nullptr || raft_folder_check_files(folder) != nullptr) {
        return raft_folder_fault(folder);
    }

    return is_unmounted(folder) ? keep_first_fault(folder, unmounted) : nullptr;
}
