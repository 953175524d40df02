/* SPDX-License-Identifier: MIT
 *
 * Reads gRPC. Each call is a stream of HTTP/2 (RFC 9113): its headers name the method, and its data
 * are messages, each after a flag and a length. The last headers of a response have its status.
 * libnghttp2 unpacks the headers. The opener's flow owns the calls of both directions.
 */
#include <stdlib.h>
#include <string.h>

#include <nghttp2/nghttp2.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/text.h"
#include "traffic/readers.h"

enum { MESSAGE_HEAD_BYTES = 5, PRIORITY_BYTES = 5, TABLE_BYTES_MAX = 1 << 16 };
enum { CALLS_MAX = 256 }; /* A further call replaces the oldest one. */

struct grpc_call {
    uint32_t stream;
    char path[RAFT_TRAFFIC_NAME_BYTES];
    struct raft_json *metadata;
    char status[8];                      /* of the response, in decimal; "" = it has not come */
    char error[RAFT_TRAFFIC_NAME_BYTES]; /* the message that explains the status */
    struct raft_buffer data[2];          /* by side: the beginning of its next message */
};

struct raft_traffic_grpc {
    nghttp2_hd_inflater *inflaters[2];  /* by side */
    struct grpc_call *calls[CALLS_MAX]; /* oldest first */
    size_t count;
    size_t data_bytes; /* of all calls */
};

struct grpc_frame {
    uint8_t type;
    uint8_t flags;
    uint32_t stream;
    struct raft_span content;
};

/* Returns its place, or the count of calls. */
static size_t find_call(const struct raft_traffic_grpc *grpc, uint32_t stream)
{
    size_t place = 0;
    while (place < grpc->count && grpc->calls[place]->stream != stream) {
        place++;
    }

    return place;
}

static void end_call(struct raft_traffic_grpc *grpc, size_t place)
{
    struct grpc_call *call = grpc->calls[place];

    grpc->data_bytes -= call->data[0].bytes + call->data[1].bytes;
    free(call->data[0].data);
    free(call->data[1].data);
    raft_json_free(&call->metadata);
    free(call);

    grpc->count--;
    memmove(&grpc->calls[place], &grpc->calls[place + 1],
            (grpc->count - place) * sizeof grpc->calls[0]);
}

static struct grpc_call *begin_call(struct raft_traffic_grpc *grpc, uint32_t stream)
{
    size_t place = find_call(grpc, stream);
    if (place < grpc->count) {
        return grpc->calls[place];
    }

    if (grpc->count == CALLS_MAX) {
        end_call(grpc, 0);
    }

    struct grpc_call *call = raft_calloc(1, sizeof *call);
    call->stream = stream;
    call->metadata = raft_json_object();
    grpc->calls[grpc->count++] = call;
    return call;
}

static bool is_named(struct raft_span name, const char *wanted)
{
    return name.bytes == strlen(wanted) && memcmp(name.data, wanted, name.bytes) == 0;
}

static void take_header(struct grpc_call *call, enum raft_traffic_side side,
                        const nghttp2_nv *header)
{
    const struct raft_span name = {header->name, header->namelen};
    const struct raft_span value = {header->value, header->valuelen};
    if (side == RAFT_TRAFFIC_ACCEPTOR) {
        if (is_named(name, "grpc-status")) {
            raft_text_escape(value, call->status, sizeof call->status);
        } else if (is_named(name, "grpc-message")) {
            raft_text_escape(value, call->error, sizeof call->error);
        }
    } else if (is_named(name, ":path")) {
        raft_text_escape(value, call->path, sizeof call->path);
    } else if (name.bytes > 0 && header->name[0] != ':') {
        raft_traffic_add_header(call->metadata, name, value);
    }
}

/* `call` is nullptr if it has ended. Its headers must be unpacked anyway, as later ones refer to
 * them.
 */
static bool read_headers(struct raft_traffic_grpc *grpc, enum raft_traffic_side side,
                         struct grpc_call *call, const struct grpc_frame *frame)
{
    nghttp2_hd_inflater *inflater = grpc->inflaters[side];
    struct raft_reader reader;
    raft_reader_init(&reader, frame->content);

    for (;;) {
        nghttp2_nv header;
        int flags = 0;
        ssize_t used = nghttp2_hd_inflate_hd2(inflater, &header, &flags, reader.next, reader.left,
                                              frame->flags & NGHTTP2_FLAG_END_HEADERS);
        if (used < 0) {
            return false;
        }

        (void)raft_reader_take(&reader, (uint64_t)used);
        if ((flags & NGHTTP2_HD_INFLATE_EMIT) == 0) {
            return (flags & NGHTTP2_HD_INFLATE_FINAL) == 0 ||
                   nghttp2_hd_inflate_end_headers(inflater) == 0;
        }

        if (call != nullptr) {
            take_header(call, side, &header);
        }
    }
}

static void emit_status(const struct raft_traffic_flow *flow, const struct grpc_call *call)
{
    if (call->status[0] != 0 && strcmp(call->status, "0") != 0) {
        char title[RAFT_TRAFFIC_NAME_BYTES + 32];
        raft_text_format(title, sizeof title, "%s: gRPC status %s", call->path, call->status);
        raft_traffic_emit_error(flow, title, (struct raft_span){call->error, strlen(call->error)});
    }
}

static void emit_message(struct raft_traffic_flow *flow, const struct grpc_call *call,
                         const struct raft_proto_method *method, struct raft_span bytes)
{
    const struct raft_proto_field *message = &method->messages[flow->side];
    bool is_call = flow->side == RAFT_TRAFFIC_OPENER;
    struct raft_traffic_value value = {.part = is_call ? RAFT_TRAFFIC_CALL : RAFT_TRAFFIC_RETURN,
                                       .number = call->stream,
                                       .format = "gRPC",
                                       .path = call->path,
                                       .body = raft_json_object()};

    /* In a streaming call, the messages of the two sides are no pairs. */
    if (method->messages[0].is_repeated || method->messages[1].is_repeated) {
        value.part = RAFT_TRAFFIC_SINGLE;
        value.number = flow->count;
    }

    const char *key = nullptr;
    for (size_t i = 0; (key = raft_json_key(call->metadata, i)) != nullptr; i++) {
        raft_json_add_string(value.body, key, raft_json_string(call->metadata, key, ""));
    }

    if (raft_proto_decode(message->type, bytes, value.body)) {
        raft_traffic_emit(flow, value);
    } else {
        raft_json_free(&value.body);
        raft_traffic_stop(flow, "a gRPC message does not match the .proto file");
    }
}

static void read_data(struct raft_traffic_flow *flow, struct raft_traffic_grpc *grpc,
                      struct grpc_call *call, struct raft_span bytes)
{
    const struct raft_proto *proto = flow->connection->sink.proto;
    const struct raft_proto_method *method =
        proto != nullptr ? raft_proto_find(proto, call->path) : nullptr;
    if (method == nullptr) {
        flow->connection->lacks_proto = true;
        raft_traffic_skip(flow, "this gRPC call requires its .proto file: add --proto FILE",
                          (struct raft_span){call->path, strlen(call->path)});
        return;
    }

    struct raft_buffer all = call->data[flow->side];
    struct raft_reader reader;
    grpc->data_bytes -= all.bytes;
    raft_buffer_add(&all, bytes.data, bytes.bytes);
    raft_reader_init(&reader, (struct raft_span){all.data, all.bytes});

    /* The head of a message has a flag for compression and 4 bytes of length. A message that is not
     * whole yet stays in the buffer. */
    while (!flow->connection->is_stopped && reader.left >= MESSAGE_HEAD_BYTES &&
           reader.left - MESSAGE_HEAD_BYTES >= raft_bytes_get(reader.next + 1, 4)) {
        if (raft_reader_number(&reader, 1) != 0) {
            raft_traffic_stop(flow, "its gRPC messages are compressed");
        } else {
            emit_message(flow, call, method,
                         raft_reader_span(&reader, raft_reader_number(&reader, 4)));
        }
    }

    call->data[flow->side] = all;
    if (reader.left < all.bytes) { /* A new buffer, so that an idle call keeps no large one. */
        call->data[flow->side] = (struct raft_buffer){.data = nullptr};
        raft_buffer_add(&call->data[flow->side], reader.next, reader.left);
        free(all.data);
    }

    grpc->data_bytes += reader.left;
    if (grpc->data_bytes > RAFT_TRAFFIC_BYTES_MAX) {
        raft_traffic_stop(flow, RAFT_TRAFFIC_TOO_LARGE);
    }
}

/* Removes the padding and the priority from a frame of data or headers. */
static bool trim_frame(struct grpc_frame *frame)
{
    struct raft_reader reader;
    raft_reader_init(&reader, frame->content);
    uint64_t padding =
        (frame->flags & NGHTTP2_FLAG_PADDED) != 0 ? raft_reader_number(&reader, 1) : 0;
    if (frame->type == NGHTTP2_HEADERS && (frame->flags & NGHTTP2_FLAG_PRIORITY) != 0) {
        (void)raft_reader_take(&reader, PRIORITY_BYTES);
    }

    raft_reader_require(&reader, padding <= reader.left);
    frame->content = raft_reader_span(&reader, reader.left - padding);
    return !reader.bad;
}

/* Returns false if the frame is malformed. */
static bool read_frame(struct raft_traffic_flow *flow, struct raft_traffic_grpc *grpc,
                       struct grpc_frame *frame)
{
    bool is_request = flow->side == RAFT_TRAFFIC_OPENER;
    bool has_content = frame->type == NGHTTP2_DATA || frame->type == NGHTTP2_HEADERS;
    if (has_content && !trim_frame(frame)) {
        return false;
    }

    bool has_headers = frame->type == NGHTTP2_HEADERS || frame->type == NGHTTP2_CONTINUATION;
    if (is_request && has_headers) {
        return read_headers(grpc, flow->side, begin_call(grpc, frame->stream), frame);
    }

    size_t place = find_call(grpc, frame->stream);
    if (has_headers) { /* If they are damaged, the messages can still be read. */
        (void)read_headers(grpc, flow->side, place < grpc->count ? grpc->calls[place] : nullptr,
                           frame);
    }
    if (place == grpc->count) {
        return true;
    }

    if (frame->type == NGHTTP2_DATA) {
        read_data(flow, grpc, grpc->calls[place], frame->content);
    }

    bool is_answered = !is_request && has_content && (frame->flags & NGHTTP2_FLAG_END_STREAM) != 0;
    if (is_answered) {
        emit_status(flow, grpc->calls[place]);
    }
    if (is_answered || frame->type == NGHTTP2_RST_STREAM) {
        end_call(grpc, place);
    }

    return true;
}

static nghttp2_hd_inflater *create_inflater(void)
{
    nghttp2_hd_inflater *inflater;
    int error = nghttp2_hd_inflate_new(&inflater);
    ASSERT(error == 0); /* out of memory */
    error = nghttp2_hd_inflate_change_table_size(inflater, TABLE_BYTES_MAX);
    ASSERT(error == 0);
    return inflater;
}

size_t raft_traffic_read_grpc(struct raft_traffic_flow *flow, struct raft_span bytes)
{
    if (flow->side == RAFT_TRAFFIC_OPENER && flow->grpc == nullptr) {
        if (bytes.bytes < NGHTTP2_CLIENT_MAGIC_LEN) {
            return 0;
        }

        flow->grpc = raft_calloc(1, sizeof *flow->grpc);
        flow->grpc->inflaters[RAFT_TRAFFIC_OPENER] = create_inflater();
        flow->grpc->inflaters[RAFT_TRAFFIC_ACCEPTOR] = create_inflater();
        return NGHTTP2_CLIENT_MAGIC_LEN;
    }

    struct raft_traffic_grpc *grpc = flow->connection->flows[RAFT_TRAFFIC_OPENER].grpc;
    struct raft_reader reader;
    struct grpc_frame frame;
    raft_reader_init(&reader, bytes);
    uint64_t length = raft_reader_number(&reader, 3);
    frame.type = (uint8_t)raft_reader_number(&reader, 1);
    frame.flags = (uint8_t)raft_reader_number(&reader, 1);
    frame.stream = (uint32_t)raft_reader_number(&reader, 4) & INT32_MAX;
    frame.content = raft_reader_span(&reader, length);
    if (reader.bad) {
        return 0;
    }

    if (grpc != nullptr && !read_frame(flow, grpc, &frame)) {
        return raft_traffic_stop(flow, "it has damaged HTTP/2");
    }

    return bytes.bytes - reader.left;
}

void raft_traffic_free_grpc(struct raft_traffic_grpc *grpc)
{
    if (grpc == nullptr) {
        return;
    }

    while (grpc->count > 0) {
        end_call(grpc, grpc->count - 1);
    }

    nghttp2_hd_inflate_del(grpc->inflaters[RAFT_TRAFFIC_OPENER]);
    nghttp2_hd_inflate_del(grpc->inflaters[RAFT_TRAFFIC_ACCEPTOR]);
    free(grpc);
}
