/* SPDX-License-Identifier: MIT
 *
 * web: runs the raftctl command for a button of the page. An "act" is one such command, in a child
 * process. web->acts keeps the running acts, and the newest ones that have ended.
 */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/units.h"
#include "children/script_child.h"
#include "gate/gate.h"
#include "page/web.h"
#include "time/parked.h"

enum { WORDS_MAX = 11 };    /* of a command line */
enum { EXPIRY_MS = 10000 }; /* of a request, from the click */

/* The words of the page, the commands that do the same, and what follows each command. */
enum { NOTHING = 0, NODE = 1, GROUP = 2, MESSAGE = 4, VALUE = 8 };
static const struct {
    const char *word;
    const char *command;
    unsigned arguments;
} words[] = {
    {"freeze", "freeze", NOTHING},
    {"thaw", "thaw", NOTHING},
    {"step", "step", NOTHING},
    {"next", "step --message", NOTHING},
    {"heal", "heal", NOTHING},
    {"kill", "kill", NODE},
    {"start", "start", NODE},
    {"pause", "pause", NODE},
    {"resume", "resume", NODE},
    {"timeout", "campaign", NODE},
    {"cut", "partition", NODE},
    {"split", "partition --add", GROUP},
    {"isolate", "partition --add isolate", NODE},
    {"deliver", "held deliver", MESSAGE},
    {"drop", "held drop", MESSAGE},
    {"copy", "held copy", MESSAGE},
    {"write", "put", VALUE},
    {"write_to", "put --at", NODE | VALUE},
};

/* Does the row show the entries or the result of the message, as far as it has them? The index of a
 * reply is not compared: for a program it is inferred, and the row does not have that value. */
static bool has_same_content(const struct raft_json *row, const struct raft_message *message)
{
    if (message->type == RAFT_MESSAGE_APPEND) {
        int64_t index = (int64_t)MIN(message->append.prev_index, (uint64_t)INT64_MAX);
        bool may_be_lowered = message->append.count == 0 && message->id != 0; /* bulk_send.c */
        return (may_be_lowered || raft_json_integer(row, "index", index) == index) &&
               raft_json_integer(row, "entries", message->append.count) == message->append.count;
    }

    bool ok = message->type == RAFT_MESSAGE_VOTE_REPLY
                  ? message->vote_reply.granted
                  : message->type == RAFT_MESSAGE_APPEND_REPLY && message->append_reply.ok;
    return raft_json_bool(row, "ok", ok) == ok;
}

/* Finds the name of a held message, "n2.7", by its number in the recording. Takes the oldest with
 * the same sender, type, term, id and content. A field that a row lacks is not compared. */
static bool find_message(struct web *web, uint64_t number, char *name, size_t bytes)
{
    const struct raft_recording *recording = web->stream.table.recording;
    const struct raft_message *message =
        recording != nullptr ? raft_recording_find(recording, number) : nullptr;
    struct raft_json *answer = nullptr;
    bool is_found = false;

    if (message == nullptr || send_to_node(web->call, message->to, request_new(web->call, "held"),
                                           PARKED_TIMEOUT_MS, &answer) != EXIT_DONE) {
        return false;
    }

    const struct raft_packet packet = {.kind = RAFT_PACKET_MESSAGE, .message = *message};
    const char *type = raft_break_type_name(raft_gate_type(&packet));
    const struct raft_json *held = raft_json_get(answer, "held");
    for (size_t i = 0; i < raft_json_count(held) && !is_found; i++) {
        const struct raft_json *row = raft_json_at(held, i);
        is_found =
            !raft_json_bool(row, "out", false) &&
            raft_text_node(raft_json_string(row, "peer", "")) == message->from &&
            strcmp(raft_json_string(row, "type", ""), type) == 0 &&
            raft_json_integer(row, "term", (int64_t)message->term) == (int64_t)message->term &&
            raft_json_integer(row, "message_id", (uint32_t)message->id) == (uint32_t)message->id &&
            has_same_content(row, message);
        (void)snprintf(name, bytes, "n%u.%" PRId64, message->to, raft_json_integer(row, "id", 0));
    }

    raft_json_free(&answer);
    return is_found;
}

/* Is it a name like "n2", "n2,n3" or "n2.7"? Only `letters` may follow the n, and the first number
 * has at most 8 digits. Such a name cannot be mistaken for an option. */
static bool is_name(const char *text, const char *letters)
{
    return text[0] == 'n' && text[1] != '\0' && strspn(text + 1, "0123456789") < 9 &&
           text[1 + strspn(text + 1, letters)] == '\0' && strlen(text) < WEB_COMMAND_BYTES / 2;
}

/* Writes the command line for a request into act->command. Returns nullptr, or what is wrong. */
static const char *read_request(struct web *web, struct web_act *act,
                                const struct raft_json *request)
{
    const char *word = raft_json_string(request, "word", "");
    const char *node = raft_json_string(request, "node", "");
    const char *message = raft_json_string(request, "message", "");
    char name[32] = "";
    size_t i = 0;

    while (i < sizeof words / sizeof words[0] && strcmp(words[i].word, word) != 0) {
        i++;
    }
    if (i == sizeof words / sizeof words[0]) {
        return "unknown word";
    }

    unsigned arguments = words[i].arguments;
    append(act->command, sizeof act->command, "%s", words[i].command);
    if ((arguments & (NODE | GROUP)) != 0) {
        if (!is_name(node, arguments == GROUP ? "0123456789,n" : "0123456789")) {
            return "which node?";
        }
        append(act->command, sizeof act->command, " %s", node);
    }

    /* The field "message" is a name such as "n2.7", or a number in the recording. */
    if (arguments == MESSAGE) {
        uint64_t number = (uint64_t)raft_json_integer(request, "message", 0);
        bool is_named = is_name(message, "0123456789.");
        if (!is_named && !find_message(web, number, name, sizeof name)) {
            return "this message does not wait any more";
        }
        append(act->command, sizeof act->command, " %s", is_named ? message : name);
    }

    act->is_write = (arguments & VALUE) != 0;
    if (act->is_write) {
        /* The key is "written", and the value counts the writes. */
        append(act->command, sizeof act->command, " written %" PRIu64, ++web->writes);
    }
    return nullptr;
}

static bool spawn_command(struct web *web, struct web_act *act, char *message, size_t message_bytes)
{
    char line[sizeof act->command];
    char *argv[WORDS_MAX + 1] = {"raftctl", "-c", web->call->paths.name};
    char *rest = nullptr;
    size_t count = 3;
    (void)snprintf(line, sizeof line, "%s", act->command);

    for (char *word = strtok_r(line, " ", &rest); word != nullptr && count < WORDS_MAX;
         word = strtok_r(nullptr, " ", &rest)) {
        argv[count++] = word;
    }

    const struct raft_spawn_self self = {.argv = argv, .kept = -1};
    return raft_spawn_self(&self, &act->process, message, message_bytes) == RAFT_OK;
}

static struct raft_json *render(const struct web_act *act)
{
    char text[sizeof act->command + sizeof act->output + 16];
    struct raft_json *json = raft_json_object();
    (void)snprintf(text, sizeof text, "raftctl %s: %s", act->command, act->output);
    raft_json_add_string(json, act->has_succeeded || act->is_running ? "text" : "error", text);
    raft_json_add_count(json, "number", act->number);
    raft_json_add_bool(json, "running", act->is_running);
    return json;
}

/* Returns an unused place, or that of the oldest command that has ended; nullptr = too many run.
 * Writes get only half of the places: they wait in a frozen cluster, and `thaw` needs a place. */
static struct web_act *find_free_act(struct web *web, bool is_write)
{
    struct web_act *oldest = nullptr;
    uint32_t writes = 0;
    for (struct web_act *act = web->acts; act < web->acts + WEB_ACTS_MAX; act++) {
        if (act->is_running && act->is_write) {
            writes++;
        }
        bool is_older = oldest == nullptr || act->number < oldest->number;
        if (!act->is_running && is_older) {
            oldest = act;
        }
    }
    return is_write && writes >= WEB_ACTS_MAX / 2 ? nullptr : oldest;
}

/* A request may have waited while this process was suspended. Returns nullptr, or why it is no
 * longer what the user meant. A field that it lacks is not compared. */
static const char *find_outdated(struct web *web, const struct raft_json *request)
{
    int64_t started_ms = (int64_t)(web->call->view->cluster.created / NS_PER_MS);
    int64_t now_ms = (int64_t)raft_clock_ms();
    int64_t run = raft_json_integer(request, "started_ms", -1);

    if (run >= 0 && (run != started_ms || !followed_table_is_current(&web->stream.file))) {
        return "The command was not run, because it was meant for an earlier run of the cluster.";
    }
    if (raft_json_integer(request, "clicked_ms", now_ms) < now_ms - EXPIRY_MS) {
        return "The command was not run, because it has waited too long. Click again.";
    }
    return nullptr;
}

void web_act_begin(struct web *web, struct web_connection *connection)
{
    char message[200] = "";
    struct raft_json *request = nullptr;
    const struct raft_buffer *body = &connection->reader.body;
    struct web_act act = {.number = ++web->acts_count, .is_running = true};

    if (raft_json_parse(body->data != nullptr ? body->data : "", body->bytes, &request, message,
                        sizeof message) != RAFT_OK) {
        web_refuse(connection, "400 Bad Request", message);
        return;
    }

    const char *outdated = find_outdated(web, request);
    if (outdated != nullptr) {
        raft_json_free(&request);
        web_refuse(connection, "409 Conflict", outdated);
        return;
    }

    const char *error = read_request(web, &act, request);
    struct web_act *place = find_free_act(web, act.is_write);
    act.client = raft_json_bool(request, "wait", true) ? connection : nullptr;
    raft_json_free(&request);

    if (error == nullptr && place == nullptr) {
        error = "too many commands wait already";
    }
    if (error != nullptr || !spawn_command(web, &act, message, sizeof message)) {
        web_refuse(connection, "400 Bad Request", error != nullptr ? error : message);
        return;
    }

    *place = act;
    connection->phase = WEB_ACTING;
    if (act.client == nullptr) {
        web_answer(connection, "202 Accepted", render(place));
    }
}

/* Returns false while the command runs. */
static bool reap_command(struct web_act *act)
{
    int code = 0;
    if (!child_collect(&act->process, act->output, sizeof act->output, &act->bytes, &code)) {
        return false;
    }
    while (act->bytes > 0 && act->output[act->bytes - 1] == '\n') {
        act->output[--act->bytes] = '\0';
    }
    act->has_succeeded = code == 0;
    return true;
}

void web_act_continue(struct web *web)
{
    for (struct web_act *act = web->acts; act < web->acts + WEB_ACTS_MAX; act++) {
        if (act->is_running && reap_command(act)) {
            act->is_running = false;
            web->nodes_valid_ms = 0; /* The cached state of the nodes is out of date. */
            if (act->client != nullptr) {
                web_answer(act->client, "200 OK", render(act));
            }
        }
    }
}

void web_act_list(const struct web *web, struct raft_json *list)
{
    for (const struct web_act *act = web->acts; act < web->acts + WEB_ACTS_MAX; act++) {
        if (act->number != 0) {
            raft_json_add(list, nullptr, render(act));
        }
    }
}

void web_act_end(struct web *web)
{
    for (uint32_t i = 0; i < WEB_ACTS_MAX; i++) {
        if (web->acts[i].is_running) {
            raft_spawn_kill(web->acts[i].process.pidfd);
        }
    }
}

/* Forgets a closed connection. Its command goes on, and no answer is sent. */
void web_act_leave(struct web *web, const struct web_connection *client)
{
    for (uint32_t i = 0; i < WEB_ACTS_MAX; i++) {
        if (web->acts[i].client == client) {
            web->acts[i].client = nullptr;
        }
    }
}
