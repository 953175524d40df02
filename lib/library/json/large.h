/* SPDX-License-Identifier: MIT
 *
 * Parses JSON documents that may exceed the size limit of json.h. It is meant for local files whose
 * size the caller has limited, never for network input.
 */
#ifndef RAFT_JSON_LARGE_H
#define RAFT_JSON_LARGE_H

#include "json/json.h"

/* Works like raft_json_parse(), but accepts a document of any size. */
enum raft_error raft_json_parse_large(const char *text, size_t bytes, struct raft_json **json,
                                      char *message, size_t message_bytes);

#endif
