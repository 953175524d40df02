/* SPDX-License-Identifier: MIT */
/* Finds and watches the owner of a run, and remembers that it has exited. */
#include "supervisor/owner.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include "base/file.h"
#include "base/lock.h"
#include "base/process.h"
#include "base/text.h"

bool raft_owner_find(uint32_t pid, struct raft_owner *owner)
{
    char state;
    uint64_t start_ticks;
    if (!raft_process_read_state(pid, &state, &start_ticks)) {
        return false;
    }

    /* /proc also shows zombies and threads, which cannot be watched. */
    int pidfd = raft_process_find(pid, start_ticks);
    if (pidfd < 0) {
        return false;
    }

    raft_file_close(&pidfd);
    *owner = (struct raft_owner){pid, start_ticks};
    return true;
}

static const char *find_exit_file(const struct raft_paths *paths, char path[PATH_MAX])
{
    raft_text_format(path, PATH_MAX, "%s/" RAFT_OWNER_EXIT_FILE, paths->data);
    return path;
}

void raft_owner_note_exit(const struct raft_paths *paths)
{
    char path[PATH_MAX];
    int fd = open(find_exit_file(paths, path), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    raft_file_close(&fd);
}

void raft_owner_forget_exit(const struct raft_paths *paths)
{
    char path[PATH_MAX];
    (void)unlink(find_exit_file(paths, path)); /* It usually does not exist. */
}

bool raft_owner_has_exited(const struct raft_paths *paths)
{
    char path[PATH_MAX];
    return access(find_exit_file(paths, path), F_OK) == 0;
}

enum { GRACE_MS = 10000 };

/* pidfds for the thread of raft_owner_watch_as_node(). */
static int watched_owner = -1;
static int watched_supervisor = -1;

static void await_exit(int pidfd)
{
    struct pollfd end = {.fd = pidfd, .events = POLLIN};
    while (pidfd >= 0 && poll(&end, 1, -1) < 0 && errno == EINTR) {
    }
}

static void *end_with_owner(void *)
{
    await_exit(watched_owner);

    /* As long as the supervisor lives, it stops the nodes, and records that. */
    await_exit(watched_supervisor);

    kill(getpid(), SIGTERM);
    (void)poll(nullptr, 0, GRACE_MS); /* An early return only shortens the grace period. */
    kill(getpid(), SIGKILL);
    return nullptr;
}

void raft_owner_watch_as_node(const struct raft_shm *shm)
{
    const struct raft_owner owner = raft_note_owner_read(shm);
    struct raft_shm_cluster cluster;
    if (owner.pid == 0 || !raft_shm_cluster_read(shm, &cluster)) {
        return;
    }

    /* If the owner has exited already, the supervisor that starts this node also stops it. */
    watched_owner = raft_process_find(owner.pid, owner.start_ticks);
    if (watched_owner < 0) {
        return;
    }
    watched_supervisor = raft_process_find(cluster.supervisor_pid, cluster.supervisor_start_ticks);

    /* Without the thread, the supervisor still watches the owner. */
    pthread_t thread;
    if (raft_start_thread(&thread, end_with_owner, nullptr) == 0) {
        pthread_detach(thread);
    }
}
