/* SPDX-License-Identifier: MIT
 *
 * The ports of a draft recipe, from those that the nodes have opened (guest/server/ports.h). A
 * "kind" is the number of a placeholder: 1 for {port}, 2 for {port2}. A port that a node has chosen
 * itself gets a kind that the command line does not use.
 */
#ifndef RAFTCTL_SIM_PORTS_H
#define RAFTCTL_SIM_PORTS_H

#include <stdio.h>

#include "guest/server/server.h"

struct sim_ports {
    uint32_t peer_kind;   /* to which the other nodes connect */
    uint32_t client_kind; /* another TCP port if there is one, else the same */
    uint32_t nodes_count; /* 0 = the recipe need not list the nodes */
    struct raft_spec_server nodes[RAFT_NODES_MAX];
};

/* has_file: the server was described by a recipe, any of whose fields may pass it a port. */
void sim_find_ports(const struct raft_guest_server *server, bool has_file, struct sim_ports *ports);

/* Writes the field `nodes` of a recipe, if it needs one. */
void sim_write_ports(FILE *out, const struct sim_ports *ports);

#endif
