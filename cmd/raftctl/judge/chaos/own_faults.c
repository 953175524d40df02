/* SPDX-License-Identifier: MIT */
/* Reads the status table directly, because the view may be older than the run's last command. */
#include "chaos/own_faults.h"

#include <string.h>
#include <unistd.h>

static void add_node(struct raft_target *list, raft_id id)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (list->ids[i] == id) {
            return;
        }
    }

    if (list->count < RAFT_NODES_MAX) {
        list->ids[list->count++] = id;
    }
}

void chaos_own_add_halted(struct chaos *chaos)
{
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        if (chaos->nodes[i].until_ms != 0 || chaos->before.nodes.ids[i] == chaos->frozen) {
            add_node(&chaos->own.nodes, chaos->before.nodes.ids[i]);
        }
    }
    undo_guard_update(chaos->guard_file, &chaos->own);
}

void chaos_own_keep_halted(struct chaos *chaos)
{
    chaos->own.nodes.count = 0;
    chaos_own_add_halted(chaos);
}

/* If the table cannot be read, the view's faults are the best that is known. */
static const struct raft_faults *read_faults(const struct chaos *chaos)
{
    static struct raft_faults faults; /* static because it is large */
    uint64_t epoch = 0;
    bool is_read = raft_shm_faults_read(chaos->call->shm, &epoch, &faults) && faults.next_id != 0;
    return is_read ? &faults : &chaos->call->view->faults;
}

void chaos_own_begin_fault(struct chaos *chaos)
{
    chaos->own.fault = read_faults(chaos)->next_id;
    chaos->own.maker = getpid(); /* It makes no fault itself, so none counts before the command. */
    chaos->child.pid_file = &chaos->guard_file;
}

uint64_t chaos_own_end_fault(struct chaos *chaos, bool is_done)
{
    chaos->own.maker = chaos->child.pid;
    chaos->child.pid_file = nullptr;

    /* The supervisor may still receive the request of a command that has failed or was killed. */
    if (!is_done) {
        return 0;
    }

    uint64_t made = 0;
    const struct raft_faults *faults = read_faults(chaos);
    uint64_t active[RAFT_FAULTS_MAX] = {0};
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &faults->list[i];
        if (!undo_has_fault(chaos->call, &chaos->own, fault)) {
            continue;
        }

        active[i] = fault->id;
        if (fault->id >= chaos->own.fault) {
            made = fault->id;
        }
    }

    memcpy(chaos->own.faults, active, sizeof active);
    chaos->own.fault = 0;
    undo_guard_update(chaos->guard_file, &chaos->own);
    return made;
}

bool chaos_is_halted_by_user(const struct chaos *chaos, uint32_t position)
{
    const struct raft_view_node *node =
        raft_view_find(chaos->call->view, chaos->before.nodes.ids[position]);
    struct raft_shm_service service;
    if (chaos->nodes[position].until_ms != 0 || node == nullptr ||
        !raft_shm_service_read(chaos->call->shm, node->slot, &service)) {
        return false;
    }

    return service.process == RAFT_SHM_PROCESS_PAUSED ||
           service.process == RAFT_SHM_PROCESS_STOPPING ||
           (service.process == RAFT_SHM_PROCESS_DOWN && service.exit_asked != 0);
}

static void add_dead_nodes(struct chaos *chaos)
{
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        const struct raft_view_node *node =
            raft_view_find(chaos->call->view, chaos->before.nodes.ids[i]);
        if (node != nullptr && node->process == RAFT_SHM_PROCESS_DOWN &&
            node->service.exit_asked == 0) {
            add_node(&chaos->own.nodes, node->id);
        }
    }
}

int chaos_own_undo(struct chaos *chaos)
{
    if (!chaos_is_passive(chaos)) {
        add_dead_nodes(chaos);
    }
    chaos_own_add_halted(chaos);

    int code = undo_faults(chaos->call, &chaos->child, &chaos->own);
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        chaos->nodes[i].until_ms = 0;
    }

    chaos->is_undone = code == EXIT_DONE && chaos->child.signal == 0;
    if (chaos->is_undone) {
        chaos->frozen = 0;
        chaos->own = (struct undo_baseline){.fault = 0};
        undo_guard_update(chaos->guard_file, &chaos->own);
    }
    return code;
}
