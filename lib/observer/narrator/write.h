/* SPDX-License-Identifier: MIT
 *
 * The script of one write: the request, the leader's append, the answers up to the commit one by
 * one, the commit, the reply, the later answers, and the appends that announce the commit. A write
 * that is not committed ends with the nodes that it waits for.
 *
 * No record names a client's request. The entry is the one that the reply names, or else the only
 * one that the leader has appended since the watch began.
 */
#ifndef RAFT_NARRATOR_WRITE_H
#define RAFT_NARRATOR_WRITE_H

#include "narrator/script.h"
#include "narrator/watch.h"

/* A caller waits so long after the reply for the followers to learn of the commit. */
enum { RAFT_WRITE_SETTLE_MS = 1000 };

/* What the client knows. */
struct raft_write_reply {
    raft_id node;     /* that has confirmed the write; 0 = none has */
    raft_index index; /* 0 = unknown, and so is the term */
    raft_term term;
};

/* Replaces the script. It stays empty if the records do not show which entry is the write. Returns
 * false if a node that can answer the leader has not yet learned of a commit. */
bool raft_write_narrate(struct raft_script *script, const struct raft_watch *watch,
                        const struct raft_view *view, struct raft_write_reply reply);

#endif
