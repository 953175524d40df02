/* SPDX-License-Identifier: MIT
 *
 * Fills the records of the status table from the state of simulated nodes.
 */
#include "story/view.h"

#include <stdio.h>
#include <string.h>

#include "publish/publish.h"

/* A node has times of its own clock; 0 = none. Adding the offset gives the world's time, also if
 * the node's clock is ahead: the sum wraps around. */
static void use_world_time(struct raft_shm_node *record, struct raft_sim_process *process)
{
    raft_time offset = process->sim->now - raft_sim_process_time(process);
    if (record->heard != 0) {
        record->heard += offset;
    }
    if (record->election_deadline != 0) {
        record->election_deadline += offset;
    }
    for (uint32_t i = 0; i < record->peers_count; i++) {
        if (record->peers[i].heard != 0) {
            record->peers[i].heard += offset;
        }
    }
}

/* Only the committed members: the nodes that run may never get a later change. */
static void fill_stored_members(struct raft_shm_node *record,
                                const struct raft_sim_process *process)
{
    const struct raft_check_config *stored =
        raft_audit_config(process->sim->audit, &process->facts->disk.chain, record->commit);
    record->config_index = stored->index;
    record->config_committed = 1;

    for (uint32_t i = 0; i < process->sim->options.nodes; i++) {
        uint32_t flags = ((stored->voters >> i & 1) != 0 ? RAFT_MEMBER_VOTER : 0) |
                         ((stored->old >> i & 1) != 0 ? RAFT_MEMBER_OLD_VOTER : 0) |
                         ((stored->learners >> i & 1) != 0 ? RAFT_MEMBER_LEARNER : 0) |
                         ((stored->joining >> i & 1) != 0 ? RAFT_MEMBER_JOINING : 0);
        (void)raft_config_set(&record->config, i + 1, flags); /* All nodes fit. */
    }
}

/* For a node that is down. Its incarnation matches no life so far, so it is not current. As in a
 * real cluster it keeps its last commit index, although its disk may have a lower one. */
static struct raft_shm_node make_record_from_disk(const struct raft_sim_process *process)
{
    const struct raft_chain *chain = &process->facts->disk.chain;
    raft_index shown = process->facts->commit;
    raft_index stored = process->facts->disk.commit;
    return (struct raft_shm_node){.incarnation = process->lives + 1,
                                  .id = process->id,
                                  .term = process->facts->disk.term,
                                  .vote = process->facts->disk.vote,
                                  .commit = shown > stored ? shown : stored,
                                  .unknown = process->unknown,
                                  .first = 1,
                                  .last = chain->count,
                                  .durable = chain->count,
                                  .last_term = raft_chain_last(chain).term,
                                  .written = process->sim->now};
}

struct raft_shm_node raft_story_record(struct raft_sim_process *process)
{
    if (process->node == nullptr) {
        struct raft_shm_node stored = make_record_from_disk(process);
        fill_stored_members(&stored, process);
        return stored;
    }

    struct raft_node_status status;
    struct raft_comms_counters counters;
    struct raft_shm_node record = {.incarnation = process->lives, .id = process->id};

    raft_node_status(process->node, &status);
    raft_comms_counters(process->comms, &counters);
    raft_publish_status(&record, &status, &counters);
    use_world_time(&record, process);
    record.timer = process->due;
    record.written = process->sim->now;
    return record;
}

void raft_story_correct_view(struct raft_sim *sim, struct raft_view *view)
{
    view->leader = raft_sim_leader(sim);
    if (view->leader != 0 && view->health == RAFT_HEALTH_NO_LEADER) {
        view->health = view->up < view->nodes_count ? RAFT_HEALTH_DEGRADED : RAFT_HEALTH_HEALTHY;
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        struct raft_view_node *node = &view->nodes[i];
        node->stale_leader = node->stale_leader && node->id != view->leader;
        if (node->service.process == RAFT_SHM_PROCESS_PAUSED) {
            node->process = RAFT_SHM_PROCESS_PAUSED;
        }
    }
}

static void read_node(struct raft_sim_process *process, struct raft_view_node *node)
{
    enum raft_shm_process up = process->paused ? RAFT_SHM_PROCESS_PAUSED : RAFT_SHM_PROCESS_UP;
    *node =
        (struct raft_view_node){.id = process->id,
                                .slot = process->id - 1,
                                .process = process->node == nullptr ? RAFT_SHM_PROCESS_DOWN : up,
                                .has_record = true,
                                .frozen = raft_sim_is_frozen(process->sim, process->id),
                                .service = {.incarnation = process->lives},
                                .node = raft_story_record(process)};
    node->parked = node->frozen && node->process == RAFT_SHM_PROCESS_UP;

    if (process->node != nullptr &&
        raft_node_is_unregistered(process->node)) { /* It has no vote. */
        enum raft_wait_kind kind = raft_node_wait(process->node).kind;
        uint64_t wait_flag = kind == RAFT_WAIT_COPY || kind == RAFT_WAIT_ABSENT
                                 ? RAFT_SHM_WAITS_AS_COPY
                                 : RAFT_SHM_WAITS_FOR_VOTE;
        node->node.waiting = raft_node_wait_is_for_vote(kind) ? wait_flag : 0;
    }
}

void raft_story_view(struct raft_sim *sim, struct raft_view *view)
{
    memset(view, 0, offsetof(struct raft_view, nodes)); /* read_node() fills the large `nodes`. */
    (void)snprintf(view->name, sizeof view->name, "sim");
    view->now = sim->now;
    view->frozen = raft_sim_is_frozen(sim, RAFT_SIM_ALL);
    view->cluster.election_timeout = sim->options.election_timeout;
    view->cluster.lacks = sim->guest != nullptr ? RAFT_CAN_REPORT | RAFT_CAN_SHOW_LOG : 0;

    view->nodes_count = sim->options.nodes;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        read_node(&sim->processes[i], &view->nodes[i]);
    }

    view->faults = sim->faults;
    view->topology = sim->topology;
    (void)raft_faults_expire(&view->faults, view->now); /* The count is not needed. */

    raft_view_judge(view);
    raft_story_correct_view(sim, view);
}
