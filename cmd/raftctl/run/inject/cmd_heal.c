/* SPDX-License-Identifier: MIT
 *
 * heal: removes faults by their ids, those that are aimed at some nodes (faults/aim.h), or all. All
 * arguments are checked before the first fault is removed.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/bits.h"
#include "base/text.h"
#include "command/arguments.h"
#include "command/command.h"
#include "explain/inactive_nodes.h"
#include "faults/aim.h"
#include "faults/clocks.h"
#include "inject/fault_make.h"
#include "inject/lost_faults.h"
#include "view/fields.h"

static void check_heal(struct call *call);
static int run_heal(struct call *call);

static const struct option_row heal_options[] = {
    FLAG_OPTION(0, "all", "remove every fault (default)"),
    FLAG_OPTION(0, "newest", "remove only the most recent fault"),
    {.kind = OPTION_FLAG,
     .name = "reset",
     .help = "reset the TCP connections on these links, which discards the held data"},
    {.kind = OPTION_END},
};

const struct command command_heal = {
    .name = "heal",
    .group = GROUP_FAULTS,
    .summary = "remove faults",
    .usage = "[ID|TARGET...]",
    .details = "Removes all faults, or only some of them. Pass a fault id such as `f1` to remove\n"
               "that fault, or nodes and clients to remove the faults that are aimed at them.\n"
               "A fault is aimed at them if all its links, disks or clocks are theirs, so\n"
               "`heal n1` leaves an isolated n2 isolated. If faults affect them but none is\n"
               "aimed at them, `heal` lists those faults and exits with 5.\n"
               "\n"
               "`heal` does not bring back nodes that are paused or down. It lists them, so that\n"
               "you can use `resume` or `start`.\n"
               "\n"
               "Examples:\n"
               "  raftctl heal",
    .options = heal_options,
    .completes = "faults-and-targets",
    .completes_rest = "faults-and-targets",
    .flags = COMMAND_CLIENTS | COMMAND_FAULT_RULES,
    .args_max = -1,
    .check = check_heal,
    .run = run_heal,
};

enum { TIMEOUT_MS = 30000, LIST_BYTES = 512 };

/* What the arguments name. */
struct heal_targets {
    uint32_t faults_count;
    uint64_t faults[RAFT_FAULTS_MAX];
    struct raft_target nodes;
};

static void read_arguments(const struct call *call, struct heal_targets *wanted);
static uint32_t send_request(struct call *call, const struct heal_targets *wanted, uint32_t i);

static bool has_targets(const struct heal_targets *wanted)
{
    return wanted->nodes.count > 0 || wanted->nodes.clients != 0;
}

/* Returns the id of the newest active fault; 0 = there is none. */
static uint64_t find_newest(const struct raft_faults *faults)
{
    uint64_t newest = 0;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        newest = MAX(newest, faults->list[i].id);
    }
    return newest;
}

/* Finds the faults of the named nodes and clients, without those that are named by their ids. */
static struct raft_aim find_aim(const struct raft_view *view, const struct heal_targets *wanted)
{
    uint64_t slots = wanted->nodes.clients;
    for (uint32_t i = 0; i < wanted->nodes.count; i++) {
        slots |= UINT64_C(1) << raft_view_find(view, wanted->nodes.ids[i])->slot;
    }

    struct raft_aim aim = raft_faults_aim(&view->faults, slots);
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        for (uint32_t k = 0; k < wanted->faults_count; k++) {
            if (view->faults.list[i].id == wanted->faults[k]) {
                aim.reaching &= ~(UINT64_C(1) << i);
            }
        }
    }
    return aim;
}

/* Explains why the faults at these positions stay, and how to remove them. */
static void explain_kept(const struct call *call, const struct raft_faults *faults,
                         uint64_t positions, char *text, size_t bytes)
{
    char list[LIST_BYTES];
    char ids[LIST_BYTES];
    char command[SAME_CLUSTER_BYTES];
    bool is_one = raft_count_bits(positions) == 1;
    raft_faults_list(faults, positions, list, sizeof list);
    raft_faults_list_ids(faults, positions, ids, sizeof ids);
    write_same_cluster(call, command);

    raft_text_format(text, bytes,
                     "%s %s not aimed at these targets alone; remove %s with: %s heal %s", list,
                     is_one ? "is" : "are", is_one ? "it" : "them", command, ids);
}

static void print_removed(const struct call *call, const struct raft_faults *faults,
                          uint64_t positions)
{
    for (; !call->json && !call->quiet && positions != 0; positions &= positions - 1) {
        char text[LIST_BYTES];
        raft_faults_list(faults, UINT64_C(1) << __builtin_ctzll(positions), text, sizeof text);
        printf("  removed %s\n", text);
    }
}

static int run_heal(struct call *call)
{
    static struct raft_faults former;
    struct heal_targets wanted = {.faults_count = 0};
    char arguments_text[ARGUMENTS_TEXT];
    uint32_t healed = 0;

    if (!raft_target_join(call->argc, call->argv, arguments_text, sizeof arguments_text)) {
        fatal(call, EXIT_USAGE, "too many arguments: %d", call->argc);
    }

    must(call_open(call, false));
    read_arguments(call, &wanted);
    if (options_given(&call->options, "newest") && find_newest(&call->view->faults) != 0) {
        wanted.faults[wanted.faults_count++] = find_newest(&call->view->faults);
        (void)snprintf(arguments_text, sizeof arguments_text, "f%" PRIu64, wanted.faults[0]);
    }

    former = call->view->faults;
    const struct raft_aim aim = find_aim(call->view, &wanted);
    char kept[3 * LIST_BYTES];
    explain_kept(call, &former, aim.reaching, kept, sizeof kept);

    /* A success would suggest that the nodes are free of faults now. */
    if (aim.aimed == 0 && aim.reaching != 0) {
        return complain(call, EXIT_REFUSED, "nothing was healed: %s", kept);
    }

    uint64_t wrong_clocks = raft_faults_clock_slots(&call->view->faults);
    bool heals_all = wanted.faults_count == 0 && !has_targets(&wanted);
    bool has_final_request = has_targets(&wanted) || heals_all;
    uint32_t requests = wanted.faults_count + (has_final_request ? 1 : 0);
    for (uint32_t i = 0; i < requests; i++) {
        healed += send_request(call, &wanted, i);
    }
    fault_await_clocks(call, wrong_clocks);

    const struct raft_target *nodes = wanted.nodes.count > 0 ? &wanted.nodes : nullptr;
    if (healed > 0) {
        print_change(call, call->answer, nodes, "healed %s", heals_all ? "all" : arguments_text);
        print_removed(call, &former, aim.aimed);
    } else if (heals_all) {
        print_change(call, call->answer, nodes, "nothing to heal: there is no fault");
    } else {
        print_change(call, call->answer, nodes, "nothing to heal: %s %s", arguments_text,
                     wanted.faults_count > 0 ? "ended before" : "has no fault");
    }

    if (aim.reaching != 0) {
        (void)fflush(stdout); /* The result comes first, even if both streams go to one file. */
        say(call, "%s", kept);
    }

    lost_faults_check(call, healed > 0);

    if (heals_all || nodes != nullptr) {
        say_paused_nodes(call, nodes);
        say_stopped_nodes(call, nodes);
    }

    return EXIT_DONE;
}

/* Returns 7 for "f7", and 0 if the text is not written like a fault's id. */
static uint64_t parse_fault(const char *text)
{
    uint64_t id = 0;
    return text[0] == 'f' && raft_text_number(text + 1, &id) ? id : 0;
}

static bool is_active(const struct raft_faults *faults, uint64_t id)
{
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        if (id != 0 && faults->list[i].id == id) {
            return true;
        }
    }
    return false;
}

static bool has_fault(const struct raft_view *view, const struct raft_target *nodes)
{
    for (uint32_t i = 0; i < nodes->count; i++) {
        const struct raft_view_node *node = raft_view_find(view, nodes->ids[i]);
        for (uint32_t f = 0; f < RAFT_FAULTS_MAX; f++) {
            if (raft_field_has_fault(view, &view->faults.list[f], node->slot)) {
                return true;
            }
        }
    }
    return false;
}

/* "1" is node n1. It is refused if only fault f1 can be meant: n1 has no fault and f1 is active. */
static void refuse_fault_number(const struct call *call, const char *text,
                                const struct raft_target *nodes)
{
    uint64_t id = 0;
    if (raft_text_number(text, &id) && is_active(&call->view->faults, id) &&
        !has_fault(call->view, nodes)) {
        fatal(call, EXIT_USAGE, "%s means node n%s, which has no fault; did you mean fault f%s?",
              text, text, text);
    }
}

/* Adds the nodes of one argument. */
static void add_nodes(const struct call *call, const char *text, struct raft_target *nodes)
{
    struct raft_target added;
    bool may_be_client = call->view->clients.slots != 0 && raft_spec_is_node_name(text);
    if (!may_be_client && !raft_target_is_well_formed(text, call->view)) {
        fatal(call, EXIT_USAGE,
              "\"%s\" is neither a fault (such as f1) nor a target (such as n1 or leader); list "
              "the faults with: raftctl faults",
              text);
    }

    must(call_target(call, text, &added));
    refuse_fault_number(call, text, &added);

    nodes->clients |= added.clients;
    for (uint32_t i = 0; i < added.count; i++) {
        bool is_new = true;
        for (uint32_t k = 0; k < nodes->count; k++) {
            is_new = is_new && nodes->ids[k] != added.ids[i];
        }
        if (is_new) {
            nodes->ids[nodes->count++] = added.ids[i];
        }
    }
}

static void read_arguments(const struct call *call, struct heal_targets *wanted)
{
    for (int i = 0; i < call->argc; i++) {
        uint64_t id = parse_fault(call->argv[i]);
        if (id >= call->view->faults.next_id) { /* No fault has ever had this id. */
            fatal(call, EXIT_NO_SUCH,
                  "fault %s does not exist in cluster %s; list the faults with: raftctl faults",
                  call->argv[i], call->paths.name);
        }

        if (id != 0 && wanted->faults_count == RAFT_FAULTS_MAX) {
            fatal(call, EXIT_USAGE, "too many faults (the maximum is %d)", RAFT_FAULTS_MAX);
        }
        if (id != 0) {
            wanted->faults[wanted->faults_count++] = id;
        } else {
            add_nodes(call, call->argv[i], &wanted->nodes);
        }
    }
}

/* Request i removes fault i; the one after the last fault is for the nodes, or for all. Returns the
 * number of healed faults. */
static uint32_t send_request(struct call *call, const struct heal_targets *wanted, uint32_t i)
{
    struct raft_json *request = request_new(call, "heal");
    if (i < wanted->faults_count) {
        raft_json_add_count(request, "id", wanted->faults[i]);
    } else if (has_targets(wanted)) {
        request_add_nodes(request, &wanted->nodes);
        if (wanted->nodes.clients != 0) {
            raft_json_add_count(request, "client_slots", wanted->nodes.clients);
        }
    } else {
        raft_json_add_bool(request, "all", true);
    }

    if (options_given(&call->options, "reset")) {
        raft_json_add_bool(request, "reset", true);
    }

    const struct raft_json *answer = must_send_to_supervisor(call, request, TIMEOUT_MS);
    return (uint32_t)raft_json_integer(answer, "healed", 0);
}

static void check_heal(struct call *call)
{
    bool wants_all = options_given(&call->options, "all");
    bool wants_newest = options_given(&call->options, "newest");
    int choices = (call->argc > 0) + wants_all + wants_newest;
    if (choices > 1) {
        fatal(call, EXIT_USAGE, "%s cannot be combined with \"%s\"",
              wants_newest ? "--newest" : "--all", call->argc > 0 ? call->argv[0] : "--all");
    }

    for (int i = 0; i < call->argc; i++) {
        if (parse_fault(call->argv[i]) == 0) {
            check_target(call, call->argv[i]);
        }
    }
}
