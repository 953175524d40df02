/* SPDX-License-Identifier: MIT */
/* The table of the options that a command accepts but does not always use. */
#include "command/ignored_options.h"

#include <stdlib.h>
#include <string.h>

#include "command/test_warnings.h"

/* If a row has neither `with` nor `without`, the command never uses the option. */
static const struct ignored_option {
    const struct command *command;
    const char *name;
    const char *with;    /* it is ignored if this option is given */
    const char *without; /* it is ignored unless this option is given */
} rows[] = {
    {&command_allow, .name = "cluster"},
    {&command_check, .name = "cluster", .with = "history"},
    {&command_completion, .name = "cluster"},
    {&command_continue, .name = "timeout", .without = "wait"},
    {&command_events, .name = "follow", .with = "previous"},
    {&command_export, .name = "cluster", .with = "file"},
    {&command_failover, .name = "cluster", .with = "file"},
    {&command_help, .name = "cluster"},
    {&command_lab, .name = "cluster"},
    {&command_partition, .name = "timeout", .without = "wait"},
    {&command_use, .name = "cluster"},
    {&command_version, .name = "cluster"},
};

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

static void apply_row(const struct call *call, const struct ignored_option *row)
{
    char where[48] = "on this command";
    if (row->with != nullptr) {
        if (!options_given(&call->options, row->with)) {
            return;
        }
        raft_text_format(where, sizeof where, "with --%s", row->with);
    }

    if (row->without != nullptr) {
        if (options_given(&call->options, row->without)) {
            return;
        }
        raft_text_format(where, sizeof where, "without --%s", row->without);
    }

    note_if_typed(call, row->name, where);
}

void ignored_options_note(const struct call *call)
{
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].command == call->command) {
            apply_row(call, &rows[i]);
        }
    }
}

void ignored_options_note_cluster(const struct call *call, const char *where)
{
    note_if_typed(call, "cluster", where);
}
