/* SPDX-License-Identifier: MIT */
/* ls: lists the clusters of this user. */
#include <string.h>

#include "command/arguments.h"
#include "output/print.h"
#include "project/cluster_file.h"
#include "project/clusters.h"
#include "project/project.h"
#include "spec/recipe.h"
#include "state/check_results.h"

static int run_ls(struct call *call);

const struct command command_ls = {
    .name = "ls",
    .group = GROUP_CLUSTERS,
    .summary = "list the clusters",
    .usage = "",
    .details = "Lists all clusters, whether running or stopped. `*` marks the current cluster.",
    .flags = COMMAND_NO_CLUSTER | COMMAND_ANY_VERSION,
    .check = check_nothing_more,
    .run = run_ls,
};

/* Has a user's program violated a rule of Raft? `status` shows the same in its first line. */
static bool is_unsafe(const struct call *call)
{
    return call->shm != nullptr && !raft_view_can(call->view, RAFT_CAN_REPORT) &&
           check_is_unsafe(call->shm);
}

/* What ls shows of one cluster. */
struct listed_cluster {
    const char *name;
    bool is_current;
    const struct raft_spec *spec; /* nullptr = its file cannot be read */

    bool is_state_known; /* else `runs` and `is_frozen` say nothing */
    bool runs;
    bool is_frozen;
    enum raft_health health;
    const char *state; /* the health, as the table shows it */
    enum colour colour;
    bool is_up_known;
    uint32_t up; /* nodes that run */
    raft_id leader;
};

/* Opens the cluster, and fills in the fields from is_state_known on. */
static void read_state(struct call *listed, struct listed_cluster *row)
{
    row->colour = DIM;
    if (call_open(listed, true) != EXIT_DONE) { /* It prints its own errors. */
        row->health = RAFT_HEALTH_UNKNOWN;
        row->state = raft_health_text(RAFT_HEALTH_UNKNOWN);
        return;
    }

    const struct raft_view *view = listed->view;
    row->is_state_known = true;
    if (view_runs(view)) {
        row->runs = true;
        row->is_frozen = view->frozen;
        row->health = view->health;
        row->is_up_known = true;
        row->up = view->up;
        row->leader = view->leader;

        bool has_failed = is_unsafe(listed);
        row->state = has_failed ? "UNSAFE" : raft_health_text(view->health);
        row->colour = has_failed ? RED : GREEN;
        return;
    }

    /* A cluster made by `connect` is only watched. Its nodes may run while the watcher does not. */
    if (row->spec != nullptr && raft_spec_is_connected(row->spec)) {
        row->health = RAFT_HEALTH_UNKNOWN;
        row->state = "not watched";
        return;
    }

    row->health = RAFT_HEALTH_DOWN;
    row->state = "stopped";
    row->is_up_known = true;
}

/* Servers with a recipe, such as etcd, have no app and no timing of raftctl. Connected raftnodes
 * have a recipe too; they are recognized by the ability ASK_LEADER. */
static bool has_app(const struct raft_spec *spec)
{
    return !raft_spec_has_servers(spec) || (raft_recipe_lacks(spec) & RAFT_CAN_ASK_LEADER) == 0;
}

static void add_to_table(struct table *table, const struct listed_cluster *row)
{
    const struct raft_spec *spec = row->spec;
    enum colour name_colour = row->is_current ? BOLD : PLAIN;
    table_add(table, name_colour, "%s", row->is_current ? "*" : " ");
    table_add(table, name_colour, "%s", row->name);
    table_add(table, row->colour, "%s%s", row->state, row->is_frozen ? ", FROZEN" : "");

    char up[16] = "-";
    if (row->is_up_known) {
        snprintf(up, sizeof up, "%u", row->up);
    }
    if (spec != nullptr) {
        table_add(table, PLAIN, "%s/%u", up, spec->nodes_count);
    } else {
        table_add(table, PLAIN, "%s/?", up);
    }

    table_add(table, PLAIN, row->leader != 0 ? "n%u" : "-", row->leader);

    if (spec != nullptr && has_app(spec)) {
        table_add(table, PLAIN, "%s", spec->app);
        table_add(table, PLAIN, "%s", spec->timing);
    } else {
        const char *placeholder = spec != nullptr ? "-" : "?";
        table_add(table, PLAIN, "%s", placeholder);
        table_add(table, PLAIN, "%s", placeholder);
    }
}

static void add_to_json(struct raft_json *list, const struct listed_cluster *row)
{
    const struct raft_spec *spec = row->spec;
    struct raft_json *json = raft_json_add_object(list, nullptr);
    raft_json_add_string(json, "name", row->name);
    raft_json_add_bool(json, "current", row->is_current);
    raft_json_add_bool_or_null(json, "running", row->is_state_known, row->runs);
    raft_json_add_string(json, "health", raft_health_name(row->health));
    raft_json_add_bool_or_null(json, "frozen", row->is_state_known, row->is_frozen);
    raft_json_add_known(json, "nodes", spec != nullptr, spec != nullptr ? spec->nodes_count : 0);
    raft_json_add_known(json, "up", row->is_up_known, row->up);
    raft_json_add_id(json, "leader", 'n', row->leader);

    if (spec != nullptr && has_app(spec)) {
        raft_json_add_string(json, "app", spec->app);
        raft_json_add_string(json, "timing", spec->timing);
    } else {
        raft_json_add_null(json, "app");
        raft_json_add_null(json, "timing");
    }
}

static void add_cluster(struct call *listed, bool is_current, struct table *table,
                        struct raft_json *list)
{
    struct listed_cluster row = {.name = listed->paths.name, .is_current = is_current};
    struct raft_spec spec;
    if (call_spec(listed, &spec) == EXIT_DONE) {
        row.spec = &spec;
    }
    read_state(listed, &row);

    add_to_table(table, &row);
    add_to_json(list, &row);
}

static int run_ls(struct call *call)
{
    struct clusters clusters;
    char current[RAFT_CLUSTER_NAME_MAX + 1] = "";
    char name_in_file[RAFT_CLUSTER_NAME_MAX + 1] = "";
    char message[256] = "";

    /* Finds the current cluster as other commands do: -c, the cluster file here, raftctl use. */
    const char *wanted = options_text(&call->options, "cluster", nullptr);
    if (wanted == nullptr &&
        cluster_file_name(call, name_in_file, sizeof name_in_file) == EXIT_DONE &&
        name_in_file[0] != 0) {
        wanted = name_in_file;
    }

    enum raft_error error =
        raft_paths_choose(wanted, current, sizeof current, message, sizeof message);
    must_succeed(call, error, message);

    /* In a subdirectory, the project's cluster stands in for one that does not exist. */
    struct project project;
    must(call_choose(call, current));
    if (!call_exists(call) && project_find_other(call, &project)) {
        memcpy(current, project.cluster, sizeof current);
    }

    must(clusters_list(call, &clusters));

    struct raft_json *json = new_object("raftctl.ls/1", nullptr);
    struct raft_json *list = raft_json_add_array(json, "clusters");
    struct table table;
    table_begin(&table,
                (const char *[]){"", "NAME", "HEALTH", "UP", "LEADER", "APP", "TIMING", nullptr});

    for (uint32_t i = 0; i < clusters.count; i++) {
        struct call listed;
        if (clusters_call(call, clusters.names[i], &listed) == EXIT_DONE) {
            add_cluster(&listed, strcmp(clusters.names[i], current) == 0, &table, list);
            call_close(&listed);
        }
    }

    if (call->json) {
        raft_json_print(json, stdout, false);
    } else if (clusters.count > 0) {
        table_print(&table, stdout, call->colour);
    } else {
        say(call, "no clusters yet; create one with: raftctl up");
    }

    raft_json_free(&json);
    table_free(&table);
    clusters_free(&clusters);
    return EXIT_DONE;
}
