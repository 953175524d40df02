/* SPDX-License-Identifier: MIT
 *
 * What the comms of raft_comms_fault_create() know of their cluster besides the faults.
 */
#ifndef RAFT_COMMS_FAULT_HOST_H
#define RAFT_COMMS_FAULT_HOST_H

#include "comms/comms.h"
#include "faults/topology.h"

/* Each member may be NULL. The functions get the context of the options, and a slot of the faults.
 */
struct raft_comms_fault_host {
    const struct raft_topology *topology; /* borrowed; it is read for each message */
    /* Whether a node counts as a host that is off. The ports of a killed node refuse packets,
     * because this machine still runs; the comms then drop that hint. */
    bool (*is_silent)(void *context, uint32_t slot);
};

void raft_comms_fault_set_host(struct raft_comms *comms, const struct raft_comms_fault_host *host);

#endif
