/* SPDX-License-Identifier: MIT
 *
 * held: lists what waits at frozen nodes, and delivers, drops or copies one message. To "pass"
 * a message is to do one of these three. A node answers the control request `held` with
 * a JSON object that lists all that waits there; the parameter `held` below is this object.
 */
#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "command/arguments.h"
#include "output/print.h"
#include "time/parked.h"

static void check_held(struct call *call);
static int run_held(struct call *call);

const struct command command_held = {
    .name = "held",
    .group = GROUP_TIME,
    .summary = "list, deliver or drop held messages",
    .usage = "[TARGET...] | deliver|drop|copy ID|TARGET...",
    .details = "Lists the inputs that are pending at frozen nodes, including outgoing messages\n"
               "that a breakpoint is holding. The id `n2.7` means message 7 at n2. The\n"
               "subcommands are:\n"
               "  deliver  Deliver the message immediately, ahead of the others.\n"
               "  drop     Discard the message.\n"
               "  copy     Deliver the message and also keep it, so that it arrives twice.\n"
               "\n"
               "To act on all messages that wait at a node, pass that node instead of an id, as\n"
               "in `held drop n2`. `held drop all` drops the messages at every node.",
    .completes = "held",
    .completes_rest = "held",
    .args_max = -1,
    .check = check_held,
    .run = run_held,
};

/* What can be done with a message, and the word for it in the request `pass`. */
static const char *const fates[] = {"deliver", "drop", "copy"};

/* A message by its name. */
struct message_name {
    raft_id node;
    uint64_t id;
};

static void list_held(struct call *call);
static void pass_messages(struct call *call);

static bool has_fate(const struct call *call)
{
    for (size_t i = 0; call->argc > 0 && i < sizeof fates / sizeof fates[0]; i++) {
        if (strcmp(call->argv[0], fates[i]) == 0) {
            return true;
        }
    }
    return false;
}

static int run_held(struct call *call)
{
    if (has_fate(call)) {
        pass_messages(call);
    } else {
        list_held(call);
    }
    return EXIT_DONE;
}

/* Parses "n2.7" or "2.7". */
static struct message_name parse_name(const struct call *call, const char *text)
{
    char node[24];
    size_t dot = strcspn(text, ".");
    snprintf(node, sizeof node, "%.*s", (int)dot, text);
    struct message_name message = {.node = dot < sizeof node ? raft_text_node(node) : 0};
    if (message.node == 0 || !raft_text_number(text + dot + 1, &message.id) || message.id == 0) {
        fatal(
            call, EXIT_USAGE,
            "invalid message id \"%s\": expected an id such as n2.7; list them with: raftctl held",
            text);
    }
    return message;
}

static void pass_one(struct call *call, struct message_name message)
{
    struct raft_json *request = request_new(call, "pass");
    raft_json_add_count(request, "id", message.id);
    raft_json_add_string(request, "fate", call->argv[0]);
    parked_print(call, message.node,
                 must_send_to_node(call, message.node, request, PARKED_TIMEOUT_MS));
}

/* Drops the messages of a node that a link delays; deliver and copy only report them. Returns
 * whether there were any. */
static bool pass_delayed(struct call *call, raft_id id)
{
    int64_t count = raft_json_integer(parked_ask(call, id, "held"), "delayed", 0);
    if (count > 0 && strcmp(call->argv[0], "drop") == 0) {
        struct raft_json *request = request_new(call, "pass");
        raft_json_add_string(request, "fate", "drop");
        raft_json_add_bool(request, "delayed", true);
        parked_print(call, id, must_send_to_node(call, id, request, PARKED_TIMEOUT_MS));
    } else if (count > 0) {
        say(call,
            "n%u still has %" PRId64 " message%s delayed by a link; continue with: raftctl step",
            id, count, raft_plural((uint64_t)count));
    }
    return count > 0;
}

/* Passes all messages that these nodes hold, in order. Other inputs have no "type" and stay. */
static void pass_all(struct call *call, const char *target)
{
    struct raft_target nodes;
    bool is_passed = false;

    parked_find(call, target, true, &nodes);
    /* Delayed messages come first: a request makes a node send those that are due, and they then
     * wait at the other nodes. */
    for (uint32_t n = 0; n < nodes.count; n++) {
        is_passed |= pass_delayed(call, nodes.ids[n]);
    }

    for (uint32_t n = 0; n < nodes.count; n++) {
        struct raft_json *held = raft_json_take(parked_ask(call, nodes.ids[n], "held"), "held");
        for (size_t i = 0; i < raft_json_count(held); i++) {
            const struct raft_json *row = raft_json_at(held, i);
            if (raft_json_string(row, "type", nullptr) != nullptr) {
                pass_one(call, (struct message_name){nodes.ids[n],
                                                     (uint64_t)raft_json_integer(row, "id", 0)});
                is_passed = true;
            }
        }
        raft_json_free(&held);
    }

    if (!is_passed) {
        say(call, "no matching messages are waiting");
    }
}

/* An argument with a dot names a message, any other one a target. */
static void pass_messages(struct call *call)
{

    must(call_open(call, false));
    for (int i = 1; i < call->argc; i++) {
        if (strchr(call->argv[i], '.') == nullptr) {
            pass_all(call, call->argv[i]);
            continue;
        }

        char node[24];
        struct raft_target nodes;
        struct message_name message = parse_name(call, call->argv[i]);
        snprintf(node, sizeof node, "n%u", message.node);
        parked_find(call, node, true, &nodes); /* Waits until the node has parked. */
        pass_one(call, message);
    }
}

/* -- the list -----------------------------------------------------------------------------------*/

/* Adds a row for each message. Also adds its name, such as "n2.7", to the message in `held`. */
static void add_messages(struct table *table, raft_id id, const struct raft_json *held)
{
    const struct raft_json *messages = raft_json_get(held, "held");
    for (size_t i = 0; i < raft_json_count(messages); i++) {
        struct raft_json *message = raft_json_at(messages, i);
        char name[48];
        snprintf(name, sizeof name, "n%u.%" PRId64, id, raft_json_integer(message, "id", 0));
        raft_json_add_string(message, "name", name); /* for --json */
        table_add(table, PLAIN, "%s", name);

        bool is_outgoing = raft_json_bool(message, "out", false);
        const char *title = raft_json_string(message, "title", nullptr);
        table_add(table, PLAIN, "%s", is_outgoing ? "out" : "in");
        if (title != nullptr && !parked_is_scripted()) {
            table_add(table, PLAIN, "%s %s %s: %s", title, is_outgoing ? "to" : "from",
                      raft_json_string(message, "peer", "?"),
                      raft_json_string(message, "summary", ""));
        } else {
            table_add(table, PLAIN, "%s", raft_json_string(message, "text", "?"));
        }
    }
}

/* Adds the requests over HTTP. Returns how many. */
static int64_t add_http(struct table *table, raft_id id, const struct raft_json *held)
{
    const struct raft_json *requests = raft_json_get(held, "http");
    size_t count = raft_json_count(requests);
    for (size_t i = 0; i < count; i++) {
        const struct raft_json *request = raft_json_at(requests, i);
        int64_t bytes = raft_json_integer(request, "bytes", 0);
        table_add(table, PLAIN, "n%u", id);
        table_add(table, PLAIN, "in");
        table_add(table, PLAIN, "%s %s, %" PRId64 " byte%s",
                  raft_json_string(request, "method", ""), raft_json_string(request, "path", ""),
                  bytes, raft_plural((uint64_t)bytes));
    }
    return (int64_t)count;
}

/* Adds a line for inputs that are no messages. */
static void add_count(struct table *table, raft_id id, int64_t count, const char *what)
{
    if (count > 0) {
        table_add(table, PLAIN, "n%u", id);
        table_add(table, PLAIN, "in");
        table_add(table, PLAIN, "%" PRId64 " %s%s", count, what, raft_plural((uint64_t)count));
    }
}

/* Adds a row for a timer, unless due is -1 (not set). Times are in microseconds. */
static void add_timer(struct table *table, raft_id id, const char *name, int64_t due, int64_t now)
{
    if (due >= 0) {
        table_add(table, DIM, "n%u", id);
        table_add(table, DIM, "-");
        table_add(table, DIM, "%s in %.1f ms", name, (double)(due > now ? due - now : 0) / 1000);
    }
}

static void add_delayed(struct table *table, raft_id id, const char *way, int64_t count)
{
    if (count > 0) {
        table_add(table, PLAIN, "n%u", id);
        table_add(table, PLAIN, "%s", way);
        table_add(table, PLAIN, "%" PRId64 " message%s that a link delays", count,
                  raft_plural((uint64_t)count));
    }
}

static void add_node(struct table *table, raft_id id, const struct raft_json *held)
{
    add_messages(table, id, held);

    int64_t arriving = raft_json_integer(held, "arriving", 0);
    add_delayed(table, id, "in", arriving);
    add_delayed(table, id, "out", raft_json_integer(held, "delayed", 0) - arriving);

    add_count(table, id, raft_json_integer(held, "writes", 0), "finished disk operation");
    int64_t listed = add_http(table, id, held);
    add_count(table, id, raft_json_integer(held, "requests", 0) - listed, "request");
    add_count(table, id, raft_json_integer(held, "lost", 0), "lost message");

    int64_t timer = raft_json_integer(held, "timer", -1);
    int64_t election = raft_json_integer(held, "election_timer", -1);
    int64_t now = raft_json_integer(held, "now", 0);
    add_timer(table, id, raft_json_string(held, "timer_name", "timer"), timer, now);
    add_timer(table, id, "election timer", election != timer ? election : -1, now);
}

/* Returns a node's answer for --json. */
static struct raft_json *node_json(raft_id id, struct raft_json *held)
{
    static const char *const keys[] = {"now",  "timer", "writes",     "requests",       "http",
                                       "lost", "held",  "timer_name", "election_timer", "delayed"};

    struct raft_json *node = raft_json_object();
    raft_json_add_id(node, "node", 'n', id);
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        raft_json_add(node, keys[i], raft_json_take(held, keys[i]));
    }
    return node;
}

static void list_held(struct call *call)
{
    struct raft_target nodes;
    struct table table;
    char target[ARGUMENTS_TEXT];

    (void)raft_target_join(call->argc, call->argv, target,
                           sizeof target); /* A longer list is cut. */
    must(call_open(call, false));
    parked_find(call, call->argc > 0 ? target : nullptr, true, &nodes);

    struct raft_json *json = new_object("raftctl.held/1", call->paths.name);
    struct raft_json *all = raft_json_add_array(json, "nodes");
    table_begin(&table, (const char *[]){"ID", "WAY", "INPUT", nullptr});

    for (uint32_t i = 0; i < nodes.count; i++) {
        struct raft_json *answer = parked_ask(call, nodes.ids[i], "held");
        if (!raft_view_knows(raft_view_find(call->view, nodes.ids[i]), RAFT_KNOWN_TIMER)) {
            raft_json_add_null(answer, "timer"); /* It is only a tick of a user's program. */
        }
        add_node(&table, nodes.ids[i], answer);
        if (call->json) {
            raft_json_add(all, nullptr, node_json(nodes.ids[i], answer));
        }
    }

    if (call->json) {
        raft_json_print(json, stdout, false);
    } else {
        table_print(&table, stdout, call->colour);
    }

    raft_json_free(&json);
    table_free(&table);
}

static void check_held(struct call *call)
{
    if (!has_fate(call)) {
        check_targets(call);
        return;
    }

    if (call->argc == 1) {
        fatal(call, EXIT_USAGE, "%s needs a message id such as n2.7; list them with: raftctl held",
              call->argv[0]);
    }

    for (int i = 1; i < call->argc; i++) {
        if (strchr(call->argv[i], '.') != nullptr) {
            (void)parse_name(call, call->argv[i]);
        } else {
            check_target(call, call->argv[i]);
        }
    }
}
