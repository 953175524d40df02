/* SPDX-License-Identifier: MIT */
/* FNV-1a, and a faster hash that reads eight bytes at a time. */
#include "base/hash.h"

#include <string.h>

static const uint64_t fnv_prime = 0x100000001b3ULL;

uint64_t raft_hash_bytes(uint64_t hash, const void *data, size_t bytes)
{
    const unsigned char *byte = data;
    for (size_t i = 0; i < bytes; i++) {
        hash = (hash ^ byte[i]) * fnv_prime;
    }
    return hash;
}

uint64_t raft_hash_u64(uint64_t hash, uint64_t value)
{
    for (unsigned shift = 0; shift < 64; shift += 8) {
        hash = (hash ^ ((value >> shift) & 0xff)) * fnv_prime;
    }
    return hash;
}

/* Reads eight little-endian bytes. */
static inline uint64_t load_word(const unsigned char *byte)
{
    uint64_t word;
    memcpy(&word, byte, sizeof word);
#if __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
    word = __builtin_bswap64(word);
#endif
    return word;
}

/* Reads the last 0 to 7 bytes of an input of `whole` bytes. If the input has at least 8, it loads
 * the last 8 and shifts out those that were already hashed. */
static inline uint64_t load_last_bytes(const unsigned char *byte, size_t bytes, size_t whole)
{
    if (bytes > 0 && whole >= 8) {
        return load_word(byte + bytes - 8) >> (64 - 8 * bytes);
    }

    uint64_t rest = 0;
    for (size_t i = 0; i < bytes; i++) {
        rest |= (uint64_t)byte[i] << (8 * i);
    }
    return rest;
}

static inline uint64_t mix_word(uint64_t hash, uint64_t word)
{
    hash = (hash ^ word) * 0x9fb21c651e98df25ULL;
    return hash ^ (hash >> 32);
}

/* Uses the multipliers of splitmix64, with other shifts. */
uint64_t raft_hash_word(uint64_t hash, uint64_t value)
{
    uint64_t mixed = (hash ^ value) * 0xbf58476d1ce4e5b9ULL;
    mixed = (mixed ^ (mixed >> 32)) * 0x94d049bb133111ebULL;
    return mixed ^ (mixed >> 29) ^ (hash << 1);
}

/* Hashes four independent streams, so that their multiplications can overlap. */
uint64_t raft_hash_words(uint64_t hash, const void *data, size_t bytes)
{
    const unsigned char *byte = data;
    const size_t whole = bytes; /* `bytes` counts down */

    uint64_t a = hash;
    uint64_t b = hash + 1;
    uint64_t c = hash + 2;
    uint64_t d = hash + 3;
    for (; bytes >= 32; bytes -= 32, byte += 32) {
        a = mix_word(a, load_word(byte));
        b = mix_word(b, load_word(byte + 8));
        c = mix_word(c, load_word(byte + 16));
        d = mix_word(d, load_word(byte + 24));
    }

    if (whole >= 32) {
        hash = raft_hash_word(raft_hash_word(a, b), raft_hash_word(c, d));
    }

    for (; bytes >= 8; bytes -= 8, byte += 8) {
        hash = mix_word(hash, load_word(byte));
    }

    uint64_t rest = load_last_bytes(byte, bytes, whole);
    /* The length is mixed in, so that trailing zero bytes change the hash. */
    return raft_hash_word(hash, rest ^ ((uint64_t)whole << 56) ^ whole);
}
