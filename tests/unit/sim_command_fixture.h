/* SPDX-License-Identifier: MIT
 *
 * Runs `raftctl sim` in this process, in a temporary folder, and collects its output.
 */
#ifndef TESTS_UNIT_SIM_COMMAND_FIXTURE_H
#define TESTS_UNIT_SIM_COMMAND_FIXTURE_H

#include "unit/output_fixture.h"

#include <unistd.h>

#include "base/file.h"
#include "unit/files_fixture.h"
#include "virtual/parts.h"

static struct call call;
static char folder[PATH_MAX];

/* Sets `call` from words that are separated by blanks. */
static inline void parse(const char *line)
{
    static char copy[256];
    static char *words[24];
    char message[200] = "";
    int count = 0;
    snprintf(copy, sizeof copy, "%s", line);
    for (char *rest = copy; rest != nullptr && *rest != '\0';) {
        words[count++] = strsep(&rest, " ");
    }
    options_free(&call.options);
    call = (struct call){.command = command_find("sim")};
    options_add(&call.options, global_options);
    options_add(&call.options, call.command->options);
    if (!options_parse(&call.options, count, words, false, message, sizeof message)) {
        fail_msg("%s", message);
    }
    call.argc = call.options.argc;
    call.argv = call.options.argv;
    call.json = options_given(&call.options, "json");
    call.quiet = options_given(&call.options, "quiet");
    call.verbose = options_given(&call.options, "verbose");
}

static inline int run_sim(const char *line)
{
    parse(line);
    output_begin();
    int code = call.command->run(&call);
    output_end();
    return code;
}

static inline int enter_folder(void **state)
{
    (void)state;
    unsetenv("RAFTCTL_SEED");
    unsetenv("RAFTCTL_IN_RUN");
    return chdir(temp_folder(folder)) != 0;
}

static inline int leave_folder(void **state)
{
    (void)state;
    options_free(&call.options);
    raft_virtual_empty_folder(folder);
    return rmdir(folder);
}

#endif
