/* SPDX-License-Identifier: MIT
 *
 * Implements "gRPC over HTTP2" on a session of libnghttp2. The request and the response each have
 * one message, after a flag for compression and 4 bytes of length. The last headers of the response
 * carry the status.
 */
#include "grpc/call.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include <nghttp2/nghttp2.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/text.h"
#include "grpc/message.h"

enum { PREFIX_BYTES = 5, OWN_HEADERS = 6 };
enum { RECEIVED_BYTES_MAX = RAFT_GRPC_BYTES_MAX + (64 << 10) }; /* with frames and headers */

struct raft_grpc_call {
    nghttp2_session *session;
    int32_t stream;
    const struct raft_proto_type *response_type;
    struct raft_buffer request; /* with its prefix */
    size_t framed;              /* bytes of it that the session has taken */
    struct raft_buffer output;
    size_t sent; /* bytes of the output */

    size_t received; /* bytes of the connection */
    uint64_t http_status;
    const struct raft_grpc_status *status; /* nullptr = none has arrived */
    struct raft_buffer error;              /* the text of grpc-message */
    struct raft_buffer data;

    bool is_over;
    struct raft_grpc_response response;
    struct raft_buffer text;
    char why[256];
};

static const char not_http2[] =
    "the response is not valid HTTP/2; check the port, and that the server does not use TLS";

/* -- the response ------------------------------------------------------------------------------ */

static void fail(struct raft_grpc_call *call, const char *failure)
{
    if (!call->is_over) {
        call->is_over = true;
        call->response.failure = failure;
    }
}

/* Writes the text of the response. Returns why that is impossible, or nullptr. */
static const char *write_text(struct raft_grpc_call *call)
{
    if (call->status == nullptr) {
        raft_text_format(call->why, sizeof call->why, "the response (HTTP %u) has no gRPC status",
                         (unsigned)call->http_status);
        return call->why;
    }

    if (!call->status->is_ok) {
        raft_buffer_add(&call->text, call->status->name, strlen(call->status->name));
        raft_buffer_add(&call->text, ": ", 2);
        raft_buffer_add(&call->text, call->error.data, call->error.bytes);
        return nullptr;
    }

    struct raft_reader reader;
    raft_reader_init(&reader, (struct raft_span){call->data.data, call->data.bytes});
    bool is_compressed = raft_reader_number(&reader, 1) != 0;
    struct raft_span message = raft_reader_span(&reader, raft_reader_number(&reader, 4));
    if (!raft_reader_finish(&reader)) {
        return "the response does not consist of exactly one message";
    }
    if (is_compressed) {
        return "the response is compressed, which the grpc step does not support";
    }

    if (!raft_grpc_decode(call->response_type, message, &call->text, call->why, sizeof call->why)) {
        call->response.is_too_large = call->text.bytes > RAFT_GRPC_BYTES_MAX;
        return call->why;
    }
    return nullptr;
}

/* A server may answer before it has read the whole request, so the stream need not be closed. */
static int on_frame(nghttp2_session *, const nghttp2_frame *frame, void *context)
{
    struct raft_grpc_call *call = context;
    bool has_content = frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA;
    bool is_last = has_content && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    if (!is_last || frame->hd.stream_id != call->stream || call->is_over) {
        return 0;
    }

    call->is_over = true;
    call->response.failure = write_text(call);
    if (call->response.failure == nullptr) {
        call->response.status = call->status;
        call->response.text = (struct raft_span){call->text.data, call->text.bytes};
    }
    return 0;
}

/* The text is percent-encoded. The protocol requires invalid escapes to be tolerated. */
static void read_error(struct raft_grpc_call *call, const char *text)
{
    for (const char *at = text; *at != 0; at++) {
        char byte = *at;
        if (byte == '%' && isxdigit((unsigned char)at[1]) && isxdigit((unsigned char)at[2])) {
            byte = (char)strtol((char[]){at[1], at[2], 0}, nullptr, 16);
            at += 2;
        }
        raft_buffer_add(&call->error, &byte, 1);
    }
}

static int on_header(nghttp2_session *, const nghttp2_frame *frame, nghttp2_rcbuf *name_buffer,
                     nghttp2_rcbuf *value_buffer, uint8_t, void *context)
{
    struct raft_grpc_call *call = context;
    if (frame->hd.stream_id != call->stream) {
        return 0;
    }

    /* libnghttp2 terminates both texts. */
    const char *name = (const char *)nghttp2_rcbuf_get_buf(name_buffer).base;
    const char *value = (const char *)nghttp2_rcbuf_get_buf(value_buffer).base;
    bool is_trailer = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    uint64_t number = 0;

    if (strcmp(name, ":status") == 0 && raft_text_number(value, &number)) {
        call->http_status = number;
    } else if (is_trailer && strcmp(name, "grpc-status") == 0 && raft_text_number(value, &number)) {
        call->status = raft_grpc_status_of(number);
    } else if (strcmp(name, "grpc-message") == 0 && call->error.bytes == 0) {
        read_error(call, value);
    }
    return 0;
}

static int on_data(nghttp2_session *, uint8_t, int32_t stream, const uint8_t *data, size_t bytes,
                   void *context)
{
    struct raft_grpc_call *call = context;

    if (stream == call->stream) {
        raft_buffer_add(&call->data, data, bytes);
    }
    return 0;
}

static int on_close(nghttp2_session *, int32_t stream, uint32_t code, void *context)
{
    struct raft_grpc_call *call = context;

    if (stream == call->stream && !call->is_over) {
        raft_text_format(call->why, sizeof call->why, "the call was reset with %s",
                         nghttp2_http2_strerror(code));
        fail(call, call->why);
    }
    return 0;
}

/* Moves the session's frames to the output. Only then does the session act on an error. */
static void collect_output(struct raft_grpc_call *call)
{
    const uint8_t *data = nullptr;
    ssize_t bytes = 0;
    while ((bytes = nghttp2_session_mem_send(call->session, &data)) > 0) {
        raft_buffer_add(&call->output, data, (size_t)bytes);
    }

    if (bytes < 0 || nghttp2_session_want_read(call->session) == 0) {
        fail(call, not_http2);
    }
}

const struct raft_grpc_response *raft_grpc_receive(struct raft_grpc_call *call,
                                                   struct raft_span bytes)
{
    if (call->is_over) {
        return &call->response;
    }

    call->received += bytes.bytes;
    if (call->received > RECEIVED_BYTES_MAX) {
        call->response.is_too_large = true;
        fail(call, RAFT_GRPC_TOO_LARGE);
    } else if (nghttp2_session_mem_recv(call->session, bytes.data, bytes.bytes) < 0) {
        fail(call, not_http2);
    } else {
        collect_output(call);
    }

    return call->is_over ? &call->response : nullptr;
}

/* -- the request ------------------------------------------------------------------------------- */

static ssize_t supply_request(nghttp2_session *, int32_t, uint8_t *to, size_t room, uint32_t *flags,
                              nghttp2_data_source *, void *context)
{
    struct raft_grpc_call *call = context;
    size_t bytes = MIN(room, call->request.bytes - call->framed);

    memcpy(to, call->request.data + call->framed, bytes);
    call->framed += bytes;
    if (call->framed == call->request.bytes) {
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    }
    return (ssize_t)bytes;
}

/* These functions of libnghttp2 fail only for lack of memory. */
static void open_session(struct raft_grpc_call *call)
{
    nghttp2_session_callbacks *callbacks = nullptr;
    int error = nghttp2_session_callbacks_new(&callbacks);
    ASSERT(error == 0);

    /* gRPC's libraries let an error text end with a space, which HTTP/2 considers invalid. */
    nghttp2_session_callbacks_set_on_invalid_header_callback2(callbacks, on_header);
    nghttp2_session_callbacks_set_on_header_callback2(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);

    error = nghttp2_session_client_new(&call->session, callbacks, call);
    ASSERT(error == 0);
    nghttp2_session_callbacks_del(callbacks);

    const nghttp2_settings_entry no_push = {NGHTTP2_SETTINGS_ENABLE_PUSH, 0};
    error = nghttp2_submit_settings(call->session, NGHTTP2_FLAG_NONE, &no_push, 1);
    ASSERT(error == 0);
}

/* Splits "NAME: VALUE". libnghttp2 copies both parts, and converts the name to lower case. */
static nghttp2_nv split_header(const char *line)
{
    size_t name_bytes = 1 + strcspn(line + 1, ":");
    const char *value = line[name_bytes] == ':' ? line + name_bytes + 1 : "";
    value += strspn(value, " ");
    return (nghttp2_nv){(uint8_t *)line, (uint8_t *)value, name_bytes, strlen(value), 0};
}

/* A recipe's headers also serve its http steps, but these would make a gRPC request invalid. */
static bool is_reserved(const char *line)
{
    static const char *const starts[] = {"connection:", "content-", "host:", "keep-alive:", "te:"};
    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
        if (strncasecmp(line, starts[i], strlen(starts[i])) == 0) {
            return true;
        }
    }
    return false;
}

static void submit_request(struct raft_grpc_call *call, const struct raft_grpc_request *request)
{
    char path[sizeof request->method->full_name + 16];
    char authority[320];
    raft_text_format(path, sizeof path, ":path: /%s", request->method->full_name);
    raft_text_format(authority, sizeof authority, ":authority: %.*s", (int)request->authority.bytes,
                     (const char *)request->authority.data);

    const char *const own[OWN_HEADERS] = {
        ":method: POST", ":scheme: http", path,
        authority,       "te: trailers",  "content-type: application/grpc"};
    nghttp2_nv *headers = raft_calloc(OWN_HEADERS + request->headers_count, sizeof *headers);
    size_t count = 0;
    for (; count < OWN_HEADERS; count++) {
        headers[count] = split_header(own[count]);
    }

    for (size_t i = 0; i < request->headers_count; i++) {
        const char *line = request->headers[i];
        if (line != nullptr && line[0] != 0 && !is_reserved(line)) {
            headers[count++] = split_header(line);
        }
    }

    const nghttp2_data_provider body = {.read_callback = supply_request};
    call->stream = nghttp2_submit_request(call->session, nullptr, headers, count, &body, nullptr);
    ASSERT(call->stream > 0); /* out of memory */
    free(headers);
}

struct raft_grpc_call *raft_grpc_open(const struct raft_grpc_request *request)
{
    struct raft_grpc_call *call = raft_calloc(1, sizeof *call);
    call->response_type = request->method->messages[1].type;
    call->response.text = (struct raft_span){"", 0};

    uint8_t prefix[PREFIX_BYTES] = {0};
    raft_bytes_put(prefix + 1, request->message.bytes, 4);
    raft_buffer_add(&call->request, prefix, sizeof prefix);
    raft_buffer_add(&call->request, request->message.data, request->message.bytes);

    open_session(call);
    submit_request(call, request);
    collect_output(call);
    return call;
}

struct raft_span raft_grpc_output(const struct raft_grpc_call *call)
{
    return (struct raft_span){call->output.data + call->sent, call->output.bytes - call->sent};
}

void raft_grpc_note_sent(struct raft_grpc_call *call, size_t bytes)
{
    call->sent += bytes;
}

void raft_grpc_close(struct raft_grpc_call **call)
{
    struct raft_grpc_call *old = *call;
    if (old == nullptr) {
        return;
    }

    nghttp2_session_del(old->session);
    free(old->request.data);
    free(old->output.data);
    free(old->error.data);
    free(old->data.data);
    free(old->text.data);
    free(old);
    *call = nullptr;
}
