/* SPDX-License-Identifier: MIT
 *
 * Draws one step of a script (narrator/script.h), without its sentences. An election and a write
 * are a ring. A repair is its two nodes side by side, above their logs.
 */
#ifndef RAFTCTL_TOP_PICTURE_H
#define RAFTCTL_TOP_PICTURE_H

#include "top/replay/replay.h"
#include "top/replay/ring.h"

/* Returns the fewest rows for a picture of this replay. */
int top_picture_rows_min(const struct top_replay *replay);

/* Draws the present step into so many rows from the pen on, and writes the legend of its marks. The
 * script has at most TOP_RING_NODES_MAX nodes. */
void top_picture_draw(const struct top_replay *replay, struct top_pen pen, int rows, char *legend,
                      size_t legend_bytes);

#endif
