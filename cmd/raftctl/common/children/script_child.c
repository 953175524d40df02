/* SPDX-License-Identifier: MIT */
/* Runs one command of a script as a child process. */
#include "children/script_child.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/text.h"
#include "children/child.h"
#include "children/exit_watcher.h"
#include "command/judging.h"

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
    child->output = nullptr;
}

/* Output beyond the room is dropped, but is still read, so that the child does not block. */
static void keep_output(struct raft_span piece, char *output, size_t room, size_t *bytes)
{
    size_t fitting = MIN(piece.bytes, room - 1 - *bytes);
    memcpy(output + *bytes, piece.data, fitting);
    *bytes += fitting;
    output[*bytes] = '\0';
}

bool child_collect(struct raft_process *process, char *output, size_t room, size_t *bytes,
                   int *code)
{
    char piece[READ_BYTES];
    int signal_number = 0;

    /* Reaps before it reads, so that all output of an ended child is read. */
    bool has_ended = raft_spawn_reap(process->pidfd, code, &signal_number);

    ssize_t got = 0;
    while (process->ready >= 0 && (got = read(process->ready, piece, sizeof piece)) > 0) {
        keep_output((struct raft_span){piece, (size_t)got}, output, room, bytes);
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

static void take_output(void *context, struct raft_span piece)
{
    struct script_child *child = context;
    keep_output(piece, child->output, SCRIPT_OUTPUT_BYTES_MAX + 1, &child->bytes);
    if (child->shown != nullptr) {
        fwrite(piece.data, 1, piece.bytes, child->shown);
        fflush(child->shown);
    }
}

/* The first signal interrupts the command, unless it has a guard; a second one kills it. */
static int take_signal(void *context, int signal)
{
    struct script_child *child = context;
    bool is_first = child->signal == 0;
    child->signal = signal;
    child->signals_count++;
    if (child->is_withdrawable) {
        judging_end(EXIT_SIGNAL + signal);
    }

    if (!is_first) {
        return SIGKILL;
    }
    return child->guard == nullptr ? SIGINT : 0;
}

int script_child_run(struct script_child *child, char *const *argv, char *message,
                     size_t message_bytes)
{
    child->bytes = 0;
    child->output[0] = 0;

    /* The child inherits the guard's pipe (script_child.h), or the file for its result. */
    bool has_guard = child->guard != nullptr;
    const struct child command = {.kind = CHILD_SELF,
                                  .argv = (const char *const *)argv,
                                  .joins_errors = true,
                                  .inherited = has_guard ? &child->guard->ready : &child->result,
                                  .pid_file = child->pid_file,
                                  .outlives_us = has_guard,
                                  .take_output = take_output,
                                  .signals = &child->signals,
                                  .take_signal = take_signal,
                                  .context = child};

    struct child_end end = child_run(&command);
    child->pid = end.pid;
    if (end.error != 0) {
        raft_text_format(message, message_bytes, "cannot run raftctl: %s", strerror(end.error));
    }
    return end.code;
}
