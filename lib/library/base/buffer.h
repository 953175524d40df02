/* SPDX-License-Identifier: MIT
 *
 * A buffer of bytes that grows. A zeroed one is empty, and its owner frees `data`.
 */
#ifndef RAFT_BASE_BUFFER_H
#define RAFT_BASE_BUFFER_H

#include <stddef.h>

struct raft_buffer {
    char *data; /* nullptr until the first raft_buffer_add() */
    size_t bytes;
    size_t room;
};

/* Appends the bytes, and keeps a NUL after them, so that a text in the buffer is a C string. */
void raft_buffer_add(struct raft_buffer *buffer, const void *data, size_t bytes);

#endif
