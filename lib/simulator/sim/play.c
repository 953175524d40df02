/* SPDX-License-Identifier: MIT
 *
 * Runs a trial phase by phase; a "play" is a trial in progress. Its time has three parts:
 * 1. Up to 4/6: faults happen.
 * 2. Up to 5/6: a quorum is healed, and must "settle": have one leader and equal logs. This part
 *    is left out if members change.
 * 3. Up to the end: all nodes are healed, and must settle.
 * Parts 2 and 3 each have the phases WORK (half of the part), REST (a quarter) and SETTLE (the
 * rest, or less if the nodes settle early). The "swarm" is the settings and faults drawn for this
 * trial. A part may end later if a node has an extended election timer when it is healed, or if it
 * is too short for several elections.
 */
#include "sim/play.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "sim/internal.h"
#include "sim/start_state.h"

/* Election timeouts until a leader with a hanging disk has been replaced. */
enum { HANG_TIMEOUTS = 20 };
/* Election timeouts that healed nodes get at least: a few split votes in a row are no fault. */
enum { SETTLE_TIMEOUTS_MIN = 16 };
enum { SETTLE_POLLS = 64 }; /* how often check_settled() runs in the time play->half */

enum phase {
    PHASE_FAULTS, /* everything may go wrong */
    PHASE_WORK,   /* healed; clients work */
    PHASE_REST,   /* clients rest */
    PHASE_SETTLE, /* a last command is committed everywhere */
    PHASE_OVER
};

struct raft_sim_play {
    struct raft_sim_trial trial;
    struct raft_sim_swarm swarm;
    struct raft_sim_choices *choices;
    struct raft_sim *sim;
    raft_time start;
    enum phase phase;
    raft_time until; /* end of the phase */
    uint64_t set;    /* the healed nodes, bit id - 1 */
    raft_time end;   /* when they must be settled */
    raft_time grace; /* how much later they may settle */
    bool is_last;    /* no further nodes are healed afterwards */
    raft_time half;  /* half of the time from their healing to then */
};

static struct raft_sim_choices *make_choices(const struct raft_sim_trial *trial);
static bool is_cut_short(const struct raft_sim_play *play);
static bool end_phase(struct raft_sim_play *play);
static void heal(struct raft_sim_play *play, uint64_t set, raft_time end);
static bool check_settled(struct raft_sim_play *play);
static uint64_t find_checked(struct raft_sim *sim, const struct raft_sim_swarm *swarm,
                             uint64_t set);
static void stop_removed(struct raft_sim *sim, const struct raft_sim_swarm *swarm);
static uint64_t find_nodes_with_disk(const struct raft_sim *sim);
static void heal_quorum(struct raft_sim_play *play, raft_time end);
static uint64_t draw_quorum(struct raft_sim *sim, struct raft_sim_choices *choices,
                            raft_id excluded);

struct raft_sim_play *raft_sim_play_create(const struct raft_sim_trial *trial)
{
    struct raft_sim_play *play = raft_calloc(1, sizeof *play);
    struct raft_sim_swarm *swarm = &play->swarm;
    play->trial = *trial;
    play->choices = make_choices(trial);

    raft_sim_swarm_draw(swarm, play->choices, trial->nodes, trial->faults, trial->churn);
    if (trial->fast_failover) {
        raft_sim_swarm_add_hints(swarm);
    }

    swarm->options.seed = trial->seed;
    swarm->options.line = trial->line;
    swarm->options.line_context = trial->line_context;
    swarm->options.topics = trial->topics;
    swarm->options.without = trial->without;

    struct raft_sim *sim = raft_sim_create(&swarm->options);
    play->sim = sim;

    if ((swarm->faults >> RAFT_SIM_FAULT_START & 1) != 0) {
        raft_sim_draw_start_states(sim);
    }
    for (raft_id id = 1; id <= trial->nodes; id++) {
        raft_sim_start(sim, id);
    }
    raft_sim_start_workload(sim, &swarm->workload);

    play->start = raft_sim_now(sim);
    play->until = play->start + (is_cut_short(play) ? trial->stop : 4 * (trial->time / 6));
    return play;
}

void raft_sim_play_destroy(struct raft_sim_play **play)
{
    if (*play == nullptr) {
        return;
    }
    raft_sim_destroy(&(*play)->sim);
    raft_sim_choices_destroy(&(*play)->choices);
    free(*play);
    *play = nullptr;
}

bool raft_sim_play_step(struct raft_sim_play *play, raft_time until)
{
    while (play->phase != PHASE_OVER) {
        raft_time next = until < play->until ? until : play->until;
        if (raft_sim_step(play->sim, next)) {
            return true;
        }

        bool has_stopped = raft_sim_now(play->sim) < next; /* at a breakpoint */
        if (raft_sim_failure(play->sim) != nullptr || has_stopped || next < play->until) {
            return false;
        }

        if (end_phase(play)) {
            return true;
        }
    }
    return false;
}

raft_time raft_sim_play_due(struct raft_sim_play *play)
{
    if (play->phase == PHASE_OVER || raft_sim_failure(play->sim) != nullptr) {
        return UINT64_MAX;
    }
    raft_time due = raft_sim_due(play->sim);
    return due < play->until ? due : play->until;
}

struct raft_sim *raft_sim_play_world(struct raft_sim_play *play)
{
    return play->sim;
}

const struct raft_sim_swarm *raft_sim_play_swarm(const struct raft_sim_play *play)
{
    return &play->swarm;
}

static struct raft_sim_choices *make_choices(const struct raft_sim_trial *trial)
{
    struct raft_sim_choices *choices = trial->replay != nullptr
                                           ? raft_sim_choices_replay(trial->replay)
                                           : raft_sim_choices_seed(trial->seed);

    if (trial->record != nullptr) {
        raft_sim_recording_finish(trial->record);
        trial->record->seed = trial->seed;
        raft_sim_trial_note(trial, trial->record->note, sizeof trial->record->note);
        raft_sim_choices_record(choices, trial->record);
    }

    return choices;
}

/* Does the trial end before anything is healed? */
static bool is_cut_short(const struct raft_sim_play *play)
{
    return play->trial.stop > 0 && play->trial.stop < 4 * (play->trial.time / 6);
}

static bool has_member_faults(const struct raft_sim_swarm *swarm)
{
    return (swarm->faults >> RAFT_SIM_FAULT_MEMBER & 1) != 0;
}

/* The upgrade of the cluster may have ended since the healing. A learner that still runs the old
 * version is ignored from then on, so it restarts with the new one. */
static void upgrade_healed(struct raft_sim *sim, uint64_t set)
{
    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        if ((set >> (id - 1) & 1) != 0 && raft_sim_process(sim, id)->node != nullptr) {
            raft_sim_stop_old_version(sim, id);
            raft_sim_start(sim, id);
        }
    }
}

/* Begins the next phase. Returns whether that has changed something in the world. Where members
 * change, the quorums are not known beforehand: all nodes are healed at once. */
static bool end_phase(struct raft_sim_play *play)
{
    struct raft_sim *sim = play->sim;
    switch (play->phase) {
    case PHASE_FAULTS:
        if (is_cut_short(play)) {
            play->phase = PHASE_OVER;
            return false;
        }

        if (has_member_faults(&play->swarm)) {
            heal(play, find_nodes_with_disk(sim), play->start + play->trial.time);
        } else {
            heal_quorum(play, play->start + 5 * (play->trial.time / 6));
        }
        return true;
    case PHASE_WORK:
        raft_sim_clients_rest(sim, true);
        upgrade_healed(sim, play->set);
        stop_removed(sim, &play->swarm);
        play->phase = PHASE_REST;
        play->until = play->end - play->half / 2;
        return true;
    case PHASE_REST:
        if (raft_sim_leader(sim) != 0) {
            raft_sim_propose(sim, raft_sim_leader(sim), "last");
        }
        play->phase = PHASE_SETTLE;
        (void)check_settled(play); /* The proposal has changed the world in any case. */
        return true;
    case PHASE_SETTLE:
        return check_settled(play);
    case PHASE_OVER:
        break;
    }
    return false;
}

/* Slow disks extend an election timer, up to 32 timeouts (raft/members.c). Returns the longest time
 * that such a timer still runs; 0 = none. More time for all trials could hide livelocks. */
static raft_time find_extended_timer(struct raft_sim *sim, uint64_t set)
{
    raft_time longest = 0;
    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        const struct raft_sim_process *process = raft_sim_process(sim, id);
        struct raft_node_status status;
        if ((set >> (id - 1) & 1) == 0 || process->node == nullptr) {
            continue;
        }

        raft_node_status(process->node, &status);
        raft_time deadline = status.core.election_deadline;
        if (deadline != UINT64_MAX) {
            raft_time left = raft_sim_clock_when(&process->clock, deadline, sim->now) - sim->now;
            longest = MAX(longest, left);
        }
    }

    /* A normal timer is drawn from less than two timeouts, so only a longer one is extended. */
    return longest > 2 * sim->options.election_timeout ? longest : 0;
}

/* Heals the set, which must settle by `end`. Clients work for the first half of that time. */
static void heal(struct raft_sim_play *play, uint64_t set, raft_time end)
{
    play->set = set;
    play->end = end;
    play->is_last = end >= play->start + play->trial.time;
    play->half = (end - raft_sim_now(play->sim)) / 2;
    play->phase = PHASE_WORK;
    play->until = end - play->half;

    raft_sim_clients_rest(play->sim, false);
    raft_sim_heal(play->sim, set);

    raft_time earliest_end =
        raft_sim_now(play->sim) + SETTLE_TIMEOUTS_MIN * play->sim->options.election_timeout;
    play->grace = MAX(end, earliest_end) - end + find_extended_timer(play->sim, set);
}

/* If the healed nodes have not settled and time is left, plans another check and returns false.
 * Else judges them, then heals all nodes or ends the trial, and returns true. */
static bool check_settled(struct raft_sim_play *play)
{
    struct raft_sim *sim = play->sim;
    raft_time now = raft_sim_now(sim);
    if (now < play->end + play->grace &&
        !raft_sim_is_settled(sim, find_checked(sim, &play->swarm, play->set))) {
        play->until = now + (play->half + SETTLE_POLLS - 1) / SETTLE_POLLS;
        return false;
    }

    if (play->trial.time >= RAFT_SIM_TRIAL_US_MIN) { /* A shorter trial may not settle. */
        raft_sim_demand(sim, find_checked(sim, &play->swarm, play->set));
    }

    raft_time delay = now > play->end ? now - play->end : 0;
    if (raft_sim_failure(sim) != nullptr || play->is_last) {
        play->phase = PHASE_OVER;
    } else {
        heal(play, find_nodes_with_disk(sim), play->start + play->trial.time + delay);
    }
    return true;
}

/* Returns the nodes that must settle: the set, or if members change, the members with a disk. */
static uint64_t find_checked(struct raft_sim *sim, const struct raft_sim_swarm *swarm, uint64_t set)
{
    uint64_t members = raft_sim_members(sim);
    return has_member_faults(swarm) && members != 0 ? members & ~raft_sim_gone(sim) : set;
}

/* Stops removed nodes: without pre-vote and check-quorum they may disturb the others without end
 * (thesis 4.2.3). */
static void stop_removed(struct raft_sim *sim, const struct raft_sim_swarm *swarm)
{
    uint64_t members = raft_sim_members(sim);
    if (members == 0 || (swarm->options.pre_vote && swarm->options.check_quorum)) {
        return;
    }

    for (raft_id id = 1; id <= raft_sim_nodes(sim); id++) {
        if ((members >> (id - 1) & 1) == 0) {
            raft_sim_crash(sim, id, UINT32_MAX); /* All its writes reach the disk. */
        }
    }
}

static uint64_t find_nodes_with_disk(const struct raft_sim *sim)
{
    return ((UINT64_C(1) << raft_sim_nodes(sim)) - 1) & ~raft_sim_gone(sim);
}

/* Heals a random quorum. In some worlds the other nodes still send messages, but their disks hang.
 * If possible the leader is among them, so it must be replaced, which takes time. */
static void heal_quorum(struct raft_sim_play *play, raft_time end)
{
    const struct raft_sim_swarm *swarm = &play->swarm;
    uint32_t stream = raft_sim_stream(RAFT_SIM_STREAM_SWARM, 1);
    bool has_time =
        end - raft_sim_now(play->sim) >= 2 * HANG_TIMEOUTS * swarm->options.election_timeout;
    bool hangs = (swarm->faults >> RAFT_SIM_FAULT_HANG & 1) != 0 && has_time &&
                 raft_sim_choose(play->choices, stream, 2) == 1;
    raft_id leader = hangs ? raft_sim_leader(play->sim) : 0;

    heal(play, draw_quorum(play->sim, play->choices, leader), end);
    if (hangs) {
        raft_sim_hang(play->sim, ~play->set);
    }
}

/* Draws nodes until they are a quorum and one of them can be elected by the others. Never draws the
 * node `excluded` (0 = none). If there is no such quorum, returns all nodes with a disk. */
static uint64_t draw_quorum(struct raft_sim *sim, struct raft_sim_choices *choices,
                            raft_id excluded)
{
    uint32_t stream = raft_sim_stream(RAFT_SIM_STREAM_SWARM, 1);
    uint64_t with_disk = find_nodes_with_disk(sim);
    uint32_t nodes = raft_sim_nodes(sim);
    uint64_t avoided =
        (excluded != 0 ? UINT64_C(1) << (excluded - 1) : 0) | raft_sim_unregistered(sim);
    raft_id ids[RAFT_NODES_MAX];
    uint32_t count = 0;
    uint64_t quorum = 0;

    for (uint32_t i = 0; i < nodes; i++) {
        if (((with_disk & ~avoided) >> i & 1) != 0) {
            ids[count++] = i + 1;
        }
    }

    for (uint32_t taken = 0; taken < count; taken++) {
        if (taken > nodes / 2 && raft_sim_can_elect(sim, quorum)) {
            return quorum;
        }

        uint32_t other = taken + (uint32_t)raft_sim_choose(choices, stream, count - taken);
        raft_id id = ids[other];
        ids[other] = ids[taken];
        quorum |= UINT64_C(1) << (id - 1);
    }

    return count > nodes / 2 && raft_sim_can_elect(sim, quorum) ? quorum : with_disk;
}
