/* SPDX-License-Identifier: MIT */
/* Finds a program beside raftctl, such as raftnode. Runs a program and reads its output. */
#include "common/node_program.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process.h"
#include "supervisor/spawn.h"

bool find_installed(const char *name, char *path, size_t bytes)
{
    if (!raft_process_program(path, bytes)) {
        return false;
    }

    char *slash = strrchr(path, '/');
    if (slash == NULL || (size_t)(slash - path) + 1 + strlen(name) >= bytes) {
        return false;
    }

    memcpy(slash + 1, name, strlen(name) + 1);
    return true;
}

/* Starts the program with its output in a pipe. Returns its pid, or 0. */
static pid_t start_with_pipe(const char *program, char *const *argv, int *output)
{
    int ends[2];
    posix_spawn_file_actions_t actions;
    pid_t pid = 0;
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return 0;
    }

    if (posix_spawn_file_actions_init(&actions) == 0) {
        if (posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO) != 0 ||
            posix_spawn(&pid, program, &actions, NULL, argv, environ) != 0) {
            pid = 0;
        }
        posix_spawn_file_actions_destroy(&actions);
    }

    /* The reader sees the end of the output only if this process closes the writing end too. */
    close(ends[1]);
    *output = ends[0];
    if (pid == 0) {
        close(ends[0]);
    }
    return pid;
}

int run_for_line(char *const *argv, char *line, size_t bytes)
{
    int output = -1;
    int status = 0;
    line[0] = 0;

    pid_t pid = start_with_pipe(argv[0], argv, &output);
    if (pid == 0) {
        return -1;
    }

    raft_spawn_read_ready(output, -1, line, bytes); /* one line, without a timeout */
    close(output);
    return waitpid(pid, &status, 0) == pid && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/* Adds the JSON value of each line to the array `lines`, and closes `output`. False: an error. */
static bool read_json_lines(int output, struct raft_json *lines)
{
    FILE *file = fdopen(output, "r");
    if (file == NULL) {
        close(output);
        return false;
    }

    char *line = NULL;
    size_t room = 0;
    bool ok = true;
    for (ssize_t n = getline(&line, &room, file); n > 0 && ok; n = getline(&line, &room, file)) {
        struct raft_json *json = NULL;
        char message[160];
        ok = raft_json_parse(line, (size_t)n, &json, message, sizeof message) == RAFT_OK;
        if (ok) {
            raft_json_add(lines, NULL, json);
        }
    }

    free(line);
    fclose(file);
    return ok;
}

int run_raftnode(const struct call *call, char *const *argv, const char *what,
                 struct raft_json **lines)
{
    char raftnode[PATH_MAX];
    int output = -1;
    int status = 0;
    *lines = NULL;

    if (!find_installed("raftnode", raftnode, sizeof raftnode) || access(raftnode, X_OK) != 0) {
        return complain(
            call, EXIT_FALSE,
            "cannot %s: raftnode is not in the same directory as raftctl; reinstall raftctl", what);
    }

    pid_t pid = start_with_pipe(raftnode, argv, &output);
    if (pid == 0) {
        return complain(call, EXIT_FALSE, "cannot run %s: %s", raftnode, strerror(errno));
    }

    *lines = raft_json_array();
    bool ok = read_json_lines(output, *lines);
    pid_t ended = waitpid(pid, &status, 0);
    if (!ok || ended != pid || !WIFEXITED(status) || WEXITSTATUS(status) != 0) {
        raft_json_free(lines);
        return complain(call, EXIT_FALSE, "cannot %s", what);
    }

    return EXIT_DONE;
}
