/* SPDX-License-Identifier: MIT */
/* The cluster becomes the option --file, so that the command that replays a finding names it too:
 * a story takes precedence over -c. */
#include "simulate/sim_cluster.h"

#include <stdlib.h>
#include <string.h>

#include "cluster/cluster_file.h"
#include "common/ignored_options.h"
#include "spec/recipe.h"

/* Returns whether the command line says what to test, and then notes that -c is ignored. */
static bool has_own_subject(const struct call *call)
{
    static const char *const names[] = {"file", "like", "lab", "story", "replay", "from"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (options_given(&call->options, names[i])) {
            char where[32];
            raft_text_format(where, sizeof where, "with --%s", names[i]);
            ignored_options_note_cluster(call, where);
            return true;
        }
    }

    if (call->argc > 0) {
        ignored_options_note_cluster(call, "with a PROGRAM or a story");
    }
    return call->argc > 0;
}

/* `source` names the cluster or its file for the user. */
static void take_spec(struct call *call, const struct raft_spec *spec, const char *path,
                      const char *source)
{
    const char *why = NULL;
    switch (raft_spec_kind(spec)) {
    case RAFT_KIND_BUILT_IN:
        if (spec->network_count > 0) {
            say(call, "testing raftctl's own Raft on the network of %s", source);
            options_set(&call->options, "file", path);
            return;
        }

        ignored_options_note_cluster(
            call, "with built-in nodes: sim tests raftctl's own Raft with its own settings");
        return;
    case RAFT_KIND_STDIO:
    case RAFT_KIND_SERVER:
        break;
    case RAFT_KIND_EMBEDDED:
        /* Only nodes without a put step take raw commands, which sim cannot send. */
        if ((raft_recipe_lacks(spec) & RAFT_CAN_TAKE_COMMANDS) == 0) {
            why = "its embedded nodes have no put step; add one to the cluster file (see raftctl "
                  "help raftctl-node), or use raftctl chaos";
        }
        break;
    case RAFT_KIND_CONNECTED:
        why = "its nodes run elsewhere; pass their recipe with -f or --like";
        break;
    }

    if (why != NULL) {
        fatal(call, EXIT_USAGE, "cannot simulate %s: %s", source, why);
    }

    say(call, "testing the program of %s", source);
    options_set(&call->options, "file", path);
}

static void take_stored(struct call *call)
{
    static struct raft_spec spec; /* too large for a stack */
    static char path[PATH_MAX];   /* the option keeps a pointer to it */
    char source[RAFT_CLUSTER_NAME_MAX + 16];

    must(call_spec(call, &spec));
    raft_paths_spec(&call->paths, path, sizeof path);
    raft_text_format(source, sizeof source, "cluster %s", call->paths.name);
    take_spec(call, &spec, path, source);
}

/* Returns false if the working directory has no cluster file, or if `asked` overrides its name. */
static bool take_local_file(struct call *call, const char *asked)
{
    const char *path = cluster_file_path(call);
    char name[RAFT_CLUSTER_NAME_MAX + 1];
    must(cluster_file_name(call, name, sizeof name));
    if (path == NULL || (asked != NULL && strcmp(asked, name) != 0)) {
        return false;
    }

    /* The file may only name a cluster that got its program from the command line of `up`. */
    const struct raft_spec *spec = &cluster_file_read(call, path, true)->spec;
    if (raft_spec_kind(spec) == RAFT_KIND_BUILT_IN && name[0] != '\0') {
        must(call_choose(call, name));
        if (call_exists(call)) {
            take_stored(call);
            return true;
        }
    }

    take_spec(call, spec, path, path);
    return true;
}

/* Every other command would act on the cluster of RAFTCTL_CLUSTER. */
static void refuse_environment(const struct call *call)
{
    static struct raft_spec spec; /* too large for a stack */
    const char *name = getenv("RAFTCTL_CLUSTER");
    struct raft_paths paths;
    char path[PATH_MAX];
    char why[256];
    if (name == NULL || raft_paths_for(name, &paths, why, sizeof why) != RAFT_OK) {
        return;
    }

    raft_paths_spec(&paths, path, sizeof path);
    if (raft_spec_read(path, &spec, why, sizeof why) == RAFT_OK &&
        raft_spec_kind(&spec) != RAFT_KIND_BUILT_IN) {
        fatal(call, EXIT_USAGE,
              "RAFTCTL_CLUSTER does not choose what sim tests; add -c %s to test the program of "
              "that cluster, or unset the variable to test raftctl's own Raft",
              paths.name);
    }
}

void sim_choose_cluster(struct call *call)
{
    if (has_own_subject(call)) {
        return;
    }

    if (!options_typed(&call->options, "cluster")) {
        if (!take_local_file(call, NULL)) { /* Without one, the built-in Raft is tested. */
            refuse_environment(call);
        }
        return;
    }

    const char *name = options_text(&call->options, "cluster", "");
    must(call_choose(call, name));
    if (call_exists(call)) {
        take_stored(call);
    } else if (!take_local_file(call, name)) {
        must(call_open(call, false)); /* It reports that the cluster does not exist. */
    }
}
