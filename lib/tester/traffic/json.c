/* SPDX-License-Identifier: MIT
 *
 * Finds the beginning and the end of a JSON object among other bytes, and decodes it. msgpack.c
 * does the same for a msgpack map.
 */
#include <ctype.h>

#include "traffic/readers.h"

enum { BLANKS_MAX = 256 }; /* after the first brace */

/* Accepts {} and {"a, also with blanks after the brace. The brace alone is not enough: it may be a
 * byte of a length. */
bool raft_traffic_is_json(struct raft_span first)
{
    const uint8_t *text = first.data;
    if (text[0] != '{') {
        return false;
    }

    size_t at = 1;
    while (at < first.bytes && at < BLANKS_MAX && isspace(text[at])) {
        at++;
    }

    if (at < first.bytes && text[at] == '}') {
        return true;
    }

    if (at + 1 >= first.bytes || text[at] != '"') {
        return false;
    }

    /* The quote may be a byte of the length too. Then a zero or the real object follows. */
    uint8_t key_start = text[at + 1];
    return key_start >= ' ' && key_start != '{';
}

/* Counts the braces outside of strings. */
bool raft_traffic_scan_json(struct raft_traffic_scan *scan, struct raft_span bytes)
{
    const char *text = bytes.data;
    while (scan->offset < bytes.bytes) {
        char next = text[scan->offset++];
        if (next == '\\') {
            scan->offset++; /* The escaped character may be a quote. */
        } else if (next == '"') {
            scan->is_in_string = !scan->is_in_string;
        } else if (scan->is_in_string) {
            continue;
        } else if (next == '{') {
            scan->open++;
        } else if (next == '}' && --scan->open == 0) {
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
