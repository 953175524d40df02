/* SPDX-License-Identifier: MIT
 *
 * Encrypts and authenticates datagrams with libsodium. It builds XChaCha20-Poly1305 from its parts:
 * 1. The nonce begins with the "tokens", two numbers that identify the two processes (seal.h). They
 *    and the cipher's key give a subkey, which is cached.
 * 2. The subkey and the rest of the nonce, the datagram's number, give a key stream.
 * 3. The first block of the stream has the key for the tag. The later blocks encrypt the body.
 */
#include "comms/cipher.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"

enum {
    BLOCK_BYTES = 64, /* of the key stream; block 0 holds the one-time key of the tag */
    PRECOMPUTED_BYTES = RAFT_CIPHER_STREAM_BYTES - BLOCK_BYTES /* of key stream for the body */
};

_Static_assert(crypto_aead_xchacha20poly1305_ietf_NPUBBYTES == RAFT_CIPHER_NONCE_BYTES &&
                   crypto_core_hchacha20_INPUTBYTES == RAFT_CIPHER_TOKENS_BYTES &&
                   crypto_stream_chacha20_NONCEBYTES ==
                       RAFT_CIPHER_NONCE_BYTES - RAFT_CIPHER_TOKENS_BYTES,
               "size of the nonce");
_Static_assert(crypto_core_hchacha20_KEYBYTES == RAFT_KEY_BYTES &&
                   crypto_core_hchacha20_OUTPUTBYTES == RAFT_KEY_BYTES &&
                   crypto_stream_chacha20_KEYBYTES == RAFT_KEY_BYTES &&
                   crypto_onetimeauth_KEYBYTES <= BLOCK_BYTES,
               "size of the keys");
_Static_assert(crypto_onetimeauth_BYTES == RAFT_CIPHER_TAG_BYTES, "size of the tag");

static void init_sodium(void)
{
    int status = sodium_init();
    ASSERT(status >= 0);
}

void raft_cipher_make_key(uint8_t key[RAFT_KEY_BYTES])
{
    init_sodium();
    randombytes_buf(key, RAFT_KEY_BYTES);
}

void raft_cipher_init(struct raft_cipher *cipher, uint64_t cluster,
                      const uint8_t key[RAFT_KEY_BYTES])
{
    uint8_t id[8];
    (void)raft_bytes_put(id, cluster, sizeof id);
    init_sodium();
    *cipher = (struct raft_cipher){.key = {0}};

    /* The cluster's id goes into the key, so that two clusters with the same key file get different
     * keys. */
    int status =
        crypto_generichash(cipher->key, sizeof cipher->key, id, sizeof id, key, RAFT_KEY_BYTES);
    ASSERT(status == 0);
}

bool raft_cipher_equals(const struct raft_cipher *left, const struct raft_cipher *right)
{
    return sodium_memcmp(left->key, right->key, sizeof left->key) == 0;
}

void raft_cipher_wipe(struct raft_cipher *ciphers, size_t count)
{
    sodium_memzero(ciphers, count * sizeof *ciphers);
}

/* Returns the subkey for these tokens. A new subkey replaces the cached one in its hash slot. */
static const struct raft_cipher_pair *find_pair(struct raft_cipher *cipher, const uint8_t *tokens)
{
    uint64_t mix = 3 * raft_bytes_get(tokens, 8) + raft_bytes_get(tokens + 8, 8);
    struct raft_cipher_pair *pair =
        &cipher->pairs[(mix * UINT64_C(0x9e3779b97f4a7c15) >> 32) % RAFT_CIPHER_PAIRS];
    if (!pair->is_known || memcmp(pair->tokens, tokens, sizeof pair->tokens) != 0) {
        int status = crypto_core_hchacha20(pair->key, tokens, cipher->key, NULL);
        ASSERT(status == 0);
        memcpy(pair->tokens, tokens, sizeof pair->tokens);
        pair->is_known = true;
    }

    return pair;
}

void raft_cipher_begin(struct raft_cipher *cipher, const uint8_t nonce[RAFT_CIPHER_NONCE_BYTES],
                       struct raft_cipher_stream *stream)
{
    stream->pair = find_pair(cipher, nonce);
    stream->number = nonce + RAFT_CIPHER_TOKENS_BYTES;
    int status = crypto_stream_chacha20(stream->bytes, sizeof stream->bytes, stream->number,
                                        stream->pair->key);
    ASSERT(status == 0);
}

void raft_cipher_apply(const struct raft_cipher_stream *stream, uint8_t *body, size_t bytes)
{
    /* The head of the body uses the precomputed key stream; the rest continues after its blocks. */
    size_t head_bytes = bytes < PRECOMPUTED_BYTES ? bytes : PRECOMPUTED_BYTES;
    for (size_t i = 0; i < head_bytes; i++) {
        body[i] ^= stream->bytes[BLOCK_BYTES + i];
    }

    int status = crypto_stream_chacha20_xor_ic(
        body + head_bytes, body + head_bytes, bytes - head_bytes, stream->number,
        RAFT_CIPHER_STREAM_BYTES / BLOCK_BYTES, stream->pair->key);
    ASSERT(status == 0);
}

/* The tag of RFC 8439, with all bytes as associated data and an empty ciphertext: after the data
 * come zeros up to a multiple of 16 bytes, then both sizes (8 bytes each, little-endian). */
void raft_cipher_sign(const struct raft_cipher_stream *stream, struct raft_span data,
                      uint8_t tag[RAFT_CIPHER_TAG_BYTES])
{
    crypto_onetimeauth_state state;
    uint8_t trailer[2 * RAFT_CIPHER_TAG_BYTES] = {0};
    size_t zeros =
        (RAFT_CIPHER_TAG_BYTES - data.bytes % RAFT_CIPHER_TAG_BYTES) % RAFT_CIPHER_TAG_BYTES;
    for (size_t i = 0; i < 8; i++) {
        trailer[zeros + i] = (uint8_t)((uint64_t)data.bytes >> 8 * i);
    }

    int status = crypto_onetimeauth_init(&state, stream->bytes);
    status |= crypto_onetimeauth_update(&state, data.data, data.bytes);
    status |= crypto_onetimeauth_update(&state, trailer, zeros + RAFT_CIPHER_TAG_BYTES);
    status |= crypto_onetimeauth_final(&state, tag);
    ASSERT(status == 0);
}

bool raft_cipher_check(const struct raft_cipher_stream *stream, struct raft_span data,
                       const uint8_t tag[RAFT_CIPHER_TAG_BYTES])
{
    uint8_t expected[RAFT_CIPHER_TAG_BYTES];
    raft_cipher_sign(stream, data, expected);
    return crypto_verify_16(expected, tag) == 0;
}
