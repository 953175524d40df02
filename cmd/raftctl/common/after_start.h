/* SPDX-License-Identifier: MIT
 *
 * A server may take part in Raft some time before it accepts clients. The steps of its recipe's
 * `after_start` wait for that, and a test must not begin before they have succeeded.
 */
#ifndef RAFTCTL_AFTER_START_H
#define RAFTCTL_AFTER_START_H

#include "common/command.h"

/* Waits until `after_start` has succeeded at each running server of the view, which it leaves as it
 * is. A recipe's step may never succeed after a restart, so it gives up after 10 s. A note then
 * names each unfinished step. */
void after_start_await(const struct call *call);

#endif
