/* SPDX-License-Identifier: MIT
 *
 * The caller sends one byte to the sentinel, which replies with the set of its pending signals.
 */
#include "process/sentinel.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "base/process.h"

enum { STOPPED_CHECK_MS = 20 };

static size_t count_bytes(const char *path)
{
    char part[4096];
    size_t bytes = 0;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    for (ssize_t got; (got = read(fd, part, sizeof part)) > 0;) {
        bytes += (size_t)got;
    }

    raft_file_close(&fd);
    return bytes;
}

/* pkill and test scripts find the caller by its name, arguments or environment. If they signalled
 * this process too, that would look like a signal for the group. */
static void rename_process(const char *name)
{
    /* The arguments lie in a row in memory, from argv[0] on. The environment follows them. */
    size_t arguments_bytes = count_bytes("/proc/self/cmdline");
    memset(program_invocation_name, 0, arguments_bytes + count_bytes("/proc/self/environ"));

    (void)snprintf(program_invocation_name, arguments_bytes, "%s", name);
    prctl(PR_SET_NAME, name);
}

/* Linux signals the members of a group one by one, and holds its tasklist_lock meanwhile. setpgid()
 * waits for that lock. No group has this id, so the call changes nothing. */
static void await_group_signals(void)
{
    (void)setpgid(0, INT_MAX);
}

[[noreturn]] static void run_sentinel(int socket, pid_t caller)
{
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, nullptr);

    /* While it is stopped, it would not notice the end of the socket. */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != caller) {
        _exit(0);
    }

    rename_process("exec-sentinel");
    raft_process_close(0, socket - 1);
    raft_process_close(socket + 1, INT_MAX);

    for (char request; recv(socket, &request, sizeof request, 0) > 0;) {
        sigset_t pending;
        sigemptyset(&pending);

        await_group_signals(); /* The caller may have got one that is not here yet. */
        for (int number; (number = sigtimedwait(&all, nullptr, &(struct timespec){0})) > 0;) {
            sigaddset(&pending, number);
        }
        await_group_signals(); /* One of these may not have reached the caller yet. */

        (void)send(socket, &pending, sizeof pending, MSG_NOSIGNAL); /* The caller may have ended. */
    }
    _exit(0);
}

bool raft_sentinel_start(struct raft_sentinel *sentinel)
{
    int sockets[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) != 0) {
        return false;
    }

    pid_t caller = getpid();
    *sentinel = (struct raft_sentinel){.pid = fork(), .socket = sockets[0]};
    if (sentinel->pid == 0) {
        run_sentinel(sockets[1], caller);
    }

    raft_file_close(&sockets[1]);
    if (sentinel->pid < 0) {
        raft_file_close(&sentinel->socket);
    }
    return sentinel->pid > 0;
}

static bool is_stopped(pid_t child)
{
    siginfo_t info = {.si_pid = 0};
    return waitid(P_PID, (id_t)child, &info, WSTOPPED | WNOHANG) == 0 && info.si_pid != 0;
}

void raft_sentinel_take(const struct raft_sentinel *sentinel, sigset_t *signals)
{
    (void)send(sentinel->socket, "?", 1, MSG_NOSIGNAL); /* After an error recv() fails too. */

    /* A user may have stopped the group, and then continued only this process. */
    bool was_stopped = false;
    struct pollfd reply = {.fd = sentinel->socket, .events = POLLIN};
    while (poll(&reply, 1, STOPPED_CHECK_MS) <= 0) {
        if (is_stopped(sentinel->pid)) {
            was_stopped = true;
            kill(sentinel->pid, SIGCONT);
        }
    }

    sigset_t pending;
    if (recv(sentinel->socket, &pending, sizeof pending, 0) != (ssize_t)sizeof pending) {
        return;
    }

    /* That SIGCONT came from the loop above, and was not sent to the group. */
    if (was_stopped) {
        sigdelset(&pending, SIGCONT);
    }
    sigorset(signals, signals, &pending);
}

void raft_sentinel_stop(struct raft_sentinel *sentinel)
{
    kill(sentinel->pid, SIGKILL);
    (void)waitpid(sentinel->pid, nullptr, 0); /* Its status is known. */
    raft_file_close(&sentinel->socket);
}
