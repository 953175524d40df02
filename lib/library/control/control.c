/* SPDX-License-Identifier: MIT */
/* Creates control sockets, sends requests over them, and makes the JSON of answers. */
#include "control/control.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"

enum { LINE_BYTES_MAX = 1024 * 1024, BACKLOG = 64 };

/* Makes a Unix address for a path of any length. A path that is too long for sun_path is reached
 * through an open descriptor of its folder. The caller closes *folder; -1 = none. */
static int make_address(const char *path, struct sockaddr_un *address, int *folder)
{
    const char *slash = strrchr(path, '/');
    char parent[PATH_MAX];
    memset(address, 0, sizeof *address);
    address->sun_family = AF_UNIX;
    *folder = -1;

    if (strlen(path) < sizeof address->sun_path) {
        memcpy(address->sun_path, path, strlen(path) + 1);
        return 0;
    }

    if (slash == nullptr || slash == path || (size_t)(slash - path) >= sizeof parent ||
        strlen(slash) > 64) { /* The file name must fit behind /proc/self/fd/N. */
        errno = ENAMETOOLONG;
        return -1;
    }

    snprintf(parent, sizeof parent, "%.*s", (int)(slash - path), path);
    *folder = open(parent, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (*folder < 0) {
        return -1;
    }

    snprintf(address->sun_path, sizeof address->sun_path, "/proc/self/fd/%d%.64s", *folder, slash);
    return 0;
}

/* Connects. The timeout limits the wait for a stopped process whose backlog is full. */
static int connect_path(const char *path, int fd, uint32_t timeout_ms)
{
    struct timeval timeout = {.tv_sec = (time_t)(timeout_ms / 1000),
                              .tv_usec = (suseconds_t)(timeout_ms % 1000) * 1000};
    struct sockaddr_un address;
    int folder;
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);

    if (make_address(path, &address, &folder) != 0) {
        return -1;
    }

    int failed = connect(fd, (struct sockaddr *)&address, sizeof address);
    raft_file_close(&folder);
    return failed;
}

/* Binds with a temporary umask, so that other users can never connect. */
static int bind_path(const char *path, int fd)
{
    struct sockaddr_un address;
    int folder;
    int failed = -1;
    if (make_address(path, &address, &folder) == 0 && (unlink(path) == 0 || errno == ENOENT)) {
        mode_t mask = umask(0177);
        failed = bind(fd, (struct sockaddr *)&address, sizeof address);
        umask(mask);
    }

    raft_file_close(&folder);
    return failed;
}

enum raft_error raft_control_listen(const char *path, int *fd, char *message, size_t message_bytes)
{
    *fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (*fd >= 0 && bind_path(path, *fd) == 0 && listen(*fd, BACKLOG) == 0) {
        return RAFT_OK;
    }

    int reason = errno;
    snprintf(message, message_bytes, "cannot serve %s: %s", path, strerror(reason));
    raft_file_close(fd);
    /* EISDIR: a directory has this path, and cannot be replaced. */
    return reason == EISDIR ? RAFT_PERMISSION : raft_error_of_errno(reason);
}

enum raft_error raft_control_accept(int listener, int *fd)
{
    struct ucred peer;
    socklen_t bytes = sizeof peer;
    *fd = accept4(listener, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (*fd < 0) {
        bool has_no_client = errno == EAGAIN || errno == EINTR || errno == ECONNABORTED;
        return has_no_client ? RAFT_NOT_FOUND : raft_error_of_errno(errno);
    }

    if (getsockopt(*fd, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) != 0 ||
        (peer.uid != getuid() && peer.uid != 0)) {
        raft_file_close(fd);
        return RAFT_NOT_FOUND; /* Another user is turned away, as if no client had come. */
    }

    return RAFT_OK;
}

/* Waits until fd is ready or the deadline (0 = none) has passed. */
static enum raft_error wait_ready(int fd, short events, uint64_t deadline_ms)
{
    struct pollfd watched = {.fd = fd, .events = events};
    for (;;) {
        int timeout = deadline_ms == 0 ? -1 : raft_clock_left_ms(deadline_ms);
        int ready = poll(&watched, 1, timeout);
        if (ready > 0) {
            return RAFT_OK;
        }

        if (ready == 0 && timeout == 0) {
            return RAFT_TIMEOUT;
        }

        if (ready < 0 && errno != EINTR) {
            return RAFT_IO;
        }
    }
}

static enum raft_error send_line(int fd, const struct raft_json *request, uint64_t deadline_ms)
{
    char *text = raft_json_text(request);
    size_t bytes = strlen(text);
    enum raft_error error = RAFT_OK;
    text[bytes++] = '\n'; /* in place of the terminator: it is sent by length */

    for (size_t sent = 0; error == RAFT_OK && sent < bytes;) {
        ssize_t done = send(fd, text + sent, bytes - sent, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (done > 0) {
            sent += (size_t)done;
        } else if (errno != EINTR) {
            error = errno == EAGAIN ? wait_ready(fd, POLLOUT, deadline_ms) : RAFT_CLOSED;
        }
    }

    free(text);
    return error;
}

static enum raft_error receive_line(int fd, uint64_t deadline_ms, char line[LINE_BYTES_MAX],
                                    size_t *bytes)
{
    while (*bytes == 0 || line[*bytes - 1] != '\n') {
        enum raft_error error =
            *bytes < LINE_BYTES_MAX ? wait_ready(fd, POLLIN, deadline_ms) : RAFT_TOO_LARGE;
        if (error != RAFT_OK) {
            return error;
        }

        ssize_t done = recv(fd, line + *bytes, LINE_BYTES_MAX - *bytes, MSG_DONTWAIT);
        if (done == 0 || (done < 0 && errno != EAGAIN && errno != EINTR)) {
            return RAFT_CLOSED;
        }

        if (done > 0) {
            *bytes += (size_t)done;
        }
    }

    return RAFT_OK;
}

static enum raft_error exchange(int fd, const struct raft_json *request, uint64_t deadline_ms,
                                struct raft_json **answer, char *message, size_t message_bytes)
{
    char *line = raft_malloc(LINE_BYTES_MAX);
    size_t bytes = 0;
    enum raft_error error = send_line(fd, request, deadline_ms);
    if (error == RAFT_OK) {
        error = receive_line(fd, deadline_ms, line, &bytes);
    }

    if (error == RAFT_OK) {
        error = raft_json_parse(line, bytes, answer, message, message_bytes);
    } else {
        snprintf(message, message_bytes, "%s", raft_error_text(error));
    }

    free(line);
    return error;
}

enum raft_error raft_control_request(const char *path, const struct raft_json *request,
                                     uint32_t timeout_ms, struct raft_json **answer, char *message,
                                     size_t message_bytes)
{
    uint64_t deadline = timeout_ms != 0 ? raft_clock_ms() + timeout_ms : 0;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    enum raft_error error;
    *answer = nullptr;

    if (fd < 0 || connect_path(path, fd, timeout_ms) != 0) {
        bool has_no_server = errno == ENOENT || errno == ECONNREFUSED;
        if (has_no_server) {
            error = RAFT_NOT_FOUND;
        } else if (errno == EACCES) {
            error = RAFT_PERMISSION;
        } else if (errno == EAGAIN) {
            error = RAFT_TIMEOUT;
        } else {
            error = RAFT_IO;
        }
        snprintf(message, message_bytes, "%s: %s", path, strerror(errno));
    } else {
        error = exchange(fd, request, deadline, answer, message, message_bytes);
    }

    raft_file_close(&fd);
    return error;
}

enum raft_error raft_control_send(const char *path, const struct raft_json *request, int *fd)
{
    enum raft_error error = RAFT_NOT_FOUND;
    *fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (*fd >= 0 && connect_path(path, *fd, 0) == 0) {
        error = send_line(*fd, request, 1); /* Deadline 1 is in the past: no waiting. */
    }

    if (error != RAFT_OK) {
        raft_file_close(fd);
    }
    return error;
}

struct raft_json *raft_control_ok(uint64_t seq)
{
    struct raft_json *answer = raft_json_object();
    raft_json_add_bool(answer, "ok", true);
    raft_json_add_count(answer, "seq", seq);
    return answer;
}

struct raft_json *raft_control_error(int exit_code, const char *format, ...)
{
    struct raft_json *answer = raft_json_object();
    char text[1024];
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(text, sizeof text, format, arguments);
    va_end(arguments);

    raft_json_add_bool(answer, "ok", false);
    raft_json_add_integer(answer, "exit", exit_code);
    raft_json_add_string(answer, "error", text);
    return answer;
}

struct raft_json *raft_control_fail(const char *verb, int exit_code, const char *format, ...)
{
    char reason[1024];
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(reason, sizeof reason, format, arguments);
    va_end(arguments);

    struct raft_json *answer = raft_control_error(exit_code, "%s: %s", verb, reason);
    raft_json_add_string(answer, "verb", verb);
    raft_json_add_string(answer, "reason", reason);
    return answer;
}
