/* SPDX-License-Identifier: MIT */
/* Starts and reaps processes: nodes, the supervisor, and copies of raftctl itself. spawn.h says
 * which descriptors and signals each kind gets. A copy of raftctl returns its result and its
 * warnings in a memory file. */
#include "supervisor/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/process.h"
#include "base/text.h"
#include "spec/paths.h"

enum { KEPT_FD = 3 };    /* the number of `kept` in the child of raft_spawn_self() */
enum { WAIT_PIDFD = 3 }; /* P_PIDFD of waitid(), which glibc has since 2.36 */

static void reset_signals(void)
{
    sigset_t none;
    for (int i = 1; i < NSIG; i++) {
        signal(i, SIG_DFL);
    }
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);
}

/* Reports why a child cannot run its program, and ends it. */
[[noreturn]] static void exit_with_error(int ready, const char *what)
{
    dprintf(ready, "error %s: %s\n", what, strerror(errno));
    _exit(126);
}

/* In the child: gives the sockets their numbers. It first copies all of them to first_free or
 * above, so that no dup2() overwrites a socket that is still needed. */
static bool place_sockets(const struct raft_spawn *spawn, int first_free)
{
    int moved[RAFT_SPAWN_SOCKETS_MAX];
    for (uint32_t i = 0; i < spawn->sockets_count; i++) {
        moved[i] = fcntl(spawn->sockets[i], F_DUPFD, first_free);
        if (moved[i] < 0) {
            return false;
        }
    }

    for (uint32_t i = 0; i < spawn->sockets_count; i++) {
        if (dup2(moved[i], RAFT_SPAWN_READY_FD + 1 + (int)i) < 0) {
            return false;
        }
    }
    return true;
}

/* In the child: runs the program. ready is the writing end of the pipe. */
[[noreturn]] static void exec_program(const struct raft_spawn *spawn, int log, int ready)
{
    int first_free = RAFT_SPAWN_READY_FD + 1 + (int)spawn->sockets_count;
    int null = open("/dev/null", O_RDONLY);
    int ready_copy = fcntl(ready, F_DUPFD, first_free);
    int out = fcntl(log, F_DUPFD, first_free);

    /* The sockets move before 1 to 3 are replaced: one of them may be there. */
    if (null < 0 || ready_copy < 0 || out < 0 || dup2(null, 0) < 0 ||
        !place_sockets(spawn, first_free) || dup2(out, 1) < 0 || dup2(out, 2) < 0 ||
        dup2(ready_copy, RAFT_SPAWN_READY_FD) < 0) {
        exit_with_error(ready, "cannot set up descriptors");
    }

    raft_process_close(first_free, INT_MAX);
    reset_signals();
    umask(077);

    execv(spawn->program, spawn->argv);
    exit_with_error(RAFT_SPAWN_READY_FD, spawn->program);
}

/* Opens the log and the pipe, and forks. Only the parent returns; process->pid is -1 if the fork
 * has failed. A daemon forks again, so that it is not our child. */
static enum raft_error fork_program(const struct raft_spawn *spawn, bool is_daemon,
                                    struct raft_process *process, char *message,
                                    size_t message_bytes)
{
    int ready[2];
    ASSERT(spawn->sockets_count <= RAFT_SPAWN_SOCKETS_MAX);
    int log = open(spawn->log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (log < 0) {
        return raft_paths_fail("write", spawn->log, message, message_bytes);
    }

    if (pipe2(ready, O_CLOEXEC) != 0) {
        snprintf(message, message_bytes, "cannot create a pipe: %s", strerror(errno));
        close(log);
        return RAFT_LIMIT;
    }
    fcntl(ready[0], F_SETFL, O_NONBLOCK);

    *process = (struct raft_process){.pid = fork(), .pidfd = -1, .ready = ready[0]};
    if (process->pid == 0) {
        setsid();
        pid_t program = is_daemon ? fork() : 0;
        if (program < 0) {
            exit_with_error(ready[1], "cannot start a process");
        }
        if (program != 0) {
            _exit(0);
        }
        exec_program(spawn, log, ready[1]);
    }

    close(log);
    close(ready[1]);
    return RAFT_OK;
}

/* Opens a pidfd for a new child, or kills the child if that fails. Pid -1 is a failed fork. */
static enum raft_error open_child(struct raft_process *process, char *message, size_t message_bytes)
{
    /* Without its start time, a later supervisor could not find the child. */
    char state;
    bool is_known =
        process->pid > 0 && raft_process_read_state(process->pid, &state, &process->start_ticks);

    process->pidfd = is_known ? raft_process_open(process->pid) : -1;
    if (process->pidfd < 0) {
        bool is_refused = process->pid > 0 && (errno == ENOSYS || errno == EPERM);
        snprintf(message, message_bytes, "cannot start a process: %s%s", strerror(errno),
                 is_refused ? " (pidfd_open needs Linux 5.4, and a container that allows it)" : "");
        if (process->pid > 0) {
            kill(process->pid, SIGKILL); /* Its pid is not reused before it is reaped. */
            waitpid(process->pid, nullptr, 0);
        }
        close(process->ready);
        return RAFT_LIMIT;
    }

    return RAFT_OK;
}

enum raft_error raft_spawn_child(const struct raft_spawn *spawn, struct raft_process *process,
                                 char *message, size_t message_bytes)
{
    enum raft_error error = fork_program(spawn, false, process, message, message_bytes);
    return error == RAFT_OK ? open_child(process, message, message_bytes) : error;
}

enum raft_error raft_spawn_daemon(const struct raft_spawn *spawn, struct raft_process *process,
                                  char *message, size_t message_bytes)
{
    enum raft_error error = fork_program(spawn, true, process, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    if (process->pid < 0) {
        return open_child(process, message, message_bytes); /* reports the failed fork */
    }

    while (waitpid(process->pid, nullptr, 0) < 0 && errno == EINTR) {
    }
    process->pid = 0; /* That was the process in between. The pid of the daemon is not known. */
    return RAFT_OK;
}

void raft_spawn_read_ready(int fd, int timeout_ms, char *line, size_t bytes)
{
    struct pollfd watched = {.fd = fd, .events = POLLIN};
    size_t used = 0;
    while (used < bytes - 1 && poll(&watched, 1, timeout_ms) != 0) {
        ssize_t got = read(fd, line + used, bytes - 1 - used);
        if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) {
            break;
        }
        if (got > 0) {
            used += (size_t)got;
        }
    }

    line[used] = 0;
    line[strcspn(line, "\n")] = 0;
}

/* In the child of raft_spawn_self(). It gets SIGINT when `parent` ends; 0 = it gets no signal. */
[[noreturn]] static void exec_self(const struct raft_spawn_self *self, int output, int errors,
                                   pid_t parent)
{
    int kept = self->kept;
    int input = self->input != nullptr ? *self->input : open("/dev/null", O_RDONLY);
    int out = fcntl(output, F_DUPFD, 10); /* out of the way of 0 to 3, which are replaced */
    int err = fcntl(errors, F_DUPFD, 10);
    int copy = fcntl(kept >= 0 ? kept : input, F_DUPFD, 10);

    /* The file is in memory and has its size, so this cannot fail. */
    if (self->pid_file != nullptr) {
        (void)!pwrite(*self->pid_file, &(pid_t){getpid()}, sizeof(pid_t), 0);
    }

    setpgid(0, 0);
    if (input >= 0 && out >= 0 && copy >= 0 && dup2(input, 0) >= 0 && dup2(out, 1) >= 0 &&
        dup2(err, 2) >= 0 && dup2(copy, KEPT_FD) >= 0) {
        raft_process_close(kept >= 0 ? KEPT_FD + 1 : KEPT_FD, INT_MAX);
        reset_signals();
        if (parent != 0 && prctl(PR_SET_PDEATHSIG, SIGINT) == 0 && getppid() != parent) {
            _exit(126); /* The parent has ended before prctl(). */
        }
        execv("/proc/self/exe", self->argv);
    }

    dprintf(STDERR_FILENO, "raftctl: cannot re-execute itself: %s\n", strerror(errno));
    _exit(126);
}

enum raft_error raft_spawn_self(const struct raft_spawn_self *self, struct raft_process *process,
                                char *message, size_t message_bytes)
{
    int ends[2];
    pid_t parent = self->outlives_us ? 0 : getpid();
    if (pipe2(ends, O_CLOEXEC) != 0) {
        snprintf(message, message_bytes, "cannot create a pipe: %s", strerror(errno));
        return RAFT_LIMIT;
    }
    fcntl(ends[0], F_SETFL, O_NONBLOCK);

    process->pid = fork();
    if (process->pid == 0) {
        exec_self(self, ends[1], ends[1], parent);
    }

    close(ends[1]);
    process->ready = ends[0];
    return open_child(process, message, message_bytes);
}

pid_t raft_spawn_self_into(const struct raft_spawn_self *self, int output, int errors)
{
    pid_t parent = self->outlives_us ? 0 : getpid();
    pid_t pid = fork();
    if (pid == 0) {
        exec_self(self, output, errors, parent);
    }
    return pid;
}

int raft_spawn_result_open(void)
{
    int file = memfd_create("raftctl-result", MFD_CLOEXEC);
    ASSERT(file >= 0);
    return file;
}

/* Is KEPT_FD the file of raft_spawn_result_open()? */
static bool has_result_file(void)
{
    char name[64] = "";
    return readlink("/proc/self/fd/3", name, sizeof name - 1) > 0 &&
           strcmp(name, "/memfd:raftctl-result (deleted)") == 0;
}

static void write_result(const void *data, size_t bytes, off_t offset)
{
    if (has_result_file() && pwrite(KEPT_FD, data, bytes, offset) < 0) {
        perror("raftctl: cannot return the result to the parent process");
    }
}

void raft_spawn_result_write(struct raft_spawn_result result)
{
    write_result(&result, offsetof(struct raft_spawn_result, error), 0);
}

void raft_spawn_result_fail(const char *verb, const char *text)
{
    static struct raft_spawn_result own;

    /* Only the first error of a command is passed on. */
    if (own.error[0] == '\0') {
        raft_text_append(own.error, sizeof own.error, "%s%s%s", verb != nullptr ? verb : "",
                         verb != nullptr ? ": " : "", text);
        write_result(own.error, sizeof own.error, offsetof(struct raft_spawn_result, error));
    }
}

void raft_spawn_result_confirm(struct raft_spawn_write write)
{
    write_result(&write, sizeof write, offsetof(struct raft_spawn_result, write));
}

void raft_spawn_result_warn(const char *text)
{
    const off_t first = sizeof(struct raft_spawn_result); /* The warnings follow the result. */
    if (has_result_file() &&
        lseek(KEPT_FD, MAX(lseek(KEPT_FD, 0, SEEK_END), first), SEEK_SET) > 0) {
        dprintf(KEPT_FD, "%s\n", text);
    }
}

void raft_spawn_result_warnings(int file, char *text, size_t bytes)
{
    ssize_t got = pread(file, text, bytes - 1, sizeof(struct raft_spawn_result));
    text[got > 0 ? got : 0] = 0;
}

struct raft_spawn_result raft_spawn_result_take(int file)
{
    struct raft_spawn_result result = {.seq = 0};
    bool is_taken = pread(file, &result, sizeof result, 0) >= 0 && ftruncate(file, 0) == 0;
    ASSERT(is_taken);
    return result;
}

/* As PID 1: forwards signals to the program, reaps orphans, and exits with its exit code. */
[[noreturn]] static void serve_as_init(pid_t program, const sigset_t *signals)
{
    for (;;) {
        siginfo_t info;
        int signal = sigwaitinfo(signals, &info);
        int status = 0;
        pid_t ended;
        while (signal == SIGCHLD && (ended = waitpid(-1, &status, WNOHANG)) > 0) {
            if (ended == program) {
                _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
            }
        }

        /* SI_KERNEL: the terminal has sent this signal to the program too. */
        if (signal > 0 && signal != SIGCHLD && info.si_code != SI_KERNEL) {
            kill(program, signal);
        }
    }
}

void raft_spawn_below_init(void)
{
    sigset_t signals;
    sigset_t former;
    if (getpid() != 1) {
        return;
    }

    sigfillset(&signals);
    sigprocmask(SIG_BLOCK, &signals, &former);

    pid_t program = fork();
    if (program > 0) {
        raft_process_close(STDERR_FILENO + 1, INT_MAX);
        serve_as_init(program, &signals);
    }

    sigprocmask(SIG_SETMASK, &former, nullptr); /* In the child, or here if the fork failed. */
}

bool raft_spawn_reap(int pidfd, int *code, int *signal)
{
    struct pollfd watched = {.fd = pidfd, .events = POLLIN};
    siginfo_t info;
    *code = -1;
    *signal = 0;

    memset(&info, 0, sizeof info);
    if (waitid((idtype_t)WAIT_PIDFD, (id_t)pidfd, &info, WEXITED | WNOHANG) != 0) {
        return poll(&watched, 1, 0) > 0; /* Not our child. */
    }
    if (info.si_pid == 0) { /* It still runs. */
        return false;
    }

    if (info.si_code == CLD_EXITED) {
        *code = info.si_status;
    } else {
        *signal = info.si_status;
    }
    return true;
}

void raft_spawn_kill(int pidfd)
{
    struct pollfd end = {.fd = pidfd, .events = POLLIN};
    int unused = 0;

    (void)raft_process_signal(pidfd, SIGKILL); /* It may have ended. */
    while (poll(&end, 1, -1) < 0 && errno == EINTR) {
    }
    (void)raft_spawn_reap(pidfd, &unused, &unused);
}

pid_t raft_spawn_worker(int *fd)
{
    int ends[2];
    pid_t parent = getpid();
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return -1;
    }

    pid_t pid = fork();

    /* If the parent has ended before prctl(), the signal would never come. */
    if (pid == 0 && (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)) {
        _exit(1);
    }

    *fd = pid == 0 ? ends[1] : ends[0];
    (void)close(pid == 0 ? ends[0] : ends[1]);
    if (pid < 0) {
        (void)close(*fd);
    }
    return pid;
}

pid_t raft_spawn_attached(const char *program, char *const *argv, int output)
{
    int unused = -1;
    pid_t pid = raft_spawn_worker(&unused);
    if (pid == 0) {
        if (dup2(output, STDOUT_FILENO) >= 0) {
            execvp(program, argv);
        }
        perror(program);
        _exit(1);
    }

    if (pid > 0) {
        (void)close(unused);
    }
    return pid;
}
