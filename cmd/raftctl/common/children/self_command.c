/* SPDX-License-Identifier: MIT */
/* Starts the child, and waits for its end or for a signal. */
#include "children/self_command.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>

#include "base/file.h"
#include "children/child.h"

static int end_child(void *received, int signal)
{
    *(int *)received = signal;
    return SIGTERM;
}

int self_command_run(const struct call *call, const struct self_command *command)
{
    const char *path = command->output != nullptr ? command->output : "/dev/null";
    int output = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    if (output < 0) {
        return complain(call, exit_of_errno(errno), "cannot write %s: %s", path, strerror(errno));
    }

    int received = 0;
    const struct child_end end = child_run(&(struct child){.kind = CHILD_SELF,
                                                           .argv = command->argv,
                                                           .input = command->input,
                                                           .output = &output,
                                                           .joins_errors = command->joins_errors,
                                                           .inherited = command->inherited,
                                                           .signals = command->signals,
                                                           .take_signal = end_child,
                                                           .context = &received});
    raft_file_close(&output);

    if (end.error != 0) {
        return complain(call, EXIT_FALSE, "cannot start a process: %s", strerror(end.error));
    }
    return received != 0 ? EXIT_SIGNAL + received : end.code;
}
