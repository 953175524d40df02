/* SPDX-License-Identifier: MIT
 *
 * web: accepts HTTP connections, checks and routes their requests, and sends the answers.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "http/http_origin.h"
#include "live_page.h"
#include "page/web.h"

void web_close(struct web *web, struct web_connection *connection)
{
    web_act_leave(web, connection);
    close(connection->fd);
    raft_http_reader_next(&connection->reader);
    free(connection->out);
    *connection = (struct web_connection){.phase = WEB_FREE};
}

/* Returns a free connection. If all are in use, closes the one that has been idle longest. */
static struct web_connection *make_free_connection(struct web *web)
{
    struct web_connection *oldest = nullptr;
    for (uint32_t i = 0; i < WEB_CONNECTIONS_MAX; i++) {
        struct web_connection *one = &web->connections[i];
        if (one->phase == WEB_FREE) {
            return one;
        }
        bool can_end = one->phase != WEB_ACTING; /* At most WEB_ACTS_MAX wait for a command. */
        if (can_end && (oldest == nullptr || one->active < oldest->active)) {
            oldest = one;
        }
    }
    web_close(web, oldest);
    return oldest;
}

void web_accept(struct web *web, int listener)
{
    int fd;
    while ((fd = accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)) >= 0) {
        *make_free_connection(web) = (struct web_connection){.phase = WEB_READING,
                                                             .fd = fd,
                                                             .is_shared = listener == web->shared,
                                                             .active = raft_clock_ms()};
    }
}

/* -- answers ------------------------------------------------------------------------------------*/

/* The connection ends after each answer, so its length needs no header. */
static void begin_answer(struct web_connection *connection, const char *status, const char *type,
                         const void *body, size_t bytes)
{
    char head[512];
    int used = snprintf(head, sizeof head,
                        "HTTP/1.1 %s\r\nContent-Type: %s\r\nConnection: close\r\n"
                        "Cache-Control: no-store\r\nReferrer-Policy: no-referrer\r\n"
                        "X-Content-Type-Options: nosniff\r\nX-Accel-Buffering: no\r\n"
                        "Content-Security-Policy: frame-ancestors 'none'\r\n\r\n",
                        status, type);

    free(connection->out);
    connection->out_bytes = (size_t)used + bytes;
    connection->out = raft_malloc(connection->out_bytes);
    memcpy(connection->out, head, (size_t)used);
    if (bytes > 0) {
        memcpy(connection->out + used, body, bytes);
    }

    connection->out_sent = 0;
    connection->phase = WEB_ANSWERING;
}

void web_answer(struct web_connection *connection, const char *status, struct raft_json *json)
{
    char *text = raft_json_text(json);
    begin_answer(connection, status, "application/json", text, strlen(text));
    free(text);
    raft_json_free(&json);
}

void web_refuse(struct web_connection *connection, const char *status, const char *why)
{
    struct raft_json *json = raft_json_object();
    raft_json_add_string(json, "error", why);
    web_answer(connection, status, json);
}

/* -- requests -----------------------------------------------------------------------------------*/

/* Returns the number after `name` in the query string, or 0 if it is missing. */
static uint64_t find_number(const struct web_connection *connection, const char *name)
{
    const char *found = strstr(connection->reader.target, name);
    return found != nullptr ? strtoull(found + strlen(name), nullptr, 10) : 0;
}

/* Answers /now (is_finite) or /recording. Only /now begins with a line for the present state. The
 * lines that the client has already ("from=") are left out, unless they are of another run. */
static void begin_stream(struct web *web, struct web_connection *connection, bool has_key)
{
    char *present = connection->is_finite ? web_present(web, has_key) : nullptr;
    size_t bytes = present != nullptr ? strlen(present) + 1 : 0;
    bool is_same_run = present == nullptr || find_number(connection, "run=") == web->stream.run;
    if (present != nullptr) {
        present[bytes - 1] = '\n'; /* replaces the NUL */
    }

    begin_answer(connection, "200 OK", "application/x-ndjson", present, bytes);
    free(present);

    connection->next =
        is_same_run ? web_stream_find(&web->stream, find_number(connection, "from=")) : 0;
    connection->phase = WEB_STREAMING;
}

static bool is_request(const struct raft_http_reader *reader, const char *method, const char *path)
{
    size_t bytes = strcspn(reader->target, "?");
    return strcmp(reader->method, method) == 0 && bytes == strlen(path) &&
           strncmp(reader->target, path, bytes) == 0;
}

static void route(struct web *web, struct web_connection *connection)
{
    const struct raft_http_reader *reader = &connection->reader;
    bool has_key = !connection->is_shared && raft_http_has_token(reader, web->key);

    /* With --share, a viewer needs no key. The host name is checked against DNS rebinding. */
    bool is_sharing = web->shared >= 0;
    bool is_viewer = is_sharing && !raft_http_is_from_page(reader) &&
                     (connection->is_shared || raft_http_is_local_name(reader->host));

    connection->is_finite = is_request(reader, "GET", "/now");
    if (is_request(reader, "GET", "/")) {
        begin_answer(connection, "200 OK", "text/html; charset=utf-8", live_page,
                     sizeof live_page - 1);
    } else if (connection->is_finite || is_request(reader, "GET", "/recording")) {
        if (has_key || is_viewer) {
            begin_stream(web, connection, has_key);
        } else {
            web_refuse(
                connection, "403 Forbidden",
                "the key is missing or old: end the address with the #key=.. that raftctl web "
                "has printed");
        }
    } else if (is_request(reader, "POST", "/act")) {
        if (has_key) {
            web_act_begin(web, connection);
        } else {
            web_refuse(connection, "403 Forbidden", "only the address with the key can command");
        }
    } else {
        web_refuse(connection, "404 Not Found", "there is no such page");
    }
}

/* Returns false if it has closed the connection. */
static bool receive(struct web *web, struct web_connection *connection)
{
    char input[WEB_INPUT_BYTES];
    ssize_t got = recv(connection->fd, input, sizeof input, 0);
    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) {
        web_close(web, connection);
        return false;
    }

    connection->active = raft_clock_ms();
    if (got < 0 || connection->phase != WEB_READING) {
        return true; /* Bytes after the request are dropped. */
    }

    (void)raft_http_reader_take(&connection->reader, input, (size_t)got);
    if (connection->reader.part == RAFT_HTTP_REFUSED) {
        web_refuse(connection, "400 Bad Request", connection->reader.refusal.reason);
    } else if (connection->reader.part == RAFT_HTTP_WHOLE) {
        route(web, connection);
    }
    return true;
}

/* -- sending ------------------------------------------------------------------------------------*/

/* Returns the next bytes to send: the rest of connection->out, and then of the recording. */
static const char *find_unsent(const struct web *web, const struct web_connection *connection,
                               size_t *bytes)
{
    if (connection->out_sent < connection->out_bytes) {
        *bytes = connection->out_bytes - connection->out_sent;
        return connection->out + connection->out_sent;
    }
    *bytes = connection->phase == WEB_STREAMING ? web->stream.bytes - connection->next : 0;
    return web->stream.data + connection->next;
}

static void transmit(struct web *web, struct web_connection *connection)
{
    size_t bytes;
    const char *rest = find_unsent(web, connection, &bytes);
    bool sends_out = connection->out_sent < connection->out_bytes;
    size_t *position = sends_out ? &connection->out_sent : &connection->next;
    ssize_t sent = bytes > 0 ? send(connection->fd, rest, bytes, MSG_NOSIGNAL) : 0;

    if (sent < 0 && errno != EAGAIN && errno != EINTR) {
        web_close(web, connection);
        return;
    }

    if (sent > 0) {
        connection->active = raft_clock_ms();
        *position += (size_t)sent;
    }

    (void)find_unsent(web, connection, &bytes);
    if (bytes == 0 && (connection->phase == WEB_ANSWERING || connection->is_finite)) {
        (void)shutdown(connection->fd, SHUT_WR); /* The client may have left. */
        web_close(web, connection);
    }
}

short web_events(const struct web *web, const struct web_connection *connection)
{
    size_t bytes = 0;
    if (connection->phase == WEB_ANSWERING || connection->phase == WEB_STREAMING) {
        (void)find_unsent(web, connection, &bytes);
    }
    return (short)(POLLIN | (bytes > 0 ? POLLOUT : 0));
}

void web_serve(struct web *web, struct web_connection *connection, short events)
{
    if ((events & (POLLIN | POLLHUP | POLLERR)) != 0 && !receive(web, connection)) {
        return;
    }
    if ((events & POLLOUT) != 0) {
        transmit(web, connection);
    }
}
