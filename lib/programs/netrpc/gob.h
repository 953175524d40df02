/* SPDX-License-Identifier: MIT
 *
 * Converts between JSON and Go's encoding/gob. No schema is needed, because a stream of gob defines
 * its own types, and Go matches the fields of a struct by their names.
 *
 * The encoder takes the types from the JSON: an object is a struct, a list is a slice, an integer
 * is an int, and a fraction is a float. Go ignores a field whose name is not capitalized, so such
 * names are free to mark the other types:
 *
 *     {"uint": 7}          {"bytes": "text"}        {"map": {"a": 1}}
 *     {"float": 7}         {"base64": "AAE="}       {"interface": VALUE, "type": "main.Op"}
 *     {"uuid": 7}          {"time": 7}              {"binary": BYTES}   {"gob": BYTES}
 *
 * The decoder writes bytes, and types that encode themselves, in base64. It writes a string where
 * JSON readers have no number: for integers above INT64_MAX, "NaN", "Infinity" and "-Infinity". A
 * map is an object, or a list of pairs if its keys are neither strings nor integers.
 */
#ifndef RAFT_NETRPC_GOB_H
#define RAFT_NETRPC_GOB_H

#include "base/buffer.h"
#include "traffic/gob_stream.h"
#include "json/json.h"

enum { RAFT_NETRPC_BYTES_MAX = 2 << 20 }; /* of a response, both encoded and as JSON */

/* Appends a stream with each item of a JSON list as one value. The caller frees out->data, even
 * after a failure. */
[[nodiscard]] bool raft_netrpc_encode(const struct raft_json *values, struct raft_buffer *out,
                                      char *why, size_t why_bytes);

/* Appends the value of a message that raft_gob_read_message() has begun, as a JSON object without
 * spaces. A value that is no struct becomes {"result":VALUE}. gob omits the fields that have their
 * zero value; those that are booleans, numbers, strings or slices are added.
 *
 * After an error gob->reader is bad, and if the JSON is too large, gob->needed is SIZE_MAX. */
void raft_netrpc_decode(struct raft_gob_stream *gob, int64_t id, struct raft_buffer *out);

#endif
