/* SPDX-License-Identifier: MIT
 *
 * Finds the fields of Raft among the keys of a JSON object, and of the objects in it.
 *
 * The best match is a name that program_fields gives (names.h), then a usual name, then a similar
 * name with the right kind of value (lPrefixTerm). If two keys are equally similar, neither is
 * taken. A key is "unread" until it is taken for a field.
 */
#ifndef RAFT_PROGRAM_KEYS_H
#define RAFT_PROGRAM_KEYS_H

#include "dialect/message.h"

enum { RAFT_PROGRAM_KEYS_MAX = 64 }; /* Further keys are ignored: no message has so many. */

struct raft_program_key {
    const struct raft_json *object;       /* the object that has this key */
    const char *name;                     /* as the program writes it */
    enum raft_json_kind kind;             /* of its value */
    uint32_t depth;                       /* 0 = a key of the outermost object */
    char simple[RAFT_PROGRAM_TYPE_BYTES]; /* its normalized name: raft_program_simplify() */
    char path[RAFT_PROGRAM_TYPE_BYTES];   /* the same, after the names of the objects around it */
    bool is_read;
};

struct raft_program_keys {
    const struct raft_program_names *names;
    uint32_t count;
    struct raft_program_key list[RAFT_PROGRAM_KEYS_MAX];
};

/* Lists the keys down to this depth. They borrow from the object. */
void raft_program_keys_list(struct raft_program_keys *keys, const struct raft_json *object,
                            const struct raft_program_names *names, uint32_t depth);

/* Returns the key of a field, and marks it as read; nullptr if there is none. */
const struct raft_program_key *raft_program_keys_find(struct raft_program_keys *keys,
                                                      enum raft_program_field field);

bool raft_program_keys_has(const struct raft_program_keys *keys, enum raft_program_field field);

/* Returns whether the key has neither a usual name of this field nor one from program_fields. */
bool raft_program_keys_is_guess(const struct raft_program_keys *keys,
                                const struct raft_program_key *key, enum raft_program_field field);

/* May an unread key of a request for a vote mark a pre-vote, which promises nothing? */
bool raft_program_keys_may_be_pre_vote(const struct raft_program_keys *keys);
/* Sets message->unread_hash and unread_keys from the unread keys, without names of nodes, ids of
 * messages, known flags, a copy of the term, and keys that program_fields ignores. */
void raft_program_keys_hash_unread(const struct raft_program_keys *keys,
                                   struct raft_program_message *message);
/* May an unread key of an append hold a snapshot, or further entries? */
bool raft_program_keys_may_be_snapshot(const struct raft_program_keys *keys);
/* Returns whether a key is called "leader" or "leader_id". */
bool raft_program_keys_has_leader(const struct raft_program_keys *keys);
/* Sets what the unread keys may tell: message->claimed, has_commit and rest. */
void raft_program_keys_note_unread(const struct raft_program_keys *keys,
                                   struct raft_program_message *message);

/* Returns the key of a field as the program writes it; "" = none. Skips nested objects. */
const char *raft_program_find_key(const struct raft_json *body,
                                  const struct raft_program_names *names,
                                  enum raft_program_field field);

/* For entries that are arrays, such as [3, "x"]: returns the position of the term in them. The
 * terms must not fall, and must lie between the previous entry's term and the message's term.
 * Returns SIZE_MAX if no position fits, or several with different numbers. If entry_term names a
 * position, only that one is tried. Sets message->term_place. */
size_t raft_program_find_term_place(const struct raft_json *list,
                                    const struct raft_program_names *names,
                                    struct raft_program_message *message);

/* Matches a name with shell patterns that are separated by blanks. The first pattern that fits
 * decides: the result is true, unless that pattern begins with "!". */
bool raft_program_matches(const char *patterns, const char *simple);

/* meaning.c. Reads success or vote_granted; `given` is its list of program_fields. If that has
 * values for the key ("status:ok"), only those mean yes. Otherwise true and 1 mean yes, and false
 * and 0 mean no. So do words such as SUCCESS and FAILURE. Returns false for any other value. */
[[nodiscard]] bool raft_program_read_result(const struct raft_program_key *key, const char *given,
                                            bool *is_yes);

/* -- types.c ----------------------------------------------------------------------------------- */

/* Lists the keys of the body. Rust writes an enum as {"payload": {"VoteRequest": {..}}}, often with
 * one type for all messages. "VoteRequest" then replaces message->type, unless that is known. */
void raft_program_list_body(struct raft_program_message *message,
                            const struct raft_program_names *names, struct raft_program_keys *keys);

/* Returns RAFT_PROGRAM_FIELD_COUNT if it is no message of Raft. */
enum raft_program_field raft_program_find_type(const struct raft_program_message *message,
                                               const struct raft_program_keys *keys);
/* The same from the name of its type alone. */
enum raft_program_field raft_program_find_named_type(const struct raft_program_message *message,
                                                     const struct raft_program_keys *keys);

#endif
