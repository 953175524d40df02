/* SPDX-License-Identifier: MIT
 *
 * The memory that the driver (lib/tester/virtual) shares with one template and its current life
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

/* A reply adds one of these to `replies`. ENDED is for a life, or a template during its start. */
enum { RAFT_CHANNEL_ENDED = 1, RAFT_CHANNEL_WAITS = 2 };

/* The output is a sequence of these, each followed by its bytes. */
struct raft_channel_write {
    int64_t time;
    uint32_t bytes;
    uint32_t is_stderr;
};

struct raft_channel {
    /* For the start of the template, and then for each fork. virtual.h defines the words. */
    _Atomic uint32_t forks;
    uint32_t switch_odds;
    uint32_t turns_before; /* `turns` at the time of the fork */
    int32_t driver;        /* pid */
    uint8_t hides_rdrand;  /* traps cpuid, so that the program does not find RDRAND */
    uint8_t is_go;
    uint8_t has_no_limits; /* see raft_virtual_lift_limits() */
    char working[4096];    /* the working folder; "" = that of the node */
    uint64_t seed;
    int64_t date;      /* added to the date of the life */
    int64_t new_since; /* real date in s; files that were changed since then get a fixed date */

    /* For a turn. */
    _Atomic uint32_t turns;
    uint8_t must_end;
    uint8_t wants_stacks; /* see raft_virtual_quit() */
    uint8_t stops_at_line;
    uint32_t stops_before;
    int64_t now; /* also in the reply */
    int64_t horizon;
    int64_t input_bytes;
    volatile int64_t calls_left; /* the shim counts it down, which shows its progress */

    /* The reply. */
    _Atomic uint32_t replies;
    _Atomic int32_t pid; /* of the process that works */
    uint32_t cause;      /* enum raft_virtual_cause */
    int32_t number;      /* as in struct raft_virtual_end */
    int64_t due;         /* when the life needs its next turn */
    int64_t output_bytes;
    struct raft_disk_moment moment;
    uint8_t has_synced; /* in this life */
    uint8_t is_blind;   /* the model of its disk may have missed a sync */
    char detail[256];   /* completes the sentence of the cause */
    char denied[128];   /* the newest file or call that the program may have missed; "" = none */

    char output[RAFT_CHANNEL_OUTPUT];
    char input[RAFT_CHANNEL_INPUT];
};

#endif
