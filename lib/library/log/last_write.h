/* SPDX-License-Identifier: MIT
 *
 * The file last_write describes the newest durable write of a log. It is written after that write,
 * and before the write is acknowledged. If data.mdb or the journal has less, writes are lost.
 *
 * The file is not synced with each write. It is exact after the process was killed, and may be
 * older after a power failure. It never describes more than was durable.
 * The file itself may be replaced by an older copy. Its timestamps show that: a real write sets
 * mtime and ctime to the same value, which is also in the record. No copying tool can set both.
 */
#ifndef RAFT_LOG_LAST_WRITE_H
#define RAFT_LOG_LAST_WRITE_H

#include "log/frame.h"

/* The largest allowed difference between the time in the record and the file's mtime. */
#define RAFT_LAST_WRITE_NS_MAX UINT64_C(1000000000)

/* The content of the file. Versions of raftctl that do not know it ignore it. */
struct raft_last_write_record {
    uint64_t hash;                 /* over the rest */
    uint64_t boot;                 /* a hash of the kernel's boot id */
    uint64_t time;                 /* of this record, in nanoseconds since 1970 */
    uint64_t files;                /* a hash of the identities of the store's files (origin.h) */
    uint64_t transaction;          /* data.mdb has at least this one */
    uint64_t is_closed;            /* the log was closed after the write */
    uint64_t salt;                 /* of the journal; 0 = no frame was written */
    uint64_t seq;                  /* of the newest frame */
    struct raft_log_frame_end end; /* the state after that frame */
};

static_assert(sizeof(struct raft_last_write_record) == 96, "no padding");

/* What the file had when the store was opened. All is 0 if it was missing or damaged. */
struct raft_last_write_found {
    struct raft_last_write_record record;
    bool is_same_boot;   /* the machine has not restarted since */
    bool is_overwritten; /* its mtime is later than the record */
    bool is_touched;     /* its ctime is not its mtime; chown and chmod do that too */
};

void raft_last_write_read(const char *directory, struct raft_last_write_found *found);

struct raft_last_write {
    int directory_fd; /* borrowed */
    int fd;           /* -1 = none: the log works without it, and each write tries to make it */
    struct raft_last_write_record record;
};

void raft_last_write_open(struct raft_last_write *file, int directory_fd);

/* Notes a durable transaction of the store. */
void raft_last_write_note_transaction(struct raft_last_write *file, uint64_t files,
                                      uint64_t transaction);

/* Notes a durable frame. For the first frame of a journal the file is synced: after a power
 * failure, nothing else would show that an empty journal once had a frame. */
enum raft_error raft_last_write_note_frame(struct raft_last_write *file, uint64_t salt,
                                           uint64_t seq, const struct raft_log_summary *summary);

/* Makes the file and its name durable. */
enum raft_error raft_last_write_sync(const struct raft_last_write *file);

/* Notes that the log is closed, and closes the file. */
void raft_last_write_close(struct raft_last_write *file);

/* Makes this process count so many simulated power cuts as boots of the machine. */
void raft_last_write_add_boots(uint64_t count);

#endif
