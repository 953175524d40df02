/* SPDX-License-Identifier: MIT
 *
 * The notes (shm/notes.h) of which a run has one each. Commands and the supervisor write them. A
 * missing one reads as zeros, and a writer without a result ignores errors.
 */
#ifndef RAFT_NOTES_RUN_H
#define RAFT_NOTES_RUN_H

#include "faults/faults.h"
#include "live/live.h"
#include "shm/shm.h"
#include "json/json.h"

/* The process that the run belongs to (supervisor/owner.h). */
struct raft_owner {
    uint32_t pid;         /* 0 = the run has no owner */
    uint64_t start_ticks; /* tells it from a later process with the same pid */
};
[[nodiscard]] bool raft_note_owner_write(const struct raft_shm *shm, struct raft_owner owner);
struct raft_owner raft_note_owner_read(const struct raft_shm *shm);

/* How many facts each check has compared without a failure during the last `chaos`. */
struct raft_note_passed {
    uint64_t counts[RAFT_LIVE_COUNT];
};
void raft_note_passed_write(const struct raft_shm *shm, const struct raft_note_passed *note);
struct raft_note_passed raft_note_passed_read(const struct raft_shm *shm);

/* The array "situations" that the last `chaos --json` printed or would have printed. It passes
 * through to the report unread. The reader returns nullptr if there is none. */
void raft_note_situations_write(const struct raft_shm *shm, const struct raft_json *list);
struct raft_json *raft_note_situations_read(const struct raft_shm *shm);

/* What view/idle_faults.h needs to find the faults during which nothing was written. */
struct raft_note_idle {
    struct raft_note_start {
        uint64_t fault;
        int64_t index; /* the last log index when it began; -1 = unknown */
    } starts[RAFT_FAULTS_MAX + 1];
    uint32_t starts_count;
    /* The newest idle faults that have ended; an id of 0 = none. */
    uint64_t disk;
    uint64_t disk_seq;
    uint64_t partition;
};
void raft_note_idle_write(const struct raft_shm *shm, const struct raft_note_idle *note);
struct raft_note_idle raft_note_idle_read(const struct raft_shm *shm);

#endif
