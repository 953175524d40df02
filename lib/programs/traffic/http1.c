/* SPDX-License-Identifier: MIT
 *
 * Reads the requests and responses of HTTP/1.
 */
#include "traffic/http1.h"

#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "traffic/readers.h"

/* Adds the pairs of "term=3&id=n1". */
static void add_form(struct raft_json *to, const char *form)
{
    while (*form != 0) {
        char key[RAFT_TRAFFIC_NAME_BYTES];
        size_t bytes = strcspn(form, "&");
        size_t key_bytes = strcspn(form, "=&");
        raft_text_escape((struct raft_span){form, key_bytes}, key, sizeof key);
        if (key_bytes < bytes && raft_json_get(to, key) == nullptr) {
            raft_traffic_add_text(to, key,
                                  (struct raft_span){form + key_bytes + 1, bytes - key_bytes - 1});
        }
        form += bytes + strspn(form + bytes, "&");
    }
}

/* Sets the body and the format. The body stays nullptr if it cannot be read. */
static void decode_body(const struct raft_http_reader *http, struct raft_traffic_value *value)
{
    const struct raft_span bytes = {http->body.data, http->body.bytes};
    const char *type = raft_http_find_header(http, "Content-Type", nullptr);
    bool is_form = type != nullptr && strstr(type, "x-www-form-urlencoded") != nullptr;

    if (bytes.bytes == 0 || (is_form && http->body.data[0] != '{')) {
        value->format = "forms over HTTP";
        value->body = raft_json_object();
        add_form(value->body, bytes.bytes > 0 ? http->body.data : "");
    } else if (raft_traffic_is_msgpack(bytes)) {
        value->format = "msgpack over HTTP";
        value->body = raft_traffic_decode_msgpack(bytes);
    } else {
        value->format = "JSON over HTTP";
        value->body = raft_traffic_decode_json(bytes);
    }
}

static void emit_message(struct raft_traffic_flow *flow)
{
    const struct raft_http_reader *http = &flow->http;
    char path[RAFT_TRAFFIC_NAME_BYTES];
    bool is_call = flow->side == RAFT_TRAFFIC_OPENER;
    struct raft_traffic_value value = {.part = is_call ? RAFT_TRAFFIC_CALL : RAFT_TRAFFIC_RETURN,
                                       .number = flow->count,
                                       .path = path};
    decode_body(http, &value);
    if (value.body == nullptr) {
        if (is_call) { /* A response may be any error page. */
            raft_traffic_skip(flow, "an HTTP body is not a JSON object",
                              (struct raft_span){http->body.data, http->body.bytes});
        }
        flow->count++;
        return;
    }

    size_t path_bytes = strcspn(http->target, "?");
    raft_text_escape((struct raft_span){http->target, path_bytes}, path, sizeof path);

    if (http->target[path_bytes] == '?') {
        add_form(value.body, http->target + path_bytes + 1);
    }

    for (size_t at = 0; is_call && at < http->headers.bytes;) {
        const char *name = http->headers.data + at;
        const char *text = name + strlen(name) + 1;
        raft_traffic_add_header(value.body, (struct raft_span){name, strlen(name)},
                                (struct raft_span){text, strlen(text)});
        at += strlen(name) + strlen(text) + 2;
    }

    raft_traffic_emit(flow, value);
}

/* Replaces "HTTP/1.1 200 OK" by a request for the path /200. */
bool raft_traffic_take_status_line(struct raft_http_reader *http, struct raft_span line)
{
    const char *text = line.data;
    char request[32];
    if (line.bytes <= strlen("HTTP/1.1 200") || memcmp(text, "HTTP/1.", 7) != 0) {
        return false;
    }

    const char *code = text + strlen("HTTP/1.1 ");
    raft_text_format(request, sizeof request, "PUT /%.*s HTTP/1.1%s",
                     (int)MIN(strspn(code, "0123456789"), 3), code,
                     text[line.bytes - 2] == '\r' ? "\r\n" : "\n");
    (void)raft_http_reader_take(http, request, strlen(request));

    /* The reader of requests demands a header Host, which a response does not have. */
    http->has_host = true;
    return true;
}

/* A response without a length ends with its connection, but 204 and 304 never have a body. */
bool raft_traffic_is_open_ended(const struct raft_http_reader *http)
{
    return !http->has_length && !http->is_chunked && strcmp(http->target, "/204") != 0 &&
           strcmp(http->target, "/304") != 0;
}

static size_t read_status_line(struct raft_traffic_flow *flow, struct raft_span bytes)
{
    const char *end = memchr(bytes.data, '\n', bytes.bytes);
    if (end == nullptr) {
        return 0;
    }

    const struct raft_span line = {bytes.data, (size_t)(end + 1 - (const char *)bytes.data)};
    if (!raft_traffic_take_status_line(&flow->http, line)) {
        return raft_traffic_stop(flow, "it has damaged HTTP");
    }
    return line.bytes;
}

size_t raft_traffic_read_http1(struct raft_traffic_flow *flow, struct raft_span bytes)
{
    struct raft_http_reader *http = &flow->http;
    bool is_response = flow->side == RAFT_TRAFFIC_ACCEPTOR;
    if (is_response && http->part == RAFT_HTTP_START) {
        return read_status_line(flow, bytes);
    }

    size_t used = raft_http_reader_take(http, bytes.data, bytes.bytes);
    if (http->part == RAFT_HTTP_REFUSED) {
        return raft_traffic_stop(flow, http->refusal.reason);
    }

    if (http->part != RAFT_HTTP_WHOLE) {
        return used;
    }

    if (raft_http_find_header(http, "X-Etcd-Cluster-ID", nullptr) != nullptr) {
        flow->connection->is_etcd = true;
        return raft_traffic_stop(flow, "it is etcd's protocol, so add wire: etcd to a recipe");
    }

    if (is_response && strcmp(http->target, "/101") == 0) {
        return raft_traffic_stop(flow, "it changes to another protocol, such as WebSocket");
    }

    if (is_response && http->target[1] == '1') { /* The real response follows. */
        raft_http_reader_next(http);
        return used;
    }

    if (is_response && http->target[1] >= '4') {
        char title[16];
        raft_text_format(title, sizeof title, "HTTP %.3s", http->target + 1);
        raft_traffic_emit_error(flow, title, (struct raft_span){http->body.data, http->body.bytes});
    }

    if (is_response && raft_traffic_is_open_ended(http)) {
        flow->read =
            nullptr; /* The rest is a body or a tunnel. `http` stays whole, for values.c. */
        return used > 0 ? used : raft_traffic_stop(flow, "it has damaged HTTP");
    }

    if (strcmp(http->method, "CONNECT") == 0) { /* Go's rpc.DialHTTP() */
        raft_text_escape((struct raft_span){http->target, strlen(http->target)},
                         flow->connection->tunnel, sizeof flow->connection->tunnel);
        flow->read = nullptr;
    } else {
        emit_message(flow);
    }

    raft_http_reader_next(http);
    return used;
}
