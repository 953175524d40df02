/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "power.h"

enum { NOT_RECORDED = POWER_FILES };

static struct {
    pthread_mutex_t mutex; /* a call and its record are one step */
    bool is_on;
    char directory[128];
    ino_t files[POWER_FILES];
    uint32_t files_count;
    uint64_t fail_at;
    int fail_with;
    struct power_record record;
} recorder = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static struct power_event *add_event(enum power_event_type type, uint32_t file)
{
    struct power_record *record = &recorder.record;
    record->events = raft_array_reserve(record->events, &record->room, record->count + 1,
                                        sizeof(struct power_event));
    struct power_event *event = &record->events[record->count++];
    *event = (struct power_event){.type = type, .file = file};
    return event;
}

static void add_name(uint32_t file, const char *path)
{
    const char *slash = strrchr(path, '/');
    struct power_event *event = add_event(POWER_NAME, file);
    event->data = (uint8_t *)strdup(slash == nullptr ? path : slash + 1);
    ASSERT(event->data != nullptr && strlen((char *)event->data) < POWER_NAME_BYTES);
}

/* Returns the number of an open file in the directory. */
static uint32_t find_file(int fd)
{
    struct stat about;
    char link[64];
    char path[256];
    if (!recorder.is_on || fstat(fd, &about) != 0 || !S_ISREG(about.st_mode)) {
        return NOT_RECORDED;
    }
    for (uint32_t i = 0; i < recorder.files_count; i++) {
        if (recorder.files[i] == about.st_ino) {
            return i;
        }
    }
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, path, sizeof path - 1);
    path[length > 0 ? length : 0] = '\0';
    if (strncmp(path, recorder.directory, strlen(recorder.directory)) != 0 ||
        strstr(path, "lock") != nullptr) { /* Locks mean nothing after a power cut. */
        return NOT_RECORDED;
    }
    ASSERT(recorder.files_count < POWER_FILES);
    uint32_t file = recorder.files_count++;
    recorder.files[file] = about.st_ino;
    add_name(file, path);
    return file;
}

/* Counts a call; returns whether it must fail. */
static bool count_call(void)
{
    if (++recorder.record.calls != recorder.fail_at) {
        return false;
    }
    errno = recorder.fail_with;
    return true;
}

static ssize_t write_at(int fd, const struct iovec *parts, int count, off_t offset)
{
    size_t bytes = 0;
    (void)pthread_mutex_lock(&recorder.mutex);
    uint32_t file = find_file(fd);
    ssize_t written = -1;
    if (file == NOT_RECORDED || !count_call()) {
        written = syscall(SYS_pwritev, fd, parts, (long)count, (long)offset, 0L);
    }
    if (file != NOT_RECORDED && written > 0) {
        struct power_event *event = add_event(POWER_WRITE, file);
        event->number = (uint64_t)offset;
        event->data = malloc((size_t)written);
        ASSERT(event->data != nullptr);
        for (int i = 0; i < count && bytes < (size_t)written; i++) {
            size_t rest = (size_t)written - bytes;
            size_t part = parts[i].iov_len < rest ? parts[i].iov_len : rest;
            memcpy(event->data + bytes, parts[i].iov_base, part);
            bytes += part;
        }
        event->bytes = bytes;
        event->is_synced = (fcntl(fd, F_GETFL) & O_DSYNC) != 0;
    }
    (void)pthread_mutex_unlock(&recorder.mutex);
    return written;
}

static int sync_file(int fd, long call)
{
    struct stat about;
    int result = -1;
    (void)pthread_mutex_lock(&recorder.mutex);
    bool is_directory = recorder.is_on && fstat(fd, &about) == 0 && S_ISDIR(about.st_mode);
    uint32_t file = is_directory ? 0 : find_file(fd);
    if (file == NOT_RECORDED || !count_call()) {
        result = (int)syscall(call, fd);
    }
    if (file != NOT_RECORDED && is_directory && result == 0) {
        (void)add_event(POWER_SYNC_NAMES, 0);
    } else if (file != NOT_RECORDED && !is_directory) {
        (void)add_event(result == 0 ? POWER_SYNC : POWER_SYNC_LOST, file);
    }
    (void)pthread_mutex_unlock(&recorder.mutex);
    return result;
}

/* -- the functions of the C library -------------------------------------------------------------*/

ssize_t pwrite(int fd, const void *from, size_t bytes, off_t offset)
{
    const struct iovec part = {(void *)(uintptr_t)from, bytes};
    return write_at(fd, &part, 1, offset);
}

/* LMDB writes neighbouring pages at the file's position. */
ssize_t writev(int fd, const struct iovec *parts, int count)
{
    off_t offset = lseek(fd, 0, SEEK_CUR);
    if (offset < 0) { /* a pipe or terminal */
        return syscall(SYS_writev, fd, parts, (long)count);
    }
    ssize_t written = write_at(fd, parts, count, offset);
    return written > 0 && lseek(fd, offset + written, SEEK_SET) < 0 ? -1 : written;
}

/* LMDB writes a compact copy with this function. */
ssize_t write(int fd, const void *from, size_t bytes)
{
    (void)pthread_mutex_lock(&recorder.mutex);
    bool is_recorded = find_file(fd) != NOT_RECORDED;
    (void)pthread_mutex_unlock(&recorder.mutex);
    const struct iovec part = {(void *)(uintptr_t)from, bytes};
    return is_recorded ? writev(fd, &part, 1) : syscall(SYS_write, fd, from, bytes);
}

int fdatasync(int fd)
{
    return sync_file(fd, SYS_fdatasync);
}

int fsync(int fd)
{
    return sync_file(fd, SYS_fsync);
}

int fallocate(int fd, int mode, off_t offset, off_t bytes)
{
    int result = -1;
    (void)pthread_mutex_lock(&recorder.mutex);
    uint32_t file = find_file(fd);
    if (file == NOT_RECORDED || !count_call()) {
        result = (int)syscall(SYS_fallocate, fd, (long)mode, (long)offset, (long)bytes);
    }
    if (file != NOT_RECORDED && result == 0) {
        add_event(POWER_RESIZE, file)->number = (uint64_t)(offset + bytes);
    }
    (void)pthread_mutex_unlock(&recorder.mutex);
    return result;
}

/* A new file may get the inode of one that was replaced. */
static void forget_inode(ino_t inode)
{
    for (uint32_t i = 0; i < recorder.files_count; i++) {
        if (recorder.files[i] == inode) {
            recorder.files[i] = 0;
        }
    }
}

int renameat(int from_directory, const char *from, int to_directory, const char *to)
{
    struct stat replaced;
    int result = -1;
    (void)pthread_mutex_lock(&recorder.mutex);
    int fd =
        strstr(from, "lock") != nullptr ? -1 : openat(from_directory, from, O_RDONLY | O_CLOEXEC);
    uint32_t file = find_file(fd);
    bool replaces = fstatat(to_directory, to, &replaced, 0) == 0;
    if (file == NOT_RECORDED || !count_call()) {
        result = (int)syscall(SYS_renameat2, from_directory, from, to_directory, to, 0L);
    }
    if (file != NOT_RECORDED && result == 0) {
        add_name(file, to);
    }
    if (replaces && result == 0) {
        forget_inode(replaced.st_ino);
    }
    (void)close(fd);
    (void)pthread_mutex_unlock(&recorder.mutex);
    return result;
}

int rename(const char *from, const char *to)
{
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

/* -- the record ---------------------------------------------------------------------------------*/

void power_record_begin(const char *directory, uint64_t fail_at, int fail_with)
{
    (void)pthread_mutex_lock(&recorder.mutex);
    (void)snprintf(recorder.directory, sizeof recorder.directory, "%s", directory);
    recorder.files_count = 0;
    recorder.fail_at = fail_at;
    recorder.fail_with = fail_with;
    recorder.record = (struct power_record){.count = 0};
    recorder.is_on = true;
    (void)pthread_mutex_unlock(&recorder.mutex);
}

void power_record_acknowledge(uint64_t step)
{
    (void)pthread_mutex_lock(&recorder.mutex);
    add_event(POWER_ACKNOWLEDGE, 0)->number = step;
    (void)pthread_mutex_unlock(&recorder.mutex);
}

struct power_record power_record_end(void)
{
    (void)pthread_mutex_lock(&recorder.mutex);
    recorder.is_on = false;
    struct power_record record = recorder.record;
    (void)pthread_mutex_unlock(&recorder.mutex);
    return record;
}

void power_record_free(struct power_record *record)
{
    for (size_t i = 0; i < record->count; i++) {
        free(record->events[i].data);
    }
    free(record->events);
    *record = (struct power_record){.count = 0};
}
