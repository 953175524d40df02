/* SPDX-License-Identifier: MIT
 *
 * Converts between the struct of a note and its JSON text in the status table (shm/notes.h). One
 * table of keys serves both directions, so that the reader and the writer cannot disagree.
 *
 * Processes of different versions share a status table. So a key never changes its name or meaning,
 * and a reader must accept a note without it.
 */
#ifndef RAFT_NOTES_NOTE_KEYS_H
#define RAFT_NOTES_NOTE_KEYS_H

#include <stddef.h>

#include "shm/notes.h"
#include "json/json.h"

enum raft_note_type {
    RAFT_NOTE_BOOL,
    RAFT_NOTE_U32,
    RAFT_NOTE_64,    /* int64_t, or a uint64_t up to INT64_MAX */
    RAFT_NOTE_TEXT,  /* an array of char */
    RAFT_NOTE_STRING /* a char * that the struct owns; may be nullptr */
};

/* A table of keys ends with a row without a name. */
struct raft_note_key {
    const char *name;
    enum raft_note_type type;
    size_t offset;
    size_t bytes;
    bool is_optional; /* It is not written if its value is 0, false, "" or nullptr. */
};

/* Begins the row that stores `member` of `struct tag` under this key. */
// clang-format off
#define RAFT_NOTE_KEY(tag, member, key)                                                            \
    .name = (key), .offset = offsetof(struct tag, member),                                         \
    .bytes = sizeof(((struct tag *)0)->member),                                                    \
    .type = _Generic(&((struct tag *)0)->member,                                                   \
        bool *: RAFT_NOTE_BOOL, uint32_t *: RAFT_NOTE_U32, uint64_t *: RAFT_NOTE_64,               \
        int64_t *: RAFT_NOTE_64, char (*)[]: RAFT_NOTE_TEXT, char **: RAFT_NOTE_STRING)
// clang-format on

/* Adds the members of a struct to an object, and returns that object. */
struct raft_json *raft_note_encode(struct raft_json *json, const struct raft_note_key *keys,
                                   const void *note);
/* Leaves a member as it is if its key is missing or null. json may be nullptr. */
void raft_note_decode(const struct raft_json *json, const struct raft_note_key *keys, void *note);

/* Writes a note as raft_shm_note_write() does, and frees `json`. */
[[nodiscard]] bool raft_note_store(const struct raft_shm *shm, enum raft_shm_note_kind kind,
                                   uint64_t number, struct raft_json *json);
/* Returns nullptr if there is no such note. */
struct raft_json *raft_note_load(const struct raft_shm *shm, enum raft_shm_note_kind kind,
                                 uint64_t number);
/* Loads and decodes a note. Returns false if there is none. */
[[nodiscard]] bool raft_note_load_keys(const struct raft_shm *shm, enum raft_shm_note_kind kind,
                                       uint64_t number, const struct raft_note_key *keys,
                                       void *note);

#endif
