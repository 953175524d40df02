/* SPDX-License-Identifier: MIT
 *
 * A server may take part in Raft some time before it accepts clients. The steps of its recipe's
 * `after_start` wait for that, and a test must not begin before they have succeeded.
 */
#ifndef RAFTCTL_AFTER_START_H
#define RAFTCTL_AFTER_START_H

#include "command/command.h"

/* Describes a running server at which `after_start` has not succeeded yet. Returns nullptr if there
 * is none. The text is valid until the next call. */
const char *after_start_find_unfinished(const struct call *call);

/* Waits until there is none. Returns an exit code. A signal on the descriptor ends the wait. */
int after_start_await(const struct call *call, uint64_t timeout_ms, int signals);

#endif
