/* SPDX-License-Identifier: MIT
 *
 * The end of a search: shrinks a finding, saves it as a story and a page, and prints the result. A
 * finding is a run that shows a bug; search->worst is the run that is reported.
 */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/assert.h"
#include "player/player.h"
#include "simulate/sim_open.h"
#include "simulate/sim_report.h"
#include "simulate/sim_search.h"
#include "spec/program.h"

enum { SHRINK_SECONDS = 60, HEAD_LINES = 2, FILES_MAX = 1000, ERROR_LINES = 30, PATH_BYTES = 100 };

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

struct finding {
    struct sim_search *search;
    double found_after;  /* seconds */
    double shrink_end;   /* sim_report_clock() */
    double play_seconds; /* of the shortest story that fails */
    bool is_late;        /* the time for shrinking is used up */
    char *story;         /* owned; NULL = there is none */
    uint32_t steps;
    char path[PATH_BYTES]; /* "" = it was not written */
    char page[PATH_MAX];
    char again[2 * PATH_MAX]; /* the command that plays the story again */
};

/* Prints at most `most` lines of the program or of a story, each with a margin. */
static void print_lines(FILE *out, const char *margin, const char *text, unsigned most)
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
    print_lines(stderr, "  ", text + bytes + (text[bytes] != '\0'), ERROR_LINES);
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
    print_lines(stdout, ": ", run->text, 1);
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

/* -- shrinking and saving ---------------------------------------------------------------------- */

static bool is_same_rule(const struct sim_run *one, const struct sim_run *other)
{
    return one->verdict == other->verdict && one->rule == other->rule &&
           strcmp(one->checker, other->checker) == 0;
}

/* Stops the run as Ctrl-C does, but with another value. */
static void note_alarm(int number)
{
    if (raft_guest_is_interrupted == 0) {
        raft_guest_is_interrupted = number;
    }
}

/* A run of a program that takes longer is cut short. */
static void play_within(struct sim_search *search, const char *story, double seconds,
                        struct sim_run *run)
{
    const struct sigaction action = {.sa_handler = note_alarm, .sa_flags = SA_RESTART};
    long us = 1 + (long)(seconds * 1e6);
    sigaction(SIGALRM, &action, NULL);
    setitimer(ITIMER_REAL, &(struct itimerval){.it_value = {us / 1000000, us % 1000000}}, NULL);
    sim_play(search, story, NULL, run);
    alarm(0);
    if (raft_guest_is_interrupted == SIGALRM) {
        raft_guest_is_interrupted = 0;
    }
}

/* Plays a candidate of the shrinker. If it breaks the same rule, its run becomes search->worst. */
static bool still_fails(void *context, const char *story)
{
    struct finding *finding = context;
    struct sim_search *search = finding->search;
    struct sim_run run;
    char text[80] = "";
    double begin = sim_report_clock();
    /* The result is played twice more: for the verdict, and for the page. */
    double left = finding->shrink_end - begin - 2 * finding->play_seconds;
    finding->is_late = left <= 0;
    if (finding->is_late || raft_guest_is_interrupted) {
        return false;
    }
    append(text, sizeof text, "shrunk to %u lines, at most %.0f s more", search->worst.line,
           finding->shrink_end - begin);
    sim_show_progress(search, text);
    play_within(search, story, left, &run);
    run.seed = search->worst.seed;
    bool is_same = is_same_rule(&run, &search->worst);
    if (is_same) {
        search->worst = run;
        finding->play_seconds = sim_report_clock() - begin;
    }
    return is_same;
}

/* Sets finding->story. Returns false if a replay of it does not fail in exactly the same way. */
static bool shrink(struct finding *finding, const char *story)
{
    struct sim_search *search = finding->search;
    const struct call *call = search->call;
    struct raft_hunt_shrink how = {
        .fails = still_fails, .context = finding, .played = search->worst.line};
    bool is_traced = options_given(&call->options, "trace") && !search->is_traced;
    struct sim_run again;
    finding->story = raft_hunt_shrink(&how, story);
    finding->steps = how.steps;
    sim_show_progress(search, "");
    if (finding->is_late || raft_guest_is_interrupted) {
        say(call, "the story may have needless steps: shrinking ended early");
    }
    FILE *trace = call->json ? stderr : stdout;
    search->is_examined = true;
    sim_play(search, finding->story, is_traced ? trace : NULL, &again);
    return raft_guest_is_interrupted ||
           (is_same_rule(&again, &search->worst) && again.counts.hash == search->worst.counts.hash);
}

/* Chooses unused file names: the user may keep an earlier finding as a test. */
static bool choose_names(struct finding *finding)
{
    const char *page = options_text(&finding->search->call->options, "report", NULL);
    struct stat about;
    for (unsigned i = 1; i <= FILES_MAX; i++) {
        char stem[PATH_BYTES - 10] = "";
        append(stem, sizeof stem, i > 1 ? "%s-%u" : "%s", finding->search->name, i);
        (void)snprintf(finding->path, sizeof finding->path, "%s.story", stem);
        (void)snprintf(finding->page, sizeof finding->page, page != NULL ? "%s" : "%s.html",
                       page != NULL ? page : stem);
        if (lstat(finding->path, &about) != 0 &&
            (page != NULL || lstat(finding->page, &about) != 0)) {
            return true;
        }
    }
    return false;
}

/* The page shows comments as titles, so each step after the head is repeated as a comment. */
static bool write_page(const struct finding *finding)
{
    const struct sim_search *search = finding->search;
    struct call quiet = *search->call;
    char message[1024];
    size_t room = 3 * strlen(finding->story) + 1;
    char *story = raft_calloc(room, 1);
    unsigned count = 0;
    for (const char *line = finding->story; *line != '\0'; line += strcspn(line, "\n") + 1) {
        int bytes = (int)strcspn(line, "\n") + 1;
        append(story, room, count++ < HEAD_LINES ? "%.*s" : "# %.*s%.*s", bytes, line, bytes, line);
    }
    struct raft_player *player =
        raft_player_open_guest(story, raft_guest_nodes(search->guest), message, sizeof message);
    quiet.quiet = true;
    bool is_written =
        player != NULL && !raft_guest_is_interrupted &&
        report_sim(&quiet, player, search->guest, finding->path, finding->page) == EXIT_DONE;
    if (is_written && raft_guest_is_interrupted) { /* The page may show only a part of the run. */
        (void)unlink(finding->page);
    }
    raft_player_close(&player);
    free(story);
    return is_written && !raft_guest_is_interrupted;
}

/* Writes the page before the story file, because a program may look into this folder as it runs. */
static void save(struct finding *finding)
{
    const struct sim_search *search = finding->search;
    bool has_names = choose_names(finding);
    bool is_too_slow = 2 * finding->play_seconds > SHRINK_SECONDS &&
                       !options_given(&search->call->options, "report");
    if (is_too_slow) {
        say(search->call,
            "no page is written, because the story takes %.0f s; --report FILE writes one",
            finding->play_seconds);
    }
    if (!has_names || is_too_slow || !write_page(finding)) {
        finding->page[0] = '\0';
    }
    append(finding->again, sizeof finding->again, "raftctl sim --story %s%s", finding->path,
           search->words);
    FILE *out = has_names ? fopen(finding->path, "wxe") : NULL;
    if (out != NULL) {
        print_lines(out, "# ", search->worst.text, 1);
        (void)fprintf(out, "# %.400s\n%s", finding->again, finding->story);
    }
    if (out == NULL || fclose(out) != 0) {
        (void)complain(search->call, EXIT_FALSE, "cannot write %s: %s", finding->path,
                       strerror(has_names ? errno : EEXIST));
        finding->path[0] = '\0';
    }
}

/* -- the result -------------------------------------------------------------------------------- */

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

static void print_finding(const struct finding *finding)
{
    const struct sim_search *search = finding->search;
    const struct raft_guest_report *report = find_report(search);
    const struct raft_json *messages = raft_json_get(find_proof(search), "messages");
    char head[64] = "";
    append(head, sizeof head, finding->found_after > 0 ? "%s after a search of %.1f s: " : "%s: ",
           verdicts[search->worst.verdict].word, finding->found_after);
    print_lines(stdout, head, search->worst.text, 1);
    if (search->worst.rule == 0 || has_lost_state(&search->worst)) {
        print_lines(stdout, "  crash:   ", find_crashes(search), UINT32_MAX);
    }
    print_lines(stdout, "  lost:    ", find_losses(search), UINT32_MAX);
    print_lines(stdout, "  rule:    ", raft_json_string(report->verdict, "rule", ""), 1);
    print_lines(stdout, "  causes:  ", search->details.causes, ERROR_LINES);
    for (size_t i = 0; i < raft_json_count(messages); i++) {
        print_lines(stdout, "  message: ", raft_json_string_at(messages, i), 1);
    }
    print_lines(stdout, "  node:    ", search->details.nodes, ERROR_LINES);
    print_lines(stdout, "  stack:   ", search->details.stacks, ERROR_LINES);
    print_lines(stdout, "  stderr:  ", report->errors, ERROR_LINES);
    if (finding->story == NULL) {
        return;
    }
    if (search->guest != NULL) {
        print_hints(search, finding->story);
    }
    printf("%u step%s show%s it%s%s\n", finding->steps, finding->steps == 1 ? "" : "s",
           finding->steps == 1 ? "s" : "", finding->path[0] != '\0' ? ": " : "", finding->path);
    print_lines(stdout, "    ", finding->story, UINT32_MAX);
    print_lines(stdout, "Watch: ", finding->page, 1);
    print_lines(stdout, "Again: ", finding->path[0] != '\0' ? finding->again : "", 1);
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

static void print_json(const struct finding *finding)
{
    const struct sim_search *search = finding->search;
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

void sim_print_unstarted(struct sim_search *search, enum sim_verdict verdict, const char *text)
{
    search->begin = sim_report_clock();
    search->worst.verdict = verdict;
    append(search->worst.text, sizeof search->worst.text, "%s", text);
    if (search->call->json) {
        print_json(&(struct finding){.search = search});
    }
}

/* story: NULL = that of the seed. A finding that does not repeat becomes SIM_REFUSED. */
static void shrink_and_save(struct finding *finding, const char *story)
{
    struct sim_search *search = finding->search;
    struct sim_run *worst = &search->worst;
    double begin = sim_report_clock();
    double seconds = search->shrink_seconds > 0 ? search->shrink_seconds : SHRINK_SECONDS;
    finding->shrink_end = begin + seconds;
    say(search->call,
        search->failed_without_faults ? "the run without faults fails"
                                      : "seed %" PRIu64
                                        " fails; shrinking its story for at most %g s",
        worst->seed, seconds);
    char *seed_story = story == NULL ? sim_write_seed(search, worst->seed) : NULL;
    finding->play_seconds = worst->seconds;
    /* With --time the story grows while it is played, so an interrupt can cut it. */
    bool may_be_cut = search->time != 0 && raft_guest_is_interrupted;
    if (seed_story != NULL && !may_be_cut) {
        story = seed_story;
    }
    bool has_story = story != NULL && story[0] != '\0';
    if (has_story && shrink(finding, story)) {
        save(finding);
    } else if (has_story) {
        const struct sim_run seen = *worst;
        *worst = (struct sim_run){.seed = seen.seed, .verdict = SIM_REFUSED};
        append(worst->text, sizeof worst->text, SIM_UNREPEATABLE "\nseen once: %s", seen.text);
        free(finding->story);
        finding->story = NULL;
    }
    free(seed_story);
}

int sim_conclude(struct sim_search *search, const char *story)
{
    struct finding finding = {.search = search, .found_after = sim_report_clock() - search->begin};
    struct sim_run *worst = &search->worst;
    bool would_crash_raftctl = search->guest == NULL && worst->verdict == SIM_CRASHED;
    const struct sigaction action = {.sa_handler = sim_note_interrupt, .sa_flags = SA_RESTART};
    (void)sigaction(SIGINT, &action, NULL);
    (void)fflush(stdout); /* The seeds that have failed come first. */
    if (sim_is_finding(worst->verdict) && !search->is_interrupted && !would_crash_raftctl) {
        shrink_and_save(&finding, story);
    } else if (worst->verdict == SIM_CUT && !search->lacks_first_seed &&
               search->verdicts[SIM_HELD] >= search->verdicts[SIM_CUT]) {
        /* At least half of the runs have held. The summary mentions the others. */
        *worst = (struct sim_run){.seed = worst->seed, .verdict = SIM_HELD};
    }
    search->is_interrupted = raft_guest_is_interrupted;
    if (search->guest != NULL && worst->verdict == SIM_HELD && search->counts.elections == 0 &&
        !search->is_interrupted) {
        worst->verdict = SIM_UNSEEN;
        append(worst->text, sizeof worst->text,
               "no election was seen in the messages, so only the answers were checked and no rule "
               "of Raft; see MESSAGES in man raftctl-own-nodes");
    }
    if (search->call->json) {
        print_json(&finding);
    } else if (sim_is_finding(worst->verdict)) {
        print_finding(&finding);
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
    free(finding.story);
    return search->is_interrupted ? EXIT_SIGNAL + SIGINT : verdicts[worst->verdict].code;
}

int sim_conclude_story(struct sim_search *search, const char *name)
{
    const struct finding finding = {.search = search};
    const struct sim_run *run = &search->worst;
    if (search->call->json) {
        print_json(&finding);
    } else if (sim_is_finding(run->verdict)) {
        print_finding(&finding);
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
