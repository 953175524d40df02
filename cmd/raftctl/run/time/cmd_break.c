/* SPDX-License-Identifier: MIT
 *
 * break: adds, lists and removes breakpoints (lib/library/faults/breakpoint.h).
 */
#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "command/arguments.h"
#include "command/command.h"
#include "command/test_warnings.h"
#include "explain/explain.h"
#include "faults/compare.h"
#include "output/print.h"
#include "state/status_json.h"
#include "view/traffic.h"

static void check_break(struct call *call);
static int run_break(struct call *call);

static const struct option_row break_options[] = {
    LIST_OPTION('n', "node", "TARGET", "targets", "break only at these nodes"),
    LIST_OPTION('p', "peer", "TARGET", "targets", "match only messages from or to these nodes"),
    LIST_OPTION(0, "type", "TYPE,..", "message-types", "match only these message types"),
    ONCE_OPTION(0, "if", "COND", nullptr,
                "break only if COND is true, such as 'term>3 & role=leader'"),
    ONCE_OPTION(0, "then", "ACTION", "break-actions", "action to take on a hit (default: freeze)"),
    COUNT_OPTION(0, "skip", "N", 0, INT64_MAX, "ignore the first N hits"),
    COUNT_OPTION(0, "count", "N", 1, INT64_MAX, "act on at most N hits"),
    FLAG_OPTION(0, "once", "remove the breakpoint after the next stop"),
    {.kind = OPTION_END},
};
static const char add_options[] = "node peer type if then skip count once"; /* only for add */

const struct command command_break = {
    .name = "break",
    .group = GROUP_TIME,
    .summary = "stop time at a breakpoint",
    .usage = "ls|add POINT|rm ID...|rm all",
    .details = "Lists, adds and removes breakpoints. See \"Breakpoints\" in\n"
               "`raftctl help raftctl-time`. POINT belongs to one of three groups:\n"
               "  messages  `before-send`, `after-send`, `before-process`, `after-process`\n"
               "  log       `before-persist`, `after-persist`, `before-apply`, `after-apply`,\n"
               "            `snapshot`\n"
               "  state     `role=leader`, `substate=synced`, `term=5`, `commit=9`, `timer`\n"
               "\n"
               "The options apply to `break add`. The actions for `--then` are `freeze`, `drop`,\n"
               "`delay=20ms`, `duplicate`, `hold`, `kill` and `mark`.\n"
               "\n"
               "Examples:\n"
               "  raftctl break add role=leader\n"
               "  raftctl break add before-process --type append --if 'term>1'\n"
               "  raftctl kill leader      # cause an election\n"
               "  raftctl wait break       # wait for the first hit\n"
               "  raftctl continue --wait  # run to the next hit",
    .options = break_options,
    .completes = "ls|add|rm",
    .completes_rest = "breakpoints",
    .args_min = 1,
    .args_max = -1,
    .check = check_break,
    .run = run_break,
};

enum { TIMEOUT_MS = 30000 };

/* Checks the arguments before the cluster is opened, so that a usage error is reported first.
 * Returns the breakpoint without its nodes. */
static struct raft_break check_add_arguments(const struct call *call)
{
    struct raft_break breakpoint = {.id = 0};
    char message[512] = "";
    const char *type = options_text(&call->options, "type", nullptr);
    const char *condition = options_text(&call->options, "if", nullptr);
    const char *action = options_text(&call->options, "then", "freeze");

    if (call->argc < 2) {
        fatal(call, EXIT_USAGE, "add needs a point, such as before-process or role=leader");
    }
    if (call->argc > 2) {
        const char *extra = call->argv[2];
        bool is_action =
            raft_break_read_action(&breakpoint, extra, message, sizeof message) == RAFT_OK;
        fatal(call, EXIT_USAGE, "add takes one point; \"%s\" %s%s", extra,
              is_action ? "is an action, so use --then "
                        : "is unexpected (use --type, --node or --if to narrow a breakpoint)",
              is_action ? extra : "");
    }

    must_succeed(call, raft_break_read_point(&breakpoint, call->argv[1], message, sizeof message),
                 message);
    if (type != nullptr) {
        must_succeed(call, raft_break_read_types(&breakpoint, type, message, sizeof message),
                     message);
    }
    if (condition != nullptr) {
        must_succeed(call, raft_break_read_terms(&breakpoint, condition, message, sizeof message),
                     message);
    }
    must_succeed(call, raft_break_read_action(&breakpoint, action, message, sizeof message),
                 message);
    return breakpoint;
}

/* Refuses a breakpoint at which these nodes cannot stop. */
static void refuse_if_unsupported(const struct call *call, uint32_t point)
{
    static const uint64_t inner_points =
        UINT64_C(1) << RAFT_POINT_BEFORE_PERSIST | UINT64_C(1) << RAFT_POINT_AFTER_PERSIST |
        UINT64_C(1) << RAFT_POINT_BEFORE_APPLY | UINT64_C(1) << RAFT_POINT_TIMER |
        UINT64_C(1) << RAFT_POINT_SNAPSHOT;
    if (!raft_view_can(call->view, RAFT_CAN_BREAK_INSIDE) && (inner_points >> point & 1) != 0) {
        fatal(call, EXIT_USAGE,
              "%s is available only for built-in nodes; use a point such as before-send, "
              "before-process or role=leader",
              call->argv[1]);
    }

    if (strcmp(options_text(&call->options, "then", "freeze"), "freeze") == 0) {
        call_stoppable(call); /* exits if this cluster cannot be frozen */
    }
}

/* Warns if a program or a server does not show the point or the messages of a breakpoint. */
static void warn_of_unseen_point(const struct call *call, const struct raft_break *breakpoint)
{
    const uint64_t of_clients = 1U << RAFT_BREAK_REQUEST | 1U << RAFT_BREAK_REPLY;
    const char *unread = explain_unread_messages(call);
    if (unread == nullptr && raft_view_reads_traffic(call->view)) {
        unread = "raftctl reads the messages of this server, but cannot hold them back";
    }

    uint32_t point = breakpoint->point;
    /* Traffic that is not decoded has the type `other`, and only the point before-process. */
    uint64_t seen = of_clients | (point == RAFT_POINT_BEFORE_PROCESS ? 1U << RAFT_BREAK_OTHER : 0);
    bool sees_types = breakpoint->types != 0 ? (breakpoint->types & ~seen) == 0
                                             : point == RAFT_POINT_BEFORE_PROCESS;

    if ((breakpoint->types & of_clients) != 0 && raft_view_has_servers(call->view)) {
        test_note(call, "request and reply match only raftctl's own put, get and cas; to hold back "
                        "your client, run it with raftctl exec and use partition one-way");
    }

    if (point == RAFT_POINT_SUBSTATE || point == RAFT_POINT_AFTER_APPLY) {
        test_warn(call,
                  "this breakpoint will never trigger: only built-in nodes report this point");
    } else if (point == RAFT_POINT_ROLE) {
        if (!raft_view_can(call->view, RAFT_CAN_SHOW_ROLE) &&
            !raft_view_reads_traffic(call->view)) {
            test_warn(call, "this breakpoint will never trigger: the recipe has no probe (raftctl "
                            "help own-server)");
        }
    } else if (unread != nullptr && (point == RAFT_POINT_TERM || point == RAFT_POINT_COMMIT)) {
        test_warn(call, "this breakpoint will never trigger: %s", unread);
    } else if (unread != nullptr && !sees_types) {
        test_warn(call, "this breakpoint will never trigger on a message between nodes: %s",
                  unread);
    }
}

/* Warns of each field of the condition that is known of no node. */
static void warn_of_unknown_fields(const struct call *call, const struct raft_break *breakpoint)
{
#define X(name, text) text,
    static const char *const names[] = { RAFT_BREAK_FIELDS(X) };
#undef X
    for (uint32_t i = 0; i < breakpoint->terms_count; i++) {
        const struct raft_break part = {.terms_count = 1, .terms = {breakpoint->terms[i]}};
        bool is_known = false;
        for (uint32_t k = 0; k < call->view->nodes_count; k++) {
            is_known |= raft_view_knows(&call->view->nodes[k], raft_compare_fields(&part));
        }

        if (!is_known) {
            test_note(call,
                      "no node reports the field %s, so the condition is false until one does (see "
                      "raftctl help raftctl-time)",
                      names[part.terms[0].field]);
        }
    }
}

/* Adds the ids of the nodes that an option names, and whether nodes added later count too. */
static void add_nodes(const struct call *call, struct raft_json *request, const char *option,
                      const char *key)
{
    struct raft_target nodes;
    char later[16];
    if (!options_given(&call->options, option)) {
        return;
    }

    must(call_target(call, options_text(&call->options, option, ""), &nodes));
    struct raft_json *ids = raft_json_add_array(request, key);
    for (uint32_t i = 0; i < nodes.count; i++) {
        raft_json_add_integer(ids, nullptr, nodes.ids[i]);
    }

    snprintf(later, sizeof later, "%s_later", key);
    raft_json_add_bool(request, later, nodes.later);
}

static int add_break(struct call *call)
{
    static const char *const texts[] = {"type", "if", "then"};
    static const char verb[] = "break add ";

    const struct raft_break breakpoint = check_add_arguments(call);
    must(call_open(call, false));
    refuse_if_unsupported(call, breakpoint.point);

    static struct raft_json *request; /* static, so that it is no leak if add_nodes() exits */
    request = request_new(call, "break");
    raft_json_add_string(request, "op", "add");
    raft_json_add_string(request, "point", call->argv[1]);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (options_given(&call->options, texts[i])) {
            raft_json_add_string(request, texts[i], options_text(&call->options, texts[i], ""));
        }
    }
    raft_json_add_count(request, "skip", options_number(&call->options, "skip", 0));
    raft_json_add_count(request, "count", options_number(&call->options, "count", 0));
    raft_json_add_bool(request, "once", options_given(&call->options, "once"));
    add_nodes(call, request, "node", "nodes");
    add_nodes(call, request, "peer", "peers");

    const struct raft_json *answer = must_send_to_supervisor(call, request, TIMEOUT_MS);
    /* Confirms with the arguments as they were typed, or else with the point alone. */
    bool begins_with_verb = strncmp(call->typed, verb, strlen(verb)) == 0;
    print_change(call, answer, nullptr, "b%" PRId64 " %s", raft_json_integer(answer, "id", 0),
                 begins_with_verb ? call->typed + strlen(verb) : call->argv[1]);

    if (options_given(&call->options, "once") && !options_given(&call->options, "count") &&
        breakpoint.action != RAFT_BREAK_FREEZE) {
        test_note(call, "--once has no effect because this action does not freeze the cluster; use "
                        "--count 1 to act on only one hit");
    }

    if (!raft_view_can(call->view, RAFT_CAN_BREAK_INSIDE)) {
        warn_of_unseen_point(call, &breakpoint);
        warn_of_unknown_fields(call, &breakpoint);
    }
    return EXIT_DONE;
}

/* Parses "b3" or "3". Returns 0 for "all". */
static uint64_t read_id(const struct call *call, const char *text)
{
    uint64_t id = 0;
    if (strcmp(text, "all") != 0 &&
        (!raft_text_number(text + (text[0] == 'b' ? 1 : 0), &id) || id == 0)) {
        fatal(call, EXIT_USAGE, "invalid breakpoint \"%s\": expected an id such as b1, or all",
              text);
    }
    return id;
}

/* Returns the index of a breakpoint in the list. An unknown id is a fatal error. */
static uint32_t find_break(const struct call *call, uint64_t id)
{
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        if (call->view->breaks.list[i].id == id) {
            return i;
        }
    }
    fatal(call, EXIT_NO_SUCH,
          "breakpoint b%" PRIu64 " does not exist in cluster %s; nothing was removed", id,
          call->paths.name);
}

/* Returns the number of removed breakpoints. id 0 = all. */
static int64_t send_removal(struct call *call, uint64_t id)
{
    struct raft_json *request = request_new(call, "break");
    raft_json_add_string(request, "op", "rm");
    raft_json_add_count(request, "id", id);
    return raft_json_integer(must_send_to_supervisor(call, request, TIMEOUT_MS), "removed", 0);
}

static int remove_breaks(struct call *call)
{
    uint64_t ids[RAFT_BREAKS_MAX] = {0}; /* by place in the list, so each is removed once */
    bool is_all = false;

    for (int i = 1; i < call->argc; i++) {
        is_all |= read_id(call, call->argv[i]) == 0;
    }

    call_warn_ignored(call, "rm", add_options);
    must(call_open(call, false));

    /* All ids are looked up before the first removal, so that an unknown one removes nothing. */
    for (int i = 1; i < call->argc; i++) {
        uint64_t id = read_id(call, call->argv[i]);
        if (id != 0) {
            ids[find_break(call, id)] = id;
        }
    }

    int64_t removed = is_all ? send_removal(call, 0) : 0;
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX && !is_all; i++) {
        if (ids[i] != 0) {
            removed += send_removal(call, ids[i]);
        }
    }

    raft_json_add_integer(call->answer, "removed", removed); /* the sum of all answers */
    print_change(call, call->answer, nullptr, "removed %" PRId64 " breakpoint%s", removed,
                 raft_plural((uint64_t)removed));
    return EXIT_DONE;
}

static void print_breaks(const struct call *call)
{
    struct table table;
    table_begin(&table, (const char *[]){"ID", "HITS", "BREAKPOINT", nullptr});
    table.right = 1 << 1; /* HITS */

    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        const struct raft_break *breakpoint = &call->view->breaks.list[i];
        if (breakpoint->id != 0) {
            table_add(&table, PLAIN, "b%" PRIu64, breakpoint->id);
            table_add(&table, PLAIN, "%" PRIu64, call->view->hits[i]);
            table_add(&table, PLAIN, "%s", breakpoint->text);
        }
    }

    if (table.count > table.columns) { /* more than the headings */
        table_print(&table, stdout, call->colour);
    } else {
        say(call, "no breakpoints in cluster %s; add one with: raftctl break add POINT",
            call->paths.name);
    }
    table_free(&table);
}

static int list_breaks(struct call *call)
{
    call_warn_ignored(call, "ls", add_options);
    must(call_open(call, false));

    if (!call->json) {
        print_breaks(call);
        return EXIT_DONE;
    }
    struct raft_json *json = new_object("raftctl.breaks/1", call->paths.name);
    raft_json_add(json, "breakpoints", status_json_breaks(call->view));
    print_object(json);
    return EXIT_DONE;
}

static const struct break_verb {
    const char *name;
    const char *alias;
    int (*run)(struct call *call);
} verbs[] = {
    {"ls", "list", list_breaks}, {"add", "set", add_break}, {"rm", "remove", remove_breaks}};

static const struct break_verb *find_verb(const struct call *call)
{
    const char *verb = call->argv[0];
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        if (strcmp(verb, verbs[i].name) == 0 || strcmp(verb, verbs[i].alias) == 0) {
            return &verbs[i];
        }
    }

    struct raft_break breakpoint;
    char message[512];
    bool is_point = raft_break_read_point(&breakpoint, verb, message, sizeof message) == RAFT_OK;
    fatal(call, EXIT_USAGE, "unknown subcommand \"%s\"%s%s", verb,
          is_point ? "; did you mean break add " : ": expected ls, add or rm",
          is_point ? verb : "");
}

static void check_break(struct call *call)
{
    const struct break_verb *verb = find_verb(call);
    if (verb->run == add_break) {
        (void)check_add_arguments(call);
        check_target(call, options_text(&call->options, "node", nullptr));
        check_target(call, options_text(&call->options, "peer", nullptr));
        return;
    }

    if (verb->run == list_breaks && call->argc > 1) {
        fatal(call, EXIT_USAGE, "ls takes no argument");
    }
    if (verb->run == remove_breaks && call->argc < 2) {
        fatal(call, EXIT_USAGE,
              "rm needs a breakpoint id such as b1, or all; list them with: raftctl break ls");
    }
    for (int i = 1; i < call->argc; i++) {
        (void)read_id(call, call->argv[i]);
    }
}

static int run_break(struct call *call)
{
    return find_verb(call)->run(call);
}
