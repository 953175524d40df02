/* SPDX-License-Identifier: MIT
 *
 * Lets the supervisor report a suspend of the machine (shm/suspend.h) as soon as it ends, also if
 * no node writes an event.
 */
#ifndef RAFT_SUPERVISOR_WAKING_H
#define RAFT_SUPERVISOR_WAKING_H

#include "shm/shm.h"

/* Returns a descriptor that becomes readable when the machine wakes. It is -1 after an error, and
 * the next event then brings the report. */
int raft_waking_open(struct raft_shm *shm);

/* Clears the descriptor, and reports a suspend if there was one. */
void raft_waking_poll(int fd, struct raft_shm *shm);

#endif
