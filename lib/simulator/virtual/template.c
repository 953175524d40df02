/* SPDX-License-Identifier: MIT
 *
 * Starts a template, waits for its replies, and says why the program has ended.
 *
 * A template is the user's program, loaded once in raftshim and stopped. Each start of a node, a
 * "life", is a fork of it. We share a block of memory with both, the "channel" (channel.h). They
 * reply by adding to its counter `replies`, whose lowest bit (RAFT_CHANNEL_ENDED) reports an end.
 * While no reply comes, this file checks every POLL_MS whether the program hangs.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/process.h"
#include "base/words.h"
#include "virtual/parts.h"

enum { POLL_MS = 50, GUARD_FD = 3 }; /* GUARD_FD: where raftshim gets start->guard */
enum { STUCK_MS = 600000 }; /* the longest time without a system call, even if it is not asleep */

/* What a process has done since its last system call. */
struct raft_template_progress {
    int64_t calls_left; /* of the channel; each system call changes it */
    pid_t pid;
    uint64_t used_ns; /* processor time at that call */
    uint32_t slept_ms;
    uint32_t passed_ms;
};

bool raft_virtual_fail(struct raft_virtual_end *end, enum raft_virtual_cause cause,
                       const char *format, ...)
{
    va_list values;
    va_start(values, format);
    *end = (struct raft_virtual_end){.cause = cause};
    (void)vsnprintf(end->text, sizeof end->text, format, values);
    va_end(values);
    return false;
}

/* Starts raftshim, with the channel's file `memory` as its stdin. It gets its own session: a ^C
 * that reached it would look like a crash of the node. Returns 0 or an error number. */
static int spawn(struct raft_template *template, const struct raft_virtual_program *program,
                 const struct raft_template_start *start, int memory)
{
    const struct raft_command *command = start->command;
    char *argv[RAFT_WORDS_MAX + 3] = {"raftshim", (char *)command->path};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    for (size_t i = 0; command->argv[i] != nullptr; i++) {
        argv[i + 2] = command->argv[i];
    }

    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, memory, STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions, start->guard, GUARD_FD);
    posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
    posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO);
    posix_spawn_file_actions_addclosefrom_np(&actions, GUARD_FD + 1);
    posix_spawn_file_actions_addchdir_np(&actions, start->folder);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);

    int error = posix_spawn(&template->pid, program->shim, &actions, &attributes, argv,
                            command->environment);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    return error;
}

static void pass_command(struct raft_channel *channel, const struct raft_virtual_program *program,
                         const struct raft_command *command)
{
    const char *working = program->working;
    if (command->working[0] == '.' || (command->working[0] == '/' && program->leaves_folder)) {
        working = command->working;
    }
    memcpy(channel->working, working, strlen(working) + 1);

    channel->input_ends = command->input.ends;
    channel->input_bytes = (int64_t)command->input.bytes;
    if (command->input.bytes > 0) {
        memcpy(channel->input, command->input.data, command->input.bytes);
    }
}

bool raft_template_start(struct raft_template *template, const struct raft_virtual_program *program,
                         const struct raft_template_start *start, struct raft_virtual_end *end)
{
    struct raft_channel *channel = MAP_FAILED;
    int memory = memfd_create("raftshim", MFD_CLOEXEC);
    if (memory >= 0 && ftruncate(memory, sizeof *channel) == 0) {
        channel = mmap(nullptr, sizeof *channel, PROT_READ | PROT_WRITE, MAP_SHARED, memory, 0);
    }
    int error = errno;

    if (channel != MAP_FAILED) {
        channel->driver = getpid();
        channel->hides_rdrand = program->hides_rdrand;
        channel->is_go = program->is_go;
        channel->is_server = program->is_server;
        channel->has_links = program->links.names[0] != 0;
        channel->node = start->node;
        channel->has_no_limits = program->has_no_limits;
        pass_command(channel, program, start->command);
        channel->seed = start->seed;
        channel->new_since = start->new_since;
        channel->calls_left = INT64_C(1) << 21; /* The start has its own budget of system calls. */
        template->channel = channel;
        error = spawn(template, program, start, memory);
    }
    close(memory);

    if (channel == MAP_FAILED || error != 0) {
        return raft_virtual_fail(end, RAFT_VIRTUAL_SYSTEM, "cannot start %s: %s", program->shim,
                                 strerror(error));
    }

    channel->pid = template->pid;
    bool is_up = raft_template_await(template, program, 0, end);
    template->now = channel->now;
    return is_up;
}

void raft_template_wake(_Atomic uint32_t *counter)
{
    ++*counter;
    syscall(SYS_futex, counter, FUTEX_WAKE, 1, nullptr, nullptr, 0);
}

/* Fills *end from the channel. If the shim has stored no cause, the program was killed. After an
 * exit or a signal, a system call that the shim has denied is named as the likely reason. */
static void explain_end(const struct raft_channel *channel, struct raft_virtual_end *end)
{
    /* The program can overwrite the channel, so its text may lack the NUL byte. */
    char detail[sizeof channel->detail + 1] = "";
    enum raft_virtual_cause cause = (enum raft_virtual_cause)channel->cause;
    int number = channel->number;
    memcpy(detail, channel->detail, sizeof channel->detail);

    raft_virtual_fail(end, RAFT_VIRTUAL_SYSTEM,
                      "the program was killed externally, perhaps for lack of memory");
    switch (cause) {
    case RAFT_VIRTUAL_EXITED:
        raft_virtual_fail(end, cause, "the program exited with code %d", number);
        break;
    case RAFT_VIRTUAL_SIGNALED:
        raft_virtual_fail(end, cause, "the program was killed by signal %d (%s)", number,
                          strsignal(number));
        break;
    case RAFT_VIRTUAL_OVERWORKED:
        raft_virtual_fail(end, cause,
                          "the program makes too many system calls or produces too much output, "
                          "perhaps in an endless loop");
        break;
    case RAFT_VIRTUAL_MACHINE:
        raft_virtual_fail(end, cause, "this machine cannot run programs in virtual time: %s",
                          detail);
        break;
    case RAFT_VIRTUAL_CHILDREN:
        raft_virtual_fail(end, cause, "the program starts another process");
        break;
    case RAFT_VIRTUAL_SOCKETS:
        if (channel->is_server) {
            raft_virtual_fail(end, cause,
                              "the program uses %s, which virtual time does not support", detail);
        } else {
            raft_virtual_fail(end, cause,
                              "the program uses a socket, but was started as a stdio node\n"
                              "to run a socket server, pass its addresses as placeholders, such as "
                              "{host}:{port} {peers}");
        }
        break;
    case RAFT_VIRTUAL_CPU_TIME:
        raft_virtual_fail(end, cause,
                          "the program keeps reading the processor time that it has used, as with "
                          "clock(), and virtual time has none\nif it measures timeouts that way, "
                          "use CLOCK_MONOTONIC or std::chrono::steady_clock");
        break;
    case RAFT_VIRTUAL_SIGNALS:
        raft_virtual_fail(end, cause, "the program uses signal %d (%s)", number, strsignal(number));
        break;
    case RAFT_VIRTUAL_FILES:
        raft_virtual_fail(
            end, cause, "the program writes to %s, which is outside the node's own directory (%s)",
            detail, channel->is_server ? "{folder}" : "data_dir in init");
        break;
    case RAFT_VIRTUAL_LINK:
        raft_virtual_fail(end, cause,
                          "the program writes to %s, which a link leads outside the node's own "
                          "directory\n" RAFT_VIRTUAL_LINK_ADVICE,
                          detail);
        break;
    case RAFT_VIRTUAL_LIMIT:
        raft_virtual_fail(end, cause, "the program has more than %d %s", number, detail);
        break;
    case RAFT_VIRTUAL_NO_PROGRAM:
        raft_virtual_fail(end, cause, "cannot load %s as an executable for this processor", detail);
        break;
    case RAFT_VIRTUAL_SYSTEM:
        raft_virtual_fail(end, cause, "%s: %s", detail, strerror(number));
        break;
    case RAFT_VIRTUAL_ALIVE:
    case RAFT_VIRTUAL_DENIED:
    case RAFT_VIRTUAL_SPINS:
    case RAFT_VIRTUAL_BLOCKS:
        break;
    }
    end->number = number;

    if ((cause == RAFT_VIRTUAL_EXITED || cause == RAFT_VIRTUAL_SIGNALED) &&
        channel->denied[0] != 0) {
        const struct raft_virtual_end plain = *end;
        memcpy(detail, channel->denied, sizeof channel->denied);
        raft_virtual_fail(end, RAFT_VIRTUAL_DENIED, RAFT_VIRTUAL_DENIAL "%s", detail, plain.text);
    }
}

/* Returns false if the program spins or blocks without a system call. Counts processor time and
 * calls of this function, not real time: a busy machine or ^Z is no fault of the program. */
static bool makes_progress(const struct raft_channel *channel, uint32_t limit_ms,
                           struct raft_template_progress *progress, struct raft_virtual_end *end)
{
    pid_t pid = channel->pid;
    clockid_t clock;
    struct timespec used = {0};
    uint64_t ticks;
    char state = 0;
    if (clock_getcpuclockid(pid, &clock) == 0) {
        clock_gettime(clock, &used);
    }
    uint64_t used_ns = (uint64_t)used.tv_sec * 1000000000 + (uint64_t)used.tv_nsec;

    if (progress->calls_left != channel->calls_left || progress->pid != pid) {
        *progress = (struct raft_template_progress){channel->calls_left, pid, used_ns, 0, 0};
    }

    bool sleeps = raft_process_read_state(pid, &state, &ticks) && state == 'S';
    progress->slept_ms = sleeps ? progress->slept_ms + POLL_MS : 0;
    progress->passed_ms += POLL_MS;

    if (used_ns > progress->used_ns + limit_ms * UINT64_C(1000000)) {
        return raft_virtual_fail(
            end, RAFT_VIRTUAL_SPINS,
            "the program is spinning: it ran for %g s without a system call\nif it waits in a busy "
            "loop, add a short sleep to the loop%s",
            limit_ms / 1e3,
            channel->is_go ? "\nif it calls runtime.GOMAXPROCS, remove the call, which makes the "
                             "Go runtime spin in virtual time"
                           : "");
    }

    return (progress->slept_ms <= limit_ms && progress->passed_ms < STUCK_MS) ||
           raft_virtual_fail(end, RAFT_VIRTUAL_BLOCKS,
                             "the program waits for something outside the simulation, such as a "
                             "lock or a named pipe");
}

/* Also kills its running fork, which is in the same process group. */
void raft_template_kill(struct raft_template *template)
{
    if (template->pid != 0) {
        kill(-template->pid, SIGKILL);
        while (waitpid(template->pid, nullptr, 0) < 0 && errno == EINTR) {
        }
    }
    template->pid = 0;
}

/* Lets a program that spins print its stacks. Java spins on after that, until a second signal. */
static void quit_spinning(struct raft_channel *channel, pid_t group, uint32_t replies)
{
    const struct timespec patience = {.tv_sec = 3};
    pid_t pid = channel->pid;

    /* The program can overwrite channel->pid, so the process must be in the template's group. */
    for (int i = 0; i < 2 && channel->replies == replies && pid > 0 && getpgid(pid) == group; i++) {
        kill(pid, SIGQUIT);
        syscall(SYS_futex, &channel->replies, FUTEX_WAIT, replies, &patience, nullptr, 0);
    }
}

/* Waits until the counter of the channel differs from `replies`. Returns false, with *end, if the
 * program has ended or hangs. */
bool raft_template_await(struct raft_template *template, const struct raft_virtual_program *program,
                         uint32_t replies, struct raft_virtual_end *end)
{
    const struct timespec interval = {.tv_nsec = POLL_MS * 1000000L};
    struct raft_channel *channel = template->channel;
    struct raft_template_progress progress = {.pid = 0};
    while (channel->replies == replies && (replies & RAFT_CHANNEL_ENDED) == 0) {
        if (syscall(SYS_futex, &channel->replies, FUTEX_WAIT, replies, &interval, nullptr, 0) ==
                0 ||
            errno == EAGAIN) {
            continue;
        }

        if (waitpid(template->pid, nullptr, WNOHANG) != 0) { /* The template has ended. */
            template->pid = 0;
            channel->replies |= RAFT_CHANNEL_ENDED;
        } else if (!makes_progress(channel, program->spin_ms, &progress, end)) {
            if (end->cause == RAFT_VIRTUAL_SPINS) {
                quit_spinning(channel, template->pid, replies);
            }
            raft_template_kill(template);
            return false;
        }
    }

    if ((channel->replies & RAFT_CHANNEL_ENDED) != 0) {
        explain_end(channel, end);
        return false;
    }
    return true;
}

void raft_template_end(struct raft_template *template)
{
    raft_template_kill(template);
    if (template->channel != nullptr) {
        munmap(template->channel, sizeof *template->channel);
    }
    template->channel = nullptr;
}
