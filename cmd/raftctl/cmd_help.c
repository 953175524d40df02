/* SPDX-License-Identifier: MIT
 *
 * help: prints the overview, the help of one command, or a topic.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/quote.h"
#include "common/command.h"
#include "common/node_program.h"
#include "common/print.h"
#include "spec/program.h"

static int run_help(struct call *call);

const struct command command_help = {
    .name = "help",
    .group = GROUP_NONE, /* mentioned in the usage line instead */
    .summary = "explain a command",
    .usage = "[COMMAND]",
    .details = "help options, help targets and help exit-codes explain what all commands share;\n"
               "help time how to stop a cluster and go on message by message.\n"
               "help bats prints a first test for bats, help bats-library the file it loads.",
    .completes = "commands",
    .flags = COMMAND_NO_CLUSTER | COMMAND_NO_JSON,
    .args_max = 2,
    .run = run_help,
};

enum { OPTION_COLUMNS = 26 }; /* the width of "  -x, --name VALUE", before the option's help */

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

static void print_options(const struct option_row *rows)
{
    for (; rows != NULL && rows->kind != OPTION_END; rows++) {
        char name[OPTION_COLUMNS];
        char help[300];
        const char *metavar = rows->metavar != NULL ? rows->metavar : "";
        snprintf(name, sizeof name, "--%s %s", rows->name, metavar);
        snprintf(help, sizeof help, rows->env != NULL ? "%s [%s]" : "%s", rows->help, rows->env);
        printf(rows->letter != 0 ? "  -%c, " : "      ", rows->letter);
        printf("%-*s", OPTION_COLUMNS - (int)strlen("  -x, "), name);
        print_wrapped(help, OPTION_COLUMNS);
    }
}

static void print_command(const struct command *command)
{
    char usage[200];
    snprintf(usage, sizeof usage, "usage: raftctl [-c NAME] %s%s%s%s", command->name,
             command->options != NULL ? " [options]" : "", command->usage[0] != 0 ? " " : "",
             command->usage);
    print_wrapped(usage, (int)strlen("usage: "));
    printf("\n%s", command->summary);
    if (command->alias != NULL) {
        printf(" (also: %s)", command->alias);
    }
    printf("\n");
    if (command->details != NULL) {
        printf("\n%s\n", command->details);
    }
    if (command->options != NULL) {
        printf("\noptions:\n");
        print_options(command->options);
    }
}

/* The overview has two columns. With its five other lines it fits a terminal of 24 lines. */
enum { COLUMN_LINES = 19, COLUMN_BYTES = 40 };

struct help_column {
    uint32_t count;
    char lines[COLUMN_LINES][COLUMN_BYTES];
};

/* Adds the heading of a group and its commands. */
static void add_group(struct help_column *column, const char *heading, enum command_group group)
{
    snprintf(column->lines[column->count++], COLUMN_BYTES, "%s", heading);
    for (uint32_t i = 0; i < commands_count; i++) {
        if (commands[i]->group == group && (commands[i]->flags & COMMAND_HIDDEN) == 0) {
            ASSERT(column->count < COLUMN_LINES);
            snprintf(column->lines[column->count++], COLUMN_BYTES, "  %-10s %s", commands[i]->name,
                     commands[i]->summary);
        }
    }
}

static void print_group_in_one_line(const char *heading, enum command_group group, const char *page)
{
    printf("%s", heading);
    for (uint32_t i = 0; i < commands_count; i++) {
        if (commands[i]->group == group) {
            printf("  %s", commands[i]->name);
        }
    }
    printf("  %s\n", page);
}

static void print_overview(void)
{
    struct help_column left = {0};
    struct help_column right = {0};
    add_group(&left, "Clusters", GROUP_CLUSTERS);
    add_group(&left, "Status and history", GROUP_WATCH);
    add_group(&right, "Time (man 7 raftctl-time)", GROUP_TIME);
    add_group(&right, "Faults (man 7 raftctl-faults)", GROUP_FAULTS);
    printf("usage: raftctl [-c NAME] COMMAND .. help COMMAND|options|targets|time|exit-codes\n");
    printf("Learn these first: up, status, put, kill, freeze, step, thaw, down\n");
    for (uint32_t i = 0; i < COLUMN_LINES; i++) {
        int left_width = right.lines[i][0] != 0 ? COLUMN_BYTES : 0; /* no blanks at the end */
        printf("%-*s%s\n", left_width, left.lines[i], right.lines[i]);
    }
    print_group_in_one_line("Nodes", GROUP_NODES, "man raftctl");
    print_group_in_one_line("Data ", GROUP_DATA, "bench failover");
    print_group_in_one_line("Tools", GROUP_TOOLS, "help bats");
}

static const char targets_help[] =
    "n1, 1                 a node by its id, or by its name in the cluster file\n"
    "n1,n3  n1-n3          several nodes\n"
    "leader  candidate     the nodes in this role\n"
    "followers  follower   all followers, or one of them\n"
    "minority  majority    so many nodes, chosen at random and printed\n"
    "up  down  paused      the nodes whose process is in this state\n"
    "voters  learners      the members of this kind\n"
    "all  !n1  all,!leader every node; ! leaves nodes out\n";

static const char time_help[] =
    "Raft is driven by timeouts. raftctl can stop the time of the whole cluster:\n"
    "messages then wait at the nodes, no timer ends, and nothing is lost.\n\n"
    "  raftctl freeze                  stop time\n"
    "  raftctl held                    what waits\n"
    "  raftctl step                    one node processes the oldest input\n"
    "  raftctl step n2                 the next input of n2\n"
    "  raftctl step --until leader     until the condition is true (help wait)\n"
    "  raftctl held deliver n2.7       this message next; also drop and copy\n"
    "  raftctl thaw                    time goes on\n\n"
    "  raftctl break add role=leader   stop by itself when a node becomes leader\n"
    "  raftctl wait break              until it has stopped\n"
    "  raftctl continue                go on until the next stop\n\n"
    "  raftctl put colour blue &       requests wait too: run them in the background\n"
    "  raftctl web                     the same with buttons, in a browser\n\n"
    "man 7 raftctl-time plays Figures 7 and 8 of the Raft paper in this way.\n";

static const char bats_example[] = "setup() { cluster_up 3; }\n"
                                   "teardown() { cluster_down --fail-on-crash; }\n\n"
                                   "@test \"a value outlives its leader\" {\n"
                                   "  raftctl put colour blue\n"
                                   "  raftctl kill leader\n"
                                   "  raftctl wait new-leader\n"
                                   "  [ \"$(raftctl get colour)\" = blue ]\n"
                                   "}\n";

/* Finds a folder of this installation, by its path from the folder of the programs. */
static void find_own_folder(const struct call *call, const char *relative, char folder[PATH_MAX])
{
    char beside[PATH_MAX] = "";
    if (!find_node_program(relative, beside, sizeof beside) || realpath(beside, folder) == NULL) {
        fatal(call, EXIT_FALSE, "there is no folder %s: install raftctl again", beside);
    }
}

/* Prints a whole test file. It names a path only if it could not find raftctl here otherwise. */
static void print_bats(const struct call *call)
{
    const char *chosen = getenv("RAFTCTL_BIN");
    printf("# Needs raftctl in PATH, or its path in RAFTCTL_BIN. See man 7 raftctl-guide.\n");
    if ((chosen == NULL || chosen[0] == 0) && !raft_spec_program_is_installed("raftctl")) {
        char folder[PATH_MAX];
        find_own_folder(call, ".", folder);
        printf("PATH=$PATH:%s # only for this machine, where raftctl is in neither\n",
               raft_quote_word(folder).text);
    }
    printf("load \"$(\"${RAFTCTL_BIN:-raftctl}\" help bats-library)\"\n\n%s", bats_example);
}

static int run_help(struct call *call)
{
    char topic[128] = "";
    for (int i = 0; i < call->argc; i++) {
        append(topic, sizeof topic, "%s%s", i > 0 ? " " : "", call->argv[i]);
    }
    const struct command *command = command_find(topic);
    if (call->argc == 0) {
        print_overview();
    } else if (strcmp(topic, "exit-codes") == 0) {
        for (size_t i = 0; i < sizeof exits / sizeof exits[0]; i++) {
            printf("%4d  %s\n", exits[i].code, exits[i].text);
        }
    } else if (strcmp(topic, "options") == 0) {
        print_options(global_options);
    } else if (strcmp(topic, "targets") == 0) {
        fputs(targets_help, stdout);
    } else if (strcmp(topic, "time") == 0) {
        fputs(time_help, stdout);
    } else if (strcmp(topic, "bats") == 0) {
        print_bats(call);
    } else if (strcmp(topic, "bats-library") == 0) {
        char folder[PATH_MAX];
        find_own_folder(call, "../share/raftctl", folder);
        printf("%s/load.bash\n", folder);
    } else if (command != NULL &&
               ((command->flags & COMMAND_HIDDEN) == 0 || strchr(topic, ' ') != NULL)) {
        print_command(command);
    } else {
        char advice[64];
        command_describe_unknown(topic, advice, sizeof advice);
        return complain(call, EXIT_USAGE, "no command %s%s", topic, advice);
    }
    return EXIT_DONE;
}
