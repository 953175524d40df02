/* SPDX-License-Identifier: MIT
 *
 * Tests whether a door can work, starts its process, and talks to it.
 */
#include "relay/door.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/descriptors.h"
#include "base/file.h"
#include "base/process.h"
#include "base/text.h"
#include "http/account.h"
#include "relay/door_internal.h"

enum { TEST_MS = 2000 };

struct raft_door {
    pid_t pid;
    int requests;
    int refusals;
};

/* Returns whether a new connection to the port arrives at this listener, with our user. */
static bool arrives_at(int listener, const struct raft_shm_pass *pass)
{
    const struct raft_shm_port port = raft_relay_own_port(listener, RAFT_SHM_TCP);
    int client = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (pass != nullptr) {
        raft_door_show_pass(client, *pass);
    }

    const struct raft_relay_name name = raft_relay_make_name(client, &port);
    (void)raft_relay_connect(client, &name); /* After an error nothing arrives. */
    (void)poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, TEST_MS);

    uid_t user = 0;
    int accepted = accept4(listener, nullptr, nullptr, SOCK_CLOEXEC);
    int accounts = raft_account_open(listener);
    bool has_arrived = raft_account_find(accounts, accepted, &user) && user == geteuid();

    raft_file_close(&accounts);
    raft_file_close(&accepted);
    raft_file_close(&client);
    return has_arrived;
}

static bool can_switch(void)
{
    const struct raft_door_request request = {raft_door_draw_pass(), SOMAXCONN};
    const struct raft_shm_port loopback = raft_relay_loopback(true, RAFT_SHM_TCP);
    int fd = raft_relay_open_socket(&loopback);
    int front = raft_door_open_front(fd);
    bool works = front >= 0 && raft_door_listen_behind(front, fd, &request) &&
                 arrives_at(front, nullptr) && arrives_at(fd, &request.pass);

    raft_file_close(&fd);
    raft_file_close(&front);
    return works;
}

static const char *find_obstacle(void)
{
    if (raft_account_is_shared(geteuid())) {
        return "all users have the same id in this user namespace";
    }

    switch (raft_sockets_try_giving()) {
    case 0:
        break;
    case EBUSY:
        return "another program already intercepts the system calls of this shell with seccomp";
    case ENOTSUP:
        return "that requires Linux 5.9 or later";
    case EAGAIN:
        return "no thread can be started (see ulimit -u)";
    default:
        return "that requires seccomp filters, on x86-64 or arm64";
    }

    return can_switch() ? nullptr : "SO_REUSEPORT filters or IP options do not work here";
}

bool raft_door_test(char *why, size_t why_bytes)
{
    const char *obstacle = find_obstacle();
    if (obstacle != nullptr) {
        raft_text_format(why, why_bytes,
                         "cannot close the servers' ports to other users: %s; to leave them "
                         "open, " RAFT_DOOR_WAY_OUT " (for a whole suite)",
                         obstacle);
    }
    return obstacle == nullptr;
}

/* Keeps only stderr and these descriptors, which get the numbers after it. -1 stays -1. */
static void keep_descriptors(int *fds, int count)
{
    const int first = STDERR_FILENO + 1;
    for (int i = 0; i < count; i++) {
        fds[i] = fcntl(fds[i], F_DUPFD, first + count);
    }

    raft_process_close(STDIN_FILENO, STDOUT_FILENO);
    raft_process_close(first, first + count - 1);
    for (int i = 0; i < count; i++) {
        fds[i] = dup2(fds[i], first + i);
    }
    raft_process_close(first + count, INT_MAX);
}

[[noreturn]] static void run_child(int requests, int refusals, int calls, const char *marker)
{
    /* It ends when its parent closes `requests`, so that it outlasts a program that is stopping. */
    sigset_t signals;
    sigfillset(&signals);
    sigdelset(&signals, SIGSEGV); /* If it is blocked, a sanitizer cannot report a crash. */
    sigprocmask(SIG_SETMASK, &signals, nullptr);

    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &files);
    }

    int fds[] = {requests, refusals, calls};
    keep_descriptors(fds, sizeof fds / sizeof fds[0]);
    raft_door_run(fds[0], fds[1], fds[2], marker);
}

struct raft_door *raft_door_open(int calls, const char *marker)
{
    int requests[2] = {-1, -1};
    int refusals[2] = {-1, -1};
    bool has_sockets = socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, requests) == 0 &&
                       socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, refusals) == 0;
    pid_t pid = has_sockets ? fork() : -1;
    if (pid == 0) {
        run_child(requests[1], refusals[1], calls, marker);
    }

    raft_file_close(&calls);
    raft_file_close(&requests[1]);
    raft_file_close(&refusals[1]);
    if (pid < 0) {
        raft_file_close(&requests[0]);
        raft_file_close(&refusals[0]);
        return nullptr;
    }

    struct raft_door *door = raft_malloc(sizeof *door);
    *door = (struct raft_door){pid, requests[0], refusals[0]};
    return door;
}

void raft_door_close(struct raft_door **closed)
{
    struct raft_door *door = *closed;
    if (door == nullptr) {
        return;
    }

    (void)shutdown(door->requests, SHUT_RDWR); /* A child that was just forked may have a copy. */
    while (waitpid(door->pid, nullptr, 0) < 0 && errno == EINTR) {
    }

    close(door->requests);
    close(door->refusals);
    free(door);
    *closed = nullptr;
}

int raft_door_listen(const struct raft_door *door, int calls, const struct raft_sockets_call *call,
                     int fd, struct raft_shm_pass pass)
{
    struct raft_door_request request = {};
    request.pass = pass;
    request.backlog = (int)call->arguments[1];

    int error = 0;
    int front = -1;
    struct raft_descriptors_message answer = {.parts = &(struct iovec){&error, sizeof error},
                                              .parts_count = 1,
                                              .fds = &front,
                                              .fds_max = 1};
    const struct raft_span bytes = {&request, sizeof request};
    if (raft_descriptors_send(door->requests, bytes, &fd, 1) < 0 ||
        raft_descriptors_receive(door->requests, &answer, 0) != (ssize_t)sizeof error) {
        return -ECONNABORTED;
    }

    if (front >= 0) {
        (void)raft_sockets_give(calls, call, front, true); /* It may have too many open files. */
        close(front);
    }
    return -error;
}

int raft_door_fd(const struct raft_door *door)
{
    return door->refusals;
}

enum raft_door_news raft_door_next(const struct raft_door *door, struct raft_door_refusal *refusal)
{
    ssize_t got = recv(door->refusals, refusal, sizeof *refusal, MSG_DONTWAIT);
    if (got < 0) {
        return RAFT_DOOR_QUIET;
    }

    if (got == 0) {
        *refusal = (struct raft_door_refusal){
            .is_fatal = true, .text = "the process that guards its ports has ended"};
    }
    return refusal->is_fatal ? RAFT_DOOR_ENDED : RAFT_DOOR_REFUSED;
}
