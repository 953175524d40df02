/* SPDX-License-Identifier: MIT
 *
 * proxy: gives a named client its own address for each node. This process is the client's relay, as
 * with exec, but the client connects to it explicitly, so nothing has to be intercepted.
 */
#include <errno.h>
#include <poll.h>
#include <string.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/process.h"
#include "command/arguments.h"
#include "inject/named_client.h"
#include "output/addresses.h"
#include "shm/clients.h"

enum { CHECK_MS = 250 }; /* how often to check that the cluster is still running */

static void check_proxy(struct call *call);
static int run_proxy(struct call *call);

static const struct option_row proxy_options[] = {
    TEXT_OPTION(0, "format", "TEXT", nullptr,
                "forward and print this address, such as '{host}:{port3}'"),
    {.kind = OPTION_END},
};

const struct command command_proxy = {
    .name = "proxy",
    .group = GROUP_TOOLS,
    .summary = "proxy a client's connections so that faults can target them",
    .usage = "NAME [TARGET...]",
    .details = "Opens a loopback port for each node, or for the given nodes, and prints the\n"
               "addresses in the format of `port`. Connections to these addresses belong to the\n"
               "client NAME, which you can use in `partition`, `link` and `heal`. The proxy runs\n"
               "until it is interrupted or the cluster stops.\n"
               "\n"
               "To choose between `proxy` and `exec`, see \"A client inside the test process\" in\n"
               "`raftctl help testing`.\n"
               "\n"
               "The addresses survive node restarts. While a node is down, connections to it are\n"
               "reset. Connections from users other than you and root are refused. Without\n"
               "targets, the proxy prints its addresses again whenever a node is added.\n"
               "\n"
               "Examples:\n"
               "  read -r servers < <(raftctl proxy app)  # returns when the proxy is ready\n"
               "  ./app \"$servers\" &\n"
               "  raftctl partition isolate app",
    .options = proxy_options,
    .completes = "clients",
    .completes_rest = "targets",
    .flags = COMMAND_NO_JSON | COMMAND_NO_SCRIPT,
    .args_min = 1,
    .args_max = -1,
    .check = check_proxy,
    .run = run_proxy,
};

/* The view is older than the description, which may have lost a node whose addition was undone. */
static void drop_removed_nodes(struct addresses *addresses)
{
    struct raft_target *nodes = &addresses->nodes;
    uint32_t count = 0;
    for (uint32_t i = 0; i < nodes->count; i++) {
        if (raft_spec_find(&addresses->spec, nodes->ids[i]) != nullptr) {
            nodes->ids[count++] = nodes->ids[i];
        }
    }
    nodes->count = count;
}

static void find_addresses(const struct call *call, struct addresses *addresses)
{
    char targets[ARGUMENTS_TEXT] = "all";
    if (call->argc > 1 &&
        !raft_target_join(call->argc - 1, call->argv + 1, targets, sizeof targets)) {
        fatal(call, EXIT_USAGE, "too many arguments: %d", call->argc);
    }

    must(call_spec(call, &addresses->spec));
    must(call_target(call, targets, &addresses->nodes));
    if (call->argc == 1) {
        drop_removed_nodes(addresses);
    }

    addresses->format = options_text(&call->options, "format", nullptr);
    addresses_prepare(call, addresses);

    if (raft_recipe_count_ports(addresses->format) == 0) {
        fatal(call, EXIT_USAGE,
              "the address \"%s\" contains no port to forward; name one, as in --format "
              "'{host}:{port}'",
              addresses->format);
    }
}

/* index 0 is {port}, 1 is {port2}, and so on. */
static bool uses_port(const char *format, uint32_t index)
{
    char word[24] = "{port}";
    if (index > 0) {
        raft_text_format(word, sizeof word, "{port%u}", index + 1);
    }
    return strstr(format, word) != nullptr;
}

static bool accepts_any_user(const struct raft_spec *spec)
{
    static struct raft_recipe recipe;
    char why[256];
    return raft_spec_has_servers(spec) &&
           raft_recipe_read(spec, "recipe", &recipe, why, sizeof why) == RAFT_OK &&
           !raft_recipe_admits_only_owner(&recipe, spec);
}

/* Opens an entrance for each port in the format, and gives the node the entrances' addresses. */
static void forward_node(const struct call *call, struct raft_relay *relay,
                         const struct addresses *addresses, struct raft_spec_node *node)
{
    struct raft_spec_server *server = &node->server;
    for (uint32_t i = 0; i < RAFT_SPEC_SERVER_PORTS; i++) {
        if (!uses_port(addresses->format, i)) {
            continue;
        }

        const struct raft_relay_destination to = {node->id, node->slot, server->host,
                                                  server->ports[i],
                                                  accepts_any_user(&addresses->spec)};
        server->ports[i] = raft_relay_open_entrance(relay, &to);
        if (server->ports[i] == 0) {
            fatal(call, EXIT_FALSE, "cannot open a port for n%u: %s", node->id, strerror(errno));
        }
    }

    raft_text_format(server->host, sizeof server->host, "127.0.0.1");
}

/* Forwards the nodes that have joined since the last line of addresses, and prints another line. */
static void follow_members(struct call *call, struct raft_relay *relay, struct addresses *addresses)
{
    static struct raft_spec stored;
    const struct raft_view *view = call->view;
    struct raft_spec *spec = &addresses->spec;
    if (view->nodes_count == 0 || view->nodes[view->nodes_count - 1].id < spec->next_id) {
        return;
    }

    stored = *spec;
    find_addresses(call, addresses);
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        const struct raft_spec_node *forwarded = raft_spec_find(&stored, spec->nodes[i].id);
        if (forwarded != nullptr) {
            spec->nodes[i].server = forwarded->server;
        } else {
            forward_node(call, relay, addresses, &spec->nodes[i]);
        }
    }

    /* A script may have read only the first line, and closed the pipe. */
    (void)signal(SIGPIPE, SIG_IGN);
    addresses_print(call, addresses);
    (void)fflush(stdout);
    clearerr(stdout);
}

/* Runs the relay until a signal arrives or the cluster is down. */
static void serve(struct call *call, struct raft_relay *relay, struct addresses *addresses,
                  int signals)
{
    enum { RELAY, SIGNALS, COUNT };
    struct pollfd ready[COUNT] = {[RELAY] = {.fd = raft_relay_fd(relay), .events = POLLIN},
                                  [SIGNALS] = {.fd = signals, .events = POLLIN}};
    uint64_t check_ms = 0;

    while (ready[SIGNALS].revents == 0) {
        if (raft_clock_ms() >= check_ms) {
            check_ms = raft_clock_ms() + CHECK_MS;
            call_refresh(call);
        }

        if (call->view->cluster.going_down != 0 || !view_runs(call->view)) {
            say(call, "cluster %s has stopped, so the proxy for %s is exiting", call->paths.name,
                call->argv[0]);
            return;
        }

        if (call->argc == 1) { /* It has no targets, so it serves all nodes. */
            follow_members(call, relay, addresses);
        }

        (void)poll(ready, COUNT, CHECK_MS); /* After an error the loop tries again. */
        (void)raft_relay_poll(relay);       /* Its result is for servers. */
    }
}

static void check_proxy(struct call *call)
{
    named_client_check_name(call, call->argv[0]);
    for (int i = 1; i < call->argc; i++) {
        check_target(call, call->argv[i]);
    }
}

static int run_proxy(struct call *call)
{
    static struct addresses addresses;
    uint32_t slot = named_client_register(call, call->argv[0]);
    find_addresses(call, &addresses);

    raft_shm_client_note_proxy(call->shm, slot);
    struct raft_relay *relay = named_client_open_relay(call, slot, -1, false);
    for (uint32_t i = 0; i < addresses.nodes.count; i++) {
        struct raft_spec *spec = &addresses.spec;
        ptrdiff_t index = raft_spec_find(spec, addresses.nodes.ids[i]) - spec->nodes;
        forward_node(call, relay, &addresses, &spec->nodes[index]);
    }

    if (!raft_spec_has_recipe(&addresses.spec)) {
        say(call,
            "followers redirect requests to the leader's own address, which bypasses this proxy. "
            "If the client follows redirects, use: raftctl exec %s -- COMMAND",
            call->argv[0]);
    }

    /* The line of addresses tells a script that the proxy is ready, so it comes last. */
    int signals = raft_process_catch((const int[]){SIGINT, SIGTERM, 0}, nullptr);
    addresses_print(call, &addresses);
    if (fflush(stdout) != 0) {
        fatal(call, exit_of_errno(errno), "cannot print the addresses: %s", strerror(errno));
    }

    serve(call, relay, &addresses, signals);
    raft_relay_close(&relay);
    raft_file_close(&signals);
    return EXIT_DONE;
}
