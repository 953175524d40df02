/* SPDX-License-Identifier: MIT
 *
 * The program's clock follows the clock of the cluster. It stops while the node is frozen. If
 * the cluster's clock goes on meanwhile, the program's clock jumps to it at the thaw: with a clock
 * that stays behind, a former leader would trust a lease that has ended.
 *
 * A fault of the clock (faults/clocks.h) changes the speed and the date on top of that.
 */
#include <sys/param.h>

#include "adapter.h"
#include "base/clock.h"
#include "base/units.h"
#include "faults/clocks.h"
#include "shm/gate.h"

bool adapter_is_frozen(void)
{
    return adapter.time.rate == 0;
}

/* Returns the node's clocks at this time of the cluster. The keeper calls it too, with its own copy
 * of the faults. */
static struct raft_node_clock read_node_clock(raft_time now)
{
    static struct raft_faults faults;
    static uint64_t epoch;
    (void)raft_shm_faults_read(adapter.shm, &epoch, &faults); /* if they have changed */
    return raft_faults_clock(&faults, now, adapter.slot);
}

/* The date follows the monotonic clock, so its shift takes back the drift that only that clock
 * keeps. */
static int64_t find_date_shift(const struct raft_node_clock *own)
{
    return (own->offset_us + own->drift.date_us - own->drift.monotonic_us) * NS_PER_US;
}

static struct raft_program_time read_stopped_time(raft_time now)
{
    const struct raft_node_clock own = read_node_clock(now);
    return (struct raft_program_time){.shown = raft_faults_clock_shown(&own, now) * NS_PER_US,
                                      .date_shift = find_date_shift(&own)};
}

/* Returns the time of a frozen program. Normally it follows from the cluster's time. A node that
 * was frozen by itself keeps its own time, which moves only by the steps of a frozen cluster. */
static struct raft_program_time find_frozen_time(void)
{
    static raft_time last_frozen_time; /* of the cluster at the last call; 0 = it was running */
    bool is_alone = (raft_shm_frozen_slots(adapter.shm) >> adapter.slot & 1) != 0;
    bool is_cluster_frozen = raft_shm_is_frozen(adapter.shm);
    raft_time now = raft_shm_now(adapter.shm);
    raft_time step = is_cluster_frozen && last_frozen_time != 0 ? now - last_frozen_time : 0;
    struct raft_program_time time = read_stopped_time(now);
    last_frozen_time = is_cluster_frozen ? now : 0;

    /* A node that is frozen alone takes the cluster's time once, when its clock stops. After that
     * it keeps its own. */
    if (is_alone && adapter_is_frozen() && adapter.time.shown != 0) {
        uint64_t rate_permille = read_node_clock(now).rate_permille;
        time.shown = adapter.time.shown + step * NS_PER_US * rate_permille / RAFT_CLOCK_RATE_RIGHT;
    }
    return time;
}

/* Returns the real time at which the cluster's clock has shown `time`, since its last change. */
static uint64_t find_real_time(const struct raft_shm_clock *clock, raft_time time)
{
    __extension__ typedef unsigned __int128 wide; /* The rate has 32 bits after the point. */
    wide passed = (wide)(time - clock->base_virtual) * NS_PER_US;
    return clock->base_real + (clock->rate != 0 ? (uint64_t)((passed << 32) / clock->rate) : 0);
}

struct raft_program_time adapter_read_time(void)
{
    struct raft_shm_clock clock;
    if (raft_shm_is_frozen(adapter.shm)) {
        return read_stopped_time(raft_shm_now(adapter.shm));
    }

    raft_shm_clock_read(adapter.shm, &clock);
    const struct raft_node_clock own = read_node_clock(raft_shm_now(adapter.shm));
    struct raft_program_time time = {.real = clock.base_real,
                                     .shown = clock.base_virtual * NS_PER_US,
                                     .rate = clock.rate * own.rate_permille / RAFT_CLOCK_RATE_RIGHT,
                                     .date_shift = find_date_shift(&own)};

    /* The program's clock is a straight line only since the later change: of the cluster's rate, or
     * of its own drift. */
    bool has_drifted = own.rate_permille != RAFT_CLOCK_RATE_RIGHT || own.drift.monotonic_us != 0;
    if (has_drifted) {
        raft_time since = MAX(own.drift.at, clock.base_virtual);
        time.shown = raft_faults_clock_shown(&own, since) * NS_PER_US;
        time.real = find_real_time(&clock, since);
    }
    return time;
}

uint64_t adapter_read_shown(void)
{
    return read_stopped_time(raft_shm_now(adapter.shm)).shown;
}

uint64_t adapter_find_date(void)
{
    return raft_clock_read(CLOCK_REALTIME) - raft_shm_now(adapter.shm) * NS_PER_US;
}

/* Faults of the clock's rate warn of such a timer (view/missed.h). */
static void note_real_timer(void)
{
    static bool is_noted;
    if (is_noted || adapter.lines.program == nullptr) {
        return;
    }

    if (raft_program_real_timer(adapter.lines.program) != nullptr) {
        adapter_note_clock();
        is_noted = true;
    }
}

void adapter_follow_clock(void)
{
    note_real_timer();

    const struct raft_program_time *old = &adapter.time;
    const struct raft_program_time time =
        raft_shm_is_gated(adapter.shm, adapter.slot) ? find_frozen_time() : adapter_read_time();

    if (time.rate == old->rate && time.shown == old->shown && time.real == old->real &&
        time.date_shift == old->date_shift) {
        return;
    }

    adapter.time = time;
    if (adapter.lines.program != nullptr) {
        /* It fails if the program has ended; node.c notices that. */
        (void)raft_program_set_time(adapter.lines.program, &time);
    }
}
