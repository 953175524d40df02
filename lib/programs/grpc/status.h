/* SPDX-License-Identifier: MIT
 *
 * The status codes with which a gRPC call ends. Each exists once, so pointers can be compared.
 */
#ifndef RAFT_GRPC_STATUS_H
#define RAFT_GRPC_STATUS_H

#include <stdint.h>

struct raft_grpc_status {
    const char *name; /* "NOT_FOUND" */
    bool is_ok;
    bool is_rejection; /* the server has not processed the request, and would reject it again */
};

/* Returns UNKNOWN for a code that gRPC does not define. */
const struct raft_grpc_status *raft_grpc_status_of(uint64_t code);

/* Returns nullptr if no status has this name. */
const struct raft_grpc_status *raft_grpc_status_named(const char *name);

#endif
