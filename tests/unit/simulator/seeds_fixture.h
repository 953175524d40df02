/* SPDX-License-Identifier: MIT
 *
 * Runs many worlds, each from one seed. SEEDS=n and FIRST=n set the number of worlds and the first
 * seed. SEED=n runs a single world and prints its trace; TOPICS selects the topics. A failed assert
 * or invariant prints the command that repeats its world.
 */
#ifndef SEEDS_FIXTURE_H
#define SEEDS_FIXTURE_H

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "sim/sim.h"

struct seeds {
    uint64_t first;
    uint64_t count;
    bool one; /* a single seed was chosen, so the trace is printed */
};

static uint64_t present_seed;

static inline uint64_t read_number(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    return text == nullptr ? otherwise : strtoull(text, nullptr, 10);
}

static inline struct seeds choose_seeds(uint64_t count)
{
    bool one = getenv("SEED") != nullptr;
    return (struct seeds){
        .first = read_number(one ? "SEED" : "FIRST", 1),
        .count = one ? 1 : read_number("SEEDS", count),
        .one = one,
    };
}

static inline void print_line(void *context, const char *text)
{
    (void)context;
    puts(text);
}

/* Sets the seed for error messages and prepares the trace. Call it before the world is created. */
static inline void begin_seed(uint64_t seed, bool tell, struct raft_sim_options *options)
{
    present_seed = seed;
    if (tell) {
        options->line = print_line;
        options->topics = (uint32_t)read_number("TOPICS", 0xff & ~(unsigned)RAFT_SIM_SUBSTATES);
    }
}

static inline void print_replay(void)
{
    fprintf(stderr, "replay: SEED=%llu %s\n", (unsigned long long)present_seed,
            program_invocation_short_name);
}

/* True if nothing is wrong. */
static inline bool judge_seed(const char *wrong)
{
    if (wrong == nullptr) {
        return true;
    }
    fprintf(stderr, "seed %llu: %s\n", (unsigned long long)present_seed, wrong);
    print_replay();
    return false;
}

static inline void fail_assert(const char *file, int line, const char *text)
{
    fprintf(stderr, "%s:%d: %s\n", file, line, text);
    print_replay();
    abort();
}

#endif
