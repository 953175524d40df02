/* SPDX-License-Identifier: MIT
 *
 * The memory that is put into a user's program: code that reads the program's clock, the clock
 * itself, and a place for the timeout of each thread. The program calls the code in place of the
 * kernel's clock functions (vDSO), so that reading the clock costs no system call.
 *
 *     0     a system call instruction, for calls that the tracer has the program make
 *     16    the code
 *     65536 struct raft_inside, then the timeouts
 */
#ifndef RAFT_PROGRAM_INSIDE_H
#define RAFT_PROGRAM_INSIDE_H

#include <stddef.h>
#include <stdint.h>
#include <time.h>

enum {
    RAFT_INSIDE_CODE = 16,
    RAFT_INSIDE_CODE_END = 4096, /* the smallest size of a page */
    RAFT_INSIDE_CLOCK = 65536,   /* the largest */
    RAFT_INSIDE_TIMEOUTS = RAFT_INSIDE_CLOCK + 96,
    RAFT_INSIDE_TIMEOUT_BYTES = 32, /* a struct itimerspec */
    /* Third argument of our own clock_gettime(): the seccomp filter lets it pass. */
    RAFT_INSIDE_MARK = 0x52414654
};

/* The processor time of one process, in ns. It is `shown` when the kernel has counted `real`, and
 * goes on with the rate of the clock. */
struct raft_inside_used {
    uint64_t real;
    uint64_t shown;
};

/* A sequence lock: the tracer writes from begin to end, and the program reads end first and begin
 * last. If both are equal, it has read one consistent clock. */
struct raft_inside {
    uint64_t begin;
    uint64_t real; /* as in struct raft_program_time */
    uint64_t shown;
    uint64_t rate;
    uint64_t least; /* the clock has shown this; it never goes back */
    uint64_t date;  /* CLOCK_REALTIME when it shows 0 */
    uint64_t steps; /* sum of the steps of the stopped clock; they count as processor time */
    uint64_t end;
    uint64_t kernel; /* clock_gettime() of the vDSO; 0: make a system call */
    struct raft_inside_used used;
};

/* Q32.32 times nanoseconds needs more than 64 bits within minutes. */
__extension__ typedef unsigned __int128 raft_inside_wide;

/* CLOCK_MONOTONIC starts at one day, because programs subtract from it. */
#define RAFT_INSIDE_UPTIME UINT64_C(86400000000000)

/* What the program's clock shows at a real time. */
static inline uint64_t raft_inside_shown(const struct raft_inside *clock, uint64_t real)
{
    uint64_t passed = real > clock->real ? real - clock->real : 0;
    uint64_t shown = clock->shown + (uint64_t)((raft_inside_wide)passed * clock->rate >> 32);
    return shown > clock->least ? shown : clock->least;
}

/* Returns the processor time that the program sees when the kernel has counted `real`. */
static inline uint64_t raft_inside_used(struct raft_inside_used used, uint64_t rate, uint64_t real)
{
    uint64_t passed = real > used.real ? real - used.real : 0;
    return used.shown + (uint64_t)((raft_inside_wide)passed * rate >> 32);
}

/* Sets *ahead to the ns by which the kernel's clock `id` is ahead of the program's clock. Returns
 * false if that clock counts processor time or is unknown. */
static inline bool raft_inside_offset(const struct raft_inside *clock, int id, uint64_t *ahead)
{
    bool is_date = id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE ||
                   id == CLOCK_REALTIME_ALARM || id == CLOCK_TAI;
    *ahead = is_date ? clock->date : RAFT_INSIDE_UPTIME;
    return is_date || id == CLOCK_MONOTONIC || id == CLOCK_MONOTONIC_RAW ||
           id == CLOCK_MONOTONIC_COARSE || id == CLOCK_BOOTTIME || id == CLOCK_BOOTTIME_ALARM;
}

/* The code, and where its functions begin in it. */
struct raft_inside_code {
    const char *bytes;
    size_t size;
    size_t clock_gettime;
    size_t gettimeofday;
    size_t time;
};

/* False: the code does not fit into its page. */
bool raft_inside_code(struct raft_inside_code *code);

#endif
