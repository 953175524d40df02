/* SPDX-License-Identifier: MIT
 *
 * child_run() opens a pipe if the caller wants the output, starts the child, serves the pipe and
 * the signals until the child ends, and reaps it. A child that cannot be watched is killed, so that
 * none is left behind.
 */
#include "children/child.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/process.h"
#include "control/exits.h"
#include "supervisor/spawn.h"

enum { READ_BYTES = 16 << 10 };

/* Returns the pid, or -1 with errno. */
static pid_t start_plain(const struct child *child, int output)
{
    posix_spawn_file_actions_t actions;
    int error = posix_spawn_file_actions_init(&actions);
    if (error != 0) {
        errno = error;
        return -1;
    }

    if (child->input != nullptr) {
        error = posix_spawn_file_actions_adddup2(&actions, *child->input, STDIN_FILENO);
    }
    if (error == 0 && output != STDOUT_FILENO) {
        error = posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
    }

    pid_t pid = -1;
    if (error == 0) {
        const char *program = child->program != nullptr ? child->program : child->argv[0];
        error = posix_spawnp(&pid, program, &actions, nullptr, (char *const *)child->argv, environ);
    }

    posix_spawn_file_actions_destroy(&actions);
    errno = error;
    return error == 0 ? pid : -1;
}

/* Returns the pid, or -1 with errno. */
static pid_t start(const struct child *child, int output)
{
    char *const *argv = (char *const *)child->argv;

    /* If SIGCHLD is ignored, there is no status to wait for. */
    struct sigaction action;
    if (sigaction(SIGCHLD, nullptr, &action) == 0 && action.sa_handler == SIG_IGN) {
        signal(SIGCHLD, SIG_DFL);
    }

    if (child->kind == CHILD_PLAIN) {
        return start_plain(child, output);
    }
    if (child->kind == CHILD_ATTACHED) {
        return raft_spawn_attached(child->program != nullptr ? child->program : argv[0], argv,
                                   output);
    }

    const struct raft_spawn_self self = {.argv = argv,
                                         .input = child->input,
                                         .pid_file = child->pid_file,
                                         .outlives_us = child->outlives_us,
                                         .kept =
                                             child->inherited != nullptr ? *child->inherited : -1};
    return raft_spawn_self_into(&self, output, child->joins_errors ? output : STDERR_FILENO);
}

/* Closes a pipe that is at its end, because poll() would report it again and again. */
static void pass_output(const struct child *child, int *output)
{
    char piece[READ_BYTES];
    while (child->take_output != nullptr && *output >= 0) {
        ssize_t got = TEMP_FAILURE_RETRY(read(*output, piece, sizeof piece));
        if (got > 0) {
            child->take_output(child->context, (struct raft_span){piece, (size_t)got});
        } else if (got < 0 && errno == EAGAIN) {
            return;
        } else {
            raft_file_close(output);
        }
    }
}

static void pass_signals(const struct child *child, int signals, int pidfd)
{
    struct signalfd_siginfo info;
    while (signals >= 0 && read(signals, &info, sizeof info) == (ssize_t)sizeof info) {
        int sent = child->take_signal(child->context, (int)info.ssi_signo);
        if (sent != 0) {
            (void)raft_process_signal(pidfd, sent); /* The child may have ended already. */
        }
    }
}

/* Returns when the child has ended. Returns errno if it cannot be watched, else 0. */
static int serve(const struct child *child, pid_t pid, int *output)
{
    int signals = child->signals != nullptr ? *child->signals : -1;
    if (signals < 0 && *output < 0) {
        return 0;
    }

    int pidfd = raft_process_open(pid);
    if (pidfd < 0) {
        int error = errno;
        kill(pid, SIGKILL);
        return error;
    }

    /* The pipe is read after the end was seen, so no output is missed. */
    for (bool has_ended = false; !has_ended;) {
        struct pollfd watched[] = {{.fd = pidfd, .events = POLLIN},
                                   {.fd = signals, .events = POLLIN},
                                   {.fd = *output, .events = POLLIN}};
        (void)poll(watched, sizeof watched / sizeof watched[0], -1); /* The loop retries. */
        has_ended = watched[0].revents != 0;

        pass_signals(child, signals, pidfd);
        pass_output(child, output);
    }

    raft_file_close(&pidfd);
    return 0;
}

static struct child_end fail(int error)
{
    return (struct child_end){.error = error, .code = -1};
}

struct child_end child_run(const struct child *child)
{
    ASSERT(child->input == nullptr || child->kind != CHILD_ATTACHED);
    ASSERT(child->signals == nullptr || child->take_signal != nullptr);

    int ends[2] = {-1, -1};
    int output = child->output != nullptr ? *child->output : STDOUT_FILENO;
    if (child->take_output != nullptr) {
        if (pipe2(ends, O_CLOEXEC) != 0) {
            return fail(errno);
        }
        fcntl(ends[0], F_SETFL, O_NONBLOCK);
        output = ends[1];
    }

    pid_t pid = start(child, output);
    raft_file_close(&ends[1]);
    int error = pid > 0 ? serve(child, pid, &ends[0]) : errno;
    raft_file_close(&ends[0]);

    int status = 0;
    if (pid > 0 && TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) < 0) {
        return fail(errno);
    }
    if (error != 0) {
        return fail(error);
    }

    if (WIFSIGNALED(status)) {
        return (struct child_end){
            .signal = WTERMSIG(status), .code = EXIT_SIGNAL + WTERMSIG(status), .pid = pid};
    }
    return (struct child_end){.code = WEXITSTATUS(status), .pid = pid};
}
