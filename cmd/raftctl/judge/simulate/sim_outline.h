/* SPDX-License-Identifier: MIT
 *
 * The put and get of a draft recipe, with the comments that explain how to complete them. A reader
 * should not need the manual.
 */
#ifndef RAFTCTL_SIM_OUTLINE_H
#define RAFTCTL_SIM_OUTLINE_H

#include <stdio.h>

#include "grpc/steps.h"
#include "raft/types.h"
#include "simulate/sim_ports.h"
#include "traffic/protocol.h"

struct sim_outline {
    struct raft_traffic_protocol protocol;
    struct sim_ports ports;
    raft_time election_timeout; /* as measured, if `up` would not wait so long; else 0 */
    bool has_proto;
    struct raft_grpc_draft grpc; /* empty without a .proto file */
    bool lacks_leader;           /* none was seen, so the recipe needs a probe too */
};

/* Returns whether both steps are complete, so that the recipe works as it is if they are right. */
static inline bool sim_outline_is_complete(const struct sim_outline *outline)
{
    return outline->grpc.put[0] != 0 && outline->grpc.get[0] != 0;
}

/* Writes YAML, in which all but complete steps is a comment. */
void sim_write_outline(FILE *out, const struct sim_outline *outline);

#endif
