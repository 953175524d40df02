/* SPDX-License-Identifier: MIT */
/* Asks the kernel how long each node has waited for a processor, and subtracts the longest wait. */
#include "chaos/stopwatch.h"

#include <sys/param.h>

#include "base/clock.h"

enum {
    SAMPLE_MS = 250,     /* between two measurements of the load */
    BUSY_FACTOR = 4,     /* A wait gives up after so many times its length, */
    BUSY_MS_MAX = 30000, /* or after so much more time. */
    ENOUGH_PERCENT = 20  /* of a processor, for one node */
};

/* A node is delayed by as much as its most delayed thread. */
static uint64_t find_longest_wait_ms(const struct raft_process_times *before,
                                     const struct raft_process_times *now)
{
    uint64_t longest_ms = 0;
    for (uint32_t i = 0; i < RAFT_PROCESS_WAITS; i++) {
        if (now->waited_ms[i] > before->waited_ms[i]) {
            longest_ms = MAX(longest_ms, now->waited_ms[i] - before->waited_ms[i]);
        }
    }
    return longest_ms;
}

/* Returns the longest time that one running node has waited since the last sample. */
static uint64_t measure_delay_ms(const struct chaos *chaos, struct chaos_stopwatch *watch)
{
    const struct raft_view *view = chaos->call->view;
    uint64_t passed_ms = watch->real_ms - watch->sampled_ms;
    uint64_t longest_ms = 0;

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (!raft_view_is_up(node)) {
            continue;
        }

        /* The times fall when a thread exits. */
        struct raft_process_times *before = &watch->times[node->slot];
        const struct raft_process_times now = raft_process_read_times((pid_t)node->service.pid);
        uint64_t ran_ms = (now.ran_ns - MIN(now.ran_ns, before->ran_ns)) / 1000000;
        uint64_t waited_ms = find_longest_wait_ms(before, &now);
        *before = now;

        /* A node that computes much causes its waits itself. */
        if (100 * ran_ms < ENOUGH_PERCENT * passed_ms) {
            longest_ms = MAX(longest_ms, waited_ms);
        }
    }
    return longest_ms;
}

void chaos_stopwatch_start(const struct chaos *chaos, struct chaos_stopwatch *watch)
{
    *watch = (struct chaos_stopwatch){.begin_ms = raft_clock_ms(), .blocked_ms = chaos->blocked_ms};
    (void)measure_delay_ms(chaos, watch); /* It takes the first sample. */
}

void chaos_stopwatch_read(const struct chaos *chaos, struct chaos_stopwatch *watch)
{
    watch->real_ms = raft_clock_ms() - watch->begin_ms;
    uint64_t passed_ms = watch->real_ms - watch->sampled_ms;
    if (passed_ms < SAMPLE_MS) {
        return;
    }

    /* A long gap counts only if this process has waited for an answer in it. */
    uint64_t delay_ms = measure_delay_ms(chaos, watch);
    uint64_t explained_ms = CHAOS_SAMPLE_MS_MAX + chaos->blocked_ms - watch->blocked_ms;
    if (passed_ms <= explained_ms && delay_ms < passed_ms) {
        watch->counted_ms += passed_ms - delay_ms;
    }

    watch->sampled_ms = watch->real_ms;
    watch->blocked_ms = chaos->blocked_ms;
}

bool chaos_stopwatch_is_starved(const struct chaos_stopwatch *watch, uint64_t ms)
{
    return watch->real_ms > MIN(BUSY_FACTOR * ms + CHAOS_SAMPLE_MS_MAX, ms + BUSY_MS_MAX);
}
