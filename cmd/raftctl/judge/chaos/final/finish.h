/* SPDX-License-Identifier: MIT
 *
 * Ends a run of chaos, from its last fault to its verdict.
 */
#ifndef RAFTCTL_CHAOS_FINISH_H
#define RAFTCTL_CHAOS_FINISH_H

#include "chaos/run.h"

/* Undoes the faults, tests the healed cluster and reports. If something could not be undone, the
 * guard process (inject/undo.h) tries again after this one ends. */
int chaos_finish(struct chaos *chaos, int code);

#endif
