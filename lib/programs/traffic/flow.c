/* SPDX-License-Identifier: MIT
 *
 * Chooses the reader of a flow, keeps the bytes that it cannot use yet, and takes messages out of
 * the envelopes of net/rpc and JSON-RPC.
 */
#include "traffic/flow.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/text.h"
#include "dialect/keys.h"
#include "traffic/readers.h"

enum { CHOICE_BYTES = 8 }; /* are needed to choose a reader; no message of Raft is shorter */

struct raft_traffic_connection *raft_traffic_open(const struct raft_traffic_sink *sink)
{
    struct raft_traffic_connection *connection = raft_calloc(1, sizeof *connection);
    connection->sink = *sink;
    for (enum raft_traffic_side side = 0; side <= RAFT_TRAFFIC_ACCEPTOR; side++) {
        connection->flows[side].connection = connection;
        connection->flows[side].side = side;
    }

    return connection;
}

bool raft_traffic_lacks_proto(const struct raft_traffic_connection *connection)
{
    return connection->lacks_proto;
}

static bool is_http1(const void *first)
{
    static const char *const starts[] = {"POST /", "PUT /",    "GET /",   "PATCH /",
                                         "HEAD /", "DELETE /", "CONNECT", "HTTP/1."};
    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
        if (memcmp(first, starts[i], strlen(starts[i])) == 0) {
            return true;
        }
    }

    return false;
}

static size_t read_next(struct raft_traffic_flow *flow, struct raft_span bytes)
{
    const char *first = bytes.data;
    if (flow->read != nullptr) {
        return flow->read(flow, bytes);
    }

    if (bytes.bytes < CHOICE_BYTES) {
        return 0;
    }

    /* A record of TLS begins with the type "handshake" and a version 3.x. */
    if (memcmp(first, "\x16\x03", 2) == 0 && first[2] != 0) {
        return raft_traffic_stop(flow, "it is encrypted with TLS");
    }

    /* Our own packets begin with this magic, which follows a length on TCP (comms/comms.h). */
    if (memmem(first, CHOICE_BYTES, "RFT1", 4) != nullptr) {
        return raft_traffic_stop(flow, "it comes from raftctl's library, so use up --embedded");
    }

    /* A server of HTTP/2 begins with a SETTINGS frame: 3 bytes of length, the type 4, no flags and
     * the stream 0. A client begins with "PRI * HTTP/2.0". */
    bool is_settings = flow->side == RAFT_TRAFFIC_ACCEPTOR && memcmp(first, "\0\0", 2) == 0 &&
                       memcmp(first + 3, "\4\0\0\0\0", 5) == 0; /* RFC 9113, 3.4 */
    if (is_settings || memcmp(first, "PRI * HT", CHOICE_BYTES) == 0) {
        flow->read = raft_traffic_read_grpc;
    } else if (is_http1(first)) {
        flow->read = raft_traffic_read_http1;
    } else if (raft_traffic_is_gob((struct raft_span){first, CHOICE_BYTES})) {
        flow->read = raft_traffic_read_gob;
    } else {
        flow->read = raft_traffic_read_values;
    }

    return flow->read(flow, bytes);
}

static void free_flows(struct raft_traffic_connection *connection)
{
    for (enum raft_traffic_side side = 0; side <= RAFT_TRAFFIC_ACCEPTOR; side++) {
        struct raft_traffic_flow *flow = &connection->flows[side];
        free(flow->input.data);
        raft_json_free(&flow->header);
        raft_http_reader_next(&flow->http);
        raft_traffic_free_gob(flow->gob);
        raft_traffic_free_grpc(flow->grpc);
        *flow = (struct raft_traffic_flow){.read = nullptr};
    }
}

void raft_traffic_feed(struct raft_traffic_connection *connection, enum raft_traffic_side side,
                       struct raft_span bytes)
{
    struct raft_traffic_flow *flow = &connection->flows[side];
    struct raft_buffer *input = &flow->input;

    if (connection->is_stopped || bytes.bytes == 0) {
        return;
    }

    size_t kept = MIN(bytes.bytes, sizeof flow->first - flow->first_bytes);
    memcpy(flow->first + flow->first_bytes, bytes.data, kept);
    flow->first_bytes += kept;

    raft_buffer_add(input, bytes.data, bytes.bytes);
    size_t done = 0;
    while (done < input->bytes && !connection->is_stopped) {
        size_t used = read_next(flow, (struct raft_span){input->data + done, input->bytes - done});
        if (used == 0) {
            break;
        }
        done += used;
    }

    if (done > 0) {
        input->bytes -= done;
        memmove(input->data, input->data + done, input->bytes);
    }

    if (input->bytes > RAFT_TRAFFIC_BYTES_MAX) {
        raft_traffic_stop(flow, RAFT_TRAFFIC_TOO_LARGE);
    }

    if (connection->is_stopped) {
        free_flows(connection);
    }
}

void raft_traffic_close(struct raft_traffic_connection **connection)
{
    struct raft_traffic_flow *flow = &(*connection)->flows[RAFT_TRAFFIC_OPENER];

    /* A short connection may end before its reader has given up. It is reported here if its bytes
     * have shown neither a message nor a known format. */
    bool has_format =
        flow->read != nullptr && (flow->read != raft_traffic_read_values || flow->scan.offset > 0);
    if (flow->count == 0 && flow->input.bytes > 0 && !has_format) {
        raft_traffic_stop(flow, "its format is not known");
    }

    free_flows(*connection);
    free(*connection);
    *connection = nullptr;
}

/* Turns {"method": M, "params": [P], "id": 7} into the call number 7, and an object with "result"
 * into its return. HTTP has paired them already. */
static void open_json_rpc(struct raft_traffic_value *value)
{
    struct raft_json *params = raft_json_get(value->body, "params");
    struct raft_json *result = raft_json_get(value->body, "result");
    bool is_call = params != nullptr && raft_json_get(value->body, "method") != nullptr;
    if ((!is_call && raft_json_kind(result) != RAFT_JSON_OBJECT) ||
        raft_json_get(value->body, "id") == nullptr) {
        return;
    }

    struct raft_json *id = raft_json_take(value->body, "id");
    if (value->part == RAFT_TRAFFIC_SINGLE) {
        char *text = raft_json_text(id);
        value->part = is_call ? RAFT_TRAFFIC_CALL : RAFT_TRAFFIC_RETURN;
        value->number = raft_hash_bytes(RAFT_HASH_SEED, text, strlen(text));
        free(text);
    }
    raft_json_free(&id);

    struct raft_json *only = raft_json_count(params) == 1 ? raft_json_at(params, 0) : nullptr;
    if (raft_json_kind(only) == RAFT_JSON_OBJECT) {
        struct raft_json *fields = raft_json_object();
        for (const char *key; (key = raft_json_key(only, 0)) != nullptr;) {
            char *name = raft_strdup(key); /* The key is freed with its place. */
            raft_json_add(fields, name, raft_json_take(only, name));
            free(name);
        }
        raft_json_add(value->body, "params", fields);
    }
}

/* Some programs encode the payload of an envelope on its own, so that it is JSON in a string. */
static void open_strings(struct raft_json *body)
{
    const char *key = nullptr;
    for (size_t i = 0; i < RAFT_PROGRAM_KEYS_MAX && (key = raft_json_key(body, i)) != nullptr;
         i++) {
        const char *text = raft_json_string(body, key, "");
        struct raft_json *object =
            text[0] == '{' ? raft_traffic_decode_json((struct raft_span){text, strlen(text)})
                           : nullptr;
        if (object != nullptr) {
            raft_json_add(body, key, object); /* The key keeps its place. */
        }
    }
}

void raft_traffic_emit_error(const struct raft_traffic_flow *flow, const char *title,
                             struct raft_span detail)
{
    const struct raft_traffic_sink *sink = &flow->connection->sink;
    char safe[RAFT_TRAFFIC_TEXT_BYTES / 2] = "";
    char text[RAFT_TRAFFIC_TEXT_BYTES];
    if (sink->take_error == nullptr) {
        return;
    }

    if (detail.bytes > 0) {
        raft_text_escape(detail, safe, sizeof safe);
    }
    raft_text_format(text, sizeof text, "%s%s%s", title, safe[0] != 0 ? ": " : "", safe);
    sink->take_error(sink->context, flow->side, text);
}

/* The error is a text in JSON-RPC 1.0, and an object with a message in 2.0. */
static void emit_json_rpc_error(const struct raft_traffic_flow *flow, const struct raft_json *body)
{
    const char *text = raft_json_string(raft_json_get(body, "error"), "message",
                                        raft_json_string(body, "error", ""));
    if (text[0] != 0 && raft_json_get(body, "id") != nullptr) {
        raft_traffic_emit_error(flow, "JSON-RPC", (struct raft_span){text, strlen(text)});
    }
}

void raft_traffic_emit(struct raft_traffic_flow *flow, struct raft_traffic_value value)
{
    const struct raft_traffic_sink *sink = &flow->connection->sink;
    char method[RAFT_TRAFFIC_NAME_BYTES];

    flow->count++;
    value.side = flow->side;
    value.omits_zeros = flow->gob != nullptr || flow->grpc != nullptr;

    /* net/rpc sends each message as two values: a header such as {"ServiceMethod": "Raft.Vote",
     * "Seq": 7}, and then the body. Only the header of a reply has the key "Error". */
    if (flow->header != nullptr) {
        const char *name = raft_json_string(flow->header, "ServiceMethod", "");
        bool is_return = raft_json_get(flow->header, "Error") != nullptr;
        raft_text_escape((struct raft_span){name, strlen(name)}, method, sizeof method);
        value.path = method;
        value.format = "Go's net/rpc";
        value.part = is_return ? RAFT_TRAFFIC_RETURN : RAFT_TRAFFIC_CALL;
        value.number = (uint64_t)raft_json_integer(flow->header, "Seq", 0);

        const char *error = raft_json_string(flow->header, "Error", "");
        if (error[0] != 0) {
            raft_traffic_emit_error(flow, method, (struct raft_span){error, strlen(error)});
        }
        raft_json_free(&flow->header);
    } else if (raft_json_get(value.body, "ServiceMethod") != nullptr) {
        flow->header = value.body;
        return;
    }

    emit_json_rpc_error(flow, value.body);
    open_strings(value.body);
    open_json_rpc(&value);
    sink->take(sink->context, &value);
    raft_json_free(&value.body);
}

void raft_traffic_skip(struct raft_traffic_flow *flow, const char *why, struct raft_span bytes)
{
    const struct raft_traffic_sink *sink = &flow->connection->sink;
    char first[64];
    char text[RAFT_TRAFFIC_TEXT_BYTES];
    raft_text_escape(bytes, first, sizeof first);
    raft_text_format(text, sizeof text, "%s; it begins with \"%s\"", why, first);
    sink->skip(sink->context, text, flow->connection->is_stopped);
}

size_t raft_traffic_stop(struct raft_traffic_flow *flow, const char *why)
{
    if (!flow->connection->is_stopped) {
        flow->connection->is_stopped = true;
        raft_traffic_skip(flow, why, (struct raft_span){flow->first, flow->first_bytes});
    }

    return 0;
}

void raft_traffic_add_text(struct raft_json *to, const char *key, struct raft_span bytes)
{
    char text[RAFT_TRAFFIC_NAME_BYTES];
    raft_text_escape(bytes, text, sizeof text);
    raft_json_add_string(to, key, text);
}

void raft_traffic_add_header(struct raft_json *to, struct raft_span name, struct raft_span value)
{
    static const char standard[] =
        "content* accept* useragent date server te grpc* sec* etag keepalive vary cachecontrol "
        "xpoweredby trace* auth* cookie *token* *secret* *key";
    char simple[RAFT_PROGRAM_TYPE_BYTES];

    raft_program_simplify(name.data, name.bytes, simple);
    if (!raft_program_matches(standard, simple) && raft_json_get(to, simple) == nullptr &&
        raft_json_key(to, RAFT_PROGRAM_KEYS_MAX) == nullptr) {
        raft_traffic_add_text(to, simple, value);
    }
}
