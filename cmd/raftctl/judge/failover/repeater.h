/* SPDX-License-Identifier: MIT
 *
 * The user's client in `raftctl bench failover -- COMMAND`. A worker process runs the command again
 * and again, one run at a time, and reports each run. The worker and all processes of the command
 * are one process group, which ends with this process, also after kill -9.
 *
 * Times are those of raft_shm_wall().
 */
#ifndef RAFTCTL_FAILOVER_REPEATER_H
#define RAFTCTL_FAILOVER_REPEATER_H

#include <sys/types.h>

#include "failover/result.h"

struct failover_attempt {
    uint64_t begun;
    uint64_t ended;
    bool has_succeeded;
    char why[160]; /* of a failure: its exit code and the last line of its output */
};

/* All 0 = it does not run. */
struct failover_repeater {
    pid_t worker;
    int reports;
    struct failover_attempt *runs; /* since the start */
    size_t count;
    size_t room;
    size_t successes;
};

/* Call it while this process has one thread. The command gets `cluster` in RAFTCTL_CLUSTER. False:
 * errno has the reason. */
[[nodiscard]] bool failover_repeater_start(struct failover_repeater *repeater,
                                           const char *const *argv, const char *cluster,
                                           const struct raft_shm *shm);
/* Adds the runs that have ended. The worker waits if this is not called for some seconds. */
void failover_repeater_read(struct failover_repeater *repeater);
void failover_repeater_stop(struct failover_repeater *repeater);

struct failover_outage {
    uint64_t longest;   /* time without a success, in ns */
    uint64_t last_seen; /* when the last successful run began; 0 = there is none */
};

/* Measures from the fault until `now`. A success shortly after the fault does not end the outage:
 * its request may have been answered before. */
struct failover_outage failover_find_outage(const struct failover_attempt *runs, size_t count,
                                            uint64_t fault_at, uint64_t now);

#endif
