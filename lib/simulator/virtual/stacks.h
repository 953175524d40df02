/* SPDX-License-Identifier: MIT
 *
 * Shortens the stacks that Go, Java or Python print to one line for each thread:
 *
 *     n1 [chan send] applier raft.go:120 < Make raft.go:40
 *
 * Frames of the runtime, its standard library and raftctl are left out. Equal stacks share a line.
 */
#ifndef RAFT_VIRTUAL_STACKS_H
#define RAFT_VIRTUAL_STACKS_H

#include <stddef.h>
#include <stdint.h>

enum { RAFT_VIRTUAL_STACKS = 8 };

struct raft_virtual_stack {
    char state[40]; /* such as "chan send"; "" = not known */
    char frames[200];
    uint32_t frames_count;
    uint32_t threads;
};

/* Begins as zeros. */
struct raft_virtual_stacks {
    struct raft_virtual_stack list[RAFT_VIRTUAL_STACKS]; /* the first ones */
    uint32_t count;
    struct raft_virtual_stack open; /* the one that is being read */
    char previous[300];             /* line; in Go it has the function of a frame */
};

/* Takes the next line of the output. Ignores lines that are no part of a stack. */
void raft_virtual_stacks_read(struct raft_virtual_stacks *stacks, const char *line);
/* Appends the lines, after the last read. */
void raft_virtual_stacks_write(struct raft_virtual_stacks *stacks, uint32_t id, char *text,
                               size_t bytes);

#endif
