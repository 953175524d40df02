/* SPDX-License-Identifier: MIT
 *
 * `raftctl bench failover --vary FIELD=A,B`: one scratch cluster for each value, or with several
 * --vary for each combination. Without --vary, -f and --like describe a single one.
 */
#ifndef RAFTCTL_FAILOVER_VARY_H
#define RAFTCTL_FAILOVER_VARY_H

#include "failover/comparison.h"
#include "failover/experiment.h"

struct failover_variants {
    uint32_t count;
    struct raft_spec specs[FAILOVER_RESULTS_MAX];
    struct failover_fault faults[FAILOVER_RESULTS_MAX];
};

/* Reads and checks all values, and begins `all` with an empty result for each. It starts nothing.
 * An error is fatal. */
void failover_vary_read(const struct call *call, const struct failover_plan *plan,
                        struct failover_variants *variants, struct failover_comparison *all);

/* Starts the clusters, measures and removes them. Returns the exit code. */
int failover_vary_run(const struct call *call, const struct failover_plan *plan,
                      const struct failover_variants *variants, struct failover_comparison *all);

#endif
