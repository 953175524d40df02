/* SPDX-License-Identifier: MIT
 *
 * Reads the output of a turn (channel.h): splits the writes into lines, and decodes the frames. The
 * program can overwrite that memory, so nothing in it is trusted.
 */
#ifndef RAFT_VIRTUAL_OUTPUT_H
#define RAFT_VIRTUAL_OUTPUT_H

#include "virtual/channel.h"

struct raft_virtual_partial_line {
    char *text;
    size_t bytes;
    size_t capacity;
};

/* All zeros is a reader without output. */
struct raft_output_reader {
    struct raft_span left;           /* of the turn's output */
    struct raft_channel_write write; /* the write() that is being read; `bytes` are left of it */
    struct raft_virtual_partial_line partial_lines[2]; /* of stdout and stderr */
    struct raft_frame frame;                           /* the last one read */
    struct raft_span data;    /* of that frame, after raft_output_next_frame() */
    uint64_t next_connection; /* the id that the life's next OPEN must have; 0: it has no sockets */
    bool is_damaged;          /* it has met something that the shim cannot have written */
};

/* Begins a life. `first_connection` is 0 for a stdio node. */
void raft_output_begin_life(struct raft_output_reader *reader, uint64_t first_connection);
/* Begins a turn. The bytes must stay until they are read. */
void raft_output_begin_turn(struct raft_output_reader *reader, struct raft_span bytes);

/* Takes the next line or frame; its time is reader->write.time. False: the output has ended, or the
 * rest is damaged. A line that lacks its end is kept for the next turn. */
bool raft_output_next(struct raft_output_reader *reader, struct raft_virtual_output *output);
/* The same, but it skips lines. Call it on a copy of a reader to look ahead. */
bool raft_output_next_frame(struct raft_output_reader *reader);
/* Takes a last line of stderr that lacks its end, as after a crash. False: there is none. */
bool raft_output_rest(struct raft_output_reader *reader, struct raft_virtual_output *output);

void raft_output_finish(struct raft_output_reader *reader);

#endif
