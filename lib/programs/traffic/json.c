/* SPDX-License-Identifier: MIT
 *
 * Finds the beginning and the end of a JSON object among other bytes, and decodes it. msgpack.c
 * does the same for a msgpack map. An object that is encoded twice arrives as one JSON string.
 */
#include <ctype.h>
#include <string.h>

#include "traffic/readers.h"

enum { BLANKS_MAX = 256 }; /* after the first brace */

/* Accepts {} and {"a, also with blanks after the brace. The brace alone is not enough: it may be a
 * byte of a length. */
bool raft_traffic_is_json(struct raft_span first)
{
    static const char encoded_twice[] = "\"{\\";
    const uint8_t *text = first.data;
    if (first.bytes >= strlen(encoded_twice) &&
        memcmp(text, encoded_twice, strlen(encoded_twice)) == 0) {
        return true;
    }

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
            if (!scan->is_in_string && scan->open == 0) {
                return true;
            }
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

/* Returns nullptr unless the bytes are one JSON value. */
static struct raft_json *decode_value(struct raft_span bytes)
{
    struct raft_json *json = nullptr;
    struct raft_json_mistake mistake;
    enum raft_error error = raft_json_read(bytes, true, &json, &mistake);
    if (error == RAFT_TOO_LARGE) { /* A random id may need all 64 bits. */
        error = raft_json_read(bytes, false, &json, &mistake);
    }
    return error == RAFT_OK ? json : nullptr;
}

struct raft_json *raft_traffic_decode_json(struct raft_span bytes)
{
    struct raft_json *json = decode_value(bytes);
    if (raft_json_kind(json) == RAFT_JSON_STRING) {
        struct raft_json *outer = raft_json_array();
        raft_json_add(outer, nullptr, json);

        const char *text = raft_json_string_at(outer, 0);
        json = decode_value((struct raft_span){text, strlen(text)});
        raft_json_free(&outer);
    }

    if (raft_json_kind(json) != RAFT_JSON_OBJECT) {
        raft_json_free(&json);
    }
    return json;
}
