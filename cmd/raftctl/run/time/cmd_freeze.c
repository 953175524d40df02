/* SPDX-License-Identifier: MIT
 *
 * freeze, thaw: stop the time of the cluster, or of some nodes, and let it go on. The supervisor
 * answers when the nodes have stopped or run again.
 */
#include "command/arguments.h"
#include "command/command.h"

static int run_freeze_or_thaw(struct call *call);

const struct command command_freeze = {
    .name = "freeze",
    .group = GROUP_TIME,
    .summary = "stop time",
    .usage = "[TARGET...]",
    .details = "Stops the cluster's clock. Each node finishes its current input and then waits.\n"
               "Messages, timers and client requests wait too, so freezing does not cause an\n"
               "election. Commands that only inspect the cluster still work. See\n"
               "`raftctl help raftctl-time`.\n"
               "\n"
               "With TARGET, only those nodes are frozen, and the others may elect a new leader.\n"
               "\n"
               "Examples:\n"
               "  raftctl freeze\n"
               "  raftctl step  # process one input\n"
               "  raftctl thaw",
    .completes = "targets",
    .completes_rest = "targets",
    .flags = COMMAND_TARGETS,
    .args_max = -1,
    .check = check_targets,
    .run = run_freeze_or_thaw,
};

const struct command command_thaw = {
    .name = "thaw",
    .group = GROUP_TIME,
    .summary = "resume time after a freeze",
    .usage = "[TARGET...]",
    .details = "Restarts the clock after `freeze`. The nodes first process their pending inputs\n"
               "in order. Pass TARGET to thaw only some of the nodes that were frozen\n"
               "individually.",
    .completes = "targets",
    .completes_rest = "targets",
    .flags = COMMAND_TARGETS,
    .args_max = -1,
    .check = check_targets,
    .run = run_freeze_or_thaw,
};

enum { TIMEOUT_MS = 30000 };

static int run_freeze_or_thaw(struct call *call)
{
    bool is_freeze = call->command == &command_freeze;
    struct raft_target nodes = {.count = 0}; /* none = the whole cluster */

    must(call_open(call, false));
    if (is_freeze) {
        call_stoppable(call);
    }
    if (call->argc > 0) {
        must(call_target(call, call->argv[0], &nodes));
    }

    struct raft_json *request = request_new(call, call->command->name);
    if (call->argc > 0) {
        request_add_nodes(request, &nodes);
    }
    const struct raft_json *answer = must_send_to_supervisor(call, request, TIMEOUT_MS);

    bool is_unchanged = raft_json_bool(answer, "already", false);
    if (is_freeze) {
        long long parked = (long long)raft_json_integer(answer, "parked", 0);
        print_change(call, answer, &nodes, "frozen%s%s%s: %lld node%s parked in %.1f ms",
                     is_unchanged ? " already" : "", nodes.count > 0 ? " " : "",
                     names_of(&nodes).text, parked, raft_plural((uint64_t)parked),
                     (double)raft_json_integer(answer, "us", 0) / 1000);
    } else {
        print_change(call, answer, &nodes, "%s%s%s", is_unchanged ? "not frozen" : "thawed",
                     nodes.count > 0 ? ": " : "", names_of(&nodes).text);
    }
    return EXIT_DONE;
}
