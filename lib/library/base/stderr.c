/* SPDX-License-Identifier: MIT */
/* Writes lines to stderr, and queues those that would block (stderr.h). */
#include "base/stderr.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/lock.h"
#include "base/span.h"
#include "base/text.h"

enum { FLUSH_MS = 1000, LINE_BYTES = 3 * PATH_MAX };

struct queued_line {
    struct queued_line *next;
    uint64_t dropped; /* lines that followed this one */
    size_t bytes;
    char text[];
};

static struct backlog {
    pthread_mutex_t lock;
    pthread_cond_t drained;
    struct queued_line *first; /* stays in the list while it is written */
    struct queued_line *last;
    size_t bytes;
    bool has_writer;
    bool is_abandoned; /* a flush has timed out */
} backlog;

/* The child of a fork() has no writer thread, and its parent writes the queued lines. */
static void reset_backlog(void)
{
    backlog = (struct backlog){.lock = PTHREAD_MUTEX_INITIALIZER};
    raft_clock_condition(&backlog.drained);
}

static void init_backlog(void)
{
    reset_backlog();

    /* Both fail only without memory, and the lines can still be written then. */
    (void)pthread_atfork(nullptr, nullptr, reset_backlog);
    (void)atexit(raft_stderr_flush);
}

static void lock_backlog(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    int failed = pthread_once(&once, init_backlog);
    ASSERT(failed == 0);
    raft_lock(&backlog.lock);
}

/* Returns how many bytes are done: written, or lost because stderr is closed or its disk is full. A
 * pipe that poll() calls writable has room for PIPE_BUF bytes. */
static size_t write_while_ready(struct raft_span text, int timeout_ms)
{
    struct pollfd output = {.fd = STDERR_FILENO, .events = POLLOUT};
    size_t done = 0;
    while (done < text.bytes && poll(&output, 1, timeout_ms) > 0) {
        const char *rest = (const char *)text.data + done;
        ssize_t written = write(output.fd, rest, MIN(text.bytes - done, PIPE_BUF));
        if (written >= 0) {
            done += (size_t)written;
        } else if (errno != EAGAIN && errno != EINTR) {
            return text.bytes;
        }
    }

    return done;
}

/* Writes the first line, or the number of lines that were dropped after it. The caller holds the
 * lock, which is released during the write. */
static void write_first(void)
{
    struct queued_line *line = backlog.first;
    struct raft_span text = {line->text, line->bytes};

    char notice[96];
    if (line->bytes == 0) {
        raft_text_format(notice, sizeof notice,
                         "warning: dropped %" PRIu64 " log line%s, because stderr was not read\n",
                         line->dropped, raft_plural(line->dropped));
        text = (struct raft_span){notice, strlen(notice)};
        line->dropped = 0;
    }

    raft_unlock(&backlog.lock);
    (void)write_while_ready(text, -1); /* It waits until all bytes are done. */
    raft_lock(&backlog.lock);

    backlog.bytes -= line->bytes;
    line->bytes = 0;
    if (line->dropped == 0) {
        backlog.first = line->next;
        free(line);
    }
}

static void *run_writer(void *context)
{
    raft_lock(&backlog.lock);
    while (backlog.first != nullptr) {
        write_first();
    }

    backlog.has_writer = false;
    backlog.is_abandoned = false;
    raft_wake(&backlog.drained);
    raft_unlock(&backlog.lock);
    return context;
}

/* If no thread can be started, the next line or flush tries again. */
static void start_writer(void)
{
    if (backlog.first == nullptr || backlog.has_writer) {
        return;
    }

    pthread_t thread;
    backlog.has_writer = raft_start_thread(&thread, run_writer, nullptr) == 0;
    if (backlog.has_writer) {
        int failed = pthread_detach(thread);
        ASSERT(failed == 0);
    }
}

/* Uses malloc() directly, because a failed raft_malloc() is reported through this file. */
static void queue_line(const char *text, size_t bytes)
{
    bool fits = backlog.bytes + bytes <= RAFT_STDERR_BUFFER_BYTES;
    struct queued_line *line = fits ? malloc(sizeof *line + bytes) : nullptr;
    if (line == nullptr) {
        if (backlog.first != nullptr) {
            backlog.last->dropped++;
        }
        return;
    }

    *line = (struct queued_line){.bytes = bytes};
    memcpy(line->text, text, bytes);

    if (backlog.first == nullptr) {
        backlog.first = line;
    } else {
        backlog.last->next = line;
    }
    backlog.last = line;
    backlog.bytes += bytes;
}

void raft_stderr_print(const char *format, ...)
{
    char text[LINE_BYTES];
    va_list list;
    va_start(list, format);
    raft_text_vformat(text, sizeof text, format, list);
    va_end(list);

    /* A supervised node has replaced the stream with one that rotates a regular file. */
    if (fileno(stderr) != STDERR_FILENO) {
        (void)fputs(text, stderr);
        return;
    }

    lock_backlog();
    size_t bytes = strlen(text);
    size_t done =
        backlog.first == nullptr ? write_while_ready((struct raft_span){text, bytes}, 0) : 0;
    if (done < bytes) {
        queue_line(text + done, bytes - done);
    }

    start_writer();
    raft_unlock(&backlog.lock);
}

void raft_stderr_flush(void)
{
    const struct timespec end = raft_clock_after(FLUSH_MS);
    lock_backlog();
    start_writer();

    while (backlog.has_writer && !backlog.is_abandoned) {
        if (pthread_cond_timedwait(&backlog.drained, &backlog.lock, &end) != 0) {
            backlog.is_abandoned = backlog.has_writer;
        }
    }

    raft_unlock(&backlog.lock);
}
