/* SPDX-License-Identifier: MIT
 *
 * Two processes run this code: the guard, and the command until its exec.
 */
#include "process/guard.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process.h"

struct guard {
    int socket;
    pid_t command;
    pid_t caller_group;
};

/* A signal on its way to the processes of the command. */
struct guard_delivery {
    struct raft_guard_signal signal;
    pid_t caller_group;
};

[[noreturn]] static void report_end(int socket, struct raft_foreground_end end)
{
    const struct raft_guard_report report = {.end = end};
    (void)send(socket, &report, sizeof report, MSG_NOSIGNAL); /* The caller may have ended. */
    _exit(0);
}

[[noreturn]] static void run_command(const struct raft_guard_options *options, pid_t guard)
{
    /* The guard may have died before this call, and then no signal would come. So the parent is
     * checked after it. */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != guard) {
        _exit(0);
    }

    /* Until the guard has left the group and the caller has its sentinel, a signal for the group
     * is passed on too. The program must not have a handler yet, which would run twice. */
    char nothing;
    close(options->hold[1]);
    while (read(options->hold[0], &nothing, 1) < 0 && errno == EINTR) {
    }

    signal(SIGPIPE, SIG_DFL); /* raftctl ignores these two. */
    signal(SIGXFSZ, SIG_DFL);
    sigprocmask(SIG_SETMASK, &options->mask, nullptr);

    execvp(options->argv[0], options->argv);
    report_end(options->socket, (struct raft_foreground_end){.start_error = errno});
}

static void deliver_signal(pid_t pid, const void *context)
{
    const struct guard_delivery *delivery = context;
    int number = delivery->signal.number;

    /* It has got the signal from its sender. */
    if (delivery->signal.is_for_group && getpgid(pid) == delivery->caller_group) {
        return;
    }

    /* A process that has called setsid() is in an orphaned group, where SIGTSTP has no effect. */
    if (number == SIGTSTP && getsid(pid) != getsid(0)) {
        number = SIGSTOP;
    }

    kill(pid, number);
}

static void pass_signal(const struct guard *guard, struct raft_guard_signal signal)
{
    const struct guard_delivery delivery = {signal, guard->caller_group};

    /* A pause must reach the application behind a script or `npm start`. */
    if (signal.number == SIGTSTP || signal.number == SIGCONT) {
        raft_process_visit_below(getpid(), deliver_signal, &delivery);
    } else {
        deliver_signal(guard->command, &delivery);
    }
}

/* Reaps all children that have ended. Returns whether the command is one of them. */
static bool reap_children(const struct guard *guard, int *command_status)
{
    bool has_ended = false;
    int status;
    for (pid_t child; (child = waitpid(-1, &status, WNOHANG | WUNTRACED)) > 0;) {
        if (child != guard->command) {
            continue;
        }

        if (WIFSTOPPED(status)) { /* A caller that does not read is stopped already. */
            const struct raft_guard_report report = {.stopped = child};
            (void)send(guard->socket, &report, sizeof report, MSG_NOSIGNAL | MSG_DONTWAIT);
        } else {
            has_ended = true;
            *command_status = status;
        }
    }
    return has_ended;
}

/* Returns the status of the command, or that of a SIGKILL if the caller has ended first. */
static int await_command(const struct guard *guard)
{
    int signals = raft_process_catch((const int[]){SIGCHLD, SIGTERM, 0}, nullptr);
    struct pollfd ready[] = {{.fd = guard->socket, .events = POLLIN},
                             {.fd = signals, .events = POLLIN}};
    int status = 0;
    while (!reap_children(guard, &status)) {
        (void)poll(ready, 2, -1); /* After an error the reads find nothing. */

        struct signalfd_siginfo info;
        if (read(signals, &info, sizeof info) > 0 && info.ssi_signo == SIGTERM) {
            kill(guard->command, SIGTERM);
        }

        struct raft_guard_signal signal;
        ssize_t got = recv(guard->socket, &signal, sizeof signal, MSG_DONTWAIT);
        if (got > 0) {
            pass_signal(guard, signal);
        } else if (got == 0 || errno != EAGAIN) {
            /* The socket has ended, so the caller has ended too. */
            return SIGKILL;
        }
    }
    return status;
}

[[noreturn]] void raft_guard_run(const struct raft_guard_options *options)
{
    pid_t self = getpid();
    prctl(PR_SET_CHILD_SUBREAPER, 1);

    const struct guard guard = {
        .socket = options->socket, .caller_group = getpgrp(), .command = fork()};
    if (guard.command == 0) {
        run_command(options, self);
    }
    if (guard.command < 0) {
        report_end(guard.socket, (struct raft_foreground_end){.start_error = errno});
    }

    /* The command was forked first, so it stays in the caller's group. Closing the pipe `hold`
     * comes after setpgid(), because it lets the command start. */
    setpgid(0, 0);
    raft_process_close(0, guard.socket - 1);
    raft_process_close(guard.socket + 1, INT_MAX);

    struct raft_foreground_end end = {.status = await_command(&guard)};
    if (options->before_kill != nullptr && end.status == 0) {
        options->before_kill();
    }

    end.killed = raft_family_kill(guard.command);
    report_end(guard.socket, end);
}
