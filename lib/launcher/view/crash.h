/* SPDX-License-Identifier: MIT
 *
 * Tells the crash of a node from an end that a command or an injected fault has caused.
 */
#ifndef RAFT_VIEW_CRASH_H
#define RAFT_VIEW_CRASH_H

#include "shm/shm.h"

/* Returns whether the event is the exit of a node that has crashed. */
bool raft_view_is_crash(const struct raft_shm_event *event);

#endif
