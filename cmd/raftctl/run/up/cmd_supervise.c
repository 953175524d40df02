/* SPDX-License-Identifier: MIT
 *
 * supervise (internal): runs the supervisor. Users do not type this command:
 * raft_supervisor_spawn() starts it.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "children/node_program.h"
#include "command/command.h"
#include "process/process.h"
#include "relay/door.h"
#include "spec/spec.h"
#include "supervisor/process_log.h"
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

struct helper_start {
    struct raft_program_options options;
    struct raft_program *program; /* nullptr = it has not started */
    char *why;
    size_t why_bytes;
};

static struct raft_door *helper_door;
static char refused_marker[PATH_MAX];

static void launch_helper(void *context)
{
    struct helper_start *start = context;
    if (raft_program_start(&start->options, &start->program, start->why, start->why_bytes) !=
        RAFT_OK) {
        start->program = nullptr;
    }
}

static void launch_helper_with_door(struct helper_start *start)
{
    int calls =
        raft_sockets_watch_guarded(launch_helper, start, false, start->why, start->why_bytes);
    if (start->program == nullptr) {
        raft_file_close(&calls);
        return;
    }

    helper_door = raft_door_open(calls, refused_marker);
    if (helper_door == nullptr) {
        raft_text_format(start->why, start->why_bytes,
                         "cannot start the process that guards its ports: %s", strerror(errno));
        raft_program_end(&start->program);
    }
}

static struct raft_program *start_helper(const struct raft_helper_launch *how, char *why,
                                         size_t bytes)
{
    struct helper_start start = {.options = {.argv = how->argv,
                                             .environment = how->environment,
                                             .folder = how->folder,
                                             .input = open("/dev/null", O_RDONLY | O_CLOEXEC),
                                             .output = how->output,
                                             .errors = how->output},
                                 .why = why,
                                 .why_bytes = bytes};
    if (start.options.input < 0) {
        raft_text_format(why, bytes, "cannot open /dev/null: %s", strerror(errno));
        return nullptr;
    }

    /* Where no door works, the nodes say that the ports are open. */
    if (how->admits_only_owner && raft_door_test(why, bytes)) {
        launch_helper_with_door(&start);
    } else {
        launch_helper(&start);
    }

    close(start.options.input);
    return start.program;
}

static void end_helper(struct raft_program **program)
{
    raft_program_end(program);
    raft_door_close(&helper_door);
}

static int find_door_fd(void)
{
    return helper_door != nullptr ? raft_door_fd(helper_door) : -1;
}

static enum raft_helper_news poll_door(enum raft_shm_change *change, char text[RAFT_SHM_TEXT])
{
    if (helper_door == nullptr) {
        return RAFT_HELPER_QUIET;
    }

    struct raft_door_refusal refusal;
    switch (raft_door_next(helper_door, &refusal)) {
    case RAFT_DOOR_QUIET:
        break;
    case RAFT_DOOR_REFUSED:
        *change = refusal.change;
        memcpy(text, refusal.text, sizeof refusal.text);
        return RAFT_HELPER_REFUSED;
    case RAFT_DOOR_ENDED:
        return RAFT_HELPER_DOOR_ENDED;
    }
    return RAFT_HELPER_QUIET;
}

static const struct raft_helper_runner runner = {.start = start_helper,
                                                 .fd = raft_program_fd,
                                                 .has_ended = raft_program_has_ended,
                                                 .end = end_helper,
                                                 .door_fd = find_door_fd,
                                                 .poll_door = poll_door};

static int run_supervise(struct call *call)
{
    static struct options options; /* lives as long as the process */
    char message[256] = "";
    char raftnode[PATH_MAX];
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
        .runner = &runner,
        .ready_fd =
            options_given(&options, "ready-fd") ? (int)options_number(&options, "ready-fd", 0) : -1,
        .sockets_count = (uint32_t)options_number(&options, "sockets", 0),
        .start_all = options_given(&options, "start-all"),
        .frozen = options_given(&options, "frozen"),
        .owner = {(uint32_t)options_number(&options, "owner", 0),
                  options_number(&options, "owner-start", 0)}};
    return raft_supervisor_run(&supervisor);
}
