/* SPDX-License-Identifier: MIT
 *
 * Warns if `wait` or `assert` accepts an upper bound on `outage` that proves nothing yet: an outage
 * is still open, or no write has met a disk fault.
 */
#ifndef RAFTCTL_OPEN_OUTAGE_H
#define RAFTCTL_OPEN_OUTAGE_H

#include "common/command.h"
#include "view/condition.h"

/* The condition must be true. This may wait for a few seconds, and refreshes the call's view. */
void open_outage_warn(struct call *call, const struct raft_condition *condition);

#endif
