/* SPDX-License-Identifier: MIT
 *
 * The frozen clock: freezes, thaws and changes of rate against threads that read the time, and the
 * numbers by which a node shows that it has parked.
 */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "shm/layout.h"

enum { READERS = 3, ROUNDS = 3000, PPM = 1000000, SLOT = 2 };

#define HOUR_NS UINT64_C(3600000000000)

/* Moves the start of the clock an hour back, as if the cluster had run or stood for so long. */
static void pass_an_hour(struct raft_shm *shm)
{
    struct raft_shm_clock clock;
    raft_shm_clock_read(shm, &clock);
    clock.base_real -= HOUR_NS;
    raft_shm_clock_write(shm, &clock);
}

static void a_frozen_clock_goes_on_where_it_stopped(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    assert_true(raft_shm_freeze(shm));
    assert_false(raft_shm_freeze(shm));
    assert_true(raft_shm_is_frozen(shm));
    raft_time stopped = raft_shm_now(shm);
    pass_an_hour(shm);
    assert_int_equal(raft_shm_now(shm), stopped);
    assert_int_equal(raft_shm_real_until(shm, stopped), 0);
    assert_int_equal(raft_shm_real_until(shm, stopped + 1), UINT64_MAX);
    uint64_t before = raft_shm_boottime();
    raft_shm_thaw(shm); /* One thaw ends both freezes. */
    assert_false(raft_shm_is_frozen(shm));
    raft_time now = raft_shm_now(shm);
    assert_in_range(now, stopped, stopped + (raft_shm_boottime() - before) / 1000 + 1);
    raft_shm_close(&shm);
}

static void a_timer_sets_a_frozen_clock_forward(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    raft_shm_forward(shm, raft_shm_now(shm) + HOUR_NS);
    assert_true(raft_shm_now(shm) < HOUR_NS); /* It runs. */
    (void)raft_shm_freeze(shm);
    raft_time stopped = raft_shm_now(shm);
    uint64_t epoch = raft_shm_gate_epoch(shm);
    raft_shm_forward(shm, stopped + 500);
    assert_int_equal(raft_shm_now(shm), stopped + 500);
    assert_int_not_equal(raft_shm_gate_epoch(shm), epoch);
    raft_shm_forward(shm, stopped + 400);
    assert_int_equal(raft_shm_now(shm), stopped + 500);
    raft_shm_thaw(shm);
    assert_true(raft_shm_now(shm) >= stopped + 500);
    raft_shm_close(&shm);
}

static void the_rate_is_kept_in_parts_per_million(void **state)
{
    (void)state;
    static const uint64_t rates[] = {1, 1000, 100000, 333333, PPM, 1500000, 5 * PPM, 66666666};
    struct raft_shm *shm = raft_shm_private(1);
    assert_int_equal(raft_shm_rate(shm), PPM);
    for (size_t i = 0; i < sizeof rates / sizeof rates[0]; i++) {
        raft_shm_set_rate(shm, rates[i]);
        assert_int_equal(raft_shm_rate(shm), rates[i]);
    }
    (void)raft_shm_freeze(shm);
    raft_time stopped = raft_shm_now(shm);
    raft_shm_set_rate(shm, 1000);
    assert_int_equal(raft_shm_now(shm), stopped);
    uint64_t before = raft_shm_boottime();
    raft_shm_thaw(shm);
    assert_int_equal(raft_shm_rate(shm), 1000);
    assert_in_range(raft_shm_now(shm), stopped, stopped + (raft_shm_boottime() - before) / PPM + 1);
    raft_shm_close(&shm);
}

/* -- threads ------------------------------------------------------------------------------------*/

struct race {
    struct raft_shm *shm;
    _Atomic bool is_over;
    uint64_t began;          /* CLOCK_BOOTTIME ns */
    _Atomic uint32_t backs;  /* a reader saw the time go back */
    _Atomic uint32_t aheads; /* cluster time passed faster than real time at the highest rate */
};

static void *read_time(void *context)
{
    struct race *race = context;
    raft_time start = 1000000; /* of a new clock */
    raft_time last = 0;
    while (!atomic_load(&race->is_over)) {
        raft_time now = raft_shm_now(race->shm);
        uint64_t passed = (raft_shm_boottime() - race->began) / 1000;
        atomic_fetch_add(&race->backs, now < last);
        atomic_fetch_add(&race->aheads, now - start > 2 * passed + 2);
        last = now;
    }
    return nullptr;
}

/* Freezes like a node that hits a breakpoint. */
static void *freeze_often(void *context)
{
    struct race *race = context;
    while (!atomic_load(&race->is_over)) {
        (void)raft_shm_freeze(race->shm);
    }
    return nullptr;
}

static void run_race(void *(*other)(void *))
{
    struct race race = {.began = raft_shm_boottime()};
    pthread_t threads[READERS + 1];
    uint32_t count = 0;
    race.shm = raft_shm_private(1);
    while (count < READERS) {
        assert_int_equal(pthread_create(&threads[count++], nullptr, read_time, &race), 0);
    }
    if (other != nullptr) {
        assert_int_equal(pthread_create(&threads[count++], nullptr, other, &race), 0);
    }
    for (uint32_t i = 0; i < ROUNDS; i++) {
        (void)raft_shm_freeze(race.shm);
        raft_shm_set_rate(race.shm, i % 2 == 0 ? 2 * PPM : PPM / 10);
        raft_shm_thaw(race.shm);
        raft_shm_set_rate(race.shm, i % 3 == 0 ? 2 * PPM : PPM / 10);
    }
    atomic_store(&race.is_over, true);
    while (count > 0) {
        assert_int_equal(pthread_join(threads[--count], nullptr), 0);
    }
    assert_int_equal(race.backs, 0);
    assert_int_equal(race.aheads, 0);
    raft_shm_thaw(race.shm); /* Ends the last freeze of the other thread. */
    assert_false(raft_shm_is_frozen(race.shm));
    raft_shm_close(&race.shm);
}

static void time_never_goes_back_or_jumps(void **state)
{
    (void)state;
    run_race(nullptr);
}

static void nodes_may_freeze_while_the_supervisor_thaws(void **state)
{
    (void)state;
    run_race(freeze_often);
}

/* -- parked nodes -------------------------------------------------------------------------------*/

static struct raft_shm_node park(const struct raft_shm *shm)
{
    struct raft_shm_node record;
    memset(&record, 0, sizeof record);
    record.parked = raft_shm_gate_epoch(shm);
    return record;
}

static void a_node_must_park_again_for_the_next_freeze(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    struct raft_shm_node running = park(shm);
    running.parked = 0;
    (void)raft_shm_freeze(shm);
    assert_false(raft_shm_is_parked(shm, SLOT, &running));
    struct raft_shm_node first = park(shm);
    assert_true(raft_shm_is_parked(shm, SLOT, &first));
    raft_shm_forward(shm, raft_shm_now(shm) + 1); /* Another node makes a step. */
    assert_true(raft_shm_is_parked(shm, SLOT, &first));
    raft_shm_thaw(shm);
    assert_false(raft_shm_is_parked(shm, SLOT, &first));
    (void)raft_shm_freeze(shm);
    assert_false(raft_shm_is_parked(shm, SLOT, &first));
    struct raft_shm_node second = park(shm);
    assert_true(raft_shm_is_parked(shm, SLOT, &second));
    raft_shm_close(&shm);
}

static void a_node_can_be_frozen_alone(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    raft_shm_freeze_slots(shm, UINT64_C(1) << SLOT);
    assert_int_equal(raft_shm_frozen_slots(shm), UINT64_C(1) << SLOT);
    assert_false(raft_shm_is_frozen(shm));
    assert_true(raft_shm_is_gated(shm, SLOT));
    assert_false(raft_shm_is_gated(shm, SLOT + 1));
    struct raft_shm_node parked = park(shm);
    assert_true(raft_shm_is_parked(shm, SLOT, &parked));
    (void)raft_shm_freeze(shm);
    assert_true(raft_shm_is_parked(shm, SLOT, &parked));
    raft_shm_thaw(shm); /* The node stays frozen. */
    assert_true(raft_shm_is_parked(shm, SLOT, &parked));
    raft_shm_freeze_slots(shm, 0);
    assert_false(raft_shm_is_gated(shm, SLOT));
    (void)raft_shm_freeze(shm);
    assert_false(raft_shm_is_parked(shm, SLOT, &parked));
    raft_shm_close(&shm);
}

static void the_bell_rings_when_a_node_parks(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    (void)raft_shm_freeze(shm);
    struct raft_shm_node record = park(shm);
    uint32_t bell = raft_shm_bell(shm);
    raft_shm_node_write(shm, SLOT, &record);
    assert_int_not_equal(raft_shm_bell(shm), bell);
    bell = raft_shm_bell(shm);
    raft_shm_node_write(shm, SLOT, &record);
    assert_int_equal(raft_shm_bell(shm), bell);
    record.held_in = 1;
    raft_shm_node_write(shm, SLOT, &record);
    assert_int_not_equal(raft_shm_bell(shm), bell);
    bell = raft_shm_bell(shm);
    record.parked = 0;
    raft_shm_node_write(shm, SLOT, &record);
    assert_int_not_equal(raft_shm_bell(shm), bell);
    raft_shm_close(&shm);
}

/* -- breakpoints --------------------------------------------------------------------------------*/

static void a_new_breakpoint_begins_without_hits(void **state)
{
    (void)state;
    static struct raft_breaks list;
    static struct raft_breaks read;
    struct raft_shm *shm = raft_shm_private(1);
    uint64_t epoch = 0;
    assert_false(raft_shm_breaks_read(shm, &epoch, &read));
    list.list[3].id = 7;
    raft_shm_breaks_write(shm, &list);
    assert_true(raft_shm_breaks_read(shm, &epoch, &read));
    assert_int_equal(read.list[3].id, 7);
    assert_false(raft_shm_breaks_read(shm, &epoch, &read));
    assert_int_equal(raft_shm_break_hit(shm, 3), 0);
    assert_int_equal(raft_shm_break_hit(shm, 3), 1);
    raft_shm_breaks_write(shm, &list); /* The same breakpoint keeps its hits. */
    assert_int_equal(raft_shm_break_hits(shm, 3), 2);
    list.list[3].id = 8;
    raft_shm_breaks_write(shm, &list);
    assert_int_equal(raft_shm_break_hits(shm, 3), 0);
    raft_shm_close(&shm);
}

static void a_node_stays_parked_while_the_cluster_is_frozen(void **state)
{
    (void)state;
    struct raft_shm *shm = raft_shm_private(1);
    raft_shm_freeze_slots(shm, UINT64_C(1) << SLOT);
    (void)raft_shm_freeze(shm);
    struct raft_shm_node parked = park(shm);
    raft_shm_freeze_slots(shm, 0);
    assert_true(raft_shm_is_parked(shm, SLOT, &parked));
    raft_shm_note_stop(shm, SLOT, 77);
    assert_true(raft_shm_stopped(shm, SLOT) == 77 && raft_shm_stopped(shm, 0) == 0);
    raft_shm_close(&shm);
}

static void a_damaged_breakpoint_is_limited(void **state)
{
    static struct raft_breaks list;
    struct raft_shm *shm = raft_shm_private(1);
    uint64_t epoch = 0;
    (void)state;
    list.list[0].terms_count = RAFT_BREAK_TERMS_MAX;
    list.list[1].terms_count = RAFT_BREAK_TERMS_MAX + 1;
    memset(list.list[1].text, 'x', RAFT_BREAK_TEXT);
    raft_shm_breaks_write(shm, &list);
    assert_true(raft_shm_breaks_read(shm, &epoch, &list));
    assert_true(list.list[0].terms_count == RAFT_BREAK_TERMS_MAX && list.list[1].terms_count == 0);
    assert_int_equal(strlen(list.list[1].text), RAFT_BREAK_TEXT - 1);
    raft_shm_close(&shm);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_frozen_clock_goes_on_where_it_stopped),
        cmocka_unit_test(a_timer_sets_a_frozen_clock_forward),
        cmocka_unit_test(the_rate_is_kept_in_parts_per_million),
        cmocka_unit_test(time_never_goes_back_or_jumps),
        cmocka_unit_test(nodes_may_freeze_while_the_supervisor_thaws),
        cmocka_unit_test(a_node_must_park_again_for_the_next_freeze),
        cmocka_unit_test(a_node_can_be_frozen_alone),
        cmocka_unit_test(the_bell_rings_when_a_node_parks),
        cmocka_unit_test(a_new_breakpoint_begins_without_hits),
        cmocka_unit_test(a_node_stays_parked_while_the_cluster_is_frozen),
        cmocka_unit_test(a_damaged_breakpoint_is_limited),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
