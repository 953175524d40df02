/* SPDX-License-Identifier: MIT
 *
 * Prints the result of a search or of a program's story, as text or JSON, and gives its exit code.
 * search->worst is the run that is reported.
 */
#include <inttypes.h>
#include <signal.h>
#include <string.h>

#include "simulate/sim_report.h"
#include "simulate/sim_search.h"
#include "spec/program.h"

enum { ERROR_LINES = 30 };

#define FOLDER_HINT                                                                                \
    "each node runs in its own empty folder: open your files by their whole path, or add "         \
    "--folder ."

static const struct {
    const char *json;
    const char *word;
    int code;
} verdicts[] = {
#define X(name, json, word, code) {json, word, EXIT_##code},
    SIM_VERDICTS(X)
#undef X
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

int sim_refuse(const struct sim_search *search, enum sim_verdict verdict, const char *text)
{
    int bytes = (int)strcspn(text, "\n");
    const char *fields = options_text(&search->call->options, "fields", NULL);
    int code = complain(search->call, verdicts[verdict].code, "%.*s", bytes, text);
    sim_print_lines(stderr, "  ", text + bytes + (text[bytes] != '\0'), ERROR_LINES);
    if (verdict == SIM_REFUSED || verdict == SIM_CUT) {
        (void)fprintf(stderr, "  test it in real time: raftctl up %u -d%s && raftctl chaos%s\n",
                      search->plan.nodes, search->words + search->fields_bytes,
                      fields != NULL ? " (with program_fields in a cluster file)" : "");
    } else if (text[bytes] != '\0') {
        (void)fprintf(stderr, "  hint: %s\n", raft_spec_module_hint(text, FOLDER_HINT));
    }
    return code;
}

void sim_print_run(const struct sim_run *run)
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
    if (run->verdict == SIM_HELD && checks[0] != '\0') {
        printf("  not checked:%s\n", checks);
    }
}

/* Returns the report on a finding in a user's program (the "guest"); else an empty one. */
static const struct raft_guest_report *find_report(const struct sim_search *search)
{
    static const struct raft_guest_report none;
    bool has_one = search->guest != NULL && sim_is_finding(search->worst.verdict);
    return has_one && !search->is_interrupted ? raft_guest_report(search->guest) : &none;
}

/* Returns the object with the messages that show the finding, or NULL. */
static const struct raft_json *find_proof(const struct sim_search *search)
{
    return search->worst.verdict == SIM_NOT_LIVE ? search->details.exchange
                                                 : find_report(search)->verdict;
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
static bool has_lost_state(const struct sim_run *run)
{
    return run->rule != 0 && run->rule != 1 + RAFT_PROGRAM_RULE_LOG_CUT &&
           raft_adapter_rule(run->rule - 1)->check == RAFT_LIVE_PROMISES;
}

/* Prints likely causes, and how to leave out faults that the program does not handle yet. */
static void print_hints(const struct sim_search *search, const char *story)
{
    const struct sim_run *run = &search->worst;
    if (run->verdict == SIM_NOT_LIVE && raft_guest_is_silent(search->guest)) {
        printf("  hint:    a node must send request_vote when its election timer runs out; see man "
               "raftctl-own-nodes\n");
    } else if (search->failed_without_faults && run->verdict == SIM_NOT_LIVE &&
               search->missing_step != NULL) {
        printf("  hint:    %s; see man raftctl-own-nodes\n", search->missing_step);
    } else if (search->failed_without_faults && run->verdict == SIM_CRASHED &&
               strcasestr(find_report(search)->errors, "no such file") != NULL) {
        printf("  hint:    " FOLDER_HINT "\n");
    }
    bool bad_answer = run->subject == RAFT_CHECK_ANSWERS;
    bool lost_state = has_lost_state(run);
    bool has_file = search->has_file || raft_guest_has_file(search->guest);
    const char *killed = strstr(story, "\nkill ");
    bool restarts = strstr(story, "\nrestart ") || (killed && strstr(killed, "\nstart "));
    if (!has_file && (restarts || (killed && (bad_answer || lost_state)))) {
        printf("  hint:    if the program stores nothing yet, add --faults all,-crash\n");
    }
    /* Shrinking may keep a crash only for its timing. So a save is blamed only if the finding
     * shows that data is missing or damaged. */
    bool blames_save = lost_state || find_report(search)->has_ended_in_restart;
    bool is_torn = blames_save && strstr(story, " --torn") != NULL;
    if (blames_save && !is_torn && strstr(story, " --before ") != NULL &&
        find_crashes(search)[0] != '\0') {
        printf("  hint:    a crash can come between any two calls of a save: append to the file, "
               "or write a new one, fsync it, and then rename it\n");
    }
    if (is_torn) {
        printf("  hint:    a torn write leaves old bytes or zeros in some sectors: at the start, "
               "drop the last save if it is damaged\n");
    } else if ((blames_save || bad_answer) && find_losses(search)[0] != '\0') {
        printf("  hint:    flush and fsync a file before a message or a rename relies on it; "
               "--faults all,-power leaves power cuts out\n");
    }
    if (bad_answer && !find_report(search)->has_logged_read &&
        (strstr(story, "\nclock ") || strstr(story, "\nelect "))) {
        printf("  hint:    if reads rely on a lease, add --faults all,-clock\n");
    }
    if (bad_answer && (strstr(story, " dup=") || strstr(story, "=duplicate"))) {
        printf("  hint:    if copies of a request are not removed, add --faults all,-duplicate\n");
    }
}

static void print_finding(const struct sim_search *search, const struct sim_finding *finding)
{
    const struct raft_guest_report *report = find_report(search);
    const struct raft_json *messages = raft_json_get(find_proof(search), "messages");
    char head[64] = "";
    append(head, sizeof head, finding->found_after > 0 ? "%s after a search of %.1f s: " : "%s: ",
           verdicts[search->worst.verdict].word, finding->found_after);
    sim_print_lines(stdout, head, search->worst.text, 1);
    if (search->worst.rule == 0 || has_lost_state(&search->worst)) {
        sim_print_lines(stdout, "  crash:   ", find_crashes(search), UINT32_MAX);
    }
    sim_print_lines(stdout, "  lost:    ", find_losses(search), UINT32_MAX);
    sim_print_lines(stdout, "  rule:    ", raft_json_string(report->verdict, "rule", ""), 1);
    sim_print_lines(stdout, "  causes:  ", search->details.causes, ERROR_LINES);
    for (size_t i = 0; i < raft_json_count(messages); i++) {
        sim_print_lines(stdout, "  message: ", raft_json_string_at(messages, i), 1);
    }
    sim_print_lines(stdout, "  node:    ", search->details.nodes, ERROR_LINES);
    sim_print_lines(stdout, "  stack:   ", search->details.stacks, ERROR_LINES);
    sim_print_lines(stdout, "  stderr:  ", report->errors, ERROR_LINES);
    if (finding->story == NULL) {
        return;
    }
    if (search->guest != NULL) {
        print_hints(search, finding->story);
    }
    printf("%u step%s show%s it%s%s\n", finding->steps, finding->steps == 1 ? "" : "s",
           finding->steps == 1 ? "s" : "", finding->path[0] != '\0' ? ": " : "", finding->path);
    sim_print_lines(stdout, "    ", finding->story, UINT32_MAX);
    sim_print_lines(stdout, "Watch: ", finding->page, 1);
    sim_print_lines(stdout, "Again: ", finding->path[0] != '\0' ? finding->again : "", 1);
}

static void add_text(struct raft_json *json, const char *key, const char *text)
{
    raft_json_add_string(json, key, text != NULL && text[0] != '\0' ? text : NULL);
}

static void add_unfinished(struct raft_json *list, const struct sim_search *search,
                           const struct sim_unfinished *seeds)
{
    for (uint32_t i = 0; i < seeds->count; i++) {
        struct raft_json *seed = raft_json_add_object(list, NULL);
        char command[2 * PATH_MAX];
        sim_write_command(search, seeds->list[i], command, sizeof command);
        sim_report_add_seed(seed, "seed", seeds->list[i]);
        raft_json_add_string(seed, "replay", command);
    }
}

static void print_json(const struct sim_search *search, const struct sim_finding *finding)
{
    const struct sim_counts *counts = &search->counts;
    const struct raft_guest_report *report = find_report(search);
    struct raft_json *json = new_object("raftctl.sim-search/1", NULL);
    bool is_unchecked = search->worst.unchecked[0] != '\0';
    bool is_unsure = (search->is_interrupted || is_unchecked) && search->worst.verdict == SIM_HELD;
    enum sim_verdict verdict = is_unsure ? SIM_CUT : search->worst.verdict;
    raft_json_add_string(json, "verdict", verdicts[verdict].json);
    add_text(json, "checker", search->worst.checker);
    add_text(json, "broken", search->worst.text);
    add_text(json, "rule", raft_json_string(report->verdict, "rule", NULL));
    add_text(json, "causes", search->details.causes);
    sim_report_add_messages(json, find_proof(search));
    add_text(json, "stacks", search->details.stacks);
    add_text(json, "stderr", report->errors);
    add_text(json, "crashed_at", find_crashes(search));
    add_text(json, "lost", find_losses(search));
    sim_report_add_seed(json, "seed", search->worst.seed);
    raft_json_add_known(json, "steps", finding->story != NULL, finding->steps);
    add_text(json, "story", finding->path);
    add_text(json, "page", finding->page);
    add_text(json, "replay", finding->path[0] != '\0' ? finding->again : NULL);
    raft_json_add_count(json, "runs", counts->runs);
    raft_json_add_count(json, "held", is_unchecked ? 0 : search->verdicts[SIM_HELD]);
    raft_json_add_number(json, "virtual_seconds", (double)counts->time / 1e6);
    raft_json_add_number(json, "seconds", sim_report_clock() - search->begin);
    raft_json_add_number(json, "search_seconds", finding->found_after);
    raft_json_add_count(json, "requests", counts->requests);
    raft_json_add_count(json, "writes_kept", counts->kept);
    raft_json_add_count(json, "runs_caught_up", counts->caught_up);
    raft_json_add_count(json, "packets", counts->packets);
    raft_json_add_count(json, "elections", counts->elections);
    raft_json_add_count(json, "crashes", counts->crashes);
    raft_json_add_count(json, "power_cuts", counts->cuts);
    sim_report_add_hash(json, counts->hash);
    add_unfinished(raft_json_add_array(json, "cut_off"), search, &search->cut_off);
    add_unfinished(raft_json_add_array(json, "cut_short"), search, &search->cut_short);
    raft_json_add(json, "not_checked", sim_list_unchecked(search, true));
    const struct coverage coverage = sim_coverage(search);
    coverage_add(&coverage, json);
    print_object(json);
}

void sim_print_unstarted(const struct sim_search *search)
{
    if (search->call->json) {
        print_json(search, &no_finding);
    }
}

int sim_print_result(const struct sim_search *search, const struct sim_finding *finding)
{
    const struct sim_run *worst = &search->worst;
    if (search->call->json) {
        print_json(search, finding);
    } else if (sim_is_finding(worst->verdict)) {
        print_finding(search, finding);
    }
    if (worst->verdict != SIM_HELD && !sim_is_finding(worst->verdict)) {
        (void)sim_refuse(search, worst->verdict, worst->text);
        if (!search->failed_without_faults && worst->verdict != SIM_UNSEEN) {
            char command[2 * PATH_MAX];
            sim_write_command(search, worst->seed, command, sizeof command);
            say(search->call, "this was the run of --seed %" PRIu64, worst->seed);
            say(search->call, "Again: %s", command);
        }
    } else if (!search->call->json && !search->failed_without_faults) {
        sim_print_summary(search);
    }
    return search->is_interrupted ? EXIT_SIGNAL + SIGINT : verdicts[worst->verdict].code;
}

int sim_print_story_result(const struct sim_search *search, const char *name)
{
    const struct sim_run *run = &search->worst;
    if (search->call->json) {
        print_json(search, &no_finding);
    } else if (sim_is_finding(run->verdict)) {
        print_finding(search, &no_finding);
    } else if (run->verdict == SIM_HELD && run->unchecked[0] != '\0') {
        say(search->call, "inconclusive: no finding in %s before wipe", name);
    } else if (run->verdict == SIM_HELD) {
        say(search->call, "no finding in %s", name);
        say(search->call,
            "it held with %" PRIu64
            " seed%s, but other timing can hide a bug; search again: raftctl sim%s",
            search->counts.runs, search->counts.runs == 1 ? "" : "s", search->words);
    }
    if (run->verdict == SIM_FAILED && run->checker[0] == '\0') {
        return complain(search->call, EXIT_FALSE, "%s:%u: %s", name, run->line, run->text);
    }
    return run->verdict == SIM_HELD || sim_is_finding(run->verdict)
               ? verdicts[run->verdict].code
               : sim_refuse(search, run->verdict, run->text);
}
