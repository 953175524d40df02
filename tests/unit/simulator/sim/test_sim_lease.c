/* SPDX-License-Identifier: MIT
 *
 * Lease reads while voters are paused. A process may pause between reading its clock and reading
 * its socket. It must respect the lease from the time at which it reads the leader's message.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sim/sim.h"

enum { MS = 1000, T = 100 * MS, PAUSE = 80 * MS };

static void run_for(struct raft_sim *sim, raft_time time)
{
    raft_sim_run(sim, raft_sim_now(sim) + time);
    assert_null(raft_sim_failure(sim));
}

/* Stops all messages from n1 to the others, or from the others to n1. */
static void clog_links(struct raft_sim *sim, bool from_n1)
{
    for (raft_id id = 2; id <= 3; id++) {
        raft_sim_link_clog(sim, from_n1 ? 1 : id, from_n1 ? id : 1, raft_sim_now(sim) + 10 * T);
    }
}

static void voters_respect_the_lease_after_a_pause(void **state)
{
    struct raft_sim_options options;
    (void)state;
    raft_sim_options_init(&options, 3, 1);
    options.lease_reads = true;
    options.clock_drift_permille = 20;
    struct raft_sim *sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= 3; id++) {
        raft_sim_timeout(sim, id, T + id * 10 * MS);
        raft_sim_start(sim, id);
    }
    run_for(sim, 5 * T);
    assert_int_equal(raft_sim_leader(sim), 1);
    raft_sim_pause(sim, 2, false);
    raft_sim_pause(sim, 3, false);
    run_for(sim, PAUSE);
    clog_links(sim, true);
    raft_sim_resume(sim, 2);
    raft_sim_resume(sim, 3);
    run_for(sim, 2 * MS); /* Their replies extend the lease of n1 for nearly another T. */
    clog_links(sim, false);
    /* More than T since the pause began, but less than T since they received n1's message. */
    run_for(sim, T - PAUSE + 5 * MS);
    raft_sim_campaign(sim, 2);
    run_for(sim, T / 2);
    assert_int_equal(raft_sim_leader(sim), 1);
    run_for(sim, 3 * T);
    assert_int_not_equal(raft_sim_leader(sim), 1);
    raft_sim_destroy(&sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(voters_respect_the_lease_after_a_pause),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
