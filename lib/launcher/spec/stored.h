/* SPDX-License-Identifier: MIT
 *
 * JSON files that the programs keep beside a cluster's data: cluster.json and start.json.
 */
#ifndef RAFT_CLUSTER_STORED_H
#define RAFT_CLUSTER_STORED_H

#include "spec/paths.h"
#include "spec/spec.h"

struct raft_fields_rows;
struct raft_json;

enum { RAFT_STORED_BYTES_MAX = 1024 * 1024 };

#define RAFT_STORED_CLUSTER_SCHEMA "raftctl.cluster/1"

/* Returns whether a schema such as "raftctl.cluster/2" is a later version of `own`. */
bool raft_stored_is_newer(const char *schema, const char *own);

/* Reads a file into a struct. RAFT_CORRUPT: it is no JSON, too large, or a field is wrong.
 * RAFT_VERSION: it is a cluster.json with a newer schema. */
enum raft_error raft_stored_read(const char *path, struct raft_fields_rows rows, void *into,
                                 char *message, size_t message_bytes);

/* Replaces a file in one step: writes a temporary one, syncs it and renames it. Frees json. */
enum raft_error raft_stored_write(const char *path, struct raft_json **json, char *message,
                                  size_t message_bytes);

/* As raft_spec_read() and raft_spec_write(), for the cluster.json of this cluster. */
enum raft_error raft_stored_load(const struct raft_paths *paths, struct raft_spec *spec,
                                 char *message, size_t message_bytes);
enum raft_error raft_stored_save(const struct raft_paths *paths, const struct raft_spec *spec,
                                 char *message, size_t message_bytes);

/* Reads a cluster.json on which the caller does not depend. So it reports nothing, and never waits,
 * as it would for a pipe. */
[[nodiscard]] bool raft_stored_peek(const struct raft_paths *paths, struct raft_spec *spec);
[[nodiscard]] bool raft_stored_peek_file(const char *path, struct raft_spec *spec);

#endif
