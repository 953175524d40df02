/* SPDX-License-Identifier: MIT */
/* Estimates the retransmission timeout from round trips (RFC 6298). */
#include "base/rto.h"

void raft_rto_init(struct raft_rto *rto)
{
    *rto = (struct raft_rto){.wait_us = RAFT_RTO_FIRST_US};
}

void raft_rto_add_sample(struct raft_rto *rto, uint64_t round_trip)
{
    uint32_t trip = round_trip < RAFT_RTO_TRIP_MAX_US ? (uint32_t)round_trip : RAFT_RTO_TRIP_MAX_US;
    if (rto->trip_us == 0) {
        rto->trip_us = trip + 1; /* never 0, which means unknown */
        rto->variation_us = trip / 2;
    }

    /* The weights 1/4 and 1/8 are beta and alpha of RFC 6298, 2.3. */
    uint32_t deviation = trip > rto->trip_us ? trip - rto->trip_us : rto->trip_us - trip;
    rto->variation_us = (3 * rto->variation_us + deviation) / 4;
    rto->trip_us = (7 * rto->trip_us + trip) / 8 + 1; /* never 0 */

    uint32_t wait = raft_rto_estimate(rto);
    rto->wait_us = wait > RAFT_RTO_MIN_US ? wait : RAFT_RTO_MIN_US;
}

uint32_t raft_rto_estimate(const struct raft_rto *rto)
{
    return rto->trip_us + 4 * rto->variation_us;
}

void raft_rto_back_off(struct raft_rto *rto)
{
    if (rto->wait_us < RAFT_RTO_BACKOFF_MAX_US) {
        rto->wait_us =
            2 * rto->wait_us < RAFT_RTO_BACKOFF_MAX_US ? 2 * rto->wait_us : RAFT_RTO_BACKOFF_MAX_US;
    }
}
