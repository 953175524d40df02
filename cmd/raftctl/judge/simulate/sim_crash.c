/* SPDX-License-Identifier: MIT
 *
 * Minimises a run that ends in a failed assertion. This process cannot run anything after that, so
 * a child process replays each "candidate", a shortened recording of the run's random choices. Its
 * exit code shows whether the candidate crashes too.
 */

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "children/child.h"
#include "control/exits.h"
#include "simulate/sim_report.h"

enum { RUNS_MAX = 150 };

static bool crashes(void *path, const struct raft_sim_recording *recording);
static bool replay_crashes(const char *path, FILE *trace);

bool sim_crash_shrink(const struct raft_sim_trial *trial, struct raft_sim_recording *recording,
                      const char *target)
{
    char candidate[PATH_MAX];
    char trace_path[PATH_MAX];
    (void)snprintf(candidate, sizeof candidate, "%s.candidate", target);
    (void)snprintf(trace_path, sizeof trace_path, "%s.txt", target);

    struct raft_sim_minimise minimise = {
        .trial = *trial, .runs_max = RUNS_MAX, .fails = crashes, .context = candidate};
    raft_sim_minimise_run(&minimise, recording);
    (void)unlink(candidate); /* It may not exist. */

    FILE *out = sim_crash_write(recording, target) ? fopen(trace_path, "w") : nullptr;
    if (out == nullptr) {
        return false;
    }

    bool good = replay_crashes(target, out);
    return fclose(out) == 0 && good;
}

static bool crashes(void *path, const struct raft_sim_recording *recording)
{
    return sim_crash_write(recording, path) && replay_crashes(path, nullptr);
}

static void copy_output(void *trace, struct raft_span piece)
{
    if (trace != nullptr) {
        (void)fwrite(piece.data, 1, piece.bytes, trace); /* fclose() reports an error. */
    }
}

/* Runs `raftctl sim --replay PATH`, and writes its trace unless `trace` is nullptr. */
static bool replay_crashes(const char *path, FILE *trace)
{
    const char *argv[] = {
        "raftctl", "sim", "--replay", path, trace != nullptr ? "--trace" : nullptr, nullptr};
    const struct child replay = {.kind = CHILD_SELF,
                                 .argv = argv,
                                 .joins_errors = true,
                                 .take_output = copy_output,
                                 .context = trace};
    return child_run(&replay).code == EXIT_CRASHED;
}

bool sim_crash_write(const struct raft_sim_recording *recording, const char *path)
{
    FILE *out = fopen(path, "w");
    bool good = out != nullptr && raft_sim_recording_write(recording, out);
    return out != nullptr && fclose(out) == 0 && good;
}
