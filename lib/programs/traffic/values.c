/* SPDX-License-Identifier: MIT
 *
 * Reads a flow of JSON objects or msgpack maps. Both show their own end (json.c, msgpack.c), so the
 * framing need not be known. The bytes before a value are its "prefix". What is left of it without
 * the length and the separators becomes the "path", because it may name a type or a Raft group:
 *
 *     bytes                       path
 *     {"term":3}\n                none
 *     \0\0\0\x0a{"term":3}        none: the prefix is only the length
 *     VOTE 10 {"term":3}          VOTE
 *
 * The path of the first value is the "greeting" of the flow. It also counts for later values that
 * have no path. Begin with raft_traffic_read_values() at the end.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/text.h"
#include "traffic/readers.h"

enum { PREFIX_MAX = 256 };
enum { GREETING_LINES_MAX = 2 };

/* One value in the flow, with what precedes it. */
struct value_frame {
    struct raft_span prefix;
    struct raft_span value;
    bool is_json; /* else it is msgpack */
};

/* -- the path ---------------------------------------------------------------------------------- */

/* Overwrites a length with zeros: in decimal digits, or in bytes of either order. Returns false if
 * the prefix does not have it. */
static bool erase_length(uint8_t *prefix, size_t bytes, size_t length)
{
    char digits[24];
    size_t digits_count = (size_t)snprintf(digits, sizeof digits, "%zu", length);

    /* The width of a binary length is not known, so its leading zeros are left out. */
    uint8_t little[sizeof length];
    uint8_t big[sizeof length];
    unsigned count = 0;
    for (size_t rest = length; rest > 0; rest >>= 8) {
        little[count++] = (uint8_t)rest;
    }
    raft_bytes_put(big, length, count);

    const struct raft_span forms[] = {{digits, digits_count}, {big, count}, {little, count}};
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        void *found = memmem(prefix, bytes, forms[i].data, forms[i].bytes);
        if (found != nullptr) {
            memset(found, 0, forms[i].bytes);
            return true;
        }
    }

    return false;
}

static bool is_separator(uint8_t byte)
{
    return byte == 0 || strchr(" \r\n[],", byte) != nullptr;
}

static void make_path(const struct value_frame *frame, char path[RAFT_TRAFFIC_NAME_BYTES])
{
    uint8_t prefix[PREFIX_MAX];
    size_t bytes = frame->prefix.bytes;
    memcpy(prefix, frame->prefix.data, bytes);

    /* A single byte is not taken for a length. A length may include a line end or a type. */
    if (bytes > 1 && !erase_length(prefix, bytes, frame->value.bytes)) {
        (void)erase_length(prefix, bytes, frame->value.bytes + 1);
    }

    size_t kept = 0;
    for (size_t i = 0; i < bytes; i++) {
        if (!is_separator(prefix[i])) {
            prefix[kept++] = prefix[i];
        }
    }

    raft_text_escape((struct raft_span){prefix, kept}, path, RAFT_TRAFFIC_NAME_BYTES);
}

/* -- hashicorp/raft ---------------------------------------------------------------------------- */

/* All its messages are msgpack with this key, and follow at least one byte. */
static bool is_hashicorp(const struct value_frame *frame, const struct raft_json *body)
{
    return !frame->is_json && frame->prefix.bytes > 0 &&
           raft_json_get(body, "ProtocolVersion") != nullptr;
}

/* hashicorp/raft writes one byte for the type before a request, and an error text before a reply.
 * Replies come in the order of their requests. */
static void emit_hashicorp(struct raft_traffic_flow *flow, struct raft_span prefix,
                           struct raft_traffic_value value)
{
    enum { SNAPSHOT = 2 };
    static const char *const types[] = {"AppendEntries", "RequestVote", "InstallSnapshot",
                                        "TimeoutNow", "RequestPreVote"};
    uint8_t type = ((const uint8_t *)prefix.data)[prefix.bytes - 1];
    bool is_call = flow->side == RAFT_TRAFFIC_OPENER;

    /* A server may put bytes of its own before the first type. */
    if (flow->count == 0) {
        raft_text_escape((struct raft_span){prefix.data, prefix.bytes - 1}, flow->greeting,
                         sizeof flow->greeting);
    }

    char path[RAFT_TRAFFIC_NAME_BYTES] = "";
    if (is_call && type < sizeof types / sizeof types[0]) {
        raft_text_format(path, sizeof path, "%s/%s", flow->greeting, types[type]);
    }

    /* Here this key names the sender. Elsewhere it may name a Raft group (marks.h). */
    struct raft_json *sender = raft_json_take(value.body, "ID");
    raft_json_free(&sender);

    value.part = is_call ? RAFT_TRAFFIC_CALL : RAFT_TRAFFIC_RETURN;
    value.path = path;
    raft_traffic_emit(flow, value);

    /* The data of the snapshot follows, and then the connection is closed. */
    if (is_call && type == SNAPSHOT) {
        flow->connection->is_stopped = true;
    }
}

/* -- the reader -------------------------------------------------------------------------------- */

static void emit_frame(struct raft_traffic_flow *flow, const struct value_frame *frame)
{
    struct raft_traffic_value value = {.number = flow->count};
    if (frame->is_json) {
        value.format = "JSON";
        value.body = raft_traffic_decode_json(frame->value);
    } else {
        value.format = "msgpack";
        value.body = raft_traffic_decode_msgpack(frame->value);
    }

    if (value.body == nullptr) {
        raft_traffic_stop(flow, frame->is_json ? "it has damaged JSON" : "it has damaged msgpack");
        return;
    }

    if (is_hashicorp(frame, value.body)) {
        emit_hashicorp(flow, frame->prefix, value);
        return;
    }

    char path[RAFT_TRAFFIC_NAME_BYTES];
    make_path(frame, path);
    if (flow->count == 0) {
        memcpy(flow->greeting, path, strlen(path) + 1);
    }
    value.path = path[0] != 0 ? path : flow->greeting;

    /* http1.c leaves the body of a response without a length to this reader. */
    if (flow->http.part == RAFT_HTTP_WHOLE) {
        value.part = RAFT_TRAFFIC_RETURN;
    }

    raft_traffic_emit(flow, value);
}

/* Reports once that a flow begins with several lines of text. Short lines need long to reach
 * PREFIX_MAX, and until then the user would not learn why nothing is shown. */
static void report_lines(struct raft_traffic_flow *flow, struct raft_span bytes)
{
    if (flow->count > 0 || flow->has_told_lines) {
        return;
    }

    const char *text = bytes.data;
    uint32_t lines = 0;
    for (size_t i = 1; i < bytes.bytes; i++) {
        if (text[i] == '\n' && text[i - 1] != '\n') {
            lines++;
        }
    }

    if (lines > GREETING_LINES_MAX) {
        flow->has_told_lines = true;
        raft_traffic_skip(flow, "it has lines of text", bytes);
    }
}

/* Finds where the next value begins. frame->value gets all bytes from there on. */
static bool find_start(struct raft_span bytes, struct value_frame *frame)
{
    for (size_t start = 0; start < bytes.bytes && start <= PREFIX_MAX; start++) {
        const struct raft_span rest = {(const char *)bytes.data + start, bytes.bytes - start};
        bool is_json = raft_traffic_is_json(rest);
        if (is_json || raft_traffic_is_msgpack(rest)) {
            *frame = (struct value_frame){
                .prefix = {bytes.data, start}, .value = rest, .is_json = is_json};
            return true;
        }
    }

    return false;
}

/* Cuts frame->value at its end. Returns false if that has not come yet; the next call then goes on
 * from the same place. */
static bool find_end(struct raft_traffic_scan *scan, struct value_frame *frame)
{
    bool is_whole = frame->is_json ? raft_traffic_scan_json(scan, frame->value)
                                   : raft_traffic_scan_msgpack(scan, frame->value);
    if (!is_whole) {
        return false;
    }

    frame->value.bytes = (size_t)scan->offset;
    *scan = (struct raft_traffic_scan){.offset = 0};
    return true;
}

size_t raft_traffic_read_values(struct raft_traffic_flow *flow, struct raft_span bytes)
{
    struct value_frame frame;
    if (!find_start(bytes, &frame)) {
        if (bytes.bytes > PREFIX_MAX) {
            return raft_traffic_stop(flow, "its format is not known");
        }

        report_lines(flow, bytes);
        return 0;
    }

    if (!find_end(&flow->scan, &frame)) {
        return 0;
    }

    if (frame.value.bytes > RAFT_TRAFFIC_BYTES_MAX) {
        return raft_traffic_stop(flow, RAFT_TRAFFIC_TOO_LARGE);
    }

    emit_frame(flow, &frame);
    return frame.prefix.bytes + frame.value.bytes;
}
