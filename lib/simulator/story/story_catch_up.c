/* SPDX-License-Identifier: MIT
 *
 * The last demand of `verify all`: no fault remains and a write was just confirmed, so each running
 * node must reach that entry. It must apply the entry; a program that does not report what it
 * applies must acknowledge it. If neither can be seen, nothing is demanded. If the probes of a
 * server show its applied index, that must catch up too, and the nodes then rest until their
 * digests have been compared.
 *
 * A correct leader may repair a log slowly, retry a failed peer seldom, or tell its commit index
 * only with new entries. So writes go on, and the time limit is long and begins again at each
 * progress.
 */
#include <inttypes.h>
#include <sys/param.h>

#include "base/units.h"
#include "check/check.h"
#include "story/story.h"

enum { PATIENCE_US = 30 * US_PER_S };
enum { PROBE_US = 300 * US_PER_MS }; /* each probe is repeated within this time */
enum { DIGESTS_US = 2 * US_PER_S };

struct catch_up {
    struct raft_sim_progress progress;
    bool is_applied; /* false: acknowledgements count */
    raft_index target;
    raft_index reached[RAFT_NODES_MAX];
    raft_time moved; /* when a node has last come closer to the target */
};

static void read_progress(struct raft_sim *sim, struct raft_sim_progress *progress)
{
    *progress = (struct raft_sim_progress){.has_reports = sim->guest == nullptr};
    if (sim->guest != nullptr) {
        sim->guest->progress(sim->guest->maker.context, progress);
    }

    for (raft_id id = 1; sim->guest == nullptr && id <= raft_sim_nodes(sim); id++) {
        progress->applied[id - 1] = raft_sim_process(sim, id)->facts->applied;
    }
}

static bool is_running_member(struct raft_sim *sim, raft_id id)
{
    const struct raft_check_config *config =
        raft_audit_config(sim->audit, &sim->audit->committed, UINT64_MAX);
    return raft_sim_process(sim, id)->node != nullptr &&
           ((config->voters | config->learners) >> (id - 1) & 1) != 0;
}

static bool is_unprobed(const struct catch_up *state, raft_id id)
{
    return state->is_applied && (state->progress.unprobed >> (id - 1) & 1) != 0;
}

static bool is_behind(struct raft_sim *sim, const struct catch_up *state, raft_id id)
{
    return state->reached[id - 1] < state->target && is_running_member(sim, id) &&
           !is_unprobed(state, id);
}

/* Returns the first node that is behind the target; 0 = none. */
static raft_id find_behind(struct raft_sim *sim, struct catch_up *state)
{
    const raft_index *indexes =
        state->is_applied ? state->progress.applied : state->progress.stored;
    raft_id behind = 0;
    read_progress(sim, &state->progress);

    for (raft_id id = raft_sim_nodes(sim); id >= 1; id--) {
        raft_index *reached = &state->reached[id - 1];
        if (*reached < state->target && indexes[id - 1] > *reached) {
            *reached = indexes[id - 1];
            state->moved = sim->now;
        }

        if (is_behind(sim, state, id)) {
            behind = id;
        }
    }
    return behind;
}

static bool has_caught_up(struct raft_sim *sim, struct catch_up *state)
{
    return find_behind(sim, state) == 0 && state->progress.disagreement[0] == '\0';
}

/* A node whose probe shows nothing is not accused, but it has not been seen to arrive either. */
static bool has_all_arrived(struct raft_sim *sim, const struct catch_up *state)
{
    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        if (state->reached[id - 1] < state->target && is_running_member(sim, id)) {
            return false;
        }
    }
    return true;
}

/* A node that does not vote may have been removed, and then no leader sends it entries. */
static bool may_be_removed(const struct raft_sim *sim, raft_id id)
{
    if (sim->guest == nullptr || sim->guest->voters == nullptr) {
        return false;
    }
    return (sim->guest->voters(sim->guest->maker.context).certain >> (id - 1) & 1) == 0;
}

/* Returns the first node that is behind the target although it is a member; 0 = none. */
static raft_id find_suspect(struct raft_sim *sim, const struct catch_up *state)
{
    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        if (is_behind(sim, state, id) && !may_be_removed(sim, id)) {
            return id;
        }
    }
    return 0;
}

static void report(struct raft_sim *sim, struct catch_up *state)
{
    bool has_straggler = find_behind(sim, state) != 0;
    raft_id id = find_suspect(sim, state);
    double seconds = (double)(sim->now - state->moved) / US_PER_S;
    uint32_t arrived = 0;
    for (uint32_t i = 0; i < raft_sim_nodes(sim); i++) {
        if (state->reached[i] >= state->target) {
            arrived++;
        }
    }

    /* A majority has the entry. If the messages do not show even that, they were misread. */
    bool is_seen =
        state->is_applied || (state->progress.has_acks && arrived > raft_sim_nodes(sim) / 2);

    /* No node is behind, so what is left is that their states disagree. */
    if (!has_straggler) {
        raft_sim_fail(sim, &raft_check_catch_up, "after %.0f s without faults, %s", seconds,
                      state->progress.disagreement);
        return;
    }

    if (!is_seen || id == 0) {
        return;
    }

    /* The messages give only a bound of what a node has acknowledged, so that is not printed. */
    sim->clues.suspect = id;
    if (state->is_applied) {
        raft_sim_fail(sim, &raft_check_catch_up,
                      "n%u does not catch up: after %.0f s without faults it has applied up to "
                      "entry %" PRIu64 ", and others up to entry %" PRIu64,
                      id, seconds, state->reached[id - 1], state->target);
    } else {
        raft_sim_fail(sim, &raft_check_catch_up,
                      "n%u does not catch up: after %.0f s without faults it has not acknowledged "
                      "entry %" PRIu64 ", although a majority has it",
                      id, seconds, state->target);
    }
}

/* Returns whether the nodes were seen to catch up. */
static bool demand_progress(struct raft_story *story, raft_time time, bool by_probes)
{
    struct raft_sim *sim = story->sim;
    struct raft_story_asked *asked = raft_story_asked(story);
    struct catch_up state = {.moved = sim->now};
    raft_time pause = 3 * story->options.heartbeat_interval + raft_story_round_trip(story);
    uint32_t quick_writes = asked->count; /* A leader may go back by one entry for each write. */

    /* The target is the highest index that any node has now. Later writes do not move it. */
    read_progress(sim, &state.progress);
    state.is_applied = state.progress.has_reports || by_probes;
    for (uint32_t i = 0; i < raft_sim_nodes(sim); i++) {
        raft_index index = (state.is_applied ? state.progress.applied : state.progress.stored)[i];
        state.target = MAX(state.target, index);
    }

    for (uint32_t i = 0; state.target > 0 && raft_sim_failure(sim) == nullptr; i++) {
        raft_time next = sim->now + pause + (i < quick_writes ? 0 : US_PER_S);
        while (!has_caught_up(sim, &state) && raft_story_step(story, next)) {
        }

        if (has_caught_up(sim, &state)) {
            return has_all_arrived(sim, &state);
        }

        if (sim->now - state.moved >= MAX(time, PATIENCE_US)) {
            report(sim, &state);
            return false;
        }

        /* A new entry makes the leader send its commit index and go on with a repair. */
        if (!raft_story_do(story, "ask leader? write")) {
            return false;
        }
    }
    return false;
}

/* Under writes, no probe reads the same state twice. */
static void await_digests(struct raft_story *story)
{
    struct raft_sim_progress progress;
    raft_time until = story->sim->now + DIGESTS_US;
    do {
        read_progress(story->sim, &progress);
    } while (progress.awaits_digests && raft_story_step(story, until));
}

void raft_story_catch_up(struct raft_story *story, raft_time time)
{
    bool is_seen = demand_progress(story, time, false);

    struct raft_sim_progress progress;
    read_progress(story->sim, &progress);
    if (progress.has_probes) {
        raft_time until = story->sim->now + PROBE_US;
        while (raft_story_step(story, until)) {
        }

        is_seen |= demand_progress(story, time, true);
        await_digests(story);
    }

    if (raft_sim_failure(story->sim) != nullptr) {
        return;
    }

    if (is_seen) {
        raft_story_asked(story)->catch_ups++;
    } else if (story->guest != nullptr && story->options.nodes > 1 && story->why[0] == '\0') {
        raft_story_warn(story, "cannot check that the nodes catch up: neither messages nor probes "
                               "show that each of them has the last entry");
    }
}
