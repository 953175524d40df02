/* SPDX-License-Identifier: MIT
 *
 * Frames as text, for an output that is no terminal.
 */
#ifndef RAFTCTL_TOP_PLAIN_H
#define RAFTCTL_TOP_PLAIN_H

#include "top/frame.h"
#include "top/source.h"

/* Prints this many frames of COLUMNS x LINES characters, or 80 x 24. Returns an exit code. */
int top_plain_run(const struct top_source *source, struct top_model *model, struct top_frame *frame,
                  uint32_t frames, uint64_t interval_ms);

#endif
