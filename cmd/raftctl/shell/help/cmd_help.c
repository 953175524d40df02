/* SPDX-License-Identifier: MIT
 *
 * help: prints the overview, the help of one command, or a topic.
 */
#include "help/cmd_help.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "advice/phrases.h"
#include "base/quote.h"
#include "children/node_program.h"
#include "command/arguments.h"
#include "command/command.h"
#include "failover/scratch.h"
#include "help/manual.h"
#include "help/manual_search.h"
#include "help/pager.h"
#include "judge_commands.h"
#include "output/print.h"
#include "project/recipes.h"
#include "run_commands.h"
#include "shell_commands.h"
#include "sim/sim.h"
#include "spec/program.h"
#include "top/keys.h"

static int run_help(struct call *call);

const struct command command_help = {
    .name = "help",
    .group = GROUP_NONE, /* mentioned in the usage line instead */
    .summary = "show help for a command, topic or manual page",
    .usage = "[COMMAND | TOPIC | PAGE [SECTION] | WORD...]",
    .details = "Explains a command, or shows one of these topics:\n"
               "  all             Every command and manual page.\n"
               "  COMMAND all     The complete help of `up` or `sim`.\n"
               "  keys            The keys of the dashboard.\n"
               "  conditions      The conditions for `wait` and `assert`.\n"
               "  targets         The ways to select nodes.\n"
               "  options         The options that all commands accept.\n"
               "  time            How to freeze and step a cluster.\n"
               "  sim-faults      The faults and checkers of `sim`.\n"
               "  exit-codes      The meaning of each exit code.\n"
               "  bats            A first bats test, ready to save and run.\n"
               "  bats-library    The path of the library that the test loads.\n"
               "  pytest-library  The path of the file that provides the pytest fixture.\n"
               "\n"
               "`help` also shows a page of the manual, or one of its sections. You can omit the\n"
               "prefix `raftctl-` unless a command or topic has the same name. On a terminal,\n"
               "the text is formatted and shown in `$PAGER` (default: less). In a pipe, it is\n"
               "printed as Markdown. For any other words, `help` searches the manual, shows the\n"
               "best section, and lists the next best.\n"
               "\n"
               "Examples:\n"
               "  raftctl help kill\n"
               "  raftctl help guide\n"
               "  raftctl help faults bad-links\n"
               "  raftctl help change the election timeout",
    .completes = "topics",
    .flags = COMMAND_NO_CLUSTER | COMMAND_NO_JSON,
    .ignores = {.name = "cluster"},
    .args_max = 32,
    .check = check_by_running,
    .run = run_help,
};

enum { OPTION_COLUMNS = 26 }; /* the width of "  -x, --name VALUE", before the option's help */
enum { SEARCH_LENGTH_MIN = 4 };

/* To fit two screens, the help of a command with many options is brief: it has only the first
 * paragraphs. It explains the first options of the table, and those that its paragraphs mention. */
enum { MANY_OPTIONS = 15, BRIEF_PARAGRAPHS = 3, BRIEF_OPTIONS = 7 };

static const struct {
    int code;
    const char *text;
} exits[] = {
#define X(name, value, text) {value, text},
    EXITS(X)
#undef X
};

const char *exit_text(int code)
{
    for (size_t i = 0; i < sizeof exits / sizeof exits[0]; i++) {
        if (exits[i].code == code) {
            return exits[i].text;
        }
    }
    return code > EXIT_SIGNAL ? "ended by a signal" : "unknown";
}

static int count_options(const struct option_row *rows)
{
    int count = 0;
    while (rows != nullptr && rows[count].kind != OPTION_END) {
        count++;
    }
    return count;
}

static void print_options(const struct option_row *rows, int count)
{
    for (int i = 0; i < count; i++, rows++) {
        char name[OPTION_COLUMNS];
        char help[300 + RECIPES_TEXT];
        const char *metavar = rows->metavar != nullptr ? rows->metavar : "";
        snprintf(name, sizeof name, "--%s %s", rows->name, metavar);
        snprintf(help, sizeof help, rows->env != nullptr ? "%s [%s]" : "%s", rows->help, rows->env);
        if (rows->completes != nullptr && strcmp(rows->completes, "recipes") == 0) {
            char names[RECIPES_TEXT];
            recipes_list(", ", names);
            append(help, sizeof help, "%s%s", names[0] != 0 ? ": " : "", names);
        }

        printf(rows->letter != 0 ? "  -%c, " : "      ", rows->letter);
        printf("%-*s", OPTION_COLUMNS - (int)strlen("  -x, "), name);
        print_wrapped(help, OPTION_COLUMNS);
    }
}

/* Returns the length of the first paragraphs of a text, without the newlines after them. */
static size_t measure_paragraphs(const char *text, int count)
{
    const char *end = text;
    for (int i = 0; i < count; i++) {
        end = strstr(end + strspn(end, "\n"), "\n\n");
        if (end == nullptr) {
            return strlen(text);
        }
    }
    return (size_t)(end - text);
}

static bool mentions_option(const char *text, size_t length, const struct option_row *row)
{
    for (const char *at = strstr(text, "--"); at != nullptr && at < text + length;
         at = strstr(at + 2, "--")) {
        size_t name_length = strspn(at + 2, "abcdefghijklmnopqrstuvwxyz-");
        if (name_length == strlen(row->name) && strncmp(at + 2, row->name, name_length) == 0) {
            return true;
        }
    }
    return false;
}

static void print_brief(const struct command *command)
{
    size_t length = measure_paragraphs(command->details, BRIEF_PARAGRAPHS);
    printf("\n%.*s\n", (int)length, command->details);

    char names[1024] = "Also:";
    printf("\noptions:\n");
    for (int i = 0; command->options[i].kind != OPTION_END; i++) {
        const struct option_row *row = &command->options[i];
        if (i < BRIEF_OPTIONS || mentions_option(command->details, length, row)) {
            print_options(row, 1);
        } else {
            append(names, sizeof names, " --%s", row->name);
        }
    }

    printf("\n");
    print_wrapped(names, 2);
    printf("For these options and the exit codes, run: raftctl help %s all\n", command->name);
}

static void print_command(const struct command *command, bool wants_all)
{
    char usage[200];
    snprintf(usage, sizeof usage, "raftctl [-c NAME] %s%s%s%s", command->name,
             command->options != nullptr ? " [options]" : "", command->usage[0] != 0 ? " " : "",
             command->usage);
    print_wrapped(usage, printf("usage: "));

    printf("\n%s", command->summary);
    if (command->alias != nullptr) {
        printf(" (also: %s)", command->alias);
    }
    printf("\n");

    int options_count = count_options(command->options);
    if (options_count >= MANY_OPTIONS && !wants_all) {
        print_brief(command);
        return;
    }

    if (command->details != nullptr) {
        printf("\n%s\n", command->details);
    }
    if (command->options != nullptr) {
        printf("\noptions:\n");
        print_options(command->options, options_count);
    }
}

/* With the names of the other commands it fits a terminal of 24 lines. Each heading is a way
 * through the manual (manual_pages.c), and names its first page. */
static const char overview[] =
    "raftctl runs Raft clusters on this machine for you to watch, break and test.\n"
    "usage: raftctl [-c NAME] COMMAND [ARGUMENT...]\n"
    "Learn and experiment (read: raftctl help guide)\n"
    "  up 5                start five nodes; top shows them; down stops them\n"
    "  kill leader --wait  time the next election; start down restarts the node\n"
    "  partition n1        cut n1 off; heal removes all faults; faults lists them\n"
    "  timeline            show who led when; bench failover measures many failovers\n"
    "  help bats           print a first test; wait new-leader waits in a test\n"
    "  lab                 do exercises; sim finds bugs, or plays scenes (--scene)\n"
    "Test and operate a server or an application (read: raftctl help operations)\n"
    "  up --like etcd      run real etcd servers; status lists the nodes\n"
    "  member replace n1   replace a node; restart n1 --program NEW upgrades it\n"
    "  backup FILE         save the cluster's data; restore FILE brings it back\n"
    "  chaos               inject random faults; check tests Raft's invariants\n"
    "  test -- COMMAND     run your tests on a cluster; exec lets faults hit a client\n"
    "Embed and deploy (read: raftctl help embed)\n"
    "  up --embedded       run your own program, with raftctl's Raft inside it\n"
    "  export              write the files for real hosts; connect monitors them\n";

static bool is_in_overview(const struct command *command)
{
    char line[32];
    char clause[32];
    snprintf(line, sizeof line, "\n  %s ", command->name);
    snprintf(clause, sizeof clause, "; %s ", command->name);
    return strstr(overview, line) != nullptr || strstr(overview, clause) != nullptr;
}

static void print_overview(void)
{
    char names[1024] = "Also:";
    for (uint32_t i = 0; i < commands_count; i++) {
        if (!command_has(commands[i], COMMAND_HIDDEN) && !is_in_overview(commands[i])) {
            append(names, sizeof names, " %s", commands[i]->name);
        }
    }
    fputs(overview, stdout);
    print_wrapped(names, 2); /* A small indent keeps the overview on one screen. */
    printf("More: help COMMAND, help all, or help WORDS to search the manual\n");
}

static void print_all(void)
{
    static const struct {
        enum command_group group;
        const char *heading;
    } groups[] = {{GROUP_CLUSTERS, "Clusters"}, {GROUP_WATCH, "Status and history"},
                  {GROUP_NODES, "Nodes"},       {GROUP_FAULTS, "Faults (help raftctl-faults)"},
                  {GROUP_DATA, "Data"},         {GROUP_TIME, "Time (help time)"},
                  {GROUP_TOOLS, "Tools"}};

    for (size_t g = 0; g < sizeof groups / sizeof groups[0]; g++) {
        printf("%s\n", groups[g].heading);
        for (uint32_t i = 0; i < commands_count; i++) {
            bool is_listed = !command_has(commands[i], COMMAND_HIDDEN);
            if (commands[i]->group == groups[g].group && is_listed) {
                printf("  %-15s %s\n", commands[i]->name, commands[i]->summary);
            }
            if (commands[i] == &command_bench && commands[i]->group == groups[g].group) {
                printf("  %-15s %s\n", command_failover.name, command_failover.summary);
            }
        }
    }

    printf("  %-15s %s\n", command_version.name, command_version.summary);
    printf("  %-15s %s\n", command_help.name, command_help.summary);

    printf("\nTopics (raftctl help TOPIC)\n"
           "  keys, conditions, targets, options, time, sim-faults, exit-codes, bats\n");
    manual_print_index();
}

static void print_keys(void)
{
    size_t count = 0;
    const struct top_key *keys = top_keys(&count);
    for (const struct top_key *key = keys; key < keys + count; key++) {
        char letter[2];
        if (key->section != nullptr) {
            printf("%s\n", key->section);
        }
        printf("  %-6s %s%s\n", top_key_label(key->key, letter), key->help,
               key->simulated ? " (sim --top)" : "");
    }
}

static const char targets_help[] =
    "n1, 1                 a node by its id, or by its name in the cluster file\n"
    "n1,n3  n1-n3          several nodes\n"
    "leader  candidate     the nodes in this role\n"
    "followers  follower   all followers, or one of them\n"
    "minority  majority    a random minority or majority, which is printed\n"
    "up  down  paused      the nodes whose process is in this state\n"
    "voters  learners      the members of this kind\n"
    "all  !n1  all,!leader every node; ! excludes nodes\n";

static const char time_help[] =
    "Raft is driven by timeouts. raftctl can stop the clock of the whole cluster:\n"
    "messages then wait at the nodes, no timer fires, and nothing is lost.\n\n"
    "  raftctl freeze                  stop time\n"
    "  raftctl held                    list the pending inputs\n"
    "  raftctl step                    one node processes the oldest input\n"
    "  raftctl step --change           the same, but skip inputs that change nothing\n"
    "  raftctl step n2                 n2 processes its next input\n"
    "  raftctl step --until leader     step until a condition holds (help wait)\n"
    "  raftctl held deliver n2.7       deliver this message next; also drop, copy\n"
    "  raftctl thaw                    resume time\n\n"
    "  raftctl break add role=leader   freeze when a node becomes leader\n"
    "  raftctl wait break              wait for the breakpoint\n"
    "  raftctl continue                run to the next breakpoint\n\n"
    "  raftctl put colour blue &       requests wait too: run them in the background\n"
    "  raftctl web                     the same with buttons, in a browser\n\n"
    "To reproduce Figures 7 and 8 of the Raft paper, see raftctl help raftctl-time.\n";

#define X(name, text, what) "\n  " text ": " what
#define SIM_FAULTS          RAFT_SIM_FAULTS(X)

static const char sim_faults_help[] =
    "Faults:" SIM_FAULTS "\n"
    "\n"
    "All commands accept `hold` for `hang`, `delay` for `slow`, `fail` for `io`, and\n"
    "`dup` or `twice` for `duplicate`.\n"
    "\n"
    "Checkers for `--without`, which also accepts the spelling that `check` uses:\n"
    "  election-safety one-vote leader-append-only log-matching leader-completeness\n"
    "  state-machine-safety monotone durable-promises commitment configuration-safety\n"
    "  progress thrift exactly-once linearizability liveness catch-up\n"
    "\n"
    "`commitment` checks that committed entries are on a majority of the disks,\n"
    "`progress` that a leader commits as soon as it can, and `thrift` that it sends\n"
    "no unnecessary appends.\n";

static const char bats_example[] =
    "setup() { cluster_up 3; }\n"
    "teardown() { cluster_down; }\n\n"
    "@test \"a value outlives its leader\" {\n"
    "  raftctl put colour blue\n"
    "  raftctl kill leader\n"
    "  raftctl wait new-leader\n"
    "  [ \"$(raftctl get colour)\" = blue ]\n"
    "  raftctl start all\n"
    "  raftctl wait healthy converged # every node is up and has caught up\n"
    "}\n";

/* Finds a folder of this installation, by its path from the folder of the programs. */
static void find_own_folder(const struct call *call, const char *relative, char folder[PATH_MAX])
{
    char beside[PATH_MAX] = "";
    if (!find_installed(relative, beside, sizeof beside) || realpath(beside, folder) == nullptr) {
        fatal(call, EXIT_FALSE, "directory %s does not exist; reinstall raftctl", beside);
    }
}

/* Prints a whole test file. It names a path only if it could not find raftctl here otherwise. */
static void print_bats(const struct call *call)
{
    const char *chosen = getenv("RAFTCTL_BIN");
    printf("# Needs raftctl in PATH, or its path in RAFTCTL_BIN. See raftctl help guide.\n"
           "# To cut off your own client in a test, see raftctl help exec.\n");
    if ((chosen == nullptr || chosen[0] == 0) && !raft_spec_program_is_installed("raftctl")) {
        char folder[PATH_MAX];
        find_own_folder(call, ".", folder);
        printf("PATH=$PATH:%s # only for this machine, where raftctl is in neither\n",
               raft_quote_word(folder).text);
    }
    printf("load \"$(\"${RAFTCTL_BIN:-raftctl}\" help bats-library)\"\n\n%s", bats_example);
}

static void print_library_path(const struct call *call, const char *name)
{
    char folder[PATH_MAX];
    find_own_folder(call, "../share/raftctl", folder);
    printf("%s/%s\n", folder, name);
}

/* Those that run_help() prefers to a page of the same name. */
static const char *const topics[] = {"all",     "keys",         "conditions",    "targets",
                                     "options", "time",         "sim-faults",    "exit-codes",
                                     "bats",    "bats-library", "pytest-library"};

static bool is_command_or_topic(const char *name)
{
    for (size_t i = 0; i < sizeof topics / sizeof topics[0]; i++) {
        if (strcmp(name, topics[i]) == 0) {
            return true;
        }
    }
    return command_find(name) != nullptr;
}

static void print_page_names(void)
{
    static const char prefix[] = "raftctl-";

    struct manual manual;
    manual_list_pages(&manual);
    for (size_t i = 0; i < manual.count; i++) {
        char name[MANUAL_NAME_BYTES];
        manual_write_topic(&manual, &manual.pages[i], name);

        const char *brief = raft_text_starts_with(name, prefix) ? name + strlen(prefix) : name;
        puts(is_command_or_topic(brief) ? name : brief);
    }
}

void help_print_names(struct call *)
{
    for (uint32_t i = 0; i < commands_count; i++) {
        if (!command_has(commands[i], COMMAND_HIDDEN)) {
            puts(commands[i]->name);
        }
    }

    for (size_t i = 0; i < sizeof topics / sizeof topics[0]; i++) {
        puts(topics[i]);
    }
    print_page_names();
}

void help_print_orientation(const char *word)
{
    /* A very short word would match by chance. */
    char sections[1024] = "";
    if (strlen(word) >= SEARCH_LENGTH_MIN) {
        struct manual_hits hits;
        manual_find(word, MANUAL_TITLES, &hits);
        manual_list_hits(&hits, 0, sections, sizeof sections);
    }

    fprintf(stderr,
            "%s  common commands: up, down, status, top, logs, kill, start, partition, heal, put, "
            "get\n",
            sections);
}

/* Someone who asks about an operating system wants to know whether raftctl runs on it. */
static bool is_system_name(const char *topic)
{
    static const char *const systems[] = {"linux",  "debian", "ubuntu", "fedora",  "arch",
                                          "alpine", "mac",    "macos",  "windows", "wsl"};
    for (size_t i = 0; i < sizeof systems / sizeof systems[0]; i++) {
        if (strcasecmp(topic, systems[i]) == 0) {
            return true;
        }
    }
    return false;
}

static void print_system(const char *topic)
{
    const char *name = strcasecmp(topic, "mac") == 0 ? "macos" : topic;
    char sections[1024] = "";
    manual_print_rows("raftctl-install", name);
    struct manual_hits hits;
    manual_find(name, MANUAL_TEXT, &hits);
    manual_list_hits(&hits, 0, sections, sizeof sections);
    printf("%s  to learn how to install raftctl, run: raftctl help install\n", sections);
}

/* Returns the command that a topic probably stands for, or nullptr if the manual answers better. */
static const char *guess_command(const char *topic, const struct manual_hits *hits)
{
    if (hits->is_exact || topic[0] == '\0') {
        return nullptr;
    }

    /* A word that the manual uses is no misspelling, but may be another tool's command. */
    if (hits->count > 0 && phrases_synonym(topic) == nullptr) {
        return nullptr;
    }
    return command_nearest(topic);
}

static int refuse_topic(const struct call *call, const char *topic, const char *guess,
                        const struct manual_hits *hits)
{
    char advice[96] = "";
    if (guess != nullptr) {
        append(advice, sizeof advice, "; did you mean %s?", guess);
    }

    char sections[1024] = "";
    manual_list_hits(hits, 0, sections, sizeof sections);

    int code = complain(call, EXIT_USAGE, "unknown topic \"%s\"%s", topic, advice);
    fprintf(stderr, "%s  to list all commands and manual pages, run: raftctl help all\n", sections);
    return code;
}

static int search_manual(const struct call *call, const char *words)
{
    struct manual_hits hits;
    manual_find(words, MANUAL_TEXT, &hits);

    /* The fields of JSON are not in the manual, but in a schema. */
    bool may_name_field = hits.count == 0 || strchr(words, '_') != nullptr;
    if (may_name_field && strcasestr(words, "json") != nullptr &&
        manual_show("raftctl-json look-up-a-field")) {
        return EXIT_DONE;
    }

    const char *guess = guess_command(words, &hits);
    if (guess != nullptr || hits.count == 0) {
        return refuse_topic(call, words, guess, &hits);
    }

    char topic[MANUAL_TOPIC_BYTES];
    char footer[1024];
    manual_write_section_topic(&hits.sections[0], topic);
    raft_text_format(footer, sizeof footer, "This was the best match: raftctl help %s\n", topic);
    manual_list_hits(&hits, 1, footer, sizeof footer);

    const struct command *command = manual_section_command(&hits.sections[0]);
    if (command != nullptr) {
        print_command(command, true);
        printf("\n%s", footer);
        return EXIT_DONE;
    }

    if (!manual_show_section(&hits.sections[0], footer)) {
        return refuse_topic(call, words, nullptr, &hits);
    }
    return EXIT_DONE;
}

static int run_help(struct call *call)
{
    bool wants_all = call->argc > 1 && strcmp(call->argv[call->argc - 1], "all") == 0;
    int words = wants_all ? call->argc - 1 : call->argc;

    char topic[256] = "";
    for (int i = 0; i < words; i++) {
        append(topic, sizeof topic, "%s%s", i > 0 ? " " : "", call->argv[i]);
    }

    const struct command *command = command_find(topic);
    if (call->argc == 0) {
        print_overview();
    } else if (strcmp(topic, "all") == 0) {
        pager_show_output(print_all);
    } else if (strcmp(topic, "keys") == 0) {
        print_keys();
    } else if (strcmp(topic, "conditions") == 0) {
        printf("%s\n", command_wait.details);
    } else if (strcmp(topic, "exit-codes") == 0) {
        for (size_t i = 0; i < sizeof exits / sizeof exits[0]; i++) {
            printf("%4d  %s\n", exits[i].code, exits[i].text);
        }
    } else if (strcmp(topic, "options") == 0) {
        print_options(global_options, count_options(global_options));
    } else if (strcmp(topic, "targets") == 0) {
        fputs(targets_help, stdout);
    } else if (strcmp(topic, "time") == 0) {
        fputs(time_help, stdout);
    } else if (strcmp(topic, "sim-faults") == 0) {
        fputs(sim_faults_help, stdout);
    } else if (strcmp(topic, "bats") == 0) {
        print_bats(call);
    } else if (strcmp(topic, "bats-library") == 0) {
        print_library_path(call, "load.bash");
    } else if (strcmp(topic, "pytest-library") == 0) {
        print_library_path(call, "raftctl_pytest.py");
    } else if (command != nullptr &&
               (!command_has(command, COMMAND_HIDDEN) || strchr(topic, ' ') != nullptr)) {
        print_command(command, wants_all);
    } else if (is_system_name(topic)) {
        print_system(topic);
    } else if (!manual_show(topic)) {
        return search_manual(call, topic);
    }
    return EXIT_DONE;
}
