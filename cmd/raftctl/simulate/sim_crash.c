/* SPDX-License-Identifier: MIT
 *
 * Minimises a run that ends in a failed assertion. This process cannot run anything after that, so
 * a child process replays each "candidate", a shortened recording of the run's random choices. Its
 * exit code shows whether the candidate crashes too.
 */

#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "control/exits.h"
#include "simulate/sim_report.h"
#include "supervisor/spawn.h"

enum { RUNS_MAX = 150 };

static bool crashes(void *path, const struct raft_sim_recording *recording);
static bool run_child(const char *path, bool trace, FILE *out, int *code);
static void copy_output(int descriptor, FILE *out);

bool sim_crash_shrink(const struct raft_sim_trial *trial, struct raft_sim_recording *recording,
                      const char *target)
{
    char candidate[PATH_MAX];
    char trace_path[PATH_MAX];
    int code;
    (void)snprintf(candidate, sizeof candidate, "%s.candidate", target);
    (void)snprintf(trace_path, sizeof trace_path, "%s.txt", target);

    struct raft_sim_minimise minimise = {
        .trial = *trial, .runs_max = RUNS_MAX, .fails = crashes, .context = candidate};
    raft_sim_minimise_run(&minimise, recording);
    (void)unlink(candidate); /* It may not exist. */

    FILE *out = sim_crash_write(recording, target) ? fopen(trace_path, "w") : NULL;
    if (out == NULL) {
        return false;
    }

    bool good = run_child(target, true, out, &code) && code == EXIT_CRASHED;
    return fclose(out) == 0 && good;
}

static bool crashes(void *path, const struct raft_sim_recording *recording)
{
    int code;
    return sim_crash_write(recording, path) && run_child(path, false, NULL, &code) &&
           code == EXIT_CRASHED;
}

/* Runs `raftctl sim --replay PATH` and copies its output to out. Returns true if *code is set. */
static bool run_child(const char *path, bool trace, FILE *out, int *code)
{
    char message[200];
    int signal;
    struct raft_process process;
    const char *argv[] = {"raftctl", "sim", "--replay", path, trace ? "--trace" : NULL, NULL};
    const struct raft_spawn_self self = {.argv = (char *const *)(uintptr_t)argv, .kept = -1};
    if (raft_spawn_self(&self, &process, message, sizeof message) != RAFT_OK) {
        return false;
    }

    copy_output(process.ready, out); /* `ready` is the pipe with its output. */
    (void)close(process.ready);      /* It was only read. */

    struct pollfd end = {.fd = process.pidfd, .events = POLLIN};
    while (poll(&end, 1, -1) < 0) { /* Waits for its end, and retries after EINTR. */
    }
    bool ended = raft_spawn_reap(process.pidfd, code, &signal);
    (void)close(process.pidfd); /* The child is gone. */
    return ended;
}

/* Copies until the child closes its end; out may be NULL. */
static void copy_output(int descriptor, FILE *out)
{
    char bytes[4096];
    for (;;) {
        struct pollfd more = {.fd = descriptor, .events = POLLIN};
        (void)poll(&more, 1, -1); /* The loop retries after EINTR. */
        ssize_t count = read(descriptor, bytes, sizeof bytes);
        if (count == 0) {
            return;
        }

        if (count > 0 && out != NULL) {
            (void)fwrite(bytes, 1, (size_t)count, out); /* fclose() reports an error. */
        }
    }
}

bool sim_crash_write(const struct raft_sim_recording *recording, const char *path)
{
    FILE *out = fopen(path, "w");
    bool good = out != NULL && raft_sim_recording_write(recording, out);
    return out != NULL && fclose(out) == 0 && good;
}
