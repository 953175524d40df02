/* SPDX-License-Identifier: MIT
 *
 * What the comms of raft_comms_fault_create() know of their cluster besides the faults, and the
 * access of a server to the packets that they delay.
 */
#ifndef RAFT_COMMS_FAULT_HOST_H
#define RAFT_COMMS_FAULT_HOST_H

#include "comms/delayed.h"
#include "faults/topology.h"

/* Each member may be nullptr. The functions get the context of the options, and a slot of the
 * faults.
 */
struct raft_comms_fault_host {
    const struct raft_topology *topology; /* borrowed; it is read for each message */
    /* Whether a node counts as a host that is off. The ports of a killed node refuse packets,
     * because this machine still runs; the comms then drop that hint. */
    bool (*is_silent)(void *context, uint32_t slot);
    /* Returns the incarnation of the node's "keeper": a process that keeps a packet until its due
     * time. 0 = it has none. With this function the host becomes a keeper itself, and must call
     * raft_comms_fault_deliver(). The inner comms must be those of UDP or TCP. */
    uint64_t (*find_keeper)(void *context, uint32_t slot);
};

void raft_comms_fault_set_host(struct raft_comms *comms, const struct raft_comms_fault_host *host);

/* Gives the receiver the packets and hints that are due. Call it wherever the comms are read:
 * raft_comms_fault_run() comes before the node's time advances, and before its gate closes. */
void raft_comms_fault_deliver(struct raft_comms *comms);

/* Return the packets that are not sent yet, and those that have come before their due time. */
const struct raft_delayed *raft_comms_fault_unsent(const struct raft_comms *comms);
const struct raft_delayed *raft_comms_fault_arriving(const struct raft_comms *comms);

/* Drops all packets that wait in these comms. */
void raft_comms_fault_drop_delayed(struct raft_comms *comms);

#endif
