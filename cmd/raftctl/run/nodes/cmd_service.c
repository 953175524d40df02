/* SPDX-License-Identifier: MIT
 *
 * start, stop, restart, kill, pause, resume: asks the supervisor to do this with some nodes. Also
 * converts the names and numbers of signals for `kill`.
 */
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "base/clock.h"
#include "base/text.h"
#include "command/arguments.h"
#include "command/command.h"
#include "command/test_warnings.h"
#include "explain/inactive_nodes.h"
#include "inject/disk_faults.h"
#include "nodes/accept_loss.h"
#include "nodes/client_signals.h"
#include "nodes/own_command.h"
#include "project/lab.h"
#include "shm/clients.h"
#include "waiting/successor.h"

static int run_start(struct call *call);
static int run_stop(struct call *call);
static int run_restart(struct call *call);
static void check_kill(struct call *call);
static int run_kill(struct call *call);
static int run_pause(struct call *call);
static void check_resume(struct call *call);
static int run_resume(struct call *call);

static const struct option_row pause_options[] = {
    WAIT_OPTION,
    TIMEOUT_OPTION("time limit for --wait (default: 30s); the pause itself gets at most 5s"),
    {.kind = OPTION_END},
};

static const struct option_row resume_options[] = {
    TIMEOUT_OPTION("how long to wait for the change (at most 5s)"),
    {.kind = OPTION_END},
};

static const struct option_row start_options[] = {
    TIMEOUT_OPTION("how long to wait for the change (default: 30s)"),
    FLAG_OPTION(0, "accept-loss", "continue without the entries that every node has lost"),
    YES_OPTION,
    PROGRAM_OPTION,
    {.kind = OPTION_END},
};

static const struct option_row stop_options[] = {
    WAIT_OPTION,
    GRACE_OPTION,
    {.kind = OPTION_END},
};

static const struct option_row restart_options[] = {
    GRACE_OPTION,
    PROGRAM_OPTION,
    {.kind = OPTION_END},
};

static const struct option_row kill_options[] = {
    WAIT_OPTION,
    TEXT_OPTION('s', "signal", "SIG", "signals",
                "signal to send, such as TERM or 15 (default: KILL)"),
    FLAG_OPTION(0, "power",
                "simulate a power cut, which loses unsynced writes (requires up --disk-faults)"),
    {.kind = OPTION_FLAG,
     .name = "torn",
     .help = "simulate a power cut that keeps some unsynced sectors"},
    TIMEOUT_OPTION("how long to wait for the exit and for --wait (default: 30s)"),
    {.kind = OPTION_END},
};

#define ANY_TARGETS         .completes = "targets", .completes_rest = "targets", .args_max = -1
#define TARGETS_AND_CLIENTS .completes = "ends", .completes_rest = "ends", .args_max = -1

const struct command command_start = {
    .name = "start",
    .group = GROUP_NODES,
    .summary = "start nodes that are down",
    .usage = "TARGET... [-- ARG...]",
    .details = "Starts nodes with their stored data. Starting a node that is already running is\n"
               "not an error, but `start down` exits with 4 if no node is down. For `--program`\n"
               "and ARG, see `raftctl help restart`.\n"
               "\n"
               "If a node has lost log entries that no other node can supply, start it with\n"
               "`--accept-loss`. raftctl lists the entries and asks for confirmation. Clients\n"
               "may have seen the results of those entries, so their loss could look like a bug\n"
               "in Raft. raftctl therefore marks the cluster as edited, and its checks report no\n"
               "verdict until `down --wipe`. See \"A node is repairing\" in\n"
               "`raftctl help troubleshooting`.\n"
               "\n"
               "Examples:\n"
               "  raftctl start n2\n"
               "  raftctl start all  # start every node that is not running",
    .options = start_options,
    ANY_TARGETS,
    .flags = COMMAND_TARGETS | COMMAND_PASSES_WORDS,
    .args_min = 1,
    .check = check_targets,
    .run = run_start,
};

const struct command command_stop = {
    .name = "stop",
    .group = GROUP_NODES,
    .summary = "stop nodes",
    .usage = "TARGET...",
    .details = "Shuts nodes down cleanly with SIGTERM, followed by SIGKILL after the timeout. A\n"
               "leader transfers its leadership first, so use `kill` if you want to see a\n"
               "failover.\n"
               "\n"
               "Examples:\n"
               "  raftctl stop n3",
    .options = stop_options,
    TARGETS_AND_CLIENTS,
    .flags = COMMAND_TARGETS | COMMAND_GRACE,
    .args_min = 1,
    .check = check_targets,
    .run = run_stop,
};

const struct command command_restart = {
    .name = "restart",
    .group = GROUP_NODES,
    .summary = "stop and start nodes",
    .usage = "TARGET... [-- ARG...]",
    .details = "Stops nodes and starts them again. They keep their data, and the environment of\n"
               "the `up` command that started the cluster.\n"
               "\n"
               "If the nodes run your program or a server, `--program` replaces the first word\n"
               "of their command. A socket server or an embedded node also takes each ARG, after\n"
               "the cluster's arguments. A node keeps both, even after `down`, until you give\n"
               "them again; a bare `--` clears its arguments. If the program is missing or an\n"
               "ARG changes a flag that the recipe marks as `fixed`, no node is stopped. A flag\n"
               "that it marks as `once`, such as etcd's `--force-new-cluster`, is not kept.\n"
               "\n"
               "Examples:\n"
               "  raftctl restart followers\n"
               "  raftctl restart n1 --program /opt/etcd/etcd  # upgrade one node",
    .options = restart_options,
    ANY_TARGETS,
    .flags = COMMAND_TARGETS | COMMAND_PASSES_WORDS | COMMAND_GRACE,
    .args_min = 1,
    .check = check_targets,
    .run = run_restart,
};

const struct command command_kill = {
    .name = "kill",
    .group = GROUP_FAULTS,
    .summary = "kill nodes (SIGKILL)",
    .usage = "TARGET...",
    .details = "Kills nodes, which stay down until you start them. You can specify a signal as\n"
               "for kill(1), for example `kill -TERM n3`. If a node consists of several\n"
               "processes, all of them receive the signal. For `--power`, see \"Disks\" in\n"
               "`raftctl help raftctl-faults`. For clients, see `raftctl help exec`.\n"
               "\n"
               "A node that is already down is an error, except that `all` skips it.\n"
               "\n"
               "With `--wait`, the commands `kill`, `stop`, `pause` and `partition` wait for the\n"
               "next leader and print the failover time (see \"Failovers\" in\n"
               "`raftctl help experiments`). `--json` then adds `successor`, which contains\n"
               "`id`, `term`, `duration_ms` and `approximate`, or is null if there is no new\n"
               "leader.\n"
               "\n"
               "Exit codes with `--wait`:\n"
               "  0    A new leader was elected, or the old leader kept its majority.\n"
               "  6    No leader can be elected.\n"
               "  124  The timeout expired. In a frozen cluster, the default timeout is 2 s.\n"
               "\n"
               "Examples:\n"
               "  raftctl kill leader --wait  # kill the leader and time the failover\n"
               "  raftctl start down          # bring the node back",
    .options = kill_options,
    TARGETS_AND_CLIENTS,
    .flags = COMMAND_TARGETS | COMMAND_SIGNALS,
    .args_min = 1,
    .check = check_kill,
    .run = run_kill,
};

const struct command command_pause = {
    .name = "pause",
    .group = GROUP_FAULTS,
    .summary = "pause nodes (SIGSTOP)",
    .usage = "TARGET...",
    .details = "Suspends nodes with SIGSTOP until you resume them. Their clocks keep running.\n"
               "\n"
               "Examples:\n"
               "  raftctl pause leader --wait\n"
               "  raftctl resume paused",
    .options = pause_options,
    TARGETS_AND_CLIENTS,
    .flags = COMMAND_TARGETS,
    .args_min = 1,
    .check = check_targets,
    .run = run_pause,
};

const struct command command_resume = {
    .name = "resume",
    .group = GROUP_FAULTS,
    .summary = "resume paused nodes",
    .usage = "TARGET...",
    .details = "Resumes nodes that `pause` has suspended.\n"
               "\n"
               "Examples:\n"
               "  raftctl resume all",
    .options = resume_options,
    TARGETS_AND_CLIENTS,
    .flags = COMMAND_TARGETS,
    .check = check_resume,
    .run = run_resume,
};

/* The wait for an answer, and the default time from SIGTERM to SIGKILL. */
enum { ANSWER_MS = 30000, GRACE_MS = 10000 };
enum { END_MS = 1000 }; /* the longest wait for the programs of nodes that are down */

/* Is the node in the state that this command would give it? */
static bool is_unchanged(const char *command, const struct raft_view_node *node)
{
    bool is_up = node->process == RAFT_SHM_PROCESS_UP;
    bool is_paused = node->process == RAFT_SHM_PROCESS_PAUSED;
    return (strcmp(command, "start") == 0 && (is_up || is_paused)) ||
           (strcmp(command, "resume") == 0 && is_up) ||
           (strcmp(command, "pause") == 0 && is_paused) ||
           (strcmp(command, "stop") == 0 && node->process == RAFT_SHM_PROCESS_DOWN);
}

/* For a signal, `all` and `!n2` mean the nodes that have a process. If none has, the request keeps
 * them all, and fails. A power cut also hits a node that is down. */
static void omit_down_nodes(const struct call *call, struct raft_target *target)
{
    bool is_kill = call->command == &command_kill;
    bool is_signal = is_kill || call->command == &command_pause || call->command == &command_resume;
    if (!is_signal || !target->later) {
        return;
    }

    if (is_kill &&
        (options_given(&call->options, "power") || options_given(&call->options, "torn"))) {
        return;
    }

    struct raft_target running = *target;
    running.count = 0;
    for (uint32_t i = 0; i < target->count; i++) {
        if (raft_view_find(call->view, target->ids[i])->process != RAFT_SHM_PROCESS_DOWN) {
            running.ids[running.count++] = target->ids[i];
        }
    }

    if (running.count > 0) {
        *target = running;
    }
}

/* Writes "started n3; nothing to do for n1, n2". Call it before the request. */
static void describe_change(const struct call *call, const struct raft_target *target,
                            const char *done, char *text, size_t bytes)
{
    struct raft_target changed = {.count = 0};
    struct raft_target unchanged = {.count = 0};
    for (uint32_t i = 0; i < target->count; i++) {
        const struct raft_view_node *node = raft_view_find(call->view, target->ids[i]);
        struct raft_target *list =
            node != nullptr && is_unchanged(call->command->name, node) ? &unchanged : &changed;
        list->ids[list->count++] = target->ids[i];
    }

    text[0] = '\0';
    if (changed.count > 0 || unchanged.count == 0) {
        raft_text_append(text, bytes, "%s %s", done, names_of(&changed).text);
    }

    if (unchanged.count > 0) {
        raft_text_append(text, bytes, "%snothing to do for %s", changed.count > 0 ? "; " : "",
                         names_of(&unchanged).text);
    }
}

/* A program or server outlives its killed node for a moment. Waits until FOLDER.ended is written,
 * and the clock of files has passed that time. Only then is a change of the folder seen as an edit
 * (raftadapter/edits.c). raftctl's own nodes have no such file. */
static void await_program_ends(const struct call *call, const struct raft_target *target)
{
    uint64_t deadline = raft_clock_ms() + END_MS;
    for (uint32_t i = 0; i < target->count; i++) {
        char path[PATH_MAX];
        struct stat end;
        struct timespec now;

        disk_faults_await_tracer(call, target->ids[i]);
        raft_paths_node_data(&call->paths, target->ids[i], path, sizeof path);
        raft_text_append(path, sizeof path, ".ended");

        /* Wait while the file is still empty, or its change time is the present tick of the
         * clock. */
        while (raft_clock_ms() < deadline && stat(path, &end) == 0 &&
               clock_gettime(CLOCK_REALTIME_COARSE, &now) == 0 &&
               (end.st_size == 0 ||
                (now.tv_sec == end.st_ctim.tv_sec && now.tv_nsec <= end.st_ctim.tv_nsec))) {
            (void)poll(nullptr, 0, 1);
        }
    }
}

static void print_losses(const struct call *call, const struct raft_json *losses)
{
    for (size_t i = 0; !call->json && !call->quiet && i < raft_json_count(losses); i++) {
        const struct raft_json *loss = raft_json_at(losses, i);
        printf("  %s: %s\n", raft_json_string(loss, "node", ""),
               raft_json_string(loss, "text", ""));
    }
}

/* Adds the signal of `kill` to its request, and the options that name a fault, such as --power. */
static void add_signal(struct call *call, struct raft_json *request, int signal)
{
    raft_json_add_integer(request, "signal", signal);

    for (const struct option_row *row = kill_options; row->name != nullptr; row++) {
        enum raft_fault_kind kind = raft_fault_kind_named(row->name);
        if (kind != RAFT_FAULT_KINDS && options_given(&call->options, row->name)) {
            fault_require(call, kind);
            raft_json_add_bool(request, row->name, true);
        }
    }
}

/* Sends the command's name as the verb to the supervisor, and returns the answer. */
static const struct raft_json *send_change(struct call *call, const struct raft_target *target,
                                           int signal)
{
    struct raft_json *request = request_new(call, call->command->name);
    request_add_nodes(request, target);
    if (signal != 0) {
        add_signal(call, request, signal);
    }

    if (command_has(call->command, COMMAND_PASSES_WORDS)) {
        own_command_add(call, request);
    }

    bool has_grace = command_has(call->command, COMMAND_GRACE);
    uint32_t timeout_ms = request_timeout(call, has_grace ? GRACE_MS : ANSWER_MS);
    raft_json_add_integer(request, "timeout_ms", timeout_ms);

    /* Wait longer than the supervisor does, so that its own response arrives. */
    return must_send_to_supervisor(call, request, timeout_ms + (has_grace ? ANSWER_MS : 1000));
}

/* A requested exit is not a crash, and a restart removes it from the status. So a program whose
 * shutdown has failed is reported here, from the events that follow the request. */
static void note_failed_shutdowns(const struct call *call, const struct raft_json *answer)
{
    struct raft_shm_cursor cursor = {.next = (uint64_t)raft_json_integer(answer, "seq", 0)};
    struct raft_shm_event event;
    while (raft_shm_event_next(call->shm, &cursor, &event)) {
        if (event.type != RAFT_SHM_EVENT_PROCESS || event.data.down != RAFT_SHM_DOWN_ASKED) {
            continue;
        }

        if (event.process.exit_code == RAFT_SHM_EXIT_PROGRAM) {
            test_note(call, "the program of n%u failed while it shut down; see raftctl logs n%u",
                      event.node, event.node);
        }
    }
}

/* Asks the supervisor to change the nodes, and prints the result. `done` is the word for that, such
 * as "killed". `signal` is 0 except for kill. */
static int change_nodes(struct call *call, const char *done, int signal)
{
    struct raft_target target;
    must(call_open(call, false));
    must(client_signals_target(call, call->argv[0], &target));
    omit_down_nodes(call, &target);

    bool is_fault =
        signal != 0 || call->command == &command_stop || call->command == &command_pause;
    bool waits = is_fault && options_given(&call->options, "wait");
    if (waits) {
        successor_check(call);
    }

    char text[1100] = "";
    const struct raft_json *answer = nullptr;
    if (target.count > 0) {
        describe_change(call, &target, done, text, sizeof text);
    }

    if (target.clients != 0) {
        answer = client_signals_send(call, &target, signal, request_timeout(call, GRACE_MS));

        char names[256] = "";
        raft_fault_clients_append(&call->view->clients, target.clients, ", ", names, sizeof names);
        raft_text_join(text, sizeof text, "; ", "%s %s", done, names);
    }
    if (target.count > 0) {
        answer = send_change(call, &target, signal);
    }

    /* A power cut is also a cut for the clients of `exec --drop`. */
    if (raft_json_get(answer, "lost") != nullptr) {
        raft_shm_faults_await_subscribers(call->shm);
    }

    if (signal == SIGKILL || call->command == &command_stop) {
        await_program_ends(call, &target);
    }

    /* With --json the successor is part of the answer. As text it follows the answer. */
    int code = EXIT_DONE;
    if (waits && call->json) {
        code = successor_wait(call, &target);
    }

    print_change(call, answer, &target, "%s", text);
    print_losses(call, raft_json_get(answer, "lost"));
    if (call->command == &command_start) {
        say_paused_nodes(call, &target);
    }

    bool has_stopped = command_has(call->command, COMMAND_GRACE);
    if (has_stopped) {
        note_failed_shutdowns(call, answer);
    }

    if (waits && !call->json) {
        code = successor_wait(call, &target);
    }
    return code;
}

static int run_start(struct call *call)
{
    lab_build(call);
    if (options_given(&call->options, "accept-loss")) {
        call_refuse_embedded(call);
        accept_loss(call);
    }
    return change_nodes(call, "started", 0);
}

static int run_stop(struct call *call)
{
    return change_nodes(call, "stopped", 0);
}

static int run_restart(struct call *call)
{
    lab_build(call);
    return change_nodes(call, "restarted", 0);
}

static int run_pause(struct call *call)
{
    return change_nodes(call, "paused", 0);
}

/* Is one of these nodes paused? */
static bool has_paused(const struct call *call, const struct raft_target *nodes)
{
    bool is_found = false;
    for (uint32_t i = 0; i < nodes->count; i++) {
        const struct raft_view_node *node = raft_view_find(call->view, nodes->ids[i]);
        is_found |= node != nullptr && node->process == RAFT_SHM_PROCESS_PAUSED;
    }
    return is_found;
}

static void require_target(const struct call *call)
{
    if (call->argc == 0) {
        fatal(call, EXIT_USAGE, "missing argument; usage: raftctl resume TARGET...");
    }
}

static void check_resume(struct call *call)
{
    /* A real call without an argument first looks whether the cluster is frozen. */
    if (call->is_rehearsal) {
        require_target(call);
    }
    check_targets(call);
}

/* Users also type `resume` after `freeze`. They get that hint even without an argument. */
static int run_resume(struct call *call)
{
    struct raft_target nodes;
    must(call_open(call, false));
    must(client_signals_target(call, call->argc > 0 ? call->argv[0] : "all", &nodes));

    if (call->view->frozen && nodes.clients == 0 && !has_paused(call, &nodes)) {
        return complain(call, EXIT_FALSE,
                        "the cluster is frozen, not paused; use raftctl thaw to resume time");
    }

    require_target(call);

    return change_nodes(call, "resumed", 0);
}

const char *signal_name(int signal)
{
    static const char *const names[] = {
        [SIGHUP] = "HUP",   [SIGINT] = "INT",       [SIGQUIT] = "QUIT", [SIGILL] = "ILL",
        [SIGTRAP] = "TRAP", [SIGABRT] = "ABRT",     [SIGBUS] = "BUS",   [SIGFPE] = "FPE",
        [SIGKILL] = "KILL", [SIGUSR1] = "USR1",     [SIGSEGV] = "SEGV", [SIGUSR2] = "USR2",
        [SIGPIPE] = "PIPE", [SIGALRM] = "ALRM",     [SIGTERM] = "TERM", [SIGSTKFLT] = "STKFLT",
        [SIGCHLD] = "CHLD", [SIGCONT] = "CONT",     [SIGSTOP] = "STOP", [SIGTSTP] = "TSTP",
        [SIGTTIN] = "TTIN", [SIGTTOU] = "TTOU",     [SIGURG] = "URG",   [SIGXCPU] = "XCPU",
        [SIGXFSZ] = "XFSZ", [SIGVTALRM] = "VTALRM", [SIGPROF] = "PROF", [SIGWINCH] = "WINCH",
        [SIGPOLL] = "POLL", [SIGPWR] = "PWR",       [SIGSYS] = "SYS",
    };
    return signal > 0 && signal < (int)(sizeof names / sizeof names[0]) ? names[signal] : nullptr;
}

/* "KILL", "SIGKILL", "9"; 0 if there is no such signal. */
static int parse_signal(const char *text)
{
    uint64_t number = 0;
    if (raft_text_number(text, &number)) {
        return number >= 1 && number < 32 ? (int)number : 0;
    }

    if (strncasecmp(text, "SIG", 3) == 0) {
        text += 3;
    }

    for (int i = 1; i < 32; i++) {
        const char *name = signal_name(i);
        if (name != nullptr && strcasecmp(name, text) == 0) {
            return i;
        }
    }
    return 0;
}

/* Finds the first argument like -9 or -TERM, and rewrites it to the option -s9 or -sTERM. */
void translate_signal(int argc, char **argv)
{
    static char word[32]; /* getopt and the call keep pointers to it */
    for (int i = 0; i < argc && strcmp(argv[i], "--") != 0; i++) {
        const char *name = argv[i] + 1;
        bool is_signal = argv[i][0] == '-' &&
                         ((name[0] >= '0' && name[0] <= '9') || (name[0] >= 'A' && name[0] <= 'Z'));
        if (is_signal && strlen(name) < sizeof word - 2) {
            snprintf(word, sizeof word, "-s%s", name);
            argv[i] = word;
            return;
        }
    }
}

static void check_kill(struct call *call)
{
    const char *text = options_text(&call->options, "signal", "KILL");
    int signal = parse_signal(text);
    if (signal == 0) {
        fatal(call, EXIT_USAGE,
              "unknown signal \"%s\": expected a name or number, such as TERM or 15", text);
    }

    if (signal != SIGKILL &&
        (options_given(&call->options, "power") || options_given(&call->options, "torn"))) {
        fatal(call, EXIT_USAGE, "--power and --torn always use SIGKILL; omit the signal");
    }

    check_targets(call);
}

static int run_kill(struct call *call)
{

    int signal = parse_signal(options_text(&call->options, "signal", "KILL"));
    char done[48] = "killed";
    if (signal != SIGKILL) {
        snprintf(done, sizeof done, "sent SIG%s to", signal_name(signal));
    }
    return change_nodes(call, done, signal);
}
