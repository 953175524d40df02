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

/* What a retry needs besides the result. A snapshot of the short format (sessions_image.h) lacks
 * it, so equal states may differ in it, and it is no part of the digest. */
struct raft_session_details {
    uint64_t fingerprint; /* of the command; 0 = not known */
    bool is_cut;          /* the result was cut off (app/cut.h) */
};

struct raft_session {
    uint8_t client[16];
    uint64_t seq; /* of the last command that ran */
    raft_index index;
    raft_term term;
    struct raft_session_result *result; /* nullptr = none yet */
    uint32_t bytes;                     /* of the result */
    uint64_t hash;                      /* part of the digest */
    uint32_t chain;                     /* next in the same bucket, or next free slot */
    uint32_t older;                     /* neighbours by last use */
    uint32_t newer;
    struct raft_session_details details;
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

/* Returns a hash of a command that is never 0. Snapshots contain it, so it must not change. */
uint64_t raft_sessions_fingerprint(struct raft_span command);

/* As raft_sessions_note(), but also keeps the details of the command. */
void raft_sessions_note_command(struct raft_sessions *sessions,
                                const struct raft_session_name *name,
                                const struct raft_session_answer *answer, struct raft_span command,
                                bool is_cut);

/* Returns the details of the client's last command; all 0 = it has no session. */
struct raft_session_details raft_sessions_details(const struct raft_sessions *sessions,
                                                  const uint8_t client[16]);

/* Drops a reference; nullptr is fine. */
void raft_sessions_release(struct raft_session_result *result);

#endif
