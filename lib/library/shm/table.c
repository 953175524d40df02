/* SPDX-License-Identifier: MIT */
/* Creates, validates and maps the file of the status table. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/disk.h"
#include "base/file.h"
#include "base/process.h"
#include "base/text.h"
#include "shm/layout.h"
#include "shm/run.h"

/* The first cluster time. It is not 0, which means never. */
#define VIRTUAL_START UINT64_C(1000000)

static struct raft_shm_header make_header(uint64_t cluster)
{
    struct raft_shm_header header;
    memset(&header, 0, sizeof header);
    header.magic = RAFT_SHM_MAGIC;
    header.abi = RAFT_SHM_ABI;
    header.header_bytes = sizeof(struct raft_shm_header);
    header.table_bytes = sizeof(struct raft_shm_table);
    header.node_bytes = sizeof(struct raft_shm_node);
    header.service_bytes = sizeof(struct raft_shm_service);
    header.cluster_bytes = sizeof(struct raft_shm_cluster);
    header.faults_bytes = sizeof(struct raft_shm_faults);
    header.event_bytes = offsetof(struct raft_shm_event, data);
    header.ring_events = RAFT_SHM_RING_EVENTS;
    header.cluster = cluster;
    header.created = raft_shm_realtime();
    raft_process_read_boot(header.boot_id, sizeof header.boot_id);
    return header;
}

static enum raft_error check_file(int fd, const char *path, char *message, size_t bytes)
{
    struct stat status;
    struct raft_shm_header header;

    if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) {
        return raft_text_fail(message, bytes, RAFT_CORRUPT, "%s is not a file", path);
    }
    if (pread(fd, &header, sizeof header, 0) != (ssize_t)sizeof header) {
        return raft_text_fail(message, bytes, RAFT_CORRUPT,
                              "the status table %s is truncated: its header is incomplete", path);
    }

    struct raft_shm_header expected = make_header(header.cluster);
    if (header.magic != expected.magic) {
        return raft_text_fail(message, bytes, RAFT_CORRUPT, "%s is not a status table", path);
    }

    if (header.abi != expected.abi) {
        return raft_text_fail(
            message, bytes, RAFT_VERSION,
            "the status table %s has version %u, but this program reads version %u", path,
            header.abi, expected.abi);
    }

    expected.created = header.created; /* so that only the sizes can differ below */
    if (memcmp(&header, &expected, offsetof(struct raft_shm_header, boot_id)) != 0) {
        return raft_text_fail(message, bytes, RAFT_CORRUPT,
                              "the status table %s has sizes that do not match version %u", path,
                              header.abi);
    }

    /* An access to a mapped page beyond the end of the file would raise SIGBUS. */
    if ((uint64_t)status.st_size < sizeof(struct raft_shm_table)) {
        return raft_text_fail(message, bytes, RAFT_CORRUPT,
                              "the status table %s is truncated: %llu of %zu bytes", path,
                              (unsigned long long)status.st_size, sizeof(struct raft_shm_table));
    }

    if (memcmp(header.boot_id, expected.boot_id, sizeof expected.boot_id) != 0) {
        return raft_text_fail(message, bytes, RAFT_FOREIGN,
                              "the status table %s is from before the last reboot", path);
    }

    return RAFT_OK;
}

/* Returns the handle for a mapped table. It owns the mapping and fd, which is -1 without a file. */
static struct raft_shm *wrap_table(struct raft_shm_table *table, int fd, bool writable)
{
    struct raft_shm *shm = raft_malloc(sizeof *shm);
    raft_shm_word *latest = raft_calloc(1, sizeof *latest);
    *shm = (struct raft_shm){.table = table, .fd = fd, .writable = writable, .latest = latest};
    raft_shm_wall_adjust(shm);
    return shm;
}

/* Maps an open file whose size was checked; nullptr: errno has the reason. */
static struct raft_shm_table *map_table(int fd, bool writable)
{
    int protection = writable ? PROT_READ | PROT_WRITE : PROT_READ;
    void *memory = mmap(nullptr, sizeof(struct raft_shm_table), protection, MAP_SHARED, fd, 0);
    if (memory == MAP_FAILED) {
        return nullptr;
    }

    /* Most rings stay empty. Read-ahead would fill all their pages with zeros. */
    (void)madvise(memory, sizeof(struct raft_shm_table), MADV_RANDOM);
    return memory;
}

enum raft_error raft_shm_open(const char *path, bool writable, struct raft_shm **shm, char *message,
                              size_t message_bytes)
{
    *shm = nullptr;

    /* /proc/PID/fd/N, the path of a removed table, is always a link. */
    int no_follow = strncmp(path, "/proc/", strlen("/proc/")) == 0 ? 0 : O_NOFOLLOW;
    int fd = open(path, (writable ? O_RDWR : O_RDONLY) | O_CLOEXEC | no_follow | O_NONBLOCK);
    if (fd < 0) {
        return raft_text_fail(message, message_bytes, raft_error_of_errno(errno),
                              "cannot open the status table %s: %s", path, strerror(errno));
    }

    enum raft_error error = check_file(fd, path, message, message_bytes);
    struct raft_shm_table *table = error == RAFT_OK ? map_table(fd, writable) : nullptr;
    if (table != nullptr) {
        *shm = wrap_table(table, fd, writable);
        return RAFT_OK;
    }

    if (error == RAFT_OK) {
        error = raft_text_fail(message, message_bytes, raft_error_of_errno(errno),
                               "cannot map the status table %s: %s", path, strerror(errno));
    }

    (void)close(fd); /* nothing was written */
    return error;
}

/* Fills a new table before other processes can map it. */
static void fill_table(struct raft_shm_table *table, uint64_t cluster)
{
    ASSERT(table != nullptr);
    table->header = make_header(cluster);

    struct raft_shm shm = {.table = table, .writable = true};
    struct raft_shm_clock clock = {.epoch = 1,
                                   .rate = UINT64_C(1) << 32, /* 1.0 in fixed point: real time */
                                   .base_real = raft_shm_boottime(),
                                   .base_virtual = VIRTUAL_START};
    raft_shm_clock_write(&shm, &clock);
    raft_shm_wall_begin(&shm);
}

/* Creates a file with a complete table; nullptr: errno has the reason, and there is no file. */
static struct raft_shm *make_file(const char *path, uint64_t cluster)
{
    struct raft_shm_table *table = nullptr;

    (void)unlink(path); /* a crashed process with the same pid may have left it */
    int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return nullptr;
    }

    /* Allocate the space now: writing to a hole of a full file system raises SIGBUS. */
    raft_disk_overwrite_in_place(fd);
    int saved_errno = posix_fallocate(fd, 0, sizeof *table);
    if (saved_errno == 0) {
        table = map_table(fd, true);
        saved_errno = errno;
    }

    if (table == nullptr) {
        (void)unlink(path); /* best effort */
        (void)close(fd);    /* the file is gone */
        errno = saved_errno;
        return nullptr;
    }

    fill_table(table, cluster);
    return wrap_table(table, fd, true);
}

/* Reuses a valid table of this cluster. Otherwise it makes a new one under a temporary name and
 * renames it, so that no reader sees an unfinished table. */
enum raft_error raft_shm_create(const char *path, uint64_t cluster, struct raft_shm **shm,
                                char *message, size_t message_bytes)
{
    char temporary[PATH_MAX];
    enum raft_error error = raft_shm_open(path, true, shm, nullptr, 0);
    if (error == RAFT_OK && *shm != nullptr && (*shm)->table->header.cluster == cluster) {
        raft_shm_wall_begin(*shm);
        raft_shm_wall_adjust(*shm);
        return RAFT_OK;
    }

    raft_shm_close(shm);

    int length = snprintf(temporary, sizeof temporary, "%s.%d", path, (int)getpid());
    if (length < 0 || (size_t)length >= sizeof temporary) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID, "the path %s is too long",
                              path);
    }

    *shm = make_file(temporary, cluster);
    if (*shm == nullptr || rename(temporary, path) != 0) {
        int saved_errno = errno;
        error =
            raft_text_fail(message, message_bytes, raft_error_of_errno(saved_errno),
                           "cannot create the status table %s: %s", path, strerror(saved_errno));
        (void)unlink(temporary); /* best effort */
        raft_shm_close(shm);
        return error;
    }

    return RAFT_OK;
}

struct raft_shm *raft_shm_private(uint64_t cluster)
{
    void *memory = mmap(nullptr, sizeof(struct raft_shm_table), PROT_READ | PROT_WRITE,
                        MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    ASSERT(memory != MAP_FAILED);
    struct raft_shm_table *table = memory;
    fill_table(table, cluster);
    return wrap_table(table, -1, true);
}

uint64_t raft_shm_run(const struct raft_shm *shm)
{
    return shm->table->header.created;
}

uint64_t raft_shm_wall_shift(const struct raft_shm *shm)
{
    return shm->shift;
}

void raft_shm_close(struct raft_shm **shm)
{
    if (*shm == nullptr) {
        return;
    }

    int failed = munmap((*shm)->table, sizeof *(*shm)->table);
    ASSERT(failed == 0);
    raft_file_close(&(*shm)->fd); /* the table need not be durable */
    free((*shm)->latest);
    free(*shm);
    *shm = nullptr;
}
