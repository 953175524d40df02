/* SPDX-License-Identifier: MIT
 *
 * The memory that the driver (lib/simulator/virtual) shares with one template and its current life
 * (cmd/raftshim). Only one side works at a time. It fills its fields, increments a counter, and
 * wakes the other side with a futex on that counter. Times are ns on the shim's monotonic clock.
 *
 * The user's program can overwrite this memory, so the driver checks what it reads.
 */
#ifndef RAFT_VIRTUAL_CHANNEL_H
#define RAFT_VIRTUAL_CHANNEL_H

#include <stdatomic.h>

#include "virtual/virtual.h"

enum { RAFT_CHANNEL_INPUT = 1 << 24, RAFT_CHANNEL_OUTPUT = 1 << 20 };

/* The shim cannot end a turn while it answers the frames of the input or closes its sockets. So a
 * turn gets a limited number of frames, and the output has a reserve for what these cause. */
enum { RAFT_CHANNEL_FRAMES = 4096, RAFT_CHANNEL_RESERVE = 1 << 20 };

/* A life may make so many system calls after a disk error. They do not count for the run. */
enum { RAFT_CHANNEL_CALLS_AFTER_ERROR = 300000 };

/* A reply adds one of these to `replies`. ENDED is for a life, or a template during its start. */
enum { RAFT_CHANNEL_ENDED = 1, RAFT_CHANNEL_WAITS = 2 };

enum { RAFT_CHANNEL_STDOUT, RAFT_CHANNEL_STDERR, RAFT_CHANNEL_FRAME };

/* The first byte of a path that the shim has noted for raft_virtual_watcher. */
enum { RAFT_CHANNEL_MISSING = 'm', RAFT_CHANNEL_WRITTEN = 'w' };
enum { RAFT_CHANNEL_PATHS = 1 << 16 };

/* The output is a sequence of these, each followed by its bytes. The input is a line, or for a
 * server a sequence of frames, each followed by its data. */
struct raft_channel_write {
    int64_t time;
    uint32_t bytes;
    uint32_t kind; /* RAFT_CHANNEL_STDOUT and so on */
};

struct raft_channel {
    /* For the start of the template, and then for each fork. virtual.h defines the words. */
    _Atomic uint32_t forks;
    uint32_t switch_odds;
    uint32_t turns_before; /* `turns` at the time of the fork */
    int32_t driver;        /* pid */
    uint32_t node;
    uint32_t life; /* of the node in this run, from 1; 0: the template */
    uint32_t buffer_bytes;
    uint32_t host;
    uint8_t hides_rdrand; /* traps cpuid, so that the program does not find RDRAND */
    uint8_t is_go;
    uint8_t is_server;
    uint8_t has_links;     /* into the user's project */
    uint8_t has_no_limits; /* see raft_virtual_lift_limits() */
    uint8_t input_ends;    /* `input` has the stdin of a server, and nothing follows it */
    char working[4096];    /* the working folder; "" = that of the node */
    uint64_t seed;
    int64_t date;      /* added to the date of the life */
    int64_t new_since; /* real date in s; files that were changed since then get a fixed date */

    /* For a turn. */
    _Atomic uint32_t turns;
    uint8_t must_end;
    uint8_t wants_stacks; /* see raft_virtual_quit() */
    uint8_t stops_at_line;
    uint8_t is_disk_slow;
    uint8_t notes_paths;
    uint32_t stops_before;
    uint8_t failing_call;  /* see raft_virtual_plan_error(); the shim clears it at the error */
    uint64_t failing_skip; /* the shim counts it down */
    uint64_t accesses_ended;
    int64_t now; /* also in the reply */
    int64_t horizon;
    int64_t input_bytes;
    volatile int64_t calls_left; /* the shim counts it down, which shows its progress */

    /* The reply. */
    _Atomic uint32_t replies;
    _Atomic int32_t pid; /* of the process that works */
    enum raft_virtual_cause cause;
    int32_t number; /* as in struct raft_virtual_end */
    int64_t due;    /* when the life needs its next turn */
    int64_t output_bytes;
    struct raft_disk_moment moment;
    struct raft_disk_change failed; /* in this turn; no call = none */
    int64_t calls_at_error;         /* calls_left just before that */
    uint64_t accesses_begun;        /* in this life */
    uint8_t has_unread_input;       /* in stdin */
    uint8_t has_async_io;           /* it has called io_submit() */
    uint8_t has_synced;             /* in this life */
    uint8_t has_written;            /* to a file; the driver clears it */
    uint8_t is_blind;               /* the model of its disk may have missed a sync */
    char detail[256];               /* completes the sentence of the cause */
    char denied[128]; /* the newest file or call that the program may have missed; "" = none */

    uint32_t paths_bytes;
    char paths[RAFT_CHANNEL_PATHS]; /* of this turn, each with a NUL; further ones are left out */

    char output[RAFT_CHANNEL_OUTPUT + RAFT_CHANNEL_RESERVE];
    char input[RAFT_CHANNEL_INPUT];
};

/* Returns the id of the first connection that a life opens. The others follow it. */
static inline uint64_t raft_channel_first_connection(uint32_t node, uint32_t life)
{
    return RAFT_FRAME_FIRST_CONNECTION * (node + 1) + ((uint64_t)life << 32);
}

/* Each node chooses ports from its own range, which ends where that of the next one begins. The
 * nodes of usual clusters get the most. */
static inline uint32_t raft_channel_first_port(uint32_t node)
{
    enum { USUAL_NODES = 9, MANY = 2816, FEW = 128 };
    uint32_t usual = node < USUAL_NODES ? node : USUAL_NODES;
    return RAFT_FRAME_FIRST_PORT + usual * MANY + (node - usual) * FEW;
}

#endif
