/* SPDX-License-Identifier: MIT
 *
 * connect: watches a cluster that runs elsewhere. It makes a local cluster of "watchers": each is a
 * raftserver process that only asks one host for its state. A recipe (spec/recipe.h) says how to
 * ask. The user gives it, or this file makes it for raftctl's own nodes.
 */
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/hash.h"
#include "cluster/lock.h"
#include "cluster/remove.h"
#include "command/arguments.h"
#include "project/cluster_file.h"
#include "project/clusters.h"
#include "project/project.h"
#include "review/period.h"
#include "spec/recipe.h"
#include "spec/stored.h"
#include "state/probes_print.h"
#include "state/status_json.h"
#include "state/status_table.h"
#include "up/up.h"
#include "waiting/waiting.h"

enum { LEADER_MS = 10000 };

/* The recipe for raftctl's own nodes, as JSON members: how to read their state, and how to put and
 * get. raftctl-rest(7) says after which errors the outcome is unknown. */
#define RECIPE_STATE                                                                               \
    "\"rest\":true,\"client\":\"http://{host}:{port}\",\"probe\":{\"http\":\"GET {port}/status\"," \
    "\"role\":\".role\",\"term\":\".term\",\"leader\":\".leader\",\"commit\":\".commit\","         \
    "\"applied\":\".applied\",\"self\":\".id\"}"
#define RECIPE_PUT_GET                                                                             \
    ",\"put\":{\"http\":\"PUT {port}/kv/{key}\",\"body\":\"{value}\",\"ok\":\"204\","              \
    "\"refused\":\"\\\"error\\\": ?\\\"(?!outcome unknown)\"},"                                    \
    "\"get\":{\"http\":\"GET {port}/kv/{key}\",\"value\":\"(?s)(.*)\",\"missing\":\"404\"}"

static int run_connect(struct call *call);

static const struct option_row connect_options[] = {
    TIMEOUT_OPTION("how long to wait for a leader (default: 10s)"),
    {.kind = OPTION_END},
};

const struct command command_connect = {
    .name = "connect",
    .group = GROUP_TOOLS,
    .summary = "watch a remote cluster",
    .usage = "FILE",
    .details = "Watches a cluster that runs elsewhere. FILE is either the `cluster.json` that\n"
               "`export` wrote (see `raftctl help hosts`), or a recipe that lists `nodes` and\n"
               "omits `run` (see `raftctl help servers`). `down` disconnects and leaves the\n"
               "remote nodes running.\n"
               "\n"
               "You can read and write data, but cannot inject faults. See \"Features\" in\n"
               "`raftctl help features`.\n"
               "\n"
               "A node is shown as `silent` if it does not respond within 2 s, and as `denied`\n"
               "if it rejects the token. The condition `not up NODE` matches both states.\n"
               "\n"
               "If no leader appears before the timeout, `connect` exits with 124 but stays\n"
               "connected.",
    .options = connect_options,
    .completes = "files",
    .flags = COMMAND_READS_NAME,
    .args_min = 1,
    .args_max = 1,
    .check = check_files,
    .run = run_connect,
};

/* Describes the watchers of an exported cluster, as a cluster file would. */
static void describe_watchers(const struct call *call, const struct raft_spec *exported,
                              struct raft_spec_file *file)
{
    struct raft_spec *spec = &file->spec;
    *spec = *exported;
    file->given = RAFT_SPEC_GIVEN_NAME | RAFT_SPEC_GIVEN_NODES;

    /* A later `connect` compares this with spec.file to recognize the cluster. It is never 0. */
    file->digest =
        raft_hash_bytes(exported->cluster, exported->http_token, strlen(exported->http_token)) | 1;

    snprintf(spec->recipe, sizeof spec->recipe,
             "{\"identity\":\"%016" PRIx64 "\"," RECIPE_STATE "%s}", exported->cluster,
             strcmp(exported->app, "kv") == 0 ? RECIPE_PUT_GET : "");

    /* These settings of the exported cluster do not apply to its watchers. */
    spec->transport = RAFT_TRANSPORT_UDP;
    spec->lease_reads = false;
    spec->fast_failover = false;
    spec->faults_count = 0;
    spec->network_count = 0;
    spec->members_index = 0;

    for (uint32_t i = 0; i < exported->nodes_count; i++) {
        const struct raft_spec_node *node = &exported->nodes[i];
        if (node->http.port == 0 || raft_spec_is_foreign(exported)) {
            fatal(call, EXIT_USAGE, "%s: n%u is not a raftnode with an HTTP port", call->argv[0],
                  node->id);
        }

        raft_spec_node_init(&spec->nodes[i], node->id, node->slot);
        memcpy(spec->nodes[i].name, node->name, sizeof node->name);

        /* HTTP that listens on all addresses is reached at the host of the node. */
        bool is_any = strcmp(node->http.host, "0.0.0.0") == 0 || strcmp(node->http.host, "::") == 0;
        memcpy(spec->nodes[i].server.host, is_any ? node->endpoint.host : node->http.host,
               sizeof spec->nodes[i].server.host);
        spec->nodes[i].server.ports[0] = node->http.port;
    }
}

/* Ends the program unless a probe of the recipe reads the id of the server's cluster. */
static void require_cluster_rule(const struct call *call, const char *path,
                                 const struct raft_spec *spec)
{
    static struct raft_recipe recipe;
    char message[PATH_MAX + 256];
    must_succeed(call, raft_recipe_read(spec, path, &recipe, message, sizeof message), message);

    /* A probe that reads a local file does not show which server responds at the address. */
    const struct raft_recipe_step *probe = raft_recipe_find_probe(&recipe, RAFT_RECIPE_CLUSTER);
    if (probe == nullptr || probe->source == RAFT_RECIPE_FILE) {
        fatal(call, EXIT_USAGE,
              "%s has no \"cluster\" rule in a probe that sends a request, so raftctl cannot "
              "detect a server that belongs to a different cluster. Add one (see raftctl help "
              "servers), or use cluster: '^' to trust any server",
              path);
    }
}

/* Reads the cluster.json of an export, or else a recipe. */
static const struct raft_spec_file *read_file(const struct call *call, const char *path)
{
    static struct raft_spec exported;
    static struct raft_spec_file watchers;
    char message[PATH_MAX + 256];
    const char *slash = strrchr(path, '/');
    enum raft_error error = raft_spec_read(path, &exported, message, sizeof message);
    bool has_export_name = strcmp(slash != nullptr ? slash + 1 : path, "cluster.json") == 0;

    /* A file with the name of an export is no recipe, so its own error is reported. */
    if (error == RAFT_OK || has_export_name) {
        must_succeed(call, error, message);
        describe_watchers(call, &exported, &watchers);
        return &watchers;
    }

    const struct raft_spec_file *file = cluster_file_read(call, path, true);
    if (!raft_spec_is_connected(&file->spec) || (file->given & RAFT_SPEC_GIVEN_NODES) == 0) {
        fatal(call, EXIT_USAGE,
              "%s is not supported: expected the cluster.json that raftctl export writes, or a "
              "recipe that lists its nodes and has no \"run\" field",
              path);
    }

    require_cluster_rule(call, path, &file->spec);
    return file;
}

/* Running watchers keep their addresses, although a new export of the cluster may have others. */
static void warn_of_addresses(const struct call *call, const struct raft_spec *connected,
                              const struct raft_spec *wanted)
{
    for (uint32_t i = 0; i < wanted->nodes_count; i++) {
        const struct raft_spec_server *server = &wanted->nodes[i].server;
        const struct raft_spec_node *node = raft_spec_find(connected, wanted->nodes[i].id);
        if (node == nullptr || strcmp(node->server.host, server->host) != 0 ||
            node->server.ports[0] != server->ports[0]) {
            call_warn(call,
                      "cluster %s is not watching n%u at %s, port %u; to use the addresses in the "
                      "file, run raftctl -c %s down and connect again",
                      call->paths.name, wanted->nodes[i].id, server->host, server->ports[0],
                      call->paths.name);
        }
    }
}

/* Handles the cluster of an earlier `connect` with this name. Returns true if it still runs, for
 * the same file. Deletes it and returns false if it is stopped. */
static bool reuse_or_remove_former(struct call *call, const struct raft_spec_file *file)
{
    static struct raft_spec former;
    const char *name = call->paths.name;
    must(call_spec(call, &former));
    must(call_open(call, true));

    if (!raft_spec_is_connected(&former)) {
        fatal(call, EXIT_REFUSED,
              "cluster %s already exists on this machine; choose a different name with -c NAME",
              name);
    }

    if (view_runs(call->view) && former.file != file->digest) {
        fatal(call, EXIT_REFUSED,
              "%s is already connected using a different file; disconnect it with: raftctl -c %s "
              "down",
              name, name);
    }

    if (view_runs(call->view)) {
        /* Only an export has a cluster id, and can have new addresses under the same digest. */
        if (file->spec.cluster != 0) {
            warn_of_addresses(call, &former, &file->spec);
        }
        return true;
    }

    raft_shm_close(&call->shm);
    must(remove_contents(call));
    return false;
}

static void start_watchers(struct up *up)
{
    static struct raft_spec spec;
    const struct call *call = up->call;
    const struct raft_spec_options options = {
        .name = call->paths.name, .file = up->file, .restart_crash = true, .sockets = &up->sockets};
    char message[2 * PATH_MAX];

    must_succeed(call, raft_spec_make(&options, &spec, message, sizeof message), message);
    must_succeed(call, raft_paths_make(&call->paths, message, sizeof message), message);

    if (remove_has_leftovers(call)) {
        fatal(call, EXIT_REFUSED, "%s is in use; choose a different name with -c NAME",
              call->paths.data);
    }

    must_succeed(call, raft_stored_save(&call->paths, &spec, message, sizeof message), message);
    project_record_creation(call, nullptr);
    up_start_supervisor(up, false);
}

static int run_connect(struct call *call)
{
    struct up up = {.call = call, .file = read_file(call, call->argv[0])};
    bool uses_name_of_file = (up.file->given & RAFT_SPEC_GIVEN_NAME) != 0 &&
                             !options_given(&call->options, "cluster") &&
                             strcmp(up.file->spec.name, call->paths.name) != 0;

    const char *refusal = up_refuse_proto(&up, &up.file->spec);
    if (refusal != nullptr) {
        fatal(call, EXIT_USAGE, "%s", refusal);
    }

    if (uses_name_of_file) {
        must(call_choose(call, up.file->spec.name));
    }

    period_report_cluster(call);
    must(lock_take(call, (struct lock_request){.creates = true}));
    if (!call_exists(call) || !reuse_or_remove_former(call, up.file)) {
        start_watchers(&up);
    }
    lock_release(call);

    if (uses_name_of_file) {
        clusters_use(call);
        say(call, "%s is now the current cluster; switch with: raftctl use NAME", call->paths.name);
    }

    struct waiting waiting = {.timeout_ms = call_timeout(call, LEADER_MS)};
    int code = waiting_settle(call, &waiting, waiting_for(call, &waiting, "leader"));

    if (call->json) {
        print_object(status_json(call->view, nullptr));
    } else if (!call->quiet) {
        status_print(call, nullptr, false, false);
    }

    if (code != EXIT_DONE && !call->json) {
        probes_print(call, probes_fetch(call, nullptr, call->paths.name));
        say(call, "raftctl is still watching the cluster; disconnect with: raftctl down");
    } else if (code == EXIT_DONE) {
        print_seq(call, "connected", call->view->seq);
    }

    return code;
}
