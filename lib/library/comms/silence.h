/* SPDX-License-Identifier: MIT
 *
 * Lets the comms of raft_comms_fault_create() treat a node as a host that is off. The ports of a
 * killed node refuse packets, because this machine still runs; these comms then drop that hint.
 */
#ifndef RAFT_COMMS_SILENCE_H
#define RAFT_COMMS_SILENCE_H

#include "comms/comms.h"

/* is_silent gets the context of the options. It is called for each hint. */
void raft_comms_fault_silence(struct raft_comms *comms,
                              bool (*is_silent)(void *context, raft_id id));

#endif
