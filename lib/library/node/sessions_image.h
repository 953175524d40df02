/* SPDX-License-Identifier: MIT
 *
 * The image of the client sessions, in pieces. The results in it can have up to 70 MB, so a node
 * neither copies nor reads all of them at once.
 *
 *     format u32 | count u32 | watermark u64 | the sessions, least recently used first
 *     session: client 16 | seq u64 | index u64 | term u64 | result bytes u32 | details | result
 *     details: fingerprint u64 | is_cut u8
 *
 * That is format 2. Format 1, which versions up to 0.14 may have stored, lacks the details.
 */
#ifndef RAFT_NODE_SESSIONS_IMAGE_H
#define RAFT_NODE_SESSIONS_IMAGE_H

#include "app/app.h"
#include "node/sessions.h"

/* The sessions as they were at a moment. They share their results with the present ones. */
struct raft_sessions_frozen;

/* Keeps the present sessions, whose image has raft_sessions_image_bytes(). */
struct raft_sessions_frozen *raft_sessions_freeze(const struct raft_sessions *sessions);

/* Writes the next piece of the image, about bytes_max bytes. Returns false after the last one. */
[[nodiscard]] bool raft_sessions_write(struct raft_sessions_frozen *frozen, size_t bytes_max,
                                       struct raft_app_sink *sink);

/* Frees the frozen sessions. *frozen becomes nullptr; nullptr is fine. */
void raft_sessions_thaw(struct raft_sessions_frozen **frozen);

/* Returns whether the first bytes of an image name a format that only later versions read. */
bool raft_sessions_image_is_newer(struct raft_span begin);

/* Sessions that are being read from an image. */
struct raft_sessions_load;

/* Begins to read the image of a state at `applied`, which is borrowed. The bytes may be hostile.
 * The new sessions have the limits of the given ones. */
struct raft_sessions_load *raft_sessions_load_begin(const struct raft_sessions *sessions,
                                                    struct raft_span image, raft_index applied);

/* Reads the next piece, about bytes_max bytes. Returns false after the last one. */
[[nodiscard]] bool raft_sessions_load_next(struct raft_sessions_load *load, size_t bytes_max);

/* Returns false if the image is malformed, too large or not read to its end. */
bool raft_sessions_load_is_good(const struct raft_sessions_load *load);

/* Replaces the sessions by those that were read from a good image. */
void raft_sessions_load_take(struct raft_sessions_load *load, struct raft_sessions *sessions);

/* *load becomes nullptr; nullptr is fine. */
void raft_sessions_load_end(struct raft_sessions_load **load);

#endif
