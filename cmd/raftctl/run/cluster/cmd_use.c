/* SPDX-License-Identifier: MIT */
/* use: chooses the current cluster. */
#include <stdlib.h>
#include <string.h>

#include "project/cluster_file.h"
#include "project/clusters.h"

static void check_use(struct call *call);
static int run_use(struct call *call);

const struct command command_use = {
    .name = "use",
    .group = GROUP_CLUSTERS,
    .summary = "choose the current cluster",
    .usage = "NAME",
    .details = "Makes NAME the current cluster, which commands use unless you pass `-c`.",
    .completes = "clusters",
    .flags = COMMAND_NO_CLUSTER,
    .ignores = {.name = "cluster"},
    .args_min = 1,
    .args_max = 1,
    .check = check_use,
    .run = run_use,
};

/* RAFTCTL_CLUSTER and a cluster file in the working directory override the current cluster. */
static void warn_if_overridden(const struct call *call)
{
    char name[RAFT_CLUSTER_NAME_MAX + 1] = "";
    const char *variable = getenv("RAFTCTL_CLUSTER");
    bool has_variable = variable != nullptr && variable[0] != 0;
    if (!has_variable) {
        must(cluster_file_name(call, name, sizeof name));
    }
    const char *other = has_variable ? variable : name;
    if (other[0] != 0 && strcmp(other, call->paths.name) != 0) {
        say(call, "however, %s takes precedence here and selects cluster %s",
            has_variable ? "RAFTCTL_CLUSTER" : "the cluster file", other);
    }
}

static void check_use(struct call *call)
{
    if (call->is_rehearsal) {
        must(call_choose(call, call->argv[0]));
        must(call_exists(call) ? EXIT_DONE : EXIT_NO_SUCH);
    }
}

static int run_use(struct call *call)
{
    must(call_choose(call, call->argv[0]));
    must(call_open(call, true)); /* complains when there is no such cluster */
    clusters_use(call);
    if (call->json) {
        print_object(new_object("raftctl.use/1", call->paths.name));
    }
    say(call, "%s is now the current cluster", call->paths.name);
    warn_if_overridden(call);
    return EXIT_DONE;
}
