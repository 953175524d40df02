/* SPDX-License-Identifier: MIT
 *
 * Decides whether the Votes pane shows the ring, and draws it with its sentences.
 *
 * If the ring and the grid both fit, the ring is above the grid, and its last picture stays.
 * Otherwise the ring takes the whole pane, but only while the replay is open. In a frozen cluster
 * it shows the held messages (held.h), if the user asks for them.
 */
#ifndef RAFTCTL_TOP_REPLAY_PANE_H
#define RAFTCTL_TOP_REPLAY_PANE_H

#include "top/layout.h"

/* Is there a replay that the user could watch now? */
bool top_replay_exists(const struct top_model *model);

/* Returns the rows that the replay needs inside a pane of this width. */
int top_replay_rows_min(const struct top_model *model, int width);

/* Is there a replay that has not ended, or has the user asked for the held messages? */
bool top_replay_wants_pane(const struct top_model *model);

/* The same, and that ring is on the screen. */
bool top_replay_is_open(const struct top_model *model);

/* Returns how many rows of the pane the ring takes, from the top; 0 = it is not shown. */
int top_replay_rows(const struct top_model *model, const struct top_box *box);

/* Draws the pane's border, and the ring into so many rows. */
void top_replay_draw(const struct top_model *model, struct top_frame *frame,
                     const struct top_box *box, int rows);

#endif
