/* SPDX-License-Identifier: MIT
 *
 * Reads a command line, chooses the cluster, and runs the command.
 */
#include "command_line.h"

#include <string.h>

#include "advice/advice.h"
#include "base/assert.h"
#include "command/arguments.h"
#include "command/ignored_options.h"
#include "command/judging.h"
#include "command/test_log.h"
#include "command/test_warnings.h"
#include "help/cmd_help.h"
#include "judge_commands.h"
#include "needs_line.h"
#include "output/print.h"
#include "project/cluster_file.h"
#include "project/project.h"
#include "review/period.h"
#include "review/review.h"
#include "run_commands.h"
#include "shell_commands.h"
#include "test/home.h"

static void parse_command_line(struct call *call, int argc, char **argv);
static void check_json(const struct call *call);
static void check_arguments(struct call *call, int argc, char **argv);
static void choose_cluster(struct call *call);

static void read_line(struct call *call, int argc, char **argv)
{
    parse_command_line(call, argc, argv);

    call->json = options_given(&call->options, "json");
    call->quiet = options_given(&call->options, "quiet") && !call->is_rehearsal;
    call->verbose = options_given(&call->options, "verbose");
    call->colour = print_wants_colour(options_text(&call->options, "color", "auto"), stdout);
    call->argc = call->options.argc;
    call->argv = call->options.argv;

    check_json(call);
}

/* Returns whether the command may cause a new incident. Requests of clients and steps in time only
 * let an earlier one unfold. */
static bool changes_cluster(const struct call *call)
{
    const struct command *command = call->command;
    if (command == &command_member) {
        return call->argc > 0 && strcmp(call->argv[0], "ls") != 0;
    }

    if (command->group == GROUP_NODES || command->group == GROUP_FAULTS) {
        return command != &command_faults;
    }
    return command == &command_up || command == &command_restore || command == &command_poke;
}

static bool removes_member(const struct call *call)
{
    return call->command == &command_member && call->argc > 0 &&
           (strcmp(call->argv[0], "remove") == 0 || strcmp(call->argv[0], "replace") == 0);
}

/* Returns whether the command is a fault or an operation that may cost acknowledged writes.
 * `up` stands for the `down` before it, which also ends every test. */
static bool endangers_writes(const struct call *call)
{
    const struct command *command = call->command;
    if (command_has(command, COMMAND_FAULT_RULES)) {
        return command != &command_heal;
    }

    return command == &command_kill || command == &command_stop || command == &command_restart ||
           command == &command_pause || command == &command_up ||
           (command == &command_member && changes_cluster(call));
}

int command_line_run(struct call *call, int argc, char **argv)
{
    test_home_note_use(TEST_USE_ANY);
    read_line(call, argc, argv);

    /* Help comes before the check of the arguments, because it needs none of them. */
    if (options_given(&call->options, "help")) {
        bool is_named = call->typed[0] != 0; /* false for a bare `raftctl --help` */
        call->argv = &call->command->name;   /* `raftctl X --help` runs as `raftctl help X` */
        call->argc = is_named ? 1 : 0;
        return command_help.run(call);
    }

    if (options_given(&call->options, "version")) {
        return command_version.run(call);
    }

    check_arguments(call, argc, argv);
    choose_cluster(call);
    ignored_options_note(call);

    /* `raftctl test` does not see the connections of raftctl's own clients. */
    if (call->command->group == GROUP_DATA || call->command == &command_chaos) {
        test_home_note_use(TEST_USE_DATA);
    }

    test_create_ledger();
    if (command_has(call->command, COMMAND_HIDDEN)) {
        test_log_omit_rest();
    }
    test_log_begin(judging_describe(argc, argv).text);

    if ((call->command->flags & (COMMAND_NO_CLUSTER | COMMAND_HIDDEN)) == 0) {
        period_report_cluster(call);
    }
    if (changes_cluster(call)) {
        review_before_change(call);
    }
    if (removes_member(call)) {
        review_before_removal(call);
    }

    /* A correct test may go on after chaos, so this is no warning. */
    if (endangers_writes(call) && test_forget(TEST_STEP_WRITERS_ENDED)) {
        test_close(
            nullptr, RAFT_LEDGER_NOTE,
            "raftctl: note: chaos --faults none ended before \"%s\", so it has not checked that "
            "its writes survive from there on; to cover the whole test, use --for 1h, do not "
            "signal it, and replace down and up with stop all and start all",
            judging_describe(argc, argv).text);
    }

    judging_begin(call, argc, argv);
    return needs_line_run(call);
}

int command_line_rehearse(struct call *call, int argc, char **argv)
{
    read_line(call, argc, argv);
    if (options_given(&call->options, "help")) {
        return EXIT_DONE;
    }

    check_arguments(call, argc, argv);
    return call->command->check != nullptr ? EXIT_DONE : EXIT_FALSE;
}

/* Stores the command's name and the words after it. The cluster's events show this text. */
static void store_typed(struct call *call, int argc, char **argv)
{
    call->typed[0] = '\0';
    for (int i = 0; i < argc; i++) {
        append(call->typed, sizeof call->typed, "%s%s", i == 0 ? "" : " ", argv[i]);
    }
    raft_text_mark_cut(call->typed, sizeof call->typed);
}

/* Without a command: --help, --version, or an error. */
static const struct command *choose_default(const struct call *call)
{
    if (options_given(&call->options, "version")) {
        return &command_version;
    }
    if (options_given(&call->options, "help")) {
        return &command_help;
    }
    fprintf(stderr, "usage: raftctl [-c NAME] COMMAND...  (raftctl help lists the commands; "
                    "raftctl up 5 starts a cluster)\n");
    end_program(EXIT_USAGE);
}

/* Ends the program with this message if there is advice, which then needs no other hint. */
static void refuse_with_advice(const struct call *call, const char *message)
{
    const struct advice *advice = advice_find();
    if (advice_is_shown() && !advice_is_empty(advice)) {
        fatal(call, EXIT_USAGE, "%s", message); /* The advice follows on its own lines. */
    }

    char text[2 * DRAFT_TEXT] = "";
    for (int i = 0; i < advice->notes.count; i++) {
        append(text, sizeof text, "; %s", advice->notes.texts[i]);
    }
    if (advice->count > 0) {
        append(text, sizeof text, "; did you mean %s?", advice->lines[0]);
    }
    if (text[0] != '\0') {
        fatal(call, EXIT_USAGE, "%s%s", message, text);
    }
}

/* Reports a bad option before the command's name. If it is unknown, the user may have put an option
 * of the command there, as docker compose allows. */
[[noreturn]] static void refuse_global_options(const struct call *call, int argc, char **argv,
                                               const char *message)
{
    for (int i = 0; i < argc && call->options.has_unknown; i++) {
        const struct command *command = command_find(argv[i]);
        if (command != nullptr) {
            refuse_with_advice(call, message);
            fatal(call, EXIT_USAGE,
                  "%s; put command options after the command: raftctl %s [options]", message,
                  command->name);
        }
    }
    fatal(call, EXIT_USAGE, "%s (raftctl help)", message);
}

[[noreturn]] static void refuse_command(const struct call *call)
{
    char message[ARGUMENTS_TEXT];
    raft_text_format(message, sizeof message, "unknown command \"%s\"", call->options.argv[0]);
    refuse_with_advice(call, message);

    int code = complain(call, EXIT_USAGE, "%s (see raftctl help)", message);
    if (advice_is_shown()) {
        help_print_orientation(call->options.argv[0]);
    }
    end_program(code);
}

/* Reads global options, then the command's name, then its own and global options in any order. */
static void parse_command_line(struct call *call, int argc, char **argv)
{
    char message[256] = "";

    options_add(&call->options, global_options);
    if (!options_parse(&call->options, argc, argv, true, message, sizeof message)) {
        refuse_global_options(call, argc, argv, message);
    }

    if (call->options.argc == 0) {
        call->command = choose_default(call);
        return;
    }

    call->command = command_find(call->options.argv[0]);
    if (call->command == nullptr) {
        refuse_command(call);
    }

    int used = argc - call->options.argc + 1; /* words up to and including the command's name */
    store_typed(call, argc - used + 1, argv + used - 1);
    if (used < argc && command_find_verb(call->command, argv[used]) != nullptr) {
        call->command = command_find_verb(call->command, argv[used++]);
    }

    options_free(&call->options);
    options_add(&call->options, call->command->options);

    if (command_has(call->command, COMMAND_OPTIONLESS)) {
        call->options.argv = raft_calloc((size_t)(argc - used) + 1, sizeof *call->options.argv);
        for (int i = used; i < argc; i++) {
            call->options.argv[call->options.argc++] = argv[i];
        }
        return;
    }

    if (command_has(call->command, COMMAND_SIGNALS)) {
        translate_signal(argc - used, argv + used); /* accepts -9 and the like */
    }

    if (options_parse(&call->options, argc - used, argv + used, false, message, sizeof message) &&
        options_environment(&call->options, message, sizeof message)) {
        return;
    }

    if (call->options.has_unknown) {
        refuse_with_advice(call, message);
    }

    if (call->options.has_unknown &&
        call->command->app != nullptr) { /* It may be a key or a value. */
        fatal(call, EXIT_USAGE, "%s; if it is an argument, add -- before it: raftctl %s -- %s",
              message, call->command->name, call->command->usage);
    }
    fatal(call, EXIT_USAGE, "%s (raftctl help %s)", message, call->command->name);
}

/* A script that requests JSON must not get other text. */
static void check_json(const struct call *call)
{
    bool help = options_given(&call->options, "help");
    if (call->json && (help || command_has(call->command, COMMAND_NO_JSON))) {
        fatal(call, EXIT_USAGE, "%s has no JSON output; omit --json", help ? "--help" : "it");
    }
}

static void check_count(const struct call *call)
{
    const struct command *command = call->command;
    if (call->argc < command->args_min) {
        bool has_targets = command_has(command, COMMAND_TARGETS);
        fatal(call, EXIT_USAGE, "missing argument; usage: raftctl %s %s%s", command->name,
              command->usage, has_targets ? " (all means every node)" : "");
    }

    if (call->argc > 0 && command_find_verb(command, call->argv[0]) != nullptr) {
        fatal(call, EXIT_USAGE, "put the options after the subcommand: raftctl %s %s [options]",
              command->name, call->argv[0]);
    }

    if (command->args_max >= 0 && call->argc > command->args_max) {
        fatal(call, EXIT_USAGE, "unexpected argument \"%s\"; usage: raftctl %s%s%s",
              call->argv[command->args_max], command->name, command->usage[0] != 0 ? " " : "",
              command->usage);
    }
}

/* "kill n3 n4" is "kill n3,n4". */
static void join_targets(struct call *call)
{
    static char text[ARGUMENTS_TEXT]; /* the call keeps a pointer to it */
    static const char *const joined[] = {text};
    if (!command_has(call->command, COMMAND_TARGETS) || call->argc < 2) {
        return;
    }

    /* Once joined, "pause leader 5s" would be reported as the invalid target "leader,5s". */
    for (int i = 1; i < call->argc; i++) {
        const char *word = call->argv[i];
        bool is_numeric = word[0] >= '0' && word[0] <= '9' && strchr(word, ',') == nullptr;
        if (is_numeric && !raft_target_is_well_formed(word, nullptr)) {
            fatal(call, EXIT_USAGE,
                  "\"%s\" is not a target (raftctl help targets); usage: raftctl %s %s", word,
                  call->command->name, call->command->usage);
        }
    }

    if (!raft_target_join(call->argc, call->argv, text, sizeof text)) {
        fatal(call, EXIT_USAGE, "too many targets: %d", call->argc);
    }
    call->argv = joined;
    call->argc = 1;
}

static void check_arguments(struct call *call, int argc, char **argv)
{
    if (command_has(call->command, COMMAND_PASSES_WORDS) && call->options.plain > 0) {
        call->argc = call->options.plain;
    }

    check_count(call);
    join_targets(call);
    if (call->command->check != nullptr) {
        call->command->check(call);
    }
    arguments_warn_of_victims(call, argc, argv);
}

/* The name comes from --cluster, else from the cluster file in the working directory, else from
 * raft_paths_choose(). If that cluster does not exist, a parent directory may name one. */
static void choose_cluster(struct call *call)
{
    char message[256] = "";
    char name[RAFT_CLUSTER_NAME_MAX + 1] = "";
    const char *asked = options_text(&call->options, "cluster", nullptr);
    if (asked != nullptr && asked[0] == 0) {
        /* An unset variable in a script must not reach the default cluster. */
        fatal(call, EXIT_USAGE, "--cluster: the name is empty");
    }

    if (command_has(call->command, COMMAND_NO_CLUSTER)) {
        return;
    }

    if (asked == nullptr) {
        must(cluster_file_name(call, name, sizeof name));
        asked = name[0] != 0 ? name : nullptr;
    }

    must_succeed(call, raft_paths_choose(asked, name, sizeof name, message, sizeof message),
                 message);
    must(call_choose(call, name));
    project_choose(call);
}
