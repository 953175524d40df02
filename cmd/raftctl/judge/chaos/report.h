/* SPDX-License-Identifier: MIT
 *
 * The report at the end of a run of `chaos`.
 */
#ifndef RAFTCTL_CHAOS_REPORT_H
#define RAFTCTL_CHAOS_REPORT_H

#include "chaos/run.h"

/* Prints what the run has tried and found. code is its exit code. */
void chaos_report(struct chaos *chaos);

#endif
