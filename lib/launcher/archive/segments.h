/* SPDX-License-Identifier: MIT
 *
 * The files of the stored runs, called segments: record/NUMBER-RUN-SEQ.events in a cluster's data
 * folder. A "thinned" segment has lost its routine events to save room; its name ends in .thin.
 */
#ifndef RAFT_ARCHIVE_SEGMENTS_H
#define RAFT_ARCHIVE_SEGMENTS_H

#include "archive/format.h"

struct raft_archive_segment {
    uint64_t number; /* orders the segments of all runs */
    uint64_t run;    /* raft_shm_run() */
    uint64_t seq;    /* of the last event before it */
    bool is_thinned;
};

/* The owner frees `list`. */
struct raft_archive_segments {
    size_t count;
    size_t room;
    struct raft_archive_segment *list; /* oldest first */
};

/* Replaces the list by the segments of a run; run 0 = of all. */
void raft_archive_list(const char *data, uint64_t run, struct raft_archive_segments *segments);

void raft_archive_path(const char *data, const struct raft_archive_segment *segment,
                       char path[PATH_MAX]);

/* Replaces the content of the buffer by as much of the segment as can be read. */
void raft_archive_load(const char *data, const struct raft_archive_segment *segment,
                       struct raft_archive_buffer *buffer);

/* Makes an empty file for a segment, and sets its number. First shrinks the others to bytes_max.
 * False: errno has the reason. */
[[nodiscard]] bool raft_archive_create(const char *data, struct raft_archive_segment *segment,
                                       size_t bytes_max);

#endif
