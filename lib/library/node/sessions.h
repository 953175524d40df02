/* SPDX-License-Identifier: MIT
 *
 * Client sessions: make each command run exactly once, on every node alike.
 *
 * A client has 16 random bytes as its id, numbers its commands upwards (seq) and sends one at a
 * time. Each command in the log begins with its name {client, seq, known}. `known` is a log index
 * that the client had learned before it sent the command for the first time. All copies of a
 * command have the same name.
 *
 * Whether a copy runs depends only on the log before it:
 *
 *     the client has a session    seq above its last command: the copy runs
 *                                 equal: a repeated command; the stored result is returned
 *                                 below: EXPIRED
 *     the client has no session   known at or above the watermark: it runs and starts a session
 *                                 below: EXPIRED
 *
 * The number of sessions and the size of their results are limited. Beyond a limit, the session
 * whose last command is the oldest is removed, and the watermark becomes the index of that command.
 * The newest session always stays.
 *
 * Why no command runs twice: if a copy ran at index i, the client's `known` is below i. While the
 * session exists, seq detects the repetition. After its removal the watermark is at least i, hence
 * above `known`. A client that was idle for long is not affected: its next command has a newer
 * `known`. EXPIRED means that this copy did not run and that no later one will. An earlier copy may
 * have run, so the client does not know the outcome.
 *
 * seq 0 belongs to a node's own commands, which are proposed once. From a client it only requests
 * the present index.
 *
 * The sessions are part of the state machine, of its digest and of its snapshots. The limits must
 * be equal on all nodes.
 */
#ifndef RAFT_NODE_SESSIONS_H
#define RAFT_NODE_SESSIONS_H

#include "base/span.h"
#include "raft/types.h"

enum {
    RAFT_SESSION_NAME_BYTES = 16 + 8 + 8, /* client, seq and known, the numbers big-endian */
    RAFT_SESSIONS_MAX = 4096,
    RAFT_SESSIONS_BYTES_MAX = 4 * 1024 * 1024, /* of kept results that are not large */
    RAFT_SESSIONS_LARGE_BYTES = 48 * 1024,     /* larger results are counted apart */
    RAFT_SESSIONS_LARGE_MAX = 64               /* kept large results */
};

struct raft_sessions;

struct raft_session_name {
    uint8_t client[16];
    uint64_t seq; /* 0 = a node's own command */
    raft_index known;
};

/* The outcome of a command that ran. */
struct raft_session_answer {
    raft_index index;
    raft_term term;
    struct raft_span result; /* valid until the table changes */
};

enum raft_session_verdict {
    RAFT_SESSION_RUN,    /* it has not run: run it */
    RAFT_SESSION_REPEAT, /* it ran: return its answer */
    RAFT_SESSION_EXPIRED /* do not run it; an earlier copy may have run */
};

void raft_session_name_put(const struct raft_session_name *name,
                           uint8_t bytes[RAFT_SESSION_NAME_BYTES]);
/* Returns false if the payload is too short to contain a name. */
bool raft_session_name_take(struct raft_span payload, struct raft_session_name *name);

struct raft_sessions *raft_sessions_create(uint32_t count_max, size_t bytes_max);
void raft_sessions_destroy(struct raft_sessions **sessions); /* NULL is fine */

/* Decides about a command without changing anything; sets answer for a repeated one. A node may
 * call it before it proposes: REPEAT and EXPIRED are final, RUN holds only while the entry is
 * applied. */
enum raft_session_verdict raft_sessions_judge(const struct raft_sessions *sessions,
                                              const struct raft_session_name *name,
                                              struct raft_session_answer *answer);

/* Records a command that ran. answer->index is above all earlier ones. The result is copied. */
void raft_sessions_note(struct raft_sessions *sessions, const struct raft_session_name *name,
                        const struct raft_session_answer *answer);

uint32_t raft_sessions_count(const struct raft_sessions *sessions);

/* Equal sessions have equal digests. */
uint64_t raft_sessions_digest(const struct raft_sessions *sessions);

/* Returns the size of the image for a snapshot. */
size_t raft_sessions_image_bytes(const struct raft_sessions *sessions);

/* Replaces the sessions by an image of a state at `applied`. Returns false, and changes nothing, if
 * the image is malformed or too large. The bytes may be hostile. */
bool raft_sessions_decode(struct raft_sessions *sessions, struct raft_span image,
                          raft_index applied);

#endif
