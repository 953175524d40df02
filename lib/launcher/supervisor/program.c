/* SPDX-License-Identifier: MIT */
/* Checks that the program of the nodes is still on the disk, and that it can run this cluster. */
#include "supervisor/program.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/process.h"
#include "base/text.h"
#include "supervisor/children.h"

enum { ANSWER_MS = 5000 };

bool raft_program_is_missing(const struct raft_supervisor *supervisor, char *why, size_t why_bytes)
{
    const char *program = supervisor->options->raftnode;
    if (access(program, X_OK) == 0) {
        return false;
    }

    const char *reason = strerror(errno);
    char shown[120]; /* The rest of the text needs room. */
    raft_text_format(shown, sizeof shown, "%s", program);
    snprintf(why, why_bytes,
             "cannot run %s: %s (install raftctl again; or if it is elsewhere: down, then up)",
             shown, reason);
    return true;
}

/* Reads the line that the process prints, "" if it prints none in time, and ends the process. */
static void read_answer(const struct raft_process *process, char *line, size_t line_bytes)
{
    struct pollfd exited = {.fd = process->pidfd, .events = POLLIN};
    int code;
    int signal;
    raft_spawn_read_ready(process->ready, ANSWER_MS, line, line_bytes);

    raft_process_signal(process->pidfd, SIGKILL);
    (void)poll(&exited, 1, ANSWER_MS);
    (void)raft_spawn_reap(process->pidfd, &code, &signal); /* Only its output matters. */
    close(process->ready);
    close(process->pidfd);
}

bool raft_program_fits(const struct raft_supervisor *supervisor, raft_id id, char *why,
                       size_t why_bytes)
{
    const struct raft_paths *paths = &supervisor->paths;
    struct raft_child_line command;
    char log[PATH_MAX];

    raft_child_begin_line(supervisor, id, &command);
    command.argv[command.count] = "--check";
    raft_paths_supervisor_log(paths, log, sizeof log);
    const struct raft_spawn how = {
        .program = supervisor->options->raftnode, .argv = command.argv, .log = log};

    struct raft_process process;
    struct raft_keys keys;
    /* The key is read only to check that a node could read it. */
    bool can_start = !raft_program_is_missing(supervisor, why, why_bytes) &&
                     raft_paths_read_key(paths, &keys, why, why_bytes) == RAFT_OK;
    explicit_bzero(&keys, sizeof keys);
    if (!can_start || raft_spawn_child(&how, &process, why, why_bytes) != RAFT_OK) {
        return false;
    }

    char line[RAFT_CHILD_TEXT] = "";
    read_answer(&process, line, sizeof line);
    if (strncmp(line, "error ", 6) != 0) { /* A version without --check prints no such line. */
        return true;
    }

    raft_text_mark_cut(line, sizeof line);
    raft_text_format(why, why_bytes, "%s (another version of raftctl was installed: down, then up)",
                     line + strlen("error "));
    return false;
}
