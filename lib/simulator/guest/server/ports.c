/* SPDX-License-Identifier: MIT */
/* Keeps the sorted list of the ports that a node has opened. */
#include "guest/server/ports.h"

#include <string.h>

void raft_guest_ports_open(struct raft_guest_ports *ports, const struct raft_frame *frame)
{
    struct raft_guest_port *end = ports->list + ports->count;
    struct raft_guest_port *at = ports->list;
    while (at < end && at->address.port < frame->from.port) {
        at++;
    }

    if (at == end || at->address.port != frame->from.port) {
        if (ports->count == RAFT_SPEC_SERVER_PORTS) {
            return;
        }

        memmove(at + 1, at, (size_t)(end - at) * sizeof *at);
        *at = (struct raft_guest_port){.address = frame->from};
        ports->count++;
    }

    at->is_tcp |= frame->kind == RAFT_FRAME_TCP_PORT;
}

void raft_guest_ports_dial(struct raft_guest_ports *ports, const struct raft_frame *frame)
{
    for (uint32_t i = 0; i < ports->count; i++) {
        ports->list[i].is_dialled |= ports->list[i].address.port == frame->to.port;
    }
}

uint32_t raft_guest_port_kind(const struct raft_spec_server *assigned, uint32_t port)
{
    for (uint32_t i = 0; i < RAFT_SPEC_SERVER_PORTS; i++) {
        if (assigned->ports[i] == port) {
            return i + 1;
        }
    }

    return 0;
}
