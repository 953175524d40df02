/* SPDX-License-Identifier: MIT
 *
 * partition: turns a kind and its arguments into a matrix of cut links (lib/library/faults), which
 * the supervisor publishes.
 */
#include <string.h>

#include "base/quote.h"
#include "command/command.h"
#include "faults/split.h"
#include "inject/fault_make.h"
#include "inject/named_client.h"
#include "waiting/successor.h"

static void check_partition(struct call *call);
static int run_partition(struct call *call);

static const struct option_row partition_options[] = {
    WAIT_OPTION,
    FLAG_OPTION(0, "add", "keep the current partitions"),
    FOR_OPTION,
    {.kind = OPTION_COUNT,
     .name = "seed",
     .metavar = "S",
     .help = "seed for choosing nodes at random",
     .env = "RAFTCTL_SEED"},
    {.kind = OPTION_SECONDS,
     .letter = 't',
     .name = "timeout",
     .metavar = "T",
     .help = "time limit for --wait (default: RAFTCTL_TIMEOUT, or 30s)"},
    {.kind = OPTION_END},
};

const struct command command_partition = {
    .name = "partition",
    .group = GROUP_FAULTS,
    .summary = "cut links between nodes",
    .usage = "GROUP... | KIND [ARGUMENT...]",
    .details = "Cuts the links between groups of nodes. The nodes that you do not list form one\n"
               "more group. A new partition replaces the current one unless you pass `--add`,\n"
               "and `heal` removes it.\n"
               "\n"
               "Instead of listing groups, you can choose a kind of partition.\n"
               "\n"
               "  isolate TARGET...  Cut these nodes off.\n"
               "  groups 1,2 3,4,5   Cut the links between these groups.\n"
               "  cut 1-2 3-4        Cut individual links, in both directions.\n"
               "  cut 1,2 3,4        Cut the links between two sides.\n"
               "  one-way A:B...     Drop the messages from A to B. You can also write `'A>B'`,\n"
               "                     quoted for the shell.\n"
               "\n"
               "For all kinds, such as `halves`, `bridge` and `ring`, and the links that each\n"
               "one cuts, see \"Partitions\" in `raftctl help raftctl-faults`.\n"
               "\n"
               "Examples:\n"
               "  raftctl partition leader --wait  # cut the leader off and time the failover\n"
               "  raftctl partition n1,n2 n3,n4,n5 --for 10s  # split five nodes into two groups",
    .options = partition_options,
    .completes = "partitions",
    .completes_rest = "ends",
    .flags = COMMAND_CLIENTS | COMMAND_FAULT_RULES,
    .ignores = {.name = "timeout", .without = "wait"},
    .args_min = 1,
    .args_max = -1,
    .check = check_partition,
    .run = run_partition,
};

[[noreturn]] static void refuse_kind(const struct call *call)
{
    const char *text = call->argv[0];
    char kinds[256] = "";
    /* Names of nodes do not count here: "majority-rings" is a mistyped kind, and no link. */
    static const struct raft_view no_names;
    struct raft_link_lists sides;
    if (strpbrk(text, "-:>") != nullptr && raft_link_lists_read(&sides, text) &&
        raft_target_is_well_formed(sides.from, &no_names) &&
        raft_target_is_well_formed(sides.to, &no_names)) {
        fatal(call, EXIT_USAGE, "\"%s\" is a link; cut it with: raftctl partition %s %s", text,
              sides.both ? "cut" : "one-way", raft_quote_word(text).text);
    }

    for (uint32_t i = 0; i < RAFT_PARTITION_COUNT; i++) {
        append(kinds, sizeof kinds, "%s%s", i == 0 ? "" : ", ",
               raft_partition_name((enum raft_partition)i));
    }
    fatal(call, EXIT_USAGE,
          "unknown partition kind \"%s\": expected one of %s. If you meant a client, start it with "
          "raftctl exec or proxy first",
          text, kinds);
}

/* Without a kind the arguments are groups. "n1-n2" alone is refused: it may also mean the link
 * between the two. */
static bool are_groups(const struct call *call)
{
    bool is_group = raft_target_is_well_formed(call->argv[0], call->view);
    bool is_link = call->argc == 1 && strchr(call->argv[0], '-') != nullptr;
    return is_group && !is_link;
}

/* Refuses "leader isolate", in which the kind follows its target. A node or a client may have the
 * name of a kind, however. */
static void check_groups(const struct call *call)
{
    if (!are_groups(call)) {
        refuse_kind(call);
    }

    const char *last = call->argv[call->argc - 1];
    enum raft_partition shape;
    if (raft_partition_parse(last, &shape) && !raft_target_is_well_formed(last, call->view)) {
        fatal(call, EXIT_USAGE, "the kind comes first, as in: raftctl partition %s %s", last,
              raft_quote_word(call->argv[0]).text);
    }
}

static void check_partition(struct call *call)
{
    enum raft_partition shape;
    bool has_shape = raft_partition_parse(call->argv[0], &shape);
    if (!has_shape && !raft_target_is_well_formed(call->argv[0], nullptr)) {
        refuse_kind(call);
    }

    fault_check(call);
    if (call->is_rehearsal && !has_shape) {
        check_groups(call);
    }
}

static int run_partition(struct call *call)
{
    struct raft_fault_line line;
    enum raft_partition shape;
    bool has_shape = raft_partition_parse(call->argv[0], &shape);

    fault_read(call, &line);
    must(call_open(call, false));
    named_client_refuse_unreached(call);

    if (!has_shape) {
        check_groups(call);
    }

    if (!has_shape || shape != RAFT_PARTITION_RANDOM) {
        call_warn_ignored(call, "this kind of partition; for a random target, set RAFTCTL_SEED",
                          "seed");
    }

    line.adds = options_given(&call->options, "add");
    line.seed = options_number(&call->options, "seed", call->view->cluster.seed ^ call->view->seq);
    return fault_make(call, &line);
}
