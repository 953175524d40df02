/* SPDX-License-Identifier: MIT */
/* Names paused and stopped nodes, and the command that brings them back. */
#include "explain/inactive_nodes.h"

void write_same_cluster(const struct call *call, char command[SAME_CLUSTER_BYTES])
{
    raft_text_format(command, SAME_CLUSTER_BYTES, "raftctl");
    if (options_typed(&call->options, "cluster")) {
        append(command, SAME_CLUSTER_BYTES, " -c %s", call->paths.name);
    }
}

static void say_nodes_in_state(const struct call *call, const struct raft_target *nodes,
                               enum raft_shm_process state, const char *verb)
{
    /* The processes of a connected cluster are only watchers of its nodes. */
    const struct raft_view *view = call->view;
    if (raft_view_is_connected(view)) {
        return;
    }

    struct raft_target found = {.count = 0};
    uint32_t count = nodes != nullptr ? nodes->count : view->nodes_count;
    for (uint32_t i = 0; i < count; i++) {
        const struct raft_view_node *node =
            nodes != nullptr ? raft_view_find(view, nodes->ids[i]) : &view->nodes[i];
        if (node != nullptr && node->process == state) {
            found.ids[found.count++] = node->id;
        }
    }
    if (found.count == 0) {
        return;
    }

    char command[SAME_CLUSTER_BYTES];
    write_same_cluster(call, command);
    fflush(stdout); /* The result comes first, even if both streams go to one file. */
    say(call, "%s %s %s; %s %s with: %s %s %s", names_of(&found).text,
        found.count == 1 ? "is" : "are", raft_shm_process_name(state), verb,
        found.count == 1 ? "it" : "them", command, verb,
        raft_text_nodes(found.ids, found.count, UINT64_MAX, RAFT_NODES_TARGET).text);
}

void say_paused_nodes(const struct call *call, const struct raft_target *nodes)
{
    say_nodes_in_state(call, nodes, RAFT_SHM_PROCESS_PAUSED, "resume");
}

void say_stopped_nodes(const struct call *call, const struct raft_target *nodes)
{
    say_nodes_in_state(call, nodes, RAFT_SHM_PROCESS_DOWN, "start");
}

void say_how_to_start(const struct call *call)
{
    const struct raft_view *view = call->view;

    /* `start` needs a supervisor. */
    if (!view->supervised) {
        return;
    }

    bool has_down = false;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        has_down |= view->nodes[i].process == RAFT_SHM_PROCESS_DOWN;
    }

    if (has_down && raft_view_can(view, RAFT_CAN_CONTROL)) {
        char command[SAME_CLUSTER_BYTES];
        write_same_cluster(call, command);
        fprintf(stderr, "  Start the nodes that are down with: %s start down\n", command);
    }
}
