/* SPDX-License-Identifier: MIT
 *
 * inspect: all fields of a node, and what the node itself reports about its timers and its store.
 */
#include <stdlib.h>
#include <string.h>

#include "command/arguments.h"
#include "command/command.h"
#include "control/control.h"
#include "notes/program.h"
#include "output/print.h"
#include "view/fields.h"

static int run_inspect(struct call *call);

const struct command command_inspect = {
    .name = "inspect",
    .group = GROUP_WATCH,
    .summary = "show all fields of a node",
    .usage = "NODE",
    .details = "Prints everything that is known about a node, including its most recent errors.\n"
               "For your program or a server, `program` is the file that the node runs, and\n"
               "`arguments` are those that only this node has. The counters include:\n"
               "  dropped              Messages that were lost.\n"
               "  shaped               Messages that a link fault affected.\n"
               "  self.accepts_failed  Clients that had to wait for a file descriptor.",
    .completes = "nodes",
    .args_min = 1,
    .args_max = 1,
    .check = check_nodes,
    .run = run_inspect,
};

enum { TIMEOUT_MS = 5000 };

/* Asks the node for the fields that the status table lacks; nullptr if it does not answer. */
static struct raft_json *fetch_self(struct call *call, raft_id id)
{
    char path[PATH_MAX];
    char message[256] = "";
    struct raft_json *answer = nullptr;
    struct raft_json *self = nullptr;

    raft_paths_node_socket(&call->paths, id, path, sizeof path);
    struct raft_json *request = request_new(call, "inspect");
    enum raft_error error =
        raft_control_request(path, request, TIMEOUT_MS, &answer, message, sizeof message);
    raft_json_free(&request);

    if (error == RAFT_OK) {
        self = raft_json_take(answer, "self");
    }
    raft_json_free(&answer);

    if (self == nullptr) {
        say(call, "n%u did not respond: %s", id,
            message[0] != 0 ? message : raft_error_text(error));
    }
    return self;
}

/* An object or array that is being printed: its next member, and the length of its name. */
struct json_level {
    const struct raft_json *value;
    size_t next;
    size_t name_bytes;
};

enum { LEVELS_MAX = 8, NAME_BYTES = 128 };

/* Returns the next member, or nullptr at the end. Appends its name to the parent's: peers.n2.match.
 * The name of an array's element is its "id", or else its position. */
static const struct raft_json *next_member(struct json_level *level, char name[NAME_BYTES])
{
    size_t i = level->next++;
    const char *key = raft_json_key(level->value, i);
    const struct raft_json *member =
        key == nullptr ? raft_json_at(level->value, i) : raft_json_get(level->value, key);
    char number[24];
    snprintf(number, sizeof number, "%zu", i);
    if (member != nullptr && key == nullptr) {
        key = raft_json_string(member, "id", number);
    }
    snprintf(name + level->name_bytes, NAME_BYTES - level->name_bytes, "%s%s",
             level->name_bytes == 0 ? "" : ".", key == nullptr ? "" : key);
    return member;
}

static void add_line(struct table *table, const char *name, const struct raft_json *value)
{
    enum raft_json_kind kind = raft_json_kind(value);
    char *text = raft_json_text(value);
    size_t bytes = strlen(text);
    table_add(table, PLAIN, "%s", name);
    if (kind == RAFT_JSON_NULL || kind == RAFT_JSON_OBJECT || kind == RAFT_JSON_ARRAY) {
        table_add(table, PLAIN, "-"); /* An object or array here is empty, or nested too deeply. */
    } else if (kind == RAFT_JSON_STRING && bytes >= 2) {
        table_add(table, PLAIN, "%.*s", (int)bytes - 2, text + 1); /* without the quotes */
    } else {
        table_add(table, PLAIN, "%s", text);
    }
    free(text);
}

/* Prints one line for each value, with its path as the name. */
static void print_lines(const struct raft_json *json, bool colour)
{
    struct table table;
    struct json_level levels[LEVELS_MAX] = {{.value = json}};
    char name[NAME_BYTES] = "";

    table_init(&table, 2);
    for (uint32_t depth = 1; depth > 0;) {
        const struct raft_json *member = next_member(&levels[depth - 1], name);
        bool has_members = raft_json_key(member, 0) != nullptr || raft_json_count(member) > 0;
        if (member == nullptr) {
            depth--;
        } else if (has_members && depth < LEVELS_MAX) {
            levels[depth++] = (struct json_level){.value = member, .name_bytes = strlen(name)};
        } else if (strcmp(name, "schema") != 0) {
            add_line(&table, name, member);
        }
    }

    table_print(&table, stdout, colour);
}

static void add_command(const struct call *call, const struct raft_view_node *node,
                        struct raft_json *json)
{
    const struct raft_note_command note = raft_note_command_read(call->shm, node->slot);
    raft_json_add_string(json, "program", note.program[0] != 0 ? note.program : nullptr);
    raft_json_add_string(json, "arguments", note.arguments[0] != 0 ? note.arguments : nullptr);
}

static int run_inspect(struct call *call)
{
    raft_id id = 0;
    must(call_open_node(call, &id));
    const struct raft_view_node *node = raft_view_find(call->view, id);

    struct raft_json *json = raft_json_object();
    raft_fields_add(json, call->view, node, false); /* the fields of `status` */
    raft_json_add_string(json, "schema", "raftctl.inspect/1");
    raft_json_add_string(json, "cluster", call->view->name);
    raft_fields_add(json, call->view, node, true); /* the extra ones */
    add_command(call, node, json);

    struct raft_json *self = raft_view_is_up(node) ? fetch_self(call, id) : nullptr;
    if (self != nullptr) {
        raft_json_add(json, "self", self);
    } else {
        raft_json_add_null(json, "self");
    }

    if (call->json) {
        raft_json_print(json, stdout, false);
    } else {
        print_lines(json, call->colour);
    }

    raft_json_free(&json);
    return EXIT_DONE;
}
