/* SPDX-License-Identifier: MIT
 *
 * Converts between JSON and protocol buffers without losing data, unlike the summaries of
 * traffic/proto.h.
 *
 * The JSON has the field names of the .proto file. Bytes are base64, enums are names, and maps are
 * objects. The encoder also accepts a number in a string. The decoder writes a string where JSON
 * readers have no number: for integers above INT64_MAX, "NaN", "Infinity" and "-Infinity".
 */
#ifndef RAFT_GRPC_MESSAGE_H
#define RAFT_GRPC_MESSAGE_H

#include "base/buffer.h"
#include "traffic/proto.h"

enum { RAFT_GRPC_BYTES_MAX = 2 << 20 }; /* of a response, both encoded and as JSON */

#define RAFT_GRPC_TOO_LARGE "the response exceeds 2 MiB"

/* Appends the encoding of a JSON object. The caller frees out->data, even after a failure. */
[[nodiscard]] bool raft_grpc_encode(const struct raft_proto_type *type, struct raft_span json,
                                    struct raft_buffer *out, char *why, size_t why_bytes);

/* Appends an untrusted message as JSON without spaces, with its fields in the order of the file. An
 * absent field has its default value, unless it is a message, optional or part of a oneof. Unknown
 * fields are skipped. The caller frees out->data, even after a failure. */
[[nodiscard]] bool raft_grpc_decode(const struct raft_proto_type *type, struct raft_span bytes,
                                    struct raft_buffer *out, char *why, size_t why_bytes);

/* Finds a field, or a value of an enum. nullptr: `why` lists the valid names. */
const struct raft_proto_field *raft_grpc_find_field(const struct raft_proto_type *type,
                                                    const char *name, char *why, size_t why_bytes);

#endif
