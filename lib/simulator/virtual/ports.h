/* SPDX-License-Identifier: MIT
 *
 * Which node of a cluster of servers has opened which port in this run.
 */
#ifndef RAFT_VIRTUAL_PORTS_H
#define RAFT_VIRTUAL_PORTS_H

#include "virtual/channel.h"

enum { RAFT_VIRTUAL_PORTS_MAX = 1024 };

struct raft_virtual_ports {
    uint32_t count;
    struct raft_virtual_port {
        struct raft_frame_address address;
        uint32_t node;
        bool is_tcp;
    } list[RAFT_VIRTUAL_PORTS_MAX]; /* the newest is last */
};

/* Notes a TCP_PORT or UDP_PORT of a node, and ignores other frames. False: the list is full. */
bool raft_virtual_ports_note(struct raft_virtual_ports *ports, uint32_t node,
                             const struct raft_frame *frame);

/* Returns whether two nodes have opened the port to which a frame is sent. */
bool raft_virtual_ports_is_ambiguous(const struct raft_virtual_ports *ports,
                                     const struct raft_frame *frame);

/* See raft_virtual_route(). */
bool raft_virtual_ports_find(const struct raft_virtual_ports *ports, uint32_t sender,
                             const struct raft_frame *frame, uint32_t *node);

#endif
