/* SPDX-License-Identifier: MIT
 *
 * Reads the file of a history (history.h). Line numbers are the times.
 */
#ifndef RAFTCTL_HISTORY_READ_H
#define RAFTCTL_HISTORY_READ_H

#include "command/command.h"
#include "history/history.h"

enum { LINE_TEXT = 160 };

/* A call and its answer. */
struct history_operation {
    uint64_t name;        /* hash of the call's name */
    uint64_t cluster;     /* hash of the cluster's name; 0 = the call names none */
    uint64_t answered;    /* line of the answer; 0 = none yet */
    char text[LINE_TEXT]; /* "put colour green -> ok" */
    bool is_dropped;      /* certainly not executed */
    bool is_ambiguous;    /* its key is used with and without a cluster, in a file with several */
    struct raft_history_operation facts;
};

/* The first line that names a restore. */
struct history_restore {
    uint64_t name;    /* a hash */
    uint64_t cluster; /* as in an operation */
    uint64_t line;
};

struct history {
    uint64_t line; /* the number of the last line that was read */
    uint32_t count;
    size_t capacity;
    struct history_operation *operations;
    size_t restores_count;
    size_t restores_capacity;
    struct history_restore *restores; /* only while the file is read */
};

/* An error is fatal. The caller frees record->operations. */
void history_read(const struct call *call, const char *path, struct history *record);

bool history_is_of_bank(enum raft_history_action action);

#endif
