/* SPDX-License-Identifier: MIT
 *
 * The program's clock follows the clock of the cluster. It stops while the node is frozen. If
 * the cluster's clock goes on meanwhile, the program's clock jumps to it at the thaw: with a clock
 * that stays behind, a former leader would trust a lease that has ended.
 */
#include "adapter.h"
#include "base/units.h"
#include "shm/gate.h"

bool adapter_is_frozen(void)
{
    return adapter.time.rate == 0;
}

/* Returns the time of a frozen program, in ns. Normally this is the cluster's time. A node that was
 * frozen by itself keeps its own time, which moves only by the steps of a frozen cluster. */
static uint64_t find_frozen_time(void)
{
    static uint64_t last_frozen_time; /* of the cluster at the last call; 0 = it was running */
    bool is_alone = (raft_shm_frozen_slots(adapter.shm) >> adapter.slot & 1) != 0;
    bool is_cluster_frozen = raft_shm_is_frozen(adapter.shm);
    uint64_t now = raft_shm_now(adapter.shm) * NS_PER_US;
    uint64_t step = is_cluster_frozen && last_frozen_time != 0 ? now - last_frozen_time : 0;

    /* A node that is frozen alone takes the cluster's time once, when its clock stops. After that
     * it keeps its own. */
    bool keeps_own_time = is_alone && adapter_is_frozen() && adapter.time.shown != 0;

    last_frozen_time = is_cluster_frozen ? now : 0;
    return keeps_own_time ? adapter.time.shown + step : now;
}

struct raft_program_time adapter_read_cluster_time(void)
{
    struct raft_shm_clock clock;
    if (raft_shm_is_frozen(adapter.shm)) {
        return (struct raft_program_time){.shown = raft_shm_now(adapter.shm) * NS_PER_US};
    }

    raft_shm_clock_read(adapter.shm, &clock);
    return (struct raft_program_time){
        .real = clock.base_real, .shown = clock.base_virtual * NS_PER_US, .rate = clock.rate};
}

void adapter_follow_clock(void)
{
    const struct raft_program_time *old = &adapter.time;
    struct raft_program_time time = raft_shm_is_gated(adapter.shm, adapter.slot)
                                        ? (struct raft_program_time){.shown = find_frozen_time()}
                                        : adapter_read_cluster_time();

    if (time.rate == old->rate && time.shown == old->shown && time.real == old->real) {
        return;
    }

    adapter.time = time;
    if (adapter.lines.program != NULL) {
        /* It fails if the program has ended; node.c notices that. */
        (void)raft_program_set_time(adapter.lines.program, &time);
    }
}
