/* SPDX-License-Identifier: MIT */
/* ls: lists the clusters of this user. */
#include <string.h>

#include "cluster/cluster_file.h"
#include "cluster/clusters.h"
#include "common/print.h"
#include "spec/recipe.h"
#include "status/check_results.h"

static int run_ls(struct call *call);

const struct command command_ls = {
    .name = "ls",
    .group = GROUP_CLUSTERS,
    .summary = "list the clusters",
    .usage = "",
    .details = "* marks the current one.",
    .flags = COMMAND_NO_CLUSTER | COMMAND_ANY_VERSION,
    .run = run_ls,
};

/* Has a user's program violated a rule of Raft? `status` shows the same in its first line. */
static bool is_unsafe(const struct call *call)
{
    struct raft_view_checks checks;
    if (call->shm == NULL || raft_view_can(call->view, RAFT_CAN_REPORT)) {
        return false;
    }

    raft_view_checks_init(&checks);
    raft_view_checks_read(&checks, call->shm);
    bool has_failed = check_count_failed(&checks) > 0;
    raft_view_checks_finish(&checks);
    return has_failed;
}

static void add_bool_or_null(struct raft_json *json, const char *key, bool is_known, bool value)
{
    if (is_known) {
        raft_json_add_bool(json, key, value);
    } else {
        raft_json_add_null(json, key);
    }
}

/* Adds a cluster to the table and to the JSON list. spec is NULL if its file cannot be read. */
static void add_cluster(struct call *listed, const struct raft_spec *spec, bool is_current,
                        struct table *table, struct raft_json *list)
{
    static struct raft_view stopped;                     /* without nodes and leader */
    bool is_open = call_open(listed, true) == EXIT_DONE; /* It prints its own errors. */
    bool runs = is_open && view_runs(listed->view);
    const struct raft_view *view = runs ? listed->view : &stopped;
    /* A cluster made by `connect` is only watched. Its nodes may run while the watcher does not. */
    bool is_unknown = !is_open || (!runs && spec != NULL && raft_spec_is_watched(spec));
    enum raft_health health_if_not_running = is_unknown ? RAFT_HEALTH_UNKNOWN : RAFT_HEALTH_DOWN;
    enum raft_health health = runs ? view->health : health_if_not_running;
    const char *state_if_not_running = is_unknown ? "not watched" : "stopped";
    const char *state = runs || !is_open ? raft_health_text(health) : state_if_not_running;
    /* Servers with a recipe, such as etcd, have no app and no timing of raftctl. Watched raftnodes
     * have a recipe too; they are recognized by the ability ASK_LEADER. */
    bool has_app = spec != NULL &&
                   (spec->recipe[0] == 0 || (raft_recipe_lacks(spec) & RAFT_CAN_ASK_LEADER) == 0);
    const char *app_placeholder = spec != NULL ? "-" : "?";
    uint32_t nodes = spec != NULL ? spec->nodes_count : 0;
    char up[16];
    snprintf(up, sizeof up, is_unknown ? "-" : "%u", view->up);

    table_add(table, is_current ? BOLD : PLAIN, "%s", is_current ? "*" : " ");
    table_add(table, is_current ? BOLD : PLAIN, "%s", listed->paths.name);
    enum colour state_colour = runs ? GREEN : DIM;
    bool has_failed = runs && is_unsafe(listed);
    table_add(table, has_failed ? RED : state_colour, "%s%s", has_failed ? "UNSAFE" : state,
              view->frozen ? ", FROZEN" : "");
    table_add(table, PLAIN, spec != NULL ? "%s/%u" : "%s/?", up, nodes);
    table_add(table, PLAIN, view->leader != 0 ? "n%u" : "-", view->leader);
    table_add(table, PLAIN, "%s", has_app ? spec->app : app_placeholder);
    table_add(table, PLAIN, "%s", has_app ? spec->timing : app_placeholder);

    struct raft_json *json = raft_json_add_object(list, NULL);
    raft_json_add_string(json, "name", listed->paths.name);
    raft_json_add_bool(json, "current", is_current);
    add_bool_or_null(json, "running", is_open, runs);
    raft_json_add_string(json, "health", raft_health_name(health));
    add_bool_or_null(json, "frozen", is_open, view->frozen);
    raft_json_add_known(json, "nodes", spec != NULL, nodes);
    raft_json_add_known(json, "up", !is_unknown, view->up);
    raft_json_add_id(json, "leader", 'n', view->leader);
    raft_json_add_string(json, "app", has_app ? spec->app : NULL);
    raft_json_add_string(json, "timing", has_app ? spec->timing : NULL);
}

static int run_ls(struct call *call)
{
    struct clusters clusters;
    char current[RAFT_CLUSTER_NAME_MAX + 1] = "";
    char name_in_file[RAFT_CLUSTER_NAME_MAX + 1] = "";
    char message[256] = "";

    /* Finds the current cluster as other commands do: -c, the cluster file here, raftctl use. */
    const char *wanted = options_text(&call->options, "cluster", NULL);
    if (wanted == NULL && cluster_file_name(call, name_in_file, sizeof name_in_file) == EXIT_DONE &&
        name_in_file[0] != 0) {
        wanted = name_in_file;
    }

    enum raft_error error =
        raft_paths_choose(wanted, current, sizeof current, message, sizeof message);
    must_succeed(call, error, message);

    must(clusters_list(call, &clusters));

    struct raft_json *json = new_object("raftctl.ls/1", NULL);
    struct raft_json *list = raft_json_add_array(json, "clusters");
    struct table table;
    table_begin(&table,
                (const char *[]){"", "NAME", "HEALTH", "UP", "LEADER", "APP", "TIMING", NULL});

    for (uint32_t i = 0; i < clusters.count; i++) {
        struct call listed;
        struct raft_spec spec;
        if (clusters_call(call, clusters.names[i], &listed) == EXIT_DONE) {
            add_cluster(&listed, call_spec(&listed, &spec) == EXIT_DONE ? &spec : NULL,
                        strcmp(clusters.names[i], current) == 0, &table, list);
            call_close(&listed);
        }
    }

    if (call->json) {
        raft_json_print(json, stdout, false);
    } else if (clusters.count > 0) {
        table_print(&table, stdout, call->colour);
    } else {
        say(call, "no clusters yet (raftctl up makes one)");
    }

    raft_json_free(&json);
    table_free(&table);
    clusters_free(&clusters);
    return EXIT_DONE;
}
