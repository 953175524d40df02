/* SPDX-License-Identifier: MIT */
/* A thread empties the pipes, so that a slow reader of the output does not delay the relay. */
#include "test/tee.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/file.h"
#include "base/lock.h"

enum { KEPT_BYTES = 1 << 20, PIECE_BYTES = 64 << 10 };
enum { END, STREAMS = STDERR_FILENO + 1 }; /* Both arrays are indexed by a stream's descriptor. */

static struct pollfd sources[STREAMS]; /* pipes, and an eventfd at END */
static int originals[STREAMS];         /* -1 = the stream is not replaced */
static pthread_t thread;
static pid_t owner; /* of the thread; 0 = there is none */
static char kept[2 * KEPT_BYTES + PIECE_BYTES];
static size_t kept_bytes;

static bool pass_on(int fd, const char *piece, size_t bytes)
{
    while (bytes > 0) {
        /* Whoever shares the descriptor may have made it non-blocking. */
        (void)poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, -1);
        ssize_t written = write(fd, piece, bytes);
        if (written < 0 && errno != EAGAIN) {
            return false;
        }

        if (written > 0) {
            piece += written;
            bytes -= (size_t)written;
        }
    }
    return true;
}

static void copy_piece(int stream)
{
    if (kept_bytes >= sizeof kept - PIECE_BYTES) {
        memmove(kept, kept + kept_bytes - KEPT_BYTES, KEPT_BYTES);
        kept_bytes = KEPT_BYTES;
    }

    /* If our reader has left, the writers get the SIGPIPE that they would get without us. */
    ssize_t bytes = read(sources[stream].fd, kept + kept_bytes, PIECE_BYTES);
    if (bytes <= 0 || !pass_on(originals[stream], kept + kept_bytes, (size_t)bytes)) {
        raft_file_close(&sources[stream].fd);
        return;
    }
    kept_bytes += (size_t)bytes;
}

/* A daemon may keep a pipe open, so the thread ends as soon as the pipes are empty. */
static void *copy_streams(void *)
{
    while (poll(sources, STREAMS, -1) > 1 || sources[END].revents == 0) {
        for (int stream = STDOUT_FILENO; stream < STREAMS; stream++) {
            if (sources[stream].revents != 0) {
                copy_piece(stream);
            }
        }
    }
    return nullptr;
}

/* The message of a fatal error may still be in a pipe. */
static void end_at_exit(void)
{
    if (owner == getpid()) {
        (void)tee_end();
    }
}

void tee_begin(const struct call *call)
{
    sources[END] = (struct pollfd){.fd = eventfd(0, EFD_CLOEXEC), .events = POLLIN};
    int pipes[STREAMS][2] = {[STDOUT_FILENO] = {-1, -1}, [STDERR_FILENO] = {-1, -1}};
    for (int stream = STDOUT_FILENO; stream < STREAMS; stream++) {
        originals[stream] = isatty(stream) ? -1 : fcntl(stream, F_DUPFD_CLOEXEC, STREAMS);
        if (sources[END].fd < 0 ||
            (originals[stream] >= 0 && pipe2(pipes[stream], O_CLOEXEC) < 0)) {
            fatal(call, EXIT_FALSE, "cannot create a pipe: %s", strerror(errno));
        }
        sources[stream] = (struct pollfd){.fd = pipes[stream][0], .events = POLLIN};
    }

    int error = raft_start_thread(&thread, copy_streams, nullptr);
    if (error != 0) {
        fatal(call, EXIT_FALSE, "cannot start a thread: %s", strerror(error));
    }

    owner = getpid();
    (void)atexit(end_at_exit);

    /* Two streams with one destination share a pipe, which keeps their order. */
    bool is_joined = raft_file_is_same("/proc/self/fd/1", "/proc/self/fd/2");
    (void)dup2(pipes[STDOUT_FILENO][1], STDOUT_FILENO); /* With -1, the stream stays. */
    (void)dup2(pipes[is_joined ? STDOUT_FILENO : STDERR_FILENO][1], STDERR_FILENO);
    raft_file_close(&pipes[STDOUT_FILENO][1]);
    raft_file_close(&pipes[STDERR_FILENO][1]);
}

const char *tee_end(void)
{
    (void)eventfd_write(sources[END].fd, 1); /* It fails only if its counter overflows. */
    (void)pthread_join(thread, nullptr);
    owner = 0;
    (void)dup2(originals[STDOUT_FILENO], STDOUT_FILENO);
    (void)dup2(originals[STDERR_FILENO], STDERR_FILENO);

    for (char *nul = kept; (nul = memchr(nul, 0, kept_bytes - (size_t)(nul - kept))) != nullptr;) {
        *nul = '?';
    }
    kept[kept_bytes] = '\0';
    return originals[STDOUT_FILENO] >= 0 || originals[STDERR_FILENO] >= 0 ? kept : nullptr;
}
