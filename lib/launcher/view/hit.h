/* SPDX-License-Identifier: MIT
 *
 * Remembers the last leader that was "hit": killed, stopped, paused or cut off. The condition
 * `new-leader` waits for a later one (raft_succession_is_done()).
 */
#ifndef RAFT_VIEW_HIT_H
#define RAFT_VIEW_HIT_H

#include "view/succession.h"

/* Updates `hit` and `at_command`. The reading must have the succession's leader, and the event. */
void raft_hit_note_event(struct raft_succession *succession, const struct raft_reading *reading,
                         const struct raft_shm_event *event);

#endif
