/* SPDX-License-Identifier: MIT
 *
 * Reads the JSON body of a request, and writes answers. Each answer has its length or consists of
 * chunks, so that a client notices when it is cut off.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <event2/buffer.h>
#include <event2/util.h>

#include "base/assert.h"
#include "base/input.h"
#include "base/text.h"
#include "server/http/http.h"
#include "json/bytes.h"

struct raft_json *raft_http_body(struct raft_http_call *call, bool wants_integers)
{
    enum raft_error error = RAFT_MALFORMED;
    struct raft_span text = call->body;
    struct raft_json *json = nullptr;
    struct raft_input_fault fault;
    char message[256] = "it is empty";

    if (!raft_input_decode(&text, &fault)) {
        (void)snprintf(message, sizeof message, "line %u: %s", fault.line, fault.text);
    } else if (text.bytes > 0) {
        struct raft_json_mistake mistake;
        error = raft_json_read(text, wants_integers, &json, &mistake);
        raft_json_explain(&mistake, message, sizeof message);
    }

    if (error == RAFT_OK) {
        return json;
    }

    char reason[320];
    size_t used = (size_t)snprintf(reason, sizeof reason, "%s: ",
                                   error == RAFT_TOO_LARGE ? "a number in the body is too large"
                                                           : "the body is not JSON");
    /* The message may quote the body, and a header must not contain a line end. */
    raft_text_escape((struct raft_span){message, strlen(message)}, reason + used,
                     sizeof reason - used);

    raft_http_refuse(call, 400, reason);
    return nullptr;
}

void raft_http_write(struct raft_http_call *call, const void *data, size_t bytes)
{
    int failed = evbuffer_add(call->out, data, bytes);
    ASSERT(failed == 0);
}

void raft_http_print(struct raft_http_call *call, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    int bytes = evbuffer_add_vprintf(call->out, format, list);
    va_end(list);
    ASSERT(bytes >= 0);
}

void raft_http_header(struct raft_http_call *call, const char *name, const char *value)
{
    ASSERT(strpbrk(value, "\r\n") == nullptr);
    raft_buffer_add(&call->headers, name, strlen(name));
    raft_buffer_add(&call->headers, ": ", 2);
    raft_buffer_add(&call->headers, value, strlen(value));
    raft_buffer_add(&call->headers, "\r\n", 2);
}

static const char *phrase_of(int code)
{
    static const struct {
        int code;
        const char *phrase;
    } rows[] = {{200, "OK"},
                {204, "No Content"},
                {304, "Not Modified"},
                {307, "Temporary Redirect"},
                {400, "Bad Request"},
                {401, "Unauthorized"},
                {403, "Forbidden"},
                {404, "Not Found"},
                {405, "Method Not Allowed"},
                {408, "Request Timeout"},
                {409, "Conflict"},
                {412, "Precondition Failed"},
                {413, "Content Too Large"},
                {414, "URI Too Long"},
                {415, "Unsupported Media Type"},
                {417, "Expectation Failed"},
                {421, "Misdirected Request"},
                {431, "Request Header Fields Too Large"},
                {500, "Internal Server Error"},
                {501, "Not Implemented"},
                {503, "Service Unavailable"},
                {505, "HTTP Version Not Supported"}};

    size_t i = 0;
    while (rows[i].code != code) {
        i++;
        ASSERT(i < sizeof rows / sizeof rows[0]);
    }
    return rows[i].phrase;
}

static bool is_head(const struct raft_http_reader *reader)
{
    return reader->method != nullptr && strcmp(reader->method, "HEAD") == 0;
}

/* Writes the first line and the headers that each answer has. */
static void begin_head(struct raft_http_connection *connection, int code, const char *type)
{
    char date[32];
    (void)evutil_date_rfc1123(date, sizeof date, nullptr); /* it fits */

    /* no-store: a GET can remove a message from the queue, and a cache would repeat it. */
    int bytes = evbuffer_add_printf(
        connection->out, "HTTP/1.%d %d %s\r\nDate: %s\r\nCache-Control: no-store\r\n",
        connection->reader.is_http_1_0 ? 0 : 1, code, phrase_of(code), date);
    ASSERT(bytes > 0);

    if (type != nullptr) {
        bytes = evbuffer_add_printf(connection->out, "Content-Type: %s\r\n", type);
        ASSERT(bytes > 0);
    }

    connection->http->answers[code / 100]++; /* for the metrics */
}

/* Ends the headers. is_last: the connection closes after this answer. HTTP/1.0 keeps a connection
 * only if both sides say so. */
static void end_head(const struct raft_http_connection *connection, bool is_last)
{
    const char *ending = connection->reader.is_http_1_0 ? "Connection: keep-alive\r\n\r\n" : "\r\n";
    if (is_last) {
        ending = "Connection: close\r\n\r\n";
    }

    int failed = evbuffer_add(connection->out, ending, strlen(ending));
    ASSERT(failed == 0);
}

/* Drops the body for HEAD, whose answer has only the headers that GET would get. */
static void add_body(struct raft_http_connection *connection, struct evbuffer *body)
{
    int failed = is_head(&connection->reader) ? evbuffer_drain(body, evbuffer_get_length(body))
                                              : evbuffer_add_buffer(connection->out, body);
    ASSERT(failed == 0);
}

/* Writes the head of an answer. framing is a Content-Length or Transfer-Encoding header, or "". */
static void write_head(struct raft_http_call *call, int code, const char *type, const char *framing)
{
    struct raft_http_connection *connection = call->connection;
    const struct raft_http_reader *reader = &connection->reader;

    /* The connection ends if the handler or the client asks for that. HTTP/1.0 ends it by
     * default. */
    bool is_last = call->is_last || reader->is_closing || (reader->is_http_1_0 && !reader->is_kept);

    begin_head(connection, code, type);
    int failed = evbuffer_add(connection->out, call->headers.data, call->headers.bytes);
    failed |= evbuffer_add(connection->out, framing, strlen(framing));
    ASSERT(failed == 0);
    end_head(connection, is_last);

    connection->is_ending = is_last;
    raft_http_connection_enter(connection, RAFT_HTTP_ANSWERING);
}

static void end_answer(struct raft_http_call *call)
{
    struct raft_http_connection *connection = call->connection;
    raft_http_call_end(call);
    raft_http_connection_send(connection);
}

static void print_json(struct raft_http_call *call, struct raft_json *json)
{
    char *text = raft_json_escape_controls(raft_json_text(json));
    raft_http_print(call, "%s\n", text);
    free(text);
    raft_json_free(&json);
}

/* Writes the headers and the body of an error. */
static void print_error(struct raft_http_call *call, const char *reason, const char *cause)
{
    char leader[96];

    if (raft_http_find_leader(call, leader, sizeof leader)) {
        raft_http_header(call, "X-Raft-Leader", leader);
    }
    raft_http_header(call, "X-Raft-Reason", reason);

    if (call->route != nullptr && call->route->error_style == RAFT_HTTP_STYLE_SUCCESS) {
        raft_http_print(call, "{\"success\": false}"); /* as the queue's REST contract demands */
        return;
    }

    struct raft_json *json = raft_json_object();
    raft_json_add_string(json, "error", reason);
    if (cause != nullptr) {
        raft_json_add_string(json, "cause", cause);
    }
    if (call->refusal != nullptr) {
        raft_json_add_string(json, "refusal", call->refusal);
    }

    print_json(call, json);
}

/* Applies If-Match and If-None-Match, which count only if the request would succeed without them
 * (RFC 9110, 13.2.1). An update with such a condition was refused before it ran. */
void raft_http_answer(struct raft_http_call *call, int code, const char *type)
{
    char length[48] = "";
    if (code == 200) {
        code = raft_http_evaluate_conditions(&call->connection->reader);
    }

    if (code == 304 || code == 412) {
        int failed = evbuffer_drain(call->out, evbuffer_get_length(call->out));
        ASSERT(failed == 0);
        type = nullptr;
    }
    if (code == 412) {
        print_error(call, "If-Match can only be *: no answer has an ETag", nullptr);
        type = "application/json";
    }

    /* The answers 204 and 304 have no body. */
    if (code != 204 && code != 304) {
        (void)snprintf(length, sizeof length, "Content-Length: %zu\r\n",
                       evbuffer_get_length(call->out));
    }

    write_head(call, code, type, length);
    add_body(call->connection, call->out);
    end_answer(call);
}

void raft_http_answer_json(struct raft_http_call *call, int code, struct raft_json *json)
{
    print_json(call, json);
    raft_http_answer(call, code, "application/json");
}

void raft_http_refuse(struct raft_http_call *call, int code, const char *reason)
{
    raft_http_refuse_for(call, code, reason, nullptr);
}

void raft_http_refuse_for(struct raft_http_call *call, int code, const char *reason,
                          const char *cause)
{
    print_error(call, reason, cause);
    raft_http_answer(call, code, "application/json");
}

/* Moves call->out to the connection as one chunk. HTTP/1.0 has no chunks: there the end of the
 * connection ends the body. */
static void add_piece(struct raft_http_call *call)
{
    struct raft_http_connection *connection = call->connection;
    size_t bytes = evbuffer_get_length(call->out);

    /* An empty chunk would end the body. */
    bool is_chunk = !connection->reader.is_http_1_0 && bytes > 0;

    int printed = is_chunk ? evbuffer_add_printf(connection->out, "%zx\r\n", bytes) : 1;
    int failed = evbuffer_add_buffer(connection->out, call->out);
    if (is_chunk) {
        failed |= evbuffer_add(connection->out, "\r\n", 2);
    }
    ASSERT(printed > 0 && failed == 0);
}

void raft_http_answer_more(struct raft_http_call *call)
{
    struct raft_http_connection *connection = call->connection;
    bool has_more = call->write_piece(call, call->context);
    add_piece(call);

    if (has_more) {
        raft_http_connection_send(connection);
        return;
    }

    if (!connection->reader.is_http_1_0) {
        int failed = evbuffer_add(connection->out, "0\r\n\r\n", 5); /* the last chunk */
        ASSERT(failed == 0);
    }

    end_answer(call);
}

void raft_http_answer_pieces(struct raft_http_call *call, const char *type,
                             bool (*write_piece)(struct raft_http_call *call, void *context),
                             void *context)
{
    struct raft_http_connection *connection = call->connection;
    call->context = context;

    /* A body of one piece is sent as an ordinary answer, with its length. */
    bool has_more = write_piece(call, context);
    if (!has_more || raft_http_evaluate_conditions(&connection->reader) != 200) {
        raft_http_answer(call, 200, type); /* It replaces 200 if a condition fails. */
        return;
    }

    call->write_piece = write_piece;
    call->is_last |= connection->reader.is_http_1_0;
    write_head(call, 200, type,
               connection->reader.is_http_1_0 ? "" : "Transfer-Encoding: chunked\r\n");

    if (is_head(&connection->reader)) {
        end_answer(call);
        return;
    }

    add_piece(call);
    raft_http_connection_send(connection);
}

/* The client may still be sending. If its connection ended at once, it would lose the answer. So
 * further input is discarded until the client closes its side, or until its time is over. */
void raft_http_answer_malformed(struct raft_http_connection *connection)
{
    struct raft_http *http = connection->http;
    const struct raft_http_refusal *refusal = &connection->reader.refusal;
    struct evbuffer *body = evbuffer_new();
    ASSERT(body != nullptr);
    int bytes = raft_http_default_error_style(http) == RAFT_HTTP_STYLE_ERROR
                    ? evbuffer_add_printf(body, "{\"error\":\"%s\"}\n", refusal->reason)
                    : evbuffer_add_printf(body, "{\"success\": false}");
    ASSERT(bytes > 0);

    http->requests++;
    begin_head(connection, refusal->code, "application/json");
    bytes = evbuffer_add_printf(connection->out, "X-Raft-Reason: %s\r\nContent-Length: %d\r\n",
                                refusal->reason, bytes);
    ASSERT(bytes > 0);
    if (refusal->code == 503) {
        bytes = evbuffer_add_printf(connection->out, "Retry-After: %s\r\n", RAFT_HTTP_RETRY_AFTER);
        ASSERT(bytes > 0);
    }

    end_head(connection, true);
    add_body(connection, body);
    evbuffer_free(body);

    raft_http_connection_enter(connection, RAFT_HTTP_CLOSING);
    raft_http_connection_send(connection);
}
