/* SPDX-License-Identifier: MIT */
#include "failover/outcome.h"

enum { KEPT_TIMEOUTS = 4 }; /* A leader that a kill or a cut spares is watched for so long. */

bool failover_works_to_end(uint64_t last_success, uint64_t begun, uint64_t now)
{
    return last_success > now - (now - begun) / 4;
}

static bool is_writing(const struct failover_sight *sight)
{
    return failover_works_to_end(sight->last_write, sight->begun, sight->now);
}

/* Returns whether the old leader has worked until now, and will go on. */
static bool has_kept_leader(const struct failover_sight *sight)
{
    uint64_t watched = sight->now - sight->begun;

    /* A time limit below an election timeout shows nothing. */
    if (!sight->has_old_leader || watched <= sight->election_timeout) {
        return false;
    }

    if (sight->can_write && !is_writing(sight)) {
        return false;
    }

    /* A slow disk or a bad link may depose it at any time, so only the end of the round tells. */
    if (sight->hits_disk || sight->impairs_links) {
        return sight->is_out_of_time;
    }
    return sight->is_out_of_time || watched > KEPT_TIMEOUTS * sight->election_timeout;
}

enum failover_ending failover_classify(const struct failover_sight *sight)
{
    if (sight->has_new_leader) {
        bool is_served = sight->has_next_write || !sight->can_write;
        return is_served || sight->is_out_of_time ? FAILOVER_ENDS_TIMED : FAILOVER_NOT_ENDED;
    }

    if (sight->lacks_majority) {
        return FAILOVER_ENDS_WITHOUT_MAJORITY;
    }
    if (has_kept_leader(sight)) {
        return FAILOVER_ENDS_WITH_OLD_LEADER;
    }
    if (!sight->is_out_of_time) {
        return FAILOVER_NOT_ENDED;
    }

    /* Unless a disk was hit, an answer of another node proves a leader that was not seen. */
    if (sight->has_next_write && !sight->hits_disk) {
        return FAILOVER_ENDS_TIMED;
    }
    return is_writing(sight) ? FAILOVER_ENDS_WRITING : FAILOVER_ENDS_TIMED;
}
