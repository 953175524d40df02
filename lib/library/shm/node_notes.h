/* SPDX-License-Identifier: MIT
 *
 * The notes (notes.h) that a node with our own Raft writes. A note that is a sentence reads as ""
 * if there is none. Failed writes are ignored, because each reader has a general sentence to show.
 */
#ifndef RAFT_SHM_NODE_NOTES_H
#define RAFT_SHM_NODE_NOTES_H

#include "shm/cause.h"

struct raft_shm_sentence {
    char text[RAFT_SHM_CAUSE_TEXT];
};

/* What the node waits for, and what the user can do. */
void raft_shm_advice_write(const struct raft_shm *shm, uint32_t slot, const char *text);
struct raft_shm_sentence raft_shm_advice_read(const struct raft_shm *shm, uint32_t slot);

/* Why the node has no space, if its disk is not the cause. */
void raft_shm_space_write(const struct raft_shm *shm, uint32_t slot, const char *text);
struct raft_shm_sentence raft_shm_space_read(const struct raft_shm *shm, uint32_t slot);

/* What endangers the data of a node that works normally. Writing "" withdraws the warning. */
enum raft_shm_warning {
    RAFT_SHM_UNVERIFIED,     /* its app may not have restored all of a snapshot */
    RAFT_SHM_SNAPSHOT_FAILS, /* its last snapshot has failed */
    RAFT_SHM_WARNINGS
};
void raft_shm_warning_write(const struct raft_shm *shm, uint32_t slot, enum raft_shm_warning what,
                            const char *text);
struct raft_shm_sentence raft_shm_warning_read(const struct raft_shm *shm, uint32_t slot,
                                               enum raft_shm_warning what);

/* Why a node has ended itself. */
enum raft_shm_contradiction {
    RAFT_SHM_CONTRADICTED_COMMIT, /* its leader lacked a committed entry */
    RAFT_SHM_CONTRADICTED_TERM,   /* its term had two leaders */
    RAFT_SHM_CONTRADICTED_STATE,  /* its app did not restore a snapshot; the first note stays */
    RAFT_SHM_CONTRADICTIONS
};
void raft_shm_contradiction_write(const struct raft_shm *shm, enum raft_shm_contradiction what,
                                  const char *text);
struct raft_shm_sentence raft_shm_contradiction_read(const struct raft_shm *shm,
                                                     enum raft_shm_contradiction what);

/* Whether the app of an embedded node has a digest callback. */
enum raft_shm_digest {
    RAFT_SHM_DIGEST_UNKNOWN, /* The library of version 0.9 does not tell. */
    RAFT_SHM_DIGEST_ABSENT,
    RAFT_SHM_DIGEST_PRESENT
};
void raft_shm_digest_write(const struct raft_shm *shm, uint32_t slot, bool has_digest);
enum raft_shm_digest raft_shm_digest_read(const struct raft_shm *shm, uint32_t slot);

#endif
