/* SPDX-License-Identifier: MIT
 *
 * Helps to put arbitrary bytes, such as a user's keys and values, into JSON.
 */
#ifndef RAFT_JSON_BYTES_H
#define RAFT_JSON_BYTES_H

#include "base/span.h"

/* Returns whether the bytes are valid UTF-8, so that a JSON string can hold them exactly. */
bool raft_json_is_text(struct raft_span bytes);

/* Escapes the control characters that JSON permits in strings but that a terminal may execute:
 * U+007F to U+009F. Takes over an allocated JSON text, and returns one that the caller frees. */
char *raft_json_escape_controls(char *text);

#endif
