/* SPDX-License-Identifier: MIT */
/* Repeats the user's command in a worker process, and finds its longest time without a success. */
#include "failover/repeater.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/file.h"
#include "children/child.h"
#include "supervisor/spawn.h"

enum { PERIOD_MS = 10, TAIL_BYTES = 1024 };

static void end_group(int)
{
    (void)kill(0, SIGKILL); /* It includes this process. */
}

/* Sets up the worker; the command inherits this. The worker leads a process group, which it kills
 * when its parent ends. The output goes to a file in memory. */
static bool prepare_worker(const char *cluster)
{
    sigset_t none;
    int input = open("/dev/null", O_RDONLY | O_CLOEXEC);
    int output = memfd_create("output", MFD_CLOEXEC);
    sigemptyset(&none);
    return setpgid(0, 0) == 0 && signal(SIGTERM, end_group) != SIG_ERR &&
           signal(SIGPIPE, end_group) != SIG_ERR && sigprocmask(SIG_SETMASK, &none, nullptr) == 0 &&
           prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && dup2(input, STDIN_FILENO) >= 0 &&
           dup2(output, STDOUT_FILENO) >= 0 && dup2(output, STDERR_FILENO) >= 0 &&
           fcntl(output, F_SETFL, O_APPEND) == 0 && setenv("RAFTCTL_CLUSTER", cluster, 1) == 0;
}

static void add_last_line(struct failover_attempt *run)
{
    char tail[TAIL_BYTES];
    char line[sizeof run->why];
    off_t size = lseek(STDOUT_FILENO, 0, SEEK_END);
    ssize_t end = pread(STDOUT_FILENO, tail, sizeof tail, MAX(size - TAIL_BYTES, 0));
    while (end > 0 && strchr("\r\n", tail[end - 1]) != nullptr) {
        end--;
    }

    if (end > 0) {
        const char *newline = memrchr(tail, '\n', (size_t)end);
        const char *first = newline != nullptr ? newline + 1 : tail;
        raft_text_escape((struct raft_span){first, (size_t)(tail + end - first)}, line,
                         sizeof line);
        append(run->why, sizeof run->why, ": %s", line);
    }
}

static struct failover_attempt run_once(const char *const *argv, const struct raft_shm *shm)
{
    struct failover_attempt run = {.begun = raft_shm_wall(shm)};
    const struct child_end end = child_run(&(struct child){.argv = argv});
    run.ended = raft_shm_wall(shm);

    if (end.error != 0) {
        append(run.why, sizeof run.why, "%s", strerror(end.error));
    } else if (end.signal != 0) {
        append(run.why, sizeof run.why, "signal %d", end.signal);
    } else if (end.code != 0) {
        append(run.why, sizeof run.why, "exit code %d", end.code);
        add_last_line(&run);
    } else {
        run.has_succeeded = true;
    }
    return run;
}

/* Runs the command for ever, and reports each run. A report is smaller than PIPE_BUF, so it arrives
 * whole. */
[[noreturn]] static void repeat(const char *const *argv, const struct raft_shm *shm, int reports)
{
    for (;;) {
        uint64_t next_ms = raft_clock_ms() + PERIOD_MS;
        struct failover_attempt run = run_once(argv, shm);
        if (write(reports, &run, sizeof run) < 0 || ftruncate(STDOUT_FILENO, 0) != 0) {
            end_group(0);
        }
        (void)poll(nullptr, 0, raft_clock_left_ms(next_ms)); /* An early run does no harm. */
    }
}

bool failover_repeater_start(struct failover_repeater *repeater, const char *const *argv,
                             const char *cluster, const struct raft_shm *shm)
{
    int fd = -1;
    pid_t pid = raft_spawn_worker(&fd);
    if (pid == 0) {
        if (!prepare_worker(cluster)) {
            _exit(1);
        }
        repeat(argv, shm, fd);
    }
    if (pid < 0) {
        return false;
    }

    (void)setpgid(pid, pid); /* The worker does it too; either may be first. */
    *repeater = (struct failover_repeater){.worker = pid, .reports = fd};
    return fcntl(fd, F_SETFL, O_NONBLOCK) == 0;
}

void failover_repeater_read(struct failover_repeater *repeater)
{
    struct failover_attempt run;
    while (repeater->worker != 0 &&
           read(repeater->reports, &run, sizeof run) == (ssize_t)sizeof run) {
        repeater->runs =
            raft_array_reserve(repeater->runs, &repeater->room, repeater->count + 1, sizeof run);
        repeater->runs[repeater->count++] = run;
        if (run.has_succeeded) {
            repeater->successes++;
        }
    }
}

void failover_repeater_stop(struct failover_repeater *repeater)
{
    if (repeater->worker == 0) {
        return;
    }

    (void)kill(-repeater->worker, SIGKILL); /* The group exists until the worker is reaped. */
    while (waitpid(repeater->worker, nullptr, 0) < 0 && errno == EINTR) {
    }

    raft_file_close(&repeater->reports);
    free(repeater->runs);
    *repeater = (struct failover_repeater){.worker = 0};
}

struct failover_outage failover_find_outage(const struct failover_attempt *runs, size_t count,
                                            uint64_t fault_at, uint64_t now)
{
    struct failover_outage outage = {.longest = 0};
    uint64_t since = fault_at;
    for (const struct failover_attempt *run = runs; run < runs + count; run++) {
        if (run->has_succeeded && run->ended > fault_at) {
            outage.longest = MAX(outage.longest, run->ended - since);
            outage.last_seen = run->begun;
            since = run->ended;
        }
    }

    /* The time since the last success counts too: the outage may not be over. */
    outage.longest = MAX(outage.longest, MAX(now, since) - since);
    return outage;
}
