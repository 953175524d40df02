/* SPDX-License-Identifier: MIT */
/* The thread that runs the event loop during a slow write. */
#include "server/stand_in.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/lock.h"
#include "base/units.h"
#include "server/internal.h"

enum state { PRESENT, ABSENT, REPLACED, VACATED };

struct raft_stand_in {
    struct raft_server_loop *loop;
    pthread_t thread;
    uint64_t patience_ns;
    bool is_forced;        /* RAFTCTL_FORCE_TAKEOVERS */
    int timer_fd;          /* wakes the stand-in */
    int recall_fd;         /* an eventfd; stops the loop while it is readable */
    pthread_mutex_t mutex; /* guards the fields below */
    pthread_cond_t changed;
    enum state state;
    pthread_t owner;
    uint64_t timer_at; /* by raft_clock_ns() */
    bool is_ending;
};

/* nullptr in all threads but a stand-in. */
static thread_local const struct raft_stand_in *current;

static void set_timer(struct raft_stand_in *stand_in, uint64_t at)
{
    const struct itimerspec time = {
        .it_value = {.tv_sec = (time_t)(at / NS_PER_S), .tv_nsec = (long)(at % NS_PER_S)}};
    int failed = timerfd_settime(stand_in->timer_fd, TFD_TIMER_ABSTIME, &time, nullptr);
    ASSERT(failed == 0);
    stand_in->timer_at = at;
}

/* -- on the stand-in's thread -------------------------------------------------------------------*/

/* Unlocks the mutex meanwhile. */
static void await_timer(struct raft_stand_in *stand_in)
{
    struct pollfd timer = {.fd = stand_in->timer_fd, .events = POLLIN};
    uint64_t expirations;

    /* The read fails if the owner has moved the timer, or if the poll was interrupted. */
    while (read(timer.fd, &expirations, sizeof expirations) < 0) {
        raft_unlock(&stand_in->mutex);
        (void)poll(&timer, 1, -1);
        raft_lock(&stand_in->mutex);
    }
}

/* Unlocks the mutex meanwhile. */
static void take_over(struct raft_stand_in *stand_in)
{
    stand_in->state = REPLACED;
    raft_wake(&stand_in->changed);
    raft_unlock(&stand_in->mutex);

    raft_server_loop_wake_soon(stand_in->loop); /* The owner may have left work for a next turn. */
    raft_server_loop_run(stand_in->loop);

    raft_lock(&stand_in->mutex);
    stand_in->state = VACATED;
    raft_wake(&stand_in->changed);
}

static void obey_recall(void *context)
{
    raft_server_loop_stop(context);
}

static void *run_thread(void *context)
{
    struct raft_stand_in *stand_in = context;
    current = stand_in;

    raft_lock(&stand_in->mutex);
    while (!stand_in->is_ending) {
        await_timer(stand_in);
        if (stand_in->state == ABSENT) {
            take_over(stand_in);
        }
    }
    raft_unlock(&stand_in->mutex);
    return nullptr;
}

/* -- on the owner's thread ----------------------------------------------------------------------*/

static void destroy(struct raft_stand_in *stand_in)
{
    int failed = pthread_cond_destroy(&stand_in->changed);
    failed |= pthread_mutex_destroy(&stand_in->mutex);
    ASSERT(failed == 0);

    raft_file_close(&stand_in->timer_fd);
    raft_file_close(&stand_in->recall_fd);
    free(stand_in);
}

struct raft_stand_in *raft_stand_in_create(struct raft_server_loop *loop, uint64_t patience_ns)
{
    struct raft_stand_in *stand_in = raft_malloc(sizeof *stand_in);
    *stand_in = (struct raft_stand_in){
        .loop = loop,
        .patience_ns = patience_ns,
        .is_forced = raft_stand_in_is_forced(),
        .timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK),
        .recall_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
        .mutex = PTHREAD_MUTEX_INITIALIZER,
        .changed = PTHREAD_COND_INITIALIZER,
        .state = PRESENT,
    };

    bool has_descriptors = stand_in->timer_fd >= 0 && stand_in->recall_fd >= 0;
    if (!has_descriptors || raft_start_thread(&stand_in->thread, run_thread, stand_in) != 0) {
        destroy(stand_in);
        return nullptr;
    }

    raft_server_loop_watch(loop, stand_in->recall_fd, RAFT_SERVER_FIRST, obey_recall, loop);
    return stand_in;
}

void raft_stand_in_free(struct raft_stand_in **stand_in)
{
    struct raft_stand_in *ended = *stand_in;
    if (ended == nullptr) {
        return;
    }

    raft_lock(&ended->mutex);
    ASSERT(ended->state == PRESENT);
    ended->is_ending = true;
    set_timer(ended, raft_clock_ns());
    raft_unlock(&ended->mutex);

    int failed = pthread_join(ended->thread, nullptr);
    ASSERT(failed == 0);
    destroy(ended);
    *stand_in = nullptr;
}

/* Under the mutex. */
static void force_takeover(struct raft_stand_in *stand_in)
{
    set_timer(stand_in, raft_clock_ns());
    while (stand_in->state == ABSENT) {
        raft_wait(&stand_in->changed, &stand_in->mutex);
    }
}

void raft_stand_in_leave(struct raft_stand_in *stand_in)
{
    raft_lock(&stand_in->mutex);
    ASSERT(stand_in->state == PRESENT);
    stand_in->state = ABSENT;
    stand_in->owner = pthread_self();

    /* To save system calls, the timer is never stopped, and several writes share one setting. */
    uint64_t now = raft_clock_ns();
    if (stand_in->timer_at <= now + stand_in->patience_ns / 2) {
        set_timer(stand_in, now + stand_in->patience_ns);
    }

    if (stand_in->is_forced) {
        force_takeover(stand_in);
    }
    raft_unlock(&stand_in->mutex);
}

/* Under the mutex. */
static void recall(struct raft_stand_in *stand_in)
{
    eventfd_t ignored;
    int failed = eventfd_write(stand_in->recall_fd, 1);
    ASSERT(failed == 0);

    while (stand_in->state == REPLACED) {
        raft_wait(&stand_in->changed, &stand_in->mutex);
    }

    failed = eventfd_read(stand_in->recall_fd, &ignored);
    ASSERT(failed == 0);
}

void raft_stand_in_return(struct raft_stand_in *stand_in)
{
    raft_lock(&stand_in->mutex);
    ASSERT(stand_in->state != PRESENT);
    if (stand_in->state == REPLACED) {
        recall(stand_in);
    }

    stand_in->state = PRESENT;
    raft_unlock(&stand_in->mutex);
}

/* -- on any thread ------------------------------------------------------------------------------*/

bool raft_stand_in_is_forced(void)
{
    return secure_getenv("RAFTCTL_FORCE_TAKEOVERS") != nullptr;
}

bool raft_stand_in_is_caller(void)
{
    return current != nullptr;
}

pthread_t raft_stand_in_self(void)
{
    return current != nullptr ? current->owner : pthread_self();
}
