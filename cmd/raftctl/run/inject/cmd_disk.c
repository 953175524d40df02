/* SPDX-License-Identifier: MIT
 *
 * disk: holds, delays or fails the syncs of nodes, fills their disks (faults/disks.h), or counts
 * their files as synced.
 */
#include "inject/disk_faults.h"
#include "inject/fault_make.h"

enum { TIMEOUT_MS = 30000 };

#define EXAMPLE(kind, word, value, example, ...)    word example
#define HELP(kind, word, value, example, help, ...) "  " word example help

static int run_disk(struct call *call);

static const struct option_row disk_options[] = {
    FOR_OPTION,
    {.kind = OPTION_END},
};

const struct command command_disk = {
    .name = "disk",
    .group = GROUP_FAULTS,
    .summary = "make disks slow, failing or full",
    .usage = "TARGET... " RAFT_DISK_FAULTS(RAFT_DISK_USAGE, "|"),
    .details = "Injects a disk fault, which lasts until you run `heal`. The cluster must have\n"
               "been started with `up --disk-faults`. See \"Disks\" in\n"
               "`raftctl help raftctl-faults`.\n" RAFT_DISK_FAULTS(HELP, "\n"),
    .options = disk_options,
    .completes = "targets",
    .completes_rest = RAFT_DISK_FAULTS(EXAMPLE, "|"),
    .flags = COMMAND_FAULT_RULES,
    .args_min = 2,
    .args_max = -1,
    .check = fault_check,
    .run = run_disk,
};

static void sync_disks(struct call *call)
{
    struct raft_target nodes;
    char targets[ARGUMENTS_TEXT];
    if (!raft_target_join(call->argc - 1, call->argv, targets, sizeof targets)) {
        fatal(call, EXIT_USAGE, "too many targets");
    }

    fault_require(call, RAFT_FAULT_SYNC);
    must(call_target(call, targets, &nodes));

    struct raft_json *request = request_new(call, "sync");
    request_add_nodes(request, &nodes);

    print_change(call, must_send_to_supervisor(call, request, TIMEOUT_MS), &nodes, "synced %s",
                 names_of(&nodes).text);
}

static int run_disk(struct call *call)
{
    struct raft_fault_line line;
    fault_read(call, &line);
    must(call_open(call, false));

    if (line.kind == RAFT_FAULT_SYNC) {
        sync_disks(call);
    } else {
        fault_make(call, &line);
    }

    if (line.kind == RAFT_FAULT_FULL) {
        say(call,
            "writes continue until a node has used up the space already allocated to its files");
    }
    return EXIT_DONE;
}
