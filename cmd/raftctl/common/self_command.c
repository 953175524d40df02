/* SPDX-License-Identifier: MIT */
/* Starts the child, and waits for its end or for a signal. */
#include "common/self_command.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "base/process.h"
#include "supervisor/spawn.h"

/* Waits for the end of the child, or for a signal, which it returns; 0 = none has arrived. */
static int await_signal(pid_t child, int signals)
{
    enum { CHILD, SIGNALS, COUNT };
    int pidfd = raft_process_open(child);
    struct pollfd ready[COUNT] = {
        [CHILD] = {.fd = pidfd, .events = POLLIN}, [SIGNALS] = {.fd = signals, .events = POLLIN}};
    while (pidfd >= 0 && poll(ready, COUNT, -1) < 0 && errno == EINTR) {
    }
    raft_file_close(&pidfd);

    struct signalfd_siginfo info;
    return read(signals, &info, sizeof info) > 0 ? (int)info.ssi_signo : 0;
}

static int await_child(const struct self_command *command, pid_t child)
{
    int received = command->signals != NULL ? await_signal(child, *command->signals) : 0;
    if (received != 0) {
        kill(child, SIGTERM);
    }

    int status = 0;
    while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }

    if (received != 0) {
        return EXIT_SIGNAL + received;
    }
    return WIFSIGNALED(status) ? EXIT_SIGNAL + WTERMSIG(status) : WEXITSTATUS(status);
}

int self_command_run(const struct call *call, const struct self_command *command)
{
    const char *path = command->output != NULL ? command->output : "/dev/null";
    int output = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    if (output < 0) {
        return complain(call, exit_of_errno(errno), "cannot write %s: %s", path, strerror(errno));
    }

    signal(SIGCHLD, SIG_DFL); /* If it is ignored, there is no status to wait for. */
    const struct raft_spawn_self self = {.argv = (char *const *)(uintptr_t)command->argv,
                                         .input = command->input,
                                         .kept =
                                             command->inherited != NULL ? *command->inherited : -1};
    pid_t child =
        raft_spawn_self_into(&self, output, command->joins_errors ? output : STDERR_FILENO);

    raft_file_close(&output);
    if (child < 0) {
        return complain(call, EXIT_FALSE, "cannot start a process: %s", strerror(errno));
    }
    return await_child(command, child);
}
