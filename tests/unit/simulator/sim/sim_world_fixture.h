/* SPDX-License-Identifier: MIT
 *
 * A world that a test controls by hand. Set `options`, then call create() or elect().
 */
#ifndef TESTS_UNIT_SIM_WORLD_FIXTURE_H
#define TESTS_UNIT_SIM_WORLD_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "sim/inject.h"
#include "sim/internal.h"
#include "sim/pause.h"
#include "sim/start_state.h"

enum { MS = 1000, T = 100 * MS, SECOND = 1000 * MS, FLIGHTS = 400 };

static struct raft_sim_options options;
static struct raft_sim *sim;
static struct raft_sim_flight flights[FLIGHTS];

static inline int reset(void **state)
{
    (void)state;
    raft_sim_destroy(&sim);
    raft_sim_options_init(&options, 3, 1);
    return 0;
}

static inline void create(void)
{
    raft_sim_destroy(&sim);
    sim = raft_sim_create(&options);
}

static inline void run_for(raft_time time)
{
    raft_sim_run(sim, raft_sim_now(sim) + time);
    if (raft_sim_failure(sim) != nullptr) {
        fail_msg("%s", raft_sim_failure(sim));
    }
}

/* Starts the voters. n2 becomes their leader, and each fault hits it. */
static inline void elect(void)
{
    create();
    for (raft_id id = 1; id <= sim->options.voters; id++) {
        raft_sim_timeout(sim, id, id == 2 ? T : 3 * T / 2 + id * 5 * MS);
        raft_sim_start(sim, id);
    }
    run_for(3 * T / 2);
    assert_int_equal(raft_sim_leader(sim), 2);
    sim->workload.aim_permille = 1000;
}

static inline uint32_t list_flights(void)
{
    return raft_sim_flights(sim, flights, FLIGHTS);
}

/* Returns when the packet arrives; 0 = it is lost. */
static inline raft_time post(raft_id from, raft_id to, raft_time extra_delay)
{
    struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .from = from, .to = to};
    packet.message =
        (struct raft_message){.type = RAFT_MESSAGE_TIMEOUT_NOW, .from = from, .to = to, .term = 1};
    uint64_t before = sim->datagrams;
    raft_sim_network_post(sim, &packet, &(struct raft_address){0}, extra_delay);
    for (uint32_t i = list_flights(); i-- > 0;) {
        if (flights[i].number > before) {
            return flights[i].at;
        }
    }
    return 0;
}

#define TEST(name) cmocka_unit_test_teardown(name, reset)

#endif
