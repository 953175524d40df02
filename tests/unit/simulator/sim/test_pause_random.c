/* SPDX-License-Identifier: MIT
 *
 * Stops, steps and breakpoints at random moments of a cluster that works. Every checker runs, and
 * at the end all nodes must have equal logs.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/random.h"
#include "sim/pause.h"

enum { SECOND = 1000 * 1000, NODES = 5, SEEDS = 60, ACTS = 150 };

static const char *const points[] = {
    "before-send",  "after-send",  "before-process", "after-process", "before-persist",
    "before-apply", "after-apply", "after-persist",  "role",          "substate",
    "term",         "commit",      "timer",          "role=leader",   "snapshot",
};
static const char *const message_actions[] = {"drop", "delay=30ms", "duplicate", "hold"};
static const char *const actions[] = {"freeze", "kill", "mark"};

static uint64_t draw(struct raft_random *random, uint64_t below)
{
    return raft_random_below(random, below);
}

static void add_break(struct raft_sim *sim, struct raft_random *random)
{
    struct raft_sim_break one = {.at = points[draw(random, sizeof points / sizeof points[0])]};
    one.then = actions[draw(random, sizeof actions / sizeof actions[0])];
    one.nodes = draw(random, 1 << NODES);
    one.skip = draw(random, 20);
    one.count = 1 + draw(random, 3);
    if (draw(random, 2) == 0) {
        one.at = draw(random, 2) == 0 ? "before-send" : "before-process";
        one.then =
            message_actions[draw(random, sizeof message_actions / sizeof message_actions[0])];
    }
    if (raft_sim_break(sim, &one, nullptr, 0) == 0) { /* There are too many. */
        assert_in_range(raft_sim_unbreak(sim, 0), 1, RAFT_BREAKS_MAX);
    }
}

static void act(struct raft_sim *sim, struct raft_random *random)
{
    raft_id id = (raft_id)(1 + draw(random, NODES));
    switch (draw(random, 10)) {
    case 0:
        raft_sim_freeze(sim, draw(random, 2) == 0 ? RAFT_SIM_ALL : id);
        break;
    case 1:
    case 2:
        raft_sim_thaw(sim, draw(random, 3) > 0 ? RAFT_SIM_ALL : id);
        break;
    case 3:
        add_break(sim, random);
        break;
    case 4:
        for (uint64_t i = draw(random, 20); i > 0; i--) {
            (void)raft_sim_input(sim, draw(random, 2) == 0 ? RAFT_SIM_ALL : id, nullptr, 0);
        }
        break;
    case 5:
        raft_sim_crash(sim, id, (uint32_t)draw(random, 3));
        break;
    case 6:
        raft_sim_start(sim, id);
        break;
    case 7:
        if (draw(random, 2) == 0) {
            raft_sim_pause(sim, id, draw(random, 2) == 0);
        } else {
            raft_sim_resume(sim, id);
        }
        break;
    case 8:
        if (draw(random, 2) == 0) {
            (void)raft_sim_timer_pause(sim, id, nullptr);
        } else {
            (void)raft_sim_timer_resume(sim, id, nullptr);
        }
        break;
    default:
        raft_sim_propose(sim, id, "something");
        break;
    }
}

static void all_nodes_agree_after_stops_at_any_moment(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct raft_random random;
        struct raft_sim_options options;
        raft_random_seed(&random, seed);
        raft_sim_options_init(&options, NODES, seed);
        options.snapshot_every = 10;
        options.snapshot_trailing = 2;
        struct raft_sim *sim = raft_sim_create(&options);
        for (int i = 0; i < ACTS; i++) {
            act(sim, &random);
            raft_sim_run(sim, raft_sim_now(sim) + draw(&random, 60 * 1000));
        }
        (void)raft_sim_unbreak(sim, 0);
        raft_sim_thaw(sim, RAFT_SIM_ALL);
        for (raft_id id = 1; id <= NODES; id++) {
            raft_sim_resume(sim, id);
            raft_sim_start(sim, id);
            assert_true(raft_sim_timer_resume(sim, id, nullptr));
        }
        raft_sim_run(sim, raft_sim_now(sim) + 5 * SECOND);
        if (raft_sim_failure(sim) != nullptr || !raft_sim_is_converged(sim)) {
            fail_msg("seed %u: %s", (unsigned)seed,
                     raft_sim_failure(sim) != nullptr ? raft_sim_failure(sim) : "not converged");
        }
        raft_sim_destroy(&sim);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_nodes_agree_after_stops_at_any_moment),
    };
    return cmocka_run_group_tests_name("sim: stops at random", tests, nullptr, nullptr);
}
