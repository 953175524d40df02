/* SPDX-License-Identifier: MIT
 *
 * The messages that nodes send and receive, and the changes of their logs, for `raftctl trace` and
 * for recordings.
 *
 * A node writes them into a ring of its own. While a reader such as `trace` runs, the node writes
 * all of them. The reader renews this request each second, so it ends if the reader is killed. At
 * other times the node skips repeated heartbeats and limits the rate.
 */
#ifndef RAFT_SHM_MESSAGES_H
#define RAFT_SHM_MESSAGES_H

#include "shm/shm.h"

enum { RAFT_SHM_MESSAGES = 1024 }; /* in each ring */

enum raft_shm_message_kind : uint32_t {
    RAFT_SHM_RECEIVED,
    RAFT_SHM_SENT,
    RAFT_SHM_LOG,      /* change */
    RAFT_SHM_LOADED,   /* change: what the disk has at the start of the node; only the last entry */
    RAFT_SHM_KEPT,     /* change: before that, each run of equal terms among the newest entries */
    RAFT_SHM_COMMITTED /* commit */
};

/* A leader has counted the copies of an entry, and commits it. */
struct raft_shm_commit {
    raft_index index;
    uint32_t copies;   /* on the disks of voters */
    bool has_own_copy; /* the leader's is one of them */
};

/* The entries from first to last are of this term; they replace what was there from first on. With
 * last < first the log ends before first. */
struct raft_shm_log_change {
    raft_index first;
    raft_index last;
    raft_term term;
    raft_index commit;  /* as the node knows it after the change */
    raft_term own_term; /* LOADED, if has_vote: its term and its vote */
    raft_id vote;
    bool has_vote;
    bool is_snapshot; /* LOG: a snapshot up to last has replaced the log */
    bool is_late;     /* LOG: the next changes may be written some time after they happen */
};

struct raft_shm_message {
    uint64_t number; /* of this node's messages, from 1 */
    uint64_t real;   /* raft_shm_wall(): orders the messages of all nodes */
    uint64_t time;   /* cluster time, microseconds */
    enum raft_shm_message_kind kind;
    uint32_t node; /* whose ring it is from */
    union {
        struct raft_message message; /* without the entries' data */
        struct raft_shm_log_change change;
        struct raft_shm_commit commit;
    };
};

/* Is the message that a node has received the one that another has sent? */
static inline bool raft_shm_is_same_message(const struct raft_message *a,
                                            const struct raft_message *b)
{
    return a->type == b->type && a->from == b->from && a->to == b->to && a->id == b->id &&
           a->term == b->term;
}

/* Asks the nodes to write all messages for the next second, or for so many milliseconds. */
void raft_shm_messages_want(struct raft_shm *shm);
void raft_shm_messages_want_for(struct raft_shm *shm, uint32_t ms);
bool raft_shm_messages_wanted(const struct raft_shm *shm);

/* Written by the node in this slot. */
void raft_shm_message_write(struct raft_shm *shm, uint32_t slot, bool is_outgoing,
                            const struct raft_message *message);

void raft_shm_log_change_write(struct raft_shm *shm, uint32_t slot, raft_id id,
                               enum raft_shm_message_kind kind,
                               const struct raft_shm_log_change *change);

void raft_shm_commit_write(struct raft_shm *shm, uint32_t slot, raft_id id,
                           struct raft_shm_commit commit);

/* Reading positions in all rings. */
struct raft_shm_messages_cursor {
    uint64_t next[RAFT_NODES_MAX]; /* number of the first message that was not read */
    uint64_t lost;                 /* overwritten before they were read */
};

/* Skips what is there already. */
void raft_shm_messages_skip(const struct raft_shm *shm, struct raft_shm_messages_cursor *cursor);

/* Copies at most `max` of the next messages of one slot and returns their number. */
uint32_t raft_shm_messages_read(const struct raft_shm *shm, uint32_t slot,
                                struct raft_shm_messages_cursor *cursor,
                                struct raft_shm_message *list, uint32_t max);

#endif
