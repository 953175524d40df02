/* SPDX-License-Identifier: MIT
 *
 * link: makes links thin, or lose, delay, duplicate, reorder or corrupt messages
 * (lib/library/faults/link.h).
 */
#include "command/command.h"
#include "inject/fault_make.h"
#include "inject/named_client.h"

static int run_link(struct call *call);

static const struct option_row link_options[] = {
    FOR_OPTION,
    {.kind = OPTION_END},
};

const struct command command_link = {
    .name = "link",
    .group = GROUP_FAULTS,
    .summary = "add latency or packet loss to links",
    .usage = "LINK... IMPAIRMENT=VALUE...",
    .details = "Degrades network links until you run `heal`. A LINK is one of:\n"
               "  n1:n2       One direction, from n1 to n2. You can also write `'n1>n2'`.\n"
               "  n1-n2       Both directions.\n"
               "  n2          All links to and from n2.\n"
               "  leader:all  The links from the leader to every other node.\n"
               "  all         Every link.\n"
               "\n"
               "An IMPAIRMENT is `delay`, `jitter`, `bandwidth`, `loss`, `dup`, `reorder` or\n"
               "`corrupt`; see \"Bad links\" in `raftctl help raftctl-faults`.\n"
               "\n"
               "Examples:\n"
               "  raftctl link all delay=80ms jitter=20ms\n"
               "  raftctl link n3 bandwidth=10mbit\n"
               "  raftctl link n1-n2 loss=20% --for 30s",
    .options = link_options,
    .completes = "ends",
    .completes_rest = "qualities",
    .flags = COMMAND_CLIENTS | COMMAND_FAULT_RULES,
    .args_min = 2,
    .args_max = -1,
    .check = fault_check,
    .run = run_link,
};

static int run_link(struct call *call)
{
    struct raft_fault_line line;
    fault_read(call, &line);
    must(call_open(call, false));
    named_client_refuse_unreached(call);
    fault_make(call, &line);
    return EXIT_DONE;
}
