/* SPDX-License-Identifier: MIT
 *
 * Brings a run of `chaos` to its verdict before its time is over, after the first SIGINT or
 * SIGTERM, or at the request of another command (waiting/read_request.h). This replaces the last
 * tests: it makes no further fault, and only reads the acknowledged writes back.
 */
#ifndef RAFTCTL_CHAOS_FINAL_EARLY_END_H
#define RAFTCTL_CHAOS_FINAL_EARLY_END_H

#include "chaos/run.h"

/* Does this value of chaos->child.signal ask for a verdict, rather than for an immediate end? */
bool chaos_wants_verdict(const struct chaos *chaos, int signal);

/* Reads the writes back, after the run has undone its own faults. Returns an exit code. It may be
 * called again after an interruption. */
int chaos_end_early(struct chaos *chaos);

#endif
