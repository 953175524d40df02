/* SPDX-License-Identifier: MIT
 *
 * supervise (internal): runs the supervisor. Users do not type this command:
 * raft_supervisor_spawn() starts it.
 */
#include <errno.h>

#include "children/node_program.h"
#include "children/starter.h"
#include "command/command.h"
#include "relay/door.h"
#include "spec/recipe.h"
#include "spec/recipe_access.h"
#include "supervisor/process_log.h"
#include "supervisor/spawn.h"
#include "supervisor/supervisor.h"

static int run_supervise(struct call *call);

const struct command command_supervise = {
    .name = "supervise",
    .summary = "run the supervisor of a cluster",
    .usage = "--cluster NAME --ready-fd N [--start-all] [--frozen]",
    .flags = COMMAND_HIDDEN | COMMAND_NO_CLUSTER | COMMAND_OPTIONLESS,
    .args_max = -1,
    .run = run_supervise,
};

static const struct option_row rows[] = {
    TEXT_OPTION(0, "cluster", "NAME", nullptr, ""),
    COUNT_OPTION(0, "ready-fd", "N", 0, 1024, ""),
    COUNT_OPTION(0, "sockets", "N", 0, RAFT_SPEC_SOCKETS_MAX, ""),
    FLAG_OPTION(0, "start-all", ""),
    FLAG_OPTION(0, "frozen", ""),
    COUNT_OPTION(0, "owner", "PID", 1, INT32_MAX, ""),
    COUNT_OPTION(0, "owner-start", "TICKS", 0, INT64_MAX, ""),
    {.kind = OPTION_END},
};

static bool needs_door(const struct raft_spec *spec)
{
    static struct raft_recipe recipe;
    char unused[256]; /* A node reports a recipe that is malformed. */
    return !raft_spec_is_connected(spec) &&
           raft_recipe_read(spec, "recipe", &recipe, unused, sizeof unused) == RAFT_OK &&
           raft_recipe_needs_door(&recipe, spec);
}

/* Under `test` or `exec`, this process has their filter of socket calls, so the doors could not set
 * their own. Returns whether a supervisor without that filter has been asked to take its place. */
static bool hand_over(const struct raft_supervisor_options *own)
{
    if (raft_sockets_try_giving() != EBUSY) {
        return false;
    }

    int sockets[RAFT_SPEC_SOCKETS_MAX];
    for (uint32_t i = 0; i < own->sockets_count; i++) {
        sockets[i] = RAFT_SPAWN_READY_FD + 1 + (int)i;
    }

    const struct raft_supervisor_start start = {.start_all = own->start_all,
                                                .frozen = own->frozen,
                                                .owner = own->owner,
                                                .sockets = sockets,
                                                .sockets_count = own->sockets_count};
    struct starter_reply reply;
    if (!starter_ask_outside(own->paths, &start, &reply)) {
        return false;
    }

    raft_supervisor_tell_spawner(own->ready_fd, reply.error, reply.message);
    return true;
}

static int run_with_doors(const struct raft_supervisor_options *supervisor)
{
    if (hand_over(supervisor)) {
        return EXIT_DONE;
    }

    /* Running nodes are still adopted, so that they can be stopped. */
    char why[RAFT_SHM_DETAIL];
    if (supervisor->start_all && !raft_door_test(why, sizeof why)) {
        raft_supervisor_tell_spawner(supervisor->ready_fd, RAFT_INVALID, why);
        return EXIT_REFUSED;
    }
    return raft_supervisor_run(supervisor);
}

static int run_supervise(struct call *call)
{
    static struct options options; /* lives as long as the process */
    char message[256] = "";
    char raftnode[PATH_MAX];
    char refused_marker[PATH_MAX];
    struct raft_spec spec;

    options_add(&options, rows);
    if (!options_parse(&options, call->argc, (char *const *)call->argv, false, message,
                       sizeof message)) {
        fatal(call, EXIT_USAGE, "%s", message);
    }

    must(call_choose(call, options_text(&options, "cluster", "")));
    must(call_spec(call, &spec));

    if (!find_installed(raft_kinds[raft_spec_kind(&spec)].executable, raftnode, sizeof raftnode)) {
        fatal(call, EXIT_FALSE, "cannot find the path of this program in /proc/self/exe");
    }

    raft_paths_refused(&call->paths, refused_marker, sizeof refused_marker);
    raft_process_log_start();
    struct raft_supervisor_options supervisor = {
        .paths = &call->paths,
        .raftnode = raftnode,
        .runner = raft_door_helper_runner(refused_marker),
        .ready_fd =
            options_given(&options, "ready-fd") ? (int)options_number(&options, "ready-fd", 0) : -1,
        .sockets_count = (uint32_t)options_number(&options, "sockets", 0),
        .start_all = options_given(&options, "start-all"),
        .frozen = options_given(&options, "frozen"),
        .owner = {(uint32_t)options_number(&options, "owner", 0),
                  options_number(&options, "owner-start", 0)}};
    return needs_door(&spec) ? run_with_doors(&supervisor) : raft_supervisor_run(&supervisor);
}
