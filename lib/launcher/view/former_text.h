/* SPDX-License-Identifier: MIT
 *
 * Scripts wait for events by their text, so a text may only grow at its end. Version 0.10 reworded
 * some nevertheless, and `wait event` matches the wording of version 0.9 too. Add nothing here.
 */
#ifndef RAFT_VIEW_FORMER_TEXT_H
#define RAFT_VIEW_FORMER_TEXT_H

#include "shm/event_text.h"

/* Writes the sentence that version 0.9 had for this event. It is mostly the present one. */
void raft_view_former_text(const struct raft_shm_event *event, char text[RAFT_SHM_SENTENCE]);

#endif
