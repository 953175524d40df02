/* SPDX-License-Identifier: MIT
 *
 * What was done in the dashboard, as a script for `raftctl run`.
 *
 * Another node may lead when the script runs. So before a fault hits the leader, the script stores
 * the leader in a variable, which stands for that node from then on.
 */
#ifndef RAFTCTL_TOP_SESSION_H
#define RAFTCTL_TOP_SESSION_H

#include "top/source.h"

enum {
    TOP_SESSION_BYTES = 64 * 1024,
    TOP_SESSION_LEADERS = 2048 /* more than the text has room for */
};

struct top_session {
    uint64_t cluster;      /* its id; the first command on another cluster begins a new script */
    raft_term term;        /* when the last command began */
    uint32_t count;        /* of the commands */
    bool is_full;          /* later commands are missing */
    bool awaits_successor; /* a command has ended a leader since the last wait */
    uint32_t leaders_count;
    raft_id leaders[TOP_SESSION_LEADERS]; /* the nodes that $leader1, $leader2, .. stand for */
    char text[TOP_SESSION_BYTES];
};

/* Notes the start or the end of a line. For an end, the model must have the events of that line. If
 * a leader was elected before the start, the script waits for a leader first. A client's command
 * that has waited in a frozen cluster becomes a comment: a script would never get its answer. */
void top_session_add(struct top_session *session, const struct top_outcome *outcome,
                     const struct top_model *model);

/* Writes a new file. Returns an exit code, and what happened in message. */
int top_session_save(const struct top_session *session, const char *cluster, const char *path,
                     char *message, size_t message_bytes);

#endif
