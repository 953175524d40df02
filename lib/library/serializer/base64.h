/* SPDX-License-Identifier: MIT
 *
 * Base64 (RFC 4648, section 4) with padding. Each sequence of bytes has exactly one valid text.
 * The last two functions are for base16, or hex (section 8).
 */
#ifndef RAFT_SERIALIZER_BASE64_H
#define RAFT_SERIALIZER_BASE64_H

#include "base/span.h"

/* Returns the length of the text for this many bytes. */
size_t raft_base64_bytes(size_t bytes);

/* Writes raft_base64_bytes(from.bytes) characters and a NUL byte. */
void raft_base64_put(struct raft_span from, char *to);

/* Returns the text, which the caller frees. */
char *raft_base64_text(struct raft_span from);

/* Decodes a text into at most three quarters of its length. False: the text is malformed. */
[[nodiscard]] bool raft_base64_get(struct raft_span text, void *to, size_t *bytes);

/* Writes two lower-case digits for each byte, and a NUL byte. */
void raft_serializer_put_hex(struct raft_span from, char *to);

/* Decodes a text into half of its length. False: it does not consist of pairs of digits. */
[[nodiscard]] bool raft_serializer_get_hex(struct raft_span text, void *to);

#endif
