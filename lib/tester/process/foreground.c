/* SPDX-License-Identifier: MIT
 *
 * Three processes run this code: the caller, the guard, and the command until its exec. The caller
 * sends the numbers of signals to the guard, and gets a struct raft_foreground_end.
 */
#include "process/foreground.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "base/process.h"
#include "process/family.h"
#include "process/sockets.h"

struct guard_launch {
    char *const *argv;
    sigset_t mask;  /* that the command starts with */
    int sockets[2]; /* the caller's end, and the guard's */
    pid_t guard;
    int error; /* errno of the fork */
};

_Noreturn static void report_end(int socket, struct raft_foreground_end end)
{
    (void)send(socket, &end, sizeof end, MSG_NOSIGNAL); /* The caller may have ended. */
    _exit(0);
}

_Noreturn static void run_command(const struct guard_launch *launch, pid_t guard)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != guard) {
        _exit(0);
    }
    signal(SIGPIPE, SIG_DFL); /* raftctl ignores these two. */
    signal(SIGXFSZ, SIG_DFL);
    sigprocmask(SIG_SETMASK, &launch->mask, NULL);
    execvp(launch->argv[0], launch->argv);
    report_end(launch->sockets[1], (struct raft_foreground_end){.start_error = errno});
}

/* Returns the status of the command, or that of a SIGKILL if the caller has ended first. */
static int await_command(int socket, pid_t command)
{
    int signals = raft_process_catch((const int[]){SIGCHLD, SIGTERM, 0}, NULL);
    struct pollfd ready[] = {{.fd = socket, .events = POLLIN}, {.fd = signals, .events = POLLIN}};
    for (;;) {
        struct signalfd_siginfo info;
        int status;
        int number;
        for (pid_t ended; (ended = waitpid(-1, &status, WNOHANG)) > 0;) {
            if (ended == command) {
                return status;
            }
        }
        (void)poll(ready, 2, -1); /* After an error the reads find nothing. */
        if (read(signals, &info, sizeof info) > 0 && info.ssi_signo == SIGTERM) {
            kill(command, SIGTERM);
        }
        ssize_t got = recv(socket, &number, sizeof number, MSG_DONTWAIT);
        if (got > 0) {
            kill(command, number);
        } else if (got == 0 || errno != EAGAIN) {
            return SIGKILL;
        }
    }
}

_Noreturn static void run_guard(const struct guard_launch *launch)
{
    int socket = launch->sockets[1];
    pid_t self = getpid();
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    pid_t command = fork();
    if (command == 0) {
        run_command(launch, self);
    }
    if (command < 0) {
        report_end(socket, (struct raft_foreground_end){.start_error = errno});
    }
    setpgid(0, 0); /* So kill -9 of the process group does not reach the guard. */
    raft_process_close(0, socket - 1);
    raft_process_close(socket + 1, INT_MAX);
    int status = await_command(socket, command);
    raft_family_kill(command);
    report_end(socket, (struct raft_foreground_end){.status = status});
}

static void start_guard(void *context)
{
    struct guard_launch *launch = context;
    launch->guard = fork();
    launch->error = errno;
    if (launch->guard == 0) {
        run_guard(launch);
    }
}

/* Blocks all signals but those that concern this process itself. Returns their signalfd. */
static int catch_signals(sigset_t *former)
{
    static const int own[] = {SIGPIPE, SIGXFSZ, SIGTTIN, SIGTTOU, SIGSEGV, SIGBUS, SIGCHLD};
    sigset_t passed;
    sigfillset(&passed);
    for (size_t i = 0; i < sizeof own / sizeof own[0]; i++) {
        sigdelset(&passed, own[i]);
    }
    signal(SIGCHLD, SIG_DFL); /* If it is ignored, there is no status to wait for. */
    sigprocmask(SIG_BLOCK, &passed, former);
    return signalfd(-1, &passed, SFD_NONBLOCK | SFD_CLOEXEC);
}

bool raft_foreground_start(char *const *argv, struct raft_foreground *command, char *why,
                           size_t why_bytes)
{
    struct guard_launch launch = {.argv = argv, .guard = -1};
    *command = (struct raft_foreground){.signals = catch_signals(&launch.mask)};
    if (command->signals < 0 ||
        socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, launch.sockets) != 0) {
        (void)snprintf(why, why_bytes, "cannot open a socket: %s", strerror(errno));
        raft_file_close(&command->signals);
        return false;
    }
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    command->calls = raft_sockets_watch_client(start_guard, &launch, why, why_bytes);
    command->guard = launch.guard;
    command->socket = launch.sockets[0];
    close(launch.sockets[1]);
    if (command->guard > 0) {
        return true;
    }
    if (command->calls >= 0) {
        (void)snprintf(why, why_bytes, "cannot start a process: %s", strerror(launch.error));
    }
    raft_file_close(&command->calls);
    raft_file_close(&command->socket);
    raft_file_close(&command->signals);
    return false;
}

/* The terminal sends these to the whole process group, so the command has got them already. */
static bool is_from_terminal(const struct signalfd_siginfo *info)
{
    uint32_t number = info->ssi_signo;
    return info->ssi_code == SI_KERNEL &&
           (number == SIGINT || number == SIGQUIT || number == SIGTSTP || number == SIGWINCH);
}

static void raise_unblocked(int number)
{
    sigset_t one;
    sigemptyset(&one);
    sigaddset(&one, number);
    raise(number);
    sigprocmask(SIG_UNBLOCK, &one, NULL);
    sigprocmask(SIG_BLOCK, &one, NULL);
}

void raft_foreground_pass_signals(const struct raft_foreground *command)
{
    struct signalfd_siginfo info;
    while (read(command->signals, &info, sizeof info) > 0) {
        int number = (int)info.ssi_signo;
        if (!is_from_terminal(&info)) { /* After an error the command has ended. */
            (void)send(command->socket, &number, sizeof number, MSG_NOSIGNAL | MSG_DONTWAIT);
        }
        if (number == SIGTSTP) { /* The shell waits until this process stops. */
            raise_unblocked(number);
        }
    }
}

struct raft_foreground_end raft_foreground_finish(struct raft_foreground *command)
{
    struct raft_foreground_end end;
    ssize_t got = recv(command->socket, &end, sizeof end, 0);
    if (got < 0) { /* ECONNRESET comes first if the guard has not read our last signal. */
        got = recv(command->socket, &end, sizeof end, 0);
    }
    if (got != (ssize_t)sizeof end) { /* The guard was killed. */
        end = (struct raft_foreground_end){.status = SIGKILL};
        raft_family_kill(command->guard);
    }
    (void)waitpid(command->guard, NULL, 0); /* It may have been reaped above. */
    raft_file_close(&command->socket);
    raft_file_close(&command->signals);
    return end;
}

void raft_foreground_raise(int number)
{
    prctl(PR_SET_DUMPABLE, 0); /* Our core file must not replace that of the command. */
    signal(number, SIG_DFL);
    raise_unblocked(number);
}
