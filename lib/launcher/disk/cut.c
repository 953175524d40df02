/* SPDX-License-Identifier: MIT
 *
 * Walks through a node's folder, and seals, checks or puts back the undo record of each file.
 */
#include "disk/cut.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "disk/record.h"

enum { NAMED_MAX = 4, UNCHECKED_MAX = 2, NAME_BYTES = 72 }; /* of the files in the text of a loss */
enum { SECTOR = 512 }; /* A disk writes so many bytes completely or not at all. */

static const char blind_mark[] = "blind";

/* A file of the node. */
struct unsynced_file {
    const struct raft_disk *disk;
    const char *path;
    struct statx about;
    bool has_record;
    int record;
    struct raft_disk_head head;
};

struct disk_cut {
    struct raft_random *torn; /* nullptr = no unsynced sector stays */
    struct raft_disk_loss *loss;
    uint64_t lost; /* bytes of the present file */
    uint64_t kept; /* unsynced bytes of all files */
};

typedef bool file_visitor(struct unsynced_file *file, struct disk_cut *cut);

long raft_disk_system(long number, const long arguments[6])
{
    const long *a = arguments;
    long result = syscall(number, a[0], a[1], a[2], a[3], a[4], a[5]);
    return result < 0 ? -errno : result;
}

long raft_disk_memory_page(void)
{
    return sysconf(_SC_PAGESIZE);
}

/* The descriptor keeps the records reachable if a folder above them is renamed. */
bool raft_disk_open(struct raft_disk *disk, const char *folder)
{
    char undo[RAFT_DISK_PATH];
    *disk = (struct raft_disk){.undo = ".", .undo_at = -1};
    raft_text_format(undo, sizeof undo, "%s" RAFT_DISK_UNDO, folder);
    if (realpath(folder, disk->folder) != nullptr && (mkdir(undo, 0700) == 0 || errno == EEXIST)) {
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
static bool visit_files(const struct raft_disk *disk, file_visitor *visit, struct disk_cut *cut)
{
    char *roots[] = {(char *)disk->folder, nullptr};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, compare_names);
    if (walk == nullptr) {
        return false;
    }

    int error = 0;
    for (FTSENT *entry; (entry = fts_read(walk)) != nullptr;) {
        struct unsynced_file file = {.disk = disk, .path = entry->fts_path};
        if (entry->fts_level == 0 || statx(AT_FDCWD, file.path, AT_SYMLINK_NOFOLLOW,
                                           STATX_BASIC_STATS | STATX_BTIME, &file.about) != 0) {
            continue;
        }

        if ((file.about.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0) { /* a bind mount */
            (void)fts_set(walk, entry, FTS_SKIP); /* fails only for an invalid instruction */
        } else if (entry->fts_info == FTS_F) {
            char path[RAFT_DISK_PATH];
            raft_disk_name(disk, RAFT_DISK_RECORD, &file.about, path);
            file.record = openat(disk->undo_at, path, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
            file.has_record = file.record >= 0 && pread(file.record, &file.head, sizeof file.head,
                                                        0) == sizeof file.head;
            if (!visit(&file, cut)) {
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

static bool seal_file(struct unsynced_file *file, struct disk_cut *)
{
    return !file->has_record || write_seal(file, seal_of(file));
}

static bool unseal_file(struct unsynced_file *file, struct disk_cut *)
{
    /* If the ctime differs from the seal, the file has changed while it was not traced. Its record
     * is then out of date. */
    return !file->has_record || (file->head.seal == seal_of(file) && write_seal(file, 0)) ||
           raft_disk_note_gap(file->disk, &file->about, RAFT_DISK_GAP_UNWATCHED);
}

void raft_disk_seal(const struct raft_disk *disk)
{
    (void)visit_files(disk, seal_file, nullptr); /* A record without a seal is dropped later. */
}

bool raft_disk_unseal(const struct raft_disk *disk)
{
    return visit_files(disk, unseal_file, nullptr);
}

/* -- the cut ----------------------------------------------------------------------------------- */

static void show_name(const struct unsynced_file *file, char shown[NAME_BYTES])
{
    const char *name = file->path + strlen(file->disk->folder) + 1;
    raft_text_escape((struct raft_span){name, strlen(name)}, shown, NAME_BYTES);
}

static void add_unchecked(struct raft_disk_loss *loss, const struct unsynced_file *file,
                          const char *why)
{
    char shown[NAME_BYTES];
    show_name(file, shown);

    if (loss->unchecked_files < UNCHECKED_MAX) {
        raft_text_append(loss->unchecked, sizeof loss->unchecked, "%s%s (%s)",
                         loss->unchecked_files > 0 ? ", " : "", shown, why);
    }
    loss->unchecked_files++;
}

static void add_loss(struct raft_disk_loss *loss, const struct unsynced_file *file, uint64_t bytes)
{
    char shown[NAME_BYTES];
    show_name(file, shown);

    if (loss->files == 0) {
        raft_text_format(loss->text, sizeof loss->text,
                         "the power cut took %" PRIu64 " unsynced byte%s of %s", bytes,
                         raft_plural(bytes), shown);
    } else if (loss->files < NAMED_MAX) {
        raft_text_append(loss->text, sizeof loss->text, ", %" PRIu64 " of %s", bytes, shown);
    }

    loss->files++;
    loss->bytes += bytes;
}

/* Puts back the bytes of a page that are below `size`. Those above its least size were appended, so
 * their former content is zeros. */
static bool restore_page(const struct unsynced_file *file, int data, long page, long size,
                         struct disk_cut *cut)
{
    struct raft_disk_slot slot;
    char present[RAFT_DISK_PAGE];
    long at = page * RAFT_DISK_PAGE;
    long bytes = MIN(size - at, RAFT_DISK_PAGE);
    long old_bytes = MAX(MIN(file->head.least_bytes - at, bytes), 0);
    bool is_saved =
        pread(file->record, &slot, sizeof slot, raft_disk_slot_offset(page)) == sizeof slot &&
        slot.is_saved;

    if (bytes <= 0 || (!is_saved && old_bytes == bytes)) {
        return true;
    }

    if (pread(data, present, (size_t)bytes, at) != bytes) {
        return false;
    }

    if (!is_saved) {
        memcpy(slot.page, present, (size_t)old_bytes);
    }
    memset(slot.page + old_bytes, 0, (size_t)(bytes - old_bytes));

    uint64_t lost_before = cut->lost;
    for (long sector = 0; sector < bytes; sector += SECTOR) {
        bool stays = cut->torn != nullptr && raft_random_below(cut->torn, 2) == 0;
        for (long i = sector; i < MIN(sector + SECTOR, bytes); i++) {
            if (present[i] != slot.page[i] && stays) {
                cut->kept++;
            } else if (present[i] != slot.page[i]) {
                present[i] = slot.page[i];
                cut->lost++;
            }
        }
    }

    return cut->lost == lost_before || pwrite(data, present, (size_t)bytes, at) == bytes;
}

/* A torn file has its new size in half of the cuts. Otherwise it ends at a sector, or at `least`.
 */
static long draw_size(struct raft_random *torn, long least, long size)
{
    if (size == least || raft_random_below(torn, 2) == 0) {
        return size;
    }

    long end = least + (long)raft_random_below(torn, (uint64_t)(size - least));
    return MAX(least, end - end % SECTOR);
}

/* Works from the end of the file, so that a cut that is killed leaves no gap in a log. */
static bool restore_file(const struct unsynced_file *file, int data, struct disk_cut *cut)
{
    long least = MIN(file->head.least_bytes, (long)file->about.stx_size);
    long size =
        cut->torn != nullptr ? draw_size(cut->torn, least, (long)file->about.stx_size) : least;
    long first = file->head.first_page;
    long end = file->head.end_page;

    /* Of a torn file some appended pages stay, and their sectors may be lost too. */
    if (size > least) {
        first = MIN(first, least / RAFT_DISK_PAGE);
        end = (size - 1) / RAFT_DISK_PAGE + 1;
    }

    cut->lost = file->about.stx_size - (uint64_t)size;
    bool is_restored = cut->lost == 0 || ftruncate(data, size) == 0;
    for (long page = end - 1; is_restored && page >= first; page--) {
        is_restored = restore_page(file, data, page, size, cut);
    }

    if (is_restored && cut->lost > 0) {
        add_loss(cut->loss, file, cut->lost);
    }
    return is_restored;
}

/* Returns why the model may not have seen all changes of the file; nullptr = it has. */
static const char *find_gap(const struct unsynced_file *file)
{
    static const char *const gaps[RAFT_DISK_GAPS] = {
        [RAFT_DISK_GAP_OUTSIDE] = "written outside the folder",
        [RAFT_DISK_GAP_THREADS] = "O_SYNC in another thread",
        [RAFT_DISK_GAP_SHIFTED] = "shifted by fallocate",
        [RAFT_DISK_GAP_FAILED] = "could not be copied",
        [RAFT_DISK_GAP_UNWATCHED] = "changed while not traced"};
    char mark[RAFT_DISK_PATH];
    raft_disk_name(file->disk, RAFT_DISK_MAPPED, &file->about, mark);

    /* LMDB and SQLite use these only as shared memory, and fill them anew after a crash. */
    bool has_data =
        fnmatch("*/lock.mdb", file->path, 0) != 0 && fnmatch("*-shm", file->path, 0) != 0;
    if (has_data && faccessat(file->disk->undo_at, mark, F_OK, 0) == 0) {
        return "written by mmap";
    }

    return file->has_record && file->head.gap < RAFT_DISK_GAPS ? gaps[file->head.gap] : nullptr;
}

static bool cut_file(struct unsynced_file *file, struct disk_cut *cut)
{
    const char *gap = find_gap(file);
    bool is_done = true;

    if (file->has_record && file->about.stx_nlink != 1) { /* One may be outside the folder. */
        gap = "several hard links";
    } else if (file->has_record) {
        int data = open(file->path, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
        if (data < 0 && errno == EACCES) {
            gap = "read-only";
        } else {
            is_done = data >= 0 && restore_file(file, data, cut);
        }
        raft_file_close(&data);
    }

    if (gap != nullptr) {
        add_unchecked(cut->loss, file, gap);
    }
    return is_done;
}

bool raft_disk_cut(const struct raft_disk *disk, struct raft_random *torn,
                   struct raft_disk_loss *loss)
{
    struct disk_cut cut = {.torn = torn, .loss = loss};
    *loss = (struct raft_disk_loss){.text = "the power cut took nothing"};

    loss->is_blind = unlinkat(disk->undo_at, blind_mark, 0) == 0;
    if (loss->is_blind) {
        raft_text_append(loss->text, sizeof loss->text,
                         ", because raftctl cannot see all syncs of this node (AIO, 32-bit code, "
                         "or a process that is not dumpable)");
    } else if (!visit_files(disk, cut_file, &cut)) {
        return false;
    }

    raft_text_append_more(loss->text, sizeof loss->text, ", ",
                          loss->files - MIN(loss->files, NAMED_MAX));

    if (cut.kept > 0) {
        raft_text_append(loss->text, sizeof loss->text, "; it kept %" PRIu64 " unsynced byte%s",
                         cut.kept, raft_plural(cut.kept));
    }

    if (loss->unchecked_files > 0) {
        raft_text_append_more(loss->unchecked, sizeof loss->unchecked, ", ",
                              loss->unchecked_files - MIN(loss->unchecked_files, UNCHECKED_MAX));
        raft_text_append(loss->text, sizeof loss->text, "; not checked: %s", loss->unchecked);
    }

    /* What is in the files after the cut counts as synced. */
    return raft_disk_sync(disk) && raft_disk_delete(disk, RAFT_DISK_MAPPED);
}
