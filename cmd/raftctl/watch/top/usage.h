/* SPDX-License-Identifier: MIT
 *
 * The uptime, CPU load and memory of a node, as the dashboard shows them.
 *
 * The kernel reports only the total CPU time, so the load needs two samples of the same process.
 * The source takes samples only while they are on the screen (struct top_needs).
 */
#ifndef RAFTCTL_TOP_USAGE_H
#define RAFTCTL_TOP_USAGE_H

#include "base/process.h"

struct top_usage {
    enum { TOP_USAGE_UNKNOWN, TOP_USAGE_SAMPLED, TOP_USAGE_WITH_LOAD } state;
    uint32_t pid;                     /* of the node when it was sampled */
    uint64_t sampled_ms;              /* raft_clock_ms() */
    struct raft_process_usage sample; /* the newest one */
    double load;                      /* in percent of one core, between the last two samples */
};

/* Each is "-" if it is unknown. */
struct top_usage_text {
    char uptime[24];
    char cpu[24];
    char memory[24];
};

/* Returns whether the node with this pid needs a new sample. */
bool top_usage_is_due(const struct top_usage *usage, uint32_t pid, uint64_t now_ms);

void top_usage_add(struct top_usage *usage, uint32_t pid, uint64_t now_ms,
                   const struct raft_process_usage *sample);

struct top_usage_text top_usage_text(const struct top_usage *usage);

#endif
