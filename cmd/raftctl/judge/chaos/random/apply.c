/* SPDX-License-Identifier: MIT
 *
 * Turns each drawn fault of `chaos` into a command, and runs it.
 */
#include "chaos/random/apply.h"

#include <string.h>

#include "chaos/act.h"
#include "chaos/needed.h"

int chaos_revive_nodes(struct chaos *chaos, bool is_all)
{
    int code = chaos_needed_revive(chaos, is_all);
    for (uint32_t i = 0; i < chaos->before.nodes.count && code == EXIT_DONE; i++) {
        if (chaos->nodes[i].until_ms != 0 &&
            (is_all || chaos->nodes[i].until_ms <= chaos_now_ms(chaos))) {
            chaos->nodes[i].until_ms = 0;
            code = chaos_act(chaos, "%s n%u", chaos->nodes[i].is_killed ? "start" : "resume",
                             chaos->before.nodes.ids[i]);

            /* The node may have lost data in its restart, so the clients read all keys again. */
            if (chaos->nodes[i].is_killed) {
                chaos_tell_clients(chaos, chaos_answers_demand);
            }
        }
    }
    return code;
}

int chaos_start_together(struct chaos *chaos)
{
    char line[520] = "start ";
    uint64_t killed = 0;
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        if (chaos->nodes[i].until_ms != 0 && chaos->nodes[i].is_killed) {
            char step[32] = ""; /* Scripts may rely on one step for each start. */
            append(step, sizeof step, "start n%u", chaos->before.nodes.ids[i]);
            chaos_print_step(chaos, step);
            chaos->nodes[i].until_ms = 0;
            killed |= UINT64_C(1) << i;
        }
    }

    if (killed == 0) {
        return EXIT_DONE;
    }

    undo_write_nodes(&chaos->before, killed, line + strlen(line), sizeof line - strlen(line));
    int code = chaos_run_step(chaos, line);
    chaos_tell_clients(chaos, chaos_answers_demand);
    return code;
}

/* A "cut" in this file is a power cut, with or without torn writes, and not a cut link. */
static bool is_cut(const struct chaos_fault *fault)
{
    return (CHAOS_CUTS >> fault->kind & 1) != 0;
}

/* Returns the node of the application whose site the fault hits. */
static raft_id find_site(const struct chaos *chaos)
{
    const struct chaos_fault *fault = &chaos->next;
    raft_id leader = fault->is_leader ? chaos->call->view->leader : 0;

    return leader != 0 ? leader : chaos->before.nodes.ids[__builtin_ctzll(fault->nodes)];
}

static uint64_t find_needed_nodes(const struct chaos *chaos)
{
    return chaos->next.is_site ? chaos_needed_find_site(chaos, find_site(chaos))
                               : chaos->next.needed;
}

/* Cuts a site, or some needed nodes, off from all other nodes. */
static int cut_needed_nodes(struct chaos *chaos)
{
    char group[512] = "";
    if (chaos->next.is_site) {
        append(group, sizeof group, "n%u", find_site(chaos));
    }
    chaos_needed_name(chaos, find_needed_nodes(chaos), group, sizeof group);

    /* The only site has no others from which it could be cut off. */
    if (chaos->next.is_site && chaos->call->view->nodes_count == 1 &&
        find_needed_nodes(chaos) == chaos->call->view->needed.slots) {
        return EXIT_DONE;
    }

    const struct raft_fault_line line = {RAFT_FAULT_PARTITION,
                                         .duration = chaos->next.for_ms * 1000, .adds = true,
                                         .count = 1, .words = {group}};
    return chaos_make(chaos, &line);
}

/* Makes a fault of processes, disks or clocks. Only a power cut hits a node that is killed or
 * paused. */
static int hit_nodes(struct chaos *chaos, bool stops_nodes)
{
    const struct chaos_fault *fault = &chaos->next;
    const struct raft_target *nodes = &chaos->before.nodes;
    char names[512] = "";
    raft_id leader = fault->is_leader ? chaos->call->view->leader : 0;

    for (uint32_t i = 0; i < nodes->count; i++) {
        bool is_hit = leader != 0 ? nodes->ids[i] == leader : (fault->nodes >> i & 1) != 0;
        if (!is_hit || (chaos->nodes[i].until_ms != 0 && !is_cut(fault))) {
            continue;
        }

        /* A node that has exited by itself cannot be paused until it is up again. */
        const struct raft_view_node *node = raft_view_find(chaos->call->view, nodes->ids[i]);
        if (fault->kind == RAFT_FAULT_PAUSE && node != nullptr && node->service.restarts > 0 &&
            !raft_view_is_up(node)) {
            continue;
        }

        /* The run would start or resume such a node afterwards. */
        if (stops_nodes && chaos_is_halted_by_user(chaos, i)) {
            continue;
        }

        raft_text_join(names, sizeof names, ",", "n%u", nodes->ids[i]);
        if (stops_nodes) {
            chaos->nodes[i].until_ms = chaos_now_ms(chaos) + fault->for_ms;
            chaos->nodes[i].is_killed = fault->kind != RAFT_FAULT_PAUSE;
        }
    }

    if (fault->kind == RAFT_FAULT_CRASH || fault->kind == RAFT_FAULT_PAUSE) {
        chaos_needed_name(chaos, chaos_needed_claim(chaos, find_needed_nodes(chaos)), names,
                          sizeof names);
    }

    const struct raft_fault_line line = {fault->kind,
                                         .link.quality[RAFT_LINK_DELAY] = fault->delay_ms * 1000,
                                         .duration = stops_nodes ? 0 : fault->for_ms * 1000,
                                         .count = 1,
                                         .words = {names},
                                         .clock = fault->clock};
    return names[0] != 0 ? chaos_make(chaos, &line) : EXIT_DONE;
}

int chaos_make_next(struct chaos *chaos)
{
    struct chaos_fault *fault = &chaos->next;

    /* Raft does not survive a restart without stored data. So a power cut is left out, like a
     * crash, until a node has written a file. */
    if (is_cut(fault) && chaos->lacks_files) {
        return EXIT_DONE;
    }

    switch (raft_fault_row(fault->kind)->scope) {
    case RAFT_FAULT_OF_PROCESSES:
        return hit_nodes(chaos, true);
    case RAFT_FAULT_OF_DISKS:
    case RAFT_FAULT_OF_CLOCKS:
        return hit_nodes(chaos, false);
    case RAFT_FAULT_OF_LINKS:
        break;
    }

    if (fault->is_site || fault->needed != 0) {
        return cut_needed_nodes(chaos);
    }

    /* The leader is known only when the fault is made, so it replaces the drawn node. */
    if (fault->is_leader && chaos->call->view->leader != 0) {
        (void)snprintf(fault->words, sizeof fault->words, "isolate n%u", chaos->call->view->leader);
    }

    /* The line is only written as a command, so one word can hold all its arguments. */
    const struct raft_fault_line line = {fault->kind, .duration = fault->for_ms * 1000,
                                         .adds = true, .count = 1, .words = {fault->words}};
    return chaos_make(chaos, &line);
}
