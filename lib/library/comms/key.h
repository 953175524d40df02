/* SPDX-License-Identifier: MIT
 *
 * Key files: RAFT_KEY_BYTES random bytes, which only one user can read. During a key rotation the
 * file has two keys: the new key, then the former one. A line end may follow.
 *
 * Anyone who can read the key can control the cluster. So a file that other users could have read
 * or written is refused, not repaired. As an exception, root may let a group read its file.
 */
#ifndef RAFT_COMMS_KEY_H
#define RAFT_COMMS_KEY_H

#include "base/error.h"
#include "comms/seal.h"

/* In place of a file's name, this lets a node run without a key. */
#define RAFT_KEY_NONE "none"

/* A shell command that creates a key, for messages. */
#define RAFT_KEY_COMMAND "(set -C; umask 077; head -c 32 /dev/urandom > key)"

/* Reads the keys of a file. RAFT_NOT_FOUND: there is no file. RAFT_PERMISSION: other users can use
 * it. RAFT_INVALID: it is no key. message has the reason and a solution. */
enum raft_error raft_key_read(const char *path, struct raft_keys *keys, char *message,
                              size_t message_bytes);

/* Makes a file with a new key, in one step: after a crash there is a whole key or none. */
enum raft_error raft_key_create(const char *path, char *message, size_t message_bytes);

#endif
