/* SPDX-License-Identifier: MIT
 *
 * An app that passes each call to another app, and notes what that one did. The server times the
 * calls with it. The simulator sees whether an applied command has reached the state machine.
 */
#ifndef RAFT_APP_WATCHED_H
#define RAFT_APP_WATCHED_H

#include "app/app.h"

struct raft_app_watch {
    /* Before and after a call that may take long. end() gets what begin() has returned. */
    uint64_t (*begin)(const void *context);
    void (*end)(const void *context, uint64_t begin, const char *name);
    /* The result of a call has more than RAFT_APP_RESULT_BYTES_MAX bytes. */
    void (*overflow)(const void *context, const char *name, size_t bytes);
};

struct raft_watched_app {
    struct raft_app base;
    struct raft_app *inner;             /* borrowed */
    const struct raft_app_watch *watch; /* nullptr = none */
    const void *context;                /* of watch */
    raft_index last_index;              /* of the last command that inner has applied */
    struct raft_span last_result;       /* valid until the next command */
    bool has_refused;                   /* the last restore() has returned false */
    bool is_durable;                    /* inner keeps its state on disk */
    raft_index applied;                 /* the last entry in its state on disk, at the start */
};

/* The wrapper needs no destruction. */
struct raft_watched_app raft_watched_app(struct raft_app *inner, const struct raft_app_watch *watch,
                                         const void *context);

#endif
