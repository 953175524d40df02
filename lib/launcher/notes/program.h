/* SPDX-License-Identifier: MIT
 *
 * The small notes (shm/notes.h) about a user's program. They outlast its processes, and a missing
 * one reads as zeros. A failed write is ignored, because the node works without them.
 */
#ifndef RAFT_NOTES_PROGRAM_H
#define RAFT_NOTES_PROGRAM_H

#include <limits.h>

#include "live/coverage.h"
#include "shm/shm.h"

/* What the cluster's clock does not control in a stdio node or a socket server. */
struct raft_note_clock {
    bool is_off;         /* the program was started without that clock */
    char real_timer[64]; /* a kind of timer that it uses and that keeps its speed; "" = none */
};
void raft_note_clock_write(const struct raft_shm *shm, uint32_t slot,
                           const struct raft_note_clock *note);
struct raft_note_clock raft_note_clock_read(const struct raft_shm *shm, uint32_t slot);

/* What the present or last process of a node was started with. */
struct raft_note_command {
    char program[PATH_MAX]; /* without symbolic links; "" = unknown */
    char arguments[1024];   /* the node's own */
    char once[512];         /* those of them that apply to this start only */
};
void raft_note_command_write(const struct raft_shm *shm, uint32_t slot,
                             const struct raft_note_command *note);
struct raft_note_command raft_note_command_read(const struct raft_shm *shm, uint32_t slot);

/* The last term in which a stdio node has asked for votes. */
void raft_note_campaign_write(const struct raft_shm *shm, uint32_t slot, raft_term term);
raft_term raft_note_campaign_read(const struct raft_shm *shm, uint32_t slot);

/* The last index that a stdio node has reported as applied. */
void raft_note_progress_write(const struct raft_shm *shm, uint32_t slot, int64_t index);
int64_t raft_note_progress_read(const struct raft_shm *shm, uint32_t slot);

/* The first command that any stdio node has applied at an index. */
struct raft_note_applied {
    int64_t index;
    int64_t digest;
    raft_id node;
    bool is_uncompared;
    char line[320]; /* the message that reports it */
};
void raft_note_applied_write(const struct raft_shm *shm, const struct raft_note_applied *note);
/* Returns false if there is none. Indexes share their places, so a later one may have replaced it.
 */
[[nodiscard]] bool raft_note_applied_read(const struct raft_shm *shm, int64_t index,
                                          struct raft_note_applied *note);

/* The first state that any socket server has shown at an applied index. */
struct raft_note_state {
    int64_t index;
    int64_t hash; /* of the whole digest */
    raft_id node;
    uint64_t life;    /* tells the processes of a server apart */
    char digest[320]; /* as the server shows it */
};
void raft_note_state_write(const struct raft_shm *shm, const struct raft_note_state *note);
/* As raft_note_applied_read(). */
[[nodiscard]] bool raft_note_state_read(const struct raft_shm *shm, int64_t index,
                                        struct raft_note_state *note);

/* How often a stdio node was in each rare situation, at least. */
struct raft_note_coverage {
    uint64_t counts[RAFT_SITUATION_COUNT];
};
void raft_note_coverage_write(const struct raft_shm *shm, uint32_t slot,
                              const struct raft_note_coverage *note);
struct raft_note_coverage raft_note_coverage_read(const struct raft_shm *shm, uint32_t slot);

#endif
