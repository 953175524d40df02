/* SPDX-License-Identifier: MIT
 *
 * partition: turns a kind and its arguments into a matrix of cut links (lib/library/faults), which
 * the supervisor publishes.
 */
#include <string.h>

#include "base/quote.h"
#include "common/command.h"
#include "common/successor.h"
#include "faults/split.h"
#include "inject/fault_make.h"

static int run_partition(struct call *call);

static const struct option_row partition_options[] = {
    WAIT_OPTION,
    FLAG_OPTION(0, "add", "keep the present partitions"),
    FOR_OPTION,
    {.kind = OPTION_COUNT,
     .name = "seed",
     .metavar = "S",
     .help = "seed of the random choice",
     .env = "RAFTCTL_SEED"},
    {.kind = OPTION_SECONDS,
     .letter = 't',
     .name = "timeout",
     .since = 6,
     .metavar = "T",
     .help = "time limit of --wait (RAFTCTL_TIMEOUT, or 30)"},
    {.kind = OPTION_END},
};

const struct command command_partition = {
    .name = "partition",
    .group = GROUP_FAULTS,
    .summary = "cut links between nodes",
    .usage = "GROUP.. | KIND [ARGUMENT..]",
    .details = "partition n1,n2 n3,n4,n5 cuts between these groups; unnamed nodes form one more.\n"
               "Kinds: halves, random, isolate TARGET.., groups 1,2 3,4,5, cut A-B .. (both\n"
               "ways), one-way A:B .. (messages from A to B are lost), bridge [NODE], ring,\n"
               "majority-ring, star NODE, chain.\n"
               "cut 1,2 3,4 cuts between two sides; cut 1-2 3-4 cuts two links. A link may also\n"
               "be written 'A>B', in quotes for the shell. A new partition replaces the present\n"
               "one; --add keeps both. help raftctl-faults shows the links that each kind cuts.",
    .options = partition_options,
    .completes = "partitions",
    .completes_rest = "ends",
    .flags = COMMAND_CLIENTS,
    .args_min = 1,
    .args_max = -1,
    .run = run_partition,
};

static _Noreturn void refuse_kind(const struct call *call)
{
    const char *text = call->argv[0];
    char kinds[256] = "";
    /* Names of nodes do not count here: "majority-rings" is a mistyped kind, and no link. */
    static const struct raft_view no_names;
    struct raft_link_lists sides;
    if (strpbrk(text, "-:>") != NULL && raft_link_lists_read(&sides, text) &&
        raft_target_is_well_formed(sides.from, &no_names) &&
        raft_target_is_well_formed(sides.to, &no_names)) {
        fatal(call, EXIT_USAGE, "\"%s\" is a link: raftctl partition %s %s", text,
              sides.both ? "cut" : "one-way", raft_quote_word(text).text);
    }

    for (uint32_t i = 0; i < RAFT_PARTITION_COUNT; i++) {
        append(kinds, sizeof kinds, "%s%s", i == 0 ? "" : ", ",
               raft_partition_name((enum raft_partition)i));
    }
    fatal(call, EXIT_USAGE, "no kind \"%s\" (there is: %s)", text, kinds);
}

/* Without a kind the arguments are groups. "n1-n2" alone is refused: it may also mean the link
 * between the two. */
static bool are_groups(const struct call *call)
{
    bool is_group = raft_target_is_well_formed(call->argv[0], call->view);
    bool is_link = call->argc == 1 && strchr(call->argv[0], '-') != NULL;
    return is_group && !is_link;
}

static int run_partition(struct call *call)
{
    struct raft_fault_line line;
    enum raft_partition shape;
    bool has_shape = raft_partition_parse(call->argv[0], &shape);
    if (!has_shape && !raft_target_is_well_formed(call->argv[0], NULL)) {
        refuse_kind(call);
    }

    fault_read(call, &line);
    must(call_open(call, false));
    if (!has_shape && !are_groups(call)) {
        refuse_kind(call);
    }

    line.adds = options_given(&call->options, "add");
    line.seed = options_number(&call->options, "seed", call->view->cluster.seed ^ call->view->seq);
    return fault_make(call, &line);
}
