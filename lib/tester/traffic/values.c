/* SPDX-License-Identifier: MIT
 *
 * Reads a flow of JSON objects or msgpack maps. Both show their own end, so the framing need not be
 * known: line ends, lengths, or a word for the type. The bytes before a value are its "prefix".
 * What is left of it without the length becomes the path, because it may name a type or a Raft
 * group.
 */
#include <ctype.h>
#include <string.h>

#include "base/bytes.h"
#include "base/text.h"
#include "traffic/readers.h"

enum { PREFIX_MAX = 256 };
enum { GREETING_LINES_MAX = 2 };

/* A length may contain a brace, so a key must follow. */
static bool is_json(struct raft_span first)
{
    const uint8_t *text = first.data;
    size_t at = 1;
    if (text[0] != '{') {
        return false;
    }

    while (at < first.bytes && at < PREFIX_MAX && isspace(text[at])) {
        at++;
    }

    if (at < first.bytes && text[at] == '}') {
        return true;
    }

    return at + 1 < first.bytes && text[at] == '"' && text[at + 1] >= ' ' && text[at + 1] != '{';
}

static bool scan_json(struct raft_traffic_scan *scan, struct raft_span bytes)
{
    while (scan->offset < bytes.bytes) {
        char next = ((const char *)bytes.data)[scan->offset++];
        if (next == '\\') {
            scan->offset++;
        } else if (next == '"') {
            scan->is_in_string = !scan->is_in_string;
        } else if (next == '{' && !scan->is_in_string) {
            scan->open++;
        } else if (next == '}' && !scan->is_in_string && --scan->open == 0) {
            return true;
        }
    }

    return false;
}

struct raft_json *raft_traffic_decode_json(struct raft_span bytes)
{
    struct raft_json *json = NULL;
    struct raft_json_mistake mistake;
    enum raft_error error = raft_json_read(bytes, true, &json, &mistake);
    if (error == RAFT_TOO_LARGE) { /* A random id may need all 64 bits. */
        error = raft_json_read(bytes, false, &json, &mistake);
    }

    if (error != RAFT_OK || raft_json_kind(json) != RAFT_JSON_OBJECT) {
        raft_json_free(&json);
    }
    return json;
}

/* Overwrites a length with zeros: in decimal digits, or in bytes of either order. */
static bool erase_length(uint8_t *prefix, size_t bytes, size_t length)
{
    char digits[24];
    uint8_t little[sizeof length];
    uint8_t big[sizeof length];
    unsigned count = 0;
    for (size_t rest = length; rest > 0; rest >>= 8) {
        little[count++] = (uint8_t)rest;
    }
    raft_bytes_put(big, length, count);

    const struct raft_span forms[] = {
        {digits, (size_t)snprintf(digits, sizeof digits, "%zu", length)},
        {big, count},
        {little, count}};

    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        void *found = memmem(prefix, bytes, forms[i].data, forms[i].bytes);
        if (found != NULL) {
            memset(found, 0, forms[i].bytes);
            return true;
        }
    }

    return false;
}

static void make_path(struct raft_span prefix, size_t length, char path[RAFT_TRAFFIC_NAME_BYTES])
{
    uint8_t copy[PREFIX_MAX];
    size_t kept = 0;
    memcpy(copy, prefix.data, prefix.bytes);
    if (prefix.bytes > 1 && !erase_length(copy, prefix.bytes, length)) {
        (void)erase_length(copy, prefix.bytes, length + 1); /* with a line end or a type */
    }

    for (size_t i = 0; i < prefix.bytes; i++) {
        if (copy[i] != 0 && strchr(" \r\n[],", copy[i]) == NULL) {
            copy[kept++] = copy[i];
        }
    }
    raft_text_escape((struct raft_span){copy, kept}, path, RAFT_TRAFFIC_NAME_BYTES);
}

/* hashicorp/raft writes one byte for the type before a request, and an error text before a reply.
 * Replies come in the order of their requests. */
static void emit_hashicorp(struct raft_traffic_flow *flow, struct raft_span prefix,
                           struct raft_traffic_value value)
{
    enum { SNAPSHOT = 2 };
    static const char *const types[] = {"AppendEntries", "RequestVote", "InstallSnapshot",
                                        "TimeoutNow", "RequestPreVote"};
    char path[RAFT_TRAFFIC_NAME_BYTES] = "";
    uint8_t type = ((const uint8_t *)prefix.data)[prefix.bytes - 1];
    bool is_call = flow->side == RAFT_TRAFFIC_OPENER;
    if (flow->count == 0) {
        raft_text_escape((struct raft_span){prefix.data, prefix.bytes - 1}, flow->greeting,
                         sizeof flow->greeting);
    }

    if (is_call && type < sizeof types / sizeof types[0]) {
        raft_text_format(path, sizeof path, "%s/%s", flow->greeting, types[type]);
    }

    struct raft_json *sender = raft_json_take(value.body, "ID");
    raft_json_free(&sender);

    value.part = is_call ? RAFT_TRAFFIC_CALL : RAFT_TRAFFIC_RETURN;
    value.path = path;
    raft_traffic_emit(flow, value);

    if (is_call && type == SNAPSHOT) { /* Its data follows, and then the connection is closed. */
        flow->connection->is_stopped = true;
    }
}

static void emit_value(struct raft_traffic_flow *flow, struct raft_span prefix,
                       struct raft_span bytes)
{
    char path[RAFT_TRAFFIC_NAME_BYTES];
    bool has_json = is_json(bytes);
    struct raft_traffic_value value = {.number = flow->count,
                                       .format = has_json ? "JSON" : "msgpack",
                                       .body = has_json ? raft_traffic_decode_json(bytes)
                                                        : raft_traffic_decode_msgpack(bytes)};
    if (value.body == NULL) {
        raft_traffic_stop(flow, has_json ? "it has damaged JSON" : "it has damaged msgpack");
        return;
    }

    if (!has_json && prefix.bytes > 0 && raft_json_get(value.body, "ProtocolVersion") != NULL) {
        emit_hashicorp(flow, prefix, value);
        return;
    }

    make_path(prefix, bytes.bytes, path);
    if (flow->count == 0) {
        memcpy(flow->greeting, path, strlen(path) + 1);
    }
    value.path = path[0] != 0 ? path : flow->greeting;

    if (flow->http.part == RAFT_HTTP_WHOLE) { /* the body of a response without a length */
        value.part = RAFT_TRAFFIC_RETURN;
    }

    raft_traffic_emit(flow, value);
}

/* Short lines need long to fill a prefix, and the user would not learn why nothing is shown. */
static void report_lines(struct raft_traffic_flow *flow, struct raft_span bytes)
{
    const char *text = bytes.data;
    uint32_t lines = 0;
    for (size_t i = 1; i < bytes.bytes; i++) {
        if (text[i] == '\n' && text[i - 1] != '\n') {
            lines++;
        }
    }

    if (lines > GREETING_LINES_MAX && flow->count == 0 && !flow->has_told_lines) {
        flow->has_told_lines = true;
        raft_traffic_skip(flow, "it has lines of text", bytes);
    }
}

size_t raft_traffic_read_values(struct raft_traffic_flow *flow, struct raft_span bytes)
{
    struct raft_span rest = bytes;
    size_t start = 0;
    while (!is_json(rest) && !raft_traffic_is_msgpack(rest)) {
        if (++start > PREFIX_MAX) {
            return raft_traffic_stop(flow, "its format is not known");
        }
        if (start == bytes.bytes) {
            report_lines(flow, bytes);
            return 0;
        }
        rest = (struct raft_span){(const char *)bytes.data + start, bytes.bytes - start};
    }

    bool is_whole =
        is_json(rest) ? scan_json(&flow->scan, rest) : raft_traffic_scan_msgpack(&flow->scan, rest);
    if (!is_whole) {
        return 0;
    }

    rest.bytes = (size_t)flow->scan.offset;
    flow->scan = (struct raft_traffic_scan){.offset = 0};
    if (rest.bytes > RAFT_TRAFFIC_BYTES_MAX) {
        return raft_traffic_stop(flow, RAFT_TRAFFIC_TOO_LARGE);
    }

    emit_value(flow, (struct raft_span){bytes.data, start}, rest);
    return start + rest.bytes;
}
