/* SPDX-License-Identifier: MIT
 *
 * The input is used as a protocol buffer, as the body of a grpc step, and as all that a server
 * sends on the connection of a call. Whatever is decoded must be valid JSON, and must decode to the
 * same text after it has been encoded again.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "grpc/call.h"
#include "grpc/message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

static const char file[] =
    "service S { rpc Call(M) returns (M); } enum E { ZERO = 0; LESS = -1; }"
    "message M { string a = 1; bytes b = 2; int32 c = 3; uint64 d = 4; sint32 e = 5; bool f = 6;"
    "  repeated float g = 7; double h = 8; repeated E i = 9; M j = 10; repeated M k = 11;"
    "  map<string, M> l = 12; map<sint64, fixed32> m = 13; oneof o { M p = 14; sfixed64 q = 15; }}";

static struct raft_span span_of(const struct raft_buffer *text)
{
    return (struct raft_span){text->data, text->bytes};
}

static void decode(const struct raft_proto_type *type, struct raft_span input)
{
    struct raft_buffer json = {0};
    struct raft_buffer message = {0};
    struct raft_buffer again = {0};
    char why[256];

    /* The JSON parser refuses a NUL, and reads -0 as 0. */
    if (raft_grpc_decode(type, input, &json, why, sizeof why) &&
        strstr(json.data, "\\u0000") == nullptr) {
        ASSERT(raft_grpc_encode(type, span_of(&json), &message, why, sizeof why));
        ASSERT(raft_grpc_decode(type, span_of(&message), &again, why, sizeof why));
        ASSERT(strcmp(json.data, again.data) == 0 || strstr(json.data, "-0") != nullptr);
    }

    free(json.data);
    free(message.data);
    free(again.data);
}

static void answer(const struct raft_proto_method *method, const uint8_t *data, size_t bytes)
{
    struct raft_grpc_call *call =
        raft_grpc_open(&(struct raft_grpc_request){.method = method, .authority = {"h:1", 3}});

    (void)raft_grpc_receive(call, (struct raft_span){data, bytes / 2});
    const struct raft_grpc_response *response =
        raft_grpc_receive(call, (struct raft_span){data + bytes / 2, bytes - bytes / 2});
    ASSERT(response == nullptr || (response->failure == nullptr) == (response->status != nullptr));

    raft_grpc_close(&call);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    static struct raft_proto *proto;
    if (bytes == 0) {
        return 0;
    }
    if (proto == nullptr) {
        proto = raft_proto_parse(file);
    }

    const struct raft_proto_method *method = raft_proto_method_at(proto, 0);
    const struct raft_proto_type *type = method->messages[0].type;
    decode(type, (struct raft_span){data, bytes});
    answer(method, data, bytes);

    struct raft_buffer message = {0};
    char why[256];
    if (raft_grpc_encode(type, (struct raft_span){data, bytes}, &message, why, sizeof why)) {
        decode(type, span_of(&message));
    }

    free(message.data);
    return 0;
}
