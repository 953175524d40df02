/* SPDX-License-Identifier: MIT */
/* Prints what `chaos` has tried, found and not checked, as text or JSON. */
#include "chaos/report.h"

#include <inttypes.h>

#include "base/duration.h"
#include "base/text.h"
#include "chaos/events.h"
#include "chaos/final/snapshots.h"
#include "chaos/final/steps.h"
#include "chaos/judge.h"
#include "chaos/planned/rows.h"
#include "chaos/random/disks.h"
#include "chaos/setup.h"
#include "chaos/summary.h"
#include "inject/fault_make.h"
#include "shm/notes.h"
#include "state/status_json.h"

/* Writes the command that draws the same faults. */
static void write_repeat_command(const struct chaos *chaos, char *text, size_t bytes)
{
    const struct options *options = &chaos->call->options;
    const char *cluster = options_text(options, "cluster", nullptr);
    (void)snprintf(text, bytes, "raftctl ");
    if (cluster != nullptr) {
        append(text, bytes, "-c %s ", cluster);
    }

    if (chaos->plays_only_situations) {
        append(text, bytes, "chaos --situations");
    } else if (chaos->has_rows && !options_given(options, "for")) {
        append(text, bytes, "chaos --seed %" PRIu64, chaos->seed); /* --for may leave rows out. */
    } else {
        append(text, bytes, "chaos --seed %" PRIu64 " --for %s", chaos->seed,
               options_text(options, "for", "60"));
    }

    static const char *const repeated[] = {"faults", "clients", "timeout"};
    for (size_t i = 0; i < sizeof repeated / sizeof repeated[0]; i++) {
        if (options_given(options, repeated[i])) {
            append(text, bytes, " --%s %s", repeated[i], options_text(options, repeated[i], ""));
        }
    }
}

/* Adds key and text to json. Without --json it also prints "TITLE KEY: TEXT". */
static void report_fact(const struct chaos *chaos, struct raft_json *json, const char *title,
                        const char *key, const char *text)
{
    raft_json_add_string(json, key, text);
    if (!chaos->call->json) {
        printf("%s %s: ", title, key);
        raft_text_print(stdout, text);
        printf("\n");
    }
}

/* Works as report_fact(), but prints only with -v. */
static void report_detail(const struct chaos *chaos, struct raft_json *json, const char *title,
                          const char *key, const char *text)
{
    if (chaos->call->verbose) {
        report_fact(chaos, json, title, key, text);
    } else {
        raft_json_add_string(json, key, text);
    }
}

/* Adds `count` counts to json. Without --json it also prints "TITLE: 3 get, 2 put". A count whose
 * key is nullptr is left out. */
static void report_counts(const struct chaos *chaos, struct raft_json *json, const char *title,
                          const char *const *keys, const uint64_t *counts, size_t count)
{
    char line[160] = "";
    for (size_t i = 0; i < count; i++) {
        if (keys[i] != nullptr) {
            raft_json_add_count(json, keys[i], counts[i]);
            append(line, sizeof line, "%s %" PRIu64 " %s", i > 0 ? "," : "", counts[i], keys[i]);
        }
    }

    if (!chaos->call->json) {
        printf("%s:%s\n", title, line);
    }
}

/* Counts the faults of these kinds. */
static void report_faults(const struct chaos *chaos, struct raft_json *json, const char *title,
                          uint64_t kinds)
{
    const char *names[RAFT_FAULT_KINDS + 1] = {[RAFT_FAULT_KINDS] =
                                                   chaos->stops > 0 ? "stop" : nullptr};
    uint64_t counts[RAFT_FAULT_KINDS + 1] = {[RAFT_FAULT_KINDS] = chaos->stops};
    for (int i = 0; kinds != 0; i++, kinds &= kinds - 1) {
        enum raft_fault_kind kind = (enum raft_fault_kind)__builtin_ctzll(kinds);
        names[i] = raft_fault_row(kind)->names[0];
        counts[i] = chaos->made[kind];
    }
    report_counts(chaos, json, title, names, counts, RAFT_FAULT_KINDS + 1);
}

/* Names the oldest key that had a value and could not be read again. */
static void report_unreadable_key(const struct chaos *chaos, struct raft_json *json)
{
    const struct chaos_key *keys = chaos->clients->answers.keys;
    const struct chaos_key *oldest = nullptr;
    char text[CLIENT_SAID_BYTES + 120];
    for (const struct chaos_key *key = keys; key < keys + CHAOS_KEYS; key++) {
        if (key->reread_after != 0 && key->read_error[0] != 0 &&
            (oldest == nullptr || key->number < oldest->number)) {
            oldest = key;
        }
    }

    if (oldest != nullptr) {
        (void)snprintf(text, sizeof text,
                       "%" PRIu64 " had the confirmed value %" PRIu64 "; now: %s", oldest->number,
                       oldest->value, oldest->read_error);
        report_fact(chaos, raft_json_add_object(json, "unreadable"), "unreadable", "key", text);
    }
}

/* Says under which leaders the keys were read at the end. */
static void report_final_leaders(const struct chaos *chaos, struct raft_json *json)
{
    char text[600];
    undo_write_nodes(&chaos->before, chaos->readers, text, sizeof text);
    if (text[0] != 0) {
        report_detail(chaos, json,
                      chaos->app == APP_KV ? "keys read again at the end, under the"
                                           : "data read again at the end, under the",
                      "leaders", text);
    }

    undo_write_nodes(&chaos->before, ~chaos->readers, text, sizeof text);
    if (text[0] != 0 && !chaos_is_native(chaos)) {
        append(text, sizeof text, " (not seen to lead while all keys were read at the end)");
        report_detail(chaos, raft_json_get(json, "not_checked"), "not checked:", "stores", text);
    }
}

/* Reports the keys that were written only once, and the nodes that were not seen to catch up. */
static void report_last_tests(const struct chaos *chaos, int code, struct raft_json *json)
{
    static const char *const states[4] = {"kept", "lost", "unread"};
    const uint64_t counts[4] = {chaos->acked.kept, chaos->acked.lost, chaos->acked.unread};
    struct raft_json *not_checked = raft_json_get(json, "not_checked");
    char text[600] = "";

    if (counts[0] + counts[1] + counts[2] > 0) {
        report_counts(chaos, raft_json_add_object(json, "writes"),
                      "further acknowledged writes, read at the end", states, counts, 4);
    } else if (chaos->app != APP_BANK) {
        report_detail(chaos, not_checked, "not checked:", "writes", "none was read at the end");
    }

    if (chaos->acked.unread > 0) {
        append(text, sizeof text, "%" PRIu64 " could not be read", chaos->acked.unread);
        if (chaos->acked.doubted > 0) {
            append(text, sizeof text,
                   " on at least one node; the other nodes lack %" PRIu64 " of them",
                   chaos->acked.doubted);
        } else if (chaos->lacks_missing) {
            append(text, sizeof text,
                   "; they may be lost: add a \"missing\" rule to the get step to find out");
        }
        report_fact(chaos, not_checked, "not checked:", "writes", text);
    }

    if (chaos->doubted.node != 0) {
        (void)snprintf(text, sizeof text, "n%u answered a get with '%s', which no client wrote",
                       chaos->doubted.node, chaos->doubted.result);
        report_fact(chaos, not_checked, "not checked:", "values", text);
    }

    if (chaos->checks.are_replicas_equal) {
        report_fact(chaos, json, "compared the", "replicas", chaos->checks.replicas);
    }

    raft_json_add_id(json, "behind", 'n', chaos->behind);
    undo_write_nodes(&chaos->before, chaos->unproven, text, sizeof text);
    if (code == EXIT_DONE && text[0] != 0) {
        append(text, sizeof text, " (unknown whether they caught up with the leader or stalled)");
        report_detail(chaos, not_checked, "not checked:", "catch_up", text);
    }
}

static void report_listed_writes(const struct chaos *chaos, struct raft_json *json)
{
    static const char *const keys[] = {"checked", "kept", "lost", "unread", "duplicated"};
    const struct read_back_counts *acked = &chaos->acked;
    uint64_t checked = acked->kept + acked->lost;
    uint64_t unread = chaos->writers.count - checked; /* The run may have ended before the list. */

    const uint64_t counts[] = {checked, acked->kept, acked->lost, unread, chaos->list.duplicated};
    report_counts(chaos, raft_json_add_object(json, "writes"),
                  "acknowledged writes, looked up in the list", keys, counts,
                  sizeof counts / sizeof counts[0]);

    struct raft_json *not_checked = raft_json_get(json, "not_checked");
    if (unread > 0) {
        report_fact(chaos, not_checked, "not checked:", "writes",
                    chaos->list.doubt[0] != 0 ? chaos->list.doubt
                                              : "the run ended before a list was read");
    } else if (checked == 0) {
        report_fact(chaos, not_checked, "not checked:", "writes", "none was acknowledged");
    }

    report_detail(chaos, not_checked, "not checked:", "answers",
                  "the recipe has no get, and the order of the list is not judged");
}

/* Shows the outcome of the last put and get at each node of a cluster that does not work. */
static void report_last_requests(const struct chaos *chaos, struct raft_json *last)
{
    static const char *const verbs[] = {"put", "get"};
    const struct chaos_clients *clients = chaos->clients;
    for (uint32_t i = 0; i < clients->nodes.count; i++) {
        char node[16];
        char title[32];
        (void)snprintf(node, sizeof node, "n%u", clients->nodes.ids[i]);
        (void)snprintf(title, sizeof title, "%s, last", node);

        struct raft_json *outcomes = raft_json_add_object(last, node);
        for (int j = 0; j < 2; j++) {
            const char *text = clients->last_outcome[i][j];
            if (text[0] == 0) {
                text = "no request has completed at this node since the faults ended";
            }
            report_fact(chaos, outcomes, title, verbs[j], text);
        }
    }
}

static void report_unchecked_cas(const struct chaos *chaos, struct raft_json *not_checked)
{
    if (chaos->clients->answers.lacks_cas) {
        report_detail(chaos, not_checked, "not checked:", "cas", "the recipe has none");
        return;
    }

    const char *said = chaos->clients->unclear[RAFT_HISTORY_CAS];
    char text[CLIENT_SAID_BYTES + 32] = "no cas has succeeded";
    if (said[0] != 0) {
        append(text, sizeof text, "; %s", said);
    }
    report_detail(chaos, not_checked, "not checked:", "cas", text);
}

static void report_unchecked_answers(const struct chaos *chaos, struct raft_json *not_checked)
{
    const char *undecided = chaos->clients->answers.undecided;
    char why[128] = "";
    if (chaos->has_surplus) {
        append(why, sizeof why, "the balance has grown by more than the credits of this run");
    } else if (chaos_has_few_answers(chaos)) {
        append(why, sizeof why,
               "fewer than %d requests were answered, too few for a verdict; try a longer --for",
               CHAOS_ANSWERS_ENOUGH);
    } else if (undecided != nullptr) {
        append(why, sizeof why, "a key had %s", undecided);
    }

    if (why[0] != 0) {
        report_fact(chaos, not_checked, "not checked:", "answers", why);
    }
}

/* Reports what the clients have got, and which of their checks could not be made. */
static void report_answers(const struct chaos *chaos, int code, struct raft_json *json)
{
    static const char *const verbs[] = {
        [RAFT_HISTORY_GET] = "get", [RAFT_HISTORY_PUT] = "put", [RAFT_HISTORY_CAS] = "cas"};
    struct chaos_clients *clients = chaos->clients;
    struct raft_json *not_checked = raft_json_get(json, "not_checked");
    pthread_mutex_lock(&clients->lock);

    /* If only one node is behind, the requests have worked. */
    struct raft_json *last = raft_json_add_object(json, "last_requests");
    if (chaos->verdict.checks[CHAOS_CHECK_RECOVERY] == RAFT_LEDGER_FAILED && chaos->behind == 0) {
        report_last_requests(chaos, last);
        report_unreadable_key(chaos, json);
    }

    report_counts(chaos, raft_json_add_object(json, "answered"), "requests answered", verbs,
                  chaos->answered, 4);
    report_last_tests(chaos, code, json);
    if (code == EXIT_DONE && !clients->answers.has_stale_reads) {
        report_final_leaders(chaos, json);
    }

    if (chaos->answered[RAFT_HISTORY_CAS] == 0 && chaos->app == APP_KV) {
        report_unchecked_cas(chaos, not_checked);
    }
    if (clients->answers.has_stale_reads) {
        report_detail(
            chaos, not_checked, "not checked:", "reads",
            "the recipe does not set reads: linearizable, so stale values are not detected");
    }
    report_unchecked_answers(chaos, not_checked);

    pthread_mutex_unlock(&clients->lock);
}

/* Prints a line for each kind of traffic that the faults missed. In JSON they are one text. */
static void report_missed_traffic(const struct chaos *chaos, struct raft_json *not_checked)
{
    char all[RAFT_SHM_NOTE_BYTES] = "";
    if (chaos->lacks_links) {
        report_fact(chaos, not_checked, "not checked:", "network",
                    "this cluster does not support network faults (raftctl help features)");
        return;
    }

    struct raft_note_missed missed;
    fault_find_missed(chaos->call, &missed);
    for (size_t i = 0; i < missed.count; i++) {
        const char *text = missed.reports[i].text;
        report_fact(chaos, not_checked, "not checked:", "network", text);
        append(all, sizeof all, "%s%s", i > 0 ? "\n" : "", text);
        raft_json_add_string(not_checked, "network", all);
    }
}

/* An overlap fails nothing, because a correct application fences its former leader. */
static void report_overlap(const struct chaos *chaos, struct raft_json *json)
{
    const struct raft_run_figure *overlap = &chaos->overlap;
    if (chaos_has_votes(chaos)) {
        return;
    }

    bool may_be_longer = overlap->most > overlap->least;
    raft_json_add_number(json, "overlap_ms", (double)overlap->least / 1000);
    raft_json_add_bool(json, "overlap_may_be_longer", may_be_longer);
    if (chaos->call->json) {
        return;
    }

    printf("longest overlap: ");
    if (overlap->least > 0) {
        printf("two nodes both led for at least %s (raftctl timeline lists the overlaps, and "
               "the condition overlap=0 fails for them)\n",
               raft_duration_show(overlap->least, RAFT_DURATION_OUTAGE).text);
    } else if (may_be_longer) {
        printf("none was seen, but at times the role of a node was unknown\n");
    } else {
        printf("none was seen\n");
    }
}

static void print_checks(const struct chaos *chaos)
{
    if ((chaos->call->verbose && chaos_has_votes(chaos)) ||
        check_worst(&chaos->checks) == RAFT_LIVE_UNKNOWN) {
        check_print(chaos->call, &chaos->checks);
    }

    if (check_worst(&chaos->checks) == RAFT_LIVE_BROKEN) {
        if (chaos->failed_before > 0 && check_count_failed(&chaos->checks) > chaos->failed_before) {
            printf("UNSAFE (some of this was found before this run): ");
        } else if (chaos->failed_before > 0) {
            printf("UNSAFE (found before this run): ");
        } else {
            printf("UNSAFE after %.1f s: ", (double)chaos->broken_ms / 1000);
        }
        check_print_broken(&chaos->checks);
    }

    const struct raft_json *lost = raft_json_get(chaos->lost, "writes");
    if (raft_json_count(lost) > 0) {
        const struct raft_json *first = raft_json_at(lost, 0);
        const struct raft_json *last = raft_json_at(lost, raft_json_count(lost) - 1);
        printf("the evidence lists %zu lost write%s, from %s at %s to %s at %s\n",
               raft_json_count(lost), raft_plural(raft_json_count(lost)),
               raft_json_string(first, "at", ""), raft_json_string(first, "node", ""),
               raft_json_string(last, "at", ""), raft_json_string(last, "node", ""));
    }
}

static void report_only_situations(const struct chaos *chaos, struct raft_json *json)
{
    report_missed_traffic(chaos, raft_json_get(json, "not_checked"));
    if (chaos->call->json) {
        print_object(json);
        return;
    }
    chaos_suggest_sim(chaos);
    chaos_print_verdict_of_situations(chaos);
    raft_json_free(&json);
}

/* A service with a put step does not get the command of `up --write`, which might change the keys
 * that the clients check. */
static bool has_unsent_command(const struct chaos *chaos)
{
    static struct raft_spec spec;
    if (chaos->kind != RAFT_KIND_EMBEDDED || chaos->recipe == nullptr) {
        return false;
    }

    return chaos->writers.own_command.bytes == 0 && call_spec(chaos->call, &spec) == EXIT_DONE &&
           spec.write[0] != 0;
}

void chaos_report(struct chaos *chaos)
{
    int code = chaos->verdict.code;

    /* Each bad link is counted as RAFT_FAULT_LINK, whatever its qualities are. */
    uint64_t kinds = (CHAOS_ALL & ~CHAOS_LINKS) | RAFT_FAULT_BIT(LINK);
    if (chaos->plan.has_clocks) {
        kinds |= RAFT_FAULT_BIT(CLOCK);
    }

    /* The user can make faults of any kind. */
    for (int kind = 0; kind < RAFT_FAULT_KINDS && chaos_is_passive(chaos); kind++) {
        if (chaos->made[kind] > 0) {
            kinds |= UINT64_C(1) << kind;
        }
    }

    const struct call *call = chaos->call;
    struct raft_json *json = new_object("raftctl.chaos/1", call->paths.name);
    uint64_t faults = chaos_count_faults(chaos);
    char again[256];
    write_repeat_command(chaos, again, sizeof again);

    raft_json_add_count(json, "seed", chaos->seed);
    raft_json_add_count(json, "faults", faults);
    raft_json_add_known(json, "leader_changes", chaos->leader != 0, chaos->leader_changes);
    raft_json_add_bool(json, "ok", code == EXIT_DONE);
    raft_json_add_integer(json, "exit", code);
    raft_json_add(json, "checks", status_json_checks(&chaos->checks));
    raft_json_add_string(json, "again", again);
    raft_json_add_id(json, "leader", 'n', call->view->leader);
    raft_json_add(json, "wrong_answers",
                  chaos->wrong != nullptr ? chaos->wrong : raft_json_object());

    struct raft_json *not_checked = raft_json_add_object(json, "not_checked");
    if (!call->json) {
        print_checks(chaos);
    }
    chaos_rows_report(chaos, json);
    if (chaos_runs_servers(chaos) && !chaos_has_data(chaos->recipe) && !chaos->writers.is_listed) {
        raft_json_add_string(not_checked, "log", "the recipe lacks put or get");
    }

    if (chaos->plays_only_situations) {
        report_only_situations(chaos, json);
        return;
    }

    report_faults(chaos, raft_json_add_object(json, "tried"), "faults tried", kinds);
    if (chaos->plan.disks != 0) {
        /* A full disk is listed only if the run could draw it. */
        uint64_t disks = (CHAOS_DISKS & ~RAFT_FAULT_BIT(FULL)) | chaos->plan.disks;
        report_faults(chaos, raft_json_get(json, "tried"), "disk faults tried", disks);
        chaos_disks_report(chaos, json);
    }

    if (chaos->clients != nullptr) {
        report_answers(chaos, code, json);
    } else if (chaos->kind == RAFT_KIND_EMBEDDED && chaos->recipe == nullptr) {
        char text[96] = "no commands were sent (use up --write COMMAND to send some)";
        if (chaos_writers_are_used(&chaos->writers)) {
            raft_text_format(text, sizeof text,
                             "raftctl does not know the app; %" PRIu64
                             " commands were acknowledged",
                             chaos->writers.count);
        }
        report_fact(chaos, not_checked, "not checked:", "answers", text);
    } else if (chaos->writers.is_listed) {
        report_listed_writes(chaos, json);
    } else if (chaos_writers_are_used(&chaos->writers)) {
        char text[96] = "";
        append(text, sizeof text, "the recipe has no get; %" PRIu64 " writes were acknowledged",
               chaos->writers.count);
        report_fact(chaos, not_checked, "not checked:", "answers", text);
    } else {
        report_fact(chaos, not_checked, "not checked:", "answers",
                    chaos_runs_servers(chaos)
                        ? "the recipe lacks put or get"
                        : "no requests were sent (use --clients 3 to send some)");
    }

    if (has_unsent_command(chaos)) {
        report_fact(chaos, not_checked, "not checked:", "write",
                    "the put step was used instead of this command; to send it, run raftctl call "
                    "in a loop during chaos");
    }

    const char *uncompared = chaos_explain_uncompared(chaos);
    if (uncompared != nullptr) {
        report_fact(chaos, not_checked, "not checked:", "states", uncompared);
    }

    if (chaos_has_found_nothing(chaos) && chaos_explain_no_snapshot(chaos) != nullptr) {
        report_fact(chaos, not_checked, "not checked:", "snapshots",
                    chaos_explain_no_snapshot(chaos));
    }
    if (chaos_has_found_nothing(chaos) && chaos_explain_no_transfer(chaos) != nullptr) {
        report_fact(chaos, not_checked, "not checked:", "transfers",
                    chaos_explain_no_transfer(chaos));
    }

    if (chaos->lacks_files) {
        report_detail(chaos, not_checked, "not checked:", "crash",
                      "no node has written a file in its data directory, so none was killed (use "
                      "--faults all to kill them anyway)");
    }
    if (chaos->has_early_fault) {
        report_detail(chaos, not_checked, "not checked:", "early_faults",
                      CHAOS_EARLY_FAULT "; " CHAOS_LATE_ADVICE);
    }
    report_missed_traffic(chaos, not_checked);
    if (chaos->has_undone_user_faults) {
        report_fact(chaos, not_checked, "not checked:", "recovery",
                    "the test ended with faults, which were undone to read the writes back");
    } else if (chaos->ends_early && !chaos->has_recovered && chaos_has_found_nothing(chaos)) {
        report_fact(chaos, not_checked, "not checked:", "recovery", "the run ended early");
    } else if (chaos->user_fault[0] != 0 && chaos_has_found_nothing(chaos)) {
        report_fact(chaos, not_checked, "not checked:", "recovery", chaos->user_fault);
    }
    if (chaos_is_safety_unknown(chaos)) {
        raft_json_add_string(not_checked, "safety",
                             chaos_has_votes(chaos) ? "no Raft invariant and no read was checked"
                                                    : "no read was checked");
    }

    const struct coverage coverage = chaos_record_coverage(chaos);
    coverage_add(&coverage, json);
    report_overlap(chaos, json);
    period_print_remarks(&chaos->period);
    if (call->json) {
        print_object(json);
        return;
    }

    if (code == EXIT_DONE) {
        coverage_print(&coverage, "also tried", "not tried");
    }
    chaos_suggest_sim(chaos);
    chaos_print_verdict(chaos, json);

    /* The faults of this run have not caused a failure from before it. */
    if (chaos->failed_before == 0 && !chaos_is_passive(chaos)) {
        printf("%" PRIu64 " %s again: %s\n", faults,
               faults == 1 ? "fault; the same one" : "faults; the same ones", again);
    }
    raft_json_free(&json);
}
