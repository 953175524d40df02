/* SPDX-License-Identifier: MIT */
/* Reads the status table directly, because the view may be older than the run's last command. */
#include "chaos/act.h"

#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"

enum { LINE_BYTES = 1024 };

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

/* Lists the nodes that the run has halted, or is about to halt. */
static void add_halted(struct chaos *chaos)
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
    add_halted(chaos);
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

void chaos_print_step(const struct chaos *chaos, const char *text)
{
    uint64_t ms = chaos_now_ms(chaos);
    if (chaos->call->json) {
        struct raft_json *json = new_object("raftctl.chaos_step/1", nullptr);
        raft_json_add_count(json, "ms", ms);
        raft_json_add_string(json, "command", text);
        print_object(json);
    } else if (!chaos->call->quiet) {
        printf("%8.3f s  %s\n", (double)ms / 1000, text);
    }
    (void)fflush(stdout); /* Faults are healed even if the output is closed. */
}

int chaos_run_step(struct chaos *chaos, const char *text)
{
    add_halted(chaos);

    /* With child.guard set, the guard undoes nothing before this command has ended. */
    chaos->child.guard = &chaos->guard;
    int code = undo_run_command(chaos->call, &chaos->child, text);
    chaos->child.guard = nullptr;

    /* A second signal kills the command, which then counts as done. */
    if (chaos_goes_on(chaos, code)) {
        chaos_own_keep_halted(chaos);
    }
    return code;
}

int chaos_act(struct chaos *chaos, const char *format, ...)
{
    char text[LINE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(text, sizeof text, format, arguments);
    va_end(arguments);

    chaos_print_step(chaos, text);
    return chaos_run_step(chaos, text);
}

/* The election timeout of a program is estimated from the gaps between its messages. Faults make
 * these gaps longer, and all time limits would grow with them. So the estimate of the undisturbed
 * cluster may only double. */
static void limit_timeout(struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    if (chaos->timeout_max != 0 || leader == nullptr) {
        return;
    }

    if (!raft_view_knows(leader, RAFT_KNOWN_TIMER) && leader->node.election_timeout != 0) {
        chaos->timeout_max = 2 * view->cluster.election_timeout;
    }
}

int chaos_make(struct chaos *chaos, const struct raft_fault_line *line)
{
    enum raft_fault_kind kind = line->kind;
    limit_timeout(chaos);

    /* A restart may lose keys, and a later write would hide that. */
    if (raft_fault_row(kind)->scope == RAFT_FAULT_OF_PROCESSES && kind != RAFT_FAULT_PAUSE) {
        chaos_tell_clients(chaos, chaos_answers_seal);
    }

    char text[LINE_BYTES];
    raft_fault_line_write(line, text, sizeof text);
    bool has_id = raft_fault_row(kind)->scope != RAFT_FAULT_OF_PROCESSES;
    if (has_id) {
        chaos_own_begin_fault(chaos);
    }

    int code = chaos_act(chaos, "%s", text);
    bool is_done = code == EXIT_DONE && chaos->child.signals_count <= 1;
    chaos->last_fault = has_id ? chaos_own_end_fault(chaos, is_done) : 0;

    chaos->writers.fault_ms = raft_clock_ms();
    if (code == EXIT_DONE) {
        chaos->made[kind]++;
    }
    return code;
}

bool chaos_is_halted_by_user(const struct chaos *chaos, uint32_t position)
{
    const struct raft_view_node *node = chaos_node(chaos, position);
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
        const struct raft_view_node *node = chaos_node(chaos, i);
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
    add_halted(chaos);

    int code = undo_faults(chaos->call, &chaos->child, &chaos->own);
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        chaos->nodes[i].until_ms = 0;
    }

    chaos->is_undone = chaos_goes_on(chaos, code);
    if (chaos->is_undone) {
        chaos->frozen = 0;
        chaos->own = (struct undo_baseline){.fault = 0};
        undo_guard_update(chaos->guard_file, &chaos->own);
    }
    return code;
}
