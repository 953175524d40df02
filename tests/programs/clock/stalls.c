/* SPDX-License-Identifier: MIT
 *
 * A library for LD_PRELOAD. It delays raftctl's programs at random, where a busy machine would:
 * after a thread was woken, and after it has woken another one. Rare races in tests then become
 * frequent. raftctl itself is delayed only as a supervisor, because a slow observer hides races.
 */
#include <dlfcn.h>
#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { STALL_MS_MAX = 60 };
enum { EARLY_CALLS = 30, EARLY_ONE_IN = 6 }; /* Many races are at the start of a process. */
enum { LATER_ONE_IN = 60 };

static bool is_delayed;
static _Atomic uint64_t calls;

/* glibc passes the arguments of main() to constructors. */
__attribute__((constructor)) static void choose(int argc, char **argv)
{
    const char *name = program_invocation_short_name;
    if (strcmp(name, "raftctl") == 0) {
        is_delayed = argc > 1 && strcmp(argv[1], "supervise") == 0;
    } else {
        is_delayed = strcmp(name, "raftnode") == 0 || strcmp(name, "raftadapter") == 0 ||
                     strcmp(name, "raftserver") == 0;
    }
}

static void stall(void)
{
    int saved = errno;
    uint32_t drawn[2];
    if (is_delayed && getrandom(drawn, sizeof drawn, 0) == (ssize_t)sizeof drawn) {
        uint32_t one_in = calls++ < EARLY_CALLS ? EARLY_ONE_IN : LATER_ONE_IN;
        const struct timespec delay = {.tv_nsec = (long)(drawn[1] % STALL_MS_MAX) * 1000000};
        if (drawn[0] % one_in == 0) {
            (void)nanosleep(&delay, NULL); /* A signal only makes the delay shorter. */
        }
    }
    errno = saved;
}

/* Defines a function that calls the C library's function of the same name, and then may stall. */
#define STALL_AFTER(type, name, parameters, ...)                                                   \
    type name parameters                                                                           \
    {                                                                                              \
        static void *_Atomic next;                                                                 \
        if (next == NULL) {                                                                        \
            next = dlsym(RTLD_NEXT, #name);                                                        \
        }                                                                                          \
        type result = (__extension__(__typeof__(name) *) next)(__VA_ARGS__);                       \
        stall();                                                                                   \
        return result;                                                                             \
    }

STALL_AFTER(int, close, (int fd), fd)
STALL_AFTER(int, fdatasync, (int fildes), fildes)
STALL_AFTER(int, poll, (struct pollfd * fds, nfds_t nfds, int timeout), fds, nfds, timeout)
STALL_AFTER(int, epoll_wait, (int epfd, struct epoll_event *events, int maxevents, int timeout),
            epfd, events, maxevents, timeout)
STALL_AFTER(ssize_t, send, (int fd, const void *buf, size_t n, int flags), fd, buf, n, flags)
STALL_AFTER(ssize_t, sendmsg, (int fd, const struct msghdr *message, int flags), fd, message, flags)
STALL_AFTER(ssize_t, write, (int fd, const void *buf, size_t n), fd, buf, n)
