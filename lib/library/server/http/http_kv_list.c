/* SPDX-License-Identifier: MIT
 *
 * GET /kv?prefix=P&cursor=C: one page of keys (app/kv_list.h). The cursor is sent in hexadecimal.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "app/kv_list.h"
#include "node/native.h"
#include "serializer/base64.h"
#include "server/http/http.h"
#include "json/bytes.h"

enum { CURSOR_DIGITS_MAX = 2 * RAFT_KV_CURSOR_BYTES_MAX };

static void add_key(struct raft_json *keys, struct raft_span key)
{
    struct raft_json *item = raft_json_add_object(keys, nullptr);
    raft_json_add_bytes(item, "key", key.data, key.bytes);

    if (!raft_json_is_text(key)) {
        char *exact = raft_base64_text(key);
        raft_json_add_string(item, "key_base64", exact);
        free(exact);
    }
}

static void add_cursor(struct raft_json *json, struct raft_span cursor)
{
    char digits[CURSOR_DIGITS_MAX + 1];
    raft_serializer_put_hex(cursor, digits);
    raft_json_add_string(json, "cursor", cursor.bytes > 0 ? digits : nullptr);
}

static void answer_page(struct raft_http_call *call, struct raft_span result)
{
    struct raft_kv_page page;
    if (!raft_kv_page_decode(result, &page)) {
        raft_http_refuse(call, 501, "the app of this node cannot list keys");
        return;
    }

    struct raft_json *json = raft_json_object();
    struct raft_json *keys = raft_json_add_array(json, "keys");
    struct raft_span key;
    struct raft_span value;
    while (raft_kv_page_next(&page, &key, &value)) {
        add_key(keys, key);
    }

    add_cursor(json, page.cursor);
    raft_http_answer_json(call, 200, json);
}

/* Returns false unless the parameter is missing or consists of pairs of hexadecimal digits. */
static bool read_cursor(const struct raft_http_call *call, uint8_t cursor[RAFT_KV_CURSOR_BYTES_MAX],
                        size_t *bytes)
{
    char digits[CURSOR_DIGITS_MAX + 1] = "";
    size_t count = raft_http_parameter(call, "cursor", digits, CURSOR_DIGITS_MAX);
    *bytes = count / 2;
    return count <= CURSOR_DIGITS_MAX &&
           raft_serializer_get_hex((struct raft_span){digits, count}, cursor);
}

/* Refuses the call and returns false unless the node runs the built-in key-value app. */
static bool check_app(struct raft_http_call *call)
{
    const char *app = call->http->options.app;
    if (app == nullptr || strcmp(app, "kv") != 0) {
        raft_http_refuse(call, 404, "cannot list keys: this node does not run the kv app");
        return false;
    }

    if (call->http->server->node->kind != &raft_native_kind) {
        raft_http_refuse(call, 501, "only built-in nodes can list keys");
        return false;
    }

    return true;
}

void raft_http_list_keys(struct raft_http_call *call)
{
    if (!check_app(call)) {
        return;
    }

    /* A misspelled prefix would select all keys, and the caller may be about to delete them. */
    if (!raft_http_has_only_parameters(call, (const char *const[]){"prefix", "cursor", nullptr})) {
        raft_http_refuse(call, 400, "unknown query parameter: use only prefix and cursor");
        return;
    }

    char prefix[RAFT_KV_KEY_BYTES_MAX];
    uint8_t cursor[RAFT_KV_CURSOR_BYTES_MAX];
    struct raft_kv_list list = {.prefix.data = prefix, .cursor.data = cursor};
    list.prefix.bytes = raft_http_parameter(call, "prefix", prefix, sizeof prefix);
    if (list.prefix.bytes > sizeof prefix) {
        raft_http_refuse(call, 400, "the prefix is longer than 512 bytes");
        return;
    }

    uint8_t query[RAFT_KV_LIST_BYTES_MAX];
    bool is_hexadecimal = read_cursor(call, cursor, &list.cursor.bytes);
    size_t bytes = is_hexadecimal ? raft_kv_list_encode(&list, query) : 0;
    if (bytes == 0) {
        raft_http_refuse(call, 400, "invalid cursor: use the cursor of the previous page");
        return;
    }

    raft_http_query(call, (struct raft_span){query, bytes}, answer_page);
}
