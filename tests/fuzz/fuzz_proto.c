/* SPDX-License-Identifier: MIT
 *
 * The input is a .proto file, a NUL byte, and a request for its rpc Raft/Talk. Whatever is decoded
 * must be valid JSON.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "traffic/proto.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    if (bytes == 0) {
        return 0;
    }
    char *text = strndup((const char *)data, bytes);
    size_t start = strlen(text) + 1;
    struct raft_proto *proto = raft_proto_parse(text);
    const struct raft_proto_method *method =
        proto != nullptr ? raft_proto_find(proto, "/Raft/Talk") : nullptr;
    struct raft_json *body = raft_json_object();
    if (method != nullptr && start < bytes &&
        raft_proto_decode(method->messages[0].type, (struct raft_span){data + start, bytes - start},
                          body)) {
        char *json = raft_json_text(body);
        ASSERT(json[0] == '{');
        free(json);
    }
    raft_json_free(&body);
    raft_proto_free(&proto);
    free(text);
    return 0;
}
