/* SPDX-License-Identifier: MIT
 *
 * The input is used as all that a server sends to a netrpc step, with and without the HTTP
 * handshake, and as the body of such a step. The response must not depend on how its bytes are
 * split, a reply must be a JSON object, and whatever is encoded must be decodable.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "netrpc/call.h"
#include "netrpc/gob.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

static struct raft_netrpc_call *open_call(const char *path, struct raft_span body)
{
    char why[256];
    return raft_netrpc_open(&(struct raft_netrpc_request){path, {"h:1", 3}, body}, why, sizeof why);
}

static const struct raft_netrpc_response *feed(struct raft_netrpc_call *call, const uint8_t *data,
                                               size_t bytes, size_t step)
{
    const struct raft_netrpc_response *response = nullptr;
    for (size_t at = 0; at < bytes && response == nullptr; at += step) {
        response = raft_netrpc_receive(call, (struct raft_span){data + at, MIN(step, bytes - at)});
    }
    return response;
}

/* The parser also refuses some valid JSON: a NUL, equal keys and deep nesting. */
static void check_json(struct raft_span text)
{
    struct raft_json *json = nullptr;
    struct raft_json_mistake mistake;
    if (raft_json_read(text, false, &json, &mistake) == RAFT_OK) {
        ASSERT(raft_json_kind(json) == RAFT_JSON_OBJECT);
    } else {
        ASSERT(strstr(mistake.text, "NUL") != nullptr ||
               strstr(mistake.text, "duplicate") != nullptr ||
               strstr(mistake.text, "nested") != nullptr);
    }
    raft_json_free(&json);
}

static void answer(const char *path, const uint8_t *data, size_t bytes)
{
    struct raft_netrpc_call *one = open_call(path, (struct raft_span){"{}", 2});
    struct raft_netrpc_call *other = open_call(path, (struct raft_span){"{}", 2});
    const struct raft_netrpc_response *whole = feed(one, data, bytes, bytes);
    const struct raft_netrpc_response *split = feed(other, data, bytes, 1 + bytes / 16);

    if (whole != nullptr && whole->outcome == RAFT_NETRPC_REPLIED) {
        check_json(whole->text);
        ASSERT(split != nullptr && strcmp(split->text.data, whole->text.data) == 0);
    }

    raft_netrpc_close(&one);
    raft_netrpc_close(&other);
}

/* The decoder has limits on the depth and on the fields of a struct, which a short body obeys. */
static void encode(struct raft_span body)
{
    struct raft_netrpc_call *call = open_call("/S.M", body);
    struct raft_span rest = call != nullptr ? raft_netrpc_output(call) : (struct raft_span){0};
    struct raft_gob_stream gob = {.count = 0};

    while (rest.bytes > 0 && body.bytes < 60) {
        struct raft_buffer json = {0};
        int64_t id = raft_gob_read_message(&gob, rest);
        if (id >= 0) {
            raft_netrpc_decode(&gob, id, &json);
        }

        ASSERT(!gob.reader.bad);
        rest = gob.rest;
        free(json.data);
    }

    raft_gob_finish(&gob);
    raft_netrpc_close(&call);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    if (bytes > 0) {
        answer("/S.M", data, bytes);
        answer(RAFT_NETRPC_HTTP_PATH "/S.M", data, bytes);
        encode((struct raft_span){data, bytes});
    }
    return 0;
}
