/* SPDX-License-Identifier: MIT
 *
 * The clock functions that replace those of the vDSO in a traced program (inject.c copies them).
 * They call nothing, have no data, and are compiled without sanitizers: see CMakeLists.txt.
 */
#include "process/inside.h"

#include <sys/time.h>

#include "base/processor.h"
#include "base/units.h"

#define COPIED  [[gnu::section("inside"), gnu::used]]
#define INLINED [[gnu::always_inline]] static inline

/* The linker defines them for a section with such a name. */
[[gnu::visibility("hidden")]] extern const char __start_inside[];
[[gnu::visibility("hidden")]] extern const char __stop_inside[];

typedef long clock_function(int id, struct timespec *time);

INLINED long call_kernel(long id, struct timespec *time)
{
    *time = (struct timespec){.tv_sec = 0}; /* if it fails */
    return raft_processor_read_clock(id, time, RAFT_INSIDE_MARK);
}

/* Reads the real clock: by the kernel's own vDSO function if there is one. */
INLINED long read_real(const struct raft_inside *clock, int id, struct timespec *time)
{
    clock_function *kernel = (clock_function *)(uintptr_t)clock->kernel;
    return kernel != nullptr ? kernel(id, time) : call_kernel(id, time);
}

/* Reads the program's virtual clock. A clock that is not virtual shows the real time. */
INLINED long read_clock(int id, struct timespec *time)
{
    uint64_t ahead; /* of the clock `id`, compared with the virtual clock */
    uint64_t version;
    uint64_t shown;
    /* The clock has a fixed distance from this code (see the layout in inside.h). */
    uintptr_t here = raft_processor_here();
    const struct raft_inside *clock =
        (const void *)((here & ~(uintptr_t)(RAFT_INSIDE_CODE_END - 1)) + RAFT_INSIDE_CLOCK);

    bool is_cpu_time = id == CLOCK_PROCESS_CPUTIME_ID;
    bool is_virtual = raft_inside_offset(clock, id, &ahead) || is_cpu_time;
    if (!is_virtual) {
        return read_real(clock, id, time);
    }

    /* Repeats the read if the tracer has changed the clock meanwhile: it raises begin, then end. */
    do {
        version = *(const volatile uint64_t *)&clock->end;
        __atomic_thread_fence(__ATOMIC_ACQUIRE);
        read_real(clock, is_cpu_time ? id : CLOCK_BOOTTIME, time);
        raft_inside_offset(clock, id, &ahead);
        uint64_t real = (uint64_t)time->tv_sec * NS_PER_S + (uint64_t)time->tv_nsec;
        shown = is_cpu_time ? raft_inside_used(clock->used, clock->rate, real) + clock->steps
                            : raft_inside_shown(clock, real) + ahead;
        __atomic_thread_fence(__ATOMIC_ACQUIRE);
    } while (*(const volatile uint64_t *)&clock->begin != version);

    time->tv_sec = (time_t)(shown / NS_PER_S);
    time->tv_nsec = (long)(shown % NS_PER_S);
    return 0;
}

COPIED static long inside_clock_gettime(int id, struct timespec *time)
{
    return read_clock(id, time);
}

COPIED static long inside_gettimeofday(struct timeval *time, struct timezone *zone)
{
    struct timespec now;
    if (zone != nullptr) {
        zone->tz_minuteswest = 0;
        zone->tz_dsttime = 0;
    }

    if (time != nullptr) {
        read_clock(CLOCK_REALTIME, &now);
        time->tv_sec = now.tv_sec;
        time->tv_usec = now.tv_nsec / 1000;
    }
    return 0;
}

COPIED static time_t inside_time(time_t *seconds)
{
    struct timespec now;
    read_clock(CLOCK_REALTIME, &now);
    if (seconds != nullptr) {
        *seconds = now.tv_sec;
    }
    return now.tv_sec;
}

bool raft_inside_code(struct raft_inside_code *code)
{
    uintptr_t start = (uintptr_t)__start_inside;
    code->bytes = __start_inside;
    code->size = (uintptr_t)__stop_inside - start;
    code->clock_gettime = (uintptr_t)inside_clock_gettime - start;
    code->gettimeofday = (uintptr_t)inside_gettimeofday - start;
    code->time = (uintptr_t)inside_time - start;
    return code->size <= RAFT_INSIDE_CODE_END - RAFT_INSIDE_CODE;
}
