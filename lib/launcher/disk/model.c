/* SPDX-License-Identifier: MIT
 *
 * Writes and deletes undo records (model.h) for the effects of a node's system calls (calls.h).
 */
#include "disk/model.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>

#include "disk/calls.h"
#include "disk/record.h"
#include "disk/system.h"

enum { PAGE = RAFT_DISK_PAGE };

static const struct raft_disk_head empty_head = {.least_bytes = LONG_MAX, .first_page = LONG_MAX};

static char *add_inode(char *to, const char *letter, const struct statx *file)
{
    return add_text(add_number(add_text(to, letter), file->stx_ino), "-");
}

void raft_disk_name(const struct raft_disk *disk, const char *letter, const struct statx *file,
                    char path[RAFT_DISK_PATH])
{
    char *end = add_text(add_text(path, disk->undo), "/");
    add_number(add_inode(end, letter, file), file->stx_btime.tv_nsec);
}

/* -- records ----------------------------------------------------------------------------------- */

static long open_record(const struct raft_disk *disk, const struct statx *about, int flags)
{
    char path[RAFT_DISK_PATH];
    raft_disk_name(disk, RAFT_DISK_RECORD, about, path);
    return CALL(openat, disk->undo_at, path, O_RDWR | O_NOFOLLOW | flags, 0600);
}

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
    long record = open_record(disk, about, O_TRUNC);
    if (record < 0) {
        return delete_record(disk, about);
    }

    CALL(close, record);
    return true;
}

bool raft_disk_note_gap(const struct raft_disk *disk, const struct statx *file,
                        enum raft_disk_gap gap)
{
    struct raft_disk_head head = empty_head;
    head.gap = gap;

    long record = open_record(disk, file, O_CREAT | O_TRUNC);
    bool is_noted = CALL(pwrite64, record, &head, sizeof head, 0) == sizeof head;
    CALL(close, record);
    return is_noted || delete_record(disk, file);
}

/* Copies the pages [first, end) of the file into the record, unless it has them. */
static bool save_pages(const char *path, long record, long first, long end, long least)
{
    long data = CALL(openat, AT_FDCWD, path, O_RDONLY);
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
static bool save_former(const struct raft_disk *disk, const struct raft_disk_effect *write)
{
    struct raft_disk_head head = empty_head;
    long record = open_record(disk, &write->about, O_CREAT);
    bool is_saved = CALL(pread64, record, &head, sizeof head, 0) >= 0;
    head.least_bytes = MIN(head.least_bytes, (long)write->about.stx_size);

    /* Bytes above the least size need no copy, because the record's size tells that they are
     * unsynced. */
    long end = MIN(write->end, head.least_bytes);
    if (is_saved && write->from < end) {
        long first_page = write->from / PAGE;
        long end_page = (end - 1) / PAGE + 1;
        head.first_page = MIN(head.first_page, first_page);
        head.end_page = MAX(head.end_page, end_page);
        is_saved = save_pages(write->path, record, first_page, end_page, head.least_bytes);
    }

    is_saved = is_saved && CALL(pwrite64, record, &head, sizeof head, 0) == sizeof head;
    CALL(close, record);
    return is_saved;
}

/* Removes the pages with the bytes [from, end) from a record. */
static bool drop_pages(long record, const struct raft_disk_head *head, long from, long end)
{
    for (long page = MAX(from / PAGE, head->first_page); page < head->end_page && page * PAGE < end;
         page++) {
        long at = raft_disk_slot_offset(page) + PAGE;
        char is_saved = false;
        if (CALL(pread64, record, &is_saved, 1, at) < 0 ||
            (is_saved && CALL(pwrite64, record, &(char){false}, 1, at) != 1)) {
            return false;
        }
    }
    return true;
}

/* File systems store the whole size with any range. So all that was appended is kept too. */
static bool sync_range(const struct raft_disk *disk, const struct raft_disk_effect *sync)
{
    struct raft_disk_head head = empty_head;
    long size = (long)sync->about.stx_size;

    long record = open_record(disk, &sync->about, 0);
    long bytes = CALL(pread64, record, &head, sizeof head, 0);
    long least = MIN(head.least_bytes, size);
    bool is_done = bytes >= 0 && drop_pages(record, &head, sync->from, sync->end);

    if (is_done && bytes > 0 && MAX(size, sync->end) > least) {
        head.least_bytes = LONG_MAX;
        is_done = drop_pages(record, &head, least, LONG_MAX) &&
                  CALL(pwrite64, record, &head, sizeof head, 0) == sizeof head;
    }

    CALL(close, record);
    return is_done || delete_record(disk, &sync->about);
}

/* -- synchronous writes ------------------------------------------------------------------------ */

static bool add_writer(struct raft_disk_writers *writers, const struct raft_disk_effect *write)
{
    if (writers->count == RAFT_DISK_WRITERS) {
        return false;
    }

    writers->list[writers->count].thread = write->thread;
    writers->list[writers->count++].inode = write->about.stx_ino;
    return true;
}

static bool has_writer(const struct raft_disk_writers *writers, const struct statx *about)
{
    for (int i = 0; writers != NULL && i < writers->count; i++) {
        if (writers->list[i].inode == about->stx_ino) {
            return true;
        }
    }
    return false;
}

void raft_disk_leave(const struct raft_disk *disk, long thread)
{
    struct raft_disk_writers *writers = disk->writers;
    for (int i = 0; i < writers->count; i++) {
        if (writers->list[i].thread == thread) {
            writers->list[i] = writers->list[--writers->count];
            return;
        }
    }
}

static bool enter_synced_write(const struct raft_disk *disk, const struct raft_disk_effect *write)
{
    /* Another write may move the descriptor's position first, and then the range is not known. */
    bool has_range = !has_writer(disk->writers, &write->about);
    if (disk->writers != NULL && !add_writer(disk->writers, write)) {
        return false;
    }

    return has_range ? sync_range(disk, write) : empty_record(disk, &write->about);
}

/* -- effects ----------------------------------------------------------------------------------- */

static bool is_watched(const struct raft_disk_effect *effect)
{
    return effect->is_inside && (effect->about.stx_nlink > 0 || effect->is_new_unnamed);
}

static bool enter_write(const struct raft_disk *disk, const struct raft_disk_effect *write)
{
    if (!is_watched(write)) { /* The file may have another name inside the folder. */
        return delete_record(disk, &write->about);
    }

    if (write->kind == RAFT_DISK_SHIFTS) {
        return raft_disk_note_gap(disk, &write->about, RAFT_DISK_GAP_SHIFTED);
    }

    if (has_writer(disk->writers, &write->about)) {
        return raft_disk_note_gap(disk, &write->about, RAFT_DISK_GAP_THREADS);
    }

    /* If the former content cannot be saved, the write is kept, and the cut names the file as not
     * checked. */
    return save_former(disk, write) ||
           raft_disk_note_gap(disk, &write->about, RAFT_DISK_GAP_FAILED);
}

static bool enter_effect(const struct raft_disk *disk, const struct raft_disk_effect *effect,
                         void *unused)
{
    char name[RAFT_DISK_PATH];
    (void)unused;
    switch (effect->kind) {
    case RAFT_DISK_WRITES:
    case RAFT_DISK_SHIFTS:
        return enter_write(disk, effect);
    case RAFT_DISK_WRITES_SYNCED:
        return enter_synced_write(disk, effect);
    case RAFT_DISK_SYNCS_RANGE:
        return sync_range(disk, effect);
    case RAFT_DISK_SYNCS_FILE:
        return empty_record(disk, &effect->about);
    case RAFT_DISK_SYNCS_INODE:
        add_inode(name, RAFT_DISK_RECORD, &effect->about);
        return raft_disk_delete(disk, name);
    case RAFT_DISK_SYNCS_ALL:
        return raft_disk_sync(disk);
    case RAFT_DISK_IMPORTS:
        return raft_disk_note_gap(disk, &effect->about, RAFT_DISK_GAP_OUTSIDE);
    case RAFT_DISK_MAPS:
        if (is_watched(effect)) {
            raft_disk_name(disk, RAFT_DISK_MAPPED, &effect->about, name);
            CALL(mknodat, disk->undo_at, name, S_IFREG | 0600);
        }
        return true;
    case RAFT_DISK_REMOVES: /* Its inode may be used again. */
        raft_disk_name(disk, RAFT_DISK_MAPPED, &effect->about, name);
        return delete_path(disk, name) && delete_record(disk, &effect->about);
    }
    return true;
}

bool raft_disk_enter(const struct raft_disk *disk, const struct raft_disk_call *call)
{
    return raft_disk_visit_effects(disk, call, enter_effect, NULL);
}

static bool note_sync(const struct raft_disk *disk, const struct raft_disk_effect *effect,
                      void *is_sync)
{
    (void)disk;
    if (effect->is_inside && effect->kind >= RAFT_DISK_WRITES_SYNCED &&
        effect->kind <= RAFT_DISK_SYNCS_ALL) {
        *(bool *)is_sync = true;
    }
    return true;
}

bool raft_disk_is_sync(const struct raft_disk *disk, const struct raft_disk_call *call)
{
    bool is_sync = false;
    return raft_disk_visit_effects(disk, call, note_sync, &is_sync) && is_sync;
}

bool raft_disk_delete(const struct raft_disk *disk, const char *prefix)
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
            is_deleted &= after_prefix(name, prefix) == NULL || delete_path(disk, path);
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
