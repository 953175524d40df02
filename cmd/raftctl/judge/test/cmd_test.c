/* SPDX-License-Identifier: MIT
 *
 * test: starts a cluster in a private home (home.h), runs the user's tests as a named client
 * (inject/client_command.h), and then checks and removes the cluster (verdict/finish.h).
 */
#include "test/cmd_test.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/input.h"
#include "children/exit_watcher.h"
#include "children/self_command.h"
#include "children/starter.h"
#include "command/ignored_options.h"
#include "command/test_warnings.h"
#include "inject/client_command.h"
#include "inject/named_client.h"
#include "process/sockets.h"
#include "project/project.h"
#include "project/recipes.h"
#include "run_commands.h"
#include "spec/recipe.h"
#include "test/home.h"
#include "test/tee.h"
#include "tree/tree.h"
#include "verdict/finish.h"
#include "waiting/after_start.h"

static void check_test(struct call *call);
static int run_test(struct call *call);

static const struct option_row test_options[] = {
    {.kind = OPTION_TEXT,
     .name = "client",
     .metavar = "NAME",
     .help = "the name by which faults target COMMAND (default: app)"},
    DROP_OPTION,
    {.kind = OPTION_END},
};

const struct command command_test = {
    .name = "test",
    .group = GROUP_TOOLS,
    .summary = "run your application's tests against a temporary cluster",
    .usage = "[N] -- COMMAND...",
    .details = "Starts a private cluster of N nodes, runs COMMAND as the client `app`, checks\n"
               "the cluster and deletes it. It also accepts the options of `up`, such as\n"
               "`--like` and `-f`. Your other clusters are never affected.\n"
               "\n"
               "COMMAND finds the nodes in `$RAFTCTL_ADDRESSES`, and injects faults by running\n"
               "raftctl. Faults on `app` apply to every connection from COMMAND to a node, but\n"
               "not to raftctl's own commands. For an example in Go, see\n"
               "`raftctl help testing`. To test a program that embeds a node in C, see\n"
               "`raftctl help raftctl-test`.\n"
               "\n"
               "If COMMAND or a check fails, the logs and a report are saved in\n"
               "`./raftctl-failures`. The exit code is that of COMMAND, unless it succeeds and a\n"
               "check fails:\n"
               "  10  An invariant was violated.\n"
               "  11  A fault had no effect, nothing used the cluster, or the test may not have\n"
               "      tested anything for another reason.\n"
               "  20  A node crashed.\n"
               "\n"
               "Examples:\n"
               "  raftctl test --like etcd -- go test -p 1 -count=1 ./...\n"
               "  raftctl test 5 --like nats -- npm test",
    .options = test_options,
    .completes = "program",
    .completes_rest = "program",
    .flags = COMMAND_OPTIONLESS | COMMAND_NO_CLUSTER | COMMAND_NO_JSON | COMMAND_NO_SCRIPT,
    .args_max = -1,
    .check = check_test,
    .run = run_test,
};

enum { READY_MS = 30000 };

#define EXPECTED_COMMAND "expected -- and a command, as in: raftctl test --like etcd -- npm test"

/* Parses the command line here, because its options come from two tables. */
static void read_options(struct call *call)
{
    char message[256] = "";
    struct options *options = &call->options;
    const char **words = options->argv;
    options_add(options, command_further_options(call->command));

    /* Without --, the options of the command are taken for ours. */
    bool has_separator = false;
    for (int i = 0; i < call->argc; i++) {
        has_separator |= strcmp(words[i], "--") == 0;
    }

    bool is_valid = options_parse(options, call->argc, (char *const *)(uintptr_t)words, false,
                                  message, sizeof message);
    free(words);
    if (!is_valid && !has_separator) {
        fatal(call, EXIT_USAGE, "%s; " EXPECTED_COMMAND, message);
    }
    if (!is_valid) {
        fatal(call, EXIT_USAGE, "%s (raftctl help test)", message);
    }

    call->argc = options->argc;
    call->argv = options->argv;
    call->quiet = options_given(options, "quiet");
    call->verbose = options_given(options, "verbose");
}

static void check_arguments(const struct call *call, const char *client)
{
    if (call->options.plain > 1 || call->options.plain == call->argc) {
        fatal(call, EXIT_USAGE, EXPECTED_COMMAND);
    }
    if (options_given(&call->options, "json")) {
        fatal(call, EXIT_USAGE, "it has no JSON output; omit --json");
    }
    if (options_typed(&call->options, "owner")) {
        fatal(call, EXIT_USAGE, "the cluster always stops when COMMAND exits; omit --owner");
    }
    named_client_check_name(call, client);
    ignored_options_note_cluster(call, "on this command, which always creates a new cluster");
}

static bool is_option_of_up(const struct option_row *row)
{
    for (const struct option_row *own = command_up.options; own->kind != OPTION_END; own++) {
        if (own == row) {
            return true;
        }
    }
    return false;
}

/* `up` shares neither our stdin nor our other descriptors, such as the one of -f <(COMMAND).
 * Returns a copy of a cluster file that comes from one of them, or -1 for any other file. */
static int copy_piped_file(const struct call *call)
{
    const char *path = options_text(&call->options, "file", "");
    bool is_descriptor = strcmp(path, "-") == 0 || strcmp(path, "/dev/stdin") == 0 ||
                         raft_text_starts_with(path, "/dev/fd/") ||
                         raft_text_starts_with(path, "/proc/self/fd/");
    if (!is_descriptor) {
        return -1;
    }

    char message[PATH_MAX + 256];
    char *text;
    size_t bytes;
    if (raft_input_read(path, RAFT_TREE_BYTES_MAX, &text, &bytes, message, sizeof message) !=
        RAFT_OK) {
        fatal(call, EXIT_USAGE, "%s", message);
    }

    int copy = memfd_create("cluster file", MFD_CLOEXEC);
    if (copy < 0 || pwrite(copy, text, bytes, 0) != (ssize_t)bytes) {
        fatal(call, EXIT_FALSE, "cannot copy the cluster file: %s", strerror(errno));
    }
    free(text);
    return copy;
}

/* Runs `up` with the options that were typed. Returns its exit code. file: see copy_piped_file().
 */
static int start_cluster(const struct call *call, const struct test_home *home, int signals,
                         int file)
{
    enum { FIXED_WORDS = 7 };
    const char *argv[FIXED_WORDS + OPTIONS_MAX] = {PROGRAM_OF_TEST, "up", "--detach"};
    char *options[OPTIONS_MAX] = {nullptr};
    size_t count = 3;

    for (uint32_t i = 0; i < call->options.count; i++) {
        const struct option_value *value = &call->options.values[i];
        if (!is_option_of_up(value->row) || !options_typed(&call->options, value->row->name)) {
            continue;
        }

        if (file >= 0 && strcmp(value->row->name, "file") == 0) {
            argv[count++] = "--file=-";
            continue;
        }

        int bytes = value->row->kind == OPTION_FLAG
                        ? asprintf(&options[i], "--%s", value->row->name)
                        : asprintf(&options[i], "--%s=%s", value->row->name, value->text);
        ASSERT(bytes > 0);
        argv[count++] = options[i];
    }

    if (call->quiet) {
        argv[count++] = "--quiet";
    }
    if (call->options.plain == 1) {
        argv[count++] = call->argv[0];
    }

    /* With the lifeline, the guard removes nothing while `up` is still creating it. */
    const struct self_command up = {.argv = argv,
                                    .input = file >= 0 ? &file : nullptr,
                                    .signals = &signals,
                                    .inherited = &home->lifeline};
    test_home_export(call, PROJECT_TESTS_VARIABLE, ".");
    int code = self_command_run(call, &up);
    unsetenv(PROJECT_TESTS_VARIABLE);

    /* `up` has complained, but the advice must be for the line of `test`. */
    if (code == EXIT_USAGE) {
        ending_note_complaint(code, "");
    }

    for (uint32_t i = 0; i < call->options.count; i++) {
        free(options[i]);
    }
    return code;
}

static int export_addresses(const struct call *call, const struct test_home *home)
{
    static char addresses[RAFT_NODES_MAX * 1024];
    const char *port[] = {"raftctl", "port", nullptr};
    const struct test_path path = test_home_file(home, ".test-addresses");
    int code = self_command_run(call, &(struct self_command){.argv = port, .output = path.text});

    (void)raft_file_read(path.text, addresses, sizeof addresses); /* An error leaves it empty. */
    addresses[strcspn(addresses, "\n")] = '\0';
    test_home_export(call, "RAFTCTL_ADDRESSES", addresses);
    return code;
}

/* Without interception the name is not registered, so a fault that targets it is refused. */
static enum client_mode choose_mode(const struct call *call, const char *client)
{
    char why[512] = "The ports of embedded nodes are not known.";
    if (raft_view_kind(call->view) != RAFT_KIND_EMBEDDED && raft_sockets_test(why, sizeof why)) {
        return CLIENT_RUNNER;
    }

    call_warn(call,
              "cannot intercept the command's connections, so faults on %s will be refused unless "
              "the test connects through raftctl proxy %s. %s",
              client, client, why);
    named_client_note_unreached(call, client, why);
    return CLIENT_UNINTERCEPTED;
}

/* Starts the cluster and prepares the client. Returns an exit code. */
static int set_up(struct call *call, const struct test_home *home, struct client_command *client,
                  int signals, int file)
{
    /* Some servers take half a minute to start. */
    int code = client_command_check(call, client);
    if (code != EXIT_DONE) {
        return code;
    }

    code = start_cluster(call, home, signals, file);
    if (code != EXIT_DONE) {
        return code;
    }

    /* The timing is for this cluster only: a later `up` refuses one that its cluster lacks. */
    unsetenv("RAFTCTL_TIMING");
    must(export_addresses(call, home));
    must(call_open(call, false));
    code = after_start_await(call, call_timeout(call, READY_MS), signals);
    if (code != EXIT_DONE) {
        return code;
    }

    client->mode = choose_mode(call, client->name);
    if (client->mode == CLIENT_RUNNER) {
        call_close(call);
        client->slot = named_client_register(call, client->name);
    }

    if (call->verbose) {
        say(call, "to watch the test, run: RAFTCTL_HOME=%s raftctl -c %s top", home->path,
            call->paths.name);
    }
    return EXIT_DONE;
}

static bool is_interrupted(int code)
{
    return code == EXIT_SIGNAL + SIGINT;
}

/* Removes the cluster without any check. */
static int abandon(const struct call *call, struct test_home *home, int code)
{
    (void)finish_stop(call); /* Both complain, but `code` is the cause. */
    (void)test_home_remove(call, home);
    return code;
}

/* An existing suite goes on using its usual server, and then passes whatever happens to the nodes.
 * So it must be a client of a server. Other nodes may themselves be what the suite tests. */
static enum test_use choose_required_use(const struct call *call)
{
    if (raft_view_kind(call->view) == RAFT_KIND_BUILT_IN || options_given(&call->options, "like")) {
        return TEST_USE_DATA;
    }

    if (!raft_view_runs_servers(call->view)) {
        return TEST_USE_ANY;
    }

    return recipes_read_stored(call)->client[0] != '\0' ? TEST_USE_DATA : TEST_USE_ANY;
}

/* `reason` is nullptr unless the command has failed, or could not begin. */
static struct test_end describe_end(const struct call *call, const char *reason)
{
    return (struct test_end){.has_failed = reason != nullptr,
                             .reason = reason,
                             .title = call->typed,
                             .name = call->paths.name,
                             .out = stderr};
}

static void finish_leftovers(void)
{
    leftovers_record_checks((struct test_jobs){}, true);
    leftovers_await_chaos(nullptr);
    leftovers_stop_own_clusters();
}

static void report_no_use(const struct client_command *client, enum test_use use)
{
    if (client->mode != CLIENT_RUNNER) {
        test_close(nullptr, RAFT_LEDGER_NOTE,
                   "raftctl: test: note: not checked: whether %s has used the cluster, because its "
                   "connections cannot be intercepted",
                   client->name);
        return;
    }

    test_close(nullptr, RAFT_LEDGER_UNUSED,
               "raftctl: test: %s never connected to a node, and no %s command ran. Give your "
               "application the addresses in $RAFTCTL_ADDRESSES",
               client->name, use == TEST_USE_DATA ? "data" : "raftctl");
}

static int run_command(struct call *call, struct test_home *home, struct client_command client)
{
    int starter = starter_open(&call->paths);
    if (starter < 0) {
        return abandon(call, home,
                       complain(call, EXIT_FALSE, "cannot open a socket in %s: %s", home->path,
                                strerror(errno)));
    }

    enum test_use use = choose_required_use(call);
    test_home_watch_use(call, home, use);

    struct raft_foreground_end end;
    bool has_connected = false;
    client.before_start = test_home_save_environment;
    client.before_kill = finish_leftovers;
    client.starter = &starter;
    client.has_connected = &has_connected;
    test_announce_summary();
    tee_begin(call);
    int code = client_command_run(call, &client, &end);
    const char *output = tee_end();
    raft_file_close(&starter);
    call_close(call);
    if (code != EXIT_DONE) {
        return abandon(call, home, code);
    }

    code = client_command_code(call, &client, &end);
    if (end.start_error != 0) {
        return abandon(call, home, code);
    }

    /* A command that has failed may not have come that far. */
    if (code == EXIT_DONE && !has_connected && !test_home_was_used(home, use)) {
        report_no_use(&client, use);
    }

    char reason[PATH_MAX];
    raft_text_format(reason, sizeof reason, "%s exited with code %d. Its output %s.",
                     client.argv[0], code,
                     output != nullptr ? "is in output.txt" : "went to a terminal");
    struct test_end test_end = describe_end(call, code != EXIT_DONE ? reason : nullptr);
    test_end.output = output;
    int review_code = finish_test(call, &test_end);
    int remove_code = test_home_remove(call, home);
    if (code != EXIT_DONE) {
        return code;
    }
    return review_code != EXIT_DONE ? review_code : remove_code;
}

static void check_test(struct call *call)
{
    /* A real call reads its options itself, and leaves those of the cluster to `up`. */
    if (!call->is_rehearsal) {
        return;
    }

    read_options(call);
    check_arguments(call, options_text(&call->options, "client", "app"));
    call->argc = call->options.argc = call->options.plain; /* The rest is not for `up`. */
    command_up.check(call);
}

static int run_test(struct call *call)
{
    read_options(call);
    if (options_given(&call->options, "help")) {
        call->argv = &command_test.name;
        call->argc = 1;
        return command_find("help")->run(call);
    }
    if (options_given(&call->options, "version")) {
        return command_find("version")->run(call);
    }

    struct client_command client = {.name = options_text(&call->options, "client", "app"),
                                    .argv = call->argv + call->options.plain,
                                    .drops_packets = options_given(&call->options, "drop")};
    check_arguments(call, client.name);

    int file = copy_piped_file(call);

    /* The command must start with the mask that this process has been given. */
    sigset_t mask;
    sigprocmask(SIG_SETMASK, nullptr, &mask);
    int signals = catch_signals();

    static struct test_home home;
    test_home_open(call, &home);
    int code = set_up(call, &home, &client, signals, file);
    raft_file_close(&file);
    raft_file_close(&signals);

    if (code == EXIT_DONE) {
        sigprocmask(SIG_SETMASK, &mask,
                    nullptr); /* If a signal ends us now, the guard cleans up. */
        code = run_command(call, &home, client);
    } else {
        /* After Ctrl-C during the start, no test has run that the logs could explain. */
        if (!is_interrupted(code) && call_exists(call)) {
            const struct test_end end = describe_end(call, "The cluster did not start.");
            finish_keep(call, &end);
        }
        code = abandon(call, &home, code);
    }

    /* A shell stops a loop only if the signal itself has ended the process. */
    if (is_interrupted(code)) {
        raft_foreground_raise(SIGINT);
    }
    return code;
}
