/* SPDX-License-Identifier: MIT */
/* Encodes and decodes Base64 with libsodium. */
#include "serializer/base64.h"

#include <sodium.h>

#include "base/assert.h"

size_t raft_base64_bytes(size_t bytes)
{
    return sodium_base64_encoded_len(bytes, sodium_base64_VARIANT_ORIGINAL) - 1;
}

void raft_base64_put(struct raft_span from, char *to)
{
    (void)sodium_bin2base64(to, raft_base64_bytes(from.bytes) + 1, from.data, from.bytes,
                            sodium_base64_VARIANT_ORIGINAL); /* It returns `to`. */
}

char *raft_base64_text(struct raft_span from)
{
    char *text = raft_malloc(raft_base64_bytes(from.bytes) + 1);
    raft_base64_put(from, text);
    return text;
}

bool raft_base64_get(struct raft_span text, void *to, size_t *bytes)
{
    /* libsodium 1.0.18 wrongly accepts bytes above 127. */
    for (size_t i = 0; i < text.bytes; i++) {
        if (((const unsigned char *)text.data)[i] > 127) {
            return false;
        }
    }

    return sodium_base642bin(to, text.bytes / 4 * 3, text.data, text.bytes, nullptr, bytes, nullptr,
                             sodium_base64_VARIANT_ORIGINAL) == 0;
}

void raft_serializer_put_hex(struct raft_span from, char *to)
{
    (void)sodium_bin2hex(to, 2 * from.bytes + 1, from.data, from.bytes); /* It returns `to`. */
}

bool raft_serializer_get_hex(struct raft_span text, void *to)
{
    return sodium_hex2bin(to, text.bytes / 2, text.data, text.bytes, nullptr, nullptr, nullptr) ==
           0;
}
