/* SPDX-License-Identifier: MIT
 *
 * Finds the node for an address (ports.h). A node announces each port that its program has named.
 * Those that the shim chooses come from a range of the node's own, and need no entry.
 */
#include "virtual/ports.h"

#include <string.h>

bool raft_virtual_ports_note(struct raft_virtual_ports *ports, uint32_t node,
                             const struct raft_frame *frame)
{
    if (frame->kind != RAFT_FRAME_TCP_PORT && frame->kind != RAFT_FRAME_UDP_PORT) {
        return true;
    }

    const struct raft_virtual_port new = {frame->from, node, frame->kind == RAFT_FRAME_TCP_PORT};
    for (uint32_t i = 0; i < ports->count; i++) {
        struct raft_virtual_port *old = &ports->list[i];
        if (old->node == node && old->is_tcp == new.is_tcp &&
            old->address.host == new.address.host && old->address.port == new.address.port) {
            memmove(old, old + 1, (--ports->count - i) * sizeof *old);
            break;
        }
    }

    if (ports->count == RAFT_VIRTUAL_PORTS_MAX) {
        return false;
    }
    ports->list[ports->count++] = new;
    return true;
}

static bool receives(const struct raft_virtual_port *port, const struct raft_frame *frame)
{
    return port->is_tcp == (frame->connection != 0) && port->address.port == frame->to.port &&
           raft_frame_host_matches(port->address.host, frame->to.host);
}

bool raft_virtual_ports_is_ambiguous(const struct raft_virtual_ports *ports,
                                     const struct raft_frame *frame)
{
    const struct raft_virtual_port *found = nullptr;
    for (const struct raft_virtual_port *p = ports->list; p < ports->list + ports->count; p++) {
        if (!receives(p, frame)) {
            continue;
        }
        if (found != nullptr && found->node != p->node) {
            return true;
        }
        found = p;
    }
    return false;
}

/* Returns how well a port fits a frame; 0: not at all. An exact host comes before a wildcard, as
 * it does within one machine. */
static int rank_port(const struct raft_virtual_port *port, uint32_t sender,
                     const struct raft_frame *frame)
{
    if (!receives(port, frame)) {
        return 0;
    }
    return (port->address.host == frame->to.host ? 3 : 1) + (port->node == sender ? 1 : 0);
}

bool raft_virtual_ports_find(const struct raft_virtual_ports *ports, uint32_t sender,
                             const struct raft_frame *frame, uint32_t *node)
{
    int best = 0;
    for (uint32_t i = 0; i < ports->count; i++) {
        int rank = rank_port(&ports->list[i], sender, frame);
        if (rank > 0 && rank >= best) {
            best = rank;
            *node = ports->list[i].node;
        }
    }
    if (best > 0) {
        return true;
    }

    for (uint32_t i = 0; i < RAFT_VIRTUAL_NODES && frame->to.port >= RAFT_FRAME_FIRST_PORT; i++) {
        if (frame->to.port < raft_channel_first_port(i + 1)) {
            *node = i;
            return true;
        }
    }
    return false;
}
