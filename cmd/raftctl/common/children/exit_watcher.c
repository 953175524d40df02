/* SPDX-License-Identifier: MIT
 *
 * Watches processes and the reader of standard output with epoll, on a thread. When one of them
 * ends, the thread "rings the bell": it wakes the commands that wait on the status table's futex.
 */
#include "children/exit_watcher.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/process.h"

/* What an event of epoll is about. */
enum watched { WATCHED_STOP, WATCHED_READER, WATCHED_PROCESS };

/* How often to check the reader of standard output if the watcher could not be started. */
enum { RECHECK_NS = 500000000 };

enum { SUPERVISOR = RAFT_NODES_MAX }; /* its place in the list, after the slots of the nodes */

struct watched_process {
    uint32_t pid; /* 0 = none yet */
    uint64_t start_ticks;
    int pidfd; /* -1 = it had ended already */
};

struct exit_watcher {
    pthread_t thread;
    struct raft_shm *shm; /* for its bell, which wakes the command */
    int epoll;
    int stop; /* an eventfd that ends the thread */
    atomic_bool reader_left;
    struct watched_process processes[SUPERVISOR + 1]; /* only for the command's own thread */
};

/* Each descriptor is reported once. EPOLLERR and EPOLLHUP need no flag (epoll_ctl(2)). */
static bool watch_fd(const struct exit_watcher *watcher, int fd, enum watched what)
{
    struct epoll_event event = {
        .events = what == WATCHED_READER ? EPOLLONESHOT : EPOLLONESHOT | EPOLLIN, .data.u32 = what};
    return epoll_ctl(watcher->epoll, EPOLL_CTL_ADD, fd, &event) == 0;
}

/* Wakes the waiters. Retries if the table's rate limit has dropped the wake-up. */
static void ring(struct raft_shm *shm)
{
    while (!raft_shm_ring(shm)) {
        (void)poll(nullptr, 0, 1); /* the table's own limit is one ring a millisecond */
    }
}

static void *run_thread(void *context)
{
    struct exit_watcher *watcher = context;
    for (;;) {
        struct epoll_event event;
        int count = epoll_wait(watcher->epoll, &event, 1, -1);
        if (count < 0 && errno == EINTR) {
            continue; /* as after SIGSTOP and SIGCONT */
        }
        if (count < 0 || event.data.u32 == WATCHED_STOP) {
            return nullptr;
        }

        if (event.data.u32 == WATCHED_READER) {
            atomic_store(&watcher->reader_left, true);
        }
        ring(watcher->shm);
    }
}

static void free_watcher(struct exit_watcher *watcher)
{
    for (uint32_t i = 0; i <= SUPERVISOR; i++) {
        raft_file_close(&watcher->processes[i].pidfd);
    }
    raft_shm_close(&watcher->shm);
    raft_file_close(&watcher->stop);
    raft_file_close(&watcher->epoll);
    free(watcher);
}

struct exit_watcher *exit_watcher_start(const struct raft_paths *paths)
{
    char path[PATH_MAX];
    char message[160];
    struct exit_watcher *watcher = raft_calloc(1, sizeof *watcher);
    for (uint32_t i = 0; i <= SUPERVISOR; i++) {
        watcher->processes[i].pidfd = -1;
    }

    raft_paths_table(paths, path, sizeof path);
    watcher->epoll = epoll_create1(EPOLL_CLOEXEC);
    watcher->stop = eventfd(0, EFD_CLOEXEC);
    (void)watch_fd(watcher, STDOUT_FILENO, WATCHED_READER); /* fails for a regular file */

    if (watch_fd(watcher, watcher->stop, WATCHED_STOP) &&
        raft_shm_open(path, true, &watcher->shm, message, sizeof message) == RAFT_OK &&
        pthread_create(&watcher->thread, nullptr, run_thread, watcher) == 0) {
        return watcher;
    }

    free_watcher(watcher);
    return nullptr;
}

/* Watches a process in place of the former one. Rings if it has ended since the view was read. */
static void watch_process(struct exit_watcher *watcher, uint32_t place, uint32_t pid,
                          uint64_t start_ticks)
{
    struct watched_process *process = &watcher->processes[place];
    if (process->pid == pid && process->start_ticks == start_ticks) {
        return;
    }

    raft_file_close(&process->pidfd);
    *process = (struct watched_process){pid, start_ticks, raft_process_find(pid, start_ticks)};
    if (!watch_fd(watcher, process->pidfd, WATCHED_PROCESS)) {
        ring(watcher->shm);
    }
}

void exit_watcher_update(struct exit_watcher *watcher, const struct raft_view *view)
{
    if (watcher == nullptr) {
        return;
    }

    if (view->supervised) {
        watch_process(watcher, SUPERVISOR, view->cluster.supervisor_pid,
                      view->cluster.supervisor_start_ticks);
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (node->process != RAFT_SHM_PROCESS_DOWN && node->process != RAFT_SHM_PROCESS_BACKOFF) {
            watch_process(watcher, node->slot, node->service.pid, node->service.start_ticks);
        }
    }
}

bool exit_watcher_wait(struct exit_watcher *watcher, const struct raft_shm *shm, uint32_t bell,
                       uint64_t limit_ns)
{
    if (watcher != nullptr) {
        if (!atomic_load(&watcher->reader_left)) {
            (void)raft_shm_bell_wait(shm, bell, limit_ns); /* A timeout is no error. */
        }
        return !atomic_load(&watcher->reader_left);
    }

    struct pollfd reader = output_reader();
    limit_ns = MIN(limit_ns, RECHECK_NS);
    (void)raft_shm_bell_wait(shm, bell, limit_ns); /* A timeout is no error. */
    return poll(&reader, 1, 0) <= 0;
}

struct pollfd output_reader(void)
{
    /* POLLERR and POLLHUP are reported without being asked for (poll(2)). */
    return (struct pollfd){.fd = STDOUT_FILENO};
}

int catch_signals(void)
{
    return raft_process_catch((const int[]){SIGINT, SIGTERM, SIGHUP, 0}, nullptr);
}

void exit_watcher_stop(struct exit_watcher **watcher)
{
    if (*watcher != nullptr) {
        (void)eventfd_write((*watcher)->stop, 1); /* The counter cannot overflow. */
        pthread_join((*watcher)->thread, nullptr);
        free_watcher(*watcher);
        *watcher = nullptr;
    }
}
