/* SPDX-License-Identifier: MIT
 *
 * The format of an undo record (model.h): a head, and a slot for each page of the file. The slots
 * of pages that were not saved are holes. Records end at `up`, so the format may change.
 */
#ifndef RAFT_DISK_RECORD_H
#define RAFT_DISK_RECORD_H

#include <stdint.h>
#include <sys/stat.h>

#include "disk/model.h"

enum { RAFT_DISK_PATH = PATH_MAX + NAME_MAX + 2 };

/* The first letter of a file in the undo folder: a record, or a mark that a file was mapped. */
#define RAFT_DISK_RECORD "R"
#define RAFT_DISK_DURING "D" /* a record of a pending sync, whose id follows */
#define RAFT_DISK_MAPPED "M"
#define RAFT_DISK_SIZE   "full" /* the whole name of the file of full.c */

/* Why a record lacks some changes since the last sync. */
enum raft_disk_gap {
    RAFT_DISK_NO_GAP,
    RAFT_DISK_GAP_OUTSIDE,
    RAFT_DISK_GAP_THREADS,
    RAFT_DISK_GAP_SHIFTED,
    RAFT_DISK_GAP_FAILED,
    RAFT_DISK_GAP_UNWATCHED,
    RAFT_DISK_GAPS
};

struct raft_disk_head {
    long least_bytes;
    long first_page; /* the saved pages are in [first_page, end_page) */
    long end_page;
    int64_t seal;      /* the file's ctime in ns when its tracer ended; 0 = none */
    unsigned long gap; /* enum raft_disk_gap */
};

struct raft_disk_slot {
    char page[RAFT_DISK_PAGE];
    char is_saved;
};

static inline long raft_disk_slot_offset(long page)
{
    return (long)sizeof(struct raft_disk_head) + page * (long)sizeof(struct raft_disk_slot);
}

/* The name has the file's inode and birth, so it survives a rename and fits no later file. */
void raft_disk_name(const struct raft_disk *disk, const char *letter, const struct statx *file,
                    char path[RAFT_DISK_PATH]);

/* Empties the record of a file, except for the reason. False: the former record remains. */
bool raft_disk_note_gap(const struct raft_disk *disk, const struct statx *file,
                        enum raft_disk_gap gap);

/* Deletes the files of the undo folder that begin with this text. False: one remains. */
bool raft_disk_delete(const struct raft_disk *disk, const char *prefix);

#endif
