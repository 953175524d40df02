/* SPDX-License-Identifier: MIT */
#include "help/pager.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "children/child.h"
#include "control/exits.h"

static void ignore_signal(int)
{
}

/* Returns false if there is no pager, or it has failed before reading the text. */
static bool run_pager(FILE *file)
{
    const char *pager = getenv("PAGER") != nullptr ? getenv("PAGER") : "less";
    if (pager[0] == '\0') {
        return false;
    }

    /* less survives Ctrl-C. If we exited, it would compete with the shell for the terminal. The
     * pager would inherit SIG_IGN, but not a handler. */
    signal(SIGINT, ignore_signal);

    /* The trap keeps the shell waiting for the pager after Ctrl-C. */
    const char *argv[] = {"sh", "-c", "trap : INT; eval \"$1\"", "sh", pager, nullptr};
    const int text = fileno(file);
    const struct child_end end =
        child_run(&(struct child){.program = "/bin/sh", .argv = argv, .input = &text});

    /* The pager shares the offset of the file, which shows whether it has read anything. */
    bool has_failed = end.signal == 0 && end.code != EXIT_DONE;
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
    FILE *file = isatty(STDOUT_FILENO) ? tmpfile() : nullptr;
    if (file == nullptr) {
        print();
        return;
    }

    if (capture(print, file) && lseek(fileno(file), 0, SEEK_SET) == 0) {
        pager_show(file);
    }
    fclose(file);
}
