/* SPDX-License-Identifier: MIT
 *
 * Checks whether an adapter of a port is complete.
 *
 * A port (log, comms, serializer, app) is a struct of a version and functions. An adapter with
 * another version or without a required function is refused before its first use.
 */
#ifndef RAFT_BASE_PORT_H
#define RAFT_BASE_PORT_H

#include <stddef.h>
#include <stdint.h>

#include "base/error.h"

struct raft_port_op {
    const char *name;
    size_t offset; /* of the function in the struct */
};

struct raft_port {
    const char *name;
    uint32_t version;
    uint32_t ops_count;
    const struct raft_port_op *ops; /* the required ones */
};

/* Checks `ops`, which begins with its version. RAFT_VERSION: it has another one. RAFT_INVALID: ops
 * is nullptr or a function is missing. */
enum raft_error raft_port_check(const struct raft_port *port, const void *ops, char *message,
                                size_t message_bytes);

#endif
