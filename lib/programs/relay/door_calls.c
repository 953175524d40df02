/* SPDX-License-Identifier: MIT
 *
 * Takes the socket calls of a program that has a door but no relay: a recipe's helper, or a server
 * in a container that forbids pidfd_getfd. The door cannot copy a descriptor of such a program. So
 * it makes the program's TCP sockets itself, and keeps each until it connects or listens.
 */
#include <errno.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "base/file.h"
#include "base/text.h"
#include "relay/door_internal.h"

/* The door does not see close(). So a socket that is never used stays until its place is needed. */
enum { KEPT_MAX = 256 };

static struct kept_socket {
    int fd;
    ino_t inode;      /* 0 = the place is free */
    uint64_t number;  /* counts the sockets; 0 = the place is free */
    bool is_unshared; /* it has SO_REUSEPORT only for its bind() */
} kept[KEPT_MAX];

static void forget(struct kept_socket *place)
{
    if (place->number != 0) {
        raft_file_close(&place->fd);
    }
    *place = (struct kept_socket){};
}

static void keep(int fd, ino_t inode)
{
    static uint64_t count;
    struct kept_socket *oldest = &kept[0];
    for (int i = 1; i < KEPT_MAX; i++) {
        if (kept[i].number < oldest->number) {
            oldest = &kept[i];
        }
    }

    forget(oldest);
    *oldest = (struct kept_socket){.fd = fd, .inode = inode, .number = ++count};
}

/* Returns the socket in the call's first argument, or nullptr. EACCES: the program hides it. */
static struct kept_socket *find_kept(const struct raft_sockets_call *call)
{
    char path[48];
    struct stat status;
    raft_text_format(path, sizeof path, "/proc/%d/fd/%d", call->thread, (int)call->arguments[0]);
    if (stat(path, &status) != 0 || !S_ISSOCK(status.st_mode)) {
        return nullptr;
    }

    for (int i = 0; i < KEPT_MAX; i++) {
        if (kept[i].inode == status.st_ino) {
            return &kept[i];
        }
    }
    return nullptr;
}

static int64_t make_socket(int calls, const struct raft_sockets_call *call)
{
    int family = (int)call->arguments[0];
    int type = (int)call->arguments[1];
    int protocol = (int)call->arguments[2];
    if ((family != AF_INET && family != AF_INET6) || (protocol != 0 && protocol != IPPROTO_TCP) ||
        (type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) != SOCK_STREAM) {
        return RAFT_SOCKETS_PASS;
    }

    struct stat status;
    int fd = socket(family, type, protocol);
    int given = fd >= 0 && fstat(fd, &status) == 0
                    ? raft_sockets_give(calls, call, fd, (type & SOCK_CLOEXEC) != 0)
                    : -1;
    if (given < 0) {
        int error = errno;
        raft_door_report_shortage(fd < 0 ? error : 0);
        raft_file_close(&fd);
        return -error;
    }

    keep(fd, status.st_ino);
    return given;
}

static int64_t make_listen(int calls, const struct raft_sockets_call *call,
                           const struct kept_socket *place)
{
    int fd = place->fd;
    if (place->is_unshared) {
        (void)setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &(int){0}, sizeof(int));
    }

    const struct raft_shm_port port = raft_relay_own_port(fd, RAFT_SHM_TCP);
    if (port.port == 0) {
        (void)raft_relay_bind(fd, &port); /* as the kernel would */
    }

    const struct raft_door_request request = {raft_door_draw_pass(), (int)call->arguments[1]};
    int front = raft_door_guard(fd, &request);
    if (front < 0) {
        raft_door_report_shortage(-front);
        return front;
    }

    (void)raft_sockets_give(calls, call, front, true); /* It may have too many open files. */
    return 0;
}

static int64_t make_call(int calls, const struct raft_sockets_call *call)
{
    if (call->number == SYS_socket) {
        return make_socket(calls, call);
    }

    if (call->number < 0) {
        raft_door_report(&(struct raft_door_refusal){.is_fatal = true, .text = RAFT_DOOR_32_BIT});
        return -EPERM;
    }

    errno = 0;
    struct kept_socket *place = find_kept(call);
    if (call->number == SYS_listen && errno == EACCES) {
        raft_door_report(
            &(struct raft_door_refusal){.is_fatal = true, .text = RAFT_DOOR_UNREADABLE});
        return -EPERM;
    }

    if (place == nullptr) {
        return RAFT_SOCKETS_PASS;
    }

    /* The front of an earlier listener may still be on that port. */
    if (call->number == SYS_bind) {
        place->is_unshared |= raft_relay_get_option(place->fd, SOL_SOCKET, SO_REUSEPORT) == 0;
        (void)setsockopt(place->fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
        (void)setsockopt(place->fd, SOL_SOCKET, SO_REUSEPORT, &(int){1}, sizeof(int));
        return RAFT_SOCKETS_PASS;
    }

    if (call->number != SYS_listen) {
        forget(place);
        return RAFT_SOCKETS_PASS;
    }

    /* After a failure the socket is kept, because a second listen() must not escape the door. */
    int64_t result = make_listen(calls, call, place);
    if (result == 0) {
        forget(place);
    }
    return result;
}

void raft_door_take_calls(struct raft_door_watch *calls)
{
    struct raft_sockets_call call;
    struct pollfd state = {.fd = calls->fd};
    if (raft_sockets_next(calls->fd, &call)) {
        raft_sockets_answer(calls->fd, &call, make_call(calls->fd, &call));
    } else if (poll(&state, 1, 0) > 0 && (state.revents & POLLHUP) != 0) { /* It has ended. */
        raft_door_watch(calls, 0);
    }
}
