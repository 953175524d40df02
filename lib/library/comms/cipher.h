/* SPDX-License-Identifier: MIT
 *
 * Encrypts and authenticates a datagram with XChaCha20-Poly1305 from libsodium. The tag covers all
 * bytes before it, and the last 24 of them are the nonce (seal.h).
 *
 * The body is encrypted in a step of its own, because a checksum of the encrypted body lies among
 * the bytes that the tag covers.
 */
#ifndef RAFT_COMMS_CIPHER_H
#define RAFT_COMMS_CIPHER_H

#include "comms/comms.h"

enum { RAFT_CIPHER_NONCE_BYTES = 24, RAFT_CIPHER_TAG_BYTES = 16 };

struct raft_cipher {
    uint8_t key[RAFT_KEY_BYTES]; /* made from the cluster's key and id */
};

/* Fills a new key with random bytes. */
void raft_cipher_make_key(uint8_t key[RAFT_KEY_BYTES]);

void raft_cipher_init(struct raft_cipher *cipher, uint64_t cluster,
                      const uint8_t key[RAFT_KEY_BYTES]);
bool raft_cipher_equals(const struct raft_cipher *left, const struct raft_cipher *right);
void raft_cipher_wipe(struct raft_cipher *ciphers, size_t count);

/* Encrypts a body, or decrypts it. */
void raft_cipher_apply(const struct raft_cipher *cipher,
                       const uint8_t nonce[RAFT_CIPHER_NONCE_BYTES], uint8_t *body, size_t bytes);

/* sign computes the tag of the data. check returns whether a received tag is correct. */
void raft_cipher_sign(const struct raft_cipher *cipher,
                      const uint8_t nonce[RAFT_CIPHER_NONCE_BYTES], struct raft_span data,
                      uint8_t tag[RAFT_CIPHER_TAG_BYTES]);
bool raft_cipher_check(const struct raft_cipher *cipher,
                       const uint8_t nonce[RAFT_CIPHER_NONCE_BYTES], struct raft_span data,
                       const uint8_t tag[RAFT_CIPHER_TAG_BYTES]);

#endif
