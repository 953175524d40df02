/* SPDX-License-Identifier: MIT
 *
 * Freezes and thaws simulated nodes, edits their state and pauses their timers (pause.h).
 *
 * A process has three flags that stop it. This file sets only the first:
 * - is_frozen: raft_sim_freeze() has closed the node's gate, which holds its inputs and outputs.
 * - paused: raft_sim_pause() has stopped the whole process, like SIGSTOP. Its clock keeps running.
 * - suspended: it is paused and its clock stands still too, as on a suspended machine.
 *
 * Each action on a node calls raft_sim_hash_add(), so that runs with different actions get
 * different hashes (raft_sim_hash()).
 */
#include "sim/pause.h"

#include <string.h>

#include "base/assert.h"
#include "sim/internal.h"

enum { ELECTION_TIMEOUTS_MAX = 100 };

static bool do_all_follow(struct raft_sim *sim, raft_id leader);
static void update_gate(struct raft_sim_process *process);
static void update_clock(struct raft_sim_process *process);

struct raft_sim *raft_sim_begin(uint32_t nodes)
{
    struct raft_sim_options options;
    raft_sim_options_init(&options, nodes, 1);
    struct raft_sim *sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= nodes; id++) {
        raft_sim_start(sim, id);
    }
    return sim;
}

raft_id raft_sim_elect(struct raft_sim *sim)
{
    raft_time until = sim->now + ELECTION_TIMEOUTS_MAX * sim->options.election_timeout;
    raft_id leader = raft_sim_leader(sim);
    sim->must_stop = false; /* Goes on after an earlier breakpoint. */

    while (leader == 0 || !do_all_follow(sim, leader)) {
        if (!raft_sim_step(sim, until)) {
            return 0;
        }
        leader = raft_sim_leader(sim);
    }
    return leader;
}

bool raft_sim_status(struct raft_sim *sim, raft_id id, struct raft_node_status *status)
{
    if (id == 0 || id > sim->options.nodes) {
        return false;
    }

    /* A program is not given the time: it would use it after a pause, so the run would change. */
    const struct raft_node *node =
        sim->guest != nullptr ? raft_sim_process(sim, id)->node : raft_sim_node(sim, id);
    if (node != nullptr) {
        raft_node_status(node, status);
    }
    return node != nullptr;
}

void raft_sim_freeze(struct raft_sim *sim, raft_id id)
{
    if (id != RAFT_SIM_ALL) {
        raft_sim_process(sim, id)->is_frozen = true;
        raft_sim_trace(sim, RAFT_SIM_WORLD, id, "is frozen");
    } else if (!sim->is_frozen) {
        sim->is_frozen = true;
        raft_sim_trace(sim, RAFT_SIM_WORLD, 0, "time stops");
    }

    for (raft_id i = 1; i <= sim->options.nodes; i++) {
        raft_sim_apply_freeze(raft_sim_process(sim, i));
    }
}

/* Opens the gates one by one. If a held message hits a breakpoint, the other gates stay closed. */
void raft_sim_thaw(struct raft_sim *sim, raft_id id)
{
    ASSERT(!sim->is_looking);
    if (id == RAFT_SIM_ALL && sim->is_frozen) {
        raft_sim_trace(sim, RAFT_SIM_WORLD, 0, "time goes on");
    } else if (id != RAFT_SIM_ALL && raft_sim_process(sim, id)->is_frozen) {
        raft_sim_trace(sim, RAFT_SIM_WORLD, id, "is thawed");
    }

    bool has_thawed = sim->is_frozen;
    sim->is_frozen = sim->is_frozen && id != RAFT_SIM_ALL; /* Only ALL thaws the cluster. */
    sim->must_stop = false;
    sim->has_hit = sim->has_hit && sim->is_frozen;

    for (raft_id i = 1; i <= sim->options.nodes; i++) {
        struct raft_sim_process *process = raft_sim_process(sim, i);
        bool is_named = id == RAFT_SIM_ALL || id == i;
        has_thawed |= process->is_frozen && is_named;
        process->is_frozen &= !is_named;
        update_clock(process);
    }

    /* The condition `break` is about the hits since the last thaw. */
    if (has_thawed && !sim->is_frozen) {
        sim->acted_count = 0;
    }
    for (raft_id i = 1; i <= sim->options.nodes && !sim->has_hit; i++) {
        update_gate(raft_sim_process(sim, i));
    }

    raft_sim_end_inputs(sim);
}

bool raft_sim_is_frozen(const struct raft_sim *sim, raft_id id)
{
    return sim->is_frozen || (id != RAFT_SIM_ALL && sim->processes[id - 1].is_frozen);
}

const char *raft_sim_edit(struct raft_sim *sim, raft_id id, const struct raft_edit *edit)
{
    struct raft_sim_process *process = raft_sim_process(sim, id);
    struct raft_node *node = raft_sim_node(sim, id);
    if (node == nullptr) {
        return "the node is down";
    }

    bool is_harmless = !edit->has_vote && edit->truncate == 0 && edit->append_count == 0 &&
                       (edit->term == 0 || edit->term > process->facts->term);
    uint32_t disabled_before = sim->audit->without; /* mask of checkers that do not run */

    /* Such an edit can take back what the node has promised, so the checkers would blame it
     * wrongly. */
    if (!is_harmless) {
        sim->audit->without = RAFT_SIM_UNCHECKED;
    }

    raft_gate_allow(process->gate); /* Even a frozen node may send the edit's messages. */
    raft_sim_hash_add(sim, id);
    const char *refusal = raft_node_edit(node, edit);

    /* A refused edit has changed nothing, so the checkers go on. */
    if (refusal != nullptr) {
        sim->audit->without = disabled_before;
    }

    sim->has_forgotten |= !is_harmless && refusal == nullptr;
    return refusal;
}

/* Does what must wait until the nodes have completed their inputs: crashes the processes that died
 * during an input, and freezes the cluster if a breakpoint was hit. */
void raft_sim_end_inputs(struct raft_sim *sim)
{
    if (sim->has_dead) {
        raft_sim_remove_dead(sim);
    }
    if (sim->has_hit && !sim->is_frozen) {
        raft_sim_freeze(sim, RAFT_SIM_ALL);
    }
}

void raft_sim_apply_freeze(struct raft_sim_process *process)
{
    update_clock(process);
    update_gate(process);
}

static bool do_all_follow(struct raft_sim *sim, raft_id leader)
{
    for (raft_id id = 1; id <= sim->options.nodes; id++) {
        struct raft_node_status status;
        if (raft_sim_status(sim, id, &status) && status.core.leader != leader) {
            return false;
        }
    }
    return true;
}

/* Closes the gate if the node is frozen, else opens it. Leaves a paused process as it is. */
static void update_gate(struct raft_sim_process *process)
{
    struct raft_sim *sim = process->sim;
    bool closed = sim->is_frozen || process->is_frozen;
    if (process->node == nullptr || process->paused ||
        closed == raft_gate_is_closed(process->gate)) {
        return;
    }

    raft_sim_hash_add(sim, process->id);
    process->is_due_valid = false;

    if (closed) {
        raft_gate_close(process->gate);
        return;
    }

    /* The node gets the present time before the inputs that have waited. */
    raft_sim_process_give_time(process);
    raft_gate_open(process->gate);
}

/* The clocks of a frozen cluster stand still, and later go on from there. */
static void update_clock(struct raft_sim_process *process)
{
    struct raft_sim_clock *clock = &process->clock;
    bool stopped = process->sim->is_frozen || process->suspended;
    if (stopped == clock->stopped) {
        return;
    }

    /* The clock keeps what it shows now as its new setting. */
    process->is_due_valid = false;
    clock->local = raft_sim_process_time(process);
    clock->world = process->sim->now;
    clock->stopped = stopped;
}

/* -- timers -------------------------------------------------------------------------------------*/

static bool set_paused(struct raft_sim *sim, raft_id id, const char *name, bool is_paused);

uint32_t raft_sim_timers(struct raft_sim *sim, raft_id id,
                         struct raft_sim_timer list[RAFT_TIMER_COUNT])
{
    struct raft_node *node = raft_sim_node(sim, id);
    struct raft_timers timers;
    uint32_t count = 0;
    if (node == nullptr) {
        return 0;
    }

    raft_node_timers(node, &timers);
    raft_time now = raft_sim_process_time(raft_sim_process(sim, id));
    for (uint32_t i = 0; i < RAFT_TIMER_COUNT; i++) {
        if (timers.at[i] != UINT64_MAX) {
            list[count++] = (struct raft_sim_timer){
                .name = raft_timer_name((enum raft_timer)i),
                .fires_in = timers.at[i] > now ? timers.at[i] - now : 0,
                .is_paused = (timers.paused >> i & 1) != 0,
            };
        }
    }
    return count;
}

bool raft_sim_timer_pause(struct raft_sim *sim, raft_id id, const char *name)
{
    return set_paused(sim, id, name, true);
}

bool raft_sim_timer_resume(struct raft_sim *sim, raft_id id, const char *name)
{
    return set_paused(sim, id, name, false);
}

static bool set_paused(struct raft_sim *sim, raft_id id, const char *name, bool is_paused)
{
    struct raft_node *node = raft_sim_node(sim, id);
    struct raft_timers timers;
    uint32_t named = 0; /* one bit for each timer */
    for (uint32_t i = 0; i < RAFT_TIMER_COUNT; i++) {
        bool is_named = name == nullptr || strcmp(name, raft_timer_name((enum raft_timer)i)) == 0;
        named |= (uint32_t)is_named << i;
    }

    if (node == nullptr || named == 0) {
        return false;
    }

    raft_node_timers(node, &timers);
    raft_sim_hash_add(sim, id);
    raft_node_pause_timers(node, is_paused ? timers.paused | named : timers.paused & ~named);
    return true;
}
