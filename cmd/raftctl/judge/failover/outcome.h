/* SPDX-License-Identifier: MIT
 *
 * Decides when a round of `bench failover` is over, and how it has ended. It is a function of what
 * the round has seen so far, and reads neither the cluster nor a clock. Times are in ns.
 */
#ifndef RAFTCTL_FAILOVER_OUTCOME_H
#define RAFTCTL_FAILOVER_OUTCOME_H

#include <stdint.h>

struct failover_sight {
    uint64_t begun; /* just after the fault */
    uint64_t now;
    uint64_t election_timeout;
    bool is_out_of_time;

    bool hits_disk;
    bool impairs_links;
    bool lacks_majority;

    bool has_new_leader;
    bool has_old_leader; /* the node that was hit has not lost its leadership */

    bool can_write;
    bool has_next_write; /* another node has acknowledged a write since the fault */
    uint64_t last_write; /* when the last acknowledged write began; 0 = there is none */
};

enum failover_ending {
    FAILOVER_NOT_ENDED,
    FAILOVER_ENDS_WITHOUT_MAJORITY,
    FAILOVER_ENDS_WITH_OLD_LEADER,
    FAILOVER_ENDS_WRITING, /* out of time without a new leader, but writes succeeded to the end */
    FAILOVER_ENDS_TIMED    /* with the failover, or out of time */
};

enum failover_ending failover_classify(const struct failover_sight *sight);

/* Returns whether a client has worked to the end of the time from `begun` to `now`: its last
 * success lies in the last quarter. */
bool failover_works_to_end(uint64_t last_success, uint64_t begun, uint64_t now);

#endif
