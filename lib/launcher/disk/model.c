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

/* The records that a cut puts back, or those of one pending sync. */
struct record_set {
    const struct raft_disk *disk;
    char prefix[24]; /* of their names */
};

static struct record_set find_pending_set(const struct raft_disk *disk, long id)
{
    struct record_set set = {.disk = disk};
    add_text(add_number(add_text(set.prefix, RAFT_DISK_DURING), (uint64_t)id), "-");
    return set;
}

static long open_record(const struct record_set *set, const struct statx *about, int flags)
{
    char path[RAFT_DISK_PATH];
    raft_disk_name(set->disk, set->prefix, about, path);
    return CALL(openat, set->disk->undo_at, path, O_RDWR | O_NOFOLLOW | flags, 0600);
}

static bool delete_path(const struct raft_disk *disk, const char *path)
{
    long error = CALL(unlinkat, disk->undo_at, path);
    return error == 0 || error == -ENOENT;
}

static bool delete_record(const struct record_set *set, const struct statx *about)
{
    char path[RAFT_DISK_PATH];
    raft_disk_name(set->disk, set->prefix, about, path);
    return delete_path(set->disk, path);
}

/* An empty record counts as none. It saves the next write the cost of a new inode. */
static bool empty_record(const struct record_set *set, const struct statx *about)
{
    long record = open_record(set, about, O_TRUNC);
    if (record < 0) {
        return delete_record(set, about);
    }

    CALL(close, record);
    return true;
}

static bool note_gap(const struct record_set *set, const struct statx *file, enum raft_disk_gap gap)
{
    struct raft_disk_head head = empty_head;
    head.gap = gap;

    long record = open_record(set, file, O_CREAT | O_TRUNC);
    bool is_noted = CALL(pwrite64, record, &head, sizeof head, 0) == sizeof head;
    CALL(close, record);
    return is_noted || delete_record(set, file);
}

bool raft_disk_note_gap(const struct raft_disk *disk, const struct statx *file,
                        enum raft_disk_gap gap)
{
    return note_gap(&(struct record_set){disk, RAFT_DISK_RECORD}, file, gap);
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
static bool save_former(const struct record_set *set, const struct raft_disk_effect *write)
{
    struct raft_disk_head head = empty_head;
    long record = open_record(set, &write->about, O_CREAT);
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
static bool sync_range(const struct record_set *set, const struct raft_disk_effect *sync)
{
    struct raft_disk_head head = empty_head;
    long size = (long)sync->about.stx_size;

    long record = open_record(set, &sync->about, 0);
    long bytes = CALL(pread64, record, &head, sizeof head, 0);
    long least = MIN(head.least_bytes, size);
    bool is_done = bytes >= 0 && drop_pages(record, &head, sync->from, sync->end);

    if (is_done && bytes > 0 && MAX(size, sync->end) > least) {
        head.least_bytes = LONG_MAX;
        is_done = drop_pages(record, &head, least, LONG_MAX) &&
                  CALL(pwrite64, record, &head, sizeof head, 0) == sizeof head;
    }

    CALL(close, record);
    return is_done || delete_record(set, &sync->about);
}

typedef bool name_visitor(const struct raft_disk *disk, const char *path, const char *rest);

/* Visits the files of the undo folder that begin with the prefix; `rest` is what follows it. False:
 * a visit has failed, or a file may have been left out. */
static bool visit_names(const struct raft_disk *disk, const char *prefix, name_visitor *visit)
{
    alignas(struct dirent64) char entries[2048] = "";
    char path[RAFT_DISK_PATH];
    char *name = add_text(add_text(path, disk->undo), "/");
    long folder = CALL(openat, disk->undo_at, path, O_RDONLY | O_DIRECTORY);
    bool is_done = true;
    long bytes;

    while ((bytes = CALL(getdents64, folder, entries, sizeof entries / 2)) > 0) {
        for (long at = 0; at < bytes;) {
            const struct dirent64 *entry = (const void *)(entries + at);
            add_text(name, entry->d_name);
            const char *rest = after_prefix(name, prefix);
            is_done &= rest == nullptr || visit(disk, path, rest);
            at += entry->d_reclen;
        }
    }

    CALL(close, folder);
    return is_done && (bytes == 0 || folder == -ENOENT);
}

static bool delete_name(const struct raft_disk *disk, const char *path, const char *)
{
    return delete_path(disk, path);
}

bool raft_disk_delete(const struct raft_disk *disk, const char *prefix)
{
    return visit_names(disk, prefix, delete_name);
}

/* Another process may end a pending sync meanwhile. In this order, keep_record() either notices
 * that its source is gone, or has finished before the second step. */
bool raft_disk_sync(const struct raft_disk *disk)
{
    bool is_deleted = raft_disk_delete(disk, RAFT_DISK_DURING);
    return raft_disk_delete(disk, RAFT_DISK_RECORD) && is_deleted;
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
    for (int i = 0; writers != nullptr && i < writers->count; i++) {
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

/* -- effects ----------------------------------------------------------------------------------- */

static bool is_watched(const struct raft_disk_effect *effect)
{
    return effect->is_inside && (effect->about.stx_nlink > 0 || effect->is_new_unnamed);
}

static bool enter_write(const struct record_set *set, const struct raft_disk_effect *write)
{
    if (!is_watched(write)) { /* The file may have another name inside the folder. */
        return delete_record(set, &write->about);
    }

    if (write->kind == RAFT_DISK_SHIFTS) {
        return note_gap(set, &write->about, RAFT_DISK_GAP_SHIFTED);
    }

    if (has_writer(set->disk->writers, &write->about)) {
        return note_gap(set, &write->about, RAFT_DISK_GAP_THREADS);
    }

    /* If the former content cannot be saved, the write is kept, and the cut names the file as not
     * checked. */
    return save_former(set, write) || note_gap(set, &write->about, RAFT_DISK_GAP_FAILED);
}

static bool change_records(const struct record_set *set, const struct raft_disk_effect *effect)
{
    char name[RAFT_DISK_PATH];
    switch (effect->kind) {
    case RAFT_DISK_WRITES:
    case RAFT_DISK_SHIFTS:
        return enter_write(set, effect);
    case RAFT_DISK_WRITES_SYNCED:
        /* Another write may move the descriptor's position first, and then the range is unknown. */
        if (has_writer(set->disk->writers, &effect->about)) {
            return empty_record(set, &effect->about);
        }
        return sync_range(set, effect);
    case RAFT_DISK_SYNCS_RANGE:
        return sync_range(set, effect);
    case RAFT_DISK_SYNCS_FILE:
        return empty_record(set, &effect->about);
    case RAFT_DISK_SYNCS_INODE:
        add_inode(name, set->prefix, &effect->about);
        return raft_disk_delete(set->disk, name);
    case RAFT_DISK_SYNCS_ALL:
        return raft_disk_delete(set->disk, set->prefix);
    case RAFT_DISK_IMPORTS:
        return note_gap(set, &effect->about, RAFT_DISK_GAP_OUTSIDE);
    case RAFT_DISK_REMOVES: /* Its inode may be used again. */
        return delete_record(set, &effect->about);
    case RAFT_DISK_MAPS:
        break;
    }
    return true;
}

/* Keeps track of the mapped files and of the synchronous writes. */
static bool change_marks(const struct raft_disk *disk, const struct raft_disk_effect *effect)
{
    char name[RAFT_DISK_PATH];
    raft_disk_name(disk, RAFT_DISK_MAPPED, &effect->about, name);

    if (effect->kind == RAFT_DISK_MAPS && is_watched(effect)) {
        CALL(mknodat, disk->undo_at, name, S_IFREG | 0600);
    }
    if (effect->kind == RAFT_DISK_REMOVES) {
        return delete_path(disk, name);
    }
    if (effect->kind == RAFT_DISK_WRITES_SYNCED && disk->writers != nullptr) {
        return add_writer(disk->writers, effect);
    }
    return true;
}

/* `older` points to the number of pending syncs that began before this call. */
static bool enter_effect(const struct raft_disk *disk, const struct raft_disk_effect *effect,
                         void *older)
{
    bool is_done = change_records(&(struct record_set){disk, RAFT_DISK_RECORD}, effect);
    for (int i = 0; is_done && i < *(int *)older; i++) {
        const struct record_set set = find_pending_set(disk, disk->pending->ids[i]);
        is_done = change_records(&set, effect);
    }
    return is_done && change_marks(disk, effect);
}

static int count_pending(const struct raft_disk *disk)
{
    return disk->pending != nullptr ? disk->pending->count : 0;
}

bool raft_disk_enter(const struct raft_disk *disk, const struct raft_disk_call *call)
{
    int older = count_pending(disk);
    return raft_disk_visit_effects(disk, call, enter_effect, &older);
}

static bool note_kind(const struct raft_disk *, const struct raft_disk_effect *effect, void *kinds)
{
    if (effect->is_inside) {
        *(unsigned *)kinds |= 1U << effect->kind;
    }
    return true;
}

/* Returns whether the call has an effect in the folder whose kind is in [first, SYNCS_ALL]. */
static bool has_sync(const struct raft_disk *disk, const struct raft_disk_call *call,
                     enum raft_disk_effect_kind first)
{
    unsigned kinds = 0;
    unsigned syncs = (2U << RAFT_DISK_SYNCS_ALL) - (1U << first);
    return raft_disk_visit_effects(disk, call, note_kind, &kinds) && (kinds & syncs) != 0;
}

bool raft_disk_is_sync(const struct raft_disk *disk, const struct raft_disk_call *call)
{
    return has_sync(disk, call, RAFT_DISK_WRITES_SYNCED);
}

/* -- pending syncs ----------------------------------------------------------------------------- */

void raft_disk_begin_wait(const struct raft_disk *disk, const struct raft_disk_call *call, long id)
{
    struct raft_disk_pending *pending = disk->pending;
    if (pending->count == RAFT_DISK_PENDING || !has_sync(disk, call, RAFT_DISK_SYNCS_RANGE)) {
        return;
    }

    /* A sync that was killed may have left records under this id. */
    if (raft_disk_delete(disk, find_pending_set(disk, id).prefix)) {
        pending->ids[pending->count++] = id;
    }
}

/* Takes a sync off the list, and returns its place there; -1 = it is not pending. */
static int remove_pending(const struct raft_disk *disk, long id)
{
    int place = count_pending(disk) - 1;
    while (place >= 0 && disk->pending->ids[place] != id) {
        place--;
    }
    if (place < 0) {
        return place;
    }

    disk->pending->count--;
    for (int i = place; i < disk->pending->count; i++) {
        disk->pending->ids[i] = disk->pending->ids[i + 1];
    }
    return place;
}

/* Adds to a record what a newer one of the same file has. Its own pages are older, and stay. */
static bool merge_records(long record, long newer)
{
    struct raft_disk_head head = empty_head;
    struct raft_disk_head added = empty_head;
    bool is_merged = CALL(pread64, record, &head, sizeof head, 0) >= 0 &&
                     CALL(pread64, newer, &added, sizeof added, 0) >= 0;

    for (long page = added.first_page; is_merged && page < added.end_page; page++) {
        struct raft_disk_slot slot;
        long at = raft_disk_slot_offset(page);
        char has_page = false;
        CALL(pread64, record, &has_page, 1, at + PAGE);
        if (!has_page && CALL(pread64, newer, &slot, sizeof slot, at) == sizeof slot &&
            slot.is_saved) {
            is_merged = CALL(pwrite64, record, &slot, sizeof slot, at) == sizeof slot;
        }
    }

    head.least_bytes = MIN(head.least_bytes, added.least_bytes);
    head.first_page = MIN(head.first_page, added.first_page);
    head.end_page = MAX(head.end_page, added.end_page);
    head.gap = MAX(head.gap, added.gap);
    return is_merged && CALL(pwrite64, record, &head, sizeof head, 0) == sizeof head;
}

/* Moves the record of a sync that has ended into the one that a cut puts back. */
static bool keep_record(const struct raft_disk *disk, const char *path, const char *rest)
{
    char kept[RAFT_DISK_PATH];
    add_text(add_text(add_text(kept, disk->undo), "/" RAFT_DISK_RECORD), rest);

    long newer = CALL(openat, disk->undo_at, path, O_RDONLY | O_NOFOLLOW);
    long record = CALL(openat, disk->undo_at, kept, O_RDWR | O_NOFOLLOW | O_CREAT, 0600);
    bool is_merged = merge_records(record, newer);
    CALL(close, record);
    CALL(close, newer);

    /* If the source is gone, raft_disk_sync() has been called, and its pages are out of date. */
    bool is_current = CALL(unlinkat, disk->undo_at, path) == 0;
    return (is_merged && is_current) || delete_path(disk, kept);
}

bool raft_disk_end_wait(const struct raft_disk *disk, const struct raft_disk_call *call, long id)
{
    int older = remove_pending(disk, id);
    if (older < 0) {
        return raft_disk_enter(disk, call);
    }

    return raft_disk_visit_effects(disk, call, enter_effect, &older) &&
           visit_names(disk, find_pending_set(disk, id).prefix, keep_record);
}

void raft_disk_cancel_wait(const struct raft_disk *disk, long id)
{
    if (remove_pending(disk, id) >= 0) {
        (void)raft_disk_delete(disk, find_pending_set(disk, id).prefix); /* None is used again. */
    }
}
