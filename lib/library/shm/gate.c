/* SPDX-License-Identifier: MIT
 *
 * Freezes and thaws the cluster or single nodes, sets the rate of its clock, and shares the
 * breakpoints. The state is in `gate` of the status table:
 *
 *     frozen   the time at which the cluster's clock stopped; 0 = it runs
 *     slots    a bit for each node that is frozen alone
 *     asked    counts the calls of raft_shm_freeze(), so that a thaw does not swallow one
 *     epoch    grows with each freeze and thaw; the clock and the breakpoints have their own
 *     opened   for each node, the epoch of its last thaw
 *
 * A node is "gated" if it is told to stop, and "parked" once it has stopped. It then writes the
 * epoch into its record. That value may be left from an earlier freeze, so it counts only if it is
 * above `opened`.
 */
#include "base/assert.h"
#include "shm/layout.h"

/* A new clock counts from the moment at which it was written. A writer that needs more than LATE_NS
 * to publish it was suspended, and writes it again, so that the cluster's time does not jump. */
enum { LATE_NS = 50000, TRIES_MAX = 1000 };

/* The clock stores its rate with 32 fraction bits; callers use parts per million. */
enum { PPM = 1000000, RATE_SHIFT = 32 };

static void increment_epoch(struct raft_shm *shm)
{
    (void)atomic_fetch_add(&shm->table->gate.epoch, 1);
}

/* -- the clock ----------------------------------------------------------------------------------*/

bool raft_shm_freeze(struct raft_shm *shm)
{
    ASSERT(shm->writable);
    uint64_t none = 0;

    (void)atomic_fetch_add(&shm->table->gate.asked, 1);
    bool is_first =
        atomic_compare_exchange_strong(&shm->table->gate.frozen, &none, raft_shm_now(shm));
    increment_epoch(shm);
    return is_first;
}

/* Writes a clock that shows `now` at this moment; returns the moment. */
static uint64_t set_clock(struct raft_shm *shm, raft_time now, uint64_t rate)
{
    struct raft_shm_clock clock;
    raft_shm_clock_read(shm, &clock);
    clock.epoch++;
    clock.rate = rate;
    clock.base_real = raft_shm_boottime();
    clock.base_virtual = now;
    raft_shm_clock_write(shm, &clock);
    return clock.base_real;
}

/* Begins a new epoch. The nodes in `slots` are not parked until they publish a later one. */
static void record_thaw(struct raft_shm *shm, uint64_t slots)
{
    increment_epoch(shm);
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (((slots >> slot) & 1) != 0) {
            atomic_store(&shm->table->gate.opened[slot], raft_shm_gate_epoch(shm));
        }
    }
}

/* Lets the clock go on from the time at which it stopped. A reader that finds `frozen` cleared must
 * see the new clock, so the clock is written first. */
void raft_shm_thaw(struct raft_shm *shm)
{
    ASSERT(shm->writable);
    struct raft_shm_gate_cell *gate = &shm->table->gate;
    struct raft_shm_clock clock;
    raft_shm_clock_read(shm, &clock);
    uint64_t asked = atomic_load(&gate->asked);
    uint64_t frozen = atomic_load(&gate->frozen);
    if (frozen == 0) {
        return;
    }

    record_thaw(shm, ~atomic_load(&gate->slots)); /* Nodes that are frozen alone stay frozen. */

    for (uint32_t try = 0; frozen != 0; try++) { /* A failed exchange reads `frozen` again. */
        uint64_t real = set_clock(shm, frozen, clock.rate);
        bool is_late = raft_shm_boottime() - real > LATE_NS && try < TRIES_MAX;
        if (!is_late && atomic_compare_exchange_strong(&gate->frozen, &frozen, 0)) {
            break;
        }
    }

    if (atomic_load(&gate->asked) != asked) {
        (void)raft_shm_freeze(shm); /* another freeze was requested meanwhile */
    }
}

void raft_shm_forward(struct raft_shm *shm, raft_time now)
{
    ASSERT(shm->writable);
    uint64_t frozen = atomic_load(&shm->table->gate.frozen);
    while (frozen != 0 && now > frozen) {
        if (atomic_compare_exchange_weak(&shm->table->gate.frozen, &frozen, now)) {
            increment_epoch(shm);
            return;
        }
    }
}

/* It also works on a frozen cluster: raft_shm_thaw() keeps this rate and corrects the time. */
void raft_shm_set_rate(struct raft_shm *shm, uint64_t ppm)
{
    uint64_t rate = (ppm / PPM << RATE_SHIFT) + ((ppm % PPM << RATE_SHIFT) + PPM / 2) / PPM;
    ASSERT(shm->writable && rate != 0);
    struct raft_shm_clock former;
    raft_shm_clock_read(shm, &former);

    for (uint32_t try = 0; try < TRIES_MAX; try++) {
        uint64_t real = set_clock(shm, raft_shm_clock_at(&former, raft_shm_boottime()), rate);
        if (raft_shm_boottime() - real <= LATE_NS) {
            break;
        }
    }
}

uint64_t raft_shm_rate(const struct raft_shm *shm)
{
    struct raft_shm_clock clock;
    raft_shm_clock_read(shm, &clock);
    uint64_t fraction = clock.rate & UINT32_MAX;
    uint64_t half = UINT64_C(1) << (RATE_SHIFT - 1); /* rounds to the nearest */
    return (clock.rate >> RATE_SHIFT) * PPM + ((fraction * PPM + half) >> RATE_SHIFT);
}

/* -- nodes --------------------------------------------------------------------------------------*/

void raft_shm_freeze_slots(struct raft_shm *shm, uint64_t slots)
{
    ASSERT(shm->writable);
    uint64_t former = atomic_exchange(&shm->table->gate.slots, slots);
    uint64_t thawed = raft_shm_is_frozen(shm) ? 0 : former & ~slots;
    record_thaw(shm, thawed);
}

uint64_t raft_shm_frozen_slots(const struct raft_shm *shm)
{
    return atomic_load_explicit(&shm->table->gate.slots, memory_order_relaxed);
}

bool raft_shm_is_frozen(const struct raft_shm *shm)
{
    return atomic_load_explicit(&shm->table->gate.frozen, memory_order_acquire) != 0;
}

bool raft_shm_is_gated(const struct raft_shm *shm, uint32_t slot)
{
    return raft_shm_is_frozen(shm) || ((raft_shm_frozen_slots(shm) >> slot) & 1) != 0;
}

uint64_t raft_shm_gate_epoch(const struct raft_shm *shm)
{
    return atomic_load_explicit(&shm->table->gate.epoch, memory_order_acquire) + 1; /* never 0 */
}

bool raft_shm_is_parked(const struct raft_shm *shm, uint32_t slot,
                        const struct raft_shm_node *record)
{
    ASSERT(slot < RAFT_NODES_MAX);
    return raft_shm_is_gated(shm, slot) &&
           record->parked >
               atomic_load_explicit(&shm->table->gate.opened[slot], memory_order_acquire);
}

/* -- breakpoints --------------------------------------------------------------------------------*/

void raft_shm_breaks_write(struct raft_shm *shm, const struct raft_breaks *breaks)
{
    ASSERT(shm->writable);
    static thread_local struct raft_breaks former; /* too large for a stack */
    struct raft_shm_breaks_cell *cell = &shm->table->breaks;
    (void)raft_shm_pair_read(&cell->pair, cell->words[0], &former, sizeof former);

    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        if (breaks->list[i].id != former.list[i].id) { /* A new breakpoint has no hits. */
            atomic_store(&shm->table->gate.hits[i], 0);
        }
    }

    raft_shm_pair_write(&cell->pair, cell->words[0], breaks, sizeof *breaks, true);
}

bool raft_shm_breaks_read(const struct raft_shm *shm, uint64_t *epoch, struct raft_breaks *breaks)
{
    const struct raft_shm_breaks_cell *cell = &shm->table->breaks;
    if (raft_shm_pair_epoch(&cell->pair) == *epoch) {
        return false;
    }

    static thread_local struct raft_breaks copy;
    uint64_t version = raft_shm_pair_read(&cell->pair, cell->words[0], &copy, sizeof copy);
    if (version == 0 || version == *epoch) {
        return false; /* the caller keeps the last good list */
    }

    /* A damaged table may hold any text and count. */
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        struct raft_break *one = &copy.list[i];
        one->text[RAFT_BREAK_TEXT - 1] = '\0';
        if (one->terms_count > RAFT_BREAK_TERMS_MAX) {
            one->terms_count = 0;
        }
    }

    *breaks = copy;
    *epoch = version;
    return true;
}

uint64_t raft_shm_break_hit(struct raft_shm *shm, uint32_t position)
{
    ASSERT(shm->writable && position < RAFT_BREAKS_MAX);
    return atomic_fetch_add(&shm->table->gate.hits[position], 1);
}

uint64_t raft_shm_break_hits(const struct raft_shm *shm, uint32_t position)
{
    ASSERT(position < RAFT_BREAKS_MAX);
    return atomic_load_explicit(&shm->table->gate.hits[position], memory_order_relaxed);
}

void raft_shm_note_stop(struct raft_shm *shm, uint32_t slot, uint64_t now)
{
    ASSERT(shm->writable && slot < RAFT_NODES_MAX);
    atomic_store(&shm->table->gate.stopped[slot], now);
}

uint64_t raft_shm_stopped(const struct raft_shm *shm, uint32_t slot)
{
    ASSERT(slot < RAFT_NODES_MAX);
    return atomic_load(&shm->table->gate.stopped[slot]);
}
