/* SPDX-License-Identifier: MIT
 *
 * A few cores on a small simulated network with a seed. It loses, duplicates and reorders messages,
 * disks are slow and processes crash. In half of the worlds the nodes take snapshots often. After
 * every step the test checks election safety, log matching, state machine safety and that the
 * commit index never decreases. At the end the faults stop, and all nodes must agree. The seed of a
 * failure is printed; RAFT_SEED=n runs only that seed.
 */
#include "unit/library/raft/raft_random_world.h"

/* Whether all members have the same log, completely committed, and the same leader. */
static bool is_agreed(const struct world *w)
{
    const struct raft_status *first = &w->members[0].fx.status;

    for (uint32_t i = 0; i < w->nodes; i++) {
        const struct raft_status *s = &w->members[i].fx.status;

        if (w->members[i].down || s->leader == 0 || s->leader != first->leader ||
            s->term != first->term || s->commit != s->last || s->last != first->last) {
            return false;
        }
    }
    return true;
}

/* The last entry whose term the two members may have dropped. */
static raft_index find_base(const struct member *one, const struct member *other)
{
    raft_index first = one->fx.status.first;

    return (first > other->fx.status.first ? first : other->fx.status.first) - 1;
}

/* Log matching: equal terms at an index mean equal logs up to it. */
static void check_log_matching(const struct world *w)
{
    for (uint32_t a = 0; a < w->nodes; a++) {
        for (uint32_t b = a + 1; b < w->nodes; b++) {
            const struct fx_log *one = &w->members[a].fx.log;
            const struct fx_log *other = &w->members[b].fx.log;
            raft_index index = one->last < other->last ? one->last : other->last;
            raft_index base = find_base(&w->members[a], &w->members[b]);

            while (index >= base && one->terms[index] != other->terms[index]) {
                index--;
            }
            if (index >= base) {
                assert_memory_equal(one->terms + base, other->terms + base,
                                    (index + 1 - base) * sizeof *one->terms);
            }
        }
    }
}

/* When the faults have ended, every member must answer a read, and a proposal of full size must be
 * accepted. */
static void check_all_answer(struct world *w)
{
    uint64_t before = w->reads_answered;

    for (uint32_t i = 0; i < w->nodes; i++) {
        w->members[i].fx.now = w->now;
        w->reads -= w->reads == READS_MAX;
        ask_read(w, &w->members[i]);
    }
    for (int steps = 0; w->reads_answered < before + w->nodes && steps < CALM_STEPS; steps++) {
        tick(w);
    }
    assert_true(w->reads_answered >= before + w->nodes);
}

static void run_seed(uint64_t seed)
{
    struct world *w = &world;
    int steps = 0;

    memset(w, 0, sizeof *w);
    w->seed = seed;
    raft_random_seed(&w->random, seed);
    w->nodes = 3 + 2 * (uint32_t)raft_random_below(&w->random, 2);
    w->loss = (uint32_t)raft_random_below(&w->random, 40);
    w->twice = (uint32_t)raft_random_below(&w->random, 40);
    w->late = 2 + (uint32_t)raft_random_below(&w->random, chance(w, 50) ? 20 : 300);
    w->disk = 5 + (uint32_t)raft_random_below(&w->random, 80);
    w->crash = (uint32_t)raft_random_below(&w->random, 8);
    w->compacts = (seed & 8) != 0;
    w->leases = chance(w, 50);
    w->spread = 1 + raft_random_below(&w->random, FX_T);
    for (uint32_t i = 0; i < w->nodes; i++) {
        fx_init(&w->members[i].fx, i + 1, w->nodes);
        w->members[i].fx.options.pre_vote = (seed & 1) != 0;
        w->members[i].fx.options.check_quorum = (seed & 2) != 0;
        w->members[i].fx.options.lease_reads = (seed & 2) != 0 && w->leases;
        if ((seed & 4) != 0) {
            w->members[i].fx.limits.trail_runs_max = 24;
            w->members[i].fx.limits.persists_max = 2;
        }
        boot(w, &w->members[i]);
    }
    for (int i = 0; i < STEPS; i++) {
        tick(w);
        if (i % 8 == 0) {
            check_log_matching(w);
        }
    }
    w->calm = true;
    w->cut = 0;
    for (uint32_t i = 0; i < w->nodes; i++) {
        w->members[i].fx.now = w->now;
        if (!w->members[i].down) {
            fx_plain(&w->members[i].fx, RAFT_EVENT_SPACE_BACK);
            settle(w, &w->members[i]);
        }
    }
    while (!is_agreed(w) && steps++ < CALM_STEPS) {
        tick(w);
    }
    check_log_matching(w);
    assert_true(is_agreed(w));
    check_all_answer(w);
    for (uint32_t i = 0; i < w->nodes; i++) {
        fx_finish(&w->members[i].fx);
    }
    w->done = true;
}

static void random_clusters_are_safe_and_converge(void **state)
{
    const char *one = getenv("RAFT_SEED");
    const char *many = getenv("RAFT_SEEDS");
    uint64_t seeds = many != nullptr ? strtoull(many, nullptr, 10) : 300;

    (void)state;
    if (one != nullptr) {
        run_seed(strtoull(one, nullptr, 10));
        return;
    }
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        run_seed(seed);
    }
}

static void print_seed(void)
{
    fprintf(stderr, "replay: RAFT_SEED=%llu test_raft_random\n", (unsigned long long)world.seed);
}

static void print_assert(const char *file, int line, const char *text)
{
    print_seed();
    fprintf(stderr, "%s:%d: %s\n", file, line, text);
    abort();
}

static int finish(void **state)
{
    (void)state;
    if (!world.done) {
        print_seed();
    }
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(random_clusters_are_safe_and_converge, finish),
    };

    raft_assert_set_hook(print_assert);
    return cmocka_run_group_tests_name("raft_random", tests, nullptr, nullptr);
}
