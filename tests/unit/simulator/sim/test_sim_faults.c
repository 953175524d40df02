/* SPDX-License-Identifier: MIT
 *
 * A world has only the faults that were asked for, and each fault really happens.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/hash.h"
#include "sim/inject.h"
#include "sim/internal.h"
#include "sim/swarm.h"

#define BIT(fault) (UINT64_C(1) << RAFT_SIM_FAULT_##fault)

enum { SECOND = 1000 * 1000 };

/* Returns the faults that the settings of a world cause. */
static uint64_t find_active(const struct raft_sim_swarm *swarm)
{
    const struct raft_sim_options *options = &swarm->options;
    uint64_t active = (options->loss_permille > 0 ? BIT(LOSS) : 0) |
                      (options->duplicate_permille > 0 ? BIT(DUPLICATE) : 0) |
                      (options->far_permille > 0 ? BIT(TAIL) : 0) |
                      (options->corrupt_permille > 0 ? BIT(CORRUPT) : 0) |
                      (options->stale_permille > 0 ? BIT(STALE) : 0) |
                      (options->mtu_permille > 0 ? BIT(MTU) : 0) |
                      (options->delay_min < options->delay_max ? BIT(REORDER) : 0) |
                      (swarm->workload.short_leaders_permille > 0 ? BIT(LEADERS) : 0) |
                      (swarm->workload.unruly_permille > 0 ? BIT(CLIENT) : 0);
    for (uint32_t fault = 0; fault < RAFT_SIM_FAULT_COUNT; fault++) {
        bool has_period = raft_sim_fault_has_period((enum raft_sim_fault)fault);
        active |= (uint64_t)(has_period && swarm->workload.periods[fault] > 0) << fault;
    }
    return active;
}

static void draw(struct raft_sim_swarm *swarm, uint64_t seed, uint64_t faults, bool churn)
{
    struct raft_sim_choices *choices = raft_sim_choices_seed(seed);
    raft_sim_swarm_draw(swarm, choices, 3, faults, churn);
    raft_sim_choices_destroy(&choices);
}

static void one_allowed_fault_is_the_only_one(void **state)
{
    struct raft_sim_swarm swarm;
    (void)state;
    for (uint32_t fault = 0; fault < RAFT_SIM_FAULT_COUNT; fault++) {
        uint64_t bit = UINT64_C(1) << fault;
        uint64_t active = 0;
        for (uint64_t seed = 1; seed <= 40; seed++) {
            draw(&swarm, seed, bit, false);
            assert_int_equal(swarm.faults & ~bit, 0);
            active |= find_active(&swarm);
        }
        active &= bit == BIT(LEADERS) ? ~BIT(REORDER) : UINT64_MAX; /* as in figure 8 */
        assert_int_equal(active, bit & ~(BIT(START) | BIT(SPLIT)));
    }
}

static void a_world_keeps_the_contracts_of_its_settings(void **state)
{
    struct raft_sim_swarm swarm;
    unsigned connected = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 400; seed++) {
        draw(&swarm, seed, UINT64_MAX, seed % 2 == 0);
        bool changes = (swarm.faults & BIT(MEMBER)) != 0;
        uint64_t active = find_active(&swarm);
        assert_true(changes || (seed % 2 == 1 && (active & BIT(SPLIT)) == 0));
        assert_int_equal(swarm.options.nodes > 3, changes);
        assert_true(!swarm.options.lease_reads ||
                    (swarm.options.check_quorum && (active & BIT(FREEZE)) == 0));
        assert_true(!swarm.workload.is_connected || (active & ~swarm.faults) == 0);
        assert_true(!swarm.workload.is_connected ||
                    (active & (BIT(LOSS) | BIT(PARTITION) | BIT(CRASH) | BIT(PAUSE))) == 0);
        connected += swarm.workload.is_connected;
    }
    assert_true(connected > 0);
}

struct wanted {
    const char *text;
    bool is_seen;
};

static void look_for(void *context, const char *line)
{
    struct wanted *wanted = context;
    wanted->is_seen |= strstr(line, wanted->text) != nullptr;
}

static struct raft_sim *start(uint64_t seed, enum raft_sim_founding founding, struct wanted *wanted)
{
    struct raft_sim_options options;
    raft_sim_options_init(&options, 3, seed);
    options.founding = founding;
    options.topics = RAFT_SIM_WORLD;
    options.line = look_for;
    options.line_context = wanted;
    struct raft_sim *sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= 3; id++) {
        raft_sim_start(sim, id);
    }
    return sim;
}

static void each_fault_happens_and_the_cluster_recovers(void **state)
{
    static const struct {
        uint64_t faults;
        enum raft_sim_founding founding;
        const char *text;
    } rows[] = {
        {BIT(COPY), RAFT_SIM_FOUNDING_GIVEN, "gets an older copy"},
        {BIT(COPY), RAFT_SIM_FOUNDING_MAJORITY, "gets an exact copy"},
        {BIT(WIPE), RAFT_SIM_FOUNDING_MAJORITY, "loses its store"},
        {BIT(WIPE) | BIT(PARTITION), RAFT_SIM_FOUNDING_ALL, "loses its store"},
        {BIT(PARTITION), RAFT_SIM_FOUNDING_NONE, "links are cut"},
        {BIT(CLOG), RAFT_SIM_FOUNDING_NONE, "has clogged links"},
        {BIT(TAIL), RAFT_SIM_FOUNDING_NONE, "has slow links"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct wanted wanted = {rows[i].text, false};
        for (uint64_t seed = 1; seed <= 20 && (seed <= 2 || !wanted.is_seen); seed++) {
            struct raft_sim *sim = start(seed, rows[i].founding, &wanted);
            struct raft_sim_workload workload = {.clients = 1, .client_timeout = SECOND / 5};
            for (uint32_t fault = 0; fault < RAFT_SIM_FAULT_COUNT; fault++) {
                workload.periods[fault] = (rows[i].faults >> fault & 1) != 0 ? SECOND / 4 : 0;
            }
            raft_sim_start_workload(sim, &workload);
            raft_sim_run(sim, 3 * SECOND);
            uint64_t with_disk = 7 & ~raft_sim_gone(sim);
            raft_sim_heal(sim, with_disk);
            raft_sim_run(sim, 5 * SECOND);
            raft_sim_clients_rest(sim, true);
            raft_sim_run(sim, 6 * SECOND);
            raft_sim_demand(sim, with_disk);
            if (raft_sim_failure(sim) != nullptr) {
                fail_msg("row %zu, seed %u: %s", i, (unsigned)seed, raft_sim_failure(sim));
            }
            raft_sim_destroy(&sim);
        }
        assert_true(wanted.is_seen);
    }
}

/* Takes the first seed in which the fault moves no other folders. */
static void an_older_copy_has_the_older_log_and_no_vote(void **state)
{
    struct wanted wanted = {"exact copy", true};
    struct raft_sim *sim = nullptr;
    raft_id id = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 40 && wanted.is_seen; seed++) {
        wanted.is_seen = false;
        raft_sim_destroy(&sim);
        sim = start(seed, RAFT_SIM_FOUNDING_GIVEN, &wanted);
        raft_sim_run(sim, SECOND / 2);
        raft_id leader = raft_sim_leader(sim);
        id = leader % 3 + 1;
        raft_sim_inject_copy(sim, id);
        raft_sim_propose(sim, leader, "a");
        raft_sim_run(sim, SECOND);
        assert_true(wanted.is_seen || raft_sim_entry(sim, id, 2) != nullptr);
        raft_sim_inject_copy(sim, id);
    }
    const struct raft_audit_disk *facts = &raft_sim_process(sim, id)->facts->disk;
    assert_null(raft_sim_node(sim, id));
    assert_non_null(raft_sim_entry(sim, id, 1));
    assert_null(raft_sim_entry(sim, id, 2));
    assert_int_equal(facts->chain.count, 1);
    assert_int_equal(facts->term, raft_sim_entry(sim, id, 1)->term);
    assert_int_equal(raft_sim_unregistered(sim), 1U << (id - 1));
    assert_true(raft_sim_is_copy(sim, id));
    raft_sim_destroy(&sim);
}

static void events_come_in_the_order_of_time_and_then_of_scheduling(void **state)
{
    struct raft_sim_queue queue = {.count = 0};
    struct raft_sim_event event;
    struct raft_sim_event before = {.at = 0};
    (void)state;
    for (uint32_t i = 1; i <= 600; i++) {
        raft_sim_queue_push(&queue, &(struct raft_sim_event){.at = 1 + i * 7 % 50, .number = i});
    }
    assert_false(raft_sim_queue_pop(&queue, 0, &event));
    raft_sim_queue_take(&queue, 1, &event);
    assert_int_equal(event.number, 100);
    assert_null(raft_sim_queue_at(&queue, 599));
    for (uint32_t i = 1; i < 600; i++, before = event) {
        assert_true(raft_sim_queue_pop(&queue, raft_sim_queue_next(&queue), &event));
        assert_true(event.at > before.at ||
                    (event.at == before.at && event.number > before.number));
    }
    assert_false(raft_sim_queue_pop(&queue, UINT64_MAX, &event));
    raft_sim_queue_finish(&queue);
}

static void the_next_event_is_described(void **state)
{
    static const struct {
        struct raft_sim_event event;
        const char *text;
    } rows[] = {
        {{.kind = RAFT_SIM_EVENT_DISK, .number = 2, .epoch = 1}, "n2: its disk has finished"},
        {{.kind = RAFT_SIM_EVENT_CLIENT, .number = 4, .epoch = 7}, "client 4 acts"},
        {{.kind = RAFT_SIM_EVENT_FAULT, .number = RAFT_SIM_FAULT_CRASH}, "fault: crash"},
        {{.kind = RAFT_SIM_EVENT_FAULT_END, .number = 3, .ended_fault = RAFT_SIM_FAULT_PAUSE},
         "n3: end of fault pause"},
        {{.kind = RAFT_SIM_EVENT_FAULT_END, .number = 3, .ended_fault = RAFT_SIM_FAULT_LEADERS},
         "n3: fault leaders"},
        {{.kind = RAFT_SIM_EVENT_REFUSAL, .number = 3, .peer = 1},
         "n3: the port of n1 has refused a packet"},
        {{.kind = RAFT_SIM_EVENT_DISCONNECT, .number = 3, .peer = 1},
         "n3: its connection to n1 ends"},
    };
    struct raft_sim_options options;
    struct raft_sim_event event;
    char text[80];
    (void)state;
    raft_sim_options_init(&options, 3, 1);
    struct raft_sim *sim = raft_sim_create(&options);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        event = rows[i].event;
        event.at = 1;
        raft_sim_queue_push(&sim->queue, &event);
        raft_sim_due_text(sim, text, sizeof text);
        assert_string_equal(text, rows[i].text);
        assert_true(raft_sim_queue_pop(&sim->queue, 1, &event));
    }
    raft_sim_due_text(sim, text, sizeof text);
    assert_string_equal(text, "nothing");
    raft_sim_start(sim, 2);
    raft_sim_run(sim, options.election_timeout / 2);
    raft_sim_due_text(sim, text, sizeof text);
    assert_string_equal(text, "n2: its timer fires");
    raft_sim_destroy(&sim);
}

/* Old choice logs and printed seeds mean these worlds. If one changes on purpose, raise
 * RAFT_SIM_CHOICES_VERSION and write the new hash here. */
static void a_seed_gives_the_same_world_as_ever(void **state)
{
    struct raft_sim_swarm swarm;
    const struct raft_sim_options *o = &swarm.options;
    const struct raft_sim_workload *w = &swarm.workload;
    uint64_t hash = RAFT_HASH_SEED;
    char text[400];
    (void)state;
    for (uint64_t seed = 1; seed <= 400; seed++) {
        draw(&swarm, seed, UINT64_MAX, seed % 4 == 0);
        const uint64_t numbers[] = {o->nodes,
                                    o->voters,
                                    o->heartbeat_interval,
                                    o->fresh,
                                    o->start,
                                    o->clock_drift_permille,
                                    o->loss_permille,
                                    o->duplicate_permille,
                                    o->far_permille,
                                    o->corrupt_permille,
                                    o->stale_permille,
                                    o->mtu_permille,
                                    o->mtu_bytes,
                                    o->disk_min,
                                    o->tail_bytes_max,
                                    o->sessions_max,
                                    o->snapshot_every,
                                    o->snapshot_trailing,
                                    o->compares,
                                    swarm.limits.batch_max,
                                    swarm.limits.trail_runs_max,
                                    swarm.limits.persists_max,
                                    swarm.limits.proposals_max,
                                    swarm.limits.inflight_max,
                                    w->client_timeout,
                                    w->client_pause,
                                    w->unruly_permille,
                                    w->roaming_permille,
                                    w->reads_permille,
                                    w->bursts_permille,
                                    w->aim_permille,
                                    w->short_leaders_permille,
                                    w->splits_permille,
                                    w->is_connected};
        raft_sim_swarm_text(&swarm, text, sizeof text);
        hash = raft_hash_words(hash, text, strlen(text));
        hash = raft_hash_words(hash, numbers, sizeof numbers);
        hash = raft_hash_words(hash, w->periods, sizeof w->periods);
    }
    assert_int_equal(hash, UINT64_C(0x7c222c770fe9fe9a));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_allowed_fault_is_the_only_one),
        cmocka_unit_test(a_world_keeps_the_contracts_of_its_settings),
        cmocka_unit_test(each_fault_happens_and_the_cluster_recovers),
        cmocka_unit_test(an_older_copy_has_the_older_log_and_no_vote),
        cmocka_unit_test(events_come_in_the_order_of_time_and_then_of_scheduling),
        cmocka_unit_test(the_next_event_is_described),
        cmocka_unit_test(a_seed_gives_the_same_world_as_ever),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
