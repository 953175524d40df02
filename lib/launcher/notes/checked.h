/* SPDX-License-Identifier: MIT
 *
 * The note (shm/notes.h) in which the process around a user's program or server says which checks
 * it cannot make, and what it has seen that the other nodes must compare.
 */
#ifndef RAFT_NOTES_CHECKED_H
#define RAFT_NOTES_CHECKED_H

#include "live/live.h"
#include "shm/shm.h"
#include "json/json.h"

/* A server whose traffic is read extends the note with keys of its own (traffic/note.h). This one
 * has an object for each term in which the server has sent an append. */
#define RAFT_NOTE_CLAIMS "claims"

/* An empty text means that there is none. */
struct raft_note_checked {
    char unchecked[RAFT_LIVE_COUNT][512]; /* why a check cannot be made */
    char doubts[RAFT_LIVE_COUNT][512];    /* a violation that was seen, but is not proved */
    bool has_claims;                      /* only read: the traffic has shown that it led */
    /* The rest is for stdio nodes. */
    char went_back[512]; /* how its term has gone back; it outlasts a restart */
    bool has_compared;   /* an applied command was compared with that of another node */
    raft_id leader;      /* this node, if it has led */
    raft_term term;      /* the last one that it has led */
    char line[640];      /* its first append of that term */
};

/* Takes `extension`, an object with further keys, or nullptr. Returns false if the note is too long
 * or cannot be written. */
[[nodiscard]] bool raft_note_checked_write(const struct raft_shm *shm, uint32_t slot,
                                           const struct raft_note_checked *note,
                                           struct raft_json *extension);
/* Returns false, and zeros, if there is none. Unless `extension` is nullptr, it gets the note's
 * object or nullptr, for the caller to free. */
[[nodiscard]] bool raft_note_checked_read(const struct raft_shm *shm, uint32_t slot,
                                          struct raft_note_checked *note,
                                          struct raft_json **extension);

/* Clears all but the doubts, because the node's data has been replaced. */
void raft_note_checked_forget_claims(const struct raft_shm *shm, uint32_t slot);

/* Servers may run several Raft groups, and all nodes show the first one that any node has seen.
 * Proposes a group, and returns the chosen one in `chosen`. */
void raft_note_choose_group(const struct raft_shm *shm, const char *group, char *chosen,
                            size_t chosen_bytes);

#endif
