/* SPDX-License-Identifier: MIT
 *
 * Walks through a node's folder, and seals, checks or puts back the undo record of each file.
 */
#include "disk/cut.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "disk/record.h"

enum { NAMED_MAX = 4, NAME_BYTES = 72 }; /* of the files in the text of a loss */

static const char blind_mark[] = "blind";

/* A file that has a record. */
struct unsynced_file {
    const struct raft_disk *disk;
    const char *path;
    struct statx about;
    char record_path[RAFT_DISK_PATH];
    int record;
    struct raft_disk_head head;
};

typedef bool file_visitor(struct unsynced_file *file, struct raft_disk_loss *loss);

long raft_disk_system(long number, const long arguments[6])
{
    const long *a = arguments;
    long result = syscall(number, a[0], a[1], a[2], a[3], a[4], a[5]);
    return result < 0 ? -errno : result;
}

/* The descriptor keeps the records reachable if a folder above them is renamed. */
bool raft_disk_open(struct raft_disk *disk, const char *folder)
{
    char undo[RAFT_DISK_PATH];
    *disk = (struct raft_disk){.undo = ".", .undo_at = -1};
    raft_text_format(undo, sizeof undo, "%s" RAFT_DISK_UNDO, folder);
    if (realpath(folder, disk->folder) != NULL && (mkdir(undo, 0700) == 0 || errno == EEXIST)) {
        disk->undo_at = open(undo, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    }
    return disk->undo_at >= 0;
}

void raft_disk_close(struct raft_disk *disk)
{
    raft_file_close(&disk->undo_at);
}

void raft_disk_note_blind(const struct raft_disk *disk)
{
    (void)raft_disk_sync(disk); /* A record that remains has no seal. */
    (void)mknodat(disk->undo_at, blind_mark, S_IFREG | 0600, 0); /* It is only for the text. */
}

static int compare_names(const FTSENT **a, const FTSENT **b)
{
    return strcmp((*a)->fts_name, (*b)->fts_name);
}

/* Visits the files in the order of their names, so that a seed repeats the text of a loss. */
static bool visit_files(const struct raft_disk *disk, file_visitor *visit,
                        struct raft_disk_loss *loss)
{
    char *roots[] = {(char *)disk->folder, NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, compare_names);
    if (walk == NULL) {
        return false;
    }
    int error = 0;
    for (FTSENT *entry; (entry = fts_read(walk)) != NULL;) {
        struct unsynced_file file = {.disk = disk, .path = entry->fts_path};
        if (entry->fts_level == 0 || statx(AT_FDCWD, file.path, AT_SYMLINK_NOFOLLOW,
                                           STATX_BASIC_STATS | STATX_BTIME, &file.about) != 0) {
            continue;
        }
        if ((file.about.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0) { /* a bind mount */
            (void)fts_set(walk, entry, FTS_SKIP); /* fails only for an invalid instruction */
        } else if (entry->fts_info == FTS_F) {
            raft_disk_name(disk, RAFT_DISK_RECORD, &file.about, file.record_path);
            file.record = openat(disk->undo_at, file.record_path, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
            if (file.record >= 0 &&
                pread(file.record, &file.head, sizeof file.head, 0) == sizeof file.head &&
                !visit(&file, loss)) {
                error = errno != 0 ? errno : EIO;
            }
            raft_file_close(&file.record);
        }
    }
    fts_close(walk);
    errno = error;
    return error == 0;
}

/* -- seals ------------------------------------------------------------------------------------- */

static int64_t seal_of(const struct unsynced_file *file)
{
    return file->about.stx_ctime.tv_sec * 1000000000 + file->about.stx_ctime.tv_nsec;
}

static bool write_seal(struct unsynced_file *file, int64_t seal)
{
    file->head.seal = seal;
    return pwrite(file->record, &file->head, sizeof file->head, 0) == sizeof file->head;
}

static bool seal_file(struct unsynced_file *file, struct raft_disk_loss *unused)
{
    (void)unused;
    return write_seal(file, seal_of(file));
}

static bool unseal_file(struct unsynced_file *file, struct raft_disk_loss *unused)
{
    (void)unused;
    return (file->head.seal == seal_of(file) && write_seal(file, 0)) ||
           unlinkat(file->disk->undo_at, file->record_path, 0) == 0 || errno == ENOENT;
}

void raft_disk_seal(const struct raft_disk *disk)
{
    (void)visit_files(disk, seal_file, NULL); /* A record without a seal is dropped later. */
}

bool raft_disk_unseal(const struct raft_disk *disk)
{
    return visit_files(disk, unseal_file, NULL);
}

/* -- the cut ----------------------------------------------------------------------------------- */

static void add_loss(struct raft_disk_loss *loss, const struct unsynced_file *file, uint64_t bytes)
{
    const char *name = file->path + strlen(file->disk->folder) + 1;
    char shown[NAME_BYTES];
    raft_text_escape((struct raft_span){name, strlen(name)}, shown, sizeof shown);
    if (loss->files == 0) {
        raft_text_format(loss->text, sizeof loss->text,
                         "the power cut took %" PRIu64 " unsynced byte%s of %s", bytes,
                         bytes == 1 ? "" : "s", shown);
    } else if (loss->files < NAMED_MAX) {
        raft_text_append(loss->text, sizeof loss->text, ", %" PRIu64 " of %s", bytes, shown);
    }
    loss->files++;
    loss->bytes += bytes;
}

/* Puts back the part of a page that is below `least`. Adds the changed bytes to *lost. */
static bool restore_page(int record, int data, long page, long least, uint64_t *lost)
{
    struct raft_disk_slot slot;
    char present[RAFT_DISK_PAGE];
    long at = page * RAFT_DISK_PAGE;
    long bytes = MIN(least - at, RAFT_DISK_PAGE);
    if (bytes <= 0 ||
        pread(record, &slot, sizeof slot, raft_disk_slot_offset(page)) != sizeof slot ||
        !slot.is_saved) {
        return true;
    }
    if (pread(data, present, (size_t)bytes, at) != bytes) {
        return false;
    }
    for (long i = 0; i < bytes; i++) {
        if (present[i] != slot.page[i]) {
            (*lost)++;
        }
    }
    return pwrite(data, slot.page, (size_t)bytes, at) == bytes;
}

/* Works from the end of the file, so that a cut that is killed leaves no gap in a log. */
static bool restore_file(struct unsynced_file *file, struct raft_disk_loss *loss)
{
    if (file->about.stx_nlink != 1) { /* Another name may be outside the folder. */
        return true;
    }
    int data = open(file->path, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
    if (data < 0) {
        return errno == EACCES; /* A read-only file is kept. */
    }
    long least = MIN(file->head.least_bytes, (long)file->about.stx_size);
    uint64_t lost = file->about.stx_size - (uint64_t)least;
    bool is_restored = lost == 0 || ftruncate(data, least) == 0;
    for (long page = file->head.end_page - 1; is_restored && page >= file->head.first_page;
         page--) {
        is_restored = restore_page(file->record, data, page, least, &lost);
    }
    if (is_restored && lost > 0) {
        add_loss(loss, file, lost);
    }
    raft_file_close(&data);
    return is_restored;
}

bool raft_disk_cut(const struct raft_disk *disk, struct raft_disk_loss *loss)
{
    *loss = (struct raft_disk_loss){.text = "the power cut took nothing"};
    loss->is_blind = unlinkat(disk->undo_at, blind_mark, 0) == 0;
    if (loss->is_blind) {
        raft_text_append(loss->text, sizeof loss->text,
                         ", because raftctl cannot see all syncs of this node (AIO, 32-bit code, "
                         "or a process that is not dumpable)");
    } else if (!visit_files(disk, restore_file, loss)) {
        return false;
    }
    raft_text_append_more(loss->text, sizeof loss->text, ", ",
                          loss->files - MIN(loss->files, NAMED_MAX));
    return raft_disk_sync(disk) && raft_disk_delete(disk, RAFT_DISK_KEEP);
}
