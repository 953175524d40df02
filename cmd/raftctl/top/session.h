/* SPDX-License-Identifier: MIT
 *
 * What was done in the dashboard, as a script for `raftctl run`.
 */
#ifndef RAFTCTL_TOP_SESSION_H
#define RAFTCTL_TOP_SESSION_H

#include "view/view.h"

enum { TOP_SESSION_BYTES = 64 * 1024 };

struct top_session {
    raft_term term; /* when the last command ended */
    uint32_t count; /* of the commands */
    bool is_full;   /* later commands are missing */
    char text[TOP_SESSION_BYTES];
};

/* Adds a line that has run. If a leader was elected since the last one, the script waits for a
 * leader first. */
void top_session_add(struct top_session *session, const char *line, int exit_code,
                     const struct raft_view *view);

/* Adds a client's command that has waited in a frozen cluster. It becomes a comment, because a
 * script would wait for its answer and never reach the next step. */
void top_session_remark(struct top_session *session, const char *line);

/* Writes a new file. Returns an exit code, and what happened in message. */
int top_session_save(const struct top_session *session, const char *cluster, const char *path,
                     char *message, size_t message_bytes);

#endif
