/* SPDX-License-Identifier: MIT */
/* Appends to a buffer of bytes. */
#include "base/buffer.h"

#include <string.h>

#include "base/array.h"

void raft_buffer_add(struct raft_buffer *buffer, const void *data, size_t bytes)
{
    buffer->data = raft_array_reserve(buffer->data, &buffer->room, buffer->bytes + bytes + 1, 1);
    if (bytes > 0) {
        memcpy(buffer->data + buffer->bytes, data, bytes);
    }
    buffer->bytes += bytes;
    buffer->data[buffer->bytes] = '\0';
}
