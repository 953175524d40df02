/* SPDX-License-Identifier: MIT
 *
 * The start state of a node: a role, a term, a vote and a log that a cluster file describes.
 *
 * A start state is written into an empty store only; a store with data ignores it. The reader of
 * cluster files (spec_file.h) guarantees:
 *   - the log's terms never fall, are at least 1, at most the node's term, and not too many;
 *   - a leader or candidate has a term of at least 1 and has voted for itself;
 *   - no two leaders share a term, and a majority can have elected each of them (not in a course's
 *     config.json);
 *   - match is never larger than the common part of both logs;
 *   - next is 1 to one past the last entry;
 *   - entries of one index and term are the same in all logs, and so is all before them;
 *   - the leader of a term has all entries of that term;
 *   - no term that had a leader can get a second one (raft_start_settle).
 *
 * `up -f` stores the states of a new cluster in start.json, where each node reads its own (raftnode
 * --start FILE). A state owns its entries; free them with raft_start_finish.
 */
#ifndef RAFT_CLUSTER_START_STATE_H
#define RAFT_CLUSTER_START_STATE_H

#include "base/error.h"
#include "raft/raft.h"

#define RAFT_START_ROLES(X)                                                                        \
    X(NONE, "none") /* not given: a follower */                                                    \
    X(FOLLOWER, "follower")                                                                        \
    X(CANDIDATE, "candidate")                                                                      \
    X(LEADER, "leader")

enum raft_start_role {
#define X(name, text) RAFT_START_##name,
    RAFT_START_ROLES(X)
#undef X
        RAFT_START_ROLE_KINDS
};
const char *raft_start_role_name(enum raft_start_role role);

/* The progress of another node as a leader knows it. */
struct raft_start_peer {
    raft_id id;
    raft_index next;  /* 0 = one past the last entry */
    raft_index match; /* 0 = unknown */
};

struct raft_start_entry {
    raft_term term;
    uint8_t *command; /* as the app encodes it; nullptr = a no-op */
    size_t bytes;
};

struct raft_start_state {
    raft_id id;
    enum raft_start_role role;
    raft_term term;
    raft_id voted_for; /* 0 = no vote */
    uint32_t peers_count;
    struct raft_start_peer peers[RAFT_NODES_MAX];
    size_t entries_count; /* entry i has index i + 1 */
    size_t entries_room;
    struct raft_start_entry *entries;
};

/* A node stores at most 1,024 terms of its uncommitted log (raft_limits) and needs room for more.
 */
enum { RAFT_START_ENTRIES_MAX = 10000, RAFT_START_TERMS_MAX = 1000 };

/* Does it differ from an empty store? */
bool raft_start_is_given(const struct raft_start_state *state);

/* Returns the term of the last entry; 0 for an empty log. */
raft_term raft_start_last_term(const struct raft_start_state *state);

/* Appends an entry and copies its command; false if there are too many entries. */
[[nodiscard]] bool raft_start_append(struct raft_start_state *state, raft_term term,
                                     const void *command, size_t bytes);

/* Returns the leader of a term: the node with that role, or else the node with the longest log of
 * those that end in this term; 0 = none is known. */
raft_id raft_start_leader(const struct raft_start_state *states, uint32_t count, raft_term term);

/* Adjusts the states so that Raft could have produced them. Let T be the newest term that had a
 * leader. Followers in an older term move to T. Followers in T without a vote get a vote for the
 * leader of T. */
void raft_start_settle(struct raft_start_state *states, uint32_t count);

/* Returns 0 if a majority can have elected this leader, else a node that did not vote for it. */
raft_id raft_start_find_refusal(const struct raft_start_state *states, uint32_t count,
                                const struct raft_start_state *leader);

/* Returns the newest term that had a leader if a majority could elect a second leader in it; 0 if
 * not. */
raft_term raft_start_find_open_term(const struct raft_start_state *states, uint32_t count);

/* Frees the entries and clears the state; nullptr is allowed. */
void raft_start_finish(struct raft_start_state *state);

/* Prints "leader of term 6, voted for n1, log of 5 entries (terms 1 1 1 4 4)". */
void raft_start_text(const struct raft_start_state *state, char *text, size_t bytes);

/* write stores the states of all nodes. read loads the state of one node, which is empty if the
 * file does not have this node. */
enum raft_error raft_start_write(const char *path, const struct raft_start_state *states,
                                 uint32_t count, char *message, size_t message_bytes);
enum raft_error raft_start_read(const char *path, raft_id id, struct raft_start_state *state,
                                char *message, size_t message_bytes);

#endif
