/* SPDX-License-Identifier: MIT
 *
 * Distinguishes a copy of a cluster's data folder from the original.
 *
 * A copy has the same name, cluster id, key and ports as the original. So the supervisor records
 * the path of the folder in the file data/place. If that path names another folder with the same
 * cluster id, this folder is a copy. If not, the folder was moved and keeps its identity. If
 * original and copy were both moved, the one that runs keeps its identity, and the other one is the
 * copy.
 *
 * The first `up` of a copy makes it a separate cluster, with a new id and key.
 */
#ifndef RAFT_SPEC_DATA_COPY_H
#define RAFT_SPEC_DATA_COPY_H

#include "spec/paths.h"
#include "spec/spec.h"

/* Is the data folder a copy? original gets the path of the other one; "" if it is not known. */
bool raft_data_is_copy(const struct raft_paths *paths, char original[PATH_MAX]);

/* Is the data folder a symbolic link to the data folder of another cluster? original gets the path
 * of that folder. Deleting the files would delete the data of the other cluster. */
bool raft_data_is_link(const struct raft_paths *paths, char original[PATH_MAX]);

/* Writes the path of the data folder to data/place. For the supervisor. */
void raft_data_write_path(const struct raft_paths *paths);

/* Makes a stopped copy a separate cluster: removes the files of the original's processes and
 * clients, and its key, and gives the spec a new id. The caller then writes the spec. RAFT_BUSY: a
 * node's folder is a link to that of the original. */
enum raft_error raft_data_detach_copy(const struct raft_paths *paths, struct raft_spec *spec,
                                      char *message, size_t message_bytes);

/* Replaces hard links to files of the stopped cluster by copies: `cp -al` makes such links, and
 * nodes change their files in place. */
enum raft_error raft_data_copy_hard_links(const struct raft_paths *paths, char *message,
                                          size_t message_bytes);

#endif
