/* SPDX-License-Identifier: MIT
 *
 * The ports that a node has opened. They need not be those that raftctl has assigned to it: many
 * servers compute their ports from their number, or read them from a file. A recipe must list such
 * ports, or its clients cannot connect.
 */
#ifndef RAFT_GUEST_SERVER_PORTS_H
#define RAFT_GUEST_SERVER_PORTS_H

#include "spec/spec.h"
#include "virtual/frame.h"

/* Begins as zeros. Further ports are ignored, because a recipe could not name them. */
struct raft_guest_ports {
    uint32_t count;
    struct raft_guest_port {
        struct raft_frame_address address;
        bool is_tcp;                /* it may have UDP too */
        bool is_dialled;            /* by another node */
    } list[RAFT_SPEC_SERVER_PORTS]; /* the lowest comes first */
};

/* Takes a frame TCP_PORT or UDP_PORT of the node. */
void raft_guest_ports_open(struct raft_guest_ports *ports, const struct raft_frame *frame);
/* Takes a frame that another node sends to it. */
void raft_guest_ports_dial(struct raft_guest_ports *ports, const struct raft_frame *frame);

/* Returns which of the assigned ports this is, from 1; 0 = the node has chosen it itself. */
uint32_t raft_guest_port_kind(const struct raft_spec_server *assigned, uint32_t port);

#endif
