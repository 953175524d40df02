/* SPDX-License-Identifier: MIT
 *
 * Simulates the ids of data folders (node/founding/folders.h), and the loss of a disk.
 *
 * A simulated disk has a "label" with two ids, each 0 if there is none: `folder` is the disk's own,
 * and `founding` is that of the cluster's bootstrap. A disk is "registered" if the committed
 * configuration names its id for its node. The "founders" are the first voters, 1 to
 * options.voters.
 *
 * options.founding says how the cluster begins. NONE: there are no such ids. GIVEN: the founders
 * start with GIVEN_FOUNDING, as after `raftctl up`. ALL: all founders must meet. UPGRADE: the nodes
 * begin as a version without ids, and found the cluster later. Otherwise a majority founds it.
 *
 * A set of nodes is a mask with bit id - 1 for each.
 */
#include "node/founding/folders.h"

#include "base/assert.h"
#include "base/hash.h"
#include "log/origin.h"
#include "sim/internal.h"

enum { GIVEN_FOUNDING = 0x10001 }; /* the id of the founding with RAFT_SIM_FOUNDING_GIVEN */

static struct raft_log_label read_label(const struct raft_sim_process *process)
{
    struct raft_log_label label = {.folder = 0};
    enum raft_error error = raft_log_label(process->disk.log, &label);
    ASSERT(error == RAFT_OK); /* This call only reads the label. */
    return label;
}

/* Returns the id of the disk that has the node's vote; 0 = none. Until a configuration with disk
 * ids is applied, it is the id that a founder gets with GIVEN. */
static uint64_t find_registered_folder(const struct raft_sim *sim, raft_id id)
{
    return sim->folders_index != 0 ? sim->processes[id - 1].voter_folder
                                   : raft_folder_derive(GIVEN_FOUNDING, id);
}

void raft_sim_folders_fill(struct raft_sim_process *process, struct raft_node_options *options)
{
    const struct raft_sim *sim = process->sim;
    enum raft_sim_founding founding = sim->options.founding;
    bool is_founder_on_first_disk =
        process->id <= sim->options.voters && process->facts->wipes == 0;

    /* In an upgrade, a node runs a version without disk ids until it restarts with entries. */
    bool runs_old_version = founding == RAFT_SIM_FOUNDING_UPGRADE && !raft_sim_is_founded(sim) &&
                            read_label(process).folder == 0 &&
                            (process->lives == 1 || process->facts->disk.chain.count == 0);

    if (process->id <= sim->options.voters) {
        raft_config_voters(&options->config, sim->options.voters);
    }

    /* A node uses disk ids only if it exchanges its state with its peers. */
    options->compares = options->compares || founding != RAFT_SIM_FOUNDING_NONE;
    if (founding == RAFT_SIM_FOUNDING_NONE || runs_old_version) {
        return;
    }

    /* The id for a disk that has none yet. It differs in each life and is never 0. */
    options->folder = raft_hash_u64(raft_hash_u64(RAFT_HASH_SEED, process->id), process->lives) | 1;

    /* After the founding, the node may ask all nodes of its cluster file for the leader. */
    for (raft_id id = 1; id <= process->listed && read_label(process).founding != 0; id++) {
        (void)raft_config_set(&options->others, id, RAFT_MEMBER_LEARNER); /* cannot be full */
    }

    options->fresh = options->fresh && process->lives == 1;

    options->founding = RAFT_FOUNDING_MAJORITY;
    if (founding == RAFT_SIM_FOUNDING_ALL) {
        options->founding = RAFT_FOUNDING_ALL;
    } else if (founding == RAFT_SIM_FOUNDING_GIVEN) {
        options->founding = RAFT_FOUNDING_NEVER;
    }

    options->founded =
        founding == RAFT_SIM_FOUNDING_GIVEN && is_founder_on_first_disk ? GIVEN_FOUNDING : 0;
}

void raft_sim_folders_applied(struct raft_sim *sim, const struct raft_entry *entry)
{
    struct raft_voter_folders folders;
    if (entry->type != RAFT_ENTRY_CONFIG || entry->index <= sim->folders_index) {
        return;
    }

    raft_metadata_read_folders(raft_config_notes((struct raft_span){entry->data, entry->bytes}),
                               &folders);
    if (folders.founding != 0) {
        sim->folders_index = entry->index;
    }

    for (raft_id id = 1; id <= sim->options.nodes; id++) {
        const struct raft_voter_folder *voter = raft_metadata_find_voter(&folders, id);
        raft_sim_process(sim, id)->voter_folder = voter != nullptr ? voter->folder : 0;
    }
}

bool raft_sim_is_founded(const struct raft_sim *sim)
{
    return sim->folders_index != 0 || sim->options.founding == RAFT_SIM_FOUNDING_GIVEN;
}

void raft_sim_stop_old_version(struct raft_sim *sim, raft_id id)
{
    if (raft_sim_is_founded(sim) && read_label(raft_sim_process(sim, id)).folder == 0) {
        raft_sim_crash(sim, id, UINT32_MAX); /* The disk keeps all unfinished writes. */
    }
}

bool raft_sim_can_end_upgrade(struct raft_sim *sim, uint64_t set)
{
    struct raft_node_status status;
    raft_id leader = raft_sim_leader(sim);
    if (sim->options.founding != RAFT_SIM_FOUNDING_UPGRADE || raft_sim_is_founded(sim) ||
        leader == 0) {
        return false;
    }

    raft_node_status(raft_sim_node(sim, leader), &status);
    if (status.core.config.count == 1) { /* The upgrade needs heartbeats; a lone node sends none. */
        return false;
    }

    for (uint32_t i = 0; i < status.core.config.count; i++) {
        const struct raft_member *member = &status.core.config.members[i];
        const struct raft_sim_process *process = raft_sim_process(sim, member->id);
        bool is_voter = (member->flags & (RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER)) != 0;

        /* A learner that is down does not hold the upgrade back. */
        if (!is_voter && process->node == nullptr) {
            continue;
        }

        if ((set >> (member->id - 1) & 1) == 0 || read_label(process).folder == 0) {
            return false;
        }
    }
    return true;
}

/* A node is in the set for one of two reasons. It has not stored the founding, and so counts as
 * empty; that does not apply with ALL. Or it is a founder or has lost a disk, and its present disk
 * is not registered. */
uint64_t raft_sim_unregistered(const struct raft_sim *sim)
{
    enum raft_sim_founding founding = sim->options.founding;
    uint64_t set = 0;
    if (founding == RAFT_SIM_FOUNDING_NONE ||
        (founding == RAFT_SIM_FOUNDING_UPGRADE && !raft_sim_is_founded(sim))) {
        return 0;
    }

    for (raft_id id = 1; id <= sim->started_max; id++) {
        const struct raft_sim_process *process = &sim->processes[id - 1];
        const struct raft_log_label label = read_label(process);
        uint64_t registered = find_registered_folder(sim, id);
        bool has_other_folder = registered == 0 || label.folder != registered;
        bool needs_same_folder = id <= sim->options.voters || process->facts->wipes > 0;
        bool lacks_founding = label.founding == 0 && founding != RAFT_SIM_FOUNDING_ALL;
        if (lacks_founding || (needs_same_folder && has_other_folder)) {
            set |= UINT64_C(1) << (id - 1);
        }
    }
    return set;
}

bool raft_sim_is_copy(const struct raft_sim *sim, raft_id id)
{
    const struct raft_sim_process *process = &sim->processes[id - 1];
    return raft_folder_is_related(read_label(process).folder, find_registered_folder(sim, id));
}

uint64_t raft_sim_without_founding(const struct raft_sim *sim)
{
    uint64_t set = 0;
    for (uint32_t i = 0; i < sim->started_max; i++) {
        set |= (uint64_t)(read_label(&sim->processes[i]).founding == 0) << i;
    }
    return set;
}

bool raft_sim_could_found_again(const struct raft_sim *sim, raft_id id)
{
    uint32_t founders = sim->options.voters;
    uint32_t empty = 0;
    if (id > founders || sim->options.founding == RAFT_SIM_FOUNDING_GIVEN) {
        return false;
    }

    for (raft_id other = 1; other <= founders; other++) {
        if (other == id || read_label(&sim->processes[other - 1]).founding == 0) {
            empty++;
        }
    }

    return sim->options.founding == RAFT_SIM_FOUNDING_ALL ? empty == founders
                                                          : 2 * empty > founders;
}

/* Crashes the node and gives it an empty disk. Without disk ids it then votes as if nothing were
 * lost, so safety is not judged any more. */
void raft_sim_wipe(struct raft_sim *sim, raft_id id)
{
    struct raft_sim_process *process = raft_sim_process(sim, id);
    raft_sim_crash(sim, id, 0);

    raft_sim_disk_finish(&process->disk);
    process->disk = (struct raft_sim_disk){.log = nullptr};
    raft_sim_disk_init(&process->disk, sim, id);
    process->unknown = 0;

    raft_sim_report(process, &(struct raft_check_event){.kind = RAFT_ON_WIPE});
    if (sim->options.founding == RAFT_SIM_FOUNDING_NONE) {
        sim->audit->without = RAFT_SIM_UNCHECKED;
        sim->has_forgotten = true;
    }

    raft_sim_trace(sim, RAFT_SIM_WORLD, id, "loses its store");
}
