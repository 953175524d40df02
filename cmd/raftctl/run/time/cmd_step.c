/* SPDX-License-Identifier: MIT
 *
 * step: lets one frozen node process one input.
 *
 * Inputs wait at each node's gate. Without a target, the node whose next input comes first in the
 * order of gate/gate.h takes the step. A timer fires only if no other input waits.
 */

#include <inttypes.h>
#include <string.h>

#include "command/arguments.h"
#include "gate/gate.h"
#include "time/parked.h"
#include "waiting/waiting.h"

static void check_step(struct call *call);
static int run_step(struct call *call);

static const struct option_row step_options[] = {
    COUNT_OPTION('n', "count", "N", 1, 1000000,
                 "process N inputs (default: 1, or at most 500 with --all or --until)"),
    FLAG_OPTION('a', "all", "process all pending inputs without firing a timer"),
    FLAG_OPTION('m', "message", "step to the next input that is not a client request"),
    {.kind = OPTION_FLAG,
     .name = "change",
     .help = "step to the next input that changes something"},
    ONCE_OPTION('u', "until", "COND", "conditions", "step until COND is true"),
    {.kind = OPTION_END},
};

const struct command command_step = {
    .name = "step",
    .group = GROUP_TIME,
    .summary = "process one input",
    .usage = "[TARGET...]",
    .details = "Lets one frozen node process one input, and prints what changed. An input is a\n"
               "message, a completed disk write, a client request or a timer. `step` picks the\n"
               "oldest pending input in the cluster, or at TARGET. If no input is pending, time\n"
               "advances to the next timer.\n"
               "\n"
               "`--change` keeps stepping until an input has an effect or hits a breakpoint.\n"
               "`--all` exits with 1 if inputs are still pending after `--count` steps.\n"
               "\n"
               "Examples:\n"
               "  raftctl freeze\n"
               "  raftctl step n2              # process the next input of n2\n"
               "  raftctl kill leader\n"
               "  raftctl step --until leader  # accepts the same conditions as wait",
    .options = step_options,
    .completes = "targets",
    .completes_rest = "targets",
    .flags = COMMAND_TARGETS,
    .args_max = -1,
    .check = check_step,
    .run = run_step,
};

enum { MANY_STEPS = 500 };

/* The node that goes next, and its input. */
struct next_step {
    raft_id id;
    struct raft_gate_message next; /* its kind is RAFT_GATE_KINDS if there is no input */
    bool is_client;                /* the input came from a client */
};

/* The inputs of clients that `step --message` has processed; one line reports them all. */
struct passed {
    uint64_t count;
    bool has_changed; /* false if all were refused or repeated */
    char text[160];   /* those that have changed something: "put a b at n1" */
};

/* False for a timer and for "no input", which are the last two kinds. */
static bool is_waiting_input(const struct next_step *step)
{
    return step->next.kind < RAFT_GATE_TIMER;
}

/* Asks each node for its next input, and returns the one that comes first. */
static struct next_step find_next(struct call *call, const struct raft_target *nodes)
{
    struct next_step best = {.id = 0};
    for (uint32_t i = 0; i < nodes->count; i++) {
        struct next_step choice = {.id = nodes->ids[i]};
        const struct raft_json *next = raft_json_get(parked_ask(call, choice.id, "held"), "next");
        choice.next.kind = (enum raft_gate_kind)raft_json_integer(next, "kind", RAFT_GATE_KINDS);
        choice.next.arrived = (uint64_t)raft_json_integer(next, "arrived", 0);
        choice.next.due = (raft_time)raft_json_integer(next, "due", 0);
        choice.is_client = raft_json_bool(next, "client", false);
        if (best.id == 0 || raft_gate_is_before(&choice.next, &best.next)) {
            best = choice;
        }
    }
    return best;
}

static bool has_items(const struct raft_json *answer, const char *key)
{
    return raft_json_count(raft_json_get(answer, key)) > 0;
}

static void step_node(struct call *call, raft_id id)
{
    parked_print(call, id, parked_ask(call, id, "step"));
}

static void print_passed(const struct call *call, const struct passed *passed)
{
    if (passed->count > 0 && !call->json && !call->quiet) {
        printf("passed %llu input%s of clients%s\n", (unsigned long long)passed->count,
               raft_plural(passed->count), passed->text);
    }
}

/* Adds a step to those that are passed: an input of a client, or the write that it has caused. */
static void note_passed(const struct call *call, const struct next_step *choice,
                        struct raft_json *answer, struct passed *passed)
{
    const char *command = raft_json_string(raft_json_get(answer, "input"), "content", nullptr);
    bool has_changed = has_items(answer, "changes");
    passed->has_changed |= has_changed;

    if (call->json) {
        parked_print(call, choice->id, answer);
    } else if (choice->is_client && command != nullptr && has_changed) {
        append(passed->text, sizeof passed->text, "%s %.60s at n%u",
               passed->text[0] != '\0' ? "," : ":", command, choice->id);
    }

    if (choice->is_client) {
        passed->count++;
    }
}

/* Processes the inputs of clients, and finds the next other input. Returns false if that input must
 * not be processed yet. With stops_at_change, the first input that changes a node is printed as a
 * step of its own, and ends the search. */
static bool pass_clients(struct call *call, const struct raft_target *nodes, bool stops_at_change,
                         struct next_step *choice)
{
    struct passed passed = {.count = 0};
    *choice = find_next(call, nodes);

    while (passed.count < MANY_STEPS &&
           (choice->is_client || (choice->next.kind == RAFT_GATE_OUTCOME && passed.count > 0))) {
        struct raft_json *answer = parked_ask(call, choice->id, "step");
        if (stops_at_change && has_items(answer, "changes")) {
            print_passed(call, &passed);
            parked_print(call, choice->id, answer);
            return false;
        }

        note_passed(call, choice, answer, &passed);
        *choice = find_next(call, nodes);
    }
    print_passed(call, &passed);

    /* Clients may keep sending in real time, so their requests must not hold back the timers. The
     * exception is an accepted request whose messages may be waiting at nodes that are not being
     * stepped. */
    bool steps_all_nodes = call->view->frozen && call->argc == 0;
    return steps_all_nodes || !passed.has_changed || is_waiting_input(choice);
}

/* Advances to the next input that is not from a client. */
static void step_message(struct call *call, const struct raft_target *nodes)
{
    struct next_step choice;
    if (pass_clients(call, nodes, false, &choice)) {
        step_node(call, choice.id);
    }
}

/* Prints one line for the timer steps that were left out, and resets their count. */
static void print_silent_steps(uint64_t *count)
{
    if (*count > 0) {
        printf("time passed: %llu timer step%s without an effect\n", (unsigned long long)*count,
               raft_plural(*count));
    }
    *count = 0;
}

/* A message has no effect if its receiver does not run, or if the link is cut. */
static bool reaches_a_node(const struct call *call, raft_id from, const struct raft_json *answer)
{
    const struct raft_view *view = call->view;
    const struct raft_json *receivers = raft_json_get(answer, "receivers");
    for (size_t i = 0; i < raft_json_count(receivers); i++) {
        raft_id to = (raft_id)raft_json_integer_at(receivers, i, 0);
        const struct raft_view_node *node = raft_view_find(view, to);
        if (node != nullptr && raft_view_is_up(node) &&
            !raft_faults_is_cut(&view->faults, view->now, from, to)) {
            return true;
        }
    }
    return false;
}

static bool has_effect(const struct call *call, raft_id id, const struct raft_json *answer)
{
    return has_items(answer, "changes") || has_items(answer, "notes") ||
           reaches_a_node(call, id, answer);
}

/* Returns whether a breakpoint was hit since the last call. */
static bool has_new_hit(struct call *call)
{
    uint64_t before[RAFT_BREAKS_MAX];
    memcpy(before, call->view->hits, sizeof before);
    call_refresh(call);
    return memcmp(before, call->view->hits, sizeof before) != 0;
}

/* Advances to the next input that is neither a request nor a timer without an effect. */
static void step_change(struct call *call, const struct raft_target *nodes)
{
    uint64_t silent = 0;
    struct next_step choice;

    for (int i = 0; i < MANY_STEPS && pass_clients(call, nodes, true, &choice); i++) {
        struct raft_json *answer = parked_ask(call, choice.id, "step");
        if (has_new_hit(call) || choice.next.kind != RAFT_GATE_TIMER ||
            has_effect(call, choice.id, answer)) {
            print_silent_steps(&silent);
            parked_print(call, choice.id, answer);
            return;
        }

        /* People get one line for a series of silent steps. Scripts get each step. */
        if (call->json || call->quiet) {
            parked_print(call, choice.id, answer);
        } else {
            silent++;
        }
    }

    print_silent_steps(&silent);
}

/* Steps until only timers are left. */
static int step_all(struct call *call, const struct raft_target *nodes)
{
    uint64_t steps_max = options_number(&call->options, "count", MANY_STEPS);
    for (uint64_t i = 0;; i++) {
        struct next_step choice = find_next(call, nodes);
        if (!is_waiting_input(&choice)) {
            return EXIT_DONE;
        }
        if (i == steps_max) {
            return complain(call, EXIT_FALSE, "inputs are still waiting after %" PRIu64 " step%s",
                            i, raft_plural(i));
        }
        step_node(call, choice.id);
    }
}

/* What `step --until` has done so far. A step is "silent" if a timer fires, and nothing is changed
 * or sent. Any other step that changes nothing is "idle", unless its input is from a client. */
struct step_counts {
    uint64_t steps;
    uint64_t idle;   /* since the last change or disk operation */
    uint64_t silent; /* that wait for print_silent_steps() */
};

static void step_and_count(struct call *call, const struct raft_target *nodes,
                           struct step_counts *counts)
{
    struct next_step choice = find_next(call, nodes);
    struct raft_json *answer = parked_ask(call, choice.id, "step");
    bool has_changed = has_items(answer, "changes");
    bool is_silent =
        choice.next.kind == RAFT_GATE_TIMER && !has_changed && !has_items(answer, "sent");

    counts->steps++;

    /* The transfer of a snapshot changes no state until it ends, but it reads from a disk. */
    if (has_changed || choice.next.kind == RAFT_GATE_OUTCOME) {
        counts->idle = 0;
    } else if (!is_silent && !choice.is_client) {
        counts->idle++;
    }

    /* People get one line for a series of silent steps. Scripts get each step. */
    bool is_for_people = !call->json && !call->quiet;
    if (is_for_people && is_silent && !has_items(answer, "notes")) {
        counts->silent++;
        return;
    }

    print_silent_steps(&counts->silent);
    parked_print(call, choice.id, answer);
}

/* Heartbeats never end, so --until gives up after so many idle steps. That is enough for an
 * election timeout of twenty heartbeats. An explicit --count is the only limit. */
static uint64_t find_idle_max(const struct call *call)
{
    if (options_given(&call->options, "count")) {
        return UINT64_MAX;
    }

    return 20 * ((uint64_t)call->view->nodes_count + 1);
}

/* Steps until the condition is true. */
static int step_until(struct call *call, const struct raft_target *nodes, const char *text)
{
    struct raft_condition *condition = nullptr;
    struct raft_shm_cursor cursor = {.next = 1};
    uint64_t steps_max = options_number(&call->options, "count", MANY_STEPS);
    uint64_t idle_max = find_idle_max(call);
    waiting_parse(call, 1, &text, call->view->seq, "--until: ", &condition);

    struct step_counts counts = {.steps = 0};
    while (!waiting_test(call, condition, &cursor)) {
        bool is_idle = counts.idle == idle_max;
        if (is_idle || counts.steps == steps_max) {
            print_silent_steps(&counts.silent);
            (void)complain(
                call, EXIT_FALSE, "the condition is not true after %" PRIu64 " step%s%s",
                counts.steps, raft_plural(counts.steps),
                is_idle ? ", and the last steps changed nothing; use --count to allow more" : "");
            raft_condition_explain(condition, call->view, stderr);
            end_program(EXIT_FALSE);
        }

        step_and_count(call, nodes, &counts);
    }

    print_silent_steps(&counts.silent);
    raft_condition_free(&condition);
    return EXIT_DONE;
}

static void check_step(struct call *call)
{
    const char *until = options_text(&call->options, "until", nullptr);
    bool is_all = options_given(&call->options, "all");
    if (until != nullptr && is_all) {
        fatal(call, EXIT_USAGE, "--all and --until cannot be used together");
    }
    if (options_given(&call->options, "message") && (until != nullptr || is_all)) {
        fatal(call, EXIT_USAGE, "--message cannot be used with --all or --until");
    }
    if (options_given(&call->options, "change") && (until != nullptr || is_all)) {
        fatal(call, EXIT_USAGE, "--change cannot be used with --all or --until");
    }

    check_targets(call);
    if (until != nullptr) {
        struct raft_condition *condition = nullptr;
        waiting_parse(call, 1, &until, 0, "--until: ", &condition);
        raft_condition_free(&condition);
    }
}

static int run_step(struct call *call)
{
    const char *until = options_text(&call->options, "until", nullptr);
    struct raft_target nodes;
    bool is_all = options_given(&call->options, "all");
    bool to_message = options_given(&call->options, "message");
    bool to_change = options_given(&call->options, "change");

    must(call_open(call, false));
    parked_find(call, call->argc > 0 ? call->argv[0] : nullptr, false, &nodes);

    if (until != nullptr || is_all) {
        return is_all ? step_all(call, &nodes) : step_until(call, &nodes, until);
    }

    for (uint64_t i = 0; i < options_number(&call->options, "count", 1); i++) {
        if (to_change) {
            step_change(call, &nodes);
        } else if (to_message) {
            step_message(call, &nodes);
        } else {
            step_node(call, find_next(call, &nodes).id);
        }
    }
    return EXIT_DONE;
}
