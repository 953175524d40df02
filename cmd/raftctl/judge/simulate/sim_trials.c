/* SPDX-License-Identifier: MIT */
#include "simulate/sim_trials.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/quote.h"
#include "base/random.h"
#include "check/audit.h"
#include "command/arguments.h"
#include "simulate/sim_open.h"
#include "simulate/sim_report.h"
#include "simulate/sim_search.h"
#include "simulate/sim_stories.h"

enum { NODES_DEFAULT = 5, TIME_DEFAULT_MS = 60 * 1000, SHRINK_RUNS = 5000 };
enum { CHOICES_BYTES_MAX = 256 * 1024 * 1024 };

/* The running trial, for the message after a failed assertion. */
static struct current_run {
    const struct raft_sim_trial *trial;
    const char *path;     /* of the choice log; nullptr = none is kept */
    const char *minimise; /* into which file; nullptr = not wanted */
    const char *replay;   /* the choice log that runs; nullptr = a seed */
    const struct raft_sim_result *result;
} current_run;

static void print_line(void *file, const char *text)
{
    (void)fprintf(file, "%s\n", text); /* fclose() reports an error. */
}

int sim_trials_read(struct call *call, struct raft_sim_trial *trial)
{
    const struct options *options = &call->options;
    char wrong[200];
    trial->nodes = (uint32_t)options_number(options, "nodes", NODES_DEFAULT);
    trial->time = options_number(options, "time", TIME_DEFAULT_MS) * 1000;
    trial->seed = options_number(options, "seed", raft_random_system() >> 32);
    trial->churn = options_given(options, "churn");
    trial->fast_failover = options_given(options, "fast-failover");

    if (trial->time < RAFT_SIM_TRIAL_US_MIN) {
        return complain(
            call, EXIT_USAGE,
            "--time must be at least 10 s, so that the nodes have time to recover from the faults");
    }

    if (!raft_sim_faults_parse(options_text(options, "faults", "all"), &trial->faults, wrong,
                               sizeof wrong)) {
        return complain(call, EXIT_USAGE, "--faults: %s", wrong);
    }
    if (!raft_check_parse(options_text(options, "without", "none"), &trial->without, wrong,
                          sizeof wrong)) {
        return complain(call, EXIT_USAGE, "%s", wrong);
    }

    if (options_given(options, "trace")) {
        trial->topics = RAFT_SIM_MINIMISE_TOPICS;
        trial->line = print_line;
        trial->line_context = call->json ? stderr : stdout;
    }

    return EXIT_DONE;
}

static int write_recording(struct call *call, const struct raft_sim_recording *recording,
                           const char *path)
{
    return sim_crash_write(recording, path)
               ? EXIT_DONE
               : complain(call, exit_of_errno(errno), "cannot write %s: %s", path, strerror(errno));
}

/* Writes the smaller choice log to the file and its trace to FILE.txt. */
static int shrink(struct call *call, const struct raft_sim_trial *trial,
                  struct raft_sim_recording *recording, const struct raft_sim_result *result)
{
    struct raft_sim_minimise minimise = {.trial = *trial, .runs_max = SHRINK_RUNS};
    struct raft_sim_trial traced = *trial;
    struct raft_sim_result again;
    char path[SIM_PATH_BYTES];
    const char *target = options_text(&call->options, "minimise", nullptr);
    if (result->verdict == RAFT_SIM_OK) {
        say(call, "nothing to minimise: the run passed");
        return EXIT_DONE;
    }

    (void)snprintf(minimise.checker, sizeof minimise.checker, "%s", result->checker);
    if (result->verdict == RAFT_SIM_UNSAFE) {
        minimise.trial.stop = 2 * result->at; /* A much later failure is another bug. */
    }

    say(call, "minimising: at most %d runs", SHRINK_RUNS);
    raft_sim_minimise_run(&minimise, recording);

    int code = write_recording(call, recording, target);
    if (code != EXIT_DONE) {
        return code;
    }

    (void)snprintf(path, sizeof path, "%s.txt", target);
    FILE *out = fopen(path, "w");
    if (out == nullptr) {
        return complain(call, exit_of_errno(errno), "cannot write %s: %s", path, strerror(errno));
    }

    traced.replay = recording;
    traced.record = nullptr;
    traced.topics = RAFT_SIM_MINIMISE_TOPICS;
    traced.line = print_line;
    traced.line_context = out;
    raft_sim_trial_run(&traced, &again);

    (void)fprintf(out, "broken: %s\n", again.sentence); /* fclose() reports an error. */
    if (fclose(out) != 0) {
        return complain(call, exit_of_errno(errno), "cannot write %s: %s", path, strerror(errno));
    }

    say(call,
        "minimised in %" PRIu64 " runs, from %" PRIu64 " to %" PRIu64
        " nonzero choices; replay it with raftctl sim --replay %s, or read the story in %s",
        minimise.runs, minimise.answers_before, minimise.answers_after,
        raft_quote_word(target).text, path);
    return EXIT_DONE;
}

/* Takes the exit code with which a trial was shown. A picture may end before the trial fails, so
 * the trial runs once more for its verdict. */
static int judge_shown(const struct call *call, struct raft_sim_trial *trial, int code)
{
    if (!sim_is_saved(call)) {
        return code;
    }

    struct raft_sim_result result = {.events = 0};
    current_run.result = &result;
    trial->line = nullptr;
    trial->topics = 0;
    raft_sim_trial_run(trial, &result);
    current_run.result = nullptr;
    return sim_conclude_saved(call, sim_report_exit(result.verdict), code);
}

static int run_one(struct call *call, struct raft_sim_trial *trial)
{
    if (sim_is_opened(call)) {
        call_warn_ignored(call, "--top, --svg and --report", "choices");
        return judge_shown(call, trial, sim_open_trial(call, trial));
    }

    char path[SIM_PATH_BYTES];
    struct raft_sim_recording recording = {0};
    struct raft_sim_result result = {.events = 0};
    current_run.result = &result;
    (void)snprintf(path, sizeof path, "sim-%" PRIu64 ".choices", trial->seed);
    current_run.path = options_text(&call->options, "choices", path);
    trial->record = &recording;

    double begin = raft_search_clock();
    raft_sim_trial_run(trial, &result);
    double seconds = raft_search_clock() - begin;

    int code = sim_report_exit(result.verdict);
    bool wants_choices = code != EXIT_DONE || options_given(&call->options, "choices");
    int write_code =
        wants_choices ? write_recording(call, &recording, current_run.path) : EXIT_DONE;
    bool is_saved = wants_choices && write_code == EXIT_DONE;

    sim_report_print(call, trial, &result, seconds, is_saved ? current_run.path : nullptr);
    if (options_given(&call->options, "minimise")) {
        (void)shrink(call, trial, &recording, &result); /* It prints its own errors. */
    }

    raft_sim_recording_finish(&recording);
    return code != EXIT_DONE ? code : write_code;
}

/* Prints every failing seed at once; the worst verdict is the exit code. */
static int run_seeds(struct call *call, struct raft_sim_trial *trial, const char *range)
{
    struct raft_sim_result result = {.events = 0};
    uint64_t first;
    uint64_t last;
    call_warn_ignored(call, "--seeds", RECORD_OPTIONS);
    if (!sim_parse_range(range, &first, &last)) {
        return complain(call, EXIT_USAGE, "--seeds expects a range A..B, not %s", range);
    }

    current_run.result = &result;
    struct sim_sum sum = {.hash = RAFT_HASH_SEED, .failures = raft_json_array()};
    double begin = raft_search_clock();

    for (uint64_t i = 0; i <= last - first; i++) {
        trial->seed = first + i;
        double before = raft_search_clock();
        raft_sim_trial_run(trial, &result);
        sim_sum_add(&sum, trial, &result);
        if (!call->json && (call->verbose || result.verdict != RAFT_SIM_OK)) {
            sim_report_print(call, trial, &result, raft_search_clock() - before, nullptr);
            (void)fflush(stdout);
        }
    }

    sum.real_s = raft_search_clock() - begin;
    sim_sum_print(call, &sum, first, last);

    if (sum.unsafe > 0) {
        return EXIT_VIOLATED;
    }
    return sum.not_live > 0 ? EXIT_NOT_LIVE : EXIT_DONE;
}

static int read_choices(struct call *call, struct raft_sim_trial *trial,
                        struct raft_sim_recording *recording, const char *path)
{
    char message[1200] = "";
    char *text = nullptr;
    int code = sim_read_text(call, path, CHOICES_BYTES_MAX, &text);
    if (code != EXIT_DONE) {
        return code;
    }

    enum raft_error error = raft_sim_trial_read(trial, recording, text, message, sizeof message);
    free(text);

    int failure_code = error == RAFT_VERSION ? EXIT_INCONCLUSIVE : EXIT_FALSE;
    return error == RAFT_OK ? EXIT_DONE : complain(call, failure_code, "%s:%s", path, message);
}

static int run_replay(struct call *call, struct raft_sim_trial *trial, const char *path)
{
    struct raft_sim_recording recording = {0};
    struct raft_sim_result result = {.events = 0};
    call_warn_ignored(call, "--replay", WORLD_OPTIONS "time choices");

    int code = read_choices(call, trial, &recording, path);
    trial->replay = &recording;
    if (code == EXIT_DONE && sim_is_opened(call)) {
        code = judge_shown(call, trial, sim_open_replay(call, path));
    }
    if (code != EXIT_DONE || sim_is_opened(call)) {
        trial->replay = nullptr;
        raft_sim_recording_finish(&recording);
        return code;
    }

    struct raft_sim_recording used = {0};
    current_run.result = &result;
    trial->record = current_run.minimise != nullptr ? &used : nullptr;

    double begin = raft_search_clock();
    raft_sim_trial_run(trial, &result);
    sim_report_print(call, trial, &result, raft_search_clock() - begin, path);
    if (options_given(&call->options, "minimise")) {
        (void)shrink(call, trial, &recording, &result); /* It prints its own errors. */
    }

    raft_sim_recording_finish(&used);
    raft_sim_recording_finish(&recording);
    return sim_report_exit(result.verdict);
}

/* Runs after a failed assertion of the code under test, and prints its seed. */
static void report_crash(const char *file, int line, const char *text)
{
    char command[1000];
    end_without_memory(text);

    if (current_run.replay != nullptr) {
        raft_text_format(command, sizeof command, "raftctl sim --replay %s",
                         raft_quote_word(current_run.replay).text);
    } else {
        raft_sim_trial_command(current_run.trial, command, sizeof command);
    }

    (void)fflush(stdout); /* Earlier output comes first. */
    fprintf(stderr, "raftctl: sim: crashed: %s:%d: %s\n  replay:  %s\n", file, line, text, command);
    fprintf(stderr, "  look:    %s --top --at %" PRIu64 "   (just before it)\n", command,
            current_run.result->events + 1); /* The position also counts the seed. */

    if (current_run.trial->record != nullptr && current_run.path != nullptr &&
        sim_crash_write(current_run.trial->record, current_run.path)) {
        fprintf(stderr, "  choices: raftctl sim --replay %s\n",
                raft_quote_word(current_run.path).text);
    }

    if (current_run.minimise != nullptr && current_run.trial->record != nullptr) {
        bool good =
            sim_crash_shrink(current_run.trial, current_run.trial->record, current_run.minimise);
        fprintf(stderr,
                good ? "  minimised: raftctl sim --replay %s\n"
                     : "  it could not be minimised into %s\n",
                raft_quote_word(current_run.minimise).text);
    }

    _exit(EXIT_CRASHED);
}

int sim_trials_run(struct call *call, struct raft_sim_trial *trial, const char *replay,
                   const char *seeds)
{
    int code;
    current_run.trial = trial;
    current_run.minimise = options_text(&call->options, "minimise", nullptr);
    current_run.replay = replay;

    raft_assert_hook former = raft_assert_set_hook(report_crash);
    if (replay != nullptr) {
        code = run_replay(call, trial, replay);
    } else {
        code = seeds != nullptr ? run_seeds(call, trial, seeds) : run_one(call, trial);
    }

    (void)raft_assert_set_hook(former);
    current_run = (struct current_run){.trial = nullptr};
    return code;
}
