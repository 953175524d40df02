/* SPDX-License-Identifier: MIT */
/* Starts and removes scratch clusters, and is their guard process. */
#include "failover/scratch.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "children/exit_watcher.h"
#include "cluster/remove.h"
#include "inject/undo.h"
#include "project/clusters.h"
#include "run_commands.h"
#include "spec/recipe_access.h"
#include "spec/stored.h"
#include "spec/variant.h"

#define PREFIX "scratch-"

enum { NAME_DIGITS = 8 };

static int run_discard(struct call *call);

const struct command command_discard = {
    .name = "discard",
    .summary = "remove a temporary cluster",
    .usage = "",
    .flags = COMMAND_HIDDEN,
    .run = run_discard,
};

/* RAFTCTL_BASE_PORT and the like would contradict the stored description. The variable that opens
 * the ports is no part of that. */
static void unset_defaults_of_up(void)
{
    for (const struct option_row *row = command_up.options; row->kind != OPTION_END; row++) {
        if (row->env != nullptr && strcmp(row->env, RAFT_OPEN_VARIABLE) != 0) {
            unsetenv(row->env);
        }
    }
}

int scratch_start(const struct call *call, const struct raft_spec *variant,
                  struct script_child *child, struct scratch *scratch)
{
    static struct raft_spec spec;
    const struct raft_paths *paths = &scratch->call.paths;
    char name[RAFT_CLUSTER_NAME_MAX + 1];
    char message[2 * PATH_MAX] = "";

    do {
        snprintf(name, sizeof name, PREFIX "%0*x", NAME_DIGITS, (uint32_t)raft_random_system());
        must(clusters_call(call, name, &scratch->call));
    } while (access(paths->data, F_OK) == 0);

    /* The guard starts before the cluster has any file, so that it can remove all of them after
     * kill -9. */
    unset_defaults_of_up();
    char *argv[] = {"raftctl", "-c", name, "discard", nullptr};
    const struct raft_spawn_self guard = {.argv = argv, .kept = -1, .outlives_us = true};
    must_succeed(call, raft_spawn_self(&guard, &scratch->guard, message, sizeof message), message);

    enum raft_error error = raft_variant_make(variant, name, &spec, message, sizeof message);
    if (error == RAFT_OK) {
        error = raft_paths_make_data(paths, message, sizeof message);
    }
    if (error == RAFT_OK) {
        error = raft_stored_save(paths, &spec, message, sizeof message);
    }
    if (error != RAFT_OK) {
        return complain(call, exit_of(error), "%s", message);
    }

    child->guard = &scratch->guard;
    return undo_run_command(&scratch->call, child, "up --detach --quiet");
}

static int wipe(struct call *call, struct script_child *child)
{
    if (call_exists(call)) {
        return undo_run_command(call, child, "down --wipe --yes --timeout 200ms");
    }
    return access(call->paths.data, F_OK) == 0 ? remove_cluster(call) : EXIT_DONE;
}

int scratch_remove(struct scratch *scratch, struct script_child *child)
{
    if (scratch->guard.pid == 0) {
        return EXIT_DONE;
    }

    call_close(&scratch->call);
    child->guard = &scratch->guard;
    child->signal = 0; /* Else the next signal would kill the command. */
    int code = wipe(&scratch->call, child);

    /* If data is left, the guard stays, and tries again when this process has ended. */
    if (access(scratch->call.paths.data, F_OK) != 0) {
        undo_guard_end(&scratch->guard);
    }
    return code;
}

static int run_discard(struct call *call)
{
    struct script_child child = {.shown = nullptr};
    struct pollfd reader = output_reader();
    const char *name = call->paths.name;

    /* This command deletes data without asking, so it accepts only the name of a scratch
     * cluster. */
    if (strncmp(name, PREFIX, strlen(PREFIX)) != 0 ||
        strspn(name + strlen(PREFIX), "0123456789abcdef") != NAME_DIGITS) {
        fatal(call, EXIT_USAGE, "this command is internal to raftctl bench failover");
    }

    while (poll(&reader, 1, -1) < 0 && errno == EINTR) { /* until stdout has no reader */
    }

    script_child_open(call, &child);
    int code = wipe(call, &child);
    script_child_close(&child);
    return code;
}
