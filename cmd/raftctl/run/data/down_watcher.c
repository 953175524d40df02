/* SPDX-License-Identifier: MIT
 *
 * Reads the status table ten times a second (down_watcher.h). The table's bell is of no use here:
 * it rings for each commit.
 */
#include "data/down_watcher.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/assert.h"
#include "base/units.h"

enum { PERIOD_NS = 100000000 };

struct down_watcher {
    const struct raft_shm *shm;
    struct raft_client *client;
    pthread_t thread;
    sem_t stop;
    _Atomic bool is_down;
    struct raft_view view;
};

/* Waits for one period. Returns false if the watcher is stopped. */
static bool await_period(struct down_watcher *watcher)
{
    struct timespec until;
    (void)clock_gettime(CLOCK_REALTIME, &until); /* Valid: cannot fail. */
    until.tv_sec += (until.tv_nsec + PERIOD_NS) / NS_PER_S;
    until.tv_nsec = (until.tv_nsec + PERIOD_NS) % NS_PER_S;
    return sem_timedwait(&watcher->stop, &until) != 0;
}

static void *watch(void *context)
{
    struct down_watcher *watcher = context;
    while (await_period(watcher)) {
        raft_view_read(watcher->shm, &watcher->view);
        if (!view_runs(&watcher->view)) {
            watcher->is_down = true;
            raft_client_abort(watcher->client);
        }
    }
    return nullptr;
}

struct down_watcher *down_watcher_start(const struct call *call, struct raft_client *client)
{
    struct down_watcher *watcher = raft_calloc(1, sizeof *watcher);
    watcher->shm = call->shm;
    watcher->client = client;
    (void)sem_init(&watcher->stop, 0, 0); /* Valid: cannot fail. */

    int error = pthread_create(&watcher->thread, nullptr, watch, watcher);
    if (error != 0) {
        free(watcher);
        fatal(call, EXIT_FALSE, "cannot start a thread: %s", strerror(error));
    }
    return watcher;
}

bool down_watcher_is_down(const struct down_watcher *watcher)
{
    return watcher->is_down;
}

void down_watcher_stop(struct down_watcher **watcher)
{
    /* These cannot fail for a valid semaphore and thread. */
    (void)sem_post(&(*watcher)->stop);
    (void)pthread_join((*watcher)->thread, nullptr);
    (void)sem_destroy(&(*watcher)->stop);
    free(*watcher);
    *watcher = nullptr;
}
