/* SPDX-License-Identifier: MIT
 *
 * The fault "copy": a node restarts on an older copy of its disk, or many nodes on exact copies, as
 * when their folders are moved. Each copy has a new folder id, so it is not registered as a voter.
 * Without a majority of registered folders, all members must vote in an election
 * (node/founding/copies.c).
 */
#include "log/origin.h"
#include "sim/inject.h"

enum {
    MOVE_PERMILLE = 300,       /* the chance that this fault also moves folders */
    MOVE_NODE_PERMILLE = 800,  /* the chance that such a move includes a given non-leader */
    SKIP_LEADER_PERMILLE = 600 /* the chance that it leaves out the leader */
};

static uint32_t copy_stream(void)
{
    return raft_sim_inject_stream(RAFT_SIM_FAULT_COPY);
}

/* Copies the node's disk, and what the checkers know of it (`facts`). */
void raft_sim_copy_take(const struct raft_sim_process *process, struct raft_sim_copy *copy)
{
    raft_log_close(&copy->log);
    copy->log = raft_log_memory_copy(process->disk.log, 0);
    copy->snapshot = process->disk.snapshot;
    copy->facts.term = process->facts->disk.term;
    copy->facts.vote = process->facts->disk.vote;
    copy->facts.commit = process->facts->disk.commit;
    raft_chain_copy(&copy->facts.chain, &process->facts->disk.chain,
                    process->facts->disk.chain.count);
}

/* Replaces the disk of a node that is down with the copy. For the checkers this is a new disk,
 * which has promised nothing. Each node also gets a cluster file that lists all nodes. */
void raft_sim_copy_put_back(struct raft_sim_process *process, const struct raft_sim_copy *copy)
{
    struct raft_audit_disk *facts = &process->facts->disk;
    uint64_t random = raft_sim_below(process->sim, copy_stream(), UINT32_MAX);
    for (raft_id id = 1; id <= process->sim->started_max; id++) {
        raft_sim_process(process->sim, id)->listed = process->sim->started_max;
        raft_sim_addresses_reload(raft_sim_process(process->sim, id));
    }

    raft_log_close(&process->disk.log);
    uint64_t folder_seed = ((process->facts->wipes + 1) << 20) ^ random; /* for a new folder id */
    process->disk.log = raft_log_memory_copy(copy->log, folder_seed);
    raft_log_memory_fail(process->disk.log, process->disk.full ? RAFT_FULL : RAFT_OK);
    process->disk.snapshot = copy->snapshot;

    raft_sim_report(process, &(struct raft_check_event){.kind = RAFT_ON_WIPE});
    facts->term = copy->facts.term;
    facts->vote = copy->facts.vote;
    facts->commit = copy->facts.commit;
    raft_chain_copy(&facts->chain, &copy->facts.chain, copy->facts.chain.count);
}

/* Restarts many nodes on exact copies, if all members can vote and a quorum has its data. */
static void move_folders(struct raft_sim *sim)
{
    struct raft_sim_copy exact = {.log = nullptr};
    /* A disk that is not registered is either emptied or a copy. Bit id - 1 stands for a node. */
    uint64_t emptied_disks = raft_sim_unregistered(sim);
    for (raft_id id = 1; id <= sim->started_max; id++) {
        emptied_disks &= ~((uint64_t)raft_sim_is_copy(sim, id) << (id - 1));
    }

    if ((raft_sim_gone(sim) | raft_sim_repairing(sim)) != 0 ||
        !raft_audit_can_go_on(sim->audit, ~emptied_disks)) {
        return;
    }

    /* A leader that has not noticed an emptied disk yet could take the vote from a copy. */
    bool skips_leader =
        emptied_disks == 0 && raft_sim_chance(sim, copy_stream(), SKIP_LEADER_PERMILLE);

    for (raft_id id = 1; id <= sim->started_max; id++) {
        struct raft_sim_process *process = raft_sim_process(sim, id);
        bool leads = process->facts->role == RAFT_ROLE_LEADER;
        bool is_moved =
            leads ? !skips_leader : raft_sim_chance(sim, copy_stream(), MOVE_NODE_PERMILLE);
        if (is_moved) {
            raft_sim_inject_crash(sim, id);
            raft_sim_copy_take(process, &exact);
            raft_sim_copy_put_back(process, &exact);
            raft_sim_trace(sim, RAFT_SIM_WORLD, id, "gets an exact copy of its disk");
        }
    }
    raft_sim_copy_finish(&exact);
}

/* The first call for a node takes a copy. A later one puts it back, if a quorum keeps its data. */
void raft_sim_inject_copy(struct raft_sim *sim, raft_id id)
{
    struct raft_sim_process *process = raft_sim_process(sim, id);
    uint32_t move_permille = MOVE_PERMILLE;
    if (!raft_sim_is_founded(sim)) {
        return;
    }

    if (process->copy.log == nullptr) {
        raft_sim_copy_take(process, &process->copy);
    } else if (raft_sim_inject_may_lose(sim, id)) {
        raft_sim_inject_crash(sim, id);
        raft_sim_copy_put_back(process, &process->copy);
        raft_sim_copy_finish(&process->copy);
        raft_sim_trace(sim, RAFT_SIM_WORLD, id, "gets an older copy of its disk");
        move_permille = 2 * MOVE_PERMILLE; /* to test an election with an old copy */
    }

    if (raft_sim_chance(sim, copy_stream(), move_permille)) {
        move_folders(sim);
    }
}

void raft_sim_copy_finish(struct raft_sim_copy *copy)
{
    raft_log_close(&copy->log);
    raft_chain_finish(&copy->facts.chain);
    *copy = (struct raft_sim_copy){.log = nullptr};
}
