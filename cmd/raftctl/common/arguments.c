/* SPDX-License-Identifier: MIT */
#include "common/arguments.h"

#include <string.h>
#include <unistd.h>

/* Returns the number of nodes that the target selects. */
static uint32_t rehearse_target(const struct call *call, const char *text)
{
    char why[256];
    struct raft_random random;
    struct raft_target target;
    raft_random_seed(&random, 1);
    enum raft_error error =
        (call->command->flags & COMMAND_CLIENTS) != 0
            ? raft_target_parse_end(text, call->view, &random, &target, why, sizeof why)
            : raft_target_parse(text, call->view, &random, &target, why, sizeof why);

    /* A word such as "paused" is valid although it selects no node in the view of a rehearsal. */
    if (error != RAFT_NOT_FOUND || target.lacks_node) {
        must_succeed(call, error, why);
    }
    return target.count;
}

void check_target(const struct call *call, const char *text)
{
    if (call->is_rehearsal && text != NULL) {
        (void)rehearse_target(call, text);
    }
}

void check_node(const struct call *call, const char *text)
{
    if (call->is_rehearsal && text != NULL && rehearse_target(call, text) > 1) {
        fatal(call, EXIT_USAGE, "\"%s\" selects several nodes", text);
    }
}

void check_file(const struct call *call, const char *path)
{
    if (call->is_rehearsal && path != NULL && strcmp(path, "-") != 0 && access(path, R_OK) != 0) {
        fatal(call, EXIT_USAGE, "cannot read %s", path);
    }
}

void check_nothing_more(struct call *call)
{
    (void)call;
}

void check_targets(struct call *call)
{
    for (int i = 0; i < call->argc; i++) {
        check_target(call, call->argv[i]);
    }
}

void check_nodes(struct call *call)
{
    for (int i = 0; i < call->argc; i++) {
        check_node(call, call->argv[i]);
    }
}

void check_files(struct call *call)
{
    for (int i = 0; i < call->argc; i++) {
        check_file(call, call->argv[i]);
    }
}

void check_by_running(struct call *call)
{
    if (call->is_rehearsal) {
        must(call->command->run(call));
    }
}
