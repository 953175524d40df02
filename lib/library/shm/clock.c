/* SPDX-License-Identifier: MIT
 *
 * Reads the two clocks that the programs of a cluster share.
 *
 * The cluster's clock (raft_shm_now(), in us) drives the timers, and can be slowed down and frozen.
 * The table stores one point of it and a rate: at the boot time base_real it showed base_virtual. A
 * variable `real` is such a boot time: CLOCK_BOOTTIME in ns.
 *
 * The wall time (raft_shm_wall(), in ns) dates the events. It is the boot time plus an offset that
 * the table stores, so it does not jump when somebody sets the machine's clock. A process that maps
 * the table later adds that jump, as shm->shift.
 */
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/units.h"
#include "shm/layout.h"

/* The rate is a fixed-point number with 32 fraction bits. Its product with ns needs 128 bits. */
__extension__ typedef unsigned __int128 wide;

enum {
    RATE_SHIFT = 32,
    TRIES_MAX = 1000, /* of a read that a writer disturbs */
    OFFSET_TRIES = 5
};

/* A change of the wall clock since the table was made is rounded to this. So all programs show the
 * same time for an event, although they read the clocks at different moments, and the columns of
 * the history stay aligned. */
#define SHIFT_NS (UINT64_C(1000000) * RAFT_SHM_HISTORY_MS)

uint64_t raft_shm_boottime(void)
{
    return raft_clock_read(CLOCK_BOOTTIME);
}

uint64_t raft_shm_realtime(void)
{
    return raft_clock_read(CLOCK_REALTIME);
}

/* Returns CLOCK_REALTIME - CLOCK_BOOTTIME. The quickest of several tries is the most exact. */
static uint64_t measure_offset(void)
{
    uint64_t shortest = UINT64_MAX;
    uint64_t offset = 0;
    for (int i = 0; i < OFFSET_TRIES; i++) {
        uint64_t begin = raft_shm_boottime();
        uint64_t wall = raft_shm_realtime();
        uint64_t taken = raft_shm_boottime() - begin;

        if (taken < shortest) {
            shortest = taken;
            offset = wall - begin - taken / 2;
        }
    }

    return offset;
}

static uint64_t read_stored_offset(const struct raft_shm *shm)
{
    return atomic_load_explicit(&shm->table->header.wall, memory_order_relaxed);
}

void raft_shm_wall_begin(struct raft_shm *shm)
{
    struct raft_shm_clock clock;
    raft_shm_clock_read(shm, &clock);

    bool is_from_other_boot = clock.base_real > raft_shm_boottime();
    if (read_stored_offset(shm) == 0 || is_from_other_boot) {
        atomic_store_explicit(&shm->table->header.wall, measure_offset(), memory_order_relaxed);
    }
}

void raft_shm_wall_adjust(struct raft_shm *shm)
{
    int64_t changed_by = (int64_t)(measure_offset() - read_stored_offset(shm));
    int64_t half = (int64_t)SHIFT_NS / 2;
    /* Rounds to the nearest multiple of SHIFT_NS. */
    int64_t steps = (changed_by + (changed_by < 0 ? -half : half)) / (int64_t)SHIFT_NS;
    shm->shift = (uint64_t)steps * SHIFT_NS;
}

uint64_t raft_shm_wall_stored(const struct raft_shm *shm)
{
    return read_stored_offset(shm) + raft_shm_boottime();
}

uint64_t raft_shm_wall(const struct raft_shm *shm)
{
    return raft_shm_wall_load(shm, raft_shm_wall_stored(shm));
}

void raft_shm_clock_write(struct raft_shm *shm, const struct raft_shm_clock *clock)
{
    ASSERT(shm->writable);
    struct raft_shm_clock_cell *cell = &shm->table->clock;
    raft_shm_pair_write(&cell->pair, cell->words[0], clock, sizeof *clock, true);
}

void raft_shm_clock_read(const struct raft_shm *shm, struct raft_shm_clock *clock)
{
    const struct raft_shm_clock_cell *cell = &shm->table->clock;
    /* A new table always has a clock. A damaged one reads as time 0, frozen. */
    (void)raft_shm_pair_read(&cell->pair, cell->words[0], clock, sizeof *clock);
}

raft_time raft_shm_clock_at(const struct raft_shm_clock *clock, uint64_t real)
{
    uint64_t passed = real > clock->base_real ? real - clock->base_real : 0;
    wide virtual_ns = ((wide)passed * clock->rate) >> RATE_SHIFT;
    return clock->base_virtual + (raft_time)(virtual_ns / NS_PER_US);
}

/* Returns the cluster's time if that is frozen. Otherwise returns 0, and reads the clock and a boot
 * time at which this clock was valid. The process may be suspended between the two reads, even for
 * a whole freeze. The clock from before the freeze would then count the freeze as time that has
 * passed. So both are read again if the clock has changed meanwhile. `frozen` is read before the
 * clock, because raft_shm_thaw() writes the clock first. */
static uint64_t read_moment(const struct raft_shm *shm, struct raft_shm_clock *clock,
                            uint64_t *real)
{
    const struct raft_shm_clock_cell *cell = &shm->table->clock;
    const raft_shm_word *frozen = &shm->table->gate.frozen;
    for (uint32_t try = 0; try < TRIES_MAX; try++) {
        uint64_t frozen_at = atomic_load_explicit(frozen, memory_order_acquire);
        if (frozen_at != 0) {
            return frozen_at;
        }

        uint64_t version = raft_shm_pair_read(&cell->pair, cell->words[0], clock, sizeof *clock);
        *real = raft_shm_boottime();
        atomic_thread_fence(memory_order_acquire);
        if (atomic_load_explicit(frozen, memory_order_acquire) == 0 &&
            raft_shm_pair_epoch(&cell->pair) == version) {
            break;
        }
    }

    return 0;
}

/* Keeps the time from going back. A read during a freeze can be a little ahead of the frozen time;
 * then this time is returned until the clock has reached it. */
static raft_time keep_monotonic(const struct raft_shm *shm, raft_time now)
{
    uint64_t latest = atomic_load_explicit(shm->latest, memory_order_relaxed);
    while (latest < now &&
           !atomic_compare_exchange_weak_explicit(shm->latest, &latest, now, memory_order_relaxed,
                                                  memory_order_relaxed)) {
    }
    return latest < now ? now : latest;
}

raft_time raft_shm_now(const struct raft_shm *shm)
{
    struct raft_shm_clock clock;
    uint64_t real;
    uint64_t frozen = read_moment(shm, &clock, &real);
    return keep_monotonic(shm, frozen != 0 ? frozen : raft_shm_clock_at(&clock, real));
}

uint64_t raft_shm_real_until(const struct raft_shm *shm, raft_time deadline)
{
    struct raft_shm_clock clock;
    uint64_t real;

    if (deadline == UINT64_MAX) {
        return UINT64_MAX;
    }

    uint64_t frozen = read_moment(shm, &clock, &real);
    if (frozen != 0) {
        return deadline <= frozen ? 0 : UINT64_MAX;
    }

    if (deadline <= raft_shm_clock_at(&clock, real)) {
        return 0;
    }

    if (clock.rate == 0) {
        return UINT64_MAX;
    }

    /* Round up, so that the deadline has passed at the end of the sleep. */
    wide virtual_ns = (wide)(deadline - clock.base_virtual) * NS_PER_US;
    wide real_ns = ((virtual_ns << RATE_SHIFT) + clock.rate - 1) / clock.rate;
    wide left = clock.base_real + real_ns - real;
    return left < UINT64_MAX ? (uint64_t)left : UINT64_MAX - 1; /* UINT64_MAX means never */
}
