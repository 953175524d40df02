/* SPDX-License-Identifier: MIT
 *
 * Prepares and starts a search for bugs. Reads the options and starts the user's program, if there
 * is one. Then it plays a story, one seed, or many seeds.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/random.h"
#include "base/units.h"
#include "check/audit.h"
#include "project/lab.h"
#include "sim/fault_list.h"
#include "simulate/sim_draft.h"
#include "simulate/sim_open.h"
#include "simulate/sim_report.h"
#include "simulate/sim_search.h"
#include "simulate/sim_stories.h"

enum { TIMEOUT_US = 100 * US_PER_MS, HEARTBEAT_US = 20 * US_PER_MS }; /* of raftctl's own nodes */

/* Whether --lab or a cluster file is given, or a word after `--` that is no story. */
static bool has_program(const struct call *call)
{
    for (int i = call->options.plain; i < call->options.argc; i++) {
        if (!sim_is_story(call->options.argv[i])) {
            return true;
        }
    }
    return options_given(&call->options, "lab") || sim_has_spec(call);
}

/* The kinds of faults that only a search draws. */
#define SEARCH_KINDS (RAFT_FAULT_BIT(POWER) | RAFT_FAULT_BIT(TORN))

bool sim_is_search(const struct call *call)
{
    struct raft_fault_list list;
    /* The search or the trial reports a wrong list. */
    (void)raft_fault_list_read(options_text(&call->options, "faults", ""), &list, nullptr, 0);
    bool shrinks_story =
        options_given(&call->options, "shrink") && options_given(&call->options, "story");
    return has_program(call) || options_given(&call->options, "for") ||
           (list.named.kinds & SEARCH_KINDS) != 0 || options_given(&call->options, "fields") ||
           options_given(&call->options, "folder") || options_given(&call->options, "keep-going") ||
           options_given(&call->options, "snapshot-every") || shrinks_story;
}

/* -- options ----------------------------------------------------------------------------------- */

enum nodes_kind { NODES_BUILT_IN, NODES_PROGRAM, NODES_LAB };

/* What the arguments ask a search to play. */
struct search_request {
    enum nodes_kind nodes;
    bool is_story;
    bool has_many_seeds;
    bool has_spec; /* see sim_has_spec() */
};

static struct search_request read_request(const struct call *call)
{
    const struct options *options = &call->options;
    struct search_request request = {
        .nodes = NODES_BUILT_IN,
        .is_story = options_given(options, "story"),
        .has_many_seeds = options_given(options, "seeds") || options_given(options, "for"),
        .has_spec = sim_has_spec(call),
    };

    if (options_given(options, "lab")) {
        request.nodes = NODES_LAB;
    } else if (has_program(call)) {
        request.nodes = NODES_PROGRAM;
    } else if (options->argc > 0) { /* All words after `--` are stories. */
        request.is_story = true;
    }
    return request;
}

/* Returns the message for an option that the kind of nodes does not allow, or nullptr. */
static const char *find_nodes_conflict(const struct options *options,
                                       const struct search_request *request)
{
    bool is_built_in = request->nodes == NODES_BUILT_IN;
    if (request->nodes == NODES_LAB && options->argc > 0) {
        return "--lab builds the program itself; omit the arguments after --";
    }
    if (request->nodes == NODES_LAB && request->has_spec) {
        return "--lab builds the program itself; omit the options for a cluster file or a server";
    }
    if (options_given(options, "without") && !is_built_in) {
        return "--without applies only to built-in nodes; a PROGRAM is checked against all rules";
    }
    if (options_given(options, "fields") && is_built_in) {
        return "--fields needs a PROGRAM";
    }
    if (options_given(options, "snapshot-every") && (is_built_in || request->is_story)) {
        return "--snapshot-every needs a PROGRAM; in a story, add snapshot=N to the first line";
    }
    if (options_given(options, "folder") && request->nodes != NODES_PROGRAM) {
        return "--folder needs a PROGRAM";
    }
    return nullptr;
}

/* The same for an option that does not fit a story, one seed, or many seeds. */
static const char *find_runs_conflict(const struct options *options,
                                      const struct search_request *request)
{
    bool is_one_seed = options_given(options, "seed") && !request->has_many_seeds;
    if (options_given(options, "keep-going") && (request->is_story || is_one_seed)) {
        return "--keep-going needs several runs; use it with --for or --seeds, and without --story";
    }

    if (request->is_story) {
        bool describes_runs = request->has_many_seeds || options_given(options, "nodes") ||
                              options_given(options, "time") || options_given(options, "faults");
        if (describes_runs) {
            return "a story has its own nodes and faults; omit --seeds, --for, --nodes, --time and "
                   "--faults";
        }
        if (options_given(options, "shrink") &&
            (options_given(options, "top") || options_given(options, "svg") ||
             options_given(options, "report"))) {
            return "--shrink saves a story with its own HTML report; omit --top, --svg and "
                   "--report";
        }
        return nullptr;
    }

    if (is_one_seed) {
        return nullptr;
    }

    /* --report is allowed here: it names the page of a finding. */
    if (options_given(options, "top") || options_given(options, "svg")) {
        return "--top and --svg require a single --seed or --story";
    }
    return nullptr;
}

/* Returns the message for the first options that do not fit together, or nullptr. */
static const char *find_conflict(const struct call *call)
{
    if (call->options.plain > 0) { /* words before `--` */
        return "put a PROGRAM after --, and pass a story file with --story";
    }

    const struct search_request request = read_request(call);
    const char *conflict = find_nodes_conflict(&call->options, &request);
    if (conflict != nullptr) {
        return conflict;
    }
    return find_runs_conflict(&call->options, &request);
}

static int check_options(const struct call *call)
{
    static const char *const not_for_search[] = {"replay",        "from",    "churn",
                                                 "fast-failover", "choices", "minimise"};
    for (size_t i = 0; i < sizeof not_for_search / sizeof not_for_search[0]; i++) {
        if (options_given(&call->options, not_for_search[i])) {
            return complain(call, EXIT_USAGE,
                            "--%s cannot be combined with a PROGRAM, --lab or --for",
                            not_for_search[i]);
        }
    }

    const char *wrong = find_conflict(call);
    return wrong != nullptr ? complain(call, EXIT_USAGE, "%s", wrong) : EXIT_DONE;
}

/* The built-in nodes fail their writes only in the trials of `sim --seeds`. */
static int read_disk_errors(struct sim_search *search, const struct raft_fault_list *list)
{
    const struct call *call = search->call;
    search->plan.fails_disks = (list->named.kinds & RAFT_FAULT_BIT(FAIL)) != 0;
    if (!search->plan.fails_disks) {
        return EXIT_DONE;
    }

    if (search->plan.is_builtin_raft) {
        return complain(call, EXIT_USAGE, "--faults: %s", SIM_IO_NEEDS_PROGRAM);
    }
    if (options_given(&call->options, "lab")) {
        return complain(call, EXIT_USAGE,
                        "--faults: io cannot affect a lab solution, because raftctl stores its "
                        "Persister; omit io");
    }

    /* Only a power cut shows that a failed sync was ignored. */
    search->survey.may_cut_power |= (list->excluded.kinds & RAFT_FAULT_BIT(POWER)) == 0;
    return EXIT_DONE;
}

static int read_plan(struct sim_search *search)
{
    const struct call *call = search->call;
    struct raft_fault_list list;
    struct raft_hunt_plan *plan = &search->plan;
    char wrong[400];
    uint32_t without;
    if (!raft_fault_list_read(options_text(&call->options, "faults", "all"), &list, wrong,
                              sizeof wrong)) {
        return complain(call, EXIT_USAGE, "--faults: %s", wrong);
    }

    plan->nodes = (uint32_t)options_number(&call->options, "nodes", SIM_NODES_DEFAULT);
    plan->snapshot_every = (uint32_t)options_number(&call->options, "snapshot-every", 0);
    plan->draws_four = plan->draws_five = !options_given(&call->options, "nodes");
    plan->draws_service = options_given(&call->options, "lab");
    plan->has_cas = !has_program(call); /* The survey asks a program. */
    plan->draws_snapshots = !options_given(&call->options, "snapshot-every");
    plan->draws_faults = !options_given(&call->options, "faults");
    plan->is_builtin_raft = !has_program(call);
    plan->shows_writes = plan->is_builtin_raft; /* The survey asks a program. */

    plan->tears_writes = (list.named.kinds & RAFT_FAULT_BIT(TORN)) != 0;
    if (plan->tears_writes && plan->is_builtin_raft) {
        return complain(call, EXIT_USAGE, "--faults: %s",
                        raft_fault_refusal(RAFT_FAULT_TORN, RAFT_FAULT_IN_SIM_NODES));
    }

    plan->cuts_power = plan->tears_writes || (list.named.kinds & RAFT_FAULT_BIT(POWER)) != 0;
    /* The files of a lab are written by our Persister, so a cut would test only that. */
    search->survey.may_cut_power = (list.chosen.kinds & RAFT_FAULT_BIT(POWER)) != 0 &&
                                   has_program(call) && !options_given(&call->options, "lab");

    int code = read_disk_errors(search, &list);
    if (code != EXIT_DONE) {
        return code;
    }

    plan->election_timeout = plan->is_builtin_raft ? TIMEOUT_US : RAFT_GUEST_ELECTION_TIMEOUT;
    plan->heartbeat = plan->is_builtin_raft ? HEARTBEAT_US : RAFT_GUEST_HEARTBEAT;
    search->plan.duration = options_number(&call->options, "time", 0) * US_PER_MS;

    /* 0 seconds would mean the default, so --shrink 0 becomes one microsecond. */
    if (options_given(&call->options, "shrink")) {
        search->shrink_seconds =
            ((double)options_number(&call->options, "shrink", 0) + 1e-3) / MS_PER_S;
    }

    search->named_faults = list.named.simulated & ~(UINT64_C(1) << RAFT_SIM_FAULT_IO);
    const struct raft_fault_set possible = {SEARCH_KINDS | RAFT_FAULT_BIT(FAIL), RAFT_HUNT_FAULTS};
    if (raft_fault_list_excess(&list, possible) != nullptr) {
        raft_sim_faults_text(RAFT_HUNT_FAULTS, wrong, sizeof wrong);
        if (!list.has_all) {
            return complain(call, EXIT_USAGE,
                            "--faults: a search supports only these faults: %s,power,torn,io",
                            wrong);
        }
        call_warn(call, "--faults: a search supports only these faults: %s,power,torn,io", wrong);
    }
    plan->faults = list.chosen.simulated & RAFT_HUNT_FAULTS;

    if (!raft_check_parse(options_text(&call->options, "without", "none"), &without, wrong,
                          sizeof wrong)) {
        return complain(call, EXIT_USAGE, "%s", wrong);
    }
    if (without != 0) {
        raft_check_text(without, plan->without, sizeof plan->without);
    }

    if (!raft_program_names_add(&search->subject.names, options_text(&call->options, "fields", ""),
                                wrong, sizeof wrong)) {
        return complain(call, EXIT_USAGE, "--fields: %s", wrong);
    }

    return EXIT_DONE;
}

/* -- the program ------------------------------------------------------------------------------- */

/* Ends a search that could not begin. */
static void end_unstarted(struct sim_search *search, enum raft_search_verdict verdict,
                          const char *text)
{
    search->tally.begin = raft_search_clock();
    search->tally.worst.verdict = verdict;
    append(search->tally.worst.text, sizeof search->tally.worst.text, "%s", text);
    sim_print_unstarted(search);
}

static int open_program(struct sim_search *search)
{
    const struct options *options = &search->call->options;
    struct raft_virtual_end end;
    char lab[PATH_MAX];
    char **argv = (char **)raft_calloc((size_t)options->argc + 2, sizeof *argv);
    int code = EXIT_DONE;
    memcpy((void *)argv, (const void *)options->argv, (size_t)options->argc * sizeof *argv);

    link_hint_init(&search->links, search->call, search->spec);
    search->watcher = (struct raft_virtual_watcher){link_hint_note, &search->links};

    if (options_given(options, "lab")) {
        code = lab_build_cached(search->call, options_text(options, "lab", ""), lab);
        argv[0] = lab;
    }

    if (code != EXIT_DONE) {
        end_unstarted(search, RAFT_SEARCH_FAILED, "the lab solution failed to build");
    } else {
        if (search->spec != nullptr) {
            sim_prepare_spec(search, &end);
        } else {
            const char *folder = options_text(options, "folder", nullptr);
            search->subject.program = raft_virtual_prepare(
                &(struct raft_virtual_options){
                    .argv = argv, .folder = folder, .watcher = &search->watcher},
                &end);
        }

        /* The program runs in turns with this process, which is faster on one core. */
        int core = sched_getcpu();
        raft_search_pin(core > 0 ? (size_t)core : 0);
        search->subject.guest = search->subject.program != nullptr
                                    ? raft_search_open_guest(&search->subject, &end)
                                    : nullptr;
    }

    free((void *)argv);
    if (code != EXIT_DONE || search->subject.guest != nullptr) {
        return code;
    }

    search->lacks_placeholders = end.cause == RAFT_VIRTUAL_SOCKETS &&
                                 (search->spec == nullptr || !raft_spec_has_recipe(search->spec));
    search->tally.worst.has_written_link = end.cause == RAFT_VIRTUAL_LINK;

    /* These causes say that it cannot run in virtual time; the others are failures. */
    bool is_refused = end.cause >= RAFT_VIRTUAL_OVERWORKED && end.cause < RAFT_VIRTUAL_NO_PROGRAM;
    end_unstarted(search, is_refused ? RAFT_SEARCH_REFUSED : RAFT_SEARCH_FAILED, end.text);
    return sim_refuse(search, is_refused ? RAFT_SEARCH_REFUSED : RAFT_SEARCH_FAILED, end.text);
}

/* -- what is played ---------------------------------------------------------------------------- */

/* A small change, such as an added print, changes the order of a program's threads. So a story that
 * holds is played with the next seeds too. If a step of the story is impossible with another seed,
 * that is no finding. */
static void try_other_seeds(struct sim_search *search, const char *story, FILE *out)
{
    const struct raft_search_run first = search->tally.worst;
    struct raft_search_run run = first;
    while (!raft_search_is_finding(run.verdict) && search->subject.seed_offset + 1 < first.tries) {
        char text[64] = "";
        search->subject.seed_offset++;
        append(text, sizeof text, "passed; trying seed %u of %u", search->subject.seed_offset + 1,
               first.tries);
        raft_search_show_progress(&search->listener, text);

        raft_search_play(&search->subject, story, nullptr, &run);
        if (run.verdict == RAFT_SEARCH_HELD || raft_search_is_finding(run.verdict)) {
            raft_search_count(&search->tally, &run);
        }
    }

    raft_search_show_progress(&search->listener, "");
    if (raft_search_is_finding(run.verdict)) {
        say(search->call, "the story passes with seed=%" PRIu64 ", but not with seed=%" PRIu64 "%s",
            first.seed, run.seed, out != nullptr ? ":" : "");

        /* That try was silent. It is played again for its trace. */
        raft_search_play(&search->subject, story, out, &run);
        (void)fflush(stdout);
    }
}

/* Checks that the program can elect a leader, after a story that has held without an election. The
 * program may do nothing at all, or the story may allow no election. */
static void demand_election(struct sim_search *search)
{
    struct raft_search_run run;
    char text[sizeof run.text] = "";
    char story[64] = "";
    append(story, sizeof story, "nodes %u\nstart all\nuntil lead within=60s\n", search->plan.nodes);
    raft_search_play(&search->subject, story, nullptr, &run);
    if (run.counts.elections != 0) {
        return;
    }

    if (run.checker[0] != '\0' && run.verdict != RAFT_SEARCH_NOT_LIVE) {
        append(text, sizeof text,
               "no election was seen in the story, and a run without faults ended before an "
               "election: %.*s",
               (int)strcspn(run.text, "\n"), run.text);
    } else {
        append(text, sizeof text,
               "no election was seen in the messages, neither in the story nor in a run without "
               "faults; see %s",
               raft_search_find_help(&search->subject));
    }

    if (search->tally.worst.tries > 1) { /* The story has tries=K. */
        search->tally.worst.verdict = RAFT_SEARCH_UNSEEN;
        append(search->tally.worst.text, sizeof search->tally.worst.text, "%s", text);
    } else { /* A story of the user may test an earlier step. */
        call_warn(search->call, "%s", text);
    }
}

/* A story goes on after such a step, so it may pass without having tested anything. */
static void note_misses(const struct sim_search *search, const struct raft_search_run *run)
{
    if (run->misses == 0 || raft_search_is_finding(run->verdict)) {
        return;
    }
    say(search->call,
        "%u until or elect step%s did not succeed, so the story may not have tested what it should",
        run->misses, raft_plural(run->misses));

    /* The waits of these steps are multiples of T, whose default suits the built-in nodes. */
    if (search->survey.has_timing && run->election_timeout < search->plan.election_timeout) {
        say(search->call,
            "the story assumes a shorter election timeout than the recipe has; put T=%" PRIu64
            "ms into its nodes line",
            search->plan.election_timeout / US_PER_MS);
    }
}

static void note_unused(const struct sim_search *search, const char *option, uint32_t planned,
                        uint32_t reached)
{
    if (reached < planned) {
        say(search->call,
            "%s took effect %u of %u time%s, so the story may not have tested what it should",
            option, reached, planned, raft_plural(planned));
    }
}

/* Some steps wait for a call that the program may never make. */
static void note_unused_steps(const struct sim_search *search, const struct raft_search_run *run)
{
    if (run->verdict != RAFT_SEARCH_HELD) {
        return;
    }

    if (run->has_idle_readers) {
        say(search->call, "readers sent no read, so the story may not have tested what it should");
    }

    if (search->subject.guest != nullptr) {
        const struct raft_guest_report *report = raft_guest_report(search->subject.guest);
        note_unused(search, "disk fail --next", report->planned_errors, report->disk_errors);
        note_unused(search, "--before", report->planned_crashes, report->reached_crashes);
    }
}

/* Shrinks and saves a story that has just failed, as a search does with its finding. */
static int shrink_story(struct sim_search *search, const char *story, const char *name)
{
    struct sim_finding finding;
    char *steps = raft_hunt_strip(story, search->tally.worst.seed);
    if (steps == nullptr) {
        return complain(search->call, EXIT_USAGE,
                        "%s: --shrink needs a story that begins with a nodes line", name);
    }

    /* The story now names the seed that has failed, and its lines have other numbers. */
    double begin = raft_search_clock();
    search->subject.seed_offset = 0;
    search->subject.is_examined = false;
    raft_search_play(&search->subject, steps, nullptr, &search->tally.worst);
    search->tally.worst.seconds = raft_search_clock() - begin;

    sim_settle(search, steps, &finding);
    finding.found_after = 0; /* There was no search. */
    int code = sim_print_story_result(search, name, &finding);
    free(finding.story);
    free(steps);
    return code;
}

/* Plays a story, and leaves its verdict in search->tally.worst. out gets the trace; it may be
 * nullptr.
 */
static void judge_story(struct sim_search *search, const char *story, const char *name, FILE *out)
{
    struct raft_search_run run;
    struct raft_sim_plans plans = {.line = 0};
    search->subject.plans = &plans;

    raft_search_play(&search->subject, story, out, &run);
    (void)fflush(stdout); /* The messages follow the trace that they are about. */
    raft_search_tell_notices(&search->subject, &search->listener);
    note_misses(search, &run);
    note_unused_steps(search, &run);
    raft_search_count(&search->tally, &run);

    if (run.verdict == RAFT_SEARCH_HELD) {
        try_other_seeds(search, story, out);
    }

    search->subject.plans = nullptr;
    if (search->tally.worst.verdict == RAFT_SEARCH_HELD) {
        search->has_idle_plan = sim_judge_plans(search->call, name, &plans) != EXIT_DONE;
    }
    raft_sim_plans_finish(&plans);

    if (search->tally.worst.verdict == RAFT_SEARCH_HELD && search->tally.counts.elections == 0) {
        demand_election(search);
    }
}

/* Shows a run that has been judged. */
static int open_judged(struct sim_search *search, const char *story, const char *name)
{
    const struct call *call = search->call;
    int code = sim_open_story(call, story, name, search->subject.guest);
    return sim_is_saved(call) ? sim_conclude_saved(call, sim_exit_code(search), code) : code;
}

static int run_story(struct sim_search *search, const char *name)
{
    char *story = nullptr;
    search->subject.is_examined = true;

    int code = sim_read_story(search->call, name, &story);
    if (code == EXIT_DONE && sim_is_opened(search->call)) {
        if (sim_is_saved(search->call)) {
            judge_story(search, story, name, nullptr);
        }
        code = open_judged(search, story, name);
    } else if (code == EXIT_DONE) {
        bool shrinks = options_given(&search->call->options, "shrink");
        FILE *out = search->call->json || search->call->quiet || shrinks ? nullptr : stdout;
        judge_story(search, story, name, out);

        sim_warn_unchecked(search);
        if (shrinks && raft_search_is_finding(search->tally.worst.verdict)) {
            code = shrink_story(search, story, name);
        } else {
            code = sim_print_story_result(search, name, nullptr);
        }
        sim_warn_always(search->call, search->tally.worst.unchecked);
    }

    free(story);
    return code;
}

/* Shrinks, saves and reports the first run of each group. The first of the worst ones gives the
 * search its verdict. */
static int conclude_groups(struct sim_search *search)
{
    struct raft_json *findings = raft_json_array();
    struct raft_search_run worst = {.verdict = RAFT_SEARCH_HELD};
    size_t place = 0;

    for (uint32_t i = 0; i < search->tally.groups_count; i++) {
        const struct raft_search_group *group = &search->tally.groups[i];
        struct sim_finding finding;
        raft_json_free(&search->subject.details.exchange);
        search->subject.details = (struct raft_search_details){.causes = ""};
        search->subject.is_examined = false;
        search->tally.worst = group->first;

        sim_settle(search, nullptr, &finding);
        finding.found_after = group->found_after;
        finding.runs = group->runs;
        raft_json_add(findings, nullptr, sim_report_finding(search, &finding));
        free(finding.story);

        if (raft_search_rank(search->tally.worst.verdict) > raft_search_rank(worst.verdict)) {
            worst = search->tally.worst;
            place = i;
        }
    }

    search->tally.worst = worst;
    return sim_print_findings(search, findings, place);
}

static int conclude_worst(struct sim_search *search, const char *story)
{
    struct sim_finding finding;
    sim_settle(search, story, &finding);

    int code = sim_print_result(search, &finding);
    free(finding.story);
    return code;
}

int sim_conclude(struct sim_search *search, const char *story)
{
    bool has_groups = story == nullptr && search->tally.groups_count > 0;
    int code = has_groups ? conclude_groups(search) : conclude_worst(search, story);
    sim_offer_recipe(search);
    return code;
}

static int run_seed(struct sim_search *search, uint64_t seed)
{
    const struct call *call = search->call;
    FILE *trace = call->json ? stderr : stdout;
    struct raft_search_run run;
    char name[32] = "";
    char *story =
        raft_search_play_seed(&search->subject, &search->plan, seed,
                              options_given(&call->options, "trace") ? trace : nullptr, &run);
    append(name, sizeof name, "seed %" PRIu64, seed);
    raft_search_count(&search->tally, &run);

    /* The trace was printed above, so the shrunk story does not print another one. */
    search->is_traced = true;

    int code = sim_is_opened(call) ? open_judged(search, story, name) : sim_conclude(search, story);
    free(story);
    return code;
}

/* Tries a program without faults. Returns true if the search can begin. */
static bool survey_program(struct sim_search *search)
{
    struct raft_search_survey *survey = &search->survey;
    uint64_t ms = options_number(&search->call->options, "for", 0);
    survey->seconds =
        (unsigned)((ms > SIM_FOR_DEFAULT_MS && ms < INT_MAX ? ms : SIM_FOR_DEFAULT_MS) / MS_PER_S);
    survey->has_own_members =
        search->subject.server != nullptr && !raft_recipe_passes_members(search->spec);
    survey->listener = search->listener;

    bool had_unclear_index = raft_program_from_zero(&search->subject.names, "unknown");
    bool can_begin =
        raft_search_survey_run(&search->subject, &search->plan, survey, &search->tally);

    /* The printed commands must pass on what the survey has learnt. */
    if (!had_unclear_index && raft_program_from_zero(&search->subject.names, "unknown")) {
        sim_name_program(search);
    }

    if (can_begin && search->call->verbose) {
        say(search->call, "%s: election timeout %" PRIu64 " ms, heartbeat %" PRIu64 " ms",
            survey->has_measured ? "measured" : "assumed",
            search->plan.election_timeout / US_PER_MS, search->plan.heartbeat / US_PER_MS);
    }
    return can_begin;
}

static int run_seeds(struct sim_search *search)
{
    const struct options *options = &search->call->options;
    const char *range = options_text(options, "seeds", nullptr);
    uint64_t first = options_number(options, "seed", raft_random_system() >> 32);
    uint64_t last = first + UINT32_MAX;
    if (range != nullptr && !sim_parse_range(range, &first, &last)) {
        return complain(search->call, EXIT_USAGE, "--seeds expects a range A..B, not %s", range);
    }

    if (search->subject.guest != nullptr && !survey_program(search)) {
        return sim_conclude(search, search->survey.story);
    }
    if (search->plan.fails_disks && !search->plan.has_files) {
        return complain(search->call, EXIT_USAGE,
                        "--faults: io requires files, but the nodes stored nothing in their data "
                        "directories in a run without faults; omit io");
    }
    search->watcher.note = nullptr; /* The nodes have all that they need. */

    if (range == nullptr && options_given(options, "seed") && !options_given(options, "for")) {
        return run_seed(search, first);
    }

    uint64_t ms = options_number(options, "for", range != nullptr ? 0 : SIM_FOR_DEFAULT_MS);
    struct raft_search_job job = {.first = first,
                                  .count = last - first + 1,
                                  .cores = search->cores,
                                  .listener = search->listener};

    /* 0 seconds would mean no limit, so --for 0 becomes one microsecond. */
    if (range == nullptr || ms != 0) {
        job.seconds = ((double)ms + 1e-3) / MS_PER_S;
    }

    raft_virtual_allow_skipping(search->subject.program, true);
    raft_search_play_seeds(&search->subject, &search->plan, &job, &search->tally);
    search->is_interrupted = raft_guest_is_interrupted;
    raft_virtual_allow_skipping(search->subject.program, false);
    return sim_conclude(search, nullptr);
}

void sim_search_check(struct call *call)
{
    static struct sim_search search; /* too large for a stack */
    search.call = call;
    must(check_options(call));
    must(read_plan(&search));
    if (sim_has_spec(call)) {
        sim_read_spec(&search);
    }
}

int sim_search_run(struct call *call)
{
    const char *story = options_text(&call->options, "story", nullptr);
    struct sim_search *search = raft_calloc(1, sizeof *search);
    search->call = call;
    search->is_search = story == nullptr;
    search->tally.keeps_going = options_given(&call->options, "keep-going");
    search->subject.is_lab = options_given(&call->options, "lab");
    search->subject.traces_messages = options_given(&call->options, "trace");
    sim_listen(search);
    if (sched_getaffinity(0, sizeof search->cores, &search->cores) != 0) {
        CPU_SET(0, &search->cores);
    }

    sim_name_program(search);
    int code = check_options(call);
    if (code == EXIT_DONE) {
        code = read_plan(search);
    }
    if (code == EXIT_DONE && sim_has_spec(call)) {
        sim_read_spec(search);
    }
    if (code == EXIT_DONE && !search->plan.is_builtin_raft) {
        code = open_program(search);
    }

    search->tally.begin = raft_search_clock();
    if (code == EXIT_DONE) {
        code = story != nullptr ? run_story(search, story) : run_seeds(search);
    }

    raft_guest_close(&search->subject.guest);
    if (search->subject.server != nullptr) {
        raft_guest_server_release(&search->subject.server);
    } else {
        raft_virtual_release(&search->subject.program);
    }

    free(search->spec);
    raft_json_free(&search->subject.details.exchange);
    free(search);
    return code;
}
