/* SPDX-License-Identifier: MIT
 *
 * An "application" is a cluster whose file has `needs`: it runs on other clusters, such as etcd,
 * which decide its leadership. `up` creates each "needed" cluster for it, as an ordinary cluster
 * with a directory, a supervisor and a status table of its own.
 *
 * The application's status table has the faults of all links. Each needed node has a slot there, as
 * a client has (faults/clients.h). The application's supervisor copies the part of a fault that
 * lies within a needed cluster to that cluster (supervisor/needs.h). A connection between two of
 * the clusters is carried by the node that opens it (cmd/raftserver/needs.c).
 *
 * The members of these clusters never change, so their descriptions give all slots and ports.
 */
#ifndef RAFT_SPEC_NEEDS_H
#define RAFT_SPEC_NEEDS_H

#include <stdio.h>

#include "faults/clients.h"
#include "spec/paths.h"
#include "spec/spec.h"

/* The endings of placeholders such as {etcd.addresses}. The hosts have no schemes. */
#define RAFT_NEEDS_ADDRESSES ".addresses}"
#define RAFT_NEEDS_HOSTS     ".hosts}"
#define RAFT_NEEDS_SHARED    ".shared_folder}"

struct raft_needed_node {
    uint32_t need; /* the index in the application's `needs` */
    raft_id id;
    uint32_t own_slot;                 /* in its own cluster */
    uint32_t slot;                     /* in the application's status table */
    char name[RAFT_FAULT_CLIENT_NAME]; /* "etcd/n1" */
    struct raft_spec_server server;
};

struct raft_needed_nodes {
    uint32_t count;
    struct raft_needed_node list[RAFT_NODES_MAX];
};

/* Computes the paths of another cluster in the same home. */
void raft_needs_paths(const struct raft_paths *own, const char *cluster, struct raft_paths *paths);

/* Reads the description of a needed cluster. RAFT_EXISTS: the cluster of that name was not created
 * for this application. */
enum raft_error raft_needs_read(const struct raft_paths *own, const struct raft_spec *application,
                                uint32_t need, struct raft_spec *spec, char *message,
                                size_t message_bytes);

/* Reads the description of the application for which this cluster was created. False: there is
 * none, or not any more. */
[[nodiscard]] bool raft_needs_read_application(const struct raft_paths *own,
                                               const struct raft_spec *needed,
                                               struct raft_spec *application);

/* Lists the nodes of all clusters that an application needs. */
enum raft_error raft_needs_list_nodes(const struct raft_paths *own,
                                      const struct raft_spec *application,
                                      struct raft_needed_nodes *nodes, char *message,
                                      size_t message_bytes);

/* If a placeholder of a need begins at `at`, which points into `text`, writes its value. Returns
 * the length of the placeholder; 0 = there is none. `node_folder` is that of a node of the
 * application. */
size_t raft_needs_write_word(FILE *out, const struct raft_spec *application,
                             const char *node_folder, const char *text, const char *at);

#endif
