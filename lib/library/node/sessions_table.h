/* SPDX-License-Identifier: MIT
 *
 * The table behind the client sessions, and the functions that are not installed. Only sessions.c
 * and sessions_image.c use its fields.
 */
#ifndef RAFT_NODE_SESSIONS_TABLE_H
#define RAFT_NODE_SESSIONS_TABLE_H

#include "node/sessions.h"

#define RAFT_SESSIONS_NONE UINT32_MAX /* no slot */

/* A result may belong to a session and to an image that is being written. */
struct raft_session_result {
    uint32_t references;
    uint32_t room; /* of bytes */
    uint8_t bytes[];
};

struct raft_session {
    uint8_t client[16];
    uint64_t seq; /* of the last command that ran */
    raft_index index;
    raft_term term;
    struct raft_session_result *result; /* NULL = none yet */
    uint32_t bytes;                     /* of the result */
    uint64_t hash;                      /* part of the digest */
    uint32_t chain;                     /* next in the same bucket, or next free slot */
    uint32_t older;                     /* neighbours by last use */
    uint32_t newer;
    bool is_cut;            /* the result (app/cut.h); not part of digest or image */
    uint32_t command_bytes; /* 0 = the command was not kept */
    uint8_t command[16];    /* the last one; not part of digest or image */
};

struct raft_sessions {
    uint32_t count_max;
    size_t bytes_max;
    uint32_t count;
    size_t bytes;         /* of all results */
    size_t small_bytes;   /* of those that are not large */
    uint32_t large_count; /* the others */
    raft_index watermark;
    uint64_t sum; /* of the sessions' hashes */
    uint32_t oldest;
    uint32_t newest;
    uint32_t free;     /* a slot that was used before, or none */
    uint32_t touched;  /* number of slots that were ever used */
    uint32_t *buckets; /* 2 * count_max */
    struct raft_session *slots;
};

/* Marks the result of the session that was just noted as cut off, and tests for that mark. */
void raft_sessions_mark_cut(struct raft_sessions *sessions);
bool raft_sessions_is_cut(const struct raft_sessions *sessions, const uint8_t client[16]);

/* Adds the command to the session that was just noted, if it is short enough. */
void raft_sessions_keep_command(struct raft_sessions *sessions, struct raft_span command);

/* Returns the client's command that ran at this index; data NULL = it was not kept. */
struct raft_span raft_sessions_command(const struct raft_sessions *sessions,
                                       const uint8_t client[16], raft_index index);

/* Drops a reference; NULL is fine. */
void raft_sessions_release(struct raft_session_result *result);

#endif
