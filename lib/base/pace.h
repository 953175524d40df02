/* SPDX-License-Identifier: MIT
 *
 * The retransmission timeout: the smoothed round trip plus four times its variation, as in TCP (RFC
 * 6298). It doubles after each timeout, until the next round trip is measured.
 */
#ifndef RAFT_BASE_PACE_H
#define RAFT_BASE_PACE_H

#include <stdint.h>

enum {
    RAFT_PACE_FIRST_US = 100 * 1000,          /* while no round trip is known */
    RAFT_PACE_MIN_US = 20 * 1000,             /* a busy machine can delay an answer so long */
    RAFT_PACE_SILENT_US = 8 * 1000 * 1000,    /* the limit of the doubling */
    RAFT_PACE_TRIP_MAX_US = 120 * 1000 * 1000 /* a longer round trip counts as this one */
};

struct raft_pace {
    uint32_t wait_us;
    uint32_t trip_us;   /* the usual round trip, 0 = unknown */
    uint32_t spread_us; /* and how much it varies */
};

void raft_pace_init(struct raft_pace *pace);

/* Adds a measured round trip, in microseconds. It must be certain which message was answered: one
 * that was sent once, or that the reply names. */
void raft_pace_note(struct raft_pace *pace, uint64_t round_trip);

/* Returns the timeout without its lower limit; 0 = unknown. */
uint32_t raft_pace_longest(const struct raft_pace *pace);

/* Notes a timeout. */
void raft_pace_slow_down(struct raft_pace *pace);

#endif
