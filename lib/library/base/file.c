/* SPDX-License-Identifier: MIT */
/* Reads small files and folders, creates folders, compares and closes files, and replaces files
 * atomically. */
#include "base/file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

size_t raft_file_read(const char *path, char *text, size_t bytes)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t got = fd < 0 ? -1 : read(fd, text, bytes - 1);
    size_t length = got > 0 ? (size_t)got : 0;
    raft_file_close(&fd);

    text[length] = '\0';
    return length;
}

bool raft_file_is_same(const char *one, const char *other)
{
    struct stat first;
    struct stat second;
    return stat(one, &first) == 0 && stat(other, &second) == 0 && first.st_dev == second.st_dev &&
           first.st_ino == second.st_ino;
}

bool raft_file_make_folder(const char *path, struct raft_file_making *making)
{
    char *part = making->failed;
    const char *end = path;
    do {
        end = strchrnul(end + strspn(end, "/"), '/');
        if (snprintf(part, PATH_MAX, "%.*s", (int)(end - path), path) >= PATH_MAX) {
            errno = ENAMETOOLONG;
            return false;
        }

        /* For a folder that exists, some file systems report another error than EEXIST. */
        int cause = mkdir(part, making->mode) != 0 ? errno : 0;
        if (cause != 0 && access(part, F_OK) != 0) {
            errno = cause;
            return false;
        }

        if (cause == 0 && *end != '\0' && making->adjust_parent != nullptr) {
            making->adjust_parent(part);
        }
    } while (*end != '\0');
    return true;
}

void raft_file_make_parents(const char *path, mode_t mode)
{
    char copy[PATH_MAX];
    (void)snprintf(copy, sizeof copy, "%s", path);
    (void)raft_file_make_folder(dirname(copy), &(struct raft_file_making){.mode = mode});
}

void raft_file_close(int *fd)
{
    int reason = errno;
    if (*fd >= 0) {
        (void)close(*fd);
    }
    *fd = -1;
    errno = reason;
}

const char *raft_file_next(DIR **folder)
{
    const struct dirent *entry = *folder != nullptr ? readdir(*folder) : nullptr;
    if (entry == nullptr && *folder != nullptr) {
        (void)closedir(*folder); /* It was only read. */
        *folder = nullptr;
    }
    return entry != nullptr ? entry->d_name : nullptr;
}

/* Writes all bytes, syncs them if asked, and closes the descriptor, which may be -1. */
static bool write_and_close(int fd, struct raft_span content, bool syncs)
{
    if (fd < 0) {
        return false;
    }

    ssize_t written = 0;
    for (size_t done = 0; written >= 0 && done < content.bytes; done += (size_t)written) {
        written = write(fd, (const char *)content.data + done, content.bytes - done);
    }

    bool has_failed = written < 0 || (syncs && fsync(fd) != 0);
    int reason = has_failed ? errno : 0;

    /* Reports the first error: close() can fail too, and changes errno. */
    if (close(fd) != 0 && reason == 0) {
        reason = errno;
    }
    errno = reason;
    return reason == 0;
}

bool raft_file_replace(const char *path, struct raft_span content, unsigned flags)
{
    char temporary[PATH_MAX + 8];
    bool is_durable = (flags & RAFT_FILE_DURABLE) != 0;
    bool is_secret = (flags & RAFT_FILE_SECRET) != 0;
    (void)snprintf(temporary, sizeof temporary, "%s.new", path);

    if (is_secret) {
        (void)unlink(temporary); /* A file left by a crash may have another mode. */
    }

    int fd = open(temporary, O_WRONLY | O_CREAT | O_CLOEXEC | (is_secret ? O_EXCL : O_TRUNC),
                  is_secret ? 0600 : 0666);

    if (!write_and_close(fd, content, is_durable) || rename(temporary, path) != 0) {
        int reason = errno;
        (void)unlink(temporary); /* It may not be there. */
        errno = reason;
        return false;
    }

    /* Syncs the folder, so that the rename is durable. */
    return !is_durable ||
           write_and_close(open(dirname(temporary), O_RDONLY | O_DIRECTORY | O_CLOEXEC),
                           (struct raft_span){0}, true);
}
