/* SPDX-License-Identifier: MIT
 *
 * version: prints the version of raftctl and of its formats.
 */
#include <stdio.h>

#include "command/arguments.h"
#include "command/command.h"

static int run_version(struct call *call);

const struct command command_version = {
    .name = "version",
    .group = GROUP_NONE,
    .summary = "print the version",
    .usage = "",
    .details = "Prints the version of raftctl. `-v` adds the format and protocol versions, which\n"
               "matter when you upgrade (see `raftctl help install`).",
    .flags = COMMAND_NO_CLUSTER,
    .ignores = {.name = "cluster"},
    .check = check_nothing_more,
    .run = run_version,
};

/* Empty if this was built from a copy without its history. */
static const char commit[] = RAFTCTL_COMMIT;

static void print_json(void)
{
    struct raft_json *json = new_object("raftctl.version/1", nullptr);
    raft_json_add_string(json, "version", RAFTCTL_VERSION);
    raft_json_add_string(json, "commit", commit[0] != 0 ? commit : nullptr);
    raft_json_add_integer(json, "table", RAFT_SHM_ABI);
    raft_json_add_integer(json, "wire", RAFT_WIRE_VERSION);
    raft_json_add_integer(json, "library", RAFTCTL_INTERFACE);
    print_object(json);
}

static int run_version(struct call *call)
{
    if (call->json) {
        print_json();
        return EXIT_DONE;
    }
    printf("raftctl %s\n", RAFTCTL_VERSION);
    if (call->verbose) {
        printf("commit %s\ntable %d\nwire %d\nlibrary %d\n", commit[0] != 0 ? commit : "unknown",
               RAFT_SHM_ABI, RAFT_WIRE_VERSION, RAFTCTL_INTERFACE);
    }
    return EXIT_DONE;
}
