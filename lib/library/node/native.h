/* SPDX-License-Identifier: MIT
 *
 * The native kind of node: our Raft, the core of lib/library/raft with its four ports (node.h).
 *
 * native.c has its function table (kind.h) and the short functions. The others are declared here:
 * raft_native_X() implements raft_node_X() of node.h, wait.h, change.h or difference.h.
 */
#ifndef RAFT_NODE_NATIVE_H
#define RAFT_NODE_NATIVE_H

#include "node/kind.h"

extern const struct raft_node_kind raft_native_kind;

/* The node must be a native one. internal.h has the struct. */
static inline struct raft_native *raft_native_of(const struct raft_node *base)
{
    return (struct raft_native *)base;
}

struct raft_node *raft_native_create(void *context, const struct raft_node_options *options,
                                     const struct raft_node_ports *ports);
enum raft_error raft_native_start(struct raft_node *base, raft_time now);
void raft_native_destroy(struct raft_node *base);
void raft_native_receive(void *context, const struct raft_packet *packet,
                         const struct raft_address *from);
void raft_native_submit(struct raft_node *base, const struct raft_session_name *name,
                        struct raft_span command, raft_node_done done, void *context);
enum raft_refusal raft_native_request_change(struct raft_node *base,
                                             const struct raft_change_request *request,
                                             raft_index *index);
enum raft_error raft_native_snapshot(struct raft_node *base, uint32_t keep, raft_index *index);
const char *raft_native_edit(struct raft_node *base, const struct raft_edit *edit);
void raft_native_query(struct raft_node *base, struct raft_span command, raft_node_done done,
                       void *context);
void raft_native_probe(struct raft_node *base, raft_node_done done, void *context);
uint32_t raft_native_differences(const struct raft_node *base,
                                 struct raft_node_difference list[RAFT_NODES_MAX]);
uint64_t raft_native_features(const struct raft_node *base, raft_id peer);
struct raft_node_wait raft_native_wait(struct raft_node *base);
void raft_native_await_search(struct raft_node *base, const struct raft_config *nodes);
void raft_native_release(struct raft_node *base);
void raft_native_stored(struct raft_node *base, enum raft_error error);
void raft_native_image(struct raft_node *base, uint64_t token, enum raft_error error,
                       struct raft_span data);

/* Returns about the size of a snapshot of the present state, or RAFT_APP_BYTES_UNKNOWN. *is_loaded
 * is false while committed entries are missing from that state. */
uint64_t raft_native_snapshot_bytes(const struct raft_node *base, bool *is_loaded);

/* Returns the raft_sessions_fingerprint() of the client's last command; 0 = it is not known. */
uint64_t raft_native_find_fingerprint(const struct raft_node *base, const uint8_t client[16]);

#endif
