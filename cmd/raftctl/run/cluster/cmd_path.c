/* SPDX-License-Identifier: MIT */
/* path: prints the directory of a cluster. */
#include <stdio.h>

#include "command/arguments.h"
#include "command/command.h"

static int run_path(struct call *call);

const struct command command_path = {
    .name = "path",
    .group = GROUP_CLUSTERS,
    .summary = "print the cluster's data directory",
    .usage = "",
    .details = "Prints the directory that contains the cluster's settings, its key and the data\n"
               "of each node. The cluster must exist, but does not have to be running.\n"
               "\n"
               "Examples:\n"
               "  du -sh \"$(raftctl path)/n1\"",
    .flags = COMMAND_NO_JSON | COMMAND_ANY_VERSION,
    .check = check_nothing_more,
    .run = run_path,
};

static int run_path(struct call *call)
{
    must(call_open(call, true));
    printf("%s\n", call->paths.data);
    return EXIT_DONE;
}
