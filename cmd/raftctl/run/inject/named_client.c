/* SPDX-License-Identifier: MIT */
/* Registers a client's name with the supervisor, and opens its relay. */
#include "inject/named_client.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "base/assert.h"
#include "base/file.h"
#include "command/mistakes.h"
#include "command/test_warnings.h"
#include "run_commands.h"
#include "spec/needs.h"

enum { TIMEOUT_MS = 30000 };

/* For report_missed(). */
static const struct call *running;
static const char *running_name;

/* The relay borrows these. */
static struct raft_relay_destination planned[RAFT_NODES_MAX * RAFT_SPEC_SERVER_PORTS];
static uint32_t planned_count;

/* Counts how often a test of this home has begun or ended, or has allowed one more problem. */
static size_t count_allowance_bounds(void)
{
    size_t count = 0;
    struct raft_ledger ledger = test_read_ledger();
    for (size_t i = 0; i < ledger.count; i++) {
        if (ledger.lines[i].mark >= RAFT_LEDGER_BEGIN) {
            count++;
        }
    }
    raft_ledger_finish(&ledger);
    return count;
}

/* Warns once in each test, because an allowance covers only its own. */
static void warn_of_refused_data(const char *text)
{
    static size_t warned_at = SIZE_MAX;
    size_t bounds = count_allowance_bounds();
    if (bounds != warned_at) {
        warned_at = bounds;
        test_warn(running, "%s: %s", running_name, text);
    }
}

static void report_missed(uint32_t kind, const char *text)
{
    if (raft_relay_is_refused_data(kind)) {
        warn_of_refused_data(text);
        return;
    }

    /* A test does not show the output of its proxy. */
    if (running->command == &command_proxy) {
        test_note(running, "%s: %s", running_name, text);
    } else {
        call_warn(running, "%s: %s", running_name, text);
    }
}

void named_client_check_name(const struct call *call, const char *name)
{
    enum raft_partition shape;
    if (!raft_spec_is_node_name(name)) {
        fatal(call, EXIT_USAGE, "invalid client name \"%s\": expected " RAFT_SPEC_NODE_NAME_RULE,
              name);
    }
    if (raft_partition_parse(name, &shape)) {
        fatal(call, EXIT_USAGE, "\"%s\" is a kind of partition; choose a different client name",
              name);
    }
}

/* Returns the slot of the client. Only a new name needs the supervisor. */
static uint32_t find_slot(struct call *call, const char *name)
{
    uint64_t known = raft_fault_clients_find(&call->view->clients, name);
    if (known != 0) {
        return (uint32_t)__builtin_ctzll(known);
    }

    if (raft_target_is_well_formed(name, call->view)) {
        fatal(call, EXIT_USAGE, "\"%s\" is the name of a node; choose a different client name",
              name);
    }

    struct raft_json *request = request_new(call, "client");
    raft_json_add_string(request, "name", name);
    must(send_to_supervisor(call, request, TIMEOUT_MS, &call->answer));

    int64_t slot = raft_json_integer(call->answer, "slot", -1);
    ASSERT(slot >= 0 && slot < RAFT_NODES_MAX);
    return (uint32_t)slot;
}

uint32_t named_client_register(struct call *call, const char *name)
{
    named_client_check_name(call, name);
    running_name = name;

    const char *present = getenv(CLIENT_VARIABLE); /* It is empty under `test`. */
    if (present != nullptr && present[0] != '\0') {
        fatal(call, EXIT_REFUSED,
              "this process already belongs to client %s; run this command outside raftctl exec",
              present);
    }

    must(call_open(call, false));
    if (raft_view_is_connected(call->view)) {
        fatal(call, EXIT_REFUSED,
              "cluster %s is remote, so faults cannot be applied to its clients", call->paths.name);
    }

    mistakes_forgive_client(call, name);
    return find_slot(call, name);
}

/* The note is a file in the private home of the test. Returns false if there is no such home. */
static bool find_note(const struct call *call, const char *name, char path[PATH_MAX])
{
    const char *home = getenv("RAFTCTL_HOME");
    if (home == nullptr) {
        return false;
    }

    raft_text_format(path, PATH_MAX, "%s/.unreached-%s-%s", home, call->paths.name, name);
    return true;
}

void named_client_note_unreached(const struct call *call, const char *name, const char *why)
{
    char path[PATH_MAX];
    if (find_note(call, name, path)) { /* Without the note, the fault is refused all the same. */
        (void)raft_file_replace(path, (struct raft_span){why, strlen(why)}, 0);
    }
}

static void refuse_if_unreached(const struct call *call, const char *name)
{
    char path[PATH_MAX];
    char why[512];

    /* A proxy may have registered the name. */
    if (!raft_spec_is_node_name(name) || raft_target_is_well_formed(name, call->view) ||
        raft_fault_clients_find(&call->view->clients, name) != 0) {
        return;
    }

    if (find_note(call, name, path) && raft_file_read(path, why, sizeof why) > 0) {
        fatal(call, EXIT_REFUSED,
              "faults cannot reach %s, because raftctl test cannot intercept its connections. "
              "%s `raftctl proxy %s` works without intercepting system calls.",
              name, why, name);
    }
}

void named_client_refuse_unreached(const struct call *call)
{
    for (int i = 0; i < call->argc; i++) {
        char names[256];
        raft_text_format(names, sizeof names, "%s", call->argv[i]);
        for (char *rest = names; rest != nullptr;) {
            refuse_if_unreached(call, strsep(&rest, ",-:>/!| "));
        }
    }
}

/* A server claims its ports only when it opens them, and a needed node in another table. */
static void plan_ports(const struct call *call)
{
    static struct raft_spec spec;
    static struct raft_needed_nodes needed;
    planned_count = 0;
    if (!raft_view_has_servers(call->view)) {
        return;
    }

    must(call_spec(call, &spec));
    for (uint32_t i = 0; i < spec.nodes_count; i++) {
        planned_count += raft_relay_plan(planned + planned_count, spec.nodes[i].id,
                                         spec.nodes[i].slot, spec.nodes[i].server.host,
                                         spec.nodes[i].server.ports, RAFT_SPEC_SERVER_PORTS);
    }

    char message[PATH_MAX + 256];
    must_succeed(call, raft_needs_list_nodes(&call->paths, &spec, &needed, message, sizeof message),
                 message);
    for (uint32_t i = 0; i < needed.count; i++) {
        planned_count += raft_relay_plan(planned + planned_count, needed.list[i].id,
                                         needed.list[i].slot, needed.list[i].server.host,
                                         needed.list[i].server.ports, RAFT_SPEC_SERVER_PORTS);
    }
}

struct raft_relay *named_client_open_relay(const struct call *call, uint32_t slot, int calls,
                                           bool drops_packets)
{
    plan_ports(call);

    const struct raft_view *view = call->view;
    struct raft_relay_options options = {.is_client = true,
                                         .drops_packets = drops_packets,
                                         .slot = slot,
                                         .planned = planned,
                                         .planned_count = planned_count,
                                         .seed = raft_random_system(),
                                         .shm = call->shm,
                                         .report = report_missed};

    /* Built-in nodes claim no ports. The relay finds their HTTP ports in another way. */
    bool has_claims = raft_view_has_servers(view);
    for (uint32_t i = 0; has_claims && i < view->nodes_count; i++) {
        options.slots_count = MAX(options.slots_count, view->nodes[i].slot + 1);
    }

    /* A connection needs four descriptors here. The command of exec keeps its limit. */
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &files); /* The relay reports a lack of them. */
    }

    struct raft_relay *relay;
    running = call;
    enum raft_error error = raft_relay_open(&options, calls, &relay);
    ASSERT(error == RAFT_OK); /* It opens no socket for other relays. */
    return relay;
}
