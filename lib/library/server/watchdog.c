/* SPDX-License-Identifier: MIT */
/* Watches the callbacks of the app. Reports those that block the event loop, ends the process after
 * a result that is too large, and explains why the app could not be loaded. */
#include "server/watchdog.h"

#include <stdio.h>
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/units.h"

enum { DEFAULT_BOUND_MS = 50 }; /* The bound limits the time of one callback. */

/* For a bound of at least this, the coarse clock is exact enough: it is at most 10 ms late. */
enum { COARSE_BOUND_MS = 20 };

static uint64_t read_clock(void *)
{
    return raft_clock_ns();
}

/* The coarse clock costs a fifth of the exact clock. It is read four times for each command. */
static uint64_t read_coarse_clock(void *)
{
    return raft_clock_read(CLOCK_MONOTONIC_COARSE);
}

void raft_watchdog_init(struct raft_server_watchdog *watchdog,
                        const struct raft_server_patience *patience,
                        struct raft_server_errors *errors)
{
    watchdog->bound_ms =
        patience->callback_ms_max != 0 ? patience->callback_ms_max : DEFAULT_BOUND_MS;

    watchdog->clock = patience->clock;
    if (watchdog->clock.now_ns == nullptr) {
        watchdog->clock.now_ns =
            watchdog->bound_ms >= COARSE_BOUND_MS ? read_coarse_clock : read_clock;
    }

    watchdog->errors = errors;
    watchdog->slowest = nullptr;
}

uint64_t raft_watchdog_begin(const void *context)
{
    const struct raft_server_watchdog *watchdog = context;
    return watchdog->clock.now_ns(watchdog->clock.context);
}

void raft_watchdog_end(const void *context, uint64_t begin, const char *name)
{
    const struct raft_server_watchdog *watchdog = context;
    uint64_t now = watchdog->clock.now_ns(watchdog->clock.context);
    uint64_t ms = (now - begin) / NS_PER_MS;
    if (ms <= watchdog->bound_ms) {
        return;
    }

    struct raft_slow_callback *slowest = watchdog->slowest;
    if (slowest != nullptr && ms > slowest->ms) {
        *slowest = (struct raft_slow_callback){.began_ns = begin, .ms = ms};
        (void)snprintf(slowest->name, sizeof slowest->name, "%s", name);
    }

    char text[RAFT_ERROR_TEXT];
    (void)snprintf(text, sizeof text,
                   "%.80s blocked the event loop for %llu ms; the limit is %llu ms", name,
                   (unsigned long long)ms, (unsigned long long)watchdog->bound_ms);
    raft_errors_handled(watchdog->errors, RAFT_TROUBLE_CALLBACK_BLOCKED, text);
}

/* -- the app ------------------------------------------------------------------------------------*/

/* Ends the process: a result that is too large has already overwritten other memory, or its size is
 * wrong. */
static void end_process(const void *context, const char *name, size_t bytes)
{
    const struct raft_server_watchdog *watchdog = context;
    char text[RAFT_ERROR_TEXT];
    (void)snprintf(text, sizeof text, "%s returned a result of %zu bytes; the limit is %d", name,
                   bytes, RAFT_APP_RESULT_BYTES_MAX);
    raft_errors_unhandled(watchdog->errors, RAFT_TROUBLE_INVARIANT, text);
    raft_assert_fail(__FILE__, __LINE__, text);
}

struct raft_watched_app raft_watchdog_app(const struct raft_server_watchdog *watchdog,
                                          struct raft_app *inner)
{
    static const struct raft_app_watch watch = {raft_watchdog_begin, raft_watchdog_end,
                                                end_process};
    return raft_watched_app(inner, &watch, watchdog);
}

void raft_watchdog_explain(const struct raft_watched_app *app, enum raft_error error, char *text,
                           size_t bytes)
{
    if (app->has_refused) {
        (void)snprintf(text, bytes,
                       "the app has refused its stored snapshot: run the version of the program "
                       "that wrote it, or make its restore function accept it");
    } else if (error == RAFT_VERSION) {
        (void)snprintf(text, bytes, "its snapshot has a newer format than this version reads");
    } else if (error == RAFT_NOT_FOUND && app->applied > 0) {
        (void)snprintf(text, bytes,
                       "the app's state on disk contains entry %llu, but the log ends before it. "
                       "If the directory was lost or restored, move that state away too (see "
                       "RAFT_NOT_FOUND in raftctl(3))",
                       (unsigned long long)app->applied);
    } else {
        (void)snprintf(text, bytes, "%s", raft_error_text(error));
    }
}
