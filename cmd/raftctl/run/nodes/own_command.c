/* SPDX-License-Identifier: MIT */
#include "nodes/own_command.h"

#include "spec/command.h"

enum { ANSWER_MS = 10000 };

/* The supervisor of an earlier release would ignore the change, and report success. */
static void require_support(struct call *call)
{
    const struct raft_json *answer =
        must_send_to_supervisor(call, request_new(call, "ping"), ANSWER_MS);
    if (!raft_json_bool(answer, "sets_commands", false)) {
        fatal(call, EXIT_REFUSED,
              "an earlier version of raftctl has started cluster %s; run raftctl down and raftctl "
              "up, which keep the data, and try again",
              call->paths.name);
    }
}

void own_command_add(struct call *call, struct raft_json *request)
{
    const struct options *options = &call->options;
    const char *program = options_text(options, "program", nullptr);
    bool has_arguments = options->has_dashes && options->plain > 0;
    struct raft_spec_node node = {.id = 0};
    char message[PATH_MAX + 256];

    if (program != nullptr) {
        if (raft_command_set_program(&node, program, ".", message, sizeof message) != RAFT_OK) {
            fatal(call, EXIT_USAGE, "--program: %s", message);
        }
        raft_json_add_string(request, "program", node.program);
    }

    if (has_arguments) {
        if (raft_command_set_arguments(&node, (char *const *)(options->argv + options->plain),
                                       (size_t)(options->argc - options->plain), ".", message,
                                       sizeof message) != RAFT_OK) {
            fatal(call, EXIT_USAGE, "%s", message);
        }
        raft_json_add_string(request, "arguments", node.arguments);
    }

    if (program != nullptr || has_arguments) {
        require_support(call);
    }
}
