/* SPDX-License-Identifier: MIT
 *
 * Writes and reads big-endian numbers of 1 to 8 bytes. All formats use this order, except two: the
 * ids of a stored configuration are little-endian (raft/config.h), and the log has the order of the
 * machine (log/record.h). The caller makes sure that the number fits.
 */
#ifndef RAFT_BASE_BYTES_H
#define RAFT_BASE_BYTES_H

#include <stdint.h>
#include <string.h>

#include "base/span.h"

/* Writes a number; returns the place after it. */
static inline uint8_t *raft_bytes_put(uint8_t *at, uint64_t value, unsigned bytes)
{
#pragma GCC unroll 8 /* The compiler then makes one store of it. */
    for (unsigned i = bytes; i > 0; i--) {
        at[i - 1] = (uint8_t)value;
        value >>= 8;
    }
    return at + bytes;
}

/* Copies a span; returns the place after it. */
static inline uint8_t *raft_bytes_put_span(uint8_t *at, struct raft_span span)
{
    if (span.bytes > 0) { /* An empty span may have no address. */
        memcpy(at, span.data, span.bytes);
    }
    return at + span.bytes;
}

static inline uint64_t raft_bytes_get(const uint8_t *at, unsigned bytes)
{
    uint64_t value = 0;
#pragma GCC unroll 8
    for (unsigned i = 0; i < bytes; i++) {
        value = value << 8 | at[i];
    }
    return value;
}

#endif
