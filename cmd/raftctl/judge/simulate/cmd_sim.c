/* SPDX-License-Identifier: MIT
 *
 * raftctl sim: runs the real node code in virtual time. This file chooses the mode from the
 * options, and plays a story. sim_trials.h runs seeds and choice logs; sim_search.h searches for
 * bugs; sim_open.h shows a run with --top, --svg or --report.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/text.h"
#include "command/arguments.h"
#include "command/command.h"
#include "output/output_file.h"
#include "record/report.h"
#include "simulate/sim_cluster.h"
#include "simulate/sim_open.h"
#include "simulate/sim_report.h"
#include "simulate/sim_search.h"
#include "simulate/sim_stories.h"
#include "simulate/sim_trials.h"

static void check_sim(struct call *call);
static int run_sim(struct call *call);

/* `help sim` explains the first seven and those in its first paragraphs (help/cmd_help.c). */
static const struct option_row sim_options[] = {
    {.kind = OPTION_COUNT,
     .name = "seed",
     .metavar = "S",
     .help = "run this seed (default: random, and printed)",
     .env = "RAFTCTL_SEED"},
    TEXT_OPTION(0, "seeds", "A..B", nullptr, "run every seed in this range"),
    COUNT_OPTION(0, "nodes", "N", 1, 16, "number of nodes (default: 5, or 3 to 5 in a search)"),
    {.kind = OPTION_SECONDS,
     .name = "time",
     .metavar = "T",
     .help = "virtual time per seed, at least 10s (default: 60s)"},
    LIST_OPTION(0, "faults", "LIST", "sim-faults",
                "faults to inject: all (default), none or a list of names; -NAME excludes a fault"),
    {.kind = OPTION_SECONDS,
     .name = "for",
     .metavar = "T",
     .help = "try seeds for this long on all cores (default with PROGRAM: 60s)"},
    TEXT_OPTION(0, "lab", "DIR", "folders", "build and test the solution to MIT's Raft lab in DIR"),
    {.kind = OPTION_TEXT,
     .letter = 'f',
     .name = "file",
     .metavar = "FILE",
     .help = "test the socket server or stdio node that this recipe or cluster file runs",
     .completes = "files",
     .repeated = OPTION_REFUSED},
    {.kind = OPTION_TEXT,
     .name = "like",
     .metavar = "SERVER",
     .help = "test a server with an installed recipe",
     .completes = "recipes",
     .repeated = OPTION_REFUSED},
    {.kind = OPTION_TEXT,
     .name = "each",
     .metavar = "TEXT",
     .help = "format of each node in {all} and {peers} (default: {host}:{port})"},
    {.kind = OPTION_TEXT,
     .name = "join",
     .metavar = "TEXT",
     .help = "separator in {all} and {peers} (default: a comma); ' ' passes separate arguments"},
    {.kind = OPTION_TEXT,
     .name = "proto",
     .metavar = "FILE",
     .help = ".proto file of a gRPC server (default: the only one next to the server)",
     .completes = "files"},
    {.kind = OPTION_FLAG,
     .name = "keep-going",
     .help = "continue a search after a finding, and report each distinct finding with its story"},
    {.kind = OPTION_SECONDS,
     .name = "shrink",
     .metavar = "T",
     .help = "time limit for shrinking a finding (default: 60s); with --story, shrink that story"},
    TEXT_OPTION(0, "folder", "DIR", "folders", "working directory for PROGRAM"),
    LINK_OPTION,
    TEXT_OPTION(0, "fields", "NAMES", nullptr,
                "nonstandard field names in PROGRAM's messages, such as 'term=epoch success=ok'"),
    COUNT_OPTION(0, "snapshot-every", "N", 1, RAFT_SPEC_SNAPSHOT_MAX,
                 "ask PROGRAM for a snapshot every N log entries (default: random for each seed)"),
    FLAG_OPTION(0, "churn", "change the membership in every seed"),
    {.kind = OPTION_FLAG,
     .name = "fast-failover",
     .help = "enable fast_failover, and send the nodes both correct and false reports of crashes"},
    LIST_OPTION(0, "without", "LIST", "checkers",
                "disable these checkers, to see what a violation leads to"),
    TEXT_OPTION(0, "choices", "FILE", "files",
                "where to save the choice log, which records the run's random decisions (default: "
                "sim-S.choices, if the run fails)"),
    TEXT_OPTION(0, "replay", "FILE", "files", "replay a choice log"),
    TEXT_OPTION(0, "minimise", "FILE", "files",
                "shrink a failing run; write its choice log to FILE and its story to FILE.txt"),
    {.kind = OPTION_TEXT,
     .name = "story",
     .metavar = "FILE",
     .help = "run a story and print its trace (see raftctl help story); without FILE, list the "
             "bundled stories",
     .completes = "stories",
     .bare = ""},
    TEXT_OPTION(0, "from", "CLUSTER", "clusters",
                "continue from the state of a frozen cluster, and print what happens"),
    FLAG_OPTION(0, "trace", "print what happens, line by line"),
    FLAG_OPTION(0, "top", "open the run in the dashboard, where you can also step backwards"),
    {.kind = OPTION_TEXT,
     .name = "scene",
     .metavar = "NAME",
     .help =
         "play a scene from the Raft paper, as G does in the dashboard; without NAME, list them",
     .bare = ""},
    FLAG_OPTION(0, "ascii", "with --top or --scene: use only ASCII characters"),
    TEXT_OPTION(0, "svg", "FILE", "files", "draw the run's messages as a sequence diagram"),
    TEXT_OPTION(0, "report", "FILE", "files", "write an HTML report of the run"),
    COUNT_OPTION('n', "count", "N", 1, 1000000,
                 "with --svg: draw N messages (default: 60, or all for a story)"),
    COUNT_OPTION(0, "part", "N", 1, 1000000,
                 "with --svg or --scene: show part N of a story; each comment starts a part"),
    {.kind = OPTION_COUNT,
     .name = "at",
     .metavar = "N",
     .help = "with --top or --svg: begin after N events"},
    {.kind = OPTION_END},
};

static const char raft_search_details[] =
    "Examples:\n"
    "  raftctl sim --seed 1                            # run the built-in Raft once\n"
    "  raftctl sim -- python3 my_raft.py               # search a stdio node for bugs\n"
    "  raftctl sim -- ./my_raft {host}:{port} {peers}  # search a socket server\n"
    "  raftctl sim --story my_raft.story -- python3 my_raft.py  # replay a finding\n"
    "\n"
    "Runs a cluster of 1 to 16 nodes in virtual time, under random faults. The same\n"
    "seed always produces the same run. `raftctl help sim-faults` lists the faults\n"
    "and the checkers.\n"
    "\n"
    "With PROGRAM, a recipe or `--lab`, `sim` searches your own Raft for a bug,\n"
    "shrinks the failure to a few steps, and saves them as `NAME.story` and\n"
    "`NAME.html`. With `--keep-going`, it then looks for other bugs. See\n"
    "`raftctl help own-nodes` and `raftctl help replay`.\n"
    "\n"
    "`sim` treats PROGRAM as a socket server if its command line contains `{port}`,\n"
    "`{all}` or `{peers}`, or if you pass `--each` or `--join`. For a socket server,\n"
    "it replaces those three placeholders, and also `{host}`, `{id}` (the node's\n"
    "number, from 1) and `{index}` (from 0). For a stdio node, it replaces nothing.\n"
    "\n"
    "If you pass no PROGRAM, recipe or `--lab`, `sim` tests the program of the\n"
    "cluster that `-c` or the nearest `raftctl.yaml` names, or otherwise the built-in\n"
    "Raft. It follows neither `RAFTCTL_CLUSTER` nor `raftctl use`. A story that was\n"
    "saved for a program finds it in the same way, and is refused if there is none.\n"
    "Other stories run on the built-in Raft.\n"
    "\n"
    "With built-in nodes, `sim` injects faults during the first two thirds of a run,\n"
    "and the cluster must then recover. If a run fails, `sim` saves its random\n"
    "decisions in a file, the choice log, which only the same version of raftctl can\n"
    "replay.\n"
    "\n"
    "That is the first of two engines for built-in nodes, and `--minimise` shrinks\n"
    "its choice log. With `--for`, the second one searches them like a PROGRAM\n"
    "instead, and a finding is shrunk to a story.\n"
    "\n"
    "Exit codes:\n"
    "  1   The program does not start.\n"
    "  10  An invariant was violated, or a response was wrong.\n"
    "  11  The program cannot run in virtual time, no election was observed, a\n"
    "      violation is in doubt, a story's planned fault had no effect, the first\n"
    "      run did not finish, or the choice log is from a different version.\n"
    "  12  The nodes flood each other with messages, or they fail to respond or catch\n"
    "      up after all faults are healed.\n"
    "  13  A simulated node crashed.\n"
    "\n"
    "`--report` and `--svg` do not change the exit code of a run.";

const struct command command_sim = {
    .name = "sim",
    .group = GROUP_TOOLS,
    .summary = "simulate a cluster in virtual time",
    .usage = "[STORY... | -- PROGRAM...]",
    .details = raft_search_details,
    .options = sim_options,
    .completes = "files",
    .completes_rest = "files",
    .flags = COMMAND_NO_CLUSTER,
    .args_max = -1,
    .check = check_sim,
    .run = run_sim,
};

enum { FROM_DEFAULT_MS = 2000 };

/* What the arguments ask for. A text is nullptr if its option is not given. */
struct sim_request {
    const char *story; /* "" = list those of raftctl */
    const char *replay;
    const char *seeds;
    const char *from;
    bool is_shown;  /* --top, --svg or --report */
    bool is_search; /* see sim_is_search() */
};

static bool is_one_story(const struct call *call);
static int check_request(const struct call *call, const struct sim_request *request);
static int run_request(struct call *call, const struct sim_request *request);
static int run_story(struct call *call, const char *path);
static int play_story(const struct call *call, const char *text, const char *name);
static int run_from(struct call *call, const char *cluster);

/* `up` takes the number of nodes as an argument, but here that would be a story. */
static void refuse_node_count(const struct call *call)
{
    uint64_t count;
    if (call->options.plain == 0 || !raft_text_number(call->argv[0], &count)) {
        return;
    }

    if (access(call->argv[0], F_OK) != 0) {
        fatal(call, EXIT_USAGE,
              "unexpected argument \"%s\"; to set the number of nodes, use --nodes %s",
              call->argv[0], call->argv[0]);
    }
}

static void check_outputs(const struct call *call)
{
    output_check_page(call, options_text(&call->options, "report", nullptr), "");
    output_check_option(call, "svg", OUTPUT_PICTURE);
    output_check_option(call, "choices", OUTPUT_CHOICES);
    output_check_option(call, "minimise", OUTPUT_CHOICES);

    /* --minimise also writes these two files (sim_trials.c and sim_crash.c). */
    const char *target = options_text(&call->options, "minimise", nullptr);
    if (target != nullptr) {
        char path[SIM_PATH_BYTES];
        (void)snprintf(path, sizeof path, "%s.txt", target);
        output_check(call, path, OUTPUT_TRACE);
        (void)snprintf(path, sizeof path, "%s.candidate", target);
        output_check(call, path, OUTPUT_CHOICES);
    }
}

static struct sim_request read_request(struct call *call)
{
    sim_choose_cluster(call);

    const struct options *options = &call->options;
    struct sim_request request = {
        .story = options_text(options, "story", nullptr),
        .replay = options_text(options, "replay", nullptr),
        .seeds = options_text(options, "seeds", nullptr),
        .from = options_text(options, "from", nullptr),
        .is_shown = sim_is_opened(call),
        .is_search = sim_is_search(call),
    };
    check_outputs(call);
    return request;
}

/* A scene has its own cluster and its own screen, so nothing else can take effect. */
static void check_scene(const struct call *call)
{
    if (call->argc > 0 || call->json) {
        fatal(call, EXIT_USAGE, "--scene takes no arguments, and has no JSON output");
    }

    for (const struct option_row *row = sim_options; row->kind != OPTION_END; row++) {
        bool applies = strcmp(row->name, "scene") == 0 || strcmp(row->name, "part") == 0 ||
                       strcmp(row->name, "ascii") == 0 || strcmp(row->name, "top") == 0;
        if (!applies && options_typed(&call->options, row->name)) {
            fatal(call, EXIT_USAGE, "--scene cannot be combined with --%s", row->name);
        }
    }
}

static void check_sim(struct call *call)
{
    if (options_given(&call->options, "scene")) {
        check_scene(call);
        return;
    }

    refuse_node_count(call);

    /* The meaning of the options depends on the cluster file, which a real call reads in run. */
    if (!call->is_rehearsal) {
        return;
    }

    const struct sim_request request = read_request(call);
    must(check_request(call, &request));
    check_file(call, request.replay);

    uint64_t first;
    uint64_t last;
    if (request.seeds != nullptr && !sim_parse_range(request.seeds, &first, &last)) {
        fatal(call, EXIT_USAGE, "--seeds expects a range");
    }

    if (request.is_search) {
        sim_search_check(call);
        return;
    }
    must(sim_trials_read(call, &(struct raft_sim_trial){.nodes = 0}));

    char *story = nullptr;
    for (int i = 0; i < call->argc; i++) {
        must(sim_read_story(call, call->argv[i], &story));
    }
    if (request.story != nullptr && request.story[0] != '\0') {
        must(sim_read_story(call, request.story, &story));
    }
}

static int run_sim(struct call *call)
{
    if (options_given(&call->options, "scene")) {
        return sim_open_scene(call);
    }

    struct sim_request request = read_request(call);

    /* Outside a search, the arguments are stories. One is played; otherwise they share a page. */
    if (call->argc > 0 && !request.is_search) {
        if (!is_one_story(call)) {
            call_warn_ignored(call, "a story",
                              WORLD_OPTIONS RECORD_OPTIONS "time seed seeds replay from");
            return sim_stories_report(call, options_text(&call->options, "report", nullptr));
        }
        request.story = call->argv[0];
    }

    int code = check_request(call, &request);
    if (code != EXIT_DONE) {
        return code;
    }
    return run_request(call, &request);
}

/* Is the only argument after "--", without --story and --report? */
static bool is_one_story(const struct call *call)
{
    if (call->argc != 1 || call->options.plain != 0) {
        return false;
    }
    return !options_given(&call->options, "story") && !options_given(&call->options, "report");
}

/* Counts the options that say what is played. */
static int count_sources(const struct call *call, const struct sim_request *request)
{
    /* RAFTCTL_SEED is only a default. */
    int count = options_typed(&call->options, "seed") ? 1 : 0;

    const char *const others[] = {request->story, request->replay, request->seeds, request->from};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        if (others[i] != nullptr) {
            count++;
        }
    }
    return count;
}

static bool has_json_answer(const struct call *call, const struct sim_request *request)
{
    if (!request->is_search) {
        return request->story == nullptr && request->from == nullptr && !request->is_shown;
    }

    if (!request->is_shown) {
        return true;
    }

    /* One story or seed is opened, and gives no result. With many seeds, --report only names the
     * page of a finding. */
    bool is_one_seed = options_given(&call->options, "seed") && request->seeds == nullptr;
    return request->story == nullptr && !is_one_seed;
}

static int check_request(const struct call *call, const struct sim_request *request)
{
    if (count_sources(call, request) > 1) {
        return complain(call, EXIT_USAGE,
                        "use only one of --seed, --seeds, --replay, --story and --from");
    }

    if (call->json && !has_json_answer(call, request)) {
        return complain(call, EXIT_USAGE, "a story has no JSON output; omit --json");
    }

    if (options_given(&call->options, "shrink") && !request->is_search) {
        return complain(call, EXIT_USAGE,
                        "--shrink needs a search or a story; add --for or --story, or shrink a "
                        "failing seed with --minimise FILE");
    }

    bool has_many_runs = request->seeds != nullptr || options_given(&call->options, "minimise");
    if (request->is_shown && has_many_runs && !request->is_search) {
        return complain(
            call, EXIT_USAGE,
            "--top, --svg and --report require a single --seed, --replay, --story or --from");
    }

    return sim_check_opened(call);
}

static int run_request(struct call *call, const struct sim_request *request)
{
    if (request->is_search) {
        return sim_search_run(call);
    }
    if (request->story != nullptr && request->story[0] == '\0') {
        call_warn_ignored(call, "the list of stories", WORLD_OPTIONS RECORD_OPTIONS "time trace");
        return sim_stories_list(call, false);
    }
    if (request->story != nullptr) {
        return run_story(call, request->story);
    }
    if (request->from != nullptr) {
        return run_from(call, request->from);
    }

    struct raft_sim_trial trial = {.nodes = 0};
    int code = sim_trials_read(call, &trial);
    if (code != EXIT_DONE) {
        return code;
    }

    return sim_trials_run(call, &trial, request->replay, request->seeds);
}

static int run_story(struct call *call, const char *path)
{
    char *text = nullptr;
    call_warn_ignored(call, "a story", WORLD_OPTIONS RECORD_OPTIONS "time");
    int code = sim_read_own_story(call, path, &text);
    if (code == EXIT_DONE) {
        code = play_story(call, text, strcmp(path, "-") == 0 ? "stdin" : path);
    }

    free(text);
    return code;
}

static int play_story(const struct call *call, const char *text, const char *name)
{
    if (!sim_is_opened(call)) {
        return sim_judge_story(call, text, name, stdout);
    }

    int code = sim_open_story(call, text, name, nullptr);
    if (code != EXIT_DONE || !sim_is_saved(call)) {
        return code;
    }
    return sim_judge_story(call, text, name, nullptr);
}

/* Plays the state of a frozen cluster as a story. Without --top, the story runs for --time. */
static int run_from(struct call *call, const char *cluster)
{
    call_warn_ignored(call, "--from", WORLD_OPTIONS RECORD_OPTIONS);
    char *story = sim_from(call, cluster);

    if (!options_given(&call->options, "top")) {
        size_t bytes = strlen(story) + 40;
        char *longer = raft_malloc(bytes);
        (void)snprintf(longer, bytes, "%srun for %" PRIu64 "ms\n", story,
                       options_number(&call->options, "time", FROM_DEFAULT_MS));
        free(story);
        story = longer;
    }

    int code = play_story(call, story, cluster);
    free(story);
    return code;
}
