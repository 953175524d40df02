/* SPDX-License-Identifier: MIT
 *
 * The common scale on which the dashboard draws logs of any length.
 *
 * A linear scale would hide four conflicting entries among a million. So the indexes are cut into
 * segments wherever a run of a log begins, or a log that has fallen behind ends. Each segment gets
 * a few columns, and the rest is shared by the square roots of their lengths. If there are too many
 * segments, the oldest ones without a conflict are left out.
 */
#ifndef RAFTCTL_TOP_LOG_SCALE_H
#define RAFTCTL_TOP_LOG_SCALE_H

#include "top/model.h"

/* A log adds its runs, its end, its commit index and the beginning of its conflict. */
enum { TOP_SEGMENTS_MAX = RAFT_NODES_MAX * (RAFT_RUNS_MAX + 3) + 1 };

enum { TOP_BUSY_LAG_MAX = 1000 }; /* entries that may merely be on their way to a follower */

struct top_segment {
    raft_index first;
    uint64_t length;
    int columns;
    bool begins_run;   /* so it needs room for a label */
    bool has_conflict; /* in any log */
    bool is_left_out;  /* then the first of a series has one column, and the others have none */
};

struct top_log_scale {
    int columns; /* of all segments */
    uint32_t count;
    struct top_segment segments[TOP_SEGMENTS_MAX]; /* ascending, without gaps */
};

/* Divides at most so many columns. A run is labelled in `label_width` of them. */
void top_log_scale_make(const struct top_model *model, int columns, int label_width,
                        struct top_log_scale *scale);

/* Returns the first index in a column of the segment. The column may be the one after its last. */
raft_index top_segment_index(const struct top_segment *segment, int column);

#endif
