/* SPDX-License-Identifier: MIT */
/* Runs one command of a script as a child process. process->ready is the pipe with its output. */
#include "common/script_child.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/process.h"
#include "common/exit_watcher.h"

enum { READ_BYTES = 4096 };

void script_child_open(const struct call *call, struct script_child *child)
{
    child->output = raft_malloc(SCRIPT_OUTPUT_BYTES_MAX + 1);
    child->output[0] = 0;
    child->result = raft_spawn_result_open();
    child->signals = catch_signals();
    if (child->signals < 0) {
        fatal(call, EXIT_FALSE, "cannot watch signals: %s", strerror(errno));
    }
}

void script_child_close(struct script_child *child)
{
    raft_file_close(&child->signals);
    close(child->result);
    free(child->output);
    child->output = NULL;
}

bool child_collect(struct raft_process *process, FILE *shown, char *output, size_t room,
                   size_t *bytes, int *code)
{
    char piece[READ_BYTES];
    int signal_number = 0;

    /* Reaps before it reads, so that all output of an ended child is read. */
    bool has_ended = raft_spawn_reap(process->pidfd, code, &signal_number);

    ssize_t got = 0;
    while (process->ready >= 0 && (got = read(process->ready, piece, sizeof piece)) > 0) {
        /* Output beyond the room is read and dropped, so that the child does not block. */
        size_t fitting = (size_t)got < room - 1 - *bytes ? (size_t)got : room - 1 - *bytes;
        memcpy(output + *bytes, piece, fitting);
        *bytes += fitting;
        if (shown != NULL) {
            fwrite(piece, 1, (size_t)got, shown);
            fflush(shown);
        }
    }
    output[*bytes] = '\0';

    /* A pipe at its end is closed even while the child runs, because poll() would report it again
     * and again. */
    bool may_get_more = !has_ended && got != 0 && errno == EAGAIN;
    if (!may_get_more) {
        raft_file_close(&process->ready);
    }

    if (has_ended) {
        raft_file_close(&process->pidfd);
        if (signal_number != 0) {
            *code = EXIT_SIGNAL + signal_number;
        }
    }
    return has_ended;
}

/* The first signal interrupts the command, unless it has a guard; a second one kills it. */
static void forward_signals(struct script_child *child, int pidfd)
{
    struct signalfd_siginfo info;
    while (read(child->signals, &info, sizeof info) == (ssize_t)sizeof info) {
        if (child->guard == NULL || child->signal != 0) {
            /* The command may have ended already. */
            (void)raft_process_signal(pidfd, child->signal == 0 ? SIGINT : SIGKILL);
        }
        child->signal = (int)info.ssi_signo;
    }
}

int script_child_run(struct script_child *child, char *const *argv, char *message,
                     size_t message_bytes)
{
    struct raft_process process;
    child->bytes = 0;
    child->output[0] = 0;

    bool has_guard = child->guard != NULL;
    /* The child inherits `kept`: the guard's pipe (script_child.h), or the file for its result. */
    const struct raft_spawn_self self = {.argv = argv,
                                         .kept = has_guard ? child->guard->ready : child->result,
                                         .outlives_us = has_guard};
    if (raft_spawn_self(&self, &process, message, message_bytes) != RAFT_OK) {
        return -1;
    }

    int code = 0;
    do {
        struct pollfd watched[] = {
            {.fd = process.pidfd, .events = POLLIN},
            {.fd = child->signals, .events = POLLIN},
            {.fd = process.ready, .events = POLLIN},
        };
        (void)poll(watched, sizeof watched / sizeof watched[0], -1); /* The loop retries. */
        forward_signals(child, process.pidfd);
    } while (!child_collect(&process, child->shown, child->output, SCRIPT_OUTPUT_BYTES_MAX + 1,
                            &child->bytes, &code));
    return code;
}
