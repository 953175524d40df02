/* SPDX-License-Identifier: MIT
 *
 * partition: turns a kind and its arguments into a matrix of cut links (lib/library/faults), which
 * the supervisor publishes.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/quote.h"
#include "chaos/fault_make.h"
#include "common/command.h"
#include "faults/split.h"

static int run_partition(struct call *call);

static const struct option_row partition_options[] = {
    FLAG_OPTION(0, "add", "keep the present partitions"),
    FOR_OPTION,
    {.kind = OPTION_COUNT,
     .name = "seed",
     .metavar = "S",
     .help = "seed of the random choice",
     .env = "RAFTCTL_SEED"},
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
               "one; --add keeps both. man 7 raftctl-faults shows the links that each kind cuts.",
    .options = partition_options,
    .completes = "partitions",
    .completes_rest = "targets",
    .args_min = 1,
    .args_max = -1,
    .run = run_partition,
};

/* The partition while its arguments are read. */
struct shape {
    struct raft_partition_spec spec;
    bool is_kind_given; /* else all arguments are groups */
    uint64_t seed;
    struct raft_random random;
    struct raft_fault fault;
};

static _Noreturn void refuse_kind(const struct call *call);
static bool are_groups(const struct call *call);
static void begin_shape(const struct call *call, struct shape *shape);
static void cut_by_arguments(const struct call *call, struct shape *shape);
static void send_shape(struct call *call, struct shape *shape);

static int run_partition(struct call *call)
{
    struct shape shape = {.fault.rule = "partition"};
    shape.is_kind_given = raft_partition_parse(call->argv[0], &shape.spec.kind);
    if (!shape.is_kind_given && !raft_target_is_well_formed(call->argv[0], NULL)) {
        refuse_kind(call);
    }
    fault_check_duration(call);
    must(call_open(call, false));
    if (!shape.is_kind_given) {
        shape.spec.kind = RAFT_PARTITION_GROUPS;
        if (!are_groups(call)) {
            refuse_kind(call);
        }
    }
    begin_shape(call, &shape);
    cut_by_arguments(call, &shape);
    send_shape(call, &shape);
    return EXIT_DONE;
}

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

/* Sets the nodes and the seed, and begins fault.rule: the partition as the words of a command. */
static void begin_shape(const struct call *call, struct shape *shape)
{
    const struct raft_view *view = call->view;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        shape->spec.slots[shape->spec.slots_count++] = view->nodes[i].slot;
    }
    shape->seed = options_number(&call->options, "seed", view->cluster.seed ^ view->seq);
    raft_random_seed(&shape->random, shape->seed);
    shape->spec.random = &shape->random;
    if (shape->is_kind_given) {
        append(shape->fault.rule, sizeof shape->fault.rule, " %s", call->argv[0]);
    }
}

/* Adds the links that the spec cuts. */
static void cut_links(const struct call *call, struct shape *shape)
{
    char message[256] = "";
    must_succeed(call, raft_partition_make(&shape->spec, &shape->fault, message, sizeof message),
                 message);
}

/* Cuts the links between two sides. If one of them names all nodes, it means all but those of the
 * other side. */
static void cut_between(const struct call *call, struct shape *shape, const char *from,
                        const char *to)
{
    struct raft_fault *fault = &shape->fault;
    struct fault_nodes all;
    struct fault_nodes a;
    struct fault_nodes b;
    fault_find_nodes(call, "all", &all);
    fault_find_nodes(call, from, &a);
    fault_find_nodes(call, to, &b);
    /* The mask of "all" also has the bit for nodes that are added later. */
    bool is_all_from = (a.mask | RAFT_FAULT_LATER_BIT) == all.mask;
    bool is_all_to = (b.mask | RAFT_FAULT_LATER_BIT) == all.mask;
    if (is_all_from && is_all_to) {
        fatal(call, EXIT_USAGE, "%s: name some nodes on one side", call->argv[0]);
    }
    a.mask &= is_all_from ? ~b.mask : UINT64_MAX;
    b.mask &= is_all_to ? ~a.mask : UINT64_MAX;
    shape->spec.groups[0] = a.mask;
    shape->spec.groups[1] = b.mask;
    shape->spec.groups_count = 2;
    bool is_cut = shape->spec.kind == RAFT_PARTITION_CUT;
    char side_names[2][RAFT_FAULT_TEXT];
    fault_mask_text(call->view, a.mask, side_names[0], sizeof side_names[0]);
    fault_mask_text(call->view, b.mask, side_names[1], sizeof side_names[1]);
    append(fault->target, sizeof fault->target, "%s%s%c%s", fault->target[0] == 0 ? "" : " ",
           side_names[0], is_cut ? '-' : '>', side_names[1]);
    append(fault->rule, sizeof fault->rule, " %s%c%s", a.words, is_cut ? '-' : '>', b.words);
    cut_links(call, shape);
}

/* Parses and cuts links (n1:n2 ..), or one link between two sides (1,2 3,4). For the kind `cut` a
 * dash makes a link; for `one-way` it makes a range of nodes. */
static void cut_given_links(const struct call *call, struct shape *shape)
{
    bool is_cut = shape->spec.kind == RAFT_PARTITION_CUT;
    const char *example = is_cut ? "n1-n2" : "n1:n2";
    int links = 0;
    for (int i = 1; i < call->argc; i++) {
        if (strpbrk(call->argv[i], is_cut ? "-:>" : ":>") != NULL) {
            links++;
        }
    }
    if (links == 0 && call->argc == 3) {
        cut_between(call, shape, call->argv[1], call->argv[2]);
        return;
    }
    if (links == 0 || links != call->argc - 1) {
        fatal(call, EXIT_USAGE, "%s needs links (%s ..) or two sides (1,2 3,4)%s", call->argv[0],
              example, links > 0 ? ", not both" : "");
    }
    for (int i = 1; i < call->argc; i++) {
        struct raft_link_lists sides;
        if (!raft_link_lists_read(&sides, call->argv[i])) {
            fatal(call, EXIT_USAGE, "%s: \"%s\" is no link: %s (targets both)", call->argv[0],
                  call->argv[i], example);
        }
        if (is_cut != sides.both) {
            fatal(call, EXIT_USAGE,
                  "cut: \"%s\" is one way, cut is both ways: write n1-n2, or partition "
                  "one-way %s",
                  call->argv[i], raft_quote_word(call->argv[i]).text);
        }
        cut_between(call, shape, sides.from, sides.to);
    }
}

static void parse_groups(const struct call *call, struct shape *shape)
{
    int first = shape->is_kind_given ? 1 : 0;
    if (call->argc == first) {
        fatal(call, EXIT_USAGE, "groups needs groups: 1,2 3,4,5");
    }
    for (int i = first; i < call->argc; i++) {
        if (i - first >= RAFT_NODES_MAX) {
            fatal(call, EXIT_USAGE, "more groups than nodes");
        }
        struct fault_nodes group;
        fault_find_nodes(call, call->argv[i], &group);
        shape->spec.groups[shape->spec.groups_count++] = group.mask;
        append(shape->fault.rule, sizeof shape->fault.rule, " %s", group.words);
    }
}

static void parse_target(const struct call *call, struct shape *shape)
{
    char text[ARGUMENTS_TEXT];
    if (call->argc == 1) {
        fatal(call, EXIT_USAGE, "%s needs a target, like leader or n1", call->argv[0]);
    }
    if (!arguments_join(call->argc - 1, call->argv + 1, text, sizeof text)) {
        fatal(call, EXIT_USAGE, "too many targets");
    }
    struct fault_nodes nodes;
    fault_find_nodes(call, text, &nodes);
    shape->spec.groups[0] = nodes.mask;
    shape->spec.groups_count = 1;
    fault_mask_text(call->view, nodes.mask, shape->fault.target, sizeof shape->fault.target);
    append(shape->fault.rule, sizeof shape->fault.rule, " %s", nodes.words);
}

static void cut_by_arguments(const struct call *call, struct shape *shape)
{
    enum raft_partition kind = shape->spec.kind;
    if (kind == RAFT_PARTITION_CUT || kind == RAFT_PARTITION_ONE_WAY) {
        cut_given_links(call, shape);
        return;
    }
    if (kind == RAFT_PARTITION_GROUPS) {
        parse_groups(call, shape);
    } else if (kind == RAFT_PARTITION_ISOLATE || kind == RAFT_PARTITION_STAR ||
               (kind == RAFT_PARTITION_BRIDGE && call->argc > 1)) {
        parse_target(call, shape);
    } else if (call->argc > 1) {
        fatal(call, EXIT_USAGE, "%s takes no arguments", call->argv[0]);
    }
    cut_links(call, shape);
}

static void send_shape(struct call *call, struct shape *shape)
{
    const struct raft_view *view = call->view;
    struct raft_json *request = request_new(call, "partition");
    struct raft_fault *fault = &shape->fault;
    snprintf(fault->kind, sizeof fault->kind, "%s", raft_partition_name(shape->spec.kind));
    if (shape->spec.kind == RAFT_PARTITION_BRIDGE) { /* The bridge alone has no cut link. */
        fault_mask_text(view, ~raft_fault_slots(fault), fault->target, sizeof fault->target);
    } else if (fault->target[0] == 0) {
        raft_fault_sides(fault, view->faults.ids, fault->target, sizeof fault->target);
    }
    raft_json_add_count(request, "arguments_end", strlen(fault->rule));
    if (shape->spec.kind == RAFT_PARTITION_RANDOM) {
        append(fault->rule, sizeof fault->rule, " --seed %" PRIu64, shape->seed);
    }
    bool is_added = options_given(&call->options, "add");
    append(fault->rule, sizeof fault->rule, "%s", is_added ? " --add" : "");
    raft_json_add_bool(request, "add", is_added);
    fault_send(call, request, fault);
}
