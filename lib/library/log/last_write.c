/* SPDX-License-Identifier: MIT
 *
 * Reads and writes the file last_write, which describes the newest durable write of a log. The next
 * start compares it with the log, to notice lost writes and restored backups.
 */
#include "log/last_write.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/process.h"
#include "log/record.h"

static const char file_name[] = "last_write";
static uint64_t added_boots;

void raft_last_write_add_boots(uint64_t count)
{
    added_boots = count;
}

/* Returns a hash of the kernel's boot id. It is odd, because 0 means that the id is not known. */
static uint64_t hash_boot_id(void)
{
    char id[64];
    raft_process_read_boot(id, sizeof id);
    return id[0] == '\0' ? 0 : raft_hash_bytes(RAFT_HASH_SEED + added_boots, id, sizeof id) | 1;
}

static uint64_t to_nanoseconds(struct timespec time)
{
    return (uint64_t)time.tv_sec * 1000000000 + (uint64_t)time.tv_nsec;
}

void raft_last_write_read(const char *directory, struct raft_last_write_found *found)
{
    char path[PATH_MAX + sizeof file_name];
    struct raft_last_write_record raw;
    struct raft_last_write_record record;
    struct stat status;
    *found = (struct raft_last_write_found){.is_same_boot = false};
    (void)snprintf(path, sizeof path, "%s/%s", directory, file_name);

    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd >= 0 && read(fd, &raw, sizeof raw) == sizeof raw && fstat(fd, &status) == 0 &&
        raft_record_open((struct raft_span){&raw, sizeof raw}, &record, sizeof record) == RAFT_OK) {
        uint64_t modified = to_nanoseconds(status.st_mtim);
        found->record = record;
        found->is_same_boot = record.boot != 0 && record.boot == hash_boot_id();
        /* This holds only within one boot: after a power failure, mtime may be that of a later
         * write that was lost. */
        found->is_overwritten =
            found->is_same_boot && modified > record.time + RAFT_LAST_WRITE_NS_MAX;

        /* A real write sets mtime and ctime to the same value. A copying tool cannot do that. */
        found->is_touched = modified != to_nanoseconds(status.st_ctim);
    }

    raft_file_close(&fd);
}

/* Removes a file that cannot be written. Else the next start would trust its old content. */
static void remove_file(struct raft_last_write *file)
{
    raft_file_close(&file->fd);
    (void)unlinkat(file->directory_fd, file_name, 0); /* if there is one */
}

static void open_file(struct raft_last_write *file)
{
    file->fd =
        openat(file->directory_fd, file_name, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (file->fd < 0) {
        remove_file(file);
    }
}

void raft_last_write_open(struct raft_last_write *file, int directory_fd)
{
    *file = (struct raft_last_write){.directory_fd = directory_fd, .record.boot = hash_boot_id()};
    open_file(file);
}

/* Writes the record. Returns whether it had to create the file again, after remove_file(). */
static bool write_with_time(struct raft_last_write *file, uint64_t time)
{
    struct raft_last_write_record *record = &file->record;
    record->time = time;
    raft_record_set_hash(record, sizeof *record);

    bool was_missing = file->fd < 0;
    if (was_missing) {
        open_file(file);
    }

    if (file->fd >= 0 && pwrite(file->fd, record, sizeof *record, 0) != sizeof *record) {
        remove_file(file);
    }

    return was_missing && file->fd >= 0;
}

/* After a slow write, mtime is much later than record.time, and a reader would mistake the file for
 * a restored copy. So it is written again, with the expected end of an equally slow write. */
static void write_record(struct raft_last_write *file)
{
    uint64_t begin = raft_clock_read(CLOCK_REALTIME);
    bool is_created = write_with_time(file, begin);

    uint64_t end = raft_clock_read(CLOCK_REALTIME);
    if (end > begin + RAFT_LAST_WRITE_NS_MAX / 2) {
        is_created |= write_with_time(file, end + (end - begin));
    }

    /* After a failed sync, a second one would prove nothing. So the next write makes a new file. */
    if (is_created && raft_last_write_sync(file) != RAFT_OK) {
        remove_file(file);
    }
}

void raft_last_write_note_transaction(struct raft_last_write *file, uint64_t files,
                                      uint64_t transaction)
{
    file->record.files = files;
    file->record.transaction = transaction;
    write_record(file);
}

enum raft_error raft_last_write_note_frame(struct raft_last_write *file, uint64_t salt,
                                           uint64_t seq, const struct raft_log_summary *summary)
{
    file->record.salt = salt;
    file->record.seq = seq;
    raft_log_frame_put_end(&file->record.end, sizeof file->record.end, summary);

    write_record(file);

    bool is_first_frame = seq <= 1; /* Nothing else would show that the journal had a frame. */
    bool must_sync = is_first_frame && file->fd >= 0;
    return must_sync && fdatasync(file->fd) != 0 ? RAFT_IO : RAFT_OK;
}

enum raft_error raft_last_write_sync(const struct raft_last_write *file)
{
    bool is_fine = file->fd < 0 || (fdatasync(file->fd) == 0 && fsync(file->directory_fd) == 0);
    return is_fine ? RAFT_OK : RAFT_IO;
}

void raft_last_write_close(struct raft_last_write *file)
{
    if (file->record.transaction != 0) { /* 0: the file still describes the former process. */
        file->record.is_closed = true;
        write_record(file);
    }

    raft_file_close(&file->fd);
}
