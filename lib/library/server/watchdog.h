/* SPDX-License-Identifier: MIT
 *
 * Measures how long callbacks keep the loop. One that takes longer than the bound is reported as a
 * handled error with its name and duration. It is not interrupted: the report says why heartbeats
 * were late. A test can bring its own clock.
 */
#ifndef RAFT_SERVER_WATCHDOG_H
#define RAFT_SERVER_WATCHDOG_H

#include "app/watched.h"
#include "server/errors.h"

struct raft_slow_callback {
    char name[24];
    uint64_t began_ns;
    uint64_t ms; /* 0 = there was none */
};

struct raft_server_watchdog {
    struct raft_server_clock clock;
    uint64_t bound_ms;
    struct raft_server_errors *errors;  /* borrowed */
    struct raft_slow_callback *slowest; /* is replaced by each slower one; nullptr = not wanted */
};

/* Fields of patience that are 0 stand for the default: 50 ms of the monotonic clock. */
void raft_watchdog_init(struct raft_server_watchdog *watchdog,
                        const struct raft_server_patience *patience,
                        struct raft_server_errors *errors);

/* Call these before and after a callback; begin is the result of the first one. watchdog is a
 * struct raft_server_watchdog: the type is void to fit struct raft_app_watch. */
uint64_t raft_watchdog_begin(const void *watchdog);
void raft_watchdog_end(const void *watchdog, uint64_t begin, const char *name);

/* Makes an app that calls inner and measures each call. inner is borrowed. */
struct raft_watched_app raft_watchdog_app(const struct raft_server_watchdog *watchdog,
                                          struct raft_app *inner);
/* Says why a node with such an app did not start. */
void raft_watchdog_explain(const struct raft_watched_app *app, enum raft_error error, char *text,
                           size_t bytes);

#endif
