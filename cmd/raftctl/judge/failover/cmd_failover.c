/* SPDX-License-Identifier: MIT
 *
 * bench failover: hits the leader again and again, and prints how long the cluster needs to
 * recover. This file reads the options; experiment.h does the work.
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "command/arguments.h"
#include "command/ignored_options.h"
#include "failover/grid.h"
#include "failover/plot.h"
#include "failover/vary.h"
#include "output/csv.h"
#include "output/output_file.h"
#include "project/cluster_file.h"
#include "record/report.h"
#include "spec/program.h"

enum { TIMES = 20, TIMEOUT_MS = 30000 };

static void check_failover(struct call *call);
static int run_failover(struct call *call);

static const struct option_row failover_options[] = {
    COUNT_OPTION('n', "times", "N", 0, FAILOVER_ROUNDS_MAX,
                 "number of rounds (default: 20); 0 only shows the results from --compare"),
    {.kind = OPTION_TEXT,
     .name = "by",
     .metavar = "FAULT",
     .help = FAILOVER_FAULT_NAMES " (default: kill), or a line such as 'kill n1,n2'",
     .completes = FAILOVER_FAULT_NAMES},
    ONCE_OPTION(0, "leader", "NODE", "nodes", "make this node the leader before each round"),
    TIMEOUT_OPTION(
        "time limit for each round; longer rounds are reported as \"over\" (default: 30s)"),
    {.kind = OPTION_SECONDS,
     .name = "keep-fault",
     .metavar = "T",
     .help = "keep the fault this long after the election; extends --timeout by T (default: 0s)"},
    ONCE_OPTION(
        0, "report", "FILE", "files",
        "write an HTML report, or only the plot (FILE.svg) or the data (FILE.json, FILE.csv)"),
    LIST_OPTION(0, "compare", "FILE", "files",
                "compare with an earlier --json result; can be repeated"),
    {.kind = OPTION_TEXT,
     .name = "vary",
     .metavar = "FIELD=A,B",
     .help = "compare temporary clusters that differ in this field; repeat it for all combinations",
     .repeated = OPTION_COLLECTED},
    {.kind = OPTION_TEXT,
     .letter = 'f',
     .name = "file",
     .metavar = "FILE",
     .help = "measure temporary clusters with the settings in this cluster file",
     .completes = "files",
     .repeated = OPTION_REFUSED},
    LIKE_OPTION,
    {.kind = OPTION_END},
};

const struct command command_failover = {
    .name = "bench failover",
    .summary = "measure how long it takes to replace the leader",
    .usage = "[-- COMMAND...]",
    .details = "Measures many failovers. Each round injects a fault into the leader at a random\n"
               "moment, repairs the fault, and waits until all nodes follow the leader again.\n"
               "The cluster needs at least three voters on this machine. Ctrl-C repairs the\n"
               "cluster and prints the results so far. See `raftctl help experiments`.\n"
               "\n"
               "All times are measured from the moment at which the leader stops working, which\n"
               "is usually when the fault is injected. For the exceptions, see \"Failovers\" in\n"
               "`raftctl help experiments`. The results are:\n"
               "  first timeout   The first election timer expires, which happens early with\n"
               "                  `fast_failover`. A handover needs no timeout.\n"
               "  new leader      Another node becomes the leader. If roles are inferred from\n"
               "                  messages, this is the deciding vote, if it was seen.\n"
               "  next write      Another node acknowledges a write from raftctl's own client,\n"
               "                  which is told who the leader is.\n"
               "  command outage  The longest period between the fault and the repair in which\n"
               "                  COMMAND did not exit with 0. It includes the duration of one\n"
               "                  run.\n"
               "  split votes     The number of terms that ended without a leader.\n"
               "  rounds          The number of rounds in which this time was measured. If\n"
               "                  writes continue without a new leader, there is no next write.\n"
               "\n"
               "`-` means that the nodes do not expose a value, and `over` means that it\n"
               "exceeded `--timeout`. Both are null in JSON.\n"
               "\n"
               "The client writes up to 100 times a second, using numbers above 1000000 as keys,\n"
               "and reads them back at the end. Writes to the `bank` and `queue` apps are not\n"
               "verified.\n"
               "\n"
               "If you give `bench failover` a COMMAND, it runs that command repeatedly, with\n"
               "`RAFTCTL_CLUSTER` set to the cluster under test.\n"
               "\n"
               "If a stdio node stores nothing on disk, `bench failover` pauses it instead of\n"
               "killing it, because a restart would erase its votes and its log.\n"
               "\n"
               "If only a polling probe shows a socket server's leader, raftctl reports just\n"
               "`next write`. If that server has no `put` step either, the result is the\n"
               "election as the probe saw it, which includes the probe's delay.\n"
               "\n"
               "Exit codes:\n"
               "  5   The cluster is not suitable for this experiment.\n"
               "  10  An acknowledged write was lost, or an invariant was violated.\n"
               "  12  The cluster did not settle.\n"
               "  20  A node crashed.\n"
               "\n"
               "Examples:\n"
               "  raftctl bench failover --vary nodes=3,5,7 --times 40 --report nodes.html\n"
               "  raftctl bench failover --vary like=raftctl,etcd --vary by=kill,pause\n"
               "  raftctl bench failover --leader n1 --vary 'by=kill n1,n2,partition n1,n2'",
    .options = failover_options,
    .flags = COMMAND_HIDDEN,
    .ignores = {.name = "cluster", .with = "file"},
    .args_max = -1,
    .check = check_failover,
    .run = run_failover,
};

/* Adds the files of --compare. The options join them with commas, so a name goes on after a comma
 * until such a file exists. */
static void read_earlier(const struct call *call, struct failover_comparison *all)
{
    for (const char *at = options_text(&call->options, "compare", nullptr); at != nullptr;) {
        char path[PATH_MAX];
        size_t bytes = strcspn(at, ",");
        snprintf(path, sizeof path, "%.*s", (int)bytes, at);
        while (access(path, F_OK) != 0 && at[bytes] != 0) {
            bytes += 1 + strcspn(at + bytes + 1, ",");
            snprintf(path, sizeof path, "%.*s", (int)bytes, at);
        }
        if (access(path, F_OK) != 0) {
            path[strcspn(path, ",")] = 0; /* for the error message */
        }

        failover_read(call, path, all);
        at = at[bytes] != 0 ? at + bytes + 1 : nullptr;
    }
}

static int measure_current(struct call *call, const struct failover_plan *plan,
                           struct failover_result *result)
{
    struct failover_subject subject = {.call = call, .result = result, .by = plan->by};
    struct script_child child = {.shown = nullptr};
    must(failover_subject_open(&subject, plan));

    script_child_open(call, &child);
    int code = failover_run(plan, &subject, 1, &child);
    script_child_close(&child);
    return code;
}

static struct raft_json *render_json(const struct call *call, const struct failover_comparison *all)
{
    if (options_given(&call->options, "vary") ||
        options_number(&call->options, "times", TIMES) == 0) {
        return failover_json_of_all(all);
    }
    return failover_json_of_first(all);
}

static int refuse_report(const struct call *call, const char *path)
{
    return complain(call, exit_of_errno(errno), "cannot write %s: %s", path, strerror(errno));
}

static enum output_kind choose_format(const char *path)
{
    const char *dot = strrchr(path, '.');
    if (dot != nullptr && strcasecmp(dot, ".svg") == 0) {
        return OUTPUT_PICTURE;
    }
    if (dot != nullptr && strcasecmp(dot, ".json") == 0) {
        return OUTPUT_FAILOVERS;
    }
    return csv_is_path(path) ? OUTPUT_TABLE : OUTPUT_PAGE;
}

/* Finds a wrong path before the rounds, which may take minutes. It changes no file. */
static void check_report(const struct call *call, const char *path)
{
    bool is_new = access(path, F_OK) != 0;
    if (strcmp(path, "-") == 0) {
        fatal(call, EXIT_USAGE,
              "--report requires a file name, because the table is written to standard output");
    }

    if (choose_format(path) == OUTPUT_PAGE) {
        output_check_page(call, path, " .svg .json .csv");
    } else {
        output_check(call, path, choose_format(path));
    }

    FILE *file = fopen(path, is_new ? "wxe" : "ae");
    if (file == nullptr || fclose(file) != 0 || (is_new && unlink(path) != 0)) {
        end_program(refuse_report(call, path));
    }
}

static int write_report(const struct call *call, const char *path,
                        const struct failover_comparison *all)
{
    enum output_kind format = choose_format(path);
    FILE *file = fopen(path, "we");
    if (file == nullptr) {
        return refuse_report(call, path);
    }

    if (format == OUTPUT_PICTURE) {
        failover_write_picture(file, all);
    } else if (format == OUTPUT_FAILOVERS) {
        struct raft_json *json = render_json(call, all);
        raft_json_print(json, file, false);
        raft_json_free(&json);
    } else if (format == OUTPUT_TABLE) {
        failover_write_csv(file, all);
    } else {
        failover_write_page(file, all);
    }

    bool has_failed = ferror(file) != 0;
    return fclose(file) != 0 || has_failed ? refuse_report(call, path) : EXIT_DONE;
}

static void check_options(const struct call *call, const struct failover_plan *plan)
{
    bool varies = options_given(&call->options, "vary");

    if (plan->times == 0 && (varies || !options_given(&call->options, "compare"))) {
        fatal(
            call, EXIT_USAGE,
            "--times 0 measures nothing, so it requires --compare and cannot be used with --vary");
    }

    if (plan->timeout_ms == 0) {
        fatal(call, EXIT_USAGE, "--timeout must be greater than 0, such as 500ms or 30s");
    }
    if (plan->timeout_ms + plan->keep_ms > UINT32_MAX) {
        fatal(call, EXIT_USAGE, "--keep-fault and --timeout together must not exceed 49 days");
    }

    if (plan->times == 0 && plan->command != nullptr) {
        fatal(call, EXIT_USAGE, "--times 0 measures nothing; omit the command");
    }

    if (plan->times == 0) {
        call_warn_ignored(call, "--times 0", "by leader keep-fault timeout file like");
        ignored_options_note_cluster(call, "with --times 0");
    }
}

/* Returns the words after "--", ended by nullptr; nullptr = there are none. */
static const char *const *read_command(const struct call *call)
{
    static const char *words[RAFT_WORDS_MAX + 1];
    if (call->options.plain > 0) {
        fatal(call, EXIT_USAGE,
              "unexpected argument \"%s\"; use --times N for the number of rounds, or -- COMMAND "
              "for a client",
              call->argv[0]);
    }
    if (call->argc == 0) {
        return nullptr;
    }
    if (call->argc > RAFT_WORDS_MAX) {
        fatal(call, EXIT_USAGE, "the command has more than %d words", RAFT_WORDS_MAX);
    }

    const char *name = call->argv[0];
    if (strchr(name, '/') != nullptr ? access(name, X_OK) != 0
                                     : !raft_spec_program_is_installed(name)) {
        fatal(call, EXIT_USAGE, "cannot run '%s': not found or not executable", name);
    }

    memcpy(words, call->argv, (size_t)call->argc * sizeof *words);
    return words;
}

static struct failover_plan read_plan(const struct call *call)
{
    struct failover_plan plan = {
        .by = failover_fault_read(call, "--by ", options_text(&call->options, "by", "kill")),
        .leader = options_text(&call->options, "leader", nullptr),
        .command = read_command(call),
        .times = (uint32_t)options_number(&call->options, "times", TIMES),
        .timeout_ms = call_timeout(call, TIMEOUT_MS),
        .keep_ms = options_number(&call->options, "keep-fault", 0)};
    check_options(call, &plan);
    return plan;
}

static void check_failover(struct call *call)
{
    if (!call->is_rehearsal) {
        return;
    }

    (void)read_plan(call);
    if (strchr(options_text(&call->options, "vary", "="), '=') == nullptr) {
        fatal(call, EXIT_USAGE, "--vary expects FIELD=A,B");
    }
}

/* Rounds take minutes, so this must not wait for the table. */
static void warn_of_few_rounds(const struct call *call, const struct failover_comparison *all,
                               uint32_t times)
{
    const struct failover_grid grid = failover_grid_of(all);
    uint32_t needed = failover_rounds_needed(grid.count > 0 ? grid.effects[0].pairs[0].tests : 1);
    if (times < needed) {
        say(call, "%u round%s cannot show a difference; for a comparison, use --times %u or more",
            times, raft_plural(times), needed);
    }
}

static int run_failover(struct call *call)
{
    static struct failover_comparison all;
    static struct failover_variants variants;
    const char *report = options_text(&call->options, "report", nullptr);
    struct failover_plan plan = read_plan(call);
    plan.timeout_ms += plan.keep_ms;

    bool is_temporary = options_given(&call->options, "vary") ||
                        options_given(&call->options, "file") ||
                        options_given(&call->options, "like");
    if (is_temporary && plan.times > 0) {
        failover_vary_read(call, &plan, &variants, &all);
    } else if (plan.times > 0) {
        snprintf(all.results[all.count++].name, FAILOVER_NAME, "%s", call->paths.name);
    }
    read_earlier(call, &all);
    failover_make_names_differ(&all);

    if (report != nullptr) {
        check_report(call, report);
    }

    if (all.count > 1 && plan.times > 0) {
        warn_of_few_rounds(call, &all, plan.times);
    }

    int code = EXIT_DONE;
    if (variants.count > 0) {
        code = failover_vary_run(call, &plan, &variants, &all);
    } else if (plan.times > 0) {
        code = measure_current(call, &plan, &all.results[0]);
    }

    /* After an error without any round there is nothing to show. */
    bool prints_without_rounds = code == EXIT_DONE || (code >= EXIT_SIGNAL && variants.count == 0);
    if (all.results[0].count == 0 && !prints_without_rounds) {
        return code;
    }

    for (uint32_t i = 0; i < all.count; i++) {
        if (failover_may_be_late(&all, i)) {
            call_warn(call, "%s: " FAILOVER_MAY_BE_LATE, all.results[i].name);
        }
    }

    if (call->json) {
        print_object(render_json(call, &all));
    } else {
        failover_print(call, &all);
    }

    int report_code = report != nullptr ? write_report(call, report, &all) : EXIT_DONE;
    return code != EXIT_DONE ? code : report_code;
}
