/* SPDX-License-Identifier: MIT
 *
 * web: runs the raftctl command for a button of the page.
 */
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/process.h"
#include "gate/gate.h"
#include "page/web.h"
#include "time/parked.h"

/* The words of the page, and the commands that do the same. */
static const struct {
    const char *word;
    const char *command;
    bool has_node;
    bool has_message;
} words[] = {
    {"freeze", "freeze", false, false},     {"thaw", "thaw", false, false},
    {"step", "step", false, false},         {"heal", "heal", false, false},
    {"kill", "kill", true, false},          {"start", "start", true, false},
    {"pause", "pause", true, false},        {"resume", "resume", true, false},
    {"cut", "partition", true, false},      {"deliver", "held deliver", false, true},
    {"drop", "held drop", false, true},     {"copy", "held copy", false, true},
    {"write", "put written", false, false},
};

static void refuse(struct web_connection *connection, const char *why)
{
    struct raft_json *json = raft_json_object();
    raft_json_add_string(json, "error", why);
    web_answer(connection, "400 Bad Request", json);
}

/* Finds the name of a message that waits: "n2.7". */
static bool find_message(struct web *web, uint64_t number, char *name, size_t bytes)
{
    const struct raft_message *message = raft_recording_find(web->stream.table.recording, number);
    struct raft_json *answer = NULL;
    char text[RAFT_GATE_TEXT];
    bool is_found = false;
    if (message == NULL || send_to_node(web->call, message->to, request_new(web->call, "held"),
                                        PARKED_TIMEOUT_MS, &answer) != EXIT_DONE) {
        return false;
    }
    const struct raft_packet packet = {
        .kind = RAFT_PACKET_MESSAGE, .from = message->from, .to = message->to, .message = *message};
    raft_gate_describe(&packet, false, text, sizeof text);
    const struct raft_json *held = raft_json_get(answer, "held");
    for (size_t i = 0; i < raft_json_count(held) && !is_found; i++) {
        const struct raft_json *row = raft_json_at(held, i);
        is_found = !raft_json_bool(row, "out", false) &&
                   strcmp(raft_json_string(row, "text", ""), text) == 0;
        (void)snprintf(name, bytes, "n%u.%" PRId64, message->to, raft_json_integer(row, "id", 0));
    }
    raft_json_free(&answer);
    return is_found;
}

/* Writes the command of a request. Returns NULL, or what is wrong. */
static const char *read_request(struct web *web, struct web_act *act,
                                const struct raft_json *request)
{
    const char *word = raft_json_string(request, "word", "");
    const char *node = raft_json_string(request, "node", "");
    char name[32] = "";
    size_t i = 0;
    while (i < sizeof words / sizeof words[0] && strcmp(words[i].word, word) != 0) {
        i++;
    }
    if (i == sizeof words / sizeof words[0]) {
        return "unknown word";
    }
    bool is_node = node[0] == 'n' && node[1] != '\0' && strspn(node + 1, "0123456789") < 9 &&
                   node[1 + strspn(node + 1, "0123456789")] == '\0';
    if (words[i].has_node && !is_node) {
        return "which node?";
    }
    if (words[i].has_message &&
        !find_message(web, (uint64_t)raft_json_integer(request, "message", 0), name, sizeof name)) {
        return "this message does not wait any more";
    }
    if (strcmp(word, "write") == 0) {
        (void)snprintf(name, sizeof name, "%" PRIu64, ++web->writes);
    }
    (void)snprintf(act->command, sizeof act->command, "%s%s%s", words[i].command,
                   words[i].has_node || name[0] != '\0' ? " " : "",
                   words[i].has_node ? node : name);
    return NULL;
}

static bool start(struct web *web, struct web_act *act, char *message, size_t message_bytes)
{
    char line[sizeof act->command];
    char *argv[12] = {"raftctl", "-c", web->call->paths.name, NULL};
    char *rest = NULL;
    size_t count = 3;
    (void)snprintf(line, sizeof line, "%s", act->command);
    for (char *word = strtok_r(line, " ", &rest); word != NULL && count < 11;
         word = strtok_r(NULL, " ", &rest)) {
        argv[count++] = word;
    }
    argv[count] = NULL;
    return raft_spawn_self(argv, -1, &act->process, message, message_bytes) == RAFT_OK;
}

void web_act_begin(struct web *web, struct web_connection *connection)
{
    char message[200] = "";
    struct raft_json *request = NULL;
    const struct raft_http_text *body = &connection->reader.body;
    struct web_act *act = NULL;
    for (uint32_t i = 0; i < WEB_ACTS_MAX; i++) {
        act = !web->acts[i].is_running ? &web->acts[i] : act;
    }
    if (act == NULL) {
        refuse(connection, "too many commands wait already");
        return;
    }
    if (raft_json_parse(body->data != NULL ? body->data : "", body->bytes, &request, message,
                        sizeof message) != RAFT_OK) {
        refuse(connection, message);
        return;
    }
    const char *wrong = read_request(web, act, request);
    raft_json_free(&request);
    if (wrong == NULL && !start(web, act, message, sizeof message)) {
        wrong = message;
    }
    if (wrong != NULL) {
        refuse(connection, wrong);
        return;
    }
    act->is_running = true;
    act->bytes = 0;
    act->client = connection;
    connection->phase = WEB_ACTING;
}

/* Returns false while the command runs. */
static bool read_end(struct web_act *act, bool *is_done)
{
    int code = 0;
    int signal = 0;
    char rest[512];
    size_t room = sizeof act->output - 1 - act->bytes;
    ssize_t got = read(act->process.ready, room > 0 ? act->output + act->bytes : rest,
                       room > 0 ? room : sizeof rest);
    act->bytes += got > 0 && room > 0 ? (size_t)got : 0;
    if (got > 0 || !raft_spawn_reap(act->process.pidfd, &code, &signal)) {
        return false;
    }
    close(act->process.ready);
    close(act->process.pidfd);
    while (act->bytes > 0 && act->output[act->bytes - 1] == '\n') {
        act->bytes--;
    }
    act->output[act->bytes] = '\0';
    *is_done = code == 0 && signal == 0;
    return true;
}

static void finish(struct web_act *act, bool is_done)
{
    char text[sizeof act->command + sizeof act->output + 16];
    struct raft_json *json = raft_json_object();
    (void)snprintf(text, sizeof text, "raftctl %s: %s", act->command, act->output);
    raft_json_add_string(json, is_done ? "text" : "error", text);
    if (act->client != NULL) {
        web_answer(act->client, "200 OK", json);
    } else {
        raft_json_free(&json); /* The client has left. */
    }
    act->is_running = false;
}

void web_act_continue(struct web *web)
{
    for (uint32_t i = 0; i < WEB_ACTS_MAX; i++) {
        struct web_act *act = &web->acts[i];
        bool is_done = false;
        if (act->is_running && read_end(act, &is_done)) {
            finish(act, is_done);
        }
    }
}

void web_act_end(struct web *web)
{
    for (uint32_t i = 0; i < WEB_ACTS_MAX; i++) {
        struct web_act *act = &web->acts[i];
        if (act->is_running) {
            struct pollfd ended = {.fd = act->process.pidfd, .events = POLLIN};
            (void)raft_process_signal(act->process.pidfd, SIGKILL); /* It may have ended. */
            (void)poll(&ended, 1, -1);
            (void)raft_spawn_reap(act->process.pidfd, &(int){0}, &(int){0});
        }
    }
}

void web_act_leave(struct web *web, const struct web_connection *client)
{
    for (uint32_t i = 0; i < WEB_ACTS_MAX; i++) {
        web->acts[i].client = web->acts[i].client == client ? NULL : web->acts[i].client;
    }
}
