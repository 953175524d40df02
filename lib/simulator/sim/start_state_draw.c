/* SPDX-License-Identifier: MIT
 *
 * The fault "start": gives a minority of the voters a random term and log before their first start.
 */
#include <stdlib.h>

#include "base/assert.h"
#include "sim/internal.h"
#include "sim/start_state.h"
#include "spec/start_state.h"

enum { ENTRIES_MAX = 8 };

static void draw_log(struct raft_sim *sim, struct raft_start_state *state);
static void give_state(struct raft_sim *sim, const struct raft_start_state *state);

/* raft_start_settle() adjusts terms and votes, so that Raft could have produced the states. */
void raft_sim_draw_start_states(struct raft_sim *sim)
{
    uint32_t stream = raft_sim_stream(RAFT_SIM_STREAM_SWARM, 2);
    uint32_t voters = sim->options.voters;

    /* The nodes with a log are a minority: 1 to (voters - 1) / 2. */
    uint64_t with_log = 1 + raft_sim_below(sim, stream, (voters - 1) / 2);
    struct raft_start_state *states = raft_calloc(voters, sizeof *states);

    for (uint32_t i = 0; i < voters; i++) {
        states[i].id = i + 1;
        if (i < with_log) {
            draw_log(sim, &states[i]);
        }
    }

    raft_start_settle(states, voters);

    for (uint32_t i = 0; i < voters; i++) {
        give_state(sim, &states[i]);
        raft_start_finish(&states[i]);
    }
    free(states);
}

/* All logs are prefixes of one log. */
static void draw_log(struct raft_sim *sim, struct raft_start_state *state)
{
    static const raft_term terms[ENTRIES_MAX] = {1, 1, 1, 2, 2, 4, 4, 4};
    uint32_t stream = raft_sim_stream(RAFT_SIM_STREAM_SWARM, 2);
    uint64_t count = 2 + raft_sim_below(sim, stream, ENTRIES_MAX - 1);
    ASSERT(count > 0 && count <= ENTRIES_MAX);
    for (uint64_t i = 0; i < count; i++) {
        bool added = raft_start_append(state, terms[i], nullptr, 0);
        ASSERT(added);
    }

    state->term = terms[count - 1];
}

static void give_state(struct raft_sim *sim, const struct raft_start_state *state)
{
    const struct raft_log_state disk = {.term = state->term, .vote = state->voted_for};
    raft_term terms[ENTRIES_MAX];
    for (size_t i = 0; i < state->entries_count; i++) {
        terms[i] = state->entries[i].term;
    }

    raft_sim_past(sim, state->id, &disk, terms, (uint32_t)state->entries_count);
}
