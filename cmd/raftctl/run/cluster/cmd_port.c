/* SPDX-License-Identifier: MIT
 *
 * port: prints the addresses at which clients reach the nodes.
 */
#include <stdlib.h>
#include <string.h>

#include "base/buffer.h"
#include "base/quote.h"
#include "command/arguments.h"
#include "output/addresses.h"

static int run_port(struct call *call);

static const struct option_row port_options[] = {
    TEXT_OPTION(0, "format", "TEXT", nullptr,
                "template for each address, such as '{host}:{port3}'"),
    FLAG_OPTION(0, "env", "print the variables for the server's own client, as shell commands"),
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
               "  etcdctl --endpoints \"$(raftctl port)\" member list\n"
               "  eval \"$(raftctl port --env)\"",
    .options = port_options,
    .completes = "targets",
    .completes_rest = "targets",
    .flags = COMMAND_TARGETS | COMMAND_NO_JSON | COMMAND_PRINTS_VALUE,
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

/* A value that differs between the nodes becomes a list with commas. So does one whose format ends
 * with a comma: libpq wants as many hosts as ports. */
static void print_variable(const struct call *call, const struct addresses *addresses,
                           const char *name, const char *format)
{
    struct raft_buffer list = {};
    char *first = addresses_fill(call, addresses, 0, format);
    bool is_item = first[0] != 0 && strchr(format, 0)[-1] == ',';
    bool differs = is_item;
    for (uint32_t i = 0; i < addresses->nodes.count; i++) {
        char *value = addresses_fill(call, addresses, i, format);
        differs |= strcmp(value, first) != 0;
        raft_buffer_add(&list, value, is_item ? strlen(value) - 1 : strlen(value));
        raft_buffer_add(&list, i + 1 < addresses->nodes.count ? "," : "", 1);
        free(value);
    }

    printf("export %s=%s\n", name, raft_quote_word(differs ? list.data : first).text);
    free(first);
    free(list.data);
}

static void print_variables(const struct call *call, const struct addresses *addresses)
{
    const struct raft_recipe_pairs *env = &addresses->recipe.client_env;
    if (env->count == 0) {
        fatal(call, EXIT_USAGE,
              "--env requires a recipe with the field client_env, such as etcd-tls");
    }

    for (uint32_t i = 0; i < env->count && addresses->nodes.count > 0; i++) {
        print_variable(call, addresses, env->list[i].name, env->list[i].text);
    }
}

static int run_port(struct call *call)
{
    static struct addresses addresses;
    bool wants_variables = options_given(&call->options, "env");
    if (wants_variables && options_given(&call->options, "format")) {
        fatal(call, EXIT_USAGE, "--env and --format cannot be combined");
    }

    must(call_open(call, true));
    must(call_spec(call, &addresses.spec));
    must(find_target(call, &addresses.spec, &addresses.nodes));

    addresses.format = options_text(&call->options, "format", nullptr);
    addresses_prepare(call, &addresses);
    if (wants_variables) {
        print_variables(call, &addresses);
    } else {
        addresses_print(call, &addresses);
    }
    return EXIT_DONE;
}
