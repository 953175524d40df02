/* SPDX-License-Identifier: MIT
 *
 * clock: changes the speed and the date of the clocks of nodes (faults/clocks.h).
 */
#include "inject/fault_make.h"

static int run_clock(struct call *call);

static const struct option_row clock_options[] = {
    FOR_OPTION,
    {.kind = OPTION_END},
};

const struct command command_clock = {
    .name = "clock",
    .group = GROUP_FAULTS,
    .summary = "give nodes a fast, slow or shifted clock",
    .usage = "TARGET... [rate=FACTOR] [offset=TIME]",
    .details = "Injects a clock fault, which lasts until you run `heal`. The machine's clock is\n"
               "not changed. See \"Clocks\" in `raftctl help raftctl-faults`.\n"
               "  rate=4      all clocks run at this speed, from 0.1 to 20\n"
               "  offset=+1h  the date is this far ahead, or with - behind\n"
               "\n"
               "Built-in and embedded nodes support `rate=`, but not `offset=`. To change the\n"
               "speed of the whole cluster instead of one node's clock, use the separate command\n"
               "`raftctl rate`.\n"
               "\n"
               "Examples:\n"
               "  raftctl clock leader rate=0.5 --for 10s",
    .options = clock_options,
    .completes = "targets",
    .completes_rest = "rate=4|rate=0.5|offset=+1h|offset=-1h",
    .flags = COMMAND_FAULT_RULES,
    .args_min = 2,
    .args_max = -1,
    .check = fault_check,
    .run = run_clock,
};

static int run_clock(struct call *call)
{
    struct raft_fault_line line;
    fault_read(call, &line);
    must(call_open(call, false));
    return fault_make(call, &line);
}
