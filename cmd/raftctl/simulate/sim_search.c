/* SPDX-License-Identifier: MIT
 *
 * Plays the seeds of a search, with one worker process for each core. A worker writes each result
 * (struct sim_run) to its pipe, which the parent polls.
 */
#include "simulate/sim_search.h"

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
#include "simulate/sim_report.h"
#include "supervisor/spawn.h"

enum { WORKERS_MAX = SIM_WORKERS_MAX, POLL_MS = 200 };
#define WORKER_BYTES (UINT64_C(1) << 30) /* memory for one worker and its many processes */

struct workers {
    uint32_t count;
    uint32_t running;
    uint64_t first; /* worker i plays the seeds first + i, first + i + count, .. */
    uint64_t seeds;
    pid_t pids[WORKERS_MAX];
    uint64_t played[WORKERS_MAX];
    struct pollfd pipes[WORKERS_MAX];
};

void sim_note_interrupt(int number)
{
    (void)number;
    raft_guest_is_interrupted = 1;
}

void sim_show_progress(const struct sim_search *search, const char *text)
{
    if (isatty(STDERR_FILENO) && !search->call->quiet) {
        (void)fprintf(stderr, "\r%s\033[K", text);
    }
}

void sim_pin(size_t core)
{
    cpu_set_t own;
    CPU_ZERO(&own);
    CPU_SET(core, &own);
    (void)sched_setaffinity(0, sizeof own, &own); /* A failure only costs speed. */
}

/* Runs in the child. At the fork, workers->running is the index of this worker. */
static _Noreturn void run_worker(struct sim_search *search, const struct workers *workers,
                                 size_t core, int out)
{
    struct raft_virtual_end end;
    struct sim_run run = {.verdict = SIM_FAILED};
    sim_pin(core);

    if (search->program != NULL) { /* The inherited guest belongs to the parent. */
        search->guest = sim_open_guest(search, &end);
    }

    bool is_open = search->program == NULL || search->guest != NULL;
    for (uint64_t i = workers->running; i < workers->seeds; i += workers->count) {
        if (is_open) {
            free(sim_play_seed(search, workers->first + i, NULL, &run));
        } else {
            append(run.text, sizeof run.text, "%s", end.text);
        }

        if (write(out, &run, sizeof run) != sizeof run || !is_open) {
            break;
        }
    }

    raft_guest_close(&search->guest);
    _exit(0);
}

static bool start_worker(struct sim_search *search, struct workers *workers, size_t core)
{
    int fd = -1;
    pid_t pid = raft_spawn_worker(&fd);
    if (pid == 0) {
        run_worker(search, workers, core, fd);
    }
    if (pid < 0) {
        return false;
    }

    workers->pids[workers->running] = pid;
    workers->pipes[workers->running++] = (struct pollfd){.fd = fd, .events = POLLIN};
    return true;
}

static bool start_workers(struct sim_search *search, struct workers *workers)
{
    const cpu_set_t cores = search->cores;

    /* One worker runs on each core, as far as the memory and the seeds allow. */
    uint64_t memory = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    uint64_t most = memory / WORKER_BYTES < WORKERS_MAX ? 1 + memory / WORKER_BYTES : WORKERS_MAX;
    most = MIN(most, workers->seeds);
    workers->count =
        (uint32_t)((uint64_t)CPU_COUNT(&cores) < most ? (uint64_t)CPU_COUNT(&cores) : most);

    (void)fflush(NULL); /* Else a worker could print the buffered output again. */
    for (size_t core = 0; workers->running < workers->count; core++) {
        if (CPU_ISSET(core, &cores) && !start_worker(search, workers, core)) {
            return false;
        }
    }
    return true;
}

/* A pipe may pass a run in pieces. False: the worker has ended. */
static bool read_run(int pipe, struct sim_run *run)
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

static void count_run(struct sim_search *search, struct workers *workers, uint32_t i,
                      const struct sim_run *run)
{
    uint32_t groups = search->groups_count;
    workers->played[i]++;
    sim_count(search, run);

    bool is_listed = options_given(&search->call->options, "seeds") && run->verdict != SIM_HELD;
    is_listed |= search->groups_count > groups;
    if (!search->call->json && (search->call->verbose || is_listed)) {
        sim_show_progress(search, "");
        sim_print_run(run);
        (void)fflush(stdout); /* A file or a pipe gets it at once, also if the search is killed. */
    }
}

/* Reads the next run of a worker. One that ends too early has failed an assertion or was killed. */
static void read_worker(struct sim_search *search, struct workers *workers, uint32_t i)
{
    uint64_t next = find_next_seed(workers, i);
    struct sim_run run;
    bool is_read = read_run(workers->pipes[i].fd, &run);
    if (!is_read) {
        (void)close(workers->pipes[i].fd);
        workers->pipes[i].fd = -1;
        workers->running--;
        run = (struct sim_run){.seed = workers->first + next,
                               .verdict = search->guest != NULL ? SIM_FAILED : SIM_CRASHED};
        append(run.text, sizeof run.text, "a raftctl process exited while running seed %" PRIu64,
               run.seed);
    }

    bool has_finished = !is_read && next >= workers->seeds;
    if (raft_guest_is_interrupted || has_finished) {
        return; /* After Ctrl-C a run does not count: its programs got the signal too. */
    }
    count_run(search, workers, i, &run);
}

static void show_progress(const struct sim_search *search, double seconds)
{
    char text[160] = "";
    uint64_t findings =
        search->counts.runs - search->verdicts[SIM_HELD] - search->verdicts[SIM_CUT];
    append(text, sizeof text, seconds > 0 ? "%.0f of %.0f" : "%.0f",
           sim_report_clock() - search->begin, seconds);
    append(text, sizeof text, " s: %" PRIu64 " runs, %.0f virtual minutes, %" PRIu64 " failed",
           search->counts.runs, (double)search->counts.time / 60e6, findings);
    sim_show_progress(search, text);
}

static double find_grace(const struct sim_search *search)
{
    return search->grace_seconds > 0 ? search->grace_seconds : SIM_FIRST_SEED_SECONDS;
}

static bool stops_at_finding(const struct sim_search *search)
{
    return sim_is_finding(search->worst.verdict) && !search->keeps_going;
}

static bool is_over(const struct sim_search *search, double seconds)
{
    /* Without any result there would be no verdict, so the first seed gets more time. */
    double limit = search->counts.runs > 0 ? seconds : seconds + find_grace(search);
    bool is_late = sim_report_clock() - search->begin >= limit;

    /* A program that cannot run ends each search. Only a search with a time limit also ends at its
     * first finding. */
    return raft_guest_is_interrupted ||
           search->verdicts[SIM_REFUSED] + search->verdicts[SIM_FAILED] > 0 ||
           (seconds > 0 && (is_late || stops_at_finding(search)));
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
static void end_worker(struct sim_search *search, struct workers *workers, uint32_t i)
{
    struct pollfd *results = &workers->pipes[i];
    struct sim_run run;
    (void)kill(workers->pids[i], SIGKILL); /* Its programs end with it. */
    while (waitpid(workers->pids[i], NULL, 0) < 0 && errno == EINTR) {
    }

    while (!stops_at_finding(search) && !is_over(search, 0) && poll(results, 1, 0) > 0 &&
           (results->revents & POLLIN) != 0 && read_run(results->fd, &run)) {
        count_run(search, workers, i, &run);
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
static void note_cut_off(struct sim_search *search, const struct workers *workers)
{
    for (uint32_t i = 0; i < workers->count; i++) {
        if (find_next_seed(workers, i) < workers->seeds) {
            search->cut_off.list[search->cut_off.count++] =
                workers->first + find_next_seed(workers, i);
        }
    }
    qsort(search->cut_off.list, search->cut_off.count, sizeof(uint64_t), compare_seeds);

    if (workers->played[0] == 0 && !sim_is_finding(search->worst.verdict)) {
        search->lacks_first_seed = true;
        search->worst = (struct sim_run){.seed = workers->first, .verdict = SIM_CUT};
        append(
            search->worst.text, sizeof search->worst.text,
            "no verdict: the first seed did not finish within --for plus %g s; use a longer --for",
            find_grace(search));
    }
}

void sim_play_seeds(struct sim_search *search, uint64_t first, uint64_t count, double seconds)
{
    struct workers workers = {.first = first, .seeds = count};
    double shown = 0;
    if (!start_workers(search, &workers)) {
        struct sim_run run = {.seed = first, .verdict = SIM_FAILED};
        append(run.text, sizeof run.text, "cannot start a process: %s", strerror(errno));
        sim_count(search, &run);
    }

    uint32_t started = workers.running;
    (void)signal(SIGINT, sim_note_interrupt);
    while (workers.running > 0 && !is_over(search, seconds)) {
        uint32_t next = find_next_worker(&workers, started);
        if (poll(&workers.pipes[next], 1, POLL_MS) > 0) {
            read_worker(search, &workers, next);
        }

        if (sim_report_clock() >= shown + POLL_MS / 1000.0) {
            shown = sim_report_clock();
            show_progress(search, seconds);
        }
    }

    for (uint32_t i = 0; i < started; i++) {
        end_worker(search, &workers, i);
    }

    /* If nothing else has ended the search, its time was up. */
    if (!stops_at_finding(search) && !is_over(search, 0)) {
        note_cut_off(search, &workers);
    }

    search->is_interrupted = raft_guest_is_interrupted;
    sim_show_progress(search, "");
}
