/* SPDX-License-Identifier: MIT */
#include "command/ignored_options.h"

#include <stdlib.h>
#include <string.h>

#include "command/test_warnings.h"

static void note_if_typed(const struct call *call, const char *name, const char *where)
{
    if (!options_typed(&call->options, name)) {
        return;
    }

    /* A script and the dashboard pass their cluster to every command. */
    bool has_parent = getenv("RAFTCTL_IN_RUN") != nullptr || getenv("RAFTCTL_IN_TOP") != nullptr;
    if (has_parent && strcmp(name, "cluster") == 0) {
        return;
    }

    test_note(call, "--%s has no effect %s", name, where);
}

bool ignored_options_has(const struct call *call, const char *name)
{
    const struct ignored_option *option = &call->command->ignores;
    if (option->name == nullptr || strcmp(option->name, name) != 0) {
        return false;
    }

    if (option->with != nullptr) {
        return options_given(&call->options, option->with);
    }
    return option->without == nullptr || !options_given(&call->options, option->without);
}

void ignored_options_note(const struct call *call)
{
    const struct ignored_option *option = &call->command->ignores;
    if (option->name == nullptr || !ignored_options_has(call, option->name)) {
        return;
    }

    char where[48] = "on this command";
    if (option->with != nullptr) {
        raft_text_format(where, sizeof where, "with --%s", option->with);
    } else if (option->without != nullptr) {
        raft_text_format(where, sizeof where, "without --%s", option->without);
    }

    note_if_typed(call, option->name, where);
}

void ignored_options_note_cluster(const struct call *call, const char *where)
{
    note_if_typed(call, "cluster", where);
}
