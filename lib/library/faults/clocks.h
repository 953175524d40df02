/* SPDX-License-Identifier: MIT
 *
 * Faults of clocks. Like those of disks (disks.h), they are on the diagonal of a fault's matrix.
 *
 * A node has a monotonic clock and a date, which both follow the cluster's clock. A wrong rate
 * makes both drift, and an offset shifts only the date. The rates of several faults multiply, and
 * their offsets add up. The date is right again when the faults end, but the monotonic clock keeps
 * what it has gained or lost.
 *
 * The plan stores the drift of each slot at one moment. The drift at any later time follows from
 * that and the list, so every process computes the same clock: after a restart, after a pause, and
 * when a fault expires without a supervisor.
 */
#ifndef RAFT_FAULTS_CLOCKS_H
#define RAFT_FAULTS_CLOCKS_H

#include "faults/faults.h"

constexpr int RAFT_CLOCK_RATE_MIN = 100; /* permille */
constexpr int RAFT_CLOCK_RATE_RIGHT = 1000;
constexpr int RAFT_CLOCK_RATE_MAX = 20000;
constexpr int RAFT_CLOCK_OFFSET_HOURS_MAX = 87600; /* ten years */

/* The clocks of one node, from drift.at until the next change. */
struct raft_node_clock {
    struct raft_clock_drift drift;
    uint32_t rate_permille;
    int64_t offset_us;
    raft_time until; /* when one of its faults expires; UINT64_MAX = never */
};

/* Returns the clocks of a slot at this time. */
struct raft_node_clock raft_faults_clock(const struct raft_faults *faults, raft_time now,
                                         uint32_t slot);

/* Returns what the monotonic clock shows at this time of the cluster. */
raft_time raft_faults_clock_shown(const struct raft_node_clock *clock, raft_time now);

/* Stores the drift up to this time. Call it before each change of the list. */
void raft_faults_settle_clocks(struct raft_faults *faults, raft_time now);

/* Returns the slots that have a fault of their clocks, as bits. */
uint64_t raft_faults_clock_slots(const struct raft_faults *faults);

/* Are the values within their limits? */
bool raft_clock_fault_is_valid(const struct raft_clock_fault *clock);

/* Read "4" or "0.5", and "+1h" or "-30s". False: the value is invalid, and *clock is unchanged. */
[[nodiscard]] bool raft_clock_fault_read_rate(struct raft_clock_fault *clock, const char *text);
[[nodiscard]] bool raft_clock_fault_read_offset(struct raft_clock_fault *clock, const char *text);

/* Appends the values that are not 0: "rate=4 offset=+1h". */
void raft_clock_fault_append(const struct raft_clock_fault *clock, char *text, size_t bytes);

#endif
