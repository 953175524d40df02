/* SPDX-License-Identifier: MIT */
#include "lines.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/words.h"
#include "program/message.h"

enum { LOOK_NS = 200000, READ_BYTES = 1 << 16 };

static void close_end(int *fd)
{
    if (*fd >= 0) {
        (void)close(*fd);
        *fd = -1;
    }
}

/* Starts the program with pipes as stdin and stdout. */
static enum raft_error spawn(struct lines *lines, const struct lines_options *options,
                             char *const *argv, char *message, size_t message_bytes)
{
    int input[2] = {-1, -1};
    int output[2] = {-1, -1};
    if (pipe2(input, O_CLOEXEC) != 0 || pipe2(output, O_CLOEXEC) != 0) {
        (void)snprintf(message, message_bytes, "cannot make a pipe: %s", strerror(errno));
        close_end(&input[0]);
        close_end(&input[1]);
        return RAFT_LIMIT;
    }
    const struct raft_program_options program = {.argv = argv,
                                                 .environment = environ,
                                                 .folder = options->folder,
                                                 .input = input[0],
                                                 .output = output[1],
                                                 .errors = STDERR_FILENO,
                                                 .has_clock = options->has_clock,
                                                 .time = options->time};
    enum raft_error error = raft_program_start(&program, &lines->program, message, message_bytes);
    close_end(&input[0]);
    close_end(&output[1]);
    lines->input = input[1];
    lines->output = output[0];
    /* Reading and writing never block the loop. */
    int failed =
        fcntl(lines->input, F_SETFL, O_NONBLOCK) | fcntl(lines->output, F_SETFL, O_NONBLOCK);
    ASSERT(failed == 0);
    return error;
}

static void watch(const struct lines *lines, int fd)
{
    int failed =
        epoll_ctl(lines->ready, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = EPOLLIN});
    ASSERT(failed == 0);
}

enum raft_error lines_start(struct lines *lines, const struct lines_options *options, char *message,
                            size_t message_bytes)
{
    const struct raft_words_rules rules = {.value = NULL};
    struct raft_words words;
    enum raft_error error = RAFT_INVALID;
    *lines = (struct lines){.input = -1, .output = -1, .timer = -1, .ready = -1};
    if (raft_words_split(options->command, &rules, &words, message, message_bytes)) {
        char *argv[RAFT_WORDS_MAX + 1] = {NULL};
        memcpy(argv, words.words, words.count * sizeof *argv);
        error = spawn(lines, options, argv, message, message_bytes);
    }
    raft_words_finish(&words);
    if (error == RAFT_OK) {
        lines->timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
        lines->ready = epoll_create1(EPOLL_CLOEXEC);
        ASSERT(lines->timer >= 0 && lines->ready >= 0);
        watch(lines, lines->output);
        watch(lines, lines->timer);
        watch(lines, raft_program_fd(lines->program));
    }
    return error;
}

static void set_timer(const struct lines *lines, bool is_on)
{
    const struct itimerspec soon = {.it_value.tv_nsec = is_on ? LOOK_NS : 0};
    int failed = timerfd_settime(lines->timer, 0, &soon, NULL);
    ASSERT(failed == 0);
}

bool lines_write(struct lines *lines, struct raft_span line)
{
    size_t used = lines->waiting_bytes - lines->waiting_from;
    if (line.bytes + 1 > LINES_WAITING_MAX - used) {
        return false;
    }
    if (lines->waiting_from > 0) {
        memmove(lines->waiting, lines->waiting + lines->waiting_from, used);
        lines->waiting_from = 0;
        lines->waiting_bytes = used;
    }
    lines->waiting = realloc(lines->waiting, used + line.bytes + 1);
    ASSERT(lines->waiting != NULL);
    memcpy(lines->waiting + used, line.data, line.bytes);
    lines->waiting[used + line.bytes] = '\n';
    lines->waiting_bytes = used + line.bytes + 1;
    (void)lines_flush(lines);
    return true;
}

/* Has the program read all that was written? */
static bool is_pipe_empty(const struct lines *lines)
{
    int unread = 0;
    return ioctl(lines->input, FIONREAD, &unread) == 0 && unread == 0;
}

bool lines_flush(struct lines *lines)
{
    while (lines->waiting_from < lines->waiting_bytes &&
           (lines->line_left > 0 || is_pipe_empty(lines))) {
        const char *at = lines->waiting + lines->waiting_from;
        size_t left = lines->waiting_bytes - lines->waiting_from;
        if (lines->line_left == 0) {
            const char *end = memchr(at, '\n', left);
            ASSERT(end != NULL);
            lines->line_left = (size_t)(end - at) + 1;
        }
        ssize_t written = write(lines->input, at, lines->line_left);
        if (written <= 0) { /* It is full, or the program has closed it. */
            break;
        }
        lines->waiting_from += (size_t)written;
        lines->line_left -= (size_t)written;
    }
    bool is_done = lines->waiting_from == lines->waiting_bytes;
    set_timer(lines, !is_done);
    return is_done && is_pipe_empty(lines);
}

/* Reads what is there. Returns false if there is nothing more now. */
static bool read_more(struct lines *lines)
{
    size_t left = lines->read_bytes - lines->read_from;
    if (lines->read_from > 0) {
        memmove(lines->read, lines->read + lines->read_from, left);
        lines->read_from = 0;
        lines->read_bytes = left;
    }
    if (left > RAFT_PROGRAM_LINE_MAX) { /* It is cut: the parser says that it is too long. */
        lines->read[left - 1] = '\n';
        return true;
    }
    lines->read = realloc(lines->read, left + READ_BYTES);
    ASSERT(lines->read != NULL);
    ssize_t bytes = read(lines->output, lines->read + left, READ_BYTES);
    lines->read_bytes += bytes > 0 ? (size_t)bytes : 0;
    if (bytes == 0) { /* A closed pipe is always readable. It may be removed already. */
        (void)epoll_ctl(lines->ready, EPOLL_CTL_DEL, lines->output, NULL);
    }
    return bytes > 0;
}

bool lines_read(struct lines *lines, struct raft_span *line)
{
    do {
        const char *at = lines->read + lines->read_from;
        size_t left = lines->read_bytes - lines->read_from;
        const char *end = left > 0 ? memchr(at, '\n', left) : NULL;
        if (end != NULL) {
            *line = (struct raft_span){at, (size_t)(end - at)};
            lines->read_from += line->bytes + 1;
            return true;
        }
    } while (read_more(lines));
    return false;
}

bool lines_wait(struct lines *lines, int ms)
{
    struct epoll_event event;
    return epoll_wait(lines->ready, &event, 1, ms) > 0;
}

void lines_end(struct lines *lines)
{
    raft_program_end(&lines->program);
    close_end(&lines->input);
    close_end(&lines->output);
    close_end(&lines->timer);
    close_end(&lines->ready);
    free(lines->waiting);
    free(lines->read);
    *lines = (struct lines){.input = -1, .output = -1, .timer = -1, .ready = -1};
}
