/* SPDX-License-Identifier: MIT
 *
 * Feeds what an etcd writes to the decoder. The first line of the input is the peer's request. If
 * all is understood, the same messages must come from the bytes in small parts, and from the
 * decoder's own output. The facts take each message as sent and as received. The seeds were
 * recorded from etcd 3.4.23 and 3.5.16; empty-length is a damaged one.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "etcd/etcd.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

struct result {
    struct raft_buffer output;
    uint64_t hash; /* of the messages */
    struct raft_facts *facts;
    int64_t id;
    bool is_understood;
};

static void take(void *context, struct raft_span bytes, struct raft_etcd_message *message,
                 struct raft_span buffer)
{
    struct result *result = context;
    raft_buffer_add(&result->output, bytes.data, bytes.bytes);
    if (message == nullptr) {
        return;
    }
    ASSERT(bytes.bytes <= RAFT_ETCD_BYTES_MAX);
    result->hash = raft_hash_bytes(result->hash, buffer.data, buffer.bytes);
    for (raft_id from = 1; from <= 2; from++) {
        struct raft_etcd_message copy = *message;
        raft_etcd_address(&copy, from, 3 - from, ++result->id, -1);
        raft_etcd_find_request(result->facts, &copy);
        raft_etcd_tell(result->facts, &copy, true, (raft_time)result->id);
    }
}

static struct result decode(struct raft_span request, struct raft_span written, size_t part)
{
    const struct raft_facts_options options = {
        .self = 1, .config = {.count = 3, .members = {{1, 1}, {2, 1}, {3, 1}}}};
    struct result result = {.facts = raft_facts_create(&options)};
    struct raft_etcd_flow flow = {.emit = take, .context = &result};
    raft_etcd_flow_read(&flow, request);
    for (size_t at = 0; at < written.bytes; at += part) {
        size_t bytes = written.bytes - at < part ? written.bytes - at : part;
        raft_etcd_flow_write(&flow, (struct raft_span){(const char *)written.data + at, bytes});
    }
    result.is_understood = flow.problem == nullptr;
    raft_etcd_flow_finish(&flow);
    raft_facts_destroy(&result.facts);
    return result;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    const uint8_t *end = bytes > 0 ? memchr(data, '\n', bytes) : nullptr;
    if (end == nullptr) {
        return 0;
    }
    const struct raft_span request = {data, (size_t)(end - data)};
    const struct raft_span written = {end + 1, bytes - request.bytes - 1};
    struct result whole = decode(request, written, bytes);
    struct result parts = decode(request, written, 1 + bytes % 13);
    struct result again =
        decode(request, (struct raft_span){whole.output.data, whole.output.bytes}, bytes);
    ASSERT(whole.is_understood == parts.is_understood);
    ASSERT(!whole.is_understood || (whole.hash == parts.hash && whole.hash == again.hash));
    free(whole.output.data);
    free(parts.output.data);
    free(again.output.data);
    return 0;
}
