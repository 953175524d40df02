/* SPDX-License-Identifier: MIT
 *
 * Prints the result of a search or of a program's story, as text or JSON, and gives its exit code.
 * search->tally.worst is the run that is reported.
 */
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "project/path_hint.h"
#include "simulate/sim_hints.h"
#include "simulate/sim_report.h"
#include "simulate/sim_search.h"
#include "spec/program.h"

enum { ERROR_LINES = 30 };

static const struct {
    const char *json;
    const char *word;
    int code;
} verdicts[] = {
    [RAFT_SEARCH_HELD] = {"held", "passed", EXIT_DONE},
    [RAFT_SEARCH_CUT] = {"inconclusive", "cut short", EXIT_INCONCLUSIVE},
    [RAFT_SEARCH_UNSAFE] = {"unsafe", "UNSAFE", EXIT_VIOLATED},
    [RAFT_SEARCH_NOT_LIVE] = {"not live", "NOT LIVE", EXIT_NOT_LIVE},
    [RAFT_SEARCH_CRASHED] = {"crashed", "CRASHED", EXIT_CRASHED},
    [RAFT_SEARCH_UNSEEN] = {"inconclusive", "no Raft", EXIT_INCONCLUSIVE},
    [RAFT_SEARCH_REFUSED] = {"inconclusive", "refused", EXIT_INCONCLUSIVE},
    [RAFT_SEARCH_FAILED] = {"failed", "failed", EXIT_FALSE},
};

static const struct sim_finding no_finding;

void sim_print_lines(FILE *out, const char *margin, const char *text, unsigned most)
{
    for (; *text != '\0' && most > 0; most--) {
        size_t bytes = strcspn(text, "\n");
        (void)fputs(margin, out);
        raft_text_print_bytes(out, (struct raft_span){text, bytes});
        (void)fputc('\n', out);
        text += bytes + (text[bytes] != '\0');
    }
}

/* Prints the command with which the nodes find the files of the project, if they miss any. */
static bool hint_at_project(const struct sim_search *search, const char *errors, FILE *out)
{
    return path_hint_print(search->call, search->spec, out) ||
           link_hint_print(&search->links, errors, "", out);
}

/* For a program that has ended with these errors. */
static void hint_at_files(const struct sim_search *search, const char *errors)
{
    char missing[128];
    if (raft_spec_missing_file_hint(search->words, errors, missing, sizeof missing)) {
        (void)fprintf(stderr, "  hint: %s\n", missing);
        return;
    }

    if (hint_at_project(search, errors, stderr)) {
        return;
    }

    bool is_server = search->spec != nullptr && raft_spec_has_recipe(search->spec);
    const char *for_file = is_server ? SIM_LINK_HINT : SIM_FOLDER_HINT;
    if (options_given(&search->call->options, "folder")) {
        for_file = "";
    }

    const char *hint = raft_spec_module_hint(errors, is_server, for_file);
    if (hint[0] != '\0' && strchr(errors, '\n') != nullptr) {
        (void)fprintf(stderr, "  hint: %s\n", hint);
    }
}

int sim_refuse(const struct sim_search *search, enum raft_search_verdict verdict, const char *text)
{
    int bytes = (int)strcspn(text, "\n");
    const char *fields = options_text(&search->call->options, "fields", nullptr);
    int code = complain(search->call, verdicts[verdict].code, "%.*s", bytes, text);
    sim_print_lines(stderr, "  ", text + bytes + (text[bytes] != '\0'), ERROR_LINES);

    if (path_hint_print_placeholder(search->call, search->spec, stderr)) {
        return code;
    }

    /* Its nodes would compete for the same ports, or be too few, in real time too. */
    if (search->lacks_placeholders || search->survey.lacks_nodes) {
        return code;
    }

    /* Real time would not help, and would let the nodes write into the project. */
    if (search->survey.refuses_votes || search->tally.worst.has_written_link) {
        return code;
    }

    bool is_inconclusive = verdict == RAFT_SEARCH_REFUSED || verdict == RAFT_SEARCH_CUT;
    bool has_no_leader =
        is_inconclusive && search->subject.guest != nullptr && search->tally.counts.elections == 0;
    if (has_no_leader && link_hint_print(&search->links, "", "", stderr) &&
        link_hint_has_missed(&search->links)) {
        return code;
    }

    if (is_inconclusive && search->spec != nullptr) {
        (void)fprintf(stderr, "  test it in real time: raftctl up %u -d%s && raftctl chaos\n",
                      search->plan.nodes, search->words);
    } else if (is_inconclusive) {
        (void)fprintf(stderr, "  test it in real time: raftctl up %u -d%s && raftctl chaos%s\n",
                      search->plan.nodes, search->words + search->fields_bytes,
                      fields != nullptr ? " (with program_fields in a cluster file)" : "");
    } else if (verdict == RAFT_SEARCH_FAILED || text[bytes] != '\0') {
        hint_at_files(search, text);
    }
    return code;
}

void sim_print_run(const struct raft_search_run *run)
{
    printf("seed %" PRIu64 ": %s  %.1f s, %" PRIu64 " messages, hash %016" PRIx64 "%s", run->seed,
           verdicts[run->verdict].word, (double)run->counts.time / 1e6, run->counts.packets,
           run->counts.hash, run->text[0] != '\0' ? "" : "\n");
    sim_print_lines(stdout, ": ", run->text, 1);

    char checks[256] = "";
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        if (run->unread[check][0] != '\0') {
            append(checks, sizeof checks, " %s", raft_live_name(check));
        }
    }
    if (run->verdict == RAFT_SEARCH_HELD && checks[0] != '\0') {
        printf("  not checked:%s\n", checks);
    }
}

/* Returns the report on a finding in a user's program (the "guest"); else an empty one. */
static const struct raft_guest_report *find_report(const struct sim_search *search)
{
    static const struct raft_guest_report none;
    bool has_one =
        search->subject.guest != nullptr && raft_search_is_finding(search->tally.worst.verdict);
    return has_one && !search->is_interrupted ? raft_guest_report(search->subject.guest) : &none;
}

/* Returns the array of the messages that show the finding, or nullptr. */
static const struct raft_json *find_proof(const struct sim_search *search)
{
    return search->tally.worst.verdict == RAFT_SEARCH_NOT_LIVE
               ? search->subject.details.exchange
               : find_report(search)->verdict.messages;
}

/* The files of a lab are those of our Persister, which syncs all that it has saved. */
static const char *find_losses(const struct sim_search *search)
{
    return options_given(&search->call->options, "lab") ? "" : find_report(search)->losses;
}

static const char *find_crashes(const struct sim_search *search)
{
    return options_given(&search->call->options, "lab") ? "" : find_report(search)->crashes;
}

/* Has a node broken a rule about what a restart must keep? Rules count from 1 here. */
static bool has_lost_state(const struct raft_search_run *run)
{
    return run->rule != 0 && run->rule != 1 + RAFT_PROGRAM_RULE_LOG_CUT &&
           raft_adapter_rule(run->rule - 1)->check == RAFT_LIVE_PROMISES;
}

static struct sim_clues gather_clues(const struct sim_search *search)
{
    const struct raft_search_run *run = &search->tally.worst;
    const struct raft_guest_report *report = find_report(search);
    struct sim_clues clues = {
        .is_silent = run->verdict == RAFT_SEARCH_NOT_LIVE && search->subject.server == nullptr &&
                     raft_guest_is_silent(search->subject.guest),
        .is_server = search->subject.server != nullptr,
        .has_wrong_answer = run->subject == RAFT_CHECK_ANSWERS,
        .has_lost_state = has_lost_state(run),
        .has_ended_in_restart = report->has_ended_in_restart,
        .has_file = search->survey.has_file || raft_guest_has_file(search->subject.guest),
        .has_crashed_in_save = find_crashes(search)[0] != '\0',
        .has_lost_data = find_losses(search)[0] != '\0',
        .has_disk_error = report->disk_errors > 0,
        .has_logged_read = report->has_logged_read || !run->has_unstored_read,
    };

    if (search->survey.has_failed && run->verdict == RAFT_SEARCH_NOT_LIVE) {
        clues.missing_step = search->survey.missing_step;
    }
    if (search->survey.has_failed && run->verdict == RAFT_SEARCH_CRASHED) {
        clues.lacks_input_file = strcasestr(report->errors, "no such file") != nullptr;
    }
    return clues;
}

/* Returns whether the finding is a failure to get going, and not one under faults. */
static bool may_miss_files(const struct sim_search *search)
{
    if (search->subject.guest == nullptr) {
        return false;
    }

    /* Nodes without their list of peers may each serve alone, and so contradict each other. */
    if (search->tally.counts.elections == 0) {
        return true;
    }
    return search->survey.has_failed && search->tally.worst.verdict == RAFT_SEARCH_CRASHED;
}

static void print_finding(const struct sim_search *search, const struct sim_finding *finding)
{
    const struct raft_guest_report *report = find_report(search);
    const struct raft_json *messages = find_proof(search);
    char head[64] = "";
    append(head, sizeof head, finding->found_after > 0 ? "%s after a search of %.1f s: " : "%s: ",
           verdicts[search->tally.worst.verdict].word, finding->found_after);
    sim_print_lines(stdout, head, search->tally.worst.text, 1);

    sim_print_lines(stdout, "  disk:    ", report->failed_calls, UINT32_MAX);

    /* A crash inside a save explains only lost state, or a finding without a rule of its own. */
    if (search->tally.worst.rule == 0 || has_lost_state(&search->tally.worst)) {
        sim_print_lines(stdout, "  crash:   ", find_crashes(search), UINT32_MAX);
    }

    sim_print_lines(stdout, "  lost:    ", find_losses(search), UINT32_MAX);
    if (report->verdict.rule != nullptr) {
        sim_print_lines(stdout, "  rule:    ", report->verdict.rule, 1);
    }
    sim_print_lines(stdout, "  causes:  ", search->subject.details.causes, ERROR_LINES);
    for (size_t i = 0; i < raft_json_count(messages); i++) {
        sim_print_lines(stdout, "  message: ", raft_json_string_at(messages, i), 1);
    }
    sim_print_lines(stdout, "  node:    ", search->subject.details.nodes, ERROR_LINES);
    sim_print_lines(stdout, "  stack:   ", search->subject.details.stacks, ERROR_LINES);
    sim_print_lines(stdout, "  stderr:  ", report->errors, ERROR_LINES);

    bool has_hint = may_miss_files(search) && hint_at_project(search, report->errors, stdout);

    /* A replay is not shrunk, so its other faults may have nothing to do with the finding. */
    if (search->subject.guest != nullptr &&
        (finding->story != nullptr || report->has_outlived_error)) {
        struct sim_clues clues = gather_clues(search);
        clues.lacks_input_file &= !has_hint;
        sim_print_hints(&clues, finding->story != nullptr ? finding->story : "");
    }

    if (finding->story == nullptr) {
        return;
    }

    printf("%u step%s show%s it%s%s\n", finding->steps, raft_plural(finding->steps),
           finding->steps == 1 ? "s" : "", finding->path[0] != '\0' ? ": " : "", finding->path);
    sim_print_lines(stdout, "    ", finding->story, UINT32_MAX);
    sim_print_lines(stdout, "Watch: ", finding->page, 1);
    sim_print_lines(stdout, "Again: ", finding->path[0] != '\0' ? finding->again : "", 1);
    sim_print_lines(stdout, "Shrink further: ", finding->shrink, 1);
}

static void add_text(struct raft_json *json, const char *key, const char *text)
{
    raft_json_add_string(json, key, text != nullptr && text[0] != '\0' ? text : nullptr);
}

static void add_unfinished(struct raft_json *list, const struct sim_search *search,
                           const struct raft_search_unfinished *seeds)
{
    for (uint32_t i = 0; i < seeds->count; i++) {
        struct raft_json *seed = raft_json_add_object(list, nullptr);
        char command[2 * PATH_MAX];
        sim_write_command(search, seeds->list[i], command, sizeof command);
        sim_report_add_seed(seed, "seed", seeds->list[i]);
        raft_json_add_string(seed, "replay", command);
    }
}

static struct raft_json *describe_finding(const struct sim_search *search,
                                          const struct sim_finding *finding)
{
    const struct raft_guest_report *report = find_report(search);
    struct raft_json *json = raft_json_object();

    /* A run that held is no pass after an interruption, a doubt, or a wipe that ended its checks.
     */
    bool is_unchecked = search->tally.worst.unchecked[0] != '\0';
    bool is_unsure = search->tally.worst.verdict == RAFT_SEARCH_HELD &&
                     (is_unchecked || sim_exit_code(search) != EXIT_DONE);
    enum raft_search_verdict verdict = is_unsure ? RAFT_SEARCH_CUT : search->tally.worst.verdict;
    raft_json_add_string(json, "verdict", verdicts[verdict].json);

    add_text(json, "checker", search->tally.worst.checker);
    add_text(json, "broken", search->tally.worst.text);
    add_text(json, "rule", report->verdict.rule);
    add_text(json, "causes", search->subject.details.causes);
    raft_note_add_messages(json, find_proof(search));
    add_text(json, "stacks", search->subject.details.stacks);
    add_text(json, "stderr", report->errors);
    add_text(json, "crashed_at", find_crashes(search));
    add_text(json, "lost", find_losses(search));
    add_text(json, "failed_calls", report->failed_calls);

    sim_report_add_seed(json, "seed", search->tally.worst.seed);
    raft_json_add_known(json, "steps", finding->story != nullptr, finding->steps);
    add_text(json, "story", finding->path);
    add_text(json, "page", finding->page);
    add_text(json, "replay", finding->path[0] != '\0' ? finding->again : nullptr);
    add_text(json, "shrink", finding->shrink);
    raft_json_add_number(json, "search_seconds", finding->found_after);
    raft_json_add_known(json, "runs", finding->runs > 0, (int64_t)finding->runs);
    return json;
}

/* Copies the keys of a finding to the result. Its "runs" are not those of the search. */
static void copy_finding(struct raft_json *json, const struct raft_json *finding)
{
    struct raft_json *copy = nullptr;
    char why[200];
    char *text = raft_json_text(finding);
    enum raft_error error = raft_json_parse(text, strlen(text), &copy, why, sizeof why);
    ASSERT(error == RAFT_OK);
    free(text);

    for (size_t i = 0; raft_json_key(finding, i) != nullptr; i++) {
        const char *key = raft_json_key(finding, i);
        if (strcmp(key, "runs") != 0 && strcmp(key, "search_seconds") != 0) {
            raft_json_add(json, key, raft_json_take(copy, key));
        }
    }
    raft_json_free(&copy);
}

/* Takes the array `findings`. `worst` is one of them, or describes a run without a finding. */
static void print_object_of(const struct sim_search *search, struct raft_json *findings,
                            const struct raft_json *worst, double found_after)
{
    const struct raft_search_counts *counts = &search->tally.counts;
    bool is_unchecked = search->tally.worst.unchecked[0] != '\0';
    struct raft_json *json = new_object("raftctl.sim-search/1", nullptr);

    char subject[RAFT_SPEC_PROGRAM_BYTES];
    sim_write_subject(search, subject, sizeof subject);
    add_text(json, "program", subject);
    copy_finding(json, worst);

    raft_json_add_count(json, "runs", counts->runs);
    raft_json_add_count(json, "held", is_unchecked ? 0 : search->tally.verdicts[RAFT_SEARCH_HELD]);
    raft_json_add_number(json, "virtual_seconds", (double)counts->time / 1e6);
    raft_json_add_number(json, "seconds", raft_search_clock() - search->tally.begin);
    raft_json_add_number(json, "search_seconds", found_after);
    raft_json_add_count(json, "requests", counts->requests);
    raft_json_add_count(json, "writes_kept", counts->kept);
    raft_json_add_count(json, "runs_caught_up", counts->caught_up);
    raft_json_add_count(json, "packets", counts->packets);
    raft_json_add_count(json, "elections", counts->elections);
    raft_json_add_count(json, "crashes", counts->crashes);
    raft_json_add_count(json, "power_cuts", counts->cuts);
    raft_json_add_count(json, "disk_errors", counts->disk_errors);
    sim_report_add_hash(json, counts->hash);

    add_unfinished(raft_json_add_array(json, "cut_off"), search, &search->tally.cut_off);
    add_unfinished(raft_json_add_array(json, "cut_short"), search, &search->tally.cut_short);
    raft_json_add(json, "not_checked", sim_list_unchecked(search, true));
    raft_json_add(json, "doubts", sim_list_doubts(search));
    const struct coverage coverage = sim_coverage(search);
    coverage_add(&coverage, json);
    sim_add_situations(search, json);
    raft_json_add(json, "next", sim_list_advice(search));
    raft_json_add(json, "findings", findings);
    print_object(json);
}

static void print_json(const struct sim_search *search, const struct sim_finding *finding)
{
    struct raft_json *findings = raft_json_array();
    struct raft_json *worst = describe_finding(search, finding);
    if (raft_search_is_finding(search->tally.worst.verdict)) {
        raft_json_add(findings, nullptr, describe_finding(search, finding));
    }

    print_object_of(search, findings, worst, finding->found_after);
    raft_json_free(&worst);
}

void sim_print_unstarted(const struct sim_search *search)
{
    if (search->call->json) {
        print_json(search, &no_finding);
    }
}

/* Says why there is no verdict, and how to play that run again. */
static void print_no_verdict(const struct sim_search *search, const struct sim_finding *finding)
{
    const struct raft_search_run *worst = &search->tally.worst;
    (void)sim_refuse(search, worst->verdict, worst->text);

    if (finding->path[0] != '\0') {
        say(search->call, "add --trace to see what led to it: %s", finding->again);
    }

    /* Neither the run without faults nor a lack of elections belongs to one seed. */
    if (search->survey.has_failed || worst->verdict == RAFT_SEARCH_UNSEEN) {
        return;
    }

    char command[2 * PATH_MAX];
    sim_write_command(search, worst->seed, command, sizeof command);
    say(search->call, "this run used --seed %" PRIu64, worst->seed);
    say(search->call, "Again: %s", command);
}

int sim_exit_code(const struct sim_search *search)
{
    if (search->is_interrupted) {
        return EXIT_SIGNAL + SIGINT;
    }

    char doubts[200] = "";
    sim_name_doubts(search, doubts, sizeof doubts);
    bool is_unsure = doubts[0] != '\0' || search->has_idle_plan;
    if (search->tally.worst.verdict == RAFT_SEARCH_HELD && is_unsure) {
        return EXIT_INCONCLUSIVE;
    }
    return verdicts[search->tally.worst.verdict].code;
}

int sim_print_result(const struct sim_search *search, const struct sim_finding *finding)
{
    enum raft_search_verdict verdict = search->tally.worst.verdict;
    sim_print_doubts(search);

    if (search->call->json) {
        print_json(search, finding);
    } else if (raft_search_is_finding(verdict)) {
        print_finding(search, finding);
    }

    if (verdict != RAFT_SEARCH_HELD && !raft_search_is_finding(verdict)) {
        print_no_verdict(search, finding);
    } else if (!search->call->json && !search->survey.has_failed) {
        sim_print_summary(search);
    } else if (!search->call->json) {
        sim_print_subject(search);
    }

    return sim_exit_code(search);
}

struct raft_json *sim_report_finding(const struct sim_search *search,
                                     const struct sim_finding *finding)
{
    if (!raft_search_is_finding(search->tally.worst.verdict)) {
        print_no_verdict(search, finding);
    } else if (!search->call->json) {
        char command[2 * PATH_MAX];
        sim_write_command(search, search->tally.worst.seed, command, sizeof command);
        print_finding(search, finding);
        sim_print_lines(stdout, "Again: ", finding->path[0] == '\0' ? command : "", 1);
        printf("Seen in %" PRIu64 " run%s.\n\n", finding->runs, raft_plural(finding->runs));
    }
    return describe_finding(search, finding);
}

int sim_print_findings(const struct sim_search *search, struct raft_json *findings, size_t worst)
{
    if (search->tally.ungrouped > 0) {
        call_warn(search->call,
                  "%" PRIu64 " more runs failed in other ways; only %d findings are reported",
                  search->tally.ungrouped, RAFT_SEARCH_GROUPS_MAX);
    }

    if (search->call->json) {
        print_object_of(search, findings, raft_json_at(findings, worst),
                        search->tally.groups[worst].found_after);
    } else {
        raft_json_free(&findings);
        sim_print_doubts(search);
        sim_print_summary(search);
    }
    return sim_exit_code(search);
}

int sim_print_story_result(const struct sim_search *search, const char *name,
                           const struct sim_finding *finding)
{
    const struct raft_search_run *run = &search->tally.worst;
    if (finding == nullptr) {
        finding = &no_finding;
    }

    char doubts[200] = "";
    sim_name_doubts(search, doubts, sizeof doubts);
    sim_print_doubts(search);

    if (search->call->json) {
        print_json(search, finding);
    } else if (raft_search_is_finding(run->verdict)) {
        print_finding(search, finding);
        sim_print_subject(search);
    } else if (run->verdict == RAFT_SEARCH_HELD && run->unchecked[0] != '\0') {
        say(search->call, "inconclusive: no finding in %s before wipe", name);
    } else if (run->verdict == RAFT_SEARCH_HELD && doubts[0] != '\0') {
        say(search->call, "inconclusive: no finding in %s%s", name, doubts);
    } else if (run->verdict == RAFT_SEARCH_HELD && search->has_idle_plan) {
        say(search->call, "inconclusive: no finding in %s, but a planned fault had no effect",
            name);
    } else if (run->verdict == RAFT_SEARCH_HELD) {
        say(search->call, "no finding in %s", name);
        say(search->call,
            "it passed with %" PRIu64
            " seed%s, but different timing can hide a bug; search again: raftctl sim%s",
            search->tally.counts.runs, raft_plural(search->tally.counts.runs), search->words);
    }

    if (run->verdict == RAFT_SEARCH_FAILED && run->checker[0] == '\0') {
        return complain(search->call, EXIT_FALSE, "%s:%u: %s", name, run->line, run->text);
    }

    return run->verdict == RAFT_SEARCH_HELD || raft_search_is_finding(run->verdict)
               ? sim_exit_code(search)
               : sim_refuse(search, run->verdict, run->text);
}
