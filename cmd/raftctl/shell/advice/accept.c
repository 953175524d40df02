/* SPDX-License-Identifier: MIT */
#include "advice/accept.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "advice/advice.h"
#include "advice/lookup.h"
#include "base/file.h"
#include "base/input.h"
#include "command_line.h"
#include "judge_commands.h"
#include "run_commands.h"
#include "supervisor/spawn.h"
#include "watch_commands.h"

enum { REHEARSAL_SECONDS_MAX = 10 }; /* A file on the line may be on an unreachable mount. */

static bool accept_cluster(const struct command *command, const char *name)
{
    if (name[0] == '\0') {
        return true;
    }

    /* Such a command would ignore the name. */
    if (command_has(command, COMMAND_NO_CLUSTER) && command != &command_sim) {
        return false;
    }

    bool creates = command == &command_up || command == &command_connect;
    return creates ? raft_paths_is_name(name) : lookup_is_cluster(name);
}

bool accept_form(const struct draft *draft)
{
    struct draft_parsed parsed;
    if (!draft_parse(draft, &parsed) || !accept_cluster(parsed.command, draft->cluster)) {
        return false;
    }

    /* A draft does not know a cluster that is named as in -cNAME, so its nodes are unknown too. */
    if (options_given(&parsed.options, "cluster")) {
        return false;
    }

    if (options_given(&parsed.options, "help")) {
        return true;
    }

    const struct command *command = parsed.command;
    const struct draft *arguments = &parsed.arguments;
    bool has_targets = command_has(command, COMMAND_TARGETS) && command != &command_logs;
    for (int i = 0; has_targets && i < arguments->count; i++) {
        if (!raft_target_is_well_formed(arguments->words[i], lookup_nodes(draft))) {
            return false;
        }
    }

    bool has_surplus = command->args_max >= 0 && arguments->count > command->args_max;
    return arguments->count >= command->args_min && !has_surplus;
}

[[noreturn]] static void rehearse(struct draft draft, struct raft_view *view)
{
    /* The user's input, terminal and test must not notice the rehearsal. */
    int null = open("/dev/null", O_RDWR);
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (dup2(null, fd) < 0) {
            _exit(EXIT_FALSE);
        }
    }
    unsetenv("RAFTCTL_TEST_WARNINGS");
    unsetenv("RAFTCTL_IN_RUN");
    raft_input_refuse_streams();
    alarm(REHEARSAL_SECONDS_MAX);

    char *argv[DRAFT_WORDS + 2] = {"-c", draft.cluster};
    int argc = draft.cluster[0] != '\0' ? 2 : 0;
    for (int i = 0; i < draft.count; i++) {
        argv[argc++] = draft.words[i];
    }

    struct call call = {.is_rehearsal = true, .view = view};
    ending_prepare(&call, argc, argv, &advice_advisor);
    _exit(command_line_rehearse(&call, argc, argv));
}

bool accept_draft(const struct draft *draft)
{
    if (!accept_form(draft)) {
        return false;
    }

    struct raft_view *view = lookup_nodes(draft);
    signal(SIGCHLD, SIG_DFL); /* If our parent has ignored it, waitpid() would get no status. */
    int pipe_end = -1;        /* The exit code is all that the child has to say. */
    pid_t child = raft_spawn_worker(&pipe_end);
    if (child == 0) {
        rehearse(*draft, view);
    }

    if (child < 0) {
        return false;
    }

    raft_file_close(&pipe_end);
    int status = -1;
    while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    return status == 0;
}
