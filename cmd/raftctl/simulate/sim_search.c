/* SPDX-License-Identifier: MIT
 *
 * Plays the stories of a search and counts the results. Many seeds are played by one worker process
 * for each core. A worker writes each result (struct sim_run) to its pipe, which the parent polls.
 * The "guest" is a user's program as the nodes; without one, raftctl's own nodes run.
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

#include "base/assert.h"
#include "base/file.h"
#include "simulate/sim_report.h"
#include "story/story.h"
#include "supervisor/spawn.h"

enum { WORKERS_MAX = SIM_WORKERS_MAX, POLL_MS = 200, STORIES_PER_SEED_MAX = 1000 };
#define WORKER_BYTES (UINT64_C(1) << 30) /* memory for one worker and its many processes */

/* -- one story --------------------------------------------------------------------------------- */

static struct raft_story *begin_story(const struct sim_search *search, FILE *out)
{
    static struct raft_story story;
    raft_story_init(&story);
    story.guest = raft_guest_nodes(search->guest);
    story.out = out;
    story.seed_offset = search->seed_offset;
    if (out == NULL) {
        story.options.topics = 0;
    }
    if (out != NULL && options_given(&search->call->options, "trace")) {
        story.options.topics |= RAFT_SIM_MESSAGES;
    } else if (out != NULL) {
        sim_limit_repeats(&story);
    }
    return &story;
}

/* Returns the verdict of a run in which such a checker has failed. */
static enum sim_verdict find_verdict(const struct sim_search *search,
                                     enum raft_check_subject subject)
{
    static const enum sim_verdict verdicts[] = {
        [RAFT_GUEST_RUNS] = SIM_UNSAFE,     [RAFT_GUEST_BROKEN] = SIM_UNSAFE,
        [RAFT_GUEST_ENDED] = SIM_CRASHED,   [RAFT_GUEST_OVERWORKED] = SIM_CUT,
        [RAFT_GUEST_REFUSED] = SIM_REFUSED, [RAFT_GUEST_FAILED] = SIM_FAILED};
    if (subject == RAFT_CHECK_LIVENESS) {
        return SIM_NOT_LIVE;
    }
    return search->guest != NULL ? verdicts[raft_guest_report(search->guest)->stop] : SIM_UNSAFE;
}

/* Explains a program's finding while its nodes still run. */
static void examine(struct sim_search *search, enum sim_verdict verdict)
{
    struct sim_details *details = &search->details;
    raft_json_free(&details->exchange);
    *details = (struct sim_details){.causes = ""};
    raft_guest_causes(search->guest, details->causes, sizeof details->causes);
    if (verdict == SIM_NOT_LIVE) {
        details->exchange = raft_guest_exchange(search->guest);
        raft_guest_examine(search->guest, details->nodes, sizeof details->nodes);
        memcpy(details->stacks, raft_guest_report(search->guest)->stacks, sizeof details->stacks);
    }
}

static void count_situations(const struct sim_search *search, const struct raft_sim *sim,
                             uint64_t counts[RAFT_SITUATION_COUNT])
{
    if (search->guest == NULL) {
        counts[RAFT_SITUATION_SNAPSHOT_TAKEN] = sim->counts.snapshots;
        counts[RAFT_SITUATION_SNAPSHOT_INSTALLED] = sim->counts.installs;
        return;
    }
    for (enum raft_situation i = 0; i < RAFT_SITUATION_COUNT; i++) {
        counts[i] = raft_guest_report(search->guest)->situations[i];
    }
}

/* Writes the counts and the verdict of the story to `run`, and frees the story. */
static void end_story(struct sim_search *search, struct raft_story *story, struct sim_run *run)
{
    const struct raft_sim *sim = story->sim;
    *run =
        (struct sim_run){.seed = story->options.seed, .line = story->line, .tries = story->tries};
    if (sim != NULL) {
        run->counts = (struct sim_counts){.time = sim->elapsed,
                                          .packets = sim->counts.packets,
                                          .elections = sim->counts.elections,
                                          .crashes = sim->counts.crashes,
                                          .requests = raft_story_asked(story)->count,
                                          .hash = sim->hash};
        const struct raft_acked *acked = &raft_story_asked(story)->acked;
        run->counts.kept = raft_acked_count(acked, RAFT_ACKED_KEPT);
        run->counts.unread = raft_acked_count(acked, RAFT_ACKED_UNREAD);
        run->counts.caught_up = raft_story_asked(story)->catch_ups > 0;
        run->counts.sizes = UINT64_C(1) << raft_sim_nodes(sim);
        run->counts.slow = sim->guest_options.has_slow_service ? 1 : 0;
        run->counts.cuts = search->guest != NULL ? raft_guest_report(search->guest)->cuts : 0;
        if (search->guest != NULL) {
            append(run->unchecked_files, sizeof run->unchecked_files, "%s",
                   raft_guest_report(search->guest)->unchecked_files);
            append(run->skipped, sizeof run->skipped, "%s",
                   raft_guest_report(search->guest)->skipped);
        }
        count_situations(search, sim, run->counts.situations);
        run->has_absent = raft_story_asked(story)->has_absent;
        run->has_cas = raft_story_asked(story)->has_cas;
        run->has_leader_answered = raft_story_asked(story)->has_leader_answered;
        for (enum raft_live_check i = 0; search->guest != NULL && i < RAFT_LIVE_COUNT; i++) {
            (void)raft_guest_unread(search->guest, i, run->unread[i], sizeof run->unread[i]);
        }
    }
    append(run->unchecked, sizeof run->unchecked, "%s", story->unchecked);
    if (sim != NULL && raft_sim_failure(sim) != NULL) {
        run->subject = sim->audit->broken->subject;
        run->verdict = find_verdict(search, run->subject);
        run->rule = search->guest != NULL ? raft_guest_report(search->guest)->rule : 0;
        append(run->checker, sizeof run->checker, "%s", raft_sim_failure_check(sim));
        const char *denied = raft_guest_denied(search->guest);
        if ((run->verdict == SIM_NOT_LIVE || run->verdict == SIM_FAILED) && denied[0] != '\0') {
            run->verdict = SIM_REFUSED;
            append(run->text, sizeof run->text, RAFT_VIRTUAL_DENIAL, denied);
        }
        if (run->verdict == SIM_NOT_LIVE && raft_guest_is_silent(search->guest)) {
            append(run->text, sizeof run->text, "no node has sent a message to another node; ");
        }
        /* The offset `finding` skips the time and the checker's name. */
        append(run->text, sizeof run->text, "%s", raft_sim_failure(sim) + sim->audit->finding);
        if (search->guest != NULL && raft_guest_report(search->guest)->stacks[0] != '\0') {
            append(run->text, sizeof run->text, "\n%s", raft_guest_report(search->guest)->stacks);
        } else if (search->guest != NULL && search->is_examined && sim_is_finding(run->verdict)) {
            examine(search, run->verdict);
        }
    } else if (story->why[0] != '\0') {
        run->verdict = SIM_FAILED;
        append(run->text, sizeof run->text, "%s", story->why);
    }
    raft_story_finish(story);
}

void sim_play(struct sim_search *search, const char *story, FILE *out, struct sim_run *run)
{
    struct raft_story *playing = begin_story(search, out);
    (void)raft_story_play_lines(playing, story); /* end_story() reads the error. */
    end_story(search, playing, run);
}

/* Generates stories and plays them in one cluster, until --time is over. Only the first keeps its
 * first line (`nodes ..`), which makes the cluster. */
char *sim_play_seed(struct sim_search *search, uint64_t seed, FILE *out, struct sim_run *run)
{
    struct raft_story *story = begin_story(search, out);
    struct raft_hunt_plan plan = raft_hunt_draw(&search->plan, seed);
    double begin = sim_report_clock();
    char *text = NULL;
    size_t bytes = 0;
    FILE *all = open_memstream(&text, &bytes);
    bool goes_on = true;
    ASSERT(all != NULL);
    for (uint64_t part = 0; goes_on && part < STORIES_PER_SEED_MAX; part++) {
        plan.seed = seed + (part << 40); /* far from the seeds of other runs */
        plan.is_sequel = part > 0;
        char *written = raft_hunt_write(&plan);
        const char *lines = part == 0 ? written : strchr(written, '\n') + 1;
        (void)fputs(lines, all); /* fclose() reports an error. */
        goes_on = raft_story_play_lines(story, lines) && story->sim->elapsed < search->time;
        free(written);
    }
    int closed = fclose(all);
    ASSERT(closed == 0);
    end_story(search, story, run);
    run->seconds = sim_report_clock() - begin;
    if (run->verdict == SIM_FAILED && run->checker[0] == '\0') {
        run->verdict = SIM_CUT; /* A generated story is valid, so it has hit a size limit. */
    }
    return text;
}

char *sim_write_seed(struct sim_search *search, uint64_t seed)
{
    struct sim_run unused;
    if (search->time != 0) {
        return sim_play_seed(search, seed, NULL, &unused);
    }
    struct raft_hunt_plan plan = raft_hunt_draw(&search->plan, seed);
    plan.seed = seed;
    return raft_hunt_write(&plan);
}

/* Orders verdicts; the highest is reported. A finding ranks above a run that could not be made. */
static int rank(enum sim_verdict verdict)
{
    static const int ranks[] = {
        [SIM_HELD] = 0,   [SIM_CUT] = 1,      [SIM_UNSEEN] = 2,  [SIM_REFUSED] = 2,
        [SIM_FAILED] = 2, [SIM_NOT_LIVE] = 3, [SIM_CRASHED] = 3, [SIM_UNSAFE] = 4};
    return ranks[verdict];
}

/* For each check, counts the runs that could not make it, and writes a text with that count. A
 * check that has a text from the start is skipped. Of several reasons it keeps the first in the
 * alphabet, so that the order of the runs does not matter. */
static void count_unchecked(struct sim_search *search, const struct sim_run *run)
{
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        struct sim_unread *unread = &search->unread[check];
        const char *why = run->unread[check];
        char *text = search->unchecked[check];
        if (why[0] != '\0' && (unread->runs > 0 || text[0] == '\0')) {
            if (unread->runs == 0 || strcmp(why, unread->why) < 0) {
                (void)snprintf(unread->why, sizeof unread->why, "%s", why);
            }
            if (unread->runs < SIM_SEEDS_NAMED) {
                unread->seeds[unread->runs] = run->seed;
            }
            unread->runs++;
        }
        if (unread->runs > 0) {
            text[0] = '\0';
            append(text, sizeof search->unchecked[check], "in %" PRIu64 " of %" PRIu64 " runs, %s",
                   unread->runs, search->counts.runs, unread->why);
        }
    }
}

void sim_warn_unchecked(const struct sim_search *search)
{
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        const char *why = search->unchecked[check];
        if (search->worst.verdict == SIM_HELD && why[0] != '\0') {
            call_warn(search->call, "not checked: %s: %s", raft_live_name(check), why);
        }
    }
}

static void add_skipped(struct sim_search *search, const struct sim_run *run)
{
    const char *end;
    for (const char *line = run->skipped; (end = strchr(line, '\n')) != NULL; line = end + 1) {
        size_t bytes = (size_t)(end + 1 - line);
        if (memmem(search->skipped, strlen(search->skipped), line, bytes) == NULL) {
            append(search->skipped, sizeof search->skipped, "%.*s", (int)bytes, line);
        }
    }
}

void sim_count(struct sim_search *search, const struct sim_run *run)
{
    struct sim_counts *sum = &search->counts;
    int order = rank(run->verdict) - rank(search->worst.verdict);
    if (sum->runs == 0 || order > 0 || (order == 0 && run->seed < search->worst.seed)) {
        search->worst = *run;
    }
    if (run->verdict == SIM_CUT && search->cut_short.count < SIM_WORKERS_MAX) {
        search->cut_short.list[search->cut_short.count++] = run->seed;
    }
    search->verdicts[run->verdict]++;
    search->has_cas |= run->has_cas;
    sum->runs++;
    count_unchecked(search, run);
    add_skipped(search, run);
    if (strcmp(run->unchecked_files, search->unchecked_files) > 0) {
        memcpy(search->unchecked_files, run->unchecked_files, sizeof search->unchecked_files);
    }
    sum->time += run->counts.time;
    sum->packets += run->counts.packets;
    sum->elections += run->counts.elections;
    sum->crashes += run->counts.crashes;
    sum->cuts += run->counts.cuts;
    for (enum raft_situation i = 0; i < RAFT_SITUATION_COUNT; i++) {
        sum->situations[i] += run->counts.situations[i];
    }
    sum->requests += run->counts.requests;
    sum->kept += run->counts.kept;
    sum->unread += run->counts.unread;
    sum->caught_up += run->counts.caught_up;
    sum->sizes |= run->counts.sizes;
    sum->slow += run->counts.slow;
    sum->hash += run->counts.hash;
}

/* -- workers ----------------------------------------------------------------------------------- */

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
        search->guest = raft_guest_open(search->program, &search->names, &end);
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
    workers->played[i]++;
    sim_count(search, run);
    bool is_listed = options_given(&search->call->options, "seeds") && run->verdict != SIM_HELD;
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
        append(run.text, sizeof run.text,
               "a process of raftctl ended while it played seed %" PRIu64, run.seed);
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

static bool is_over(const struct sim_search *search, double seconds)
{
    double limit = search->counts.runs > 0 ? seconds : seconds + find_grace(search);
    bool is_late = sim_report_clock() - search->begin >= limit;
    return raft_guest_is_interrupted ||
           search->verdicts[SIM_REFUSED] + search->verdicts[SIM_FAILED] > 0 ||
           (seconds > 0 && (is_late || sim_is_finding(search->worst.verdict)));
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

/* Without a finding so far, the runs that the worker has finished still count. */
static void end_worker(struct sim_search *search, struct workers *workers, uint32_t i)
{
    struct pollfd *results = &workers->pipes[i];
    struct sim_run run;
    (void)kill(workers->pids[i], SIGKILL); /* Its programs end with it. */
    while (waitpid(workers->pids[i], NULL, 0) < 0 && errno == EINTR) {
    }
    while (!sim_is_finding(search->worst.verdict) && !is_over(search, 0) &&
           poll(results, 1, 0) > 0 && (results->revents & POLLIN) != 0 &&
           read_run(results->fd, &run)) {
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
    if (workers->played[0] == 0) {
        search->lacks_first_seed = true;
        search->worst = (struct sim_run){.seed = workers->first, .verdict = SIM_CUT};
        append(search->worst.text, sizeof search->worst.text,
               "no verdict: the first seed has not ended within --for and %g s more",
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
    if (!sim_is_finding(search->worst.verdict) && !is_over(search, 0)) {
        note_cut_off(search, &workers);
    }
    search->is_interrupted = raft_guest_is_interrupted;
    sim_show_progress(search, "");
}
