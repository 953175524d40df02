/* SPDX-License-Identifier: MIT
 *
 * Worlds whose apps keep their state on disk. Each node syncs it after another number of commands,
 * so that a crash leaves it older or newer than the stored snapshot and the commit index in the
 * log. The nodes crash at any effect, take snapshots often and get some from the leader, and
 * clients repeat their commands. All checkers run: state, sessions and results are the same on all
 * nodes after each entry, and no command runs twice.
 *
 *   SEED=17 test_sim_kept            replays one world and prints its trace
 *   SEEDS=500 FIRST=1 test_sim_kept  runs that many
 */
#include "unit/kept_app.h"

#include "base/random.h"
#include "sim/internal.h"
#include "unit/simulator/seeds_fixture.h"

enum { SEEDS_DEFAULT = 1, SECOND = 1000 * 1000, NODES = 3, CRASHES = 60 };

struct world {
    struct kept_disk disks[NODES];
};

static struct raft_app *open_app(void *context, raft_id id)
{
    return kept_open(&((struct world *)context)->disks[id - 1]);
}

static void choose_options(struct raft_random *random, uint64_t seed,
                           struct raft_sim_options *options)
{
    raft_sim_options_init(options, NODES, seed);
    options->snapshot_every = 10 + (uint32_t)raft_random_below(random, 40);
    options->snapshot_trailing = 1 + (uint32_t)raft_random_below(random, 10);
    options->sessions_max = 3; /* fewer than clients, so that some are forgotten */
    options->delay_max = 200 + raft_random_below(random, 8 * 1000);
    options->loss_permille = (uint32_t)raft_random_below(random, 100);
    options->duplicate_permille = (uint32_t)raft_random_below(random, 200);
    options->disk_min = 50;
    options->disk_max = 100 + raft_random_below(random, 20 * 1000);
    options->app = open_app;
    options->compares = true;
}

/* One node after the other crashes, at an effect that no one chose, and comes back soon or late. */
static void crash_often(struct raft_sim *sim, struct raft_random *random)
{
    for (int i = 0; i < CRASHES && raft_sim_failure(sim) == nullptr; i++) {
        raft_id id = 1 + (raft_id)raft_random_below(random, NODES);
        raft_sim_crash_in(sim, id, 1 + (uint32_t)raft_random_below(random, 50));
        raft_sim_run(sim, raft_sim_now(sim) + SECOND / 10);
        raft_sim_crash(sim, id, (uint32_t)raft_random_below(random, 3));
        raft_sim_run(sim, raft_sim_now(sim) + raft_random_below(random, SECOND));
        raft_sim_start(sim, id);
        raft_sim_run(sim, raft_sim_now(sim) + raft_random_below(random, SECOND / 2));
    }
}

static bool run_world(uint64_t seed, bool tell, struct kept_disk *sum,
                      struct raft_sim_counts *counts)
{
    struct raft_random random;
    struct raft_sim_options options;
    struct raft_sim_workload workload = {.clients = 5, .client_timeout = 100 * 1000};
    struct world world = {.disks = {{.every = 1}, {.every = 7}, {.every = 60}}};
    raft_random_seed(&random, seed ^ 0xd15cULL);
    choose_options(&random, seed, &options);
    options.app_context = &world;
    begin_seed(seed, tell, &options);
    struct raft_sim *sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= NODES; id++) {
        raft_sim_start(sim, id);
    }
    raft_sim_start_workload(sim, &workload);
    crash_often(sim, &random);
    bool good = judge_seed(raft_sim_failure(sim));
    raft_sim_counts(sim, counts);
    raft_sim_destroy(&sim);
    for (int i = 0; i < NODES; i++) {
        sum->applies += world.disks[i].applies;
        sum->restores += world.disks[i].restores;
        sum->recalls += world.disks[i].recalls;
        kept_erase(&world.disks[i]);
    }
    return good;
}

static void a_state_on_disk_goes_on_after_any_crash(void **state)
{
    (void)state;
    struct raft_sim_counts counts;
    struct kept_disk sum = {.applies = 0};
    struct seeds seeds = choose_seeds(SEEDS_DEFAULT);
    uint64_t failed = 0;
    uint64_t installs = 0;
    uint64_t answered = 0;
    for (uint64_t seed = seeds.first; seed < seeds.first + seeds.count; seed++) {
        failed += !run_world(seed, seeds.one, &sum, &counts);
        installs += counts.installs;
        answered += counts.answered;
    }
    printf("%llu worlds: %llu operations answered, %u applied, %u results recalled, %u snapshots "
           "restored, %llu of them from a leader\n",
           (unsigned long long)seeds.count, (unsigned long long)answered, sum.applies, sum.recalls,
           sum.restores, (unsigned long long)installs);
    assert_int_equal(failed, 0);
    if (!seeds.one) { /* Else the test would prove nothing. */
        assert_true(sum.recalls > 10 * seeds.count);
        assert_true(installs >= seeds.count);
        assert_true(sum.restores > installs);
    }
}

/* A follower's disk loses all entries after its snapshot. It is away for a short or a long time, so
 * that it gets entries, or a snapshot that is older or newer than its state. */
static void lose_entries(struct raft_sim *sim, struct raft_random *random, struct world *world,
                         unsigned *ahead)
{
    raft_id id = (raft_sim_leader(sim) + (raft_id)raft_random_below(random, 2)) % NODES + 1;
    raft_sim_crash(sim, id, 0);
    raft_index snapshot = raft_sim_process(sim, id)->disk.snapshot;
    if (world->disks[id - 1].applied > snapshot) {
        raft_sim_lose_entries(sim, id, snapshot + 1);
        ++*ahead;
    }
    raft_sim_run(sim, raft_sim_now(sim) + raft_random_below(random, 2) * SECOND / 2);
    raft_sim_start(sim, id);
    if (raft_random_below(random, 2) == 0) { /* during the repair */
        raft_sim_run(sim, raft_sim_now(sim) + raft_random_below(random, SECOND / 10));
        raft_sim_crash(sim, id, 0);
        raft_sim_start(sim, id);
    }
    do {
        raft_sim_run(sim, raft_sim_now(sim) + SECOND / 2);
    } while (raft_sim_failure(sim) == nullptr && raft_sim_repairing(sim) != 0);
}

/* The app asserts that no command runs twice, and that it has each result that the node wants. The
 * nodes compare their digests. Two checkers are off: they take the index of the app for that of the
 * node. */
static void a_state_that_is_ahead_of_a_damaged_log_is_kept(void **state)
{
    struct seeds seeds = choose_seeds(SEEDS_DEFAULT);
    unsigned ahead = 0;
    char why[64];
    (void)state;
    for (uint64_t seed = seeds.first; seed < seeds.first + seeds.count; seed++) {
        struct raft_random random;
        struct raft_sim_options options;
        struct raft_sim_workload workload = {.clients = 5, .client_timeout = 100 * 1000};
        struct world world = {.disks = {{.every = 1}, {.every = 1}, {.every = 7}}};
        raft_random_seed(&random, seed);
        choose_options(&random, seed, &options);
        options.app_context = &world;
        assert_true(
            raft_check_parse("state-machine-safety,monotone", &options.without, why, sizeof why));
        begin_seed(seed, seeds.one, &options);
        struct raft_sim *sim = raft_sim_create(&options);
        for (raft_id id = 1; id <= NODES; id++) {
            raft_sim_start(sim, id);
        }
        raft_sim_start_workload(sim, &workload);
        raft_sim_run(sim, SECOND);
        for (int i = 0; i < CRASHES / 2 && raft_sim_failure(sim) == nullptr; i++) {
            lose_entries(sim, &random, &world, &ahead);
        }
        assert_true(judge_seed(raft_sim_failure(sim)));
        raft_sim_destroy(&sim);
        for (int i = 0; i < NODES; i++) {
            kept_erase(&world.disks[i]);
        }
    }
    assert_true(ahead > 10 * seeds.count);
}

static uint64_t give_no_digest(const struct raft_app *app)
{
    (void)app;
    return 0;
}

static struct raft_app *open_without_digest_on_n1(void *context, raft_id id)
{
    static struct raft_app_ops ops;
    struct raft_app *app = open_app(context, id);
    if (id == 1) {
        ops = *app->ops;
        ops.digest = give_no_digest;
        app->ops = &ops;
    }
    return app;
}

static void an_app_without_a_digest_is_not_compared(void **state)
{
    struct raft_sim_options options;
    struct world world = {.disks = {{.every = 1}, {.every = 1}, {.every = 1}}};
    (void)state;
    raft_sim_options_init(&options, NODES, 1);
    options.app = open_without_digest_on_n1;
    options.app_context = &world;
    struct raft_sim *sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= NODES; id++) {
        raft_sim_start(sim, id);
    }
    raft_sim_start_workload(sim,
                            &(struct raft_sim_workload){.clients = 1, .client_timeout = SECOND});
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    raft_sim_clients_rest(sim, true);
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    assert_null(raft_sim_failure(sim));
    assert_true(raft_sim_is_converged(sim));
    raft_sim_destroy(&sim);
    for (int i = 0; i < NODES; i++) {
        kept_erase(&world.disks[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_state_on_disk_goes_on_after_any_crash),
        cmocka_unit_test(a_state_that_is_ahead_of_a_damaged_log_is_kept),
        cmocka_unit_test(an_app_without_a_digest_is_not_compared),
    };
    (void)raft_assert_set_hook(fail_assert);
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
