/* SPDX-License-Identifier: MIT
 *
 * Sets of up to 64 nodes or slots, as the bits of one number.
 */
#ifndef RAFT_BASE_BITS_H
#define RAFT_BASE_BITS_H

#include <stdint.h>

static inline uint32_t raft_count_bits(uint64_t set)
{
    return (uint32_t)__builtin_popcountll(set);
}

#endif
