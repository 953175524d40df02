/* SPDX-License-Identifier: MIT */
/* top: opens the dashboard (top.h) for a running cluster. */
#include "command/arguments.h"
#include "command/command.h"
#include "top/top.h"

static int run_top(struct call *call);

static const struct option_row top_options[] = {
    FLAG_OPTION(0, "readonly", "disable the keys that change the cluster"),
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
    must(call_open(call, false));
    struct raft_top_options options = {
        .paths = &call->paths,
        .frames = (uint32_t)options_number(&call->options, "frames", 0),
        .tenths = (uint32_t)options_number(&call->options, "delay", 0),
        .readonly = options_given(&call->options, "readonly"),
        .no_colour = options_given(&call->options, "no-color") || !call->colour,
        .ascii = options_given(&call->options, "ascii")};
    return raft_top_run(&options);
}
