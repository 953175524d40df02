/* SPDX-License-Identifier: MIT
 *
 * /kv/KEY: the path is the key, percent-decoded, the body is the value. Both may hold any bytes.
 */
#include <stdlib.h>

#include "app/kv.h"
#include "base/assert.h"
#include "base/text.h"
#include "server/http/http.h"

enum { COMMAND_HEAD_BYTES_MAX = 64 }; /* of an encoded command, without its key and value */

static void run(struct raft_http_call *call);

/* Method, path, the app that must run, the form of errors, handler, and its call->route->op. */
const struct raft_http_route raft_http_kv_routes[] = {
    {RAFT_HTTP_GET_OR_HEAD, "/kv/", "kv", RAFT_HTTP_STYLE_ERROR, run, RAFT_KV_GET},
    {RAFT_HTTP_PUT, "/kv/", "kv", RAFT_HTTP_STYLE_ERROR, run, RAFT_KV_PUT},
    {RAFT_HTTP_DELETE, "/kv/", "kv", RAFT_HTTP_STYLE_ERROR, run, RAFT_KV_DEL},
    {RAFT_HTTP_GET_OR_HEAD, "/kv", nullptr, RAFT_HTTP_STYLE_ERROR, raft_http_list_keys, 0},
    {0},
};

/* Decodes the app's result. Returns true if it is ok; else answers the call with the error. */
static bool decode_or_refuse(struct raft_http_call *call, struct raft_span bytes,
                             struct raft_kv_result *result)
{
    if (!raft_kv_result(bytes, result)) {
        result->status = RAFT_KV_BAD;
    }

    if (result->status == RAFT_KV_NOT_FOUND) {
        raft_http_refuse(call, 404, "there is no such key");
    } else if (result->status != RAFT_KV_OK) {
        raft_http_refuse(call, 400, "the app does not know this command");
    }

    return result->status == RAFT_KV_OK;
}

static void answer_get(struct raft_http_call *call, struct raft_span bytes)
{
    struct raft_kv_result result;
    if (decode_or_refuse(call, bytes, &result)) {
        raft_http_write(call, result.value.data, result.value.bytes);
        raft_http_answer(call, 200, "application/octet-stream");
    }
}

static void answer_update(struct raft_http_call *call, struct raft_span bytes)
{
    struct raft_kv_result result;
    if (decode_or_refuse(call, bytes, &result)) {
        raft_http_answer(call, 204, nullptr);
    }
}

/* etcd and Consul express conditions, locks and expiry as parameters. A write that ignored one
 * would overwrite what its client meant to protect. Returns false if it has refused the call. */
static bool check_parameters(struct raft_http_call *call)
{
    static const char *const names[] = {"cas",       "acquire", "release", "prevExist", "prevValue",
                                        "prevIndex", "ttl",     "refresh", nullptr};
    const char *name = raft_http_find_parameter(call, names);
    if (name == nullptr) {
        return true;
    }

    char reason[128];
    raft_text_format(
        reason, sizeof reason,
        "the parameter %s is not supported: writes over HTTP have no conditions, locks or expiry",
        name);
    raft_http_refuse(call, 400, reason);
    return false;
}

static void run(struct raft_http_call *call)
{
    enum raft_kv_op op = (enum raft_kv_op)call->route->op;
    if (op != RAFT_KV_GET && !check_parameters(call)) {
        return;
    }

    const struct raft_span value = op == RAFT_KV_PUT ? call->body : (struct raft_span){0};
    if (value.bytes > RAFT_KV_VALUE_BYTES_MAX) {
        raft_http_refuse(call, 413, "a value has at most 1 MiB");
        return;
    }

    /* call->rest is the path after /kv/. */
    const struct raft_kv_command command = {
        .op = op, .key = {call->rest, call->rest_bytes}, .value = value};
    size_t room = COMMAND_HEAD_BYTES_MAX + command.key.bytes + value.bytes;
    uint8_t *bytes = raft_malloc(room); /* A buffer of the maximum size is slower. */
    struct raft_span encoded = {bytes, raft_kv_encode(&command, bytes, room)};

    if (encoded.bytes == 0) {
        raft_http_refuse(call, 400, "a key has 1 to 512 bytes");
    } else if (op == RAFT_KV_GET) {
        raft_http_query(call, encoded, answer_get);
    } else if (op == RAFT_KV_DEL) {
        raft_http_submit_removal(call, encoded, "there is no such key", answer_update);
    } else {
        raft_http_submit(call, encoded, answer_update);
    }

    free(bytes);
}
