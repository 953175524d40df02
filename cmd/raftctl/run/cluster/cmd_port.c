/* SPDX-License-Identifier: MIT
 *
 * port: prints the addresses at which clients reach the nodes.
 */
#include <string.h>

#include "command/arguments.h"
#include "output/addresses.h"

static int run_port(struct call *call);

static const struct option_row port_options[] = {
    TEXT_OPTION(0, "format", "TEXT", nullptr,
                "template for each address, such as '{host}:{port3}'"),
    {.kind = OPTION_END},
};

const struct command command_port = {
    .name = "port",
    .group = GROUP_TOOLS,
    .summary = "print the client addresses of nodes",
    .usage = "[TARGET...]",
    .details = "Prints the addresses that clients connect to, separated by commas. For a socket\n"
               "server, these are the server's own addresses (see `raftctl help servers`). For\n"
               "other nodes, they are the HTTP addresses.\n"
               "\n"
               "Examples:\n"
               "  raftctl port leader\n"
               "  etcdctl --endpoints \"$(raftctl port)\" member list",
    .options = port_options,
    .completes = "targets",
    .completes_rest = "targets",
    .flags = COMMAND_TARGETS | COMMAND_NO_JSON,
    .args_max = -1,
    .check = check_targets,
    .run = run_port,
};

/* Finds the nodes that the argument names. For a stopped cluster this works only with a recipe:
 * servers keep their ports, but raftctl's own nodes may get others. */
static int find_target(const struct call *call, const struct raft_spec *spec,
                       struct raft_target *target)
{
    const char *text = call->argc > 0 ? call->argv[0] : "all";
    if (view_runs(call->view)) {
        return call_target(call, text, target);
    }

    if (!raft_spec_has_recipe(spec)) {
        return call_stopped(call);
    }

    target->count = strcmp(text, "all") == 0 ? spec->nodes_count : 1;
    for (uint32_t i = 0; i < target->count; i++) {
        target->ids[i] = spec->nodes[i].id;
    }
    return strcmp(text, "all") == 0 ? EXIT_DONE : call_stored_node(call, spec, text, target->ids);
}

static int run_port(struct call *call)
{
    static struct addresses addresses;

    must(call_open(call, true));
    must(call_spec(call, &addresses.spec));
    must(find_target(call, &addresses.spec, &addresses.nodes));

    addresses_prepare(call, &addresses);
    addresses_print(call, &addresses);
    return EXIT_DONE;
}
