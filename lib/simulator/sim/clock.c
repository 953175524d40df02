/* SPDX-License-Identifier: MIT
 *
 * The clocks of nodes, and pauses of their processes. A clock stores its last setting: it showed
 * .local at the world's time .world, and runs from there at .rate_permille. It stands still while
 * .stopped is set: freeze.c does that for a frozen cluster and for a suspended process.
 */
#include "base/assert.h"
#include "sim/internal.h"

/* Returns the world's time at which the clock shows `local`, at least `now`; UINT64_MAX = never. */
raft_time raft_sim_clock_when(const struct raft_sim_clock *clock, raft_time local, raft_time now)
{
    if (clock->stopped || local == UINT64_MAX) {
        return UINT64_MAX;
    }

    if (local <= clock->local) {
        return now;
    }

    raft_time wait = local - clock->local;

    /* The wait is rounded up, so the clock has reached `local` by then. */
    if (clock->rate_permille != 1000) {
        wait = (wait * 1000 + clock->rate_permille - 1) / clock->rate_permille;
    }

    return clock->world + wait > now ? clock->world + wait : now;
}

void raft_sim_process_give_time(struct raft_sim_process *process)
{
    process->has_old_time = false;
    if (process->node != nullptr && !process->paused) {
        raft_node_advance(process->node, raft_sim_process_time(process));
    }
}

raft_time raft_sim_process_time(void *context)
{
    const struct raft_sim_process *process = context;
    const struct raft_sim_clock *clock = &process->clock;
    raft_time passed = clock->stopped ? 0 : process->sim->now - clock->world;
    return clock->local + passed * clock->rate_permille / 1000;
}

/* Sets the rate of a clock, and moves it by `jump` microseconds. After a jump back, the time that
 * the node uses stands still until the clock has caught up. */
void raft_sim_clock(struct raft_sim *sim, raft_id id, uint32_t rate_permille, int64_t jump)
{
    struct raft_sim_process *process = raft_sim_process(sim, id);
    raft_time local = raft_sim_process_time(process);
    ASSERT(rate_permille > 0);

    process->is_due_valid = false;

    /* A jump back ends at 0, because times are unsigned. */
    process->clock.local = jump < 0 && local < (raft_time)-jump ? 0 : local + (raft_time)jump;
    process->clock.jumps += (int64_t)(process->clock.local - local);
    process->clock.world = sim->now;
    process->clock.rate_permille = rate_permille;

    raft_sim_trace(sim, RAFT_SIM_WORLD, id, "has a clock at %u permille that jumps by %lld us",
                   rate_permille, (long long)jump);
}

/* Stops the process like SIGSTOP. Its clock runs on, unless `frozen`: then it is also suspended. */
void raft_sim_pause(struct raft_sim *sim, raft_id id, bool frozen)
{
    struct raft_sim_process *process = raft_sim_process(sim, id);
    if (process->node == nullptr || process->paused) {
        return;
    }

    process->paused = true;
    process->is_due_valid = false;
    raft_sim_hash_add(sim, id);
    raft_sim_trace(sim, RAFT_SIM_WORLD, id, "%s", frozen ? "is frozen" : "is paused");

    process->suspended = frozen;
    raft_sim_apply_freeze(process); /* Stops the clock of a suspended process. */
}

/* The packets in the inbox arrive at once, the oldest first, and the disk goes on. This simulates a
 * pause at the worst moment: after the host has read the clock and before it reads the socket. So
 * the node handles these packets with the time from before the pause. */
void raft_sim_resume(struct raft_sim *sim, raft_id id)
{
    struct raft_sim_process *process = raft_sim_process(sim, id);
    if (!process->paused) {
        return;
    }

    process->paused = false;
    process->has_old_time = true;
    process->resumed_at = sim->now;
    process->is_due_valid = false;
    process->suspended = false;

    raft_sim_hash_add(sim, id);
    raft_sim_trace(sim, RAFT_SIM_WORLD, id, "goes on");

    raft_sim_network_empty_inbox(process, true);
    raft_sim_disk_wake(&process->disk, 0);
    raft_sim_apply_freeze(process);
}
