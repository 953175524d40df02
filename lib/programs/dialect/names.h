/* SPDX-License-Identifier: MIT
 *
 * The names that a user's own program gives to the parts of Raft's messages, beyond the usual ones.
 *
 * They come from program_fields in a cluster file, or are learnt from messages. Both are text such
 * as "term=epoch,round success=status:ok".
 */
#ifndef RAFT_PROGRAM_NAMES_H
#define RAFT_PROGRAM_NAMES_H

#include <stddef.h>

enum { RAFT_PROGRAM_TYPE_BYTES = 48, RAFT_PROGRAM_LIST_BYTES = 256 };

/* The parts that are looked for, and their keys in program_fields. */
#define RAFT_PROGRAM_FIELDS(X)                                                                     \
    X(REQUEST_VOTE, "request_vote")     /* a type, and the beginning of its reply's type */        \
    X(APPEND_ENTRIES, "append_entries") /* the same */                                             \
    X(TERM, "term")                                                                                \
    X(LAST_LOG_INDEX, "last_log_index")                                                            \
    X(LAST_LOG_TERM, "last_log_term")                                                              \
    X(VOTE_GRANTED, "vote_granted")                                                                \
    X(PREV_LOG_INDEX, "prev_log_index")                                                            \
    X(PREV_LOG_TERM, "prev_log_term")                                                              \
    X(ENTRIES, "entries")                                                                          \
    X(LEADER_COMMIT, "leader_commit")                                                              \
    X(SUCCESS, "success")                                                                          \
    X(MATCH_INDEX, "match_index")                                                                  \
    X(ENTRY_TERM, "entry_term")                                                                    \
    X(INSTALL_SNAPSHOT, "install_snapshot")                                                        \
    X(LAST_INCLUDED_INDEX, "last_included_index")                                                  \
    X(LAST_INCLUDED_TERM, "last_included_term")                                                    \
    X(REQUEST_VOTE_REPLY, "request_vote_reply")                                                    \
    X(APPEND_ENTRIES_REPLY, "append_entries_reply")                                                \
    X(INSTALL_SNAPSHOT_REPLY, "install_snapshot_reply")                                            \
    X(IGNORE, "ignore")       /* keys of votes and their requests that mean nothing for Raft */    \
    X(FROM_ZERO, "from_zero") /* the indexes that are -1 for an empty log, or "unknown" */

enum raft_program_field {
#define X(name, text) RAFT_PROGRAM_##name,
    RAFT_PROGRAM_FIELDS(X)
#undef X
        RAFT_PROGRAM_FIELD_COUNT
};

/* The bit of a field in a mask. */
#define RAFT_PROGRAM_BIT(name) (1U << RAFT_PROGRAM_##name)

/* All zeros: only the usual names. */
struct raft_program_names {
    char list[RAFT_PROGRAM_FIELD_COUNT][RAFT_PROGRAM_LIST_BYTES]; /* "epoch,round" */
};

const char *raft_program_field_name(enum raft_program_field field);

/* Adds the names of a text to those that are there. False: `why` says what is wrong with it. */
bool raft_program_names_add(struct raft_program_names *names, const char *text, char *why,
                            size_t why_bytes);

/* Normalizes a name: keeps only letters, in lower case, and digits. A long name is cut. */
void raft_program_simplify(const char *name, size_t bytes, char simple[RAFT_PROGRAM_TYPE_BYTES]);

/* Takes the first item from a list of names, and moves *list behind it. Writes its normalized name
 * and its value ("" = none). Returns false at the end of the list. */
bool raft_program_names_next(const char **list, char simple[RAFT_PROGRAM_TYPE_BYTES],
                             char value[RAFT_PROGRAM_LIST_BYTES]);

/* Returns whether the list of this field has the name. Names are compared in normalized form. */
bool raft_program_names_has(const struct raft_program_names *names, enum raft_program_field field,
                            const char *name);

/* Returns whether from_zero lists this name: an index such as "prev_log_index", or "unknown". */
static inline bool raft_program_from_zero(const struct raft_program_names *names, const char *name)
{
    return names->list[RAFT_PROGRAM_FROM_ZERO][0] != '\0' &&
           raft_program_names_has(names, RAFT_PROGRAM_FROM_ZERO, name);
}

#endif
