/* SPDX-License-Identifier: MIT
 *
 * Notices that a test has lost its fault. Parallel workers share one cluster, so the `heal` of one
 * removes the fault of another, whose test then passes without it. A worker is recognized as the
 * parent process of its raftctl commands.
 */
#ifndef RAFTCTL_INJECT_LOST_FAULTS_H
#define RAFTCTL_INJECT_LOST_FAULTS_H

#include "command/command.h"

/* Remembers that this command's worker has made a fault that lasts until it is healed. */
void lost_faults_expect(const struct call *call);

/* Call it after each `heal`. Prints a note if that should have found a fault. */
void lost_faults_check(const struct call *call, bool has_healed);

#endif
