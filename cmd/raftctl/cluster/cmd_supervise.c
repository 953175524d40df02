/* SPDX-License-Identifier: MIT
 *
 * supervise (internal): runs the supervisor. Users do not type this command:
 * raft_supervisor_spawn() starts it.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "common/command.h"
#include "common/node_program.h"
#include "process/process.h"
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
    TEXT_OPTION(0, "cluster", "NAME", NULL, ""),
    COUNT_OPTION(0, "ready-fd", "N", 0, 1024, ""),
    COUNT_OPTION(0, "sockets", "N", 0, RAFT_SPEC_SOCKETS_MAX, ""),
    FLAG_OPTION(0, "start-all", ""),
    FLAG_OPTION(0, "frozen", ""),
    COUNT_OPTION(0, "owner", "PID", 1, INT32_MAX, ""),
    COUNT_OPTION(0, "owner-start", "TICKS", 0, INT64_MAX, ""),
    {.kind = OPTION_END},
};

static struct raft_program *start_helper(const struct raft_helper_launch *how, char *why,
                                         size_t bytes)
{
    const struct raft_program_options options = {.argv = how->argv,
                                                 .environment = how->environment,
                                                 .folder = how->folder,
                                                 .input = open("/dev/null", O_RDONLY | O_CLOEXEC),
                                                 .output = how->output,
                                                 .errors = how->output};
    if (options.input < 0) {
        raft_text_format(why, bytes, "cannot open /dev/null: %s", strerror(errno));
        return NULL;
    }

    struct raft_program *program = NULL;
    enum raft_error error = raft_program_start(&options, &program, why, bytes);
    close(options.input);
    return error == RAFT_OK ? program : NULL;
}

static const struct raft_helper_runner runner = {start_helper, raft_program_fd,
                                                 raft_program_has_ended, raft_program_end};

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
