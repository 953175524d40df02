/* SPDX-License-Identifier: MIT */
#include "grpc/status.h"

#include <string.h>

enum { UNKNOWN = 2, STATUSES = 17 };

/* UNAVAILABLE, FAILED_PRECONDITION and ABORTED are not rejections: servers also send them if a
 * leader is deposed after it has appended the write. */
static const struct raft_grpc_status statuses[STATUSES] = {
    [0] = {.name = "OK", .is_ok = true},
    [1] = {.name = "CANCELLED"},
    [UNKNOWN] = {.name = "UNKNOWN"},
    [3] = {.name = "INVALID_ARGUMENT", .is_rejection = true},
    [4] = {.name = "DEADLINE_EXCEEDED"},
    [5] = {.name = "NOT_FOUND"},
    [6] = {.name = "ALREADY_EXISTS"},
    [7] = {.name = "PERMISSION_DENIED", .is_rejection = true},
    [8] = {.name = "RESOURCE_EXHAUSTED"},
    [9] = {.name = "FAILED_PRECONDITION"},
    [10] = {.name = "ABORTED"},
    [11] = {.name = "OUT_OF_RANGE"},
    [12] = {.name = "UNIMPLEMENTED", .is_rejection = true},
    [13] = {.name = "INTERNAL"},
    [14] = {.name = "UNAVAILABLE"},
    [15] = {.name = "DATA_LOSS"},
    [16] = {.name = "UNAUTHENTICATED", .is_rejection = true},
};

const struct raft_grpc_status *raft_grpc_status_of(uint64_t code)
{
    return &statuses[code < STATUSES ? code : UNKNOWN];
}

const struct raft_grpc_status *raft_grpc_status_named(const char *name)
{
    for (size_t i = 0; i < STATUSES; i++) {
        if (strcmp(statuses[i].name, name) == 0) {
            return &statuses[i];
        }
    }
    return nullptr;
}
