/* SPDX-License-Identifier: MIT
 *
 * How the dashboard, `timeline` and the reports tell the history of a run: the words for the states
 * of a node, and the events that are worth listing.
 */
#ifndef RAFT_NARRATOR_HISTORY_H
#define RAFT_NARRATOR_HISTORY_H

#include "timeline/timeline.h"

struct raft_narrator_state {
    const char *name;
    char line; /* draws the time that a node has spent in this state */
};

extern const struct raft_narrator_state raft_narrator_states[RAFT_TIMELINE_STATES_COUNT];

/* Is this one of the many events that a list hides by default? */
bool raft_narrator_is_routine(const struct raft_shm_event *event);

#endif
