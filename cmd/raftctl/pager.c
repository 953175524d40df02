/* SPDX-License-Identifier: MIT */
#include "pager.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "control/exits.h"
#include "spec/program.h"

/* Returns a shell command, or "" for no pager. */
static const char *choose_pager(void)
{
    const char *chosen = getenv("PAGER");
    if (chosen != NULL) {
        return chosen;
    }
    if (raft_spec_program_is_installed("less")) {
        return "less";
    }
    return raft_spec_program_is_installed("more") ? "more" : "";
}

/* Returns false if there is no pager, or it has failed before reading the text. */
static bool run_pager(FILE *file)
{
    const char *pager = choose_pager();
    posix_spawn_file_actions_t actions;
    if (pager[0] == '\0' || posix_spawn_file_actions_init(&actions) != 0) {
        return false;
    }

    /* The trap keeps the shell waiting for the pager after Ctrl-C. */
    pid_t pid = 0;
    const char *argv[] = {"sh", "-c", "trap : INT; eval \"$1\"", "sh", pager, NULL};
    int error = posix_spawn_file_actions_adddup2(&actions, fileno(file), STDIN_FILENO);
    if (error == 0) {
        error = posix_spawn(&pid, "/bin/sh", &actions, NULL, (char *const *)argv, environ);
    }
    posix_spawn_file_actions_destroy(&actions);
    if (error != 0) {
        return false;
    }

    /* less survives Ctrl-C. If we exited, it would compete with the shell for the terminal. */
    signal(SIGINT, SIG_IGN);

    int status = 0;
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }

    /* The pager shares the offset of the file, which shows whether it has read anything. */
    bool has_failed = WIFEXITED(status) && WEXITSTATUS(status) != EXIT_DONE;
    return !has_failed || lseek(fileno(file), 0, SEEK_CUR) > 0;
}

void pager_show(FILE *file)
{
    if (isatty(STDOUT_FILENO) && run_pager(file)) {
        return;
    }

    for (int byte; (byte = getc(file)) != EOF;) {
        putchar(byte);
    }
}

/* Runs `print` with stdout redirected to `file`. If that redirection fails, the text goes to stdout
 * as usual, and the result is false. */
static bool capture(void (*print)(void), FILE *file)
{
    int terminal = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
    bool is_captured = terminal >= 0 && dup2(fileno(file), STDOUT_FILENO) >= 0;
    print();

    if (is_captured) {
        (void)fflush(stdout);                /* A write error is reported at exit. */
        (void)dup2(terminal, STDOUT_FILENO); /* Both descriptors are open. */
    }

    raft_file_close(&terminal);
    return is_captured;
}

void pager_show_output(void (*print)(void))
{
    FILE *file = isatty(STDOUT_FILENO) ? tmpfile() : NULL;
    if (file == NULL) {
        print();
        return;
    }

    if (capture(print, file) && lseek(fileno(file), 0, SEEK_SET) == 0) {
        pager_show(file);
    }
    fclose(file);
}
