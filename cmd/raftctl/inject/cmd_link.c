/* SPDX-License-Identifier: MIT
 *
 * link: makes links lose, delay, duplicate, reorder or corrupt messages
 * (lib/library/faults/link.h).
 */
#include "common/command.h"
#include "inject/fault_make.h"

static int run_link(struct call *call);

static const struct option_row link_options[] = {
    FOR_OPTION,
    {.kind = OPTION_END},
};

const struct command command_link = {
    .name = "link",
    .group = GROUP_FAULTS,
    .summary = "make links slow or lossy",
    .usage = "LINK.. QUALITY=VALUE..",
    .details = "Links: n1:n2 (one way), n1-n2 (both ways), n2 (all of its links), leader:all,\n"
               "all. 'n1>n2' is the same as n1:n2, in quotes for the shell.\n"
               "Qualities: loss=20% dup=5% reorder=10% corrupt=1% are probabilities, and\n"
               "delay=80ms jitter=20ms are times. Several faults on one link add up: 20% and 20%\n"
               "lose 36%. heal removes them. A client of exec takes delay and jitter.",
    .options = link_options,
    .completes = "ends",
    .completes_rest = "qualities",
    .flags = COMMAND_CLIENTS,
    .args_min = 2,
    .args_max = -1,
    .run = run_link,
};

static int run_link(struct call *call)
{
    struct raft_fault_line line;
    fault_read(call, &line);
    must(call_open(call, false));
    fault_make(call, &line);
    return EXIT_DONE;
}
