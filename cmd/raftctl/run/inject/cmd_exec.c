/* SPDX-License-Identifier: MIT
 *
 * exec: runs a command as a named client (client_command.h).
 */
#include <sys/wait.h>

#include "command/test_log.h"
#include "command/test_warnings.h"
#include "inject/client_command.h"
#include "inject/named_client.h"
#include "supervisor/clean_end.h"

enum { ANSWER_MS = 30000 };

static void check_exec(struct call *call);
static int run_exec(struct call *call);

static const struct option_row exec_options[] = {
    DROP_OPTION,
    {.kind = OPTION_END},
};

const struct command command_exec = {
    .name = "exec",
    .group = GROUP_TOOLS,
    .summary = "run a named client",
    .usage = "NAME -- COMMAND...",
    .details = "Runs a command as a named client, so that faults can target its TCP connections\n"
               "to the nodes. You can then use NAME in `partition`, `link` and `heal` until the\n"
               "cluster stops. See `raftctl help testing`. For the HTTP API of built-in nodes,\n"
               "see `raftctl help rest`.\n"
               "\n"
               "While the command runs, `kill`, `stop`, `pause` and `resume` accept NAME too,\n"
               "and reach all its processes. Targets such as `all` never include a client.\n"
               "\n"
               "For `--drop`, see \"Dropped packets\" in `raftctl help testing`.\n"
               "\n"
               "Input, output, signals and the exit code are passed through. The exit code is\n"
               "127 if the command is not found, and 126 if it cannot be executed. The command\n"
               "has no time limit, even under `run -t`.\n"
               "\n"
               "Examples:\n"
               "  raftctl exec app -- true              # register the name in advance\n"
               "  raftctl exec app -- ./app \"$(raftctl port)\" &\n"
               "  raftctl partition isolate app         # the client cannot reach any node\n"
               "  raftctl partition one-way leader:app  # requests arrive, responses are held\n"
               "  raftctl heal --reset                  # the held responses are lost",
    .options = exec_options,
    .completes = "clients",
    .completes_rest = "program",
    .flags = COMMAND_NO_JSON,
    .args_max = -1,
    .check = check_exec,
    .run = run_exec,
};

static void check_exec(struct call *call)
{
    if (call->options.plain != 1 || call->argc < 2) {
        fatal(call, EXIT_USAGE,
              "expected a client name, then -- and a command, as in: raftctl exec app -- ./app");
    }
    named_client_check_name(call, call->argv[0]);
}

/* The relay does not know the ports that an embedding program opens, so no fault would apply. */
static void refuse_embedded(const struct call *call)
{
    if (raft_view_kind(call->view) == RAFT_KIND_EMBEDDED) {
        fatal(call, EXIT_USAGE,
              "cluster %s runs embedded nodes, whose own ports exec cannot intercept; use: raftctl "
              "proxy %s",
              call->paths.name, call->argv[0]);
    }
}

/* The supervisor knows whether raftctl has sent the signal since the command's start. */
static void report_crash(struct call *call, int status, uint64_t since)
{
    int signal =
        WIFSIGNALED(status) ? WTERMSIG(status) : raft_exit_find_signal(WEXITSTATUS(status), 0);
    if (!raft_is_crash_signal(signal)) {
        return;
    }

    struct raft_json *request = request_new(call, "crash");
    raft_json_add_string(request, "client", call->argv[0]);
    raft_json_add_integer(request, "signal", signal);
    raft_json_add_count(request, "since", since);

    /* The command may outlive its cluster. */
    if (try_supervisor(call, request, ANSWER_MS) != RAFT_OK) {
        test_close(nullptr, RAFT_LEDGER_CRASH, "client %s crashed: killed by signal %d",
                   call->argv[0], signal);
    }
}

static int run_exec(struct call *call)
{
    const struct client_command client = {.mode = CLIENT_PLAIN,
                                          .name = call->argv[0],
                                          .slot = named_client_register(call, call->argv[0]),
                                          .argv = call->argv + 1,
                                          .drops_packets = options_given(&call->options, "drop")};
    refuse_embedded(call);

    struct raft_foreground_end end;
    uint64_t since = raft_shm_seq(call->shm);
    must(client_command_run(call, &client, &end));
    report_crash(call, end.status, since);
    if (end.start_error == 0 && WIFSIGNALED(end.status)) {
        test_log_end(EXIT_SIGNAL + WTERMSIG(end.status));
        raft_foreground_raise(WTERMSIG(end.status));
    }
    return client_command_code(call, &client, &end);
}
