/* SPDX-License-Identifier: MIT
 *
 * The fields of a node that may be unknown.
 *
 * The status of a node, its record in the status table and its state in a recording each have a
 * mask `unknown` of these bits. The writer of the fields sets it; 0 means that all are known. The
 * value of an unknown field is 0 or outdated: readers show "-" or null, and conclude nothing.
 */
#ifndef RAFT_RAFT_KNOWN_H
#define RAFT_RAFT_KNOWN_H

#include <stdint.h>

/* Name, bit, and the words for people. */
#define RAFT_KNOWN_FIELDS(X)                                                                       \
    X(ROLE, 0, "role")                                                                             \
    X(TERM, 1, "term")                                                                             \
    X(VOTE, 2, "vote") /* also the votes that it has got */                                        \
    X(LEADER, 3, "leader")                                                                         \
    X(SUBSTATE, 4, "substate")                                                                     \
    X(LOG, 5, "log") /* the index and the term of its last entry */                                \
    X(FIRST, 6, "first entry")                                                                     \
    X(COMMIT, 7, "commit index")                                                                   \
    X(MATCH, 8, "match index")     /* and the next index, of each peer */                          \
    X(APPLIED, 9, "applied state") /* index and digest */                                          \
    X(STORE, 10, "store") /* durable index, snapshot, boots, free space, time of a write */        \
    X(TIMER, 11, "election timer")                                                                 \
    X(INVARIANTS, 12, "inner state") /* the node checks it, and ends if it is wrong */

enum raft_known {
#define X(name, bit, text) RAFT_KNOWN_##name = 1 << (bit),
    RAFT_KNOWN_FIELDS(X)
#undef X
        RAFT_KNOWN_ALL = 2 * RAFT_KNOWN_INVARIANTS - 1
};

/* Returns whether this mask belongs to our Raft, in a built-in or an embedded node. A status or a
 * record has no field for the kind, so this is the only place that derives it. */
static inline bool raft_is_native(uint32_t unknown)
{
    return (unknown & RAFT_KNOWN_INVARIANTS) == 0;
}

/* Marks a number that could not be read from a message of a user's program. Observers find it in:
 * - the term of an entry; an index 0 beside that term is unknown too
 * - the commit index
 * - append_reply.hint_index of both kinds of reply, always
 * - append_reply.hint_term of both kinds of reply, if the result is unknown */
#define RAFT_UNREAD (UINT64_MAX - 2)

#endif
