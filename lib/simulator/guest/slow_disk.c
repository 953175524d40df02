/* SPDX-License-Identifier: MIT
 *
 * Times the accesses of a program to a slow disk (virtual/virtual.h).
 *
 * Before a turn, the accesses that have lasted long enough end. After the turn, those that have
 * begun in it get the present time. Accesses run side by side and end in the order in which they
 * began. Their times are those of the world, so a jump of the node's clock does not end them.
 *
 * After `disk SET TIME --once`, only the accesses of one turn have the latency. The later calls
 * begin no access, so they overtake those that wait.
 */
#include <string.h>
#include <sys/param.h>

#include "guest/internal.h"

static uint64_t count_begun(const struct raft_guest_node *node)
{
    return raft_virtual_accesses(node->guest->cluster, node->adapter.id - 1);
}

/* Ends the oldest access. */
static void end_access(struct raft_guest_node *node)
{
    struct raft_guest_accesses *accesses = &node->accesses;
    struct raft_sim *sim = node->guest->sim;

    /* The node now answers all the messages that have waited for it. */
    if (sim->now - accesses->waiting[0].began >= sim->options.heartbeat_interval) {
        raft_guest_excuse_backlog(node->guest);
    }

    if (++accesses->ended == accesses->waiting[0].last) {
        memmove(accesses->waiting, accesses->waiting + 1,
                --accesses->count * sizeof accesses->waiting[0]);
    }
}

void raft_guest_end_accesses(struct raft_guest_node *node, struct raft_virtual_turn *turn)
{
    struct raft_guest_accesses *accesses = &node->accesses;
    struct raft_sim_disk *disk = &node->process->disk;
    raft_time now = node->guest->sim->now;

    for (; accesses->count > 0 && disk->finishes > 0; disk->finishes--) {
        end_access(node);
    }
    disk->finishes = 0;

    while (accesses->count > 0 && raft_sim_disk_end(disk, accesses->waiting[0].began) <= now) {
        end_access(node);
    }

    turn->accesses_ended = accesses->ended;
    raft_time spent_latency = disk->has_been_slow ? disk->latency_max : 0;
    turn->is_disk_slow = raft_sim_disk_end(disk, now) > now + spent_latency;
}

void raft_guest_note_accesses(struct raft_guest_node *node)
{
    struct raft_guest_accesses *accesses = &node->accesses;
    uint64_t begun = count_begun(node);
    uint64_t known =
        accesses->count > 0 ? accesses->waiting[accesses->count - 1].last : accesses->ended;
    if (begun <= known) {
        return;
    }

    struct raft_sim_disk *disk = &node->process->disk;
    disk->has_been_slow = disk->is_slow_once;
    raft_sim_plans_note_effect(node->guest->sim->plans, disk->slow_once_plan);

    /* If the list is full, the new accesses end together with the newest ones in it. */
    if (accesses->count < RAFT_GUEST_ACCESS_TURNS) {
        accesses->waiting[accesses->count++].began = node->guest->sim->now;
    }
    accesses->waiting[accesses->count - 1].last = begun;
}

raft_time raft_guest_find_disk_due(const struct raft_guest_node *node)
{
    const struct raft_sim_disk *disk = &node->process->disk;
    raft_time now = node->guest->sim->now;
    if (node->accesses.count == 0) {
        return UINT64_MAX;
    }

    raft_time end =
        disk->finishes > 0 ? now : raft_sim_disk_end(disk, node->accesses.waiting[0].began);
    return end == UINT64_MAX ? end : raft_sim_process_time(node->process) + (MAX(end, now) - now);
}
