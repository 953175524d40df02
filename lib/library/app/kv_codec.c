/* SPDX-License-Identifier: MIT
 *
 * Encodes, decodes and describes the commands of the key-value app, and decodes its results.
 */
#include "app/kv.h"
#include "base/bytes.h"
#include "base/reader.h"

enum { HEADER_BYTES = 1 + 2 + 4 + 4 }; /* op and three lengths, see kv.h */

static bool is_well_formed(const struct raft_kv_command *command);

size_t raft_kv_encode(const struct raft_kv_command *command, void *buffer, size_t bytes)
{
    size_t total =
        HEADER_BYTES + command->key.bytes + command->expected.bytes + command->value.bytes;
    if (!is_well_formed(command) || total > bytes) {
        return 0;
    }

    uint8_t *at = raft_bytes_put(buffer, command->op, 1);
    at = raft_bytes_put(at, command->key.bytes, 2);
    at = raft_bytes_put(at, command->expected.bytes, 4);
    at = raft_bytes_put(at, command->value.bytes, 4);
    at = raft_bytes_put_span(at, command->key);
    at = raft_bytes_put_span(at, command->expected);
    (void)raft_bytes_put_span(at, command->value);
    return total;
}

bool raft_kv_decode(struct raft_span bytes, struct raft_kv_command *command)
{
    struct raft_reader reader;
    raft_reader_init(&reader, bytes);
    command->op = (enum raft_kv_op)raft_reader_number(&reader, 1);
    uint64_t key_bytes = raft_reader_number(&reader, 2);
    uint64_t expected_bytes = raft_reader_number(&reader, 4);
    uint64_t value_bytes = raft_reader_number(&reader, 4);

    command->key = raft_reader_span(&reader, key_bytes);
    command->expected = raft_reader_span(&reader, expected_bytes);
    command->value = raft_reader_span(&reader, value_bytes);
    return raft_reader_finish(&reader) && is_well_formed(command);
}

bool raft_kv_result(struct raft_span bytes, struct raft_kv_result *result)
{
    struct raft_reader reader;
    raft_reader_init(&reader, bytes);
    uint64_t status = raft_reader_number(&reader, 1);
    result->status = (enum raft_kv_status)status;
    result->value = raft_reader_span(&reader, reader.left);
    return !reader.bad && status <= RAFT_KV_BAD; /* RAFT_KV_BAD is the highest status. */
}

bool raft_kv_describe(struct raft_span command, struct raft_app_words *words)
{
    static const char *const verbs[] = {
        [RAFT_KV_PUT] = "put",
        [RAFT_KV_GET] = "get",
        [RAFT_KV_DEL] = "del",
        [RAFT_KV_CAS] = "cas",
    };

    struct raft_kv_command decoded;
    if (!raft_kv_decode(command, &decoded)) {
        return false;
    }

    *words = (struct raft_app_words){.verb = verbs[decoded.op], .count = 1};
    words->arguments[0] = decoded.key;
    if (decoded.op == RAFT_KV_CAS) {
        words->arguments[words->count++] = decoded.expected;
    }
    if (decoded.op == RAFT_KV_PUT || decoded.op == RAFT_KV_CAS) {
        words->arguments[words->count++] = decoded.value;
    }
    return true;
}

/* True if the command has exactly the parts that its operation needs. */
static bool is_well_formed(const struct raft_kv_command *command)
{
    if (command->key.bytes < 1 || command->key.bytes > RAFT_KV_KEY_BYTES_MAX ||
        command->expected.bytes > RAFT_KV_VALUE_BYTES_MAX ||
        command->value.bytes > RAFT_KV_VALUE_BYTES_MAX) {
        return false;
    }

    switch (command->op) {
    case RAFT_KV_PUT:
        return command->expected.bytes == 0;
    case RAFT_KV_GET:
    case RAFT_KV_DEL:
        return command->expected.bytes == 0 && command->value.bytes == 0;
    case RAFT_KV_CAS:
        return true;
    }
    return false;
}
