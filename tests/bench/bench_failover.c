/* SPDX-License-Identifier: MIT
 *
 * bench_failover [RUNS]: how long a simulated cluster has no leader after a crash, for election
 * timeouts from several ranges. The time is virtual, so the figures are the same on each machine.
 *
 * A run ends with the first committed entry of the new leader. The leader crashes at a random
 * moment between two heartbeats, without load. More than one election means that votes were split.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/random.h"
#include "sim/internal.h"
#include "sim/process.h"
#include "sim/sim.h"

enum { MS = 1000, RUNS = 2000 };
enum { DEFAULT_RANGES = 0 }; /* in place of a percentage: the nodes draw, as real ones do */

struct setting {
    const char *name;
    raft_time timeout; /* T */
    raft_time delay_min;
    raft_time delay_max;
};

static const struct setting settings[] = {
    {"local network", 500 * MS, MS / 10, MS / 2},
    {"wide network", 2000 * MS, 20 * MS, 100 * MS},
    {"slow links", 500 * MS, 100 * MS, 100 * MS},
};

/* Draws all election timeouts from [T, T + T * percent / 100). */
static void draw_timeouts(struct raft_sim *sim, struct raft_random *random, raft_time timeout,
                          uint32_t percent)
{
    if (percent == DEFAULT_RANGES) {
        return;
    }

    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        raft_sim_timeout(sim, id, timeout + raft_random_below(random, timeout * percent / 100));
    }
}

static struct raft_status read_core(struct raft_sim *sim, raft_id id)
{
    struct raft_node_status status;
    raft_node_status(raft_sim_node(sim, id), &status);
    return status.core;
}

/* Runs until a leader of a later term has committed an entry of its own. Returns this term. */
static raft_term run_election(struct raft_sim *sim, struct raft_random *random,
                              const struct setting *setting, uint32_t percent, raft_term former)
{
    for (;;) {
        raft_id leader = raft_sim_leader(sim);
        const struct raft_status core =
            leader != 0 ? read_core(sim, leader) : (struct raft_status){0};
        if (core.term > former && core.commit == core.last) {
            return core.term;
        }
        draw_timeouts(sim, random, setting->timeout, percent);
        (void)raft_sim_step(sim, raft_sim_now(sim) + MS);
    }
}

/* Returns the time without a leader in T, and adds the number of elections. */
static double measure(const struct setting *setting, uint32_t nodes, uint32_t percent,
                      uint64_t seed, uint64_t *elections)
{
    struct raft_sim_options options;
    struct raft_random random;
    raft_random_seed(&random, seed);
    raft_sim_options_init(&options, nodes, seed);
    options.election_timeout = setting->timeout;
    options.heartbeat_interval = setting->timeout / 10;
    options.delay_min = setting->delay_min;
    options.delay_max = setting->delay_max;
    options.disk_min = MS / 5;
    options.disk_max = 2 * MS;
    struct raft_sim *sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= nodes; id++) {
        raft_sim_process(sim, id)->draws_timeouts = percent == DEFAULT_RANGES;
        raft_sim_start(sim, id);
    }
    raft_term term = run_election(sim, &random, setting, percent, 0);
    draw_timeouts(sim, &random, setting->timeout, percent);
    raft_sim_run(sim, raft_sim_now(sim) + setting->timeout +
                          raft_random_below(&random, options.heartbeat_interval));
    raft_time start = raft_sim_now(sim);
    raft_sim_crash(sim, raft_sim_leader(sim), 0);
    *elections += run_election(sim, &random, setting, percent, term) - term;
    double took = (double)(raft_sim_now(sim) - start) / (double)setting->timeout;
    raft_sim_destroy(&sim);
    return took;
}

static int compare(const void *a, const void *b)
{
    double x = *(const double *)a;
    double y = *(const double *)b;
    return (x > y) - (x < y);
}

static void print_row(const struct setting *setting, uint32_t nodes, uint32_t percent,
                      uint32_t runs)
{
    char range[32] = "default";
    if (percent != DEFAULT_RANGES) {
        (void)snprintf(range, sizeof range, "[T, %.2f T)", 1 + percent / 100.0);
    }

    uint64_t elections = 0;
    double *took = calloc(runs, sizeof *took);
    for (uint32_t i = 0; took != nullptr && i < runs; i++) {
        took[i] = measure(setting, nodes, percent, i + 1, &elections);
    }
    if (took != nullptr) {
        qsort(took, runs, sizeof *took, compare);
        printf("%-13s  %u nodes  %-11s  median %.3f T  p99 %.2f T  %.3f elections\n", setting->name,
               nodes, range, took[runs / 2], took[(uint64_t)runs * 99 / 100],
               (double)elections / runs);
    }
    free(took);
}

int main(int argc, char **argv)
{
    static const uint32_t percents[] = {100, 50, DEFAULT_RANGES};
    uint32_t runs = argc > 1 ? (uint32_t)strtoul(argv[1], nullptr, 10) : RUNS;
    for (size_t s = 0; s < sizeof settings / sizeof settings[0]; s++) {
        for (uint32_t nodes = 3; nodes <= 5; nodes += 2) {
            for (size_t p = 0; p < sizeof percents / sizeof percents[0]; p++) {
                print_row(&settings[s], nodes, percents[p], runs);
            }
        }
    }
    return 0;
}
