/* SPDX-License-Identifier: MIT
 *
 * The caller's part of foreground.h. Four processes are involved:
 *
 *   caller          this process, which the user's shell knows as its job
 *   |- sentinel     idle in the caller's process group (sentinel.h)
 *   `- guard        in a group of its own, so that it survives kill -9 of the job (guard.h)
 *      `- command   the user's program, back in the caller's group and on its terminal
 *
 * A signal takes this path: the caller reads it from its signalfd, asks the sentinel whether the
 * whole group has got it, and sends both facts to the guard, which delivers it unless the command
 * has it already. On the same socket the guard reports that the command has stopped or ended. If
 * the socket closes, the side that is left kills the command and its descendants.
 */
#include "process/foreground.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "base/process.h"
#include "process/guard.h"
#include "process/sockets.h"

/* -- start ------------------------------------------------------------------------------------- */

struct guard_launch {
    struct raft_guard_options options;
    bool sets_filter;
    pid_t guard;
    int error; /* errno of the fork */
};

static void start_guard(void *context)
{
    struct guard_launch *launch = context;
    launch->guard = fork();
    launch->error = errno;
    if (launch->guard == 0) {
        raft_guard_run(&launch->options);
    }
}

/* Returns all signals but those that concern this process itself. */
static sigset_t list_passed_signals(void)
{
    static const int own[] = {SIGPIPE, SIGXFSZ, SIGTTIN, SIGTTOU, SIGSEGV, SIGBUS, SIGCHLD};
    sigset_t passed;
    sigfillset(&passed);
    for (size_t i = 0; i < sizeof own / sizeof own[0]; i++) {
        sigdelset(&passed, own[i]);
    }
    return passed;
}

/* Blocks the signals that are passed on, and opens the descriptors. False: see errno. */
static bool open_descriptors(struct raft_foreground *command, struct raft_guard_options *options)
{
    const sigset_t passed = list_passed_signals();
    signal(SIGCHLD, SIG_DFL); /* If it is ignored, there is no status to wait for. */
    sigprocmask(SIG_BLOCK, &passed, &options->mask);

    int sockets[2];
    command->signals = signalfd(-1, &passed, SFD_NONBLOCK | SFD_CLOEXEC);
    if (command->signals < 0 || pipe2(options->hold, O_CLOEXEC) != 0 ||
        socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) != 0) {
        return false;
    }

    command->socket = sockets[0];
    options->socket = sockets[1];
    return true;
}

static bool start_processes(struct raft_foreground *command, struct guard_launch *launch, char *why,
                            size_t why_bytes)
{
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    if (launch->sets_filter) {
        command->calls = raft_sockets_watch_client(start_guard, launch, why, why_bytes);
        if (command->calls < 0) {
            return false;
        }
    } else {
        start_guard(launch);
    }

    command->guard = launch->guard;
    if (command->guard < 0) {
        (void)snprintf(why, why_bytes, "cannot start a process: %s", strerror(launch->error));
        return false;
    }

    if (!raft_sentinel_start(&command->sentinel)) {
        (void)snprintf(why, why_bytes, "cannot start a process: %s", strerror(errno));
        raft_family_kill(command->guard);
        return false;
    }
    return true;
}

bool raft_foreground_start(char *const *argv, bool sets_filter, void (*before_kill)(void),
                           struct raft_foreground *command, char *why, size_t why_bytes)
{
    struct guard_launch launch = {
        .options = {.argv = argv, .before_kill = before_kill, .socket = -1, .hold = {-1, -1}},
        .sets_filter = sets_filter};
    *command = (struct raft_foreground){.socket = -1, .signals = -1, .calls = -1};

    bool is_started = false;
    if (open_descriptors(command, &launch.options)) {
        is_started = start_processes(command, &launch, why, why_bytes);
    } else {
        (void)snprintf(why, why_bytes, "cannot open a socket: %s", strerror(errno));
    }

    raft_file_close(&launch.options.socket);
    raft_file_close(&launch.options.hold[0]);
    raft_file_close(&launch.options.hold[1]); /* This lets the command start. */

    if (!is_started) {
        raft_file_close(&command->calls);
        raft_file_close(&command->socket);
        raft_file_close(&command->signals);
    }
    return is_started;
}

/* -- signals ----------------------------------------------------------------------------------- */

/* Takes our pending signals that are in this set, and counts them. Returns whether there was one.
 * SIGTSTP stays pending until raft_foreground_pause(), so that a SIGCONT can still cancel it. */
static bool take_signals(sigset_t set, uint32_t counts[NSIG])
{
    bool has_taken = false;
    sigdelset(&set, SIGTSTP);
    for (int number; (number = sigtimedwait(&set, nullptr, &(struct timespec){0})) > 0;) {
        counts[number]++;
        has_taken = true;
    }
    return has_taken;
}

bool raft_foreground_is_pausing(void)
{
    sigset_t pending;
    sigpending(&pending);
    return sigismember(&pending, SIGTSTP) == 1;
}

static void send_signal(const struct raft_foreground *command, int number,
                        const sigset_t *for_group)
{
    const struct raft_guard_signal signal = {number, sigismember(for_group, number) == 1};

    /* After an error the command has ended. */
    (void)send(command->socket, &signal, sizeof signal, MSG_NOSIGNAL | MSG_DONTWAIT);
}

/* Returns whether SIGTSTP was among the signals. */
static bool pass_signals(const struct raft_foreground *command)
{
    uint32_t counts[NSIG] = {0};
    bool has_signals = take_signals(list_passed_signals(), counts);
    bool pauses = raft_foreground_is_pausing();
    if (!has_signals && !pauses) {
        return false;
    }

    /* The sentinel may name newer signals than those above. Take our copies of them too, or the
     * next call would pass them on as if only we had got them. */
    sigset_t for_group;
    sigemptyset(&for_group);
    do {
        raft_sentinel_take(&command->sentinel, &for_group);
    } while (take_signals(for_group, counts));

    for (int number = 1; number < NSIG; number++) {
        for (uint32_t i = 0; i < counts[number]; i++) {
            send_signal(command, number, &for_group);
        }
    }

    /* A SIGTSTP that is still pending is newer than any SIGCONT, so it comes last. */
    pauses |= sigismember(&for_group, SIGTSTP) == 1;
    if (!pauses || !raft_foreground_is_pausing()) {
        return false;
    }

    send_signal(command, SIGTSTP, &for_group);
    return true;
}

/* Whether a shell has given the terminal to this process, and waits until it stops or ends. */
static bool is_foreground_job(void)
{
    int terminal = open("/dev/tty", O_RDONLY | O_NOCTTY | O_CLOEXEC);
    bool has_terminal = terminal >= 0 && tcgetpgrp(terminal) == getpid();
    raft_file_close(&terminal);

    /* The leader of a session has no shell above it. */
    return has_terminal && getsid(0) != getpid();
}

/* Reads the reports that the command has stopped. Returns whether it has ended instead. */
static bool read_stops(const struct raft_foreground *command)
{
    for (;;) {
        struct raft_guard_report report = {.stopped = 0};
        ssize_t got = recv(command->socket, &report, sizeof report, MSG_PEEK | MSG_DONTWAIT);
        if (got < 0 && errno == EAGAIN) {
            return false;
        }
        if (report.stopped == 0) {
            return true;
        }

        /* The report of the end stays in the socket, but that of a stop is taken out. After an
         * error it is read again. */
        (void)recv(command->socket, &report, sizeof report, 0);

        /* A command that stops itself would block the terminal. The report is old after `fg`. */
        char state = 0;
        uint64_t start_ticks;
        (void)raft_process_read_state(report.stopped, &state, &start_ticks); /* or it has ended */
        if (state == 'T' && is_foreground_job()) {
            raise(SIGTSTP);
        }
    }
}

enum raft_foreground_state raft_foreground_follow(const struct raft_foreground *command)
{
    bool has_ended = read_stops(command);

    /* Also after the end: the signal that has ended the command must not stay pending. */
    bool pauses = pass_signals(command);

    if (has_ended) {
        return RAFT_FOREGROUND_ENDED;
    }
    return pauses ? RAFT_FOREGROUND_PAUSED : RAFT_FOREGROUND_RUNS;
}

/* Lets a pending signal take its effect. */
static void unblock_once(int number)
{
    sigset_t one;
    sigemptyset(&one);
    sigaddset(&one, number);
    sigprocmask(SIG_UNBLOCK, &one, nullptr);
    sigprocmask(SIG_BLOCK, &one, nullptr);
}

void raft_foreground_pause(void)
{
    unblock_once(SIGTSTP);
}

/* -- end --------------------------------------------------------------------------------------- */

/* Returns false if the guard has ended without its last report. */
static bool receive_end(int socket, struct raft_guard_report *report)
{
    for (;;) {
        /* ECONNRESET comes first if the guard has not read our last signal. */
        ssize_t got = recv(socket, report, sizeof *report, 0);
        if (got < 0 && errno == ECONNRESET) {
            continue;
        }

        if (got != (ssize_t)sizeof *report) {
            return false;
        }
        if (report->stopped == 0) {
            return true;
        }
    }
}

struct raft_foreground_end raft_foreground_finish(struct raft_foreground *command)
{
    raft_sentinel_stop(&command->sentinel);

    struct raft_guard_report report;
    if (!receive_end(command->socket, &report)) { /* The guard was killed. */
        report.end = (struct raft_foreground_end){.status = SIGKILL};
        raft_family_kill(command->guard);
    }

    (void)waitpid(command->guard, nullptr, 0); /* It may have been reaped above. */
    raft_file_close(&command->socket);
    raft_file_close(&command->signals);
    return report.end;
}

void raft_foreground_raise(int number)
{
    prctl(PR_SET_DUMPABLE, 0); /* Our core file must not replace that of the command. */
    signal(number, SIG_DFL);
    raise(number);
    unblock_once(number);
}
