/* SPDX-License-Identifier: MIT
 *
 * Reports a suspend of the machine as an event, so that readers can leave it out of their figures.
 *
 * CLOCK_BOOTTIME runs during a suspend and CLOCK_MONOTONIC does not, so their difference is the
 * time that the machine has slept. The cluster's clock goes on, because leases depend on that.
 * Every writer of an event checks the difference first, so the report precedes all later events.
 */
#ifndef RAFT_SHM_SUSPEND_H
#define RAFT_SHM_SUSPEND_H

#include "shm/shm.h"

/* Turns the reports on, from now on. Only a supervisor calls it. */
void raft_shm_watch_suspends(struct raft_shm *shm);

/* Writes the event for a suspend that is not reported yet. Returns false if there is none. */
bool raft_shm_report_suspend(struct raft_shm *shm, uint32_t ring);

#endif
