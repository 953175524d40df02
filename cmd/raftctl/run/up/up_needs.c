/* SPDX-License-Identifier: MIT
 *
 * Starts the clusters that an application needs (spec/needs.h), each with an `up` of its own.
 *
 * The application's cluster.json names them before they exist, and each names the application from
 * its creation on. So `down` finds them wherever this command is killed, and no other cluster is
 * ever taken for one of them.
 */
#include "up/up.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/hash.h"
#include "children/self_command.h"
#include "cluster/lock.h"
#include "cluster/remove.h"
#include "cluster/swap.h"
#include "output/addresses.h"
#include "project/needs.h"
#include "project/project.h"
#include "spec/needs.h"
#include "spec/recipe.h"
#include "spec/reserve.h"
#include "spec/stored.h"

#define NEEDED_BY_VARIABLE "RAFTCTL_NEEDED_BY"

/* These are too large for a stack. */
static struct raft_spec application;
static struct raft_recipe recipe;

static void read_recipe(const struct call *call, const struct raft_spec *spec)
{
    char why[512];
    must_succeed(call, raft_recipe_read(spec, "recipe", &recipe, why, sizeof why), why);
}

/* -- the up of a needed cluster ---------------------------------------------------------------- */

void up_read_needed_by(struct up *up)
{
    const char *name = getenv(NEEDED_BY_VARIABLE);
    if (name != nullptr && raft_paths_is_name(name)) {
        raft_text_format(up->needed_by, sizeof up->needed_by, "%s", name);
    }

    unsetenv(NEEDED_BY_VARIABLE); /* The nodes must not inherit it. */
}

enum raft_error up_mark_needed(const struct up *up, struct raft_spec *spec, char *message,
                               size_t message_bytes)
{
    if (up->needed_by[0] == '\0') {
        return RAFT_OK;
    }

    struct raft_paths paths;
    raft_needs_paths(&up->call->paths, up->needed_by, &paths);
    enum raft_error error = raft_stored_load(&paths, &application, message, message_bytes);

    raft_text_format(spec->needed_by, sizeof spec->needed_by, "%s", up->needed_by);
    spec->needed_by_id = application.cluster;
    return error;
}

/* -- the up of an application ------------------------------------------------------------------ */

void up_refuse_recipe(struct up *up)
{
    const struct call *call = up->call;
    if (up->needed_by[0] == '\0') {
        needs_refuse_needed(call);
    }

    char why[256];
    if (up->file != nullptr) {
        application = up->file->spec;
    } else if (options_given(&call->options, "fresh") ||
               !raft_stored_peek(&call->paths, &application)) {
        return;
    }

    bool is_read = raft_recipe_read(&application, "recipe", &recipe, why, sizeof why) == RAFT_OK;
    if (is_read && recipe.refuses_root && geteuid() == 0) {
        fatal(call, EXIT_REFUSED,
              "this server refuses to run as root; run raftctl as an ordinary user");
    }

    if (options_given(&call->options, "frozen")) {
        needs_refuse_application(call, &application, "each of its clusters has a clock of its own");
    }

    if (up->file != nullptr && up_fill_spec(up, &application)) {
        up_check_needs(up->call, up->path, &application);
    }
}

static void name_cluster(const char *owner, const char *need, char name[RAFT_CLUSTER_NAME_MAX + 1])
{
    if (snprintf(name, RAFT_CLUSTER_NAME_MAX + 1, "%s.%s", owner, need) <= RAFT_CLUSTER_NAME_MAX) {
        return;
    }

    /* Long names often differ only at their end. */
    uint32_t hash = (uint32_t)raft_hash_bytes(RAFT_HASH_SEED, owner, strlen(owner));
    raft_text_format(name, RAFT_CLUSTER_NAME_MAX + 1, "%.12s-%08x.%s", owner, hash, need);
}

static bool has_leftovers(const struct call *call, const char *name)
{
    struct needed_cluster cluster;
    raft_text_format(cluster.cluster, sizeof cluster.cluster, "%s", name);

    struct call *needed = needs_call(call, &cluster);
    bool is_found = remove_has_leftovers(needed);
    needs_close(&needed);
    return is_found;
}

/* A new application must not name data without a cluster.json either: its `down --wipe` would take
 * them for the remains of its own cluster. */
static enum raft_error check_name(const struct call *call, const struct raft_spec *spec,
                                  uint32_t need, bool is_new, char *message, size_t message_bytes)
{
    static struct raft_spec needed;
    const char *cluster = spec->needs[need].cluster;
    enum raft_error error =
        raft_needs_read(&call->paths, spec, need, &needed, message, message_bytes);
    if (error == RAFT_EXISTS || (is_new && has_leftovers(call, cluster))) {
        return raft_text_fail(
            message, message_bytes, RAFT_INVALID,
            "cluster %s exists, but was not created for this application; give the application "
            "another name with -c NAME, or delete that cluster with: raftctl -c %s down --wipe",
            cluster, cluster);
    }

    return error == RAFT_NOT_FOUND ? RAFT_OK : error;
}

enum raft_error up_name_needs(const struct up *up, struct raft_spec *spec, char *message,
                              size_t message_bytes)
{
    enum raft_error error = RAFT_OK;
    for (uint32_t i = 0; i < spec->needs_count && error == RAFT_OK; i++) {
        struct raft_spec_need *need = &spec->needs[i];
        name_cluster(up->call->paths.name, need->name, need->cluster);
        error = check_name(up->call, spec, i, true, message, message_bytes);
    }

    return error;
}

/* Returns the environment without the variables that describe the application. Free the list. */
static char **make_environment(char *needed_by)
{
    static const char *const own[] = {
        "RAFTCTL_TIMING=", "RAFTCTL_APP=", "RAFTCTL_BASE_PORT=", PROJECT_TESTS_VARIABLE "="};

    size_t count = 0;
    while (environ[count] != nullptr) {
        count++;
    }

    char **variables = raft_calloc(count + 2, sizeof *variables);
    char **end = variables;
    for (size_t i = 0; i < count; i++) {
        bool is_own = false;
        for (size_t k = 0; k < sizeof own / sizeof own[0]; k++) {
            is_own |= raft_text_starts_with(environ[i], own[k]);
        }
        if (!is_own) {
            *end++ = environ[i];
        }
    }

    *end = needed_by;
    return variables;
}

/* `description` is nullptr for a cluster that exists. */
static int run_up(const struct up *up, const char *cluster,
                  const struct raft_recipe_need *description, bool runs)
{
    const struct call *call = up->call;
    const char *argv[20] = {
        call->starts_test ? PROGRAM_OF_TEST : "raftctl", "-q", "-c", cluster, "up", "--detach"};
    const char **end = argv + 6;

    char nodes[16];
    if (description != nullptr && description->nodes != 0) {
        raft_text_format(nodes, sizeof nodes, "%u", description->nodes);
        *end++ = nodes;
    }
    if (description != nullptr && description->like[0] != '\0') {
        *end++ = "--like";
        *end++ = description->like;
    }
    if (description != nullptr && description->file[0] != '\0') {
        *end++ = "--file";
        *end++ = description->file;
    }

    if (options_given(&call->options, "timeout")) {
        *end++ = "--timeout";
        *end++ = options_text(&call->options, "timeout", "");
    }
    if (options_given(&call->options, "disk-faults") && !runs) {
        *end++ = "--disk-faults";
    }
    if (options_typed(&call->options, "owner") && !runs) {
        *end++ = "--owner";
        *end++ = options_text(&call->options, "owner", "");
    }

    char needed_by[64];
    raft_text_format(needed_by, sizeof needed_by, NEEDED_BY_VARIABLE "=%s", call->paths.name);
    char **own = environ;
    environ = make_environment(needed_by);

    /* That `up` takes the application's lock itself, and releases it when it waits for a leader. */
    lock_release(call);
    int code = self_command_run(call, &(struct self_command){.argv = argv});
    free(environ);
    environ = own;

    must(lock_resume(up->call, SAME_CLUSTER));
    return code;
}

static bool is_whole(const struct raft_view *view)
{
    bool is_whole = view->supervised;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        is_whole &= !raft_view_is_down(&view->nodes[i]);
    }

    return is_whole;
}

/* Returns an exit code. */
static int start_need(const struct up *up, struct call *needed,
                      const struct raft_recipe_need *description)
{
    const char *cluster = needed->paths.name;
    if (!call_exists(needed)) {
        return run_up(up, cluster, description, false);
    }

    must(call_open(needed, true));
    bool runs = view_runs(needed->view);

    /* Its nodes and its faults are tied to the status table of the application's former run. */
    if (runs && !up->runs) {
        must(down_end_processes(needed, WIPE_GRACE_MS));
        runs = false;
    }

    return runs && is_whole(needed->view) ? EXIT_DONE : run_up(up, cluster, nullptr, runs);
}

static void read_addresses(struct call *needed, struct raft_spec_need *need)
{
    static struct addresses addresses;
    must(call_spec(needed, &addresses.spec));
    addresses.format = nullptr;

    addresses.nodes.count = addresses.spec.nodes_count;
    for (uint32_t i = 0; i < addresses.spec.nodes_count; i++) {
        addresses.nodes.ids[i] = addresses.spec.nodes[i].id;
    }

    addresses_prepare(needed, &addresses);
    if (!addresses_write(needed, &addresses, need->addresses, sizeof need->addresses)) {
        fatal(needed, EXIT_USAGE, "the addresses of %s have more than %zu bytes", need->name,
              sizeof need->addresses - 1);
    }
}

/* The application's servers start last. Until then, a new cluster could choose their free ports. */
static void hold_ports(int fds[RAFT_NODES_MAX][RAFT_SPEC_SERVER_PORTS])
{
    for (uint32_t i = 0; i < application.nodes_count; i++) {
        const struct raft_spec_server *server = &application.nodes[i].server;
        for (uint32_t k = 0; k < RAFT_SPEC_SERVER_PORTS; k++) {
            struct raft_endpoint endpoint = {.port = server->ports[k]};
            raft_text_format(endpoint.host, sizeof endpoint.host, "%s",
                             server->host[0] != '\0' ? server->host : "127.0.0.1");

            char unused[256];
            fds[i][k] = -1;
            if (endpoint.port != 0) { /* The server itself reports a port that is taken. */
                (void)raft_reserve_port(RAFT_RESERVE_TCP, &endpoint, &fds[i][k], unused,
                                        sizeof unused);
            }
        }
    }
}

static void release_ports(int fds[RAFT_NODES_MAX][RAFT_SPEC_SERVER_PORTS])
{
    for (uint32_t i = 0; i < application.nodes_count; i++) {
        for (uint32_t k = 0; k < RAFT_SPEC_SERVER_PORTS; k++) {
            raft_file_close(&fds[i][k]);
        }
    }
}

static struct call *open_need(const struct call *call, uint32_t need)
{
    struct needed_cluster cluster;
    raft_text_format(cluster.cluster, sizeof cluster.cluster, "%s",
                     application.needs[need].cluster);
    return needs_call(call, &cluster);
}

/* Returns an exit code. */
static int start_all(const struct up *up)
{
    const struct call *call = up->call;
    char message[PATH_MAX + 256];

    for (uint32_t i = 0; i < application.needs_count; i++) {
        must_succeed(call, check_name(call, &application, i, false, message, sizeof message),
                     message);

        struct call *needed = open_need(call, i);
        int ports[RAFT_NODES_MAX][RAFT_SPEC_SERVER_PORTS];
        hold_ports(ports);
        int code = start_need(up, needed, &recipe.needs[i]);
        release_ports(ports);
        needs_close(&needed);

        if (code != EXIT_DONE) {
            return complain(call, code,
                            "the application was not started, because %s, which it needs, did not "
                            "start; to stop what is left, run: raftctl -c %s down",
                            application.needs[i].name, call->paths.name);
        }
    }
    return EXIT_DONE;
}

/* Reads the application again, with the addresses of its needs. False: a `down` has stopped one of
 * them while the lock was released. */
static bool survey(struct up *up)
{
    struct call *call = up->call;
    must(call_open(call, true));
    up->runs = view_runs(call->view);
    must(call_spec(call, &application));

    bool do_all_run = true;
    for (uint32_t i = 0; i < application.needs_count; i++) {
        struct call *needed = open_need(call, i);
        must(call_open(needed, true));
        do_all_run &= view_runs(needed->view);
        read_addresses(needed, &application.needs[i]);
        needs_close(&needed);
    }
    return do_all_run;
}

/* Completes a `down` that has come between the starts of two needed clusters. */
static void stop_all(const struct call *call)
{
    for (uint32_t i = 0; i < application.needs_count; i++) {
        struct call *needed = open_need(call, i);
        must(call_open(needed, true));
        if (view_runs(needed->view)) {
            must(down_end_processes(needed, WIPE_GRACE_MS));
        }
        needs_close(&needed);
    }

    /* No supervisor has taken these over. They stay if another cluster uses them. */
    (void)rmdir(call->paths.run);
    (void)rmdir(call->paths.runs);
}

int up_start_needs(struct up *up)
{
    const struct call *call = up->call;
    must(call_spec(call, &application));
    if (application.needs_count == 0) {
        return EXIT_DONE;
    }

    read_recipe(call, &application);
    lock_announce(!up->runs);
    int code = start_all(up);
    if (code != EXIT_DONE) {
        return code;
    }

    if (!survey(up)) {
        if (!up->runs) {
            stop_all(call);
        }
        return complain(call, EXIT_NOT_RUNNING, "cluster %s was stopped meanwhile",
                        call->paths.name);
    }
    lock_announce(false);

    /* The supervisor of a running application has the addresses already, and owns its file. */
    if (!up->runs) {
        swap_write_spec(call, &application);
    }
    return EXIT_DONE;
}
