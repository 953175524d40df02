/* SPDX-License-Identifier: MIT
 *
 * Manages the HTTP connections: accepts them, reads their requests, sends their answers, and closes
 * them at their time limits.
 *
 * The code that answers a request never frees the connection, because its callers still use it. So
 * the next request, or the close, is left to the next event of the connection.
 */
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <event2/buffer.h>
#include <event2/event.h>

#include "base/assert.h"
#include "base/clock.h"
#include "server/http/http.h"

enum {
    SWEEP_USEC = 250000, /* between two sweeps, which check the time limits */
    ACCEPTED_MAX = 64,   /* in one callback; then other events can run */
    LARGE_BYTES = 64 * 1024,
    LARGE_MAX = 64,  /* requests above LARGE_BYTES at a time; this limits their memory */
    EXTENTS_MAX = 16 /* buffers in one sendmsg() */
};

static bool close_oldest(struct raft_http *http);
static void note_input(evutil_socket_t fd, short what, void *context);
static void handle_writable(evutil_socket_t fd, short what, void *context);

/* -- opening and closing ------------------------------------------------------------------------*/

static void begin_sweeping(struct raft_http *http)
{
    const struct timeval interval = {.tv_usec = SWEEP_USEC};
    if (!http->is_sweeping) {
        int failed = event_add(http->sweep, &interval);
        ASSERT(failed == 0);
        http->is_sweeping = true;
    }
}

static void open_connection(struct raft_http *http, int fd)
{
    struct event_base *base = event_get_base(http->sweep);
    struct raft_http_connection *connection = raft_calloc(1, sizeof *connection);
    int one = 1;
    connection->http = http;
    connection->fd = fd;

    connection->readable = event_new(base, fd, EV_READ | EV_PERSIST, note_input, connection);
    connection->writable = event_new(base, fd, EV_WRITE, handle_writable, connection);
    connection->out = evbuffer_new();
    ASSERT(connection->readable != nullptr && connection->writable != nullptr &&
           connection->out != nullptr);
    int failed = event_add(connection->readable, nullptr);
    ASSERT(failed == 0);

    connection->since = raft_clock_ms();
    LIST_INSERT_HEAD(&http->connections, connection, link);
    http->connections_count++;

    /* Answers are written at once or in large pieces, so delaying small packets gains nothing. If
     * this call fails, answers are only slower. */
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);

    raft_http_guard_identify(connection);
    begin_sweeping(http);
}

/* If accept fails or no connection can be closed for a new one, clients wait in the kernel's queue.
 * The listener then pauses until a connection ends or the time limits are checked (the sweep). */
void raft_http_connections_accept(evutil_socket_t listener, short, void *context)
{
    struct raft_http *http = context;
    for (int i = 0; i < ACCEPTED_MAX && !http->is_paused; i++) {
        int fd = accept4(listener, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
        if (fd >= 0) {
            open_connection(http, fd);
            if (http->connections_count >= http->options.connections_max && !close_oldest(http)) {
                raft_http_pause_listening(http);
            }
        } else if (errno == EAGAIN) {
            return;
        } else if (errno != EINTR && errno != ECONNABORTED) {
            raft_http_pause_listening(http);
            begin_sweeping(http);
        }
    }
}

static void end_request(struct raft_http_connection *connection)
{
    connection->http->large_count -= connection->is_large;
    connection->is_large = false;
    raft_http_reader_next(&connection->reader);
}

void raft_http_connection_close(struct raft_http_connection *connection)
{
    struct raft_http *http = connection->http;
    if (connection->call != nullptr) {
        raft_http_call_end(connection->call);
    }

    LIST_REMOVE(connection, link);
    http->connections_count--;

    end_request(connection);
    free(connection->later.data);
    event_free(connection->readable);
    event_free(connection->writable);
    evbuffer_free(connection->out);
    (void)close(connection->fd); /* The answers are sent, or the client has left. */
    free(connection);

    raft_http_resume_listening(http);
}

/* Closes the connection whose client has been silent longest; returns false if there is none. */
static bool close_oldest(struct raft_http *http)
{
    struct raft_http_connection *oldest = nullptr;
    for (struct raft_http_connection *connection = LIST_FIRST(&http->connections);
         connection != nullptr; connection = LIST_NEXT(connection, link)) {
        bool has_call =
            connection->phase == RAFT_HTTP_WAITING || connection->phase == RAFT_HTTP_ANSWERING;

        /* The list has the newest connection first, so of equally silent ones the oldest is
         * chosen. */
        if (!has_call && (oldest == nullptr || connection->since <= oldest->since)) {
            oldest = connection;
        }
    }

    if (oldest != nullptr) {
        raft_http_connection_close(oldest);
    }
    return oldest != nullptr;
}

/* -- input --------------------------------------------------------------------------------------*/

void raft_http_connection_enter(struct raft_http_connection *connection, enum raft_http_phase phase)
{
    connection->phase = phase;
    connection->since = raft_clock_ms();
}

static void limit_large_requests(struct raft_http_connection *connection)
{
    struct raft_http_reader *reader = &connection->reader;

    /* The announced rest of the body counts too, so the limit applies before it is read. */
    if (connection->is_large || reader->body.bytes + reader->left <= LARGE_BYTES) {
        return;
    }

    if (connection->http->large_count == LARGE_MAX) {
        raft_http_note_overload(connection->http);
        raft_http_reader_refuse(reader, 503, "busy: too many large requests, repeat it later");
        return;
    }

    connection->is_large = true;
    connection->http->large_count++;
}

/* Parses one request, or a part of it. Bytes of the next request wait in connection->later. */
static void read_request(struct raft_http_connection *connection, const char *data, size_t bytes)
{
    struct raft_http_reader *reader = &connection->reader;
    size_t taken = raft_http_reader_take(reader, data, bytes);
    limit_large_requests(connection);

    if (reader->part == RAFT_HTTP_WHOLE) {
        if (taken < bytes) {
            raft_buffer_add(&connection->later, data + taken, bytes - taken);
        }
        raft_http_call_begin(connection);
    } else if (reader->part == RAFT_HTTP_REFUSED) {
        raft_http_answer_malformed(connection);
    } else if (raft_http_reader_is_awaited(reader)) { /* Expect: 100-continue */
        static const char go_on[] = "HTTP/1.1 100 Continue\r\n\r\n";
        /* All earlier answers have been sent. A client that misses this line continues after a
         * while. */
        (void)send(connection->fd, go_on, sizeof go_on - 1, MSG_DONTWAIT | MSG_NOSIGNAL);
    } else if (reader->part == RAFT_HTTP_START && reader->line.bytes == 0) {
        raft_http_connection_enter(connection, RAFT_HTTP_IDLE); /* only an empty line so far */
    }
}

/* Reads from a readable socket, except while a request waits for its answer. So a client that has
 * shut down its sending side still gets the answer. The first byte starts the deadline. */
static void note_input(evutil_socket_t fd, short, void *context)
{
    struct raft_http_connection *connection = context;
    struct raft_http *http = connection->http;

    if (connection->phase == RAFT_HTTP_WAITING || connection->phase == RAFT_HTTP_ANSWERING) {
        int failed = event_del(connection->readable);
        ASSERT(failed == 0);
        connection->is_paused = true;
        return;
    }

    ssize_t bytes = recv(fd, http->input, sizeof http->input, 0);
    if (bytes < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }

    bool owes_refusal =
        connection->phase == RAFT_HTTP_CLOSING && evbuffer_get_length(connection->out) > 0;
    if (bytes == 0 && owes_refusal) { /* It is closed when the refusal has been sent. */
        int failed = event_del(connection->readable);
        ASSERT(failed == 0);
        connection->is_ending = true;
    } else if (bytes <= 0) {
        raft_http_connection_close(connection);
    } else if (connection->phase != RAFT_HTTP_CLOSING) {
        if (connection->phase == RAFT_HTTP_IDLE) {
            raft_http_connection_enter(connection, RAFT_HTTP_READING);
        }
        read_request(connection, http->input, (size_t)bytes);
    }
}

/* -- output -------------------------------------------------------------------------------------*/

/* Sends as much as possible without blocking. Returns false if the client has left. */
static bool write_out(struct raft_http_connection *connection)
{
    struct evbuffer *out = connection->out;
    while (evbuffer_get_length(out) > 0) {
        struct evbuffer_iovec extents[EXTENTS_MAX];
        struct iovec parts[EXTENTS_MAX];
        int count = evbuffer_peek(out, -1, nullptr, extents, EXTENTS_MAX);
        count = MIN(count, EXTENTS_MAX);
        for (int i = 0; i < count; i++) {
            parts[i] = (struct iovec){extents[i].iov_base, extents[i].iov_len};
        }

        const struct msghdr message = {.msg_iov = parts, .msg_iovlen = (size_t)count};
        ssize_t sent = sendmsg(connection->fd, &message, MSG_NOSIGNAL);
        if (sent < 0 && errno != EINTR) {
            return errno == EAGAIN;
        }

        int failed = evbuffer_drain(out, sent > 0 ? (size_t)sent : 0);
        ASSERT(failed == 0);
    }
    return true;
}

static void begin_idle(struct raft_http_connection *connection)
{
    end_request(connection);
    raft_http_connection_enter(connection, RAFT_HTTP_IDLE);
}

void raft_http_connection_send(struct raft_http_connection *connection)
{
    connection->has_left = !write_out(connection);

    bool is_answered = connection->phase == RAFT_HTTP_ANSWERING && connection->call == nullptr;
    bool has_more_work = connection->has_left || connection->is_ending || connection->is_paused ||
                         connection->later.bytes > 0;

    if (!connection->has_left && evbuffer_get_length(connection->out) > 0) {
        int failed = event_add(connection->writable, nullptr);
        ASSERT(failed == 0);
    } else if (is_answered && !has_more_work) {
        begin_idle(connection);
    } else {
        event_active(connection->writable, EV_WRITE, 0); /* handle_writable() does the rest. */
    }
}

/* Continues with the next request, which may have arrived already. */
static void begin_next(struct raft_http_connection *connection)
{
    struct raft_buffer later = connection->later;
    connection->later = (struct raft_buffer){.data = nullptr};
    begin_idle(connection);

    if (connection->is_paused) {
        int failed = event_add(connection->readable, nullptr);
        ASSERT(failed == 0);
        connection->is_paused = false;
    }

    if (later.bytes > 0) {
        connection->phase = RAFT_HTTP_READING;
        read_request(connection, later.data, later.bytes);
    }
    free(later.data);
}

/* Does the next step after a send: sends more, closes, or begins the next request. */
static void handle_writable(evutil_socket_t fd, short, void *context)
{
    struct raft_http_connection *connection = context;
    if (connection->has_left) {
        raft_http_connection_close(connection);
    } else if (evbuffer_get_length(connection->out) > 0) {
        raft_http_connection_send(connection);
    } else if (connection->call != nullptr) {
        raft_http_answer_more(connection->call);
    } else if (connection->is_ending) {
        raft_http_connection_close(connection);
    } else if (connection->phase == RAFT_HTTP_CLOSING) {
        (void)shutdown(fd, SHUT_WR); /* If this fails, note_input() closes the connection. */
    } else {
        begin_next(connection);
    }
}

/* -- time limits --------------------------------------------------------------------------------*/

static bool has_timed_out(const struct raft_http_connection *connection, uint64_t now)
{
    const struct raft_http_options *options = &connection->http->options;
    uint64_t passed = now - connection->since;
    switch (connection->phase) {
    case RAFT_HTTP_IDLE:
        return passed >= options->idle_ms;
    case RAFT_HTTP_READING:
    case RAFT_HTTP_CLOSING:
        return passed >= options->request_ms;
    case RAFT_HTTP_WAITING:
        return false;
    case RAFT_HTTP_ANSWERING:
        return passed >= options->take_ms;
    }
    return false;
}

/* A client that has sent a part of a request gets an answer. Otherwise the closed connection would
 * look like a failure of the node. */
static void end_timed_out(struct raft_http_connection *connection)
{
    if (connection->phase == RAFT_HTTP_READING) {
        raft_http_reader_refuse(&connection->reader, 408, "the request took too long to arrive");
        raft_http_answer_malformed(connection);
    } else {
        raft_http_connection_close(connection);
    }
}

void raft_http_connections_sweep(evutil_socket_t, short, void *context)
{
    struct raft_http *http = context;

    uint64_t now = raft_clock_ms();
    struct raft_http_connection *connection = LIST_FIRST(&http->connections);
    while (connection != nullptr) {
        struct raft_http_connection *next = LIST_NEXT(connection, link);
        if (has_timed_out(connection, now)) {
            end_timed_out(connection);
        }
        connection = next;
    }

    raft_http_resume_listening(http);

    /* A paused listener still needs the sweep, which switches it on again. */
    if (LIST_EMPTY(&http->connections) && !http->is_paused) {
        (void)event_del(http->sweep); /* If that fails, it finds nothing to do. */
        http->is_sweeping = false;
    }
}

bool raft_http_is_sending(const struct raft_http *http)
{
    for (const struct raft_http_connection *connection = LIST_FIRST(&http->connections);
         connection != nullptr; connection = LIST_NEXT(connection, link)) {
        bool has_more_pieces =
            connection->phase == RAFT_HTTP_ANSWERING && connection->call != nullptr;
        if (!connection->has_left &&
            (has_more_pieces || evbuffer_get_length(connection->out) > 0)) {
            return true;
        }
    }

    return false;
}
