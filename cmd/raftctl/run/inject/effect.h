/* SPDX-License-Identifier: MIT
 *
 * Says in a sentence what a new network fault does, where its command line is easily misread or its
 * consequences are easily missed.
 */
#ifndef RAFTCTL_EFFECT_H
#define RAFTCTL_EFFECT_H

#include "command/command.h"
#include "faults/line.h"

/* call->view must be from before the fault was made. */
void effect_explain(const struct call *call, const struct raft_fault_line *line,
                    const struct raft_fault *fault);

#endif
