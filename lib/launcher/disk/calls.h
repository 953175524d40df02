/* SPDX-License-Identifier: MIT
 *
 * Translates a system call into its effects on files. calls.c has what Linux guarantees for each
 * call, and model.c keeps the records.
 */
#ifndef RAFT_DISK_CALLS_H
#define RAFT_DISK_CALLS_H

#include <stdint.h>
#include <sys/stat.h>

#include "disk/model.h"

/* Those from WRITES_SYNCED to SYNCS_ALL wait for the disk. */
enum raft_disk_effect_kind {
    RAFT_DISK_WRITES,        /* changes the range, and perhaps the size */
    RAFT_DISK_WRITES_SYNCED, /* the same, and both are durable when the call returns */
    RAFT_DISK_SYNCS_RANGE,   /* and the size */
    RAFT_DISK_SYNCS_FILE,
    RAFT_DISK_SYNCS_INODE, /* a file of which only stx_ino is known */
    RAFT_DISK_SYNCS_ALL,   /* has no file */
    RAFT_DISK_SHIFTS,      /* moves data inside the file */
    RAFT_DISK_MAPS,        /* the file can change without a system call from here on */
    RAFT_DISK_IMPORTS,     /* names a file that was written outside the folder */
    RAFT_DISK_REMOVES      /* the last name of the file */
};

struct raft_disk_effect {
    enum raft_disk_effect_kind kind;
    long thread;
    const char *path; /* opens the file in this process */
    struct statx about;
    bool is_inside;      /* the node's folder */
    bool is_new_unnamed; /* it was opened with O_TMPFILE, so it may get a name later */
    long from;           /* the range is [from, end) */
    long end;
};

typedef bool raft_disk_visitor(const struct raft_disk *disk, const struct raft_disk_effect *effect,
                               void *context);

/* Calls `visit` for each effect. False: it has returned false, or the call may hide a sync. */
bool raft_disk_visit_effects(const struct raft_disk *disk, const struct raft_disk_call *call,
                             raft_disk_visitor *visit, void *context);

#endif
