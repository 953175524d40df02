/* SPDX-License-Identifier: MIT
 *
 * A world with an app that is not deterministic: on one node a command has another effect. The
 * leader must find it, and name this node, whether it leads or follows. Packets get lost meanwhile.
 *
 *   SEED=17 test_sim_differs            replays one world and prints its trace
 *   SEEDS=500 FIRST=1 test_sim_differs  runs that many
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "app/kv.h"
#include "base/random.h"
#include "check/audit.h"
#include "node/kind.h"
#include "unit/simulator/seeds_fixture.h"

enum { SEEDS_DEFAULT = 6, SECOND = 1000 * 1000, NODES = 3 };

/* Counts the bytes of all commands. One node counts one more, once. */
struct counter {
    struct raft_app app;
    uint64_t sum;
    raft_index wrong; /* the entry where it does so */
};

static size_t apply(struct raft_app *app, raft_index index, struct raft_span command, void *result)
{
    struct counter *counter = (struct counter *)app;
    (void)result;
    counter->sum += command.bytes + (index == counter->wrong ? 1 : 0);
    return 0;
}

static size_t query(const struct raft_app *app, struct raft_span command, void *result)
{
    (void)app;
    (void)command;
    (void)result;
    return 0;
}

static uint64_t digest(const struct raft_app *app)
{
    return 1 + ((const struct counter *)app)->sum;
}

static bool take_snapshot(const struct raft_app *app, uint64_t *cursor, size_t bytes_max,
                          struct raft_app_sink *sink)
{
    (void)cursor;
    (void)bytes_max;
    raft_app_put_number(sink, ((const struct counter *)app)->sum, 8);
    return false;
}

static bool restore(struct raft_app *app, struct raft_span image)
{
    memcpy(&((struct counter *)app)->sum, image.data, 8);
    return true;
}

static void destroy(struct raft_app *app)
{
    free(app);
}

static const struct raft_app_ops ops = {.version = RAFT_APP_VERSION,
                                        .apply = apply,
                                        .query = query,
                                        .digest = digest,
                                        .snapshot = take_snapshot,
                                        .restore = restore,
                                        .destroy = destroy};

struct plan {
    raft_id node;
    raft_index wrong;
};

static struct raft_app *create_app(void *context, raft_id id)
{
    const struct plan *plan = context;
    struct counter *counter = calloc(1, sizeof *counter);
    assert_non_null(counter);
    counter->app.ops = &ops;
    counter->wrong = id == plan->node ? plan->wrong : 0;
    return &counter->app;
}

static bool run_world(uint64_t seed, bool tell, bool *leads)
{
    char expected[24];
    struct raft_random random;
    struct raft_sim_options options;
    raft_random_seed(&random, seed ^ 0xd1ffULL);
    struct plan plan = {.node = 1 + (raft_id)raft_random_below(&random, NODES),
                        .wrong = 5 + raft_random_below(&random, 200)};
    raft_sim_options_init(&options, NODES, seed);
    options.loss_permille = (uint32_t)raft_random_below(&random, 200);
    options.compares = true;
    options.app = create_app;
    options.app_context = &plan;
    assert_true(
        raft_check_parse("state-machine-safety", &options.without, expected, sizeof expected));
    begin_seed(seed, tell, &options);
    struct raft_sim *sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= NODES; id++) {
        raft_sim_start(sim, id);
    }
    while (raft_sim_failure(sim) == nullptr && raft_sim_now(sim) < 60 * (raft_time)SECOND) {
        if (raft_sim_leader(sim) != 0) {
            *leads = raft_sim_leader(sim) == plan.node;
            raft_sim_propose(sim, raft_sim_leader(sim), "v");
        }
        raft_sim_run(sim, raft_sim_now(sim) + 5000);
    }
    const char *failure = raft_sim_failure(sim);
    (void)snprintf(expected, sizeof expected, "n%u's state differs", plan.node);
    bool good = failure != nullptr && strstr(failure, expected) != nullptr;
    const char *reason = failure != nullptr ? failure : "no node has found it";
    (void)judge_seed(good ? nullptr : reason);
    raft_sim_destroy(&sim);
    return good;
}

static void the_node_that_differs_is_named(void **state)
{
    (void)state;
    struct seeds seeds = choose_seeds(SEEDS_DEFAULT);
    uint64_t failed = 0;
    uint64_t led = 0;
    for (uint64_t seed = seeds.first; seed < seeds.first + seeds.count; seed++) {
        bool leads = false;
        failed += !run_world(seed, seeds.one, &leads);
        led += leads;
    }
    assert_int_equal(failed, 0);
    assert_true(seeds.one || (led > 0 && led < seeds.count));
}

/* -- what follows from it -----------------------------------------------------------------------*/

static void run_for(struct raft_sim *sim, raft_time time)
{
    raft_sim_run(sim, raft_sim_now(sim) + time);
    assert_null(raft_sim_failure(sim));
}

static void note_status(void *context, enum raft_reply_status status, raft_index index,
                        struct raft_span result)
{
    (void)index, (void)result;
    *(enum raft_reply_status *)context = status;
}

static enum raft_reply_status read_from(struct raft_sim *sim, raft_id id)
{
    enum raft_reply_status status = RAFT_REPLY_UNKNOWN;
    raft_node_query(raft_sim_node(sim, id), (struct raft_span){"?", 1}, note_status, &status);
    run_for(sim, SECOND);
    return status;
}

static struct raft_node_status status_of(struct raft_sim *sim, raft_id id)
{
    struct raft_node_status status;
    raft_node_status(raft_sim_node(sim, id), &status);
    return status;
}

/* `first` leads when the state of n1 begins to differ. The world goes on after the report. */
static struct raft_sim *make_odd_world(raft_id first)
{
    static struct plan plan = {.node = 1, .wrong = 5};
    struct raft_sim_options options;
    raft_sim_options_init(&options, NODES, 1);
    options.compares = true;
    options.forged = true;
    options.app = create_app;
    options.app_context = &plan;
    struct raft_sim *sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= NODES; id++) {
        raft_sim_start(sim, id);
    }
    run_for(sim, 5 * SECOND);
    (void)raft_sim_transfer(sim, raft_sim_leader(sim), first); /* It may lead already. */
    run_for(sim, SECOND);
    assert_int_equal(raft_sim_leader(sim), first);
    assert_int_equal(read_from(sim, 1), RAFT_REPLY_OK);
    for (int i = 0; i < 5; i++) {
        raft_sim_propose(sim, first, "v");
    }
    return sim;
}

static void a_follower_that_differs_neither_leads_nor_answers(void **state)
{
    struct raft_sim *sim = make_odd_world(2);
    (void)state;
    run_for(sim, 2 * SECOND);
    assert_int_equal(read_from(sim, 1), RAFT_REPLY_NOT_LEADER);
    assert_int_equal(read_from(sim, 3), RAFT_REPLY_OK);
    assert_int_equal(raft_sim_transfer(sim, 2, 1), RAFT_REFUSAL_DIFFERS);
    assert_int_equal(raft_sim_transfer(sim, 2, 0), RAFT_REFUSAL_NONE);
    run_for(sim, SECOND);
    assert_int_equal(raft_sim_leader(sim), 3); /* Of equal logs the first one is chosen: n1. */
    raft_sim_crash(sim, 3, 0);
    raft_sim_pause(sim, 2, false);
    run_for(sim, 5 * SECOND);
    assert_int_equal(status_of(sim, 1).core.role, RAFT_ROLE_FOLLOWER);
    raft_sim_resume(sim, 2);
    run_for(sim, 5 * SECOND);
    assert_int_equal(raft_sim_leader(sim), 2); /* with the vote of n1 */
    raft_sim_destroy(&sim);
}

static void a_leader_that_differs_hands_over(void **state)
{
    struct raft_sim *sim = make_odd_world(1);
    (void)state;
    run_for(sim, 2 * SECOND);
    assert_in_range(raft_sim_leader(sim), 2, 3);
    raft_sim_destroy(&sim);
}

static void after_an_edit_a_node_that_differs_works_as_before(void **state)
{
    struct raft_sim *sim = make_odd_world(1);
    (void)state;
    raft_node_ignore_differences(raft_sim_node(sim, 1));
    run_for(sim, 2 * SECOND);
    assert_int_equal(raft_sim_leader(sim), 1);
    assert_int_equal(read_from(sim, 1), RAFT_REPLY_OK);
    raft_sim_destroy(&sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_node_that_differs_is_named),
        cmocka_unit_test(a_follower_that_differs_neither_leads_nor_answers),
        cmocka_unit_test(a_leader_that_differs_hands_over),
        cmocka_unit_test(after_an_edit_a_node_that_differs_works_as_before),
    };
    (void)raft_assert_set_hook(fail_assert);
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
