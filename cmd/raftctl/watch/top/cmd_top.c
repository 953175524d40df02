/* SPDX-License-Identifier: MIT */
/* top: opens the dashboard (top.h) for a running cluster, or for its last run. */
#include "command/arguments.h"
#include "command/command.h"
#include "state/run.h"
#include "top/previous.h"
#include "top/top.h"

static int run_top(struct call *call);

static const struct option_row top_options[] = {
    FLAG_OPTION(0, "readonly", "disable the keys that change the cluster"),
    PREVIOUS_OPTION,
    COUNT_OPTION('n', "frames", "FRAMES", 0, 1000000000, "exit after this many frames"),
    COUNT_OPTION('d', "delay", "TENTHS", 0, 6000, "idle refresh interval, in tenths of a second"),
    FLAG_OPTION('C', "no-color", "disable colour"),
    FLAG_OPTION('U', "ascii", "use only ASCII characters"),
    {.kind = OPTION_END},
};

const struct command command_top = {
    .name = "top",
    .alias = "attach",
    .group = GROUP_WATCH,
    .summary = "open the dashboard",
    .usage = "",
    .details = "Opens a live view of the cluster, from which you can also inject faults. Press\n"
               "`K` to kill the leader, `?` for help and `q` to quit. `help keys` lists all\n"
               "keys. See `raftctl help dashboard`.\n"
               "\n"
               "Examples:\n"
               "  raftctl top --readonly  # watch without changing anything",
    .options = top_options,
    .flags = COMMAND_NO_JSON | COMMAND_NO_SCRIPT,
    .check = check_nothing_more,
    .run = run_top,
};

static int run_top(struct call *call)
{
    bool is_previous = options_given(&call->options, "previous");
    struct raft_top_options options = {
        .paths = &call->paths,
        .frames = (uint32_t)options_number(&call->options, "frames", 0),
        .tenths = (uint32_t)options_number(&call->options, "delay", 0),
        .readonly = options_given(&call->options, "readonly") || is_previous,
        .no_colour = options_given(&call->options, "no-color") || !call->colour,
        .ascii = options_given(&call->options, "ascii")};

    if (!is_previous) {
        must(call_open(call, false));
        return raft_top_run(&options);
    }

    /* A run whose processes were all killed still has its table, which shows more. */
    struct top_previous previous = {.record = run_open(call)};
    previous.last = call->view;
    const struct top_source source = top_previous_source(&previous, call->paths.name);
    if (previous.record.shm == nullptr) {
        options.source = &source;
    }
    return raft_top_run(&options);
}
