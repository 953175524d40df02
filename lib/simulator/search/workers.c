/* SPDX-License-Identifier: MIT
 *
 * Plays the seeds of a search, with one worker process for each core. A worker writes each result
 * (struct raft_search_run) to its pipe, which the parent polls.
 */
#include "search/workers.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "supervisor/spawn.h"

constexpr int WORKERS_MAX = RAFT_SEARCH_WORKERS_MAX;
constexpr int POLL_MS = 200;
constexpr int GRACE_SECONDS = 60;
#define WORKER_BYTES (UINT64_C(1) << 30) /* memory for one worker and its many processes */

struct workers {
    struct raft_search_subject *subject;
    const struct raft_hunt_plan *plan;
    const struct raft_search_job *job;
    struct raft_search_tally *tally;
    uint32_t count; /* worker i plays the seeds first + i, first + i + count, .. */
    uint32_t running;
    pid_t pids[WORKERS_MAX];
    uint64_t played[WORKERS_MAX];
    struct pollfd pipes[WORKERS_MAX];
};

void raft_search_pin(size_t core)
{
    cpu_set_t own;
    CPU_ZERO(&own);
    CPU_SET(core, &own);
    (void)sched_setaffinity(0, sizeof own, &own); /* A failure only costs speed. */
}

/* Runs in the child. At the fork, workers->running is the index of this worker. */
[[noreturn]] static void run_worker(const struct workers *workers, size_t core, int out)
{
    struct raft_virtual_end end;
    struct raft_search_run run = {.verdict = RAFT_SEARCH_FAILED};
    raft_search_pin(core);

    if (workers->subject->program != nullptr) { /* The inherited guest belongs to the parent. */
        workers->subject->guest = raft_search_open_guest(workers->subject, &end);
    }

    bool is_open = workers->subject->program == nullptr || workers->subject->guest != nullptr;
    for (uint64_t i = workers->running; i < workers->job->count; i += workers->count) {
        if (is_open) {
            free(raft_search_play_seed(workers->subject, workers->plan, workers->job->first + i,
                                       nullptr, &run));
        } else {
            raft_text_append(run.text, sizeof run.text, "%s", end.text);
        }

        if (write(out, &run, sizeof run) != sizeof run || !is_open) {
            break;
        }
    }

    raft_guest_close(&workers->subject->guest);
    _exit(0);
}

static bool start_worker(struct workers *workers, size_t core)
{
    int fd = -1;
    pid_t pid = raft_spawn_worker(&fd);
    if (pid == 0) {
        run_worker(workers, core, fd);
    }
    if (pid < 0) {
        return false;
    }

    workers->pids[workers->running] = pid;
    workers->pipes[workers->running++] = (struct pollfd){.fd = fd, .events = POLLIN};
    return true;
}

static bool start_workers(struct workers *workers)
{
    const cpu_set_t cores = workers->job->cores;

    /* One worker runs on each core, as far as the memory and the seeds allow. */
    uint64_t memory = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    uint64_t most = memory / WORKER_BYTES < WORKERS_MAX ? 1 + memory / WORKER_BYTES : WORKERS_MAX;
    most = MIN(most, workers->job->count);
    workers->count =
        (uint32_t)((uint64_t)CPU_COUNT(&cores) < most ? (uint64_t)CPU_COUNT(&cores) : most);

    (void)fflush(nullptr); /* Else a worker could print the buffered output again. */
    for (size_t core = 0; workers->running < workers->count; core++) {
        if (CPU_ISSET(core, &cores) && !start_worker(workers, core)) {
            return false;
        }
    }
    return true;
}

/* A pipe may pass a run in pieces. False: the worker has ended. */
static bool read_run(int pipe, struct raft_search_run *run)
{
    for (size_t at = 0; at < sizeof *run;) {
        ssize_t bytes = TEMP_FAILURE_RETRY(read(pipe, (char *)run + at, sizeof *run - at));
        if (bytes <= 0) {
            return false;
        }
        at += (size_t)bytes;
    }
    return true;
}

/* The place among all seeds of the one whose run the worker sends next. */
static uint64_t find_next_seed(const struct workers *workers, uint32_t i)
{
    return i + workers->played[i] * workers->count;
}

static void count_run(struct workers *workers, uint32_t i, const struct raft_search_run *run)
{
    uint32_t groups = workers->tally->groups_count;
    workers->played[i]++;
    raft_search_count(workers->tally, run);

    const struct raft_search_listener *listener = &workers->job->listener;
    if (listener->take_run != nullptr) {
        listener->take_run(listener->context, run, workers->tally->groups_count > groups);
    }
}

/* Reads the next run of a worker. One that ends too early has failed an assertion or was killed. */
static void read_worker(struct workers *workers, uint32_t i)
{
    uint64_t next = find_next_seed(workers, i);
    struct raft_search_run run;
    bool is_read = read_run(workers->pipes[i].fd, &run);
    if (!is_read) {
        (void)close(workers->pipes[i].fd);
        workers->pipes[i].fd = -1;
        workers->running--;
        run = (struct raft_search_run){.seed = workers->job->first + next,
                                       .verdict = workers->subject->guest != nullptr
                                                      ? RAFT_SEARCH_FAILED
                                                      : RAFT_SEARCH_CRASHED};
        raft_text_append(run.text, sizeof run.text,
                         "a raftctl process exited while running seed %" PRIu64, run.seed);
    }

    bool has_finished = !is_read && next >= workers->job->count;
    if (raft_guest_is_interrupted || has_finished) {
        return; /* After Ctrl-C a run does not count: its programs got the signal too. */
    }
    count_run(workers, i, &run);
}

static void show_progress(const struct workers *workers, double seconds)
{
    const struct raft_search_tally *tally = workers->tally;
    char text[160] = "";
    uint64_t findings =
        tally->counts.runs - tally->verdicts[RAFT_SEARCH_HELD] - tally->verdicts[RAFT_SEARCH_CUT];
    raft_text_append(text, sizeof text, seconds > 0 ? "%.0f of %.0f" : "%.0f",
                     raft_search_clock() - tally->begin, seconds);
    raft_text_append(text, sizeof text,
                     " s: %" PRIu64 " runs, %.0f virtual minutes, %" PRIu64 " failed",
                     tally->counts.runs, (double)tally->counts.time / 60e6, findings);
    raft_search_show_progress(&workers->job->listener, text);
}

static double find_grace(const struct workers *workers)
{
    return workers->job->grace_seconds > 0 ? workers->job->grace_seconds : GRACE_SECONDS;
}

static bool stops_at_finding(const struct workers *workers)
{
    return raft_search_is_finding(workers->tally->worst.verdict) && !workers->tally->keeps_going;
}

static bool is_over(const struct workers *workers, double seconds)
{
    const struct raft_search_tally *tally = workers->tally;
    /* Without any result there would be no verdict, so the first seed gets more time. */
    double limit = tally->counts.runs > 0 ? seconds : seconds + find_grace(workers);
    bool is_late = raft_search_clock() - tally->begin >= limit;

    /* A program that cannot run ends each search. Only a search with a time limit also ends at its
     * first finding. */
    return raft_guest_is_interrupted ||
           tally->verdicts[RAFT_SEARCH_REFUSED] + tally->verdicts[RAFT_SEARCH_FAILED] > 0 ||
           (seconds > 0 && (is_late || stops_at_finding(workers)));
}

/* Returns the running worker with the lowest seed. Runs count in the order of their seeds, so that
 * the finding does not depend on which core is faster. The pipes let other workers run ahead. */
static uint32_t find_next_worker(const struct workers *workers, uint32_t started)
{
    uint32_t next = 0;
    for (uint32_t i = 1; i < started; i++) {
        if (workers->pipes[next].fd < 0 ||
            (workers->pipes[i].fd >= 0 && workers->played[i] < workers->played[next])) {
            next = i;
        }
    }
    return next;
}

/* Unless a finding has ended the search, the runs that the worker has finished still count. */
static void end_worker(struct workers *workers, uint32_t i)
{
    struct pollfd *results = &workers->pipes[i];
    struct raft_search_run run;
    (void)kill(workers->pids[i], SIGKILL); /* Its programs end with it. */
    while (waitpid(workers->pids[i], nullptr, 0) < 0 && errno == EINTR) {
    }

    while (!stops_at_finding(workers) && !is_over(workers, 0) && poll(results, 1, 0) > 0 &&
           (results->revents & POLLIN) != 0 && read_run(results->fd, &run)) {
        count_run(workers, i, &run);
    }
    raft_file_close(&results->fd);
}

static int compare_seeds(const void *one, const void *other)
{
    const uint64_t *a = one;
    const uint64_t *b = other;
    if (*a == *b) {
        return 0;
    }
    return *a < *b ? -1 : 1;
}

/* Notes the seeds that were playing when the time was up. A seed that is stuck falls behind the
 * others, so the lowest comes first. */
static void note_cut_off(const struct workers *workers)
{
    struct raft_search_tally *tally = workers->tally;
    for (uint32_t i = 0; i < workers->count; i++) {
        if (find_next_seed(workers, i) < workers->job->count) {
            tally->cut_off.list[tally->cut_off.count++] =
                workers->job->first + find_next_seed(workers, i);
        }
    }
    qsort(tally->cut_off.list, tally->cut_off.count, sizeof(uint64_t), compare_seeds);

    if (workers->played[0] == 0 && !raft_search_is_finding(tally->worst.verdict)) {
        tally->lacks_first_seed = true;
        tally->worst =
            (struct raft_search_run){.seed = workers->job->first, .verdict = RAFT_SEARCH_CUT};
        raft_text_append(
            tally->worst.text, sizeof tally->worst.text,
            "no verdict: the first seed did not finish within --for plus %g s; use a longer --for",
            find_grace(workers));
    }
}

void raft_search_play_seeds(struct raft_search_subject *subject, const struct raft_hunt_plan *plan,
                            const struct raft_search_job *job, struct raft_search_tally *tally)
{
    struct workers workers = {.subject = subject, .plan = plan, .job = job, .tally = tally};
    double shown = 0;
    if (!start_workers(&workers)) {
        struct raft_search_run run = {.seed = job->first, .verdict = RAFT_SEARCH_FAILED};
        raft_text_append(run.text, sizeof run.text, "cannot start a process: %s", strerror(errno));
        raft_search_count(tally, &run);
    }

    uint32_t started = workers.running;
    const struct sigaction action = {.sa_handler = raft_search_note_interrupt,
                                     .sa_flags = SA_RESTART};
    (void)sigaction(SIGINT, &action, nullptr);
    while (workers.running > 0 && !is_over(&workers, job->seconds)) {
        uint32_t next = find_next_worker(&workers, started);
        if (poll(&workers.pipes[next], 1, POLL_MS) > 0) {
            read_worker(&workers, next);
        }

        if (raft_search_clock() >= shown + POLL_MS / 1000.0) {
            shown = raft_search_clock();
            show_progress(&workers, job->seconds);
        }
    }

    for (uint32_t i = 0; i < started; i++) {
        end_worker(&workers, i);
    }

    /* If nothing else has ended the search, its time was up. */
    if (!stops_at_finding(&workers) && !is_over(&workers, 0)) {
        note_cut_off(&workers);
    }

    raft_search_show_progress(&job->listener, "");
}
