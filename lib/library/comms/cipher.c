/* SPDX-License-Identifier: MIT */
#include "comms/cipher.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/bytes.h"

/* Block 0 of the key stream holds the one-time key of the tag (RFC 8439, section 2.8). */
enum { FIRST_BODY_BLOCK = 1 };

static_assert(crypto_aead_xchacha20poly1305_ietf_NPUBBYTES == RAFT_CIPHER_NONCE_BYTES &&
                  crypto_stream_xchacha20_NONCEBYTES == RAFT_CIPHER_NONCE_BYTES,
              "size of the nonce");
static_assert(crypto_aead_xchacha20poly1305_ietf_KEYBYTES == RAFT_KEY_BYTES &&
                  crypto_stream_xchacha20_KEYBYTES == RAFT_KEY_BYTES,
              "size of the key");
static_assert(crypto_aead_xchacha20poly1305_ietf_ABYTES == RAFT_CIPHER_TAG_BYTES,
              "size of the tag");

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

void raft_cipher_apply(const struct raft_cipher *cipher,
                       const uint8_t nonce[RAFT_CIPHER_NONCE_BYTES], uint8_t *body, size_t bytes)
{
    int status =
        crypto_stream_xchacha20_xor_ic(body, body, bytes, nonce, FIRST_BODY_BLOCK, cipher->key);
    ASSERT(status == 0);
}

/* All bytes are associated data, and the AEAD's own message is empty. */
void raft_cipher_sign(const struct raft_cipher *cipher,
                      const uint8_t nonce[RAFT_CIPHER_NONCE_BYTES], struct raft_span data,
                      uint8_t tag[RAFT_CIPHER_TAG_BYTES])
{
    uint8_t empty[1] = {0};
    int status = crypto_aead_xchacha20poly1305_ietf_encrypt_detached(
        empty, tag, nullptr, empty, 0, data.data, data.bytes, nullptr, nonce, cipher->key);
    ASSERT(status == 0);
}

bool raft_cipher_check(const struct raft_cipher *cipher,
                       const uint8_t nonce[RAFT_CIPHER_NONCE_BYTES], struct raft_span data,
                       const uint8_t tag[RAFT_CIPHER_TAG_BYTES])
{
    const uint8_t empty[1] = {0};
    return crypto_aead_xchacha20poly1305_ietf_decrypt_detached(
               nullptr, nullptr, empty, 0, tag, data.data, data.bytes, nonce, cipher->key) == 0;
}
