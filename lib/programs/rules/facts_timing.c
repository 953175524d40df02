/* SPDX-License-Identifier: MIT
 *
 * Estimates the election timeout of a program from its messages. It measures the time between idle
 * heartbeats, and the silence before each own election, and keeps the newest three of each.
 */
#include "rules/facts_state.h"

enum { BURST_US = 5000 }; /* Messages that are closer together come from one timer. */
enum { FACTOR_MAX = 64 }; /* The result is at most this multiple of the configured timeout. */

/* samples[0] is the newest; 0 = none yet. */
static void add_sample(raft_time samples[3], raft_time value)
{
    if (value >= BURST_US) {
        samples[2] = samples[1];
        samples[1] = samples[0];
        samples[0] = value;
    }
}

/* The median ignores a single pause or lost message. */
static raft_time find_median(const raft_time samples[3])
{
    raft_time low = samples[0] < samples[1] ? samples[0] : samples[1];
    raft_time high = samples[0] < samples[1] ? samples[1] : samples[0];

    if (samples[2] < low) {
        return low;
    }
    if (samples[2] > high) {
        return high;
    }
    return samples[2];
}

void raft_facts_measure_timing(struct raft_facts *facts, const struct raft_message *message)
{
    struct raft_program_timing *timing = &facts->timing;
    bool is_sent = message->from == facts->options.self;
    raft_time gap = facts->now - timing->reset_at; /* since its election timer was last reset */

    if (message->type == RAFT_MESSAGE_APPEND && message->term >= facts->term) {
        /* A new term, entry or commit index may make a leader send before its timer fires. So only
         * an append without any of these measures the heartbeat. */
        bool is_idle = message->term == timing->term && message->append.count == 0 &&
                       message->append.commit == timing->commit;
        if (is_idle) {
            add_sample(timing->heartbeats, gap);
        }

        timing->term = message->term;
        timing->commit = message->append.commit;
        timing->reset_at = facts->now;
    } else if (is_sent && message->type == RAFT_MESSAGE_VOTE) {
        if (message->vote.pre || message->term > facts->term) { /* It is no repetition. */
            add_sample(timing->elections, gap);
        }
        timing->reset_at = facts->now;
    } else if (is_sent && message->type == RAFT_MESSAGE_VOTE_REPLY && message->vote_reply.granted) {
        timing->reset_at = facts->now;
    }
}

raft_time raft_facts_timeout(const struct raft_facts *facts)
{
    const struct raft_program_timing *timing = &facts->timing;
    if (timing->heartbeats[2] == 0) { /* Unknown: fewer than three heartbeats were measured. */
        return 0;
    }

    raft_time timeout = facts->options.election_timeout;
    /* Two lower bounds for the timeout T. A timer is mostly drawn from T to 2 T, so T is at least
     * half of a measured one. T also lasts at least two heartbeats. Timers fire late, so the
     * factors are a little lower: 3/8 for 1/2, and 7/4 for 2. */
    raft_time by_elections = find_median(timing->elections) * 3 / 8;
    raft_time by_heartbeats = find_median(timing->heartbeats) * 7 / 4;
    raft_time least = by_heartbeats > by_elections ? by_heartbeats : by_elections;

    /* Doubling keeps the result steady while the samples vary. */
    while (timeout < least && timeout < FACTOR_MAX * facts->options.election_timeout) {
        timeout *= 2;
    }
    return timeout;
}
