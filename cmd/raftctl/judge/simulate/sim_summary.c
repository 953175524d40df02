/* SPDX-License-Identifier: MIT
 *
 * The last lines of a search: what it has tried, and what it has not checked.
 */
#include <inttypes.h>
#include <string.h>

#include "simulate/sim_report.h"
#include "simulate/sim_search.h"

struct unchecked_list {
    struct raft_json *texts;
    bool has_reasons;
};

static void add_item(const struct unchecked_list *list, const char *what, const char *why)
{
    char text[1024] = "";
    append(text, sizeof text, list->has_reasons && why != nullptr ? "%s (%s)" : "%s", what, why);
    raft_json_add_string(list->texts, nullptr, text);
}

/* Appends the seeds that could not make a check, unless no seed could. */
static void name_seeds(const struct sim_search *search, const struct raft_search_unread *unread,
                       char *text, size_t bytes)
{
    if (unread->runs == search->tally.counts.runs) {
        return;
    }

    for (uint64_t i = 0; i < unread->runs && i < RAFT_SEARCH_SEEDS_NAMED; i++) {
        append(text, bytes, "%s %" PRIu64, i == 0 ? "; seeds:" : ",", unread->seeds[i]);
    }
    if (unread->runs > RAFT_SEARCH_SEEDS_NAMED) {
        append(text, bytes, " and %" PRIu64 " more", unread->runs - RAFT_SEARCH_SEEDS_NAMED);
    }
}

/* The names of the checks mean little without their reasons, so the short list only counts them. */
static void count_rules(const struct unchecked_list *list, const struct sim_search *search)
{
    uint32_t never = 0;
    uint32_t sometimes = 0;
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        uint64_t runs = search->tally.unread[check].runs;
        if (runs > 0 && runs < search->tally.counts.runs) {
            sometimes++;
        } else if (search->tally.unchecked[check][0] != '\0') {
            never++;
        }
    }

    char text[64];
    if (never > 0) {
        raft_text_format(text, sizeof text, "%u rule%s of Raft", never, raft_plural(never));
        add_item(list, text, nullptr);
    }
    if (sometimes > 0) {
        raft_text_format(text, sizeof text, "%u rule%s of Raft in some runs", sometimes,
                         raft_plural(sometimes));
        add_item(list, text, nullptr);
    }
}

/* Adjacent checks with one reason share a text. */
static void add_rules(const struct unchecked_list *list, const struct sim_search *search)
{
    char text[200] = "";
    if (!list->has_reasons) {
        count_rules(list, search);
        return;
    }

    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        const char *why = search->tally.unchecked[check];
        if (why[0] == '\0') {
            continue;
        }

        raft_text_join(text, sizeof text, ", ", "%s", raft_live_name(check));
        if (check + 1 == RAFT_LIVE_COUNT || strcmp(why, search->tally.unchecked[check + 1]) != 0) {
            char reason[2 * RAFT_LIVE_WHY_BYTES] = "";
            append(reason, sizeof reason, "%s", why);
            name_seeds(search, &search->tally.unread[check], reason, sizeof reason);
            add_item(list, text, reason);
            text[0] = '\0';
        }
    }
}

static bool lacks_requests(const struct sim_search *search)
{
    return search->subject.server != nullptr && sim_abilities(search)->no_requests[0] != '\0';
}

static void add_reads(const struct unchecked_list *list, const struct sim_search *search)
{
    const struct raft_search_counts *counts = &search->tally.counts;
    if (sim_lacks_reads(search)) {
        add_item(list, "linearizability and lost writes", "the recipe has no get step");
        return;
    }

    if (search->subject.server != nullptr && sim_abilities(search)->has_stale_reads) {
        add_item(list, "stale reads", "the recipe does not have reads: linearizable");
    }

    if (counts->unread > 0) {
        char text[100];
        (void)snprintf(text, sizeof text, "%" PRIu64 " of the acknowledged writes", counts->unread);
        add_item(list, text, "no read of their keys was answered at the end");
    } else if (counts->kept == 0) {
        add_item(list, "lost writes", "no write of a new key was acknowledged");
    }
}

static void add_ends(const struct unchecked_list *list, const struct sim_search *search)
{
    const struct raft_search_counts *counts = &search->tally.counts;
    char text[100];
    if (search->tally.verdicts[RAFT_SEARCH_CUT] > 0) {
        (void)snprintf(text, sizeof text, "the ends of %" PRIu64 " runs that needed too much work",
                       search->tally.verdicts[RAFT_SEARCH_CUT]);
        add_item(list, text, nullptr);
    }

    if (search->tally.worst.unchecked[0] !=
        '\0') { /* In a program's story only a wipe ends checks. */
        add_item(list, "safety after wipe", nullptr);
    }

    if (lacks_requests(search)) {
        add_item(list, "linearizability, lost writes and catching up",
                 sim_abilities(search)->no_requests);
        return;
    }

    add_reads(list, search);
    if (counts->caught_up == 0) {
        add_item(list, "catching up", "no verify all step observed the progress of the nodes");
    }
}

static void add_skipped(const struct unchecked_list *list, const struct sim_search *search)
{
    char why[2 * RAFT_SEARCH_SKIPPED_BYTES] = "";
    const char *end;
    for (const char *line = search->tally.skipped; (end = strchr(line, '\n')) != nullptr;
         line = end + 1) {
        raft_text_join(why, sizeof why, "; ", "%.*s", (int)(end - line), line);
    }

    if (why[0] != '\0') {
        add_item(list, "some steps of the lab's tester", why);
    }
}

/* Names four or five nodes, if the search should draw them and no run had them. */
static void add_size(const struct unchecked_list *list, const struct sim_search *search,
                     uint32_t nodes, const char *failure)
{
    const char *name = nodes == 4 ? "four nodes" : "five nodes";
    bool is_drawn = nodes == 4 ? search->plan.draws_four : search->plan.draws_five;
    if (failure[0] != '\0') {
        add_item(list, name, failure);
    } else if (is_drawn && (search->tally.counts.sizes >> nodes & 1) == 0 && search->is_search) {
        add_item(list, name, "no seed selected this size");
    }
}

static void add_cas(const struct unchecked_list *list, const struct sim_search *search)
{
    bool is_left_out = search->is_search && !search->plan.has_cas;
    if (lacks_requests(search)) {
        return;
    }

    if (search->subject.server != nullptr && sim_abilities(search)->no_cas[0] != '\0') {
        add_item(list, "cas", sim_abilities(search)->no_cas);
    } else if (is_left_out && search->survey.cas_crash[0] != '\0') {
        add_item(list, list->has_reasons ? "cas" : "cas (a node crashes at it)",
                 search->survey.cas_crash);
    } else if (is_left_out && search->subject.server == nullptr) {
        add_item(list, list->has_reasons ? "cas" : "cas (the program lacks it)",
                 "the program does not answer it with cas_ok or error 22");
    } else if (!search->tally.has_cas) {
        add_item(list, "cas", "none got a result");
    }
}

/* Returns whether it is unknown if the nodes have taken, or installed, a snapshot. */
static bool is_unknown(const struct sim_search *search, enum raft_situation situation)
{
    if (sim_sees_snapshots(search) || search->tally.counts.situations[situation] > 0) {
        return false;
    }
    return situation == RAFT_SITUATION_SNAPSHOT_INSTALLED || !sim_abilities(search)->has_snapshot;
}

static void add_snapshots(const struct unchecked_list *list, const struct sim_search *search)
{
    if (is_unknown(search, RAFT_SITUATION_SNAPSHOT_INSTALLED)) {
        add_item(list,
                 is_unknown(search, RAFT_SITUATION_SNAPSHOT_TAKEN)
                     ? "whether a snapshot was taken or installed"
                     : "whether a snapshot was installed",
                 "raftctl cannot see snapshots in this server's traffic");
    }
}

static void add_disk_errors(const struct unchecked_list *list, const struct sim_search *search)
{
    if (!search->plan.has_files || search->tally.counts.disk_errors > 0) {
        return;
    }
    add_item(list, "disk errors",
             search->plan.fails_disks ? "no write or sync has failed"
                                      : "--faults all,io tries them");
}

struct raft_json *sim_list_unchecked(const struct sim_search *search, bool has_reasons)
{
    const struct unchecked_list list = {raft_json_array(), has_reasons};
    uint64_t impossible = search->named_faults & ~raft_hunt_possible_faults(&search->plan);
    uint64_t left_out = sim_omitted_faults(search) | impossible;
    char text[400] = "the faults ";
    if (search->tally.counts.runs == 0) {
        add_item(&list, "all rules and answers (no run of the search has ended)", nullptr);
        return list.texts;
    }

    /* The power cuts of the faults power, torn and io are crashes too. */
    if (search->tally.counts.cuts > 0) {
        left_out &= ~(UINT64_C(1) << RAFT_SIM_FAULT_CRASH);
    }

    if (left_out != 0) {
        raft_sim_faults_text(left_out, text + strlen(text), sizeof text - strlen(text));
        add_item(&list, text, nullptr);
    }
    if (search->plan.without[0] != '\0') {
        (void)snprintf(text, sizeof text, "the checkers %s", search->plan.without);
        add_item(&list, text, nullptr);
    }

    add_size(&list, search, 5, search->survey.without_five);
    add_size(&list, search, 4, search->survey.without_four);
    add_rules(&list, search);
    add_ends(&list, search);
    add_skipped(&list, search);

    if (search->tally.unchecked_files[0] != '\0') {
        (void)snprintf(text, sizeof text, "the syncs of %s", search->tally.unchecked_files);
        add_item(&list, text, nullptr);
    }

    if (search->subject.guest != nullptr && search->survey.lacks_absent &&
        !lacks_requests(search) && !sim_lacks_reads(search)) {
        add_item(&list, "reads of a missing key",
                 search->subject.server != nullptr ? "no response matched the recipe's missing rule"
                                                   : "none was answered with error 20");
    }

    if (options_given(&search->call->options, "lab")) {
        add_item(&list, "the limits of the lab's tests",
                 "time, number and size of calls, size of the log");
        add_item(&list, "Kill(), the term from Start()", nullptr);
    }
    if (search->plan.draws_service && search->tally.counts.slow == 0) {
        add_item(&list, "a slow service", "no run had service=slow");
    }

    if (search->plan.has_files && !search->plan.tears_writes) {
        add_item(&list, "torn writes", "--faults all,torn tries them");
    }

    add_disk_errors(&list, search);

    if (search->is_search) {
        add_snapshots(&list, search);
        add_item(&list, "membership changes", "a search does not try them");
    }

    if (search->subject.guest != nullptr) {
        add_cas(&list, search);
        add_item(&list,
                 has_reasons ? "races between threads that make no system call" : "data races",
                 nullptr);
    }
    if (search->subject.guest != nullptr && search->tally.counts.cuts == 0 &&
        search->tally.unchecked_files[0] == '\0' && !options_given(&search->call->options, "lab")) {
        add_item(&list, has_reasons ? "a missing fsync" : "fsync", "no power was cut");
    }

    return list.texts;
}

static const char *explain_no_snapshot(const struct sim_search *search)
{
    if (search->subject.guest == nullptr) {
        return "search longer";
    }
    if (search->subject.server != nullptr && sim_abilities(search)->has_snapshot) {
        return "the recipe's snapshot step never succeeded, or no story had it";
    }
    if (search->subject.server != nullptr) {
        return "none was seen; add a snapshot step to the recipe";
    }
    if (options_given(&search->call->options, "lab")) {
        return "Snapshot() never stored a snapshot; use --snapshot-every 3 to call it more often";
    }
    return "none was seen; if the program takes snapshots, make it use snapshot_every from init";
}

static const char *explain_no_install(const struct sim_search *search)
{
    if (search->tally.counts.situations[RAFT_SITUATION_SNAPSHOT_TAKEN] == 0) {
        return explain_no_snapshot(search);
    }
    if (search->subject.guest == nullptr) {
        return "a follower must fall behind a snapshot: search longer, with all faults";
    }
    if (search->subject.server != nullptr) {
        return "none was seen: search longer, with a server that discards most of its log at a "
               "snapshot";
    }
    return "none was seen: search longer with all faults, or pass your program's names for "
           "last_included_index and success to --fields";
}

struct coverage sim_coverage(const struct sim_search *search)
{
    const struct raft_search_counts *counts = &search->tally.counts;
    struct coverage coverage = {.counts = {0}};
    const char **advice = coverage.advice;
    memcpy(coverage.counts, counts->situations, sizeof coverage.counts);

    if (!is_unknown(search, RAFT_SITUATION_SNAPSHOT_TAKEN)) {
        advice[RAFT_SITUATION_SNAPSHOT_TAKEN] = explain_no_snapshot(search);
    }
    if (!is_unknown(search, RAFT_SITUATION_SNAPSHOT_INSTALLED)) {
        advice[RAFT_SITUATION_SNAPSHOT_INSTALLED] = explain_no_install(search);
    }
    if (search->subject.guest == nullptr) {
        return coverage; /* The checkers see the disks of our own nodes directly. */
    }

    /* The votes of a socket server are not probed. */
    if (search->subject.server == nullptr) {
        advice[RAFT_SITUATION_VOTE_PROBED] = coverage_explain_votes(
            search->plan.nodes, (search->plan.faults >> RAFT_SIM_FAULT_CRASH & 1) != 0);
    }
    if (!options_given(&search->call->options, "lab")) {
        advice[RAFT_SITUATION_DATA_LOST] = search->plan.cuts_power || counts->cuts > 0
                                               ? COVERAGE_NO_LOSS
                                               : "add --faults all,power";
    }

    return coverage;
}

static void print_checked(const struct sim_search *search)
{
    const struct raft_search_counts *counts = &search->tally.counts;
    bool is_verbose = search->call->verbose;
    struct raft_json *unchecked = sim_list_unchecked(search, is_verbose);
    size_t count = raft_json_count(unchecked);

    if (counts->kept > 0) {
        printf("Acknowledged writes found at the end: %" PRIu64 ".%s", counts->kept,
               counts->caught_up > 0 ? " " : "\n");
    }
    if (counts->caught_up > 0) {
        printf("Runs in which all nodes were seen to catch up: %" PRIu64 ".\n", counts->caught_up);
    }

    if (counts->runs > 0) {
        const struct coverage coverage = sim_coverage(search);
        coverage_print(&coverage, "Tried", "Not tried");
        sim_print_situations(search);
    }

    for (size_t i = 0; i < count; i++) {
        (void)fputs(i == 0 || is_verbose ? "Not checked: " : "; ", stdout);
        raft_text_print(stdout, raft_json_string_at(unchecked, i));
        const char *ending = "";
        if (is_verbose) {
            ending = ".\n";
        } else if (i + 1 == count) {
            ending = ". -v says more.\n";
        }
        (void)fputs(ending, stdout);
    }

    raft_json_free(&unchecked);
}

/* Prints " 3", " 3 or 5" or " 3, 4 or 5". */
static void print_sizes(const struct sim_search *search)
{
    uint64_t left = search->tally.counts.sizes;
    if (left == 0) {
        left = UINT64_C(1) << search->plan.nodes;
    }

    for (const char *before = " "; left != 0;) {
        printf("%s%d", before, __builtin_ctzll(left));
        left &= left - 1;
        before = __builtin_popcountll(left) > 1 ? ", " : " or ";
    }
}

static void print_unfinished(const struct sim_search *search, const char *title,
                             const struct raft_search_unfinished *seeds)
{
    char command[2 * PATH_MAX];
    if (seeds->count == 0) {
        return;
    }

    printf("%s, without a verdict:", title);
    for (uint32_t i = 0; i < seeds->count; i++) {
        printf("%s seed %" PRIu64, i == 0 ? "" : ",", seeds->list[i]);
    }

    sim_write_command(search, seeds->list[0], command, sizeof command);
    (void)fputs(". To play one: ", stdout);
    raft_text_print(stdout, command);
    (void)putchar('\n');
}

/* Prints ", 1 crash" or ", 2 crashes". */
static void print_count(uint64_t count, const char *one, const char *several)
{
    printf(", %" PRIu64 " %s", count, count == 1 ? one : several);
}

/* Prints the rest of the first line: " with 3 nodes: 4.5 virtual seconds in 0.2 s, ..". */
static void print_totals(const struct sim_search *search)
{
    const struct raft_search_counts *counts = &search->tally.counts;
    printf(" with");
    print_sizes(search);
    printf(" node%s: ", raft_plural(search->plan.nodes));

    double minutes = (double)counts->time / 60e6;
    if (minutes < 2) {
        printf("%.1f virtual seconds", minutes * 60);
    } else {
        printf("%.1f virtual minutes", minutes);
    }
    printf(" in %.1f s", raft_search_clock() - search->tally.begin);

    print_count(counts->requests, "request", "requests");
    print_count(counts->elections, "election", "elections");
    print_count(counts->crashes, "crash", "crashes");
    if (counts->cuts > 0) {
        printf(", %" PRIu64 " with a power cut", counts->cuts);
    }
    if (counts->disk_errors > 0) {
        print_count(counts->disk_errors, "disk error", "disk errors");
    }

    char doubts[200] = "";
    sim_name_doubts(search, doubts, sizeof doubts);
    (void)fputs(doubts, stdout);

    if (lacks_requests(search)) {
        printf("; the log was not tested");
    } else if (sim_lacks_reads(search)) {
        printf("; lost writes were not checked");
    }
    printf(".\n");
}

/* Says why the pass of a program proves less than it seems to. */
static void print_caveats(const struct sim_search *search)
{
    if (!search->survey.has_file) {
        puts("  but the nodes stored nothing in their data directories: a restart would lose all "
             "data");
    }

    if (search->tally.counts.runs < SIM_FEW_RUNS) {
        puts("  but little was tried: many bugs need hundreds of runs");
    }
}

void sim_print_subject(const struct sim_search *search)
{
    char subject[160];
    sim_write_subject(search, subject, sizeof subject);

    printf("Tested: ");
    raft_text_print(stdout, subject[0] != '\0' ? subject : "raftctl's own Raft");
    printf("\n");
}

void sim_print_summary(const struct sim_search *search)
{
    uint64_t runs = search->tally.counts.runs;
    uint64_t failed =
        runs - search->tally.verdicts[RAFT_SEARCH_HELD] - search->tally.verdicts[RAFT_SEARCH_CUT];
    if (failed > 0) {
        if (search->tally.groups_count > 0) {
            printf("%u distinct finding%s. ", search->tally.groups_count,
                   raft_plural(search->tally.groups_count));
        }
        printf("%" PRIu64 " of %" PRIu64 " runs failed", failed, runs);
        print_totals(search);
        sim_print_subject(search);
        return;
    }

    if (search->is_interrupted) {
        printf("Interrupted. ");
    }
    printf("No finding in %" PRIu64 " run%s", runs, raft_plural(runs));
    print_totals(search);
    if (search->subject.guest != nullptr) {
        print_caveats(search);
    }

    print_checked(search);
    print_unfinished(search, "Cut short for too much work", &search->tally.cut_short);
    print_unfinished(search, "Cut off by --for", &search->tally.cut_off);
    sim_print_subject(search);

    if (options_given(&search->call->options, "report")) {
        printf("No HTML report was written, because the search found no bug.\n");
    }
    sim_print_advice(search);
}
